import Autodidact
import Composition
import RunStore
import TaskLibrary

/// Carries the greedy answers of some weights, with one frequency penalty, from one command to the next.
struct StoredAnswers {
    private let state: EvaluationCache.ModelState
    private let answers: GreedyAnswers
    private let kept: KeptResponses
    private let store: RunStore

    /// Nil if responses are not kept.
    ///
    /// The policy only encodes and decodes, so it may hold other weights.
    init?(
        of weightsHash: String, penalty: Float, by policy: any Policy, on task: OpenedTask, in store: RunStore,
        notify: @escaping (String) -> Void
    ) async throws {
        // All recalled responses are judged, needed or not, which may cost a judge more than they save.
        guard task.judgeKind != .model,
            let kept = try await KeptResponses(
                by: policy, weightsHash: weightsHash, penalty: penalty, on: task.family, in: store, notify: notify)
        else { return nil }
        state = EvaluationCache.ModelState(weightsHash: weightsHash, frequencyPenalty: penalty)
        answers = GreedyAnswers(family: task.family, policy: policy)
        self.kept = kept
        self.store = store
    }

    /// Judges the responses to the rows of a split that are kept beside any run.
    func recall(_ split: Split) async throws -> [Episode] {
        let problems = try answers.problems(split, atMost: CountLimits.items)
        return try await answers.judged(try kept.read(for: problems, beside: try store.allRunIDs()), among: problems)
    }

    /// Adds the kept answers to held-out rows to a cache.
    func recall(into cache: EvaluationCache) async throws { cache.keep(judged: try await recall(.heldOut), of: state) }

    /// Keeps some responses beside a run.
    func save(_ episodes: [Episode], beside runID: String) throws { try kept.add(episodes, beside: runID) }

    /// Keeps the responses to held-out rows that a cache has beside a run.
    func save(from cache: EvaluationCache, beside runID: String) throws {
        let problems = try answers.problems(.heldOut, atMost: CountLimits.items)
        try save(problems.compactMap { cache.greedy(of: state, on: $0) }, beside: runID)
    }
}
