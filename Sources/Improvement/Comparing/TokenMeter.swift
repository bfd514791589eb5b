import Autodidact
import Composition
import Synchronization
import Tensors
import Texts

/// A counter of the tokens that pass through a recipe's models, which throws `BudgetSpent` before a call beyond its limit.
///
/// It counts prompts, sampled responses, scored sequences and trained sequences. The prefix that all prompts share, such as the system
/// message, is left out, since the engine computes it once for many sequences.
final class TokenMeter: Sendable {
    private let prefix: [TokenID]
    private let limit: Int
    private let isLate: @Sendable () -> Bool
    private let progress: LongWork?
    private let state = Mutex((tokens: 0, sampled: 0, responses: 0))

    init(prefix: [TokenID], limit: Int = .max, progress: LongWork? = nil, isLate: @escaping @Sendable () -> Bool = { false }) {
        (self.prefix, self.limit, self.progress, self.isLate) = (prefix, limit, progress, isLate)
    }

    var tokens: Int { state.withLock { $0.tokens } }

    /// The policy with its tokens counted.
    func metering(_ policy: some Policy) -> any Policy { MeteredPolicy(base: policy, meter: self) }

    /// The policy with its tokens counted, and those of its copies.
    func metering(learner: some TrainablePolicy, restarts: RestartDetector? = nil) -> any TrainablePolicy {
        MeteredPolicy(base: learner, meter: self, restarts: restarts)
    }

    /// Counts sequences that are about to be scored or trained on.
    fileprivate func pay(for sequences: [ScoredSequence]) throws(BudgetSpent) {
        let tokens = sequences.reduce(0) { $0 + unshared($1.context) + $1.targets.count }
        try admit(tokens)
        add(tokens)
    }

    /// Samples, unless responses of the mean length so far would exceed the limit.
    fileprivate func sampling(_ requests: [SamplingRequest], _ sample: () async throws -> [[Completion]]) async throws -> [[Completion]] {
        let (prompts, count) = (requests.reduce(0) { $0 + unshared($1.prompt) }, requests.reduce(0) { $0 + $1.count })
        try admit(prompts + state.withLock { count * $0.sampled / max(1, $0.responses) })
        let groups = try await sample(), sampled = groups.joined().reduce(0) { $0 + $1.tokens.count }
        state.withLock { ($0.sampled, $0.responses) = ($0.sampled + sampled, $0.responses + count) }
        add(prompts + sampled)
        return groups
    }

    private func unshared(_ context: [TokenID]) -> Int { context.count - context.commonPrefixCount(with: prefix) }

    private func admit(_ more: Int) throws(BudgetSpent) {
        if more > limit - tokens { throw BudgetSpent(.tokens) }
        if isLate() { throw BudgetSpent(.time) }
    }

    private func add(_ more: Int) {
        state.withLock { $0.tokens += more }
        progress?.advance(by: more)
    }
}

/// A policy whose work a meter counts.
private struct MeteredPolicy<Base: Policy>: ForwardingPolicy {
    let base: Base
    let meter: TokenMeter
    var restarts: RestartDetector?

    var wrapped: any Policy { base }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await meter.sampling(requests) { try await base.sample(requests, options: options) }
    }

    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        try meter.pay(for: sequences)
        return try await base.logprobs(of: sequences)
    }
}

extension MeteredPolicy: ConstrainedPolicy where Base: ConstrainedPolicy {
    func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool
    ) async throws -> [[Completion]] {
        try await meter.sampling(requests) {
            try await base.sample(requests, options: options, allowed: allowed, lastIsGreedy: lastIsGreedy)
        }
    }
}

extension MeteredPolicy: GrammarPolicy where Base: GrammarPolicy {
    var toolCallForm: ToolCallForm? { base.toolCallForm }

    func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, following constraints: [TextConstraint]
    ) async throws -> [[Completion]] {
        try await meter.sampling(requests) { try await base.sample(requests, options: options, following: constraints) }
    }
}

extension MeteredPolicy: TrainablePolicy where Base: TrainablePolicy {
    func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) async throws -> ObjectiveReport {
        try await base.accumulateGradients(try paid(batch), objective: objective)
    }

    func learn(
        from batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport) {
        restarts?.noteStep()
        return try await base.learn(from: try paid(batch), objective: objective, parameters: parameters)
    }

    func optimizerStep(_ parameters: OptimizerParameters) async throws -> OptimizerReport {
        restarts?.noteStep()
        return try await base.optimizerStep(parameters)
    }

    func restore(_ snapshot: PolicySnapshot) async throws {
        try await base.restore(snapshot)
        restarts?.noteRestore(of: snapshot)
    }

    func snapshot() async throws -> PolicySnapshot { try await base.snapshot() }

    func frozen() async throws -> any Policy { meter.metering(try await base.frozen()) }
    func copy() async throws -> any TrainablePolicy { meter.metering(learner: try await base.copy()) }
    func takeReadings() async -> [String: Double] { await base.takeReadings() }

    /// The batch, counted, with its shared prefix computed once as the count assumes.
    private func paid(_ batch: TrainingBatch) throws -> TrainingBatch {
        try meter.pay(for: batch.sequences.map(ScoredSequence.init))
        var batch = batch
        batch.sharesPrefixes = true
        return batch
    }
}
