import Autodidact
import Synchronization

/// The time during which at least one episode was in its harness, and the deadline after which a step that hangs is given up.
package final class HarnessStopwatch: Sendable {
    private let clock: any WorldClock
    private let state = Mutex(State())

    private struct State {
        var open = 0
        var since = Duration.zero
        var total = Duration.zero
        var deadline: ContinuousClock.Instant?
        /// The longest step that has ended by itself.
        var longestStep = Duration.zero
        /// The least time that a step gets, even after the deadline; it is shorter once a step has hung.
        var grace = Duration.seconds(10)
    }

    init(_ clock: any WorldClock) { self.clock = clock }

    /// The seconds so far.
    package var seconds: Double { state.withLock { $0.total / .seconds(1) } }

    /// Sets the deadline, after which a step is cancelled if it takes twice as long as any before it.
    package func setDeadline(inSeconds seconds: Double) { state.withLock { $0.deadline = .now + .seconds(seconds) } }

    /// Performs a step of the harness; `isLate` is true if the deadline has cancelled it.
    func measuring<Value: Sendable>(_ step: @escaping @Sendable () async -> Value) async -> (value: Value, isLate: Bool) {
        let began = ContinuousClock.now
        let end = state.withLock { state in
            if state.open == 0 { state.since = clock.monotonic() }
            state.open += 1
            let least = max(state.grace, state.longestStep * 2)
            return state.deadline.map { max($0, began + least) }
        }
        defer { leave() }
        guard let end else { return (await step(), false) }
        let work = Task { await step() }
        let timer = Task {
            try await Task.sleep(until: end)
            work.cancel()
        }
        let value = await withTaskCancellationHandler(operation: { await work.value }, onCancel: { work.cancel() })
        timer.cancel()
        let isLate = work.isCancelled && !Task.isCancelled
        state.withLock { state in
            if isLate { state.grace = .seconds(1) } else { state.longestStep = max(state.longestStep, .now - began) }
        }
        return (value, isLate)
    }

    private func leave() {
        state.withLock { state in
            state.open -= 1
            if state.open == 0 { state.total += clock.monotonic() - state.since }
        }
    }
}
