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

/// A group of `Setting` properties and nested groups, from which its help and validation are derived.
public protocol SettingsGroup: Codable, Hashable, Sendable {
    /// The defaults.
    init()

    /// Rejects values that are incompatible or would have no effect; each is already known to be within its own range.
    func validateTogether() throws(SettingsError)
}

extension SettingsGroup {
    /// The same settings with some changed: `GRPO.Settings().with { $0.steps = 10 }`.
    public func with(_ change: (inout Self) -> Void) -> Self {
        var settings = self
        change(&settings)
        return settings
    }

    /// Accepts any combination of values that are in range.
    public func validateTogether() throws(SettingsError) {}

    /// Rejects the first out-of-range value, then incompatible ones; keys of nested groups are dotted.
    public func validate() throws(SettingsError) {
        for ((key, setting), (_, original)) in zip(members, Self().members) {
            if let original = original as? any DescribedSetting {
                try original.check(setting, key: key)
            } else if let group = setting as? any SettingsGroup {
                do { try group.validate() } catch { throw error.inGroup(key + ".") }
            } else {
                Self.refuse(original, key: key)
            }
        }
        try validateTogether()
    }

    /// Rejects the first of these settings that differs from its default, because it would have no effect for the stated reason.
    ///
    ///     if updatesPerStep == 1 { try refuseChanges(of: "clipLow", "clipHigh", because: "the ratio is always 1") }
    public func refuseChanges(of keys: String..., because reason: String) throws(SettingsError) {
        for key in keys {
            guard let setting = members.first(where: { $0.key == key }), let original = Self().members.first(where: { $0.key == key }),
                let original = original.value as? any DescribedSetting
            else { preconditionFailure("\(Self.self) has no setting \(key)") }
            if !original.isEqual(to: setting.value) { throw .noEffect(key: key, because: reason) }
        }
    }

    /// One line for each key.
    public static var help: [String: String] {
        Self().members.reduce(into: [:]) { help, member in
            if let setting = member.value as? any DescribedSetting {
                help[member.key] = setting.help
            } else if let group = member.value as? any SettingsGroup {
                for (key, line) in type(of: group).help { help["\(member.key).\(key)"] = line }
            } else {
                refuse(member.value, key: member.key)
            }
        }
    }

    /// Traps, because every stored property of a group must be a `Setting` or a group.
    private static func refuse(_ value: Any, key: String) -> Never {
        preconditionFailure("\(key) of \(Self.self), a \(type(of: value)), is neither a @Setting nor a SettingsGroup")
    }

    /// Its stored properties by key: a wrapped one is stored under its name with an underscore before it.
    private var members: [(key: String, value: Any)] {
        Mirror(reflecting: self).children.compactMap { child in
            child.label.map { (String($0.drop { $0 == "_" }), child.value) }
        }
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

/// An error in a run's settings, reported before any work.
public indirect enum SettingsError: Error, Hashable, Sendable, CustomStringConvertible {
    /// An unknown key; `siblings` are the keys of its group, if that exists and no key is a near match.
    case unknownKey(String, nearest: [String], siblings: [String] = [])
    /// The text does not parse as the key's type.
    case wrongType(key: String, value: String, expected: String)
    /// The value is outside the key's allowed range.
    case outOfRange(key: String, value: String, allowed: String)
    /// The value is not allowed given the value of another key in its group.
    case conflict(key: String, value: String, allowed: String, other: String, otherValue: String)
    /// The key exists but would change nothing, for the stated reason.
    case noEffect(key: String, because: String)
    /// An assignment that is not of the form key=value.
    case malformed(String)
    /// A file with a JSON syntax error at a line and column, both counted from 1.
    case notJSON(file: String, line: Int, column: Int, found: String, expected: String)
    /// A file whose JSON is not an object.
    case notAnObject(file: String, found: String)
    /// Another settings error that occurred in the named file.
    case inFile(String, SettingsError)

    /// The error message.
    public var description: String {
        switch self {
        case .unknownKey(let key, let nearest, let siblings):
            "unknown setting '\(key.shown)'; " + Self.remedy(for: key, nearest: nearest, siblings: siblings)
        case .wrongType(let key, let value, let expected): "setting '\(key.shown)' needs \(expected.shown), not '\(value.shown)'"
        case .outOfRange(let key, let value, let allowed): "setting '\(key.shown)' is \(value.shown); allowed: \(allowed.shown)"
        case .conflict(let key, let value, let allowed, let other, let otherValue):
            "setting '\(key.shown)' is \(value.shown); allowed if '\(other.shown)' is \(otherValue.shown): \(allowed.shown)"
        case .noEffect(let key, let reason): "setting '\(key.shown)' would have no effect: \(reason.shown)"
        case .malformed(let text): "'\(text.shown)' is not of the form key=value"
        case .notJSON(let file, let line, let column, let found, let expected):
            "\(file):\(line):\(column): not JSON: found \(found.shown), expected \(expected.shown); \(Self.form)"
        case .notAnObject(let file, let found): "\(file): holds \(found.shown), not an object; \(Self.form)"
        case .inFile(let file, let error): "'\(file.shown)': \(error)"
        }
    }
}

extension SettingsError {
    /// An example of a settings file, for error messages.
    private static let form = #"settings are written as {"generations": 3, "recipe": {"learningRate": 0.001}}"#

    private static let shownSiblings = 16

    /// Suggestions for an unknown key, or a pointer to the list of all keys.
    private static func remedy(for key: String, nearest: [String], siblings: [String]) -> String {
        if let last = nearest.last {
            let others = nearest.dropLast().map { "'\($0)'" }.joined(separator: ", ")
            return "did you mean \(others)\(others.isEmpty ? "" : " or ")'\(last)'?"
        }
        guard !siblings.isEmpty else { return "see 'autodidact plan' for all settings" }
        let group = key.split(separator: ".").dropLast().joined(separator: ".")
        let more = siblings.count > shownSiblings ? ", … ('autodidact plan' lists all)" : ""
        return "'\(group.shown)' has \(siblings.prefix(shownSiblings).joined(separator: ", "))\(more)"
    }

    /// The same error of a key that lies in a group, such as `recipe.`.
    package func inGroup(_ prefix: String) -> SettingsError {
        switch self {
        case .unknownKey(let key, let nearest, let siblings):
            .unknownKey(prefix + key, nearest: nearest.map { prefix + $0 }, siblings: siblings)
        case .wrongType(let key, let value, let expected): .wrongType(key: prefix + key, value: value, expected: expected)
        case .outOfRange(let key, let value, let allowed): .outOfRange(key: prefix + key, value: value, allowed: allowed)
        case .conflict(let key, let value, let allowed, let other, let otherValue):
            .conflict(key: prefix + key, value: value, allowed: allowed, other: prefix + other, otherValue: otherValue)
        case .noEffect(let key, let reason): .noEffect(key: prefix + key, because: reason)
        case .inFile(let file, let error): .inFile(file, error.inGroup(prefix))
        case .malformed, .notJSON, .notAnObject: self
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
