import Synchronization

/// A cache of episodes on held-out problems, so that within one command the same weights never answer one twice.
///
/// Evaluation is deterministic, so a cache changes no result. It belongs to one opened model and one task, which fix all that its keys
/// leave out: precision, prompt format, stop tokens, token limit, allowed responses and verifier.
package final class EvaluationCache: Sendable {
    /// The state of the model that answers.
    package struct ModelState: Sendable, Hashable {
        let weightsHash: String
        let frequencyPenalty: Float

        package init(weightsHash: String, frequencyPenalty: Float) {
            self.weightsHash = weightsHash
            self.frequencyPenalty = frequencyPenalty
        }
    }

    private struct Key: Hashable {
        let state: ModelState
        /// At 0, the greedy episode is the only sample.
        let temperature: Float
        let problem: Problem.ID
    }

    fileprivate typealias Entry = (samples: [Episode], greedy: Episode?)

    private let entries = Mutex<[Key: Entry]>([:])

    /// An empty cache.
    package init() {}

    /// The greedy episode on a problem; nil if the model has not answered it in this state.
    package func greedy(of state: ModelState, on problem: Problem) -> Episode? {
        entry(of: state, on: problem, temperature: 0, samples: 1)?.greedy
    }

    /// Keeps the greedy episodes that have a verdict; a gate asks for the others again, and limits their number.
    package func keep(judged episodes: [Episode], of state: ModelState) {
        keep(greedy: episodes.filter { $0.verdict.reward != nil }, of: state)
    }

    private func keep(greedy episodes: [Episode], of state: ModelState) {
        entries.withLock { entries in
            for episode in episodes { entries[Key(state: state, temperature: 0, problem: episode.problem.id)] = ([episode], episode) }
        }
    }

    fileprivate func entry(of state: ModelState, on problem: Problem, temperature: Float, samples: Int) -> Entry? {
        let entry = entries.withLock { $0[Key(state: state, temperature: temperature, problem: problem.id)] }
        // Sample i has the same random stream however many are drawn.
        return entry.flatMap { $0.samples.count >= samples ? (Array($0.samples.prefix(samples)), $0.greedy) : nil }
    }

    fileprivate func keep(_ evaluation: Evaluation, of state: ModelState, on problems: [Problem]) {
        keep(greedy: evaluation.greedy, of: state)
        entries.withLock { entries in
            for (place, problem) in problems.enumerated() {
                let key = Key(state: state, temperature: evaluation.result.temperature, problem: problem.id)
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
        func cached() -> [EvaluationCache.Entry] { problems.compactMap { entry(of: weights.weightsHash, on: $0, in: cache) } }
        let missing = problems.filter { !hasAnswer(of: weights.weightsHash, to: $0, in: cache) }
        if !missing.isEmpty {
            try await policy.restore(weights)
            var rest = self
            rest.earlierVerdicts = cached().flatMap(\.samples).map(\.verdict).filter { $0.reward != nil }
            let added = try await rest.evaluate(policy, on: missing, split: .heldOut, weightsHash: weights.weightsHash)
            cache.keep(added, of: state(of: weights.weightsHash), on: missing)
        }
        let all = cached()
        return evaluation(
            of: problems, samples: all.map(\.samples), greedy: all.compactMap(\.greedy), split: .heldOut, weightsHash: weights.weightsHash,
            context: policy.contextLength
        ).result
    }

    /// Whether the cache has all that this evaluator asks of some weights on a problem.
    func hasAnswer(of weightsHash: String, to problem: Problem, in cache: EvaluationCache) -> Bool {
        entry(of: weightsHash, on: problem, in: cache) != nil
    }

    private func entry(of weightsHash: String, on problem: Problem, in cache: EvaluationCache) -> EvaluationCache.Entry? {
        cache.entry(of: state(of: weightsHash), on: problem, temperature: settings.temperature, samples: settings.samplesPerProblem)
    }

    private func state(of weightsHash: String) -> EvaluationCache.ModelState {
        EvaluationCache.ModelState(weightsHash: weightsHash, frequencyPenalty: settings.frequencyPenalty)
    }
}
