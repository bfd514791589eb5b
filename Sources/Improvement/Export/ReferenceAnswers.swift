import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel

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
