import Composition
import Foundation
import Platform
import Subprocess
import Synchronization
import Texts

/// A run in a child process of the lowest priority, which ends if the server does.
final class ChildRun: BackgroundRun {
    private let signals = Signals()
    private let ending = RunEnding()
    private let task: Task<Void, Never>

    /// Terminates the run when its own input closes, which happens however the server ends.
    ///
    /// The run cannot watch for that itself, because it may be paused.
    private static let watchdog = "read -r _; kill -s CONT \"$1\"; kill -s TERM \"$1\""

    /// Starts the program with these arguments, and writes its standard error to `log`.
    init(_ program: URL, arguments: [String], log: URL) throws {
        try Data().write(to: log)
        let errors = try FileHandle(forWritingTo: log)
        task = Task { [signals, ending] in
            do {
                let status = try await Self.run(["nice", "-n", "19", program.path] + arguments, errors: errors, signals: signals)
                ending.outcome = try Self.outcome(of: status, log: log)
            } catch {
                ending.outcome = RunOutcome(failure: errorMessage(for: error))
            }
        }
    }

    var outcome: RunOutcome? { ending.outcome }

    func pause() { signals.send(.suspend) }
    func resume() { signals.send(.resume) }

    func interrupt() {
        signals.send(.resume)
        signals.send(.terminate)
    }

    func end() async {
        interrupt()
        await task.value
    }

    /// Waits for the end of the run, which cancellation interrupts.
    ///
    /// - Throws: `CancellationError`, or the `RunOutcome` of a failure.
    func finish() async throws {
        await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            interrupt()
        }
        try Task.checkCancellation()
        if let outcome, outcome.failure != nil { throw outcome }
    }

    private static func run(_ command: [String], errors: FileHandle, signals: Signals) async throws -> TerminationStatus {
        defer { withExtendedLifetime(errors) {} }
        // In process groups of their own, neither process gets the terminal's Ctrl-C: the server decides when they end.
        var options = PlatformOptions()
        options.processGroupID = 0
        return try await Subprocess.run(
            .path(.init(systemPath: "/usr/bin/env")), arguments: Arguments(command), platformOptions: options, input: .none,
            output: .sequence,
            error: .fileDescriptor(.init(systemDescriptorOf: errors), closeAfterSpawningProcess: false)
        ) { run in
            _ = try await Subprocess.run(
                .path(.init(systemPath: "/bin/sh")), arguments: ["-c", watchdog, "watchdog", "\(run.processIdentifier.value)"],
                platformOptions: options,
                input: .inputWriter, output: .discarded, error: .discarded
            ) { watchdog in
                signals.connect(to: run)
                defer { signals.connect(to: nil) }
                // The output ends when the run does.
                for try await _ in run.standardOutput {}
                // Otherwise it would signal a process id that may soon belong to another process.
                try watchdog.send(signal: .kill)
            }
        }.terminationStatus
    }

    private static func outcome(of status: TerminationStatus, log: URL) throws -> RunOutcome {
        switch status {
        case .exited(0), .exited(interruptedExitCode): return RunOutcome(failure: nil)
        case .signaled(let signal): return RunOutcome(failure: "killed by signal \(signal)", wasKilled: true)
        case .exited(let code):
            let lastLine = String(decoding: try Data(contentsOf: log), as: UTF8.self).split(whereSeparator: \.isNewline).last
            return RunOutcome(failure: lastLine.map { String($0).shown } ?? "exit code \(code) without a message")
        }
    }

    /// Sends signals to the process while it runs, and queues those that come before it has started.
    private final class Signals: Sendable {
        typealias Process = Execution<NoInput, SequenceOutput, FileDescriptorOutput>

        private let state = Mutex<(process: Process?, queued: [Signal]?)>((nil, []))

        func connect(to process: Process?) {
            state.withLock { state in
                for signal in state.queued ?? [] { Self.send(signal, to: process) }
                state = (process, nil)
            }
        }

        func send(_ signal: Signal) {
            state.withLock { state in
                state.queued?.append(signal)
                Self.send(signal, to: state.process)
            }
        }

        private static func send(_ signal: Signal, to process: Process?) {
            // Sending fails only if the process has just ended, which `outcome` reports.
            try? process?.send(signal: signal)
        }
    }
}
