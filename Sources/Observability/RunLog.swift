public import Autodidact
public import Foundation
public import Logging
import Synchronization
import Texts

/// A structured log of a run, with one record for each loop event and its figures as metadata.
///
/// Messages are few and fixed, so that a log can be searched by them; `docs/METRICS.md` lists them.
public final class RunLog: Sendable {
    private let logger: Logger
    private let generation = Mutex(0)

    /// Creates the log of one run, whose id is added to every record.
    public init(_ manifest: RunManifest, logger: Logger) {
        var logger = logger
        logger[metadataKey: "runID"] = "\(manifest.runID)"
        self.logger = logger
    }

    /// Logs the start of a run, after its model is loaded and its ledger is open.
    public func begin(_ manifest: RunManifest, isResumed: Bool) {
        logger.info(
            "run begins",
            metadata: [
                "recipe": "\(manifest.recipe)", "task": "\(manifest.task)", "model": "\(manifest.model)",
                "seed": .stringConvertible(manifest.seed), "gated": .stringConvertible(manifest.isGated),
                "resumed": .stringConvertible(isResumed), "versions": .dictionary(manifest.versions.mapValues { "\($0)" }),
            ])
    }

    /// Logs an event of the loop.
    public func receive(_ event: LoopEvent) {
        switch event {
        case .baseline(let result): logger.info("base evaluated", metadata: figures(of: result))
        case .resumed(let committed, let baseline, let incumbent):
            generation.withLock { $0 = committed.count }
            logger.notice(
                "run resumed",
                metadata: [
                    "committed": .stringConvertible(committed.count), "baseline": .dictionary(figures(of: baseline)),
                    "incumbent": .dictionary(figures(of: incumbent)),
                ])
        case .generationStarted(let number, let total):
            generation.withLock { $0 = number }
            logger.info(
                "generation begins", metadata: ["generation": .stringConvertible(number), "generations": .stringConvertible(total)])
        case .progress(let phase, let done, let total, let tokens):
            logger.trace(
                "progress",
                metadata: [
                    "generation": .stringConvertible(generation.withLock { $0 }), "phase": "\(phase.rawValue)",
                    "done": .stringConvertible(done), "total": .stringConvertible(total), "tokens": .stringConvertible(tokens),
                ])
        case .verdictMissing(let phase, let cause):
            logger.warning(
                "verdict missing",
                metadata: [
                    "generation": .stringConvertible(generation.withLock { $0 }), "phase": "\(phase.rawValue)", "cause": "\(cause)",
                ])
        case .generationCommitted(let record): log(record)
        case .finished(let summary): log(summary)
        }
    }

    /// Logs that the run was stopped at a safe point.
    public func stopped() {
        logger.notice("run stopped", metadata: ["generation": .stringConvertible(generation.withLock { $0 })])
    }

    /// Logs that the run failed; `sentence` is the error shown to the user.
    public func failed(_ sentence: String) {
        logger.error(
            "run failed", metadata: ["generation": .stringConvertible(generation.withLock { $0 }), "error": "\(sentence)"])
    }

    private func log(_ record: GenerationRecord) {
        let number = Logger.MetadataValue.stringConvertible(record.number)
        for alarm in record.alarms {
            logger.warning(
                "alarm",
                metadata: ["generation": number, "alarm": "\(alarm.name)", "finding": "\(alarm.finding)", "advice": "\(alarm.advice)"])
        }
        if record.unscorable > 0 {
            logger.warning(
                "unscorable verdicts",
                metadata: [
                    "generation": number, "unscorable": .stringConvertible(record.unscorable),
                    "episodes": .stringConvertible(record.episodes),
                ])
        }
        logger.debug(
            "metrics", metadata: ["generation": number, "metrics": .dictionary(record.metrics.mapValues { .stringConvertible($0) })])
        logger.info(
            "generation committed",
            metadata: [
                "generation": number, "decision": "\(record.decision.outcome.rawValue)", "reason": "\(record.decision.reason)",
                "episodes": .stringConvertible(record.episodes), "correct": .stringConvertible(record.correct),
                "unscorable": .stringConvertible(record.unscorable), "tokensSampled": .stringConvertible(record.tokensSampled),
                "tokensTrained": .stringConvertible(record.tokensTrained), "candidate": .dictionary(figures(of: record.evaluation)),
                "incumbentHash": "\(record.incumbentHash)", "alarms": .array(record.alarms.map { "\($0.name)" }),
                "pauses": .array(record.pauses.map { "\($0.alarm.name)" }),
                "seconds": seconds(record.seconds),
            ])
    }

    private func log(_ summary: RunSummary) {
        logger.notice(
            "run finished",
            metadata: [
                "before": .dictionary(figures(of: summary.before)), "after": .dictionary(figures(of: summary.after)),
                "difference": .stringConvertible(summary.comparison.meanAtK.value), "pValue": .stringConvertible(summary.comparison.pValue),
                "weightsHash": "\(summary.weightsHash)", "seconds": seconds(summary.seconds),
                "wallSeconds": .stringConvertible(summary.wallSeconds),
            ])
    }

    private func figures(of result: EvaluationResult) -> Logger.Metadata {
        [
            "split": "\(result.split.rawValue)", "problems": .stringConvertible(result.outcomes.count),
            "samplesPerProblem": .stringConvertible(result.samplesPerProblem),
            "meanAtK": .stringConvertible(result.meanAtK().value), "unscorable": .stringConvertible(result.unscorable),
            "weightsHash": "\(result.weightsHash)",
        ]
    }

    private func seconds(_ spent: PhaseSeconds) -> Logger.MetadataValue {
        .dictionary(Dictionary(uniqueKeysWithValues: spent.seconds.map { ($0.rawValue, .stringConvertible($1)) }))
    }
}

