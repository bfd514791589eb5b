import ArgumentParser
import Autodidact
import Composition
import Logging
import Observability
import RunStore

/// The options of the structured log, which is written besides the terminal output.
struct LogOptions: ParsableArguments {
    @Option(name: .customLong("log-file"), help: ArgumentHelp("Append a log of JSON lines to this file.", valueName: "file"))
    var file: String?

    @Option(
        name: .customLong("log-level"),
        help: ArgumentHelp("The lowest level that is logged. (default: info)", valueName: "level"))
    var level: LogLevel?

    func validate() throws {
        if level != nil && file == nil { throw ValidationError("--log-level needs --log-file, the file that the log goes to") }
    }

    /// The log; nil if none was asked for.
    ///
    /// - Throws: `BadInput` if the file cannot be written, before any work.
    func opened(clock: any WorldClock, console: Console) throws(BadInput) -> OpenedLog? {
        guard let file else { return nil }
        do throws(DiskError) {
            return try OpenedLog(file, level: level?.level ?? .info, clock: clock, console: console)
        } catch {
            throw BadInput("--log-file: \(error)")
        }
    }
}

/// The log's verbosity, from every progress event to failures alone.
enum LogLevel: String, CaseIterable, ExpressibleByArgument {
    case trace, debug, info, notice, warning, error

    /// The same for swift-log.
    var level: Logger.Level { Logger.Level(rawValue: rawValue) ?? .info }
}

/// A log file that can be written to.
///
/// If a write fails, one warning goes to stderr, and the work continues.
struct OpenedLog: Sendable {
    private let level: Logger.Level
    private let clock: any WorldClock
    private let sink: LogSink

    /// Opens the file at `path` and writes a first record, whatever the level.
    ///
    /// - Throws: If the file cannot be opened, or takes nothing.
    init(_ path: String, level: Logger.Level, clock: any WorldClock, console: Console) throws(DiskError) {
        let file = try AppendedFile(path)
        (self.level, self.clock) = (level, clock)
        sink = LogSink {
            try file.append($0)
        } failed: {
            console.note("the log cannot be written any more (\($0)); the work continues without it")
        }
        // A full disk shows only when something is written.
        let first = LogSink {
            try file.append($0)
        } failed: { _ in
        }
        JSONLogHandler(label: "autodidact.log", level: .trace, clock: clock, sink: first).log(
            event: LogEvent(
                level: .info, message: "log begins",
                metadata: ["level": "\(level.rawValue)", "version": "\(Versions.engine)"], source: nil, file: #fileID, function: #function,
                line: #line))
        if let failure = first.failure as? DiskError { throw failure }
    }

    /// A logger that writes here.
    func logger(_ label: String) -> Logger {
        Logger(label: label) { JSONLogHandler(label: $0, level: level, clock: clock, sink: sink) }
    }
}
