import Synchronization

/// An amount of time, model calls and tokens.
public struct Spending: Sendable, Hashable, Codable {
    /// Wall seconds.
    public var seconds: Double
    /// Requests to a model behind an API, or responses of another model.
    public var calls: Int
    /// Tokens of prompts and responses.
    public var tokens: Int

    /// An amount; omitted parts are 0.
    public init(seconds: Double = 0, calls: Int = 0, tokens: Int = 0) { (self.seconds, self.calls, self.tokens) = (seconds, calls, tokens) }

    /// A count that stands for no limit, and is small enough for exact arithmetic.
    package static let unlimited = 1 << 50

    /// The result of an operation on each part of two amounts.
    package func combined(with other: Spending, by operation: (Double, Double) -> Double) -> Spending {
        func count(_ first: Int, _ second: Int) -> Int { Int(min(Double(Self.unlimited), operation(Double(first), Double(second)))) }
        return Spending(seconds: operation(seconds, other.seconds), calls: count(calls, other.calls), tokens: count(tokens, other.tokens))
    }

    package static func + (first: Spending, second: Spending) -> Spending { first.combined(with: second, by: +) }

    /// The difference, at least zero in each part.
    package static func - (first: Spending, second: Spending) -> Spending { first.combined(with: second) { max(0, $0 - $1) } }

    package static func * (factor: Double, amount: Spending) -> Spending { amount.combined(with: amount) { part, _ in factor * part } }

    /// How often another amount fits into this one.
    package func multiple(of cost: Spending) -> Double {
        let parts = [(seconds, cost.seconds), (Double(calls), Double(cost.calls)), (Double(tokens), Double(cost.tokens))]
        return parts.reduce(Double(Self.unlimited)) { $1.1 > 0 ? min($0, $1.0 / $1.1) : $0 }
    }
}

/// The error for a model call that was not made, or was given up, because it could have exceeded a budget.
public struct BudgetSpent: Error, Hashable, Sendable, CustomStringConvertible {
    /// A part of a budget.
    public enum Resource: String, Sendable, Hashable {
        case time, calls, tokens
    }

    /// The part that ran out.
    public let resource: Resource

    package init(_ resource: Resource) { self.resource = resource }

    /// The error message.
    public var description: String { "the budget of \(resource.rawValue) is spent; raise --\(resource.rawValue)" }
}

/// A budget that is never exceeded: each call reserves the most that it can cost before it is made.
package final class SpendingMeter: Sendable {
    private struct State {
        /// Settled calls, and the reservations of open ones.
        var spent = Spending()
        var ceiling: Spending
        var open = 0
        var waiting: [CheckedContinuation<Void, Never>] = []
        var log: @Sendable (Spending) throws -> Void = { _ in }
    }

    /// The whole budget.
    package let limit: Spending
    private let elapsed: @Sendable () -> Double
    private let state: Mutex<State>

    /// A meter that has spent nothing; `elapsed` returns the seconds so far.
    package init(limit: Spending, elapsed: @escaping @Sendable () -> Double) {
        (self.limit, self.elapsed) = (limit, elapsed)
        state = Mutex(State(ceiling: limit))
    }

    /// Everything spent so far; open calls count with their reservations.
    package var spent: Spending { state.withLock { Spending(seconds: elapsed(), calls: $0.spent.calls, tokens: $0.spent.tokens) } }

    /// The part of the budget, counted from its start, that the present phase of the work may reach.
    package var ceiling: Spending {
        get { state.withLock { $0.ceiling } }
        set { state.withLock { $0.ceiling = newValue.combined(with: limit, by: min) } }
    }

    /// Adds the spending of an earlier process, and from now on passes the total to `log` whenever it changes.
    ///
    /// A reservation is logged before its call is made, so a call that was open during a kill stays counted.
    package func resume(after earlier: Spending, log: @escaping @Sendable (Spending) throws -> Void) throws {
        try state.withLock { state in
            state.log = log
            try change(&state, calls: earlier.calls, tokens: earlier.tokens)
        }
    }

    /// Makes calls if the most that they can cost fits under the ceiling; if open calls are in the way, it waits for them.
    ///
    /// - Parameter call: Returns its result and its cost. If it throws, the whole reservation stays spent.
    /// - Throws: `BudgetSpent`, or the errors of `call` and of the log.
    package func paying<Result>(atMost most: Spending, _ call: () async throws -> (Result, cost: Spending)) async throws -> Result {
        while try !reserve(most) {
            await withCheckedContinuation { waiter in
                state.withLock { if $0.open == 0 { waiter.resume() } else { $0.waiting.append(waiter) } }
            }
            try Task.checkCancellation()
        }
        defer {
            state.withLock { state in
                state.open -= 1
                for waiter in state.waiting { waiter.resume() }
                state.waiting = []
            }
        }
        let (result, cost) = try await call()
        try state.withLock { try change(&$0, calls: cost.calls - most.calls, tokens: min(cost.tokens, Spending.unlimited) - most.tokens) }
        return result
    }

    /// Reserves an amount; false if it may fit once open calls are settled.
    private func reserve(_ most: Spending) throws -> Bool {
        try state.withLock { state in
            if elapsed() >= state.ceiling.seconds { throw BudgetSpent(.time) }
            let after = state.spent + most
            guard after.calls <= state.ceiling.calls, after.tokens <= state.ceiling.tokens else {
                if state.open > 0 { return false }
                throw BudgetSpent(after.calls > state.ceiling.calls ? .calls : .tokens)
            }
            try change(&state, calls: most.calls, tokens: most.tokens)
            state.open += 1
            return true
        }
    }

    private func change(_ state: inout State, calls: Int, tokens: Int) throws {
        state.spent = Spending(
            seconds: elapsed(), calls: state.spent.calls + calls, tokens: min(Spending.unlimited, state.spent.tokens + tokens))
        try state.log(state.spent)
    }
}