/// A log handler that writes JSON Lines, with timestamps from a given clock.
public struct JSONLogHandler: LogHandler {
    /// Metadata added to every record; a record's own metadata takes precedence.
    public var metadata: Logger.Metadata = [:]
    /// The minimum level of records that are written.
    public var logLevel: Logger.Level
    /// A provider of further metadata for each record.
    public var metadataProvider: Logger.MetadataProvider?

    private let label: String
    private let clock: any WorldClock
    private let sink: LogSink

    /// A handler for the logger of a label.
    public init(label: String, level: Logger.Level, clock: any WorldClock, sink: LogSink) {
        (self.label, logLevel, self.clock, self.sink) = (label, level, clock, sink)
    }

    /// The metadata value for a key.
    public subscript(metadataKey key: String) -> Logger.MetadataValue? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    /// Writes a record.
    public func log(event: LogEvent) {
        let provided = metadataProvider?.get() ?? [:]
        var all = metadata.merging(provided) { $1 }.merging(event.metadata ?? [:]) { $1 }
        if let error = event.error { all["error"] = "\(error)" }
        sink.append(
            LogText.line(
                time: Self.time(clock.secondsSince1970()), level: event.level, label: label, message: "\(event.message)", metadata: all))
    }

    /// The time in ISO 8601 and UTC, to the millisecond.
    private static func time(_ secondsSince1970: Double) -> String {
        Date(timeIntervalSince1970: secondsSince1970).formatted(.iso8601WithMilliseconds)
    }
}

extension FormatStyle where Self == Date.ISO8601FormatStyle {
    fileprivate static var iso8601WithMilliseconds: Self { Date.ISO8601FormatStyle(includingFractionalSeconds: true) }
}

/// A destination for log lines, which serialises writes.
///
/// A logging failure must not end the work being logged. The first failure is reported, and later lines are still attempted, so logging
/// resumes if a full disk gets space again.
public final class LogSink: Sendable {
    private let firstFailure = Mutex<(any Error)?>(nil)
    private let write: @Sendable (Data) throws -> Void
    private let failed: @Sendable (any Error) -> Void

    /// A sink.
    ///
    /// - Parameters:
    ///   - write: Writes the bytes of one line, including its newline.
    ///   - failed: Called with the first failure only.
    public init(write: @escaping @Sendable (Data) throws -> Void, failed: @escaping @Sendable (any Error) -> Void) {
        (self.write, self.failed) = (write, failed)
    }

    /// The first failure; nil if every line was written.
    public var failure: (any Error)? { firstFailure.withLock { $0 } }

    /// Writes a line and appends a newline.
    func append(_ line: String) { append(bytes: Data((line + "\n").utf8)) }

    /// Adds bytes as they are.
    package func append(bytes: Data) {
        firstFailure.withLock { firstFailure in
            do {
                try write(bytes)
            } catch {
                if firstFailure == nil { failed(error) }
                firstFailure = firstFailure ?? error
            }
        }
    }
}

/// One line of a log as JSON: an object with `time`, `level`, `label`, `message` and `metadata`, in this order.
///
/// The line has bounded length for any input: texts are cut by `String.shown`, lists at `most` entries, and nesting at `deepest` levels.
struct LogText {
    private static let most = 64
    private static let deepest = 4

    /// The line without its newline; `time` is written unchanged.
    static func line(
        time: String, level: Logger.Level, label: String, message: String, metadata: Logger.Metadata
    ) -> String {
        "{\"time\":\(quoted(time)),\"level\":\"\(level.rawValue)\",\"label\":\(quoted(label)),\"message\":\(quoted(message)),"
            + "\"metadata\":\(object(metadata, depth: 1))}"
    }

    /// A text in quotes: bounded, without control characters, with JSON's own escapes.
    static func quoted(_ text: String) -> String {
        var result = "\""
        for scalar in text.shown.unicodeScalars {
            if scalar == "\"" || scalar == "\\" { result.append("\\") }
            result.unicodeScalars.append(scalar)
        }
        return result + "\""
    }

    private static func object(_ metadata: Logger.Metadata, depth: Int) -> String {
        let keys = metadata.keys.sorted()
        let entries = keys.prefix(most).map { "\(quoted($0)):\(value(metadata[$0] ?? "", depth: depth))" }
        let omitted = keys.count > most ? ["\"…\":\(keys.count - most)"] : []
        return "{\((entries + omitted).joined(separator: ","))}"
    }

    private static func value(_ value: Logger.MetadataValue, depth: Int) -> String {
        switch value {
        case .string(let text): quoted(text)
        case .stringConvertible(let value): number(value) ?? quoted("\(value)")
        case .dictionary, .array: depth >= deepest ? "\"…\"" : container(value, depth: depth + 1)
        }
    }

    private static func container(_ value: Logger.MetadataValue, depth: Int) -> String {
        switch value {
        case .dictionary(let entries): return object(entries, depth: depth)
        case .array(let values):
            let omitted = values.count > most ? ["\"… \(values.count - most) more\""] : []
            return "[\((values.prefix(most).map { Self.value($0, depth: depth) } + omitted).joined(separator: ","))]"
        case .string, .stringConvertible: return Self.value(value, depth: depth)
        }
    }

    /// A number or Boolean as a JSON literal; nil for anything else, including NaN.
    private static func number(_ value: any CustomStringConvertible) -> String? {
        switch value {
        case let value as any FixedWidthInteger: value.description
        case let value as Double: value.isFinite ? value.description : nil
        case let value as Float: value.isFinite ? value.description : nil
        case let value as Bool: value ? "true" : "false"
        default: nil
        }
    }
}
