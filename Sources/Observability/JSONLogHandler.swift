public import Autodidact
import Foundation
public import Logging
import Texts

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
