import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Randomness
import Reports
import RunStore
import TaskLibrary
import Texts

/// A GGUF file that was read back, compared with the run's weights by their greedy answers to the same problems.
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
        return text + (correctOfFileUnconstrained.map { "; \(share($0)) if not held to the labels" } ?? "")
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

    /// The run's held-out problems; each departure from that is told to the user.
    init(of manifest: RunManifest, maximumTokens: Int, host: ProgramHost) async throws {
        let notify = host.environment.notify
        var (levels, task) = ([Int](), OpenedTask?.none)
        do {
            let settings = try ResolvedSettings(of: manifest).run
            task = try OpenedTask(of: manifest, movedTo: nil, programs: host).with(maximumTokens: settings.maximumTokens)
            levels = settings.levels
        } catch let error where !(error is CancellationError) {
            notify("note: the GGUF file is compared on arithmetic problems, since the run's task cannot be opened: \(error)")
        }
        // A judge would take long or cost money.
        var isJudged = task != nil && task?.judgePlace == nil
        do {
            if isJudged { try await host.prepare(judging: task) }
        } catch let error where !(error is CancellationError) {
            notify("note: the answers of the GGUF file are compared but not judged: \(error)")
            isJudged = false
        }
        family = try task?.family ?? host.family(named: "arithmetic")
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

/// The greedy answers of a run's weights, with which those of a GGUF file are compared.
struct ReferenceAnswers {
    private let problems: CheckProblems
    private let environment: RunEnvironment
    private var episodes: [Episode] = []
    private var logprobs: [Float] = []

    /// The time for the run's answers; the file's then take about as long.
    private static let seconds = 20.0
    private static let firstBlock = 4

    /// Answers blocks of problems of growing size, while the next is expected to end in time.
    init(
        of model: ModelDirectory, adapter: LowRankAdapter?, asked conversation: ConversationEncoder, on problems: CheckProblems,
        _ environment: RunEnvironment
    ) async throws {
        (self.problems, self.environment) = (problems, environment)
        let policy = EmbeddedPolicy(model, name: "the run", conversation: conversation, adapter: adapter, cores: environment.cores)
        let watch = Stopwatch(clock: environment.world.clock)
        var size = Self.firstBlock
        while size > 0 {
            let block = try await problems.episodes(of: policy, on: problems.all.dropFirst(episodes.count).prefix(size))
            episodes += block
            logprobs += try await Self.logprobs(of: block, by: policy)
            let affordable = (Self.seconds / max(watch.seconds, 1e-3) - 1) * Double(episodes.count)
            size = min(problems.all.count - episodes.count, episodes.count, Int(affordable))
        }
    }

    /// Reads a GGUF file as any other model, with its own tokenizer, template and stop tokens, and compares its answers.
    ///
    /// - Throws: `WorkFailed` if it cannot be read, or disagrees by more than rounding explains.
    func compared(withFile url: URL, named name: String) async throws -> GGUFCheck {
        let policy: EmbeddedPolicy
        do {
            policy = try OpenedModel(url.path, on: try environment.shelf(), weights: .frozen)
                .policy(environment.cores, conversation: ConversationFormat.automatic)
        } catch let error where !(error is CancellationError) {
            throw WorkFailed("'\(name)' is not written, since it does not read back (\(error)); export a folder with --model")
        }
        let asked = problems.all.prefix(episodes.count), answers = try await problems.episodes(of: policy, on: asked)
        let differences = zip(logprobs, try await Self.logprobs(of: episodes, by: policy)).map { Double(abs($0 - $1)) }
        var unconstrained: [Episode]?
        if problems.isJudged, case .labels = problems.family.responseSpace {
            unconstrained = try await problems.episodes(of: policy, on: asked, isConstrained: false)
        }
        func correct(_ episodes: [Episode]) -> Int? { problems.isJudged ? episodes.count { $0.verdict.isCorrect } : nil }
        let check = GGUFCheck(
            problems: episodes.count, isHeldOut: problems.isHeldOut,
            equalPrompts: zip(episodes, answers).count { $0.turns.first?.tokens == $1.turns.first?.tokens },
            equalAnswers: zip(episodes, answers).count { $0.policyTurns.map(\.tokens) == $1.policyTurns.map(\.tokens) },
            logprobDifference: differences.reduce(0, +) / Double(max(1, differences.count)), correctOfRun: correct(episodes),
            correctOfFile: correct(answers), correctOfFileUnconstrained: unconstrained.flatMap(correct))
        if let fault = check.fault {
            let remedy = check.equalPrompts == check.problems ? "try --gguf-type bf16, or " : ""
            throw WorkFailed("'\(name)' is not written, since \(fault) (\(check.text)); \(remedy)export a folder with --model")
        }
        return check
    }

    /// The logprobs of the tokens of each episode's first answer.
    private static func logprobs(of episodes: [Episode], by policy: EmbeddedPolicy) async throws -> [Float] {
        let sequences = episodes.compactMap { episode -> ScoredSequence? in
            guard let prompt = episode.turns.first, let answer = episode.policyTurns.first, !answer.tokens.isEmpty else { return nil }
            return ScoredSequence(context: prompt.tokens, targets: answer.tokens)
        }
        return try await policy.logprobs(of: sequences).flatMap(\.values)
    }
}
