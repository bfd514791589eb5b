import Autodidact
import Remote

/// A policy whose sampling ends with the time of a budget, and is paid from its calls and tokens.
struct BudgetedPolicy: ForwardingPolicy, ConstrainedPolicy {
    let wrapped: any Policy
    let meter: SpendingMeter
    /// Whether the model's connection pays for each request itself, as that of an endpoint does.
    let paysItself: Bool

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await sample(requests, options: options, allowed: [], lastIsGreedy: false)
    }

    func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool
    ) async throws -> [[Completion]] {
        @Sendable func sample() async throws -> [[Completion]] {
            try await Decoding.completions(of: requests, options: options, allowed: allowed, lastIsGreedy: lastIsGreedy, by: wrapped)
        }
        if paysItself { return try await meter.inTime(sample) }
        let (calls, read) = (requests.reduce(0) { $0 + $1.count }, requests.reduce(0) { $0 + $1.prompt.count })
        return try await meter.paying(atMost: Spending(calls: calls, tokens: read + calls * options.maximumTokens)) {
            let groups = try await meter.inTime(sample)
            return (groups, Spending(calls: calls, tokens: groups.joined().reduce(read) { $0 + $1.tokens.count }))
        }
    }

    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] { try await wrapped.logprobs(of: sequences) }
}

extension SpendingMeter {
    /// Gives work up shortly after the ceiling of time, so that calls which began before it usually finish.
    func inTime<Result: Sendable>(_ work: @escaping @Sendable () async throws -> Result) async throws -> Result {
        let seconds = max(0, ceiling.seconds - spent.seconds) + 0.01 * limit.seconds
        return try await withThrowingTaskGroup(of: Result?.self) { group in
            group.addTask { try await work() }
            group.addTask {
                try await Task.sleep(for: .seconds(seconds))
                return nil
            }
            defer { group.cancelAll() }
            guard case let result?? = try await group.next() else { throw BudgetSpent(.time) }
            return result
        }
    }
}

extension ProgramHost {
    /// The policy under the request's budget, if there is one.
    func budgeted(_ policy: any Policy, of model: ModelName) -> any Policy {
        spending.map { BudgetedPolicy(wrapped: policy, meter: $0, paysItself: model.place == .endpoint) } ?? policy
    }
}
