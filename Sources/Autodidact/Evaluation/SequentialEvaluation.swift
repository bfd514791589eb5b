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

/// A group-sequential form of the gate's test, which stops reading held-out problems once the decision is certain.
///
/// Interim analyses come after 16, 32, 64 … problems. The j-th may stop for success at 2⁻ʲ of a tenth of the gate's level, and the final
/// test has the other nine tenths, so by the union bound the chance of a false promotion stays within the level. Stopping because the
/// candidate is worse can only refuse.
struct SequentialTest: Sendable {
    private let gate: Gate

    /// The problems of the first interim analysis.
    static let firstProblems = 16
    private static let interimShare = 0.1
    /// The one-sided level at which a candidate counts as worse.
    private static let futilityLevel = 0.05

    init(_ settings: GateSettings) { gate = Gate(settings: settings) }

    /// The settings of the final test.
    var finalSettings: GateSettings {
        var settings = gate.settings
        settings.confidence = 1 - (1 - Self.interimShare) * (1 - settings.confidence)
        return settings
    }

    /// Whether the interim analysis with this number, from 1 up, settles the decision.
    func isDecided(_ pairs: PairedOutcomes, at analysis: Int) -> Bool {
        let evidence = gate.weigh(pairs.difference_P, won: pairs.won, lost: pairs.lost, look: 1)
        let isBetter = evidence.pValue <= evidence.level * Self.interimShare / Double(1 << analysis) && pairs.won >= pairs.lost
        return isBetter || pairs.areSameWeights || SignFlipTest.pGreater(pairs.difference_P.map(-)) <= Self.futilityLevel
    }
}
