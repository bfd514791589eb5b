import Foundation
import Texts

/// A property wrapper that declares a setting's default value, help text and allowed range in one place.
///
///     /// Responses sampled to each problem: the group.
///     @Setting("responses to each problem (paper: 64)", 2...CountLimits.samples) public var samplesPerProblem = 8
///
/// It is coded as its bare value and equal to another by value alone. A decoded setting has no help and no range: both are those of the
/// defaults, which `SettingsGroup` reads.
@propertyWrapper
public struct Setting<Value: Codable & Hashable & Sendable>: Sendable {
    /// The current value.
    public var wrappedValue: Value
    let help: String
    /// Returns the offending value and a description of the allowed ones; nil for a valid value.
    private let refusal: @Sendable (Value) -> (value: String, allowed: String)?

    private init(_ value: Value, help: String, refusal: @escaping @Sendable (Value) -> (value: String, allowed: String)?) {
        wrappedValue = value
        self.help = help
        self.refusal = refusal
    }

    /// Creates an unrestricted setting: a choice, a string or a Boolean.
    public init(wrappedValue: Value, _ help: String) {
        self.init(wrappedValue, help: help) { _ in nil }
    }

    /// Not meant to be used: a number needs a range.
    ///
    /// Deprecated instead of unavailable, because overload resolution would skip an unavailable initializer and pick the generic one.
    @available(*, deprecated, message: "a number needs a range")
    public init(wrappedValue: Value, _ help: String) where Value: Numeric {
        preconditionFailure("the setting of type \(Value.self) needs a range: \(help)")
    }

    /// Not meant to be used: numbers need a range.
    @available(*, deprecated, message: "a list of numbers needs a range for each")
    public init(wrappedValue: Value, _ help: String) where Value: RangeReplaceableCollection, Value.Element: Numeric {
        preconditionFailure("the setting of type \(Value.self) needs a range for each: \(help)")
    }

    /// A number within a range.
    public init(wrappedValue: Value, _ help: String, _ range: ClosedRange<Value>) where Value: Comparable & Numeric {
        self.init(wrappedValue, help: help) { range.contains($0) ? nil : ("\($0)", range.inWords) }
    }

    /// A list of numbers, each within a range.
    public init<Element: Codable & Comparable & Hashable & Numeric & Sendable>(
        wrappedValue: [Element], _ help: String, each range: ClosedRange<Element>
    ) where Value == [Element] {
        self.init(wrappedValue, help: help) { list in
            list.first { !range.contains($0) }.map { ("\($0)", range.inWords) }
        }
    }
}

extension Setting: Hashable {
    /// Whether the values are equal; help and range are ignored.
    public static func == (first: Setting, second: Setting) -> Bool { first.wrappedValue == second.wrappedValue }

    /// Hashes the value alone.
    public func hash(into hasher: inout Hasher) { wrappedValue.hash(into: &hasher) }
}

extension Setting: Codable {
    /// Decodes a bare value; the error for an unknown choice lists the valid ones.
    ///
    /// A choice must be a string; any other value is a type error.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let names = choiceNames(of: Value.self) {
            let name = try container.decode(String.self)
            guard names.contains(name) else {
                let meant = nearestName(to: name, among: names).map { "; did you mean '\($0)'?" } ?? ""
                throw DecodingError.dataCorruptedError(in: container, debugDescription: names.joined(separator: ", ") + meant)
            }
        }
        self.init(wrappedValue: try container.decode(Value.self), "")
    }

    /// Writes the bare value.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(wrappedValue)
    }
}

/// A type-erased setting that serves as the default against which others are checked.
protocol DescribedSetting {
    /// Its line of help.
    var help: String { get }

    /// Whether a setting of the same property has the same value.
    func isEqual(to setting: Any) -> Bool

    /// Refuses a setting of the same property whose value is outside this one's range.
    func check(_ setting: Any, key: String) throws(SettingsError)
}

extension Setting: DescribedSetting {
    func isEqual(to setting: Any) -> Bool { setting as? Setting == self }

    func check(_ setting: Any, key: String) throws(SettingsError) {
        guard let setting = setting as? Setting else {
            preconditionFailure("the setting \(key) is of type \(type(of: setting)), its default of \(Setting.self)")
        }
        if let (value, allowed) = refusal(setting.wrappedValue) { throw .outOfRange(key: key, value: value, allowed: allowed) }
    }
}

