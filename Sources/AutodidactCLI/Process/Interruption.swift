import Dispatch
import Foundation
import Synchronization

/// Ctrl-C and a polite request to end (SIGINT, SIGTERM).
///
/// The first signal cancels what the command is doing, and ends the program where that has not ended soon after: what was committed is
/// whole whenever a program ends. The second ends the program at once. A command that ends in its own time, as a server does that first
/// answers what is open, says so with `heeding(_:perform:)`.
final class Interruption: Sendable {
    static let shared = Interruption()

    /// How long what was cancelled has to end by itself; with what the system needs to clear away a large process, two seconds.
    private static let patience = DispatchTimeInterval.milliseconds(1_100)
    /// How long the last words may take.
    private static let farewell = DispatchTimeInterval.milliseconds(150)

    /// What the first signal does while some work is under way.
    private struct Reaction: Sendable {
        let number: Int
        let stop: @Sendable () -> Void
        /// Says what is to be said where the program is ended in the midst of the work; nil where it is not.
        let lastWords: (@Sendable () -> Void)?
    }

    private struct State {
        var reactions: [Reaction] = []
        var begun = 0
        var hasArrived = false
        /// Whether the last words are being said: nothing else is to be printed then.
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
    /// - Parameter lastWords: Says what is to be said where the program is ended because the work did not end.
    /// - Throws: `CancellationError` once a signal has come, whatever the work came to.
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
            // What a work says that was cut short is no failure of its own.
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

    /// The number of the reaction; nil where a signal has come already.
    private func begin(lastWords: (@Sendable () -> Void)?, _ stop: @escaping @Sendable () -> Void) -> Int? {
        state.withLock { state in
            guard !state.hasArrived else { return nil }
            state.begun += 1
            state.reactions.append(Reaction(number: state.begun, stop: stop, lastWords: lastWords))
            return state.begun
        }
    }

    /// Ends a reaction; where the program is leaving, it does not return before that.
    private func end(_ number: Int) {
        let isLeaving = state.withLock { state in
            state.reactions.removeAll { $0.number == number }
            return state.isLeaving
        }
        if isLeaving { Thread.sleep(forTimeInterval: 60) }
    }

    /// Whether some work has not ended, so that the program has to say its last words.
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
            // They may have to look something up, and must not keep the program.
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
