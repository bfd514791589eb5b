import Composition
import Foundation
import Synchronization
import Texts

/// A run in a process of its own that yields to everything else, and ends with this one.
final class ChildRun: Sendable {
    /// What it came to.
    struct Outcome: Sendable {
        /// Why it came to nothing; nil where it is finished, or was stopped and can go on.
        let failure: String?
        /// Whether a signal ended it, as the system does where memory is short: it can go on.
        var wasKilled = false
    }

    /// Ends the run when the system closes this one's input, as it does whenever the server ends; a line says that the run has ended.
    ///
    /// The run could not do that by itself: it may stand still.
    private static let keeper = "if ! read -r end; then kill -s CONT \"$1\"; kill -s TERM \"$1\"; fi"

    private let process: Process
    private let life: FileHandle
    private let log: URL

    /// Starts this program with other words; what it prints goes into a file.
    init(_ words: [String], log: URL) throws {
        guard let program = Bundle.main.executableURL else { throw WorkFailed("this program's own file is not known") }
        // Nobody may be there to be told of the run's end.
        _ = signal(SIGPIPE, SIG_IGN)
        try Data().write(to: log)
        let (output, input) = (try FileHandle(forWritingTo: log), Pipe())
        process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = ["nice", "-n", "19", program.path] + words
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = FileHandle.nullDevice
        process.standardError = output
        (life, self.log) = (input.fileHandleForWriting, log)
        try process.run()
        let keeper = Process()
        keeper.executableURL = URL(fileURLWithPath: "/bin/sh")
        keeper.arguments = ["-c", Self.keeper, "keeper", "\(process.processIdentifier)"]
        keeper.standardInput = input
        keeper.standardOutput = FileHandle.nullDevice
        keeper.standardError = FileHandle.nullDevice
        do {
            try keeper.run()
        } catch {
            process.terminate()
            throw error
        }
    }

    /// Nil while it runs.
    var outcome: Outcome? {
        guard !process.isRunning else { return nil }
        try? life.write(contentsOf: Data("ended\n".utf8))
        let code = process.terminationStatus
        if process.terminationReason == .uncaughtSignal { return Outcome(failure: "signal \(code) ended it", wasKilled: true) }
        if code == 0 || code == Ending.interrupted { return Outcome(failure: nil) }
        let text = (try? String(contentsOf: log, encoding: .utf8)) ?? ""
        let last = text.split(whereSeparator: \.isNewline).last.map(String.init) ?? "it said nothing"
        return Outcome(failure: last.shown)
    }

    /// Has it stand still, or go on.
    func stand(still: Bool) {
        if process.isRunning { kill(process.processIdentifier, still ? SIGSTOP : SIGCONT) }
    }

    /// Asks it to end.
    func interrupt() {
        stand(still: false)
        if process.isRunning { process.terminate() }
    }

    /// Has it end, and waits until it has.
    func end() async {
        interrupt()
        // In a task of its own, which nobody cancels.
        let ending = Task { [process] in
            while process.isRunning { try await Task.sleep(for: .milliseconds(20)) }
        }
        _ = await ending.result
    }
}

/// Has a run that learns stand still while answers are written, so that nobody waits for it.
///
/// A low priority alone does not do: two processes share caches and memory, and often the two halves of a core.
final class Courtesy: Sendable {
    /// An answer is written as long as somebody holds this.
    final class Answer: Sendable {
        private let courtesy: Courtesy

        fileprivate init(_ courtesy: Courtesy) {
            self.courtesy = courtesy
            courtesy.begin()
        }

        deinit {
            courtesy.state.withLock { state in
                state.open -= 1
                state.lastEnd = .now
            }
        }
    }

    private struct State {
        var open = 0
        var lastEnd = ContinuousClock.now
        var run: ChildRun?
        /// Whether the run stands still, and somebody looks when it can go on.
        var isStill = false

        var isQuiet: Bool { open == 0 && lastEnd.duration(to: .now) >= Courtesy.quiet }
    }

    /// How long nobody must have asked anything before other work goes on.
    private static let quiet = Duration.milliseconds(20)
    /// Where people ask all the time, the run has so much of each so much.
    private static let (turn, round) = (Duration.milliseconds(40), Duration.seconds(1))

    private let state = Mutex(State())

    /// Whether nobody waits for an answer.
    var isQuiet: Bool { state.withLock { $0.isQuiet } }

    /// An answer begins.
    func answering() -> Answer { Answer(self) }

    /// The run that learns now; nil where none does.
    func lead(_ run: ChildRun?) {
        state.withLock {
            $0.run = run
            if $0.isStill { run?.stand(still: true) }
        }
    }

    private func begin() {
        let isFirst = state.withLock { state in
            state.open += 1
            guard !state.isStill, let run = state.run else { return false }
            run.stand(still: true)
            state.isStill = true
            return true
        }
        if isFirst { Task { await wait() } }
    }

    /// Lets the run go on when it is quiet, and for a short turn where it never is.
    private func wait() async {
        var stood = Duration.zero
        while true {
            try? await Task.sleep(for: Self.quiet)
            stood += Self.quiet
            let isOver = state.withLock { state in
                if state.isQuiet { state.isStill = false }
                if !state.isStill || stood >= Self.round { state.run?.stand(still: false) }
                return !state.isStill
            }
            if isOver { return }
            guard stood >= Self.round else { continue }
            try? await Task.sleep(for: Self.turn)
            state.withLock { $0.run?.stand(still: true) }
            stood = .zero
        }
    }
}
