import Autodidact
import Composition
import RunStore
import TaskLibrary

/// Carries the greedy answers of a run's final weights to held-out rows from the cache of one command to that of the next.
struct StoredAnswers {
    private let runID: String
    private let answers: GreedyAnswers
    private let cache: EvaluationCache
    /// One place for each frequency penalty; none if responses are not kept.
    private var places: [(state: EvaluationCache.ModelState, responses: KeptResponses)] = []

    /// The policy only encodes and decodes, so it may hold other weights than the run's.
    init(
        of run: RunOverview, in store: RunStore, by policy: any Policy, on task: OpenedTask, penalties: [Float], cache: EvaluationCache,
        notify: @escaping (String) -> Void
    ) async throws {
        (runID, answers, self.cache) = (run.id, GreedyAnswers(family: task.family, policy: policy), cache)
        // All recalled responses are judged, needed or not, which may cost a judge more than they save.
        if task.judgeKind == .model { return }
        for penalty in penalties {
            let kept = try await KeptResponses(
                by: policy, weightsHash: run.weightsHash, penalty: penalty, on: task.family, in: store, notify: notify)
            if let kept { places.append((EvaluationCache.ModelState(weightsHash: run.weightsHash, frequencyPenalty: penalty), kept)) }
        }
    }

    /// Judges the responses that are kept beside the run, and adds them to the cache.
    func recall() async throws {
        for (state, kept) in places {
            let problems = try heldOut()
            cache.keep(judged: try await answers.judged(try kept.read(for: problems, beside: [runID]), among: problems), of: state)
        }
    }

    /// Keeps the responses in the cache beside the run.
    func save() throws {
        for (state, kept) in places { try kept.add(try heldOut().compactMap { cache.greedy(of: state, on: $0) }, beside: runID) }
    }

    private func heldOut() throws -> [Problem] { try answers.problems(.heldOut, atMost: CountLimits.items) }
}
