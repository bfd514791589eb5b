import Dispatch
import Foundation
import Synchronization

/// The handler of SIGINT (Ctrl-C) and SIGTERM.
///
/// The first signal cancels the command's work, and ends the program if the work has not stopped soon after; commits are atomic, so this
/// is safe. The second signal ends the program at once. A command that needs time to shut down, such as a server that drains its requests,
/// uses `heeding(_:perform:)`.
final class Interruption: Sendable {
    static let shared = Interruption()

    /// The grace period of cancelled work; with the time that the system needs to tear down a large process, the total is two seconds.
    private static let patience = DispatchTimeInterval.milliseconds(1_100)
    /// The time limit of the final message.
    private static let farewell = DispatchTimeInterval.milliseconds(150)

    /// The reaction to the first signal during some work.
    private struct Reaction: Sendable {
        let number: Int
        let stop: @Sendable () -> Void
        /// Prints the final message if the program is ended in the middle of the work; nil if the work is never cut short.
        let lastWords: (@Sendable () -> Void)?
    }

    private struct State {
        var reactions: [Reaction] = []
        var begun = 0
        var hasArrived = false
        /// Whether the final message is being printed, after which nothing else may be.
        var isLeaving = false
    }

    private let state = Mutex(State())
    private let queue = DispatchQueue(label: "autodidact.signals")

    private init() {}

    /// Begins to watch for the signals.
    func watch() {
        for number in [SIGINT, SIGTERM] {
            _ = signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler { [self] in
                arrived()
                // The handler holds its source: it watches until the program ends.
                withExtendedLifetime(source) {}
            }
            source.resume()
        }
    }

    /// Does the work in a task that the first signal cancels; `notice` is called before that.
    ///
    /// - Parameter lastWords: Prints the final message if the program is ended because the work did not stop.
    /// - Throws: `CancellationError` once a signal has come, whatever the work's result.
    func stopping<Result: Sendable>(
        notice: @escaping @Sendable () -> Void = {},
        lastWords: @escaping @Sendable () -> Void = { StatusLine.shared.note(Ending.interruption) },
        perform work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        let task = Task { try await work() }
        let number = begin(lastWords: lastWords) {
            notice()
            task.cancel()
        }
        guard let number else {
            task.cancel()
            throw CancellationError()
        }
        defer { end(number) }
        do {
            let result = try await task.value
            if !task.isCancelled { return result }
        } catch {
            // An error of cancelled work is not a failure of its own.
            if !task.isCancelled { throw error }
        }
        throw CancellationError()
    }

    /// Does work that ends by itself once `notice` was called, which the first signal does.
    func heeding<Result: Sendable>(
        notice: @escaping @Sendable () -> Void, perform work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        guard let number = begin(lastWords: nil, notice) else { throw CancellationError() }
        defer { end(number) }
        return try await work()
    }

    /// The number of the reaction; nil if a signal has come already.
    private func begin(lastWords: (@Sendable () -> Void)?, _ stop: @escaping @Sendable () -> Void) -> Int? {
        state.withLock { state in
            guard !state.hasArrived else { return nil }
            state.begun += 1
            state.reactions.append(Reaction(number: state.begun, stop: stop, lastWords: lastWords))
            return state.begun
        }
    }

    /// Ends a reaction; if the program is exiting, it blocks until the exit.
    private func end(_ number: Int) {
        let isLeaving = state.withLock { state in
            state.reactions.removeAll { $0.number == number }
            return state.isLeaving
        }
        if isLeaving { Thread.sleep(forTimeInterval: 60) }
    }

    /// Whether some work has not stopped, so that the final message must be printed.
    private func isLeaving(_ number: Int) -> Bool {
        state.withLock { state in
            state.isLeaving = state.reactions.contains { $0.number == number }
            return state.isLeaving
        }
    }

    private func arrived() {
        let reaction = state.withLock { state in
            defer { state.hasArrived = true }
            return state.hasArrived ? nil : state.reactions.last
        }
        guard let reaction else { leave() }
        if let lastWords = reaction.lastWords {
            let end = DispatchTime.now() + Self.patience
            // The final message may need a slow lookup, which must not delay the exit.
            DispatchQueue(label: "autodidact.last-words").asyncAfter(deadline: end) { [self] in
                if isLeaving(reaction.number) { lastWords() }
            }
            queue.asyncAfter(deadline: end + Self.farewell) { [self] in leave() }
        }
        reaction.stop()
    }

    private func leave() -> Never {
        StatusLine.shared.clear()
        _exit(Ending.interrupted)
    }
}
