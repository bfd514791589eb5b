import Synchronization

/// Limits concurrent requests to an endpoint's capacity; the others wait in the order of their arrival.
///
/// A request keeps its slot between retries, so that later ones do not overtake it.
final class ConcurrencyLimit: Sendable {
    private typealias Waiting = (id: Int, enter: CheckedContinuation<Void, any Error>)

    private struct State {
        var size: AdaptiveLimit
        var underWay = 0
        var waiting: [Waiting] = []
        var cancelled: Set<Int> = []
        var count = 0
    }

    private let state: Mutex<State>

    init(most: Int) { state = Mutex(State(size: AdaptiveLimit(most: most))) }

    /// Changes the limit for future admissions.
    func note(_ change: (inout AdaptiveLimit) -> Void) { state.withLock { change(&$0.size) } }

    /// Does the work of one request once it is its turn.
    ///
    /// - Throws: `CancellationError`, or the error of `work`.
    func admit<Result>(_ work: () async throws -> Result) async throws -> Result {
        try await enter()
        defer { leave() }
        return try await work()
    }

    private func enter() async throws {
        let id = state.withLock { state in
            state.count += 1
            return state.count
        }
        defer { state.withLock { _ = $0.cancelled.remove(id) } }
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { (enter: CheckedContinuation<Void, any Error>) in
                let turn: Swift.Result<Void, any Error>? = state.withLock { state in
                    if state.cancelled.contains(id) { return .failure(CancellationError()) }
                    guard state.waiting.isEmpty, state.underWay < state.size.allowed else {
                        state.waiting.append((id, enter))
                        return nil
                    }
                    state.underWay += 1
                    return .success(())
                }
                if let turn { enter.resume(with: turn) }
            }
        } onCancel: {
            let waiting = state.withLock { state -> Waiting? in
                guard let place = state.waiting.firstIndex(where: { $0.id == id }) else {
                    state.cancelled.insert(id)
                    return nil
                }
                return state.waiting.remove(at: place)
            }
            waiting?.enter.resume(throwing: CancellationError())
        }
    }

    private func leave() {
        let next = state.withLock { state in
            state.underWay -= 1
            let free = max(0, state.size.allowed - state.underWay)
            let next = Array(state.waiting.prefix(free))
            state.waiting.removeFirst(next.count)
            state.underWay += next.count
            return next
        }
        for waiting in next { waiting.enter.resume() }
    }
}

/// An AIMD limit on concurrent requests to a server: a pure value.
///
/// It halves when the server reports overload, and grows by one for each round of successful requests.
struct AdaptiveLimit: Sendable {
    private let most: Double
    private var exact: Double
    private var lastCut: Duration?

    init(most: Int) { (self.most, exact) = (Double(max(1, most)), Double(max(1, most))) }

    /// At least one.
    var allowed: Int { Int(exact) }

    /// Records a successful request.
    mutating func answered() { exact = min(most, exact + 1 / exact) }

    /// Records a request that was rejected at `now`, unless it was sent before the last decrease.
    mutating func rejected(sentAt: Duration, now: Duration) {
        if let lastCut, sentAt <= lastCut { return }
        (exact, lastCut) = (max(1, exact / 2), now)
    }
}