extension ClosedRange where Bound: Numeric {
    /// The allowed range, as worded in error messages.
    var inWords: String {
        Bound.self is any BinaryInteger.Type ? "from \(lowerBound) up to \(upperBound)" : "\(lowerBound) to \(upperBound)"
    }
}

extension Decoder {
    /// Decodes a setting from its text form; if `parse` returns nil, the error names the `allowed` forms.
    func decodeText<Value>(allowed: String, parse: (String) -> Value?) throws -> Value {
        let container = try singleValueContainer()
        if let value = parse(try container.decode(String.self)) { return value }
        throw DecodingError.dataCorruptedError(in: container, debugDescription: allowed)
    }
}

/// Conversion between typed settings and their JSON tree.
enum SettingsCoding {
    /// The tree that a value encodes to; its root must be an object.
    static func node(of value: some Encodable) throws -> JSONNode {
        let encoder = JSONEncoder()
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "infinity", negativeInfinity: "-infinity", nan: "not a number")
        let node = try JSONNode.read(String(decoding: try encoder.encode(value), as: UTF8.self))
        guard case .object = node else {
            throw EncodingError.invalidValue(value, .init(codingPath: [], debugDescription: "settings must encode to an object"))
        }
        return node
    }

    /// The value that a tree decodes to.
    static func value<Value: Decodable>(_ type: Value.Type, from node: JSONNode) throws -> Value {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "infinity", negativeInfinity: "-infinity", nan: "not a number")
        return try decoder.decode(type, from: Data(node.text.utf8))
    }

    /// The settings error for a value of the right JSON type that failed to decode.
    static func refusal(_ error: any Error, of reading: JSONNode, key: String, text: String) -> SettingsError {
        switch reading {
        case .number(let digits) where Int64(digits) == nil && UInt64(digits) == nil:
            .wrongType(key: key, value: text, expected: "a whole number")
        case .number(let digits) where digits.hasPrefix("-"):
            .outOfRange(key: key, value: text, allowed: "whole numbers from 0 up")
        case .number: .outOfRange(key: key, value: text, allowed: "whole numbers that its type can hold")
        case .string("infinity"), .string("-infinity"): .wrongType(key: key, value: text, expected: "a finite number")
        case .string: .outOfRange(key: key, value: text, allowed: allowed(error))
        default: .wrongType(key: key, value: text, expected: "another list of values: \(reason(error))")
        }
    }

    /// The allowed values of a string setting, if the decoding error lists them.
    private static func allowed(_ error: any Error) -> String {
        let reason = reason(error)
        return reason.isEmpty || reason.hasPrefix("Cannot initialize") ? "the values listed in its help" : reason
    }

    private static func reason(_ error: any Error) -> String {
        switch error as? DecodingError {
        case .dataCorrupted(let context), .typeMismatch(_, let context), .valueNotFound(_, let context), .keyNotFound(_, let context):
            context.debugDescription
        default: "\(error)"
        }
    }
}

/// Upper limits for counts in settings: far beyond any run, and small enough that no product of them overflows.
public enum CountLimits {
    /// Generations of a run.
    public static let generations = 1_000
    /// Problems, sequences or steps.
    public static let items = 100_000
    /// Samples of one problem.
    public static let samples = 1_000
    /// Passes over the same data, and tokens of one response.
    public static let repetitions = 10_000

    /// Refuses a count outside `least` to `most`.
    public static func check(_ value: Int, key: String, from least: Int, upTo most: Int) throws(SettingsError) {
        let range = least...most
        if !range.contains(value) { throw .outOfRange(key: key, value: "\(value)", allowed: range.inWords) }
    }
    /// Rejects a count outside a range whose bound depends on another setting of the group.
    public static func check(
        _ value: Int, key: String, in range: ClosedRange<Int>, as other: String, is otherValue: Int
    ) throws(SettingsError) {
        guard !range.contains(value) else { return }
        throw .conflict(key: key, value: "\(value)", allowed: range.inWords, other: other, otherValue: "\(otherValue)")
    }
}

/// The names of all values of a type that is a choice among named ones; nil for any other type.
func choiceNames(of type: Any.Type) -> [String]? {
    func names<Choice: CaseIterable>(_ choice: Choice.Type) -> [String] {
        choice.allCases.compactMap { ($0 as? any RawRepresentable)?.rawValue as? String }
    }
    guard let choice = type as? any CaseIterable.Type else { return nil }
    let names = names(choice)
    return names.isEmpty ? nil : names
}
