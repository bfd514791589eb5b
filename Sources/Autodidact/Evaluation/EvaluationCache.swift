import Synchronization

/// A cache of evaluation episodes, so that the same weights never answer a problem twice.
///
/// Evaluation is deterministic, so a cache changes no result. It belongs to one task, with one temperature and token limit.
package final class EvaluationCache: Sendable {
    private struct Key: Hashable {
        let weightsHash: String
        let problem: Problem.ID
    }
    private let entries = Mutex<[Key: (samples: [Episode], greedy: Episode?)]>([:])

    /// An empty cache.
    package init() {}

    /// The greedy episode of some weights on a problem; nil if they have not answered it.
    package func greedy(of weightsHash: String, on problem: Problem) -> Episode? {
        episodes(of: weightsHash, on: problem, samples: 0)?.greedy
    }

    fileprivate func episodes(of weightsHash: String, on problem: Problem, samples: Int) -> (samples: [Episode], greedy: Episode?)? {
        let entry = entries.withLock { $0[Key(weightsHash: weightsHash, problem: problem.id)] }
        // Sample i has the same random stream however many are drawn.
        return entry.flatMap { $0.samples.count >= samples ? (Array($0.samples.prefix(samples)), $0.greedy) : nil }
    }

    fileprivate func store(_ evaluation: Evaluation, of problems: [Problem]) {
        entries.withLock { entries in
            for (place, problem) in problems.enumerated() {
                let key = Key(weightsHash: evaluation.result.weightsHash, problem: problem.id)
                entries[key] = (evaluation.samples[place], evaluation.greedy.isEmpty ? nil : evaluation.greedy[place])
            }
        }
    }
}

extension Evaluator {
    /// Evaluates a snapshot on held-out problems; the policy is restored to it only if the cache lacks some of them.
    func evaluate(
        _ weights: PolicySnapshot, of policy: any TrainablePolicy, on problems: [Problem], cache: EvaluationCache
    ) async throws -> EvaluationResult {
        func known(_ problem: Problem) -> (samples: [Episode], greedy: Episode?)? {
            cache.episodes(of: weights.weightsHash, on: problem, samples: settings.samplesPerProblem)
        }
        let missing = problems.filter { known($0) == nil }
        if !missing.isEmpty {
            try await policy.restore(weights)
            cache.store(try await evaluate(policy, on: missing, split: .heldOut, weightsHash: weights.weightsHash), of: missing)
        }
        let all = problems.compactMap(known)
        return evaluation(
            of: problems, samples: all.map(\.samples), greedy: all.compactMap(\.greedy), split: .heldOut, weightsHash: weights.weightsHash,
            context: policy.contextLength
        ).result
    }
}
