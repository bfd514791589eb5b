import Autodidact
import Backends
import Composition
import Foundation
import Randomness
import RunStore
import TaskLibrary
import Texts

/// Greedy answers of a model, as its user will get them: constrained to the task's labels if it has a fixed set.
struct GreedyAnswers {
    /// The two ways in which a model is asked.
    enum Model {
        /// It plays episodes token by token.
        case policy(any Policy)
        /// It gives whole answers.
        case answering(any Answering)
    }

    let family: any TaskFamily
    let model: Model
    /// Whether responses may be any text, as they are in `serve` and in exports.
    var isUnconstrained = false
    /// How the policy meets the problems; nil for the task's own environments.
    var usage: PolicyUsage?
    /// Whether the policy has not learned the form of the answers.
    var isUntrained = false
    /// The cache that `keeping(in:as:)` has added, with the policy's state at that time.
    private(set) var kept: (cache: EvaluationCache, state: EvaluationCache.ModelState)?

    /// Nil for a model that gives whole answers.
    var policy: (any Policy)? { if case .policy(let policy) = model { policy } else { nil } }

    /// The same answers to held-out problems, shared with the gates; valid until the policy's weights or penalty change.
    func keeping(in cache: EvaluationCache, as weightsHash: String) async -> GreedyAnswers {
        precondition(!isUnconstrained && !isUntrained && usage == nil, "a cache holds answers as a gate would get them")
        let penalty: Float = await (policy as? EmbeddedPolicy)?.greedyPenalty ?? 0
        var answers = self
        answers.kept = (cache, EvaluationCache.ModelState(weightsHash: weightsHash, frequencyPenalty: penalty))
        return answers
    }

    /// The answer to a problem if the cache has it.
    func known(_ problem: Problem) -> Episode? { kept.flatMap { $0.cache.greedy(of: $0.state, on: problem) } }

    /// The judged answer to each problem; a prompt that leaves no room for a response counts as wrong.
    func episodes(on problems: [Problem]) async throws -> [Episode] {
        guard let kept else { return try await newEpisodes(on: problems) }
        precondition(problems.allSatisfy { $0.split == .heldOut }, "only held-out problems are kept")
        let earlier: [Episode?] = problems.map(known)
        var new = try await newEpisodes(on: zip(problems, earlier).filter { $1 == nil }.map(\.0))[...]
        kept.cache.keep(judged: Array(new), of: kept.state)
        return earlier.map { $0 ?? new.removeFirst() }
    }

    /// The episodes of `episodes(on:)`, each with the answer that `apply` and `serve` would give.
    func judgedAnswers(to problems: [Problem]) async throws -> [JudgedAnswer] {
        guard case .answering(let model) = model else { return try await episodes(on: problems).map { JudgedAnswer($0) } }
        return try await model.judgedAnswers(to: problems, by: family.verifier)
    }

    /// Judges the responses that the policy has given before to some of the problems, without asking it.
    func judged(_ responses: [Problem.ID: Completion], among problems: [Problem]) async throws -> [Episode] {
        try await newEpisodes(on: problems.filter { responses[$0.id] != nil }, known: responses)
    }

    private func newEpisodes(on problems: [Problem], known: [Problem.ID: Completion] = [:]) async throws -> [Episode] {
        guard let policy else { return try await judgedAnswers(to: problems).map(\.episode) }
        var decoding = isUnconstrained ? Decoding() : Decoding(of: family)
        decoding.expectsMalformed = isUntrained
        var rollouts = Rollouts(
            evaluating: policy, on: family, usage: usage ?? PolicyUsage(of: family), decoding: decoding,
            meter: PhaseMeter(clock: World.system.clock))
        rollouts.known = known
        let origins = problems.map { RolloutOrigin(weightsHash: "", key: SeedTree(root: 0)(named: $0.id)) }
        return try await rollouts.episodes(
            on: problems, origins: origins, count: 1, options: .greedy(maximumTokens: family.card.maximumCompletionTokens)
        ).flatMap(\.self)
    }

    /// The episodes as they are without the constraint to labels.
    ///
    /// A token that has more than half of the probability is the greedy one anyway, so only the other episodes are sampled again.
    func withoutConstraint(_ episodes: [Episode]) async throws -> [Episode] {
        func isCertain(_ episode: Episode) -> Bool {
            episode.policyTurns.allSatisfy {
                $0.logprobs?.count == $0.tokens.count && $0.logprobs?.values.allSatisfy { $0 > log(0.5) } == true
            }
        }
        let free = GreedyAnswers(family: family, model: model, isUnconstrained: true)
        return episodes.filter(isCertain) + (try await free.episodes(on: episodes.filter { !isCertain($0) }.map(\.problem)))
    }

    /// The problems of a split in the order in which evaluations read them, which is random.
    func problems(_ split: Split, atMost count: Int) throws -> [Problem] {
        let settings = EvaluationSettings(problems: count, sealedProblems: count)
        return try Evaluator(family: family, settings: settings, meter: PhaseMeter(clock: World.system.clock)).problems(split)
    }
}

extension GreedyAnswers {
    /// The answers of a language model.
    init(family: any TaskFamily, policy: any Policy) { self.init(family: family, model: .policy(policy)) }
}
