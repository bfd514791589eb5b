import Synchronization

/// A timer that attributes all of a run's time to phases.
///
/// Invariant: the phases always add up to the wall time, because each charge covers exactly the time since the previous one. A recipe's
/// own work between two workshop calls therefore counts towards the phase of the second.
public final class PhaseMeter: Sendable {
    private struct State {
        var last: Duration
        var spent = RunExpense()
    }

    private let clock: any WorldClock
    private let state: Mutex<State>

    /// A meter that starts now.
    public init(clock: any WorldClock) {
        self.clock = clock
        state = Mutex(State(last: clock.monotonic()))
    }

    /// The time charged so far, including time carried over from before a resume.
    public var spent: RunExpense { state.withLock { $0.spent } }

    /// Attributes the time since the last charge to a phase.
    public func charge(_ phase: Phase) {
        state.withLock { state in
            let now = clock.monotonic()
            let elapsed = (now - state.last) / .seconds(1)
            state.last = now
            state.spent.seconds[phase] += elapsed
            state.spent.wall += elapsed
        }
    }

    /// Adds the time that a run spent before it was resumed.
    func carry(_ expense: RunExpense) {
        state.withLock { state in
            state.spent.seconds = state.spent.seconds + expense.seconds
            state.spent.wall += expense.wall
        }
    }
}
