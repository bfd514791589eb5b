import Synchronization

/// Pauses training while answers are generated, so that requests do not wait for it.
///
/// A low priority is not enough: two processes share caches and memory bandwidth, and often the two threads of a core.
final class TrainingThrottle: Sendable {
    /// A token that keeps training paused as long as it exists.
    final class Answer: Sendable {
        private let throttle: TrainingThrottle

        fileprivate init(_ throttle: TrainingThrottle) {
            self.throttle = throttle
            throttle.begin()
        }

        deinit {
            throttle.state.withLock { state in
                state.open -= 1
                state.lastEnd = .now
            }
        }
    }

    private struct State {
        var open = 0
        var lastEnd = ContinuousClock.now
        var run: (any BackgroundRun)?
        /// Whether the run is paused, and a task waits to resume it.
        var isPaused = false

        var isQuiet: Bool { open == 0 && lastEnd.duration(to: .now) >= TrainingThrottle.quiet }
    }

    /// The idle time after which training resumes.
    private static let quiet = Duration.milliseconds(20)
    /// If the server is never idle, training gets one `slice` after each `period`.
    private static let (slice, period) = (Duration.milliseconds(40), Duration.seconds(1))

    private let state = Mutex(State())

    /// Whether the server is idle.
    var isQuiet: Bool { state.withLock { $0.isQuiet } }

    /// Returns the token for an answer that begins now.
    func answering() -> Answer { Answer(self) }

    /// Sets the run to pause; nil if none is training.
    func control(_ run: (any BackgroundRun)?) {
        state.withLock {
            $0.run = run
            if $0.isPaused { run?.pause() }
        }
    }

    private func begin() {
        let isFirst = state.withLock { state in
            state.open += 1
            guard !state.isPaused, let run = state.run else { return false }
            run.pause()
            state.isPaused = true
            return true
        }
        if isFirst { Task { await resumeWhenIdle() } }
    }

    /// Resumes the run when the server is idle, and for one slice of each period until then.
    ///
    /// Its task is never cancelled, so sleeping cannot fail.
    private func resumeWhenIdle() async {
        var paused = Duration.zero
        while true {
            try? await Task.sleep(for: Self.quiet)
            paused += Self.quiet
            let isOver = state.withLock { state in
                if state.isQuiet { state.isPaused = false }
                if !state.isPaused || paused >= Self.period { state.run?.resume() }
                return !state.isPaused
            }
            if isOver { return }
            guard paused >= Self.period else { continue }
            try? await Task.sleep(for: Self.slice)
            state.withLock { $0.run?.pause() }
            paused = .zero
        }
    }
}
