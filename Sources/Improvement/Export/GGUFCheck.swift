import Autodidact
import Composition
import Foundation
import Randomness
import Reports
import RunStore
import TaskLibrary

/// The comparison of an exported GGUF file with the run's weights, by their greedy answers to the same problems.
public struct GGUFCheck: Sendable, Hashable, Codable {
    /// How many problems were compared; fewer on a slow machine.
    public let problems: Int
    /// Whether they are held-out problems of the run; if its task could not be opened, they are those of the task `arithmetic`.
    public let isHeldOut: Bool
    /// The problems for which the file's tokenizer and template give the tokens that the run used.
    public let equalPrompts: Int
    /// The problems that both answer with the same tokens.
    public let equalAnswers: Int
    /// The mean absolute difference between the two logprobs of a token of the run's answers, in nats.
    public let logprobDifference: Double
    /// The problems that the run's weights answer correctly; nil if the answers were not judged.
    public let correctOfRun: Int?
    /// The same for the file.
    public let correctOfFile: Int?
    /// The same for the file if it is not held to the task's labels, as in other programs; nil for tasks without labels.
    public let correctOfFileUnconstrained: Int?

    /// Why the file is not the run's model; nil if rounding explains the differences.
    ///
    /// The share of equal answers decides nothing, since one rounded token changes the rest of a long answer.
    var fault: String? {
        if 10 * (problems - equalPrompts) > problems { return "its tokenizer or template gives other tokens" }
        if !(logprobDifference <= 0.5) { return "its logprobs differ by more than 0.5 nats a token" }
        if let correctOfRun, let correctOfFile, correctOfRun - correctOfFile > max(3, problems / 5) { return "it is far less accurate" }
        return nil
    }

    /// The figures in one sentence.
    var text: String {
        func share(_ count: Int) -> String { Figures.percent(Double(count) / Double(problems)) }
        var text =
            "on \(counted(problems, isHeldOut ? "held-out problem" : "arithmetic problem")): \(equalPrompts) equal prompts, "
            + "\(equalAnswers) equal greedy answers (\(share(equalAnswers))), "
            + "logprobs differ by \(String(format: "%.4f", logprobDifference)) nats a token"
        if let correctOfRun, let correctOfFile { text += "; accuracy \(share(correctOfFile)), of the run's weights \(share(correctOfRun))" }
        return text + (correctOfFileUnconstrained.map { "; \(share($0)) if not restricted to the labels" } ?? "")
    }
}

/// The problems on which a GGUF file is compared with a run's weights, asked as evaluations ask them.
struct CheckProblems {
    let all: [Problem]
    let isHeldOut: Bool
    let isJudged: Bool
    let family: any TaskFamily
    private let maximumTokens: Int

    private static let most = 200

    /// The run's held-out problems; each departure from that is reported to the user.
    init(of manifest: RunManifest, in store: RunStore, maximumTokens: Int, host: ProgramHost) async throws {
        let notify = host.environment.notify
        var (levels, task) = ([Int](), OpenedTask?.none)
        do {
            let settings = try ResolvedSettings(of: manifest).run
            task = try OpenedTask(of: manifest, in: store, programs: host)
                .with(maximumTokens: settings.maximumTokens)
            levels = settings.levels
        } catch let error where !(error is CancellationError) {
            notify("note: the GGUF file is compared on arithmetic problems, since the run's task cannot be opened: \(error)")
        }
        // A judge would take long or cost money, an agent may change the world, and a run's own judge writes no answers.
        var isJudged = try manifest.judging == nil && task != nil && task?.judgePlace == nil && task?.family.harness == nil
        do {
            if isJudged { try await host.prepare(judging: task) }
        } catch let error where !(error is CancellationError) {
            notify("note: the answers of the GGUF file are compared but not judged: \(error)")
            isJudged = false
        }
        family = try task?.rows ?? host.family(named: "arithmetic")
        let evaluator = Evaluator(
            family: family, levels: levels, settings: EvaluationSettings(problems: Self.most),
            meter: PhaseMeter(clock: host.environment.world.clock))
        all = try evaluator.problems(.heldOut)
        (isHeldOut, self.isJudged, self.maximumTokens) = (task != nil, isJudged, maximumTokens)
    }

    /// The greedy episode of a policy on each of some problems.
    func episodes(of policy: any Policy, on problems: ArraySlice<Problem>, isConstrained: Bool = true) async throws -> [Episode] {
        let unjudged = PolicyUsage(maximumTurns: 1) { SingleTurnEnvironment(problem: $0, verifier: NoVerifier()) }
        let usage = isJudged ? PolicyUsage(of: family) : unjudged
        let rollouts = Rollouts(
            policy: policy, environment: usage.environment, maximumTurns: usage.maximumTurns, meter: PhaseMeter(clock: World.system.clock),
            decoding: isConstrained ? Decoding(of: family) : Decoding())
        let origins = problems.map { RolloutOrigin(weightsHash: "", key: SeedTree(root: 0)(named: $0.id)) }
        return try await rollouts.episodes(on: Array(problems), origins: origins, count: 1, options: .greedy(maximumTokens: maximumTokens))
            .flatMap(\.self)
    }

    private struct NoVerifier: Verifier {
        let version = "none"

        func verdict(on response: String, for problem: Problem) async -> Verdict { .unscorable(reason: "it is not judged") }
    }
}
