/// A value of a running template, which behaves as Python's does.
enum JinjaValue {
    /// An undefined value: empty if it is written or looped over, an error in any other use.
    case undefined(String)
    case none
    case bool(Bool)
    case integer(Int)
    case number(Double)
    case text(TracedText)
    case sequence([JinjaValue], SequenceKind)
    case mapping(JinjaMapping)
    case namespace(JinjaNamespace)
    case loop(JinjaLoop)
    case function(JinjaFunction)

    enum SequenceKind: Hashable {
        case list, tuple
        /// The result of a mapping's `items()`, `keys()` and `values()`: it has a length but cannot be indexed.
        case view
        /// The generator that filters such as `map` return: it can only be iterated.
        case generator
    }

    static func text(_ text: String) -> JinjaValue { .text(TracedText(text)) }

    static func list(_ items: [JinjaValue]) -> JinjaValue { .sequence(items, .list) }

    /// The type's name, for messages.
    var kind: String {
        switch self {
        case .undefined(let name): "“\(name)”, which is undefined,"
        case .none: "none"
        case .bool: "a boolean"
        case .integer, .number: "a number"
        case .text: "a string"
        case .sequence(_, .tuple): "a tuple"
        case .sequence: "a list"
        case .mapping: "a mapping"
        case .namespace: "a namespace"
        case .loop: "the loop"
        case .function: "a function"
        }
    }

    /// Whether a condition takes it for true.
    var isTrue: Bool {
        switch self {
        case .undefined, .none: false
        case .bool(let value): value
        case .integer(let value): value != 0
        case .number(let value): value != 0
        case .text(let text): !text.isEmpty
        case .sequence(let items, let kind): kind == .generator || !items.isEmpty
        case .mapping(let mapping): !mapping.entries.isEmpty
        case .namespace, .loop, .function: true
        }
    }

    /// A number or truth value as a number.
    var number: Double? {
        switch self {
        case .number(let value): value
        case .integer(let value): Double(value)
        case .bool(let value): value ? 1 : 0
        default: nil
        }
    }

    /// A whole number or truth value as a whole number.
    var integer: Int? {
        switch self {
        case .integer(let value): value
        case .bool(let value): value ? 1 : 0
        default: nil
        }
    }

    /// Python's `==`.
    static func isEqual(_ a: JinjaValue, _ b: JinjaValue) -> Bool {
        if let first = a.integer, let second = b.integer { return first == second }
        if let first = a.number, let second = b.number { return first == second }
        switch (a, b) {
        case (.undefined, .undefined), (.none, .none): return true
        case (.text(let first), .text(let second)): return first == second
        case (.sequence(let first, let kind), .sequence(let second, let other)):
            return kind == other && first.count == second.count && zip(first, second).allSatisfy { isEqual($0, $1) }
        case (.mapping(let first), .mapping(let second)):
            return first.entries.count == second.entries.count
                && first.entries.allSatisfy { entry in second[entry.key].map { isEqual($0, entry.value) } ?? false }
        case (.namespace(let first), .namespace(let second)): return first === second
        default: return false
        }
    }

    /// Python's `<`; nil if the two have no order.
    static func isLess(_ a: JinjaValue, _ b: JinjaValue) -> Bool? {
        if let first = a.integer, let second = b.integer { return first < second }
        if let first = a.number, let second = b.number { return first < second }
        switch (a, b) {
        case (.text(let first), .text(let second)): return first < second
        case (.sequence(let first, let kind), .sequence(let second, let other)) where kind == other:
            for (left, right) in zip(first, second) where !isEqual(left, right) { return isLess(left, right) }
            return first.count < second.count
        default: return nil
        }
    }
}

/// Keys and values in the order in which they came.
struct JinjaMapping {
    private(set) var entries: [(key: JinjaValue, value: JinjaValue)] = []

    init(_ entries: [(key: JinjaValue, value: JinjaValue)] = []) { for entry in entries { self[entry.key] = entry.value } }

    // Mappings of a conversation have few keys, so they are searched linearly.
    subscript(key: JinjaValue) -> JinjaValue? {
        get { entries.first { JinjaValue.isEqual($0.key, key) }?.value }
        set {
            guard let newValue else { return }
            if let index = entries.firstIndex(where: { JinjaValue.isEqual($0.key, key) }) {
                entries[index].value = newValue
            } else {
                entries.append((key, newValue))
            }
        }
    }
}

/// The result of `namespace(…)`: the only value that a template can modify.
final class JinjaNamespace {
    var values: [String: JinjaValue] = [:]
}

/// The `loop` of a `for`.
final class JinjaLoop {
    let items: [JinjaValue]
    var index = 0
    let depth: Int

    init(_ items: [JinjaValue], depth: Int) { (self.items, self.depth) = (items, depth) }

    subscript(name: String) -> JinjaValue? {
        switch name {
        case "index": .integer(index + 1)
        case "index0": .integer(index)
        case "revindex": .integer(items.count - index)
        case "revindex0": .integer(items.count - index - 1)
        case "first": .bool(index == 0)
        case "last": .bool(index == items.count - 1)
        case "length": .integer(items.count)
        case "depth": .integer(depth)
        case "depth0": .integer(depth - 1)
        case "previtem": index > 0 ? items[index - 1] : .undefined("loop.previtem")
        case "nextitem": index + 1 < items.count ? items[index + 1] : .undefined("loop.nextitem")
        case "cycle": .function(.method(.loop(self), name))
        default: nil
        }
    }
}

/// A callable value.
enum JinjaFunction {
    case macro(JinjaMacro, JinjaScope)
    indirect case method(JinjaValue, String)
    case global(String)
}

/// Names and their values, within those of another scope.
final class JinjaScope {
    var values: [String: JinjaValue] = [:]
    let outer: JinjaScope?

    init(in outer: JinjaScope?) { self.outer = outer }

    func value(of name: String) -> JinjaValue? {
        var scope: JinjaScope? = self
        while let current = scope {
            if let value = current.values[name] { return value }
            scope = current.outer
        }
        return nil
    }
}

// MARK: Values as text

extension JinjaValue {
    /// Python's `str`; nil for values that only Python could print.
    func written() -> TracedText? {
        switch self {
        case .undefined: TracedText()
        case .text(let text): text
        default: represented(depth: 0)
        }
    }

    /// Python's `repr`.
    private func represented(depth: Int) -> TracedText? {
        guard depth < 60 else { return nil }
        switch self {
        case .none: return TracedText("None")
        case .bool(let value): return TracedText(value ? "True" : "False")
        case .integer(let value): return TracedText(String(value))
        case .number(let value): return TracedText(value.description)
        case .text(let text): return Self.quoted(text)
        case .undefined: return TracedText("Undefined")
        case .sequence(let items, let kind):
            guard kind == .list || kind == .tuple else { return nil }
            var result = TracedText(kind == .list ? "[" : "(")
            for (index, item) in items.enumerated() {
                guard let item = item.represented(depth: depth + 1) else { return nil }
                if index > 0 { result.append(", ", as: 0) }
                result.append(item)
            }
            result.append(kind == .list ? "]" : items.count == 1 ? ",)" : ")", as: 0)
            return result
        case .mapping(let mapping):
            var result = TracedText("{")
            for (index, entry) in mapping.entries.enumerated() {
                guard let key = entry.key.represented(depth: depth + 1), let value = entry.value.represented(depth: depth + 1) else {
                    return nil
                }
                if index > 0 { result.append(", ", as: 0) }
                result.append(key)
                result.append(": ", as: 0)
                result.append(value)
            }
            result.append("}", as: 0)
            return result
        case .namespace, .loop, .function: return nil
        }
    }

    private static func quoted(_ text: TracedText) -> TracedText {
        let hasSingle = text.units.contains { $0 & 0x1F_FFFF == 0x27 }, hasDouble = text.units.contains { $0 & 0x1F_FFFF == 0x22 }
        let quote: Unicode.Scalar = hasSingle && !hasDouble ? "\"" : "'"
        var result = TracedText(String(quote))
        for unit in text.units {
            let scalar = TracedText.scalar(unit)
            switch scalar {
            case quote, "\\": result.append("\\\(scalar)", as: unit)
            case "\n": result.append("\\n", as: unit)
            case "\r": result.append("\\r", as: unit)
            case "\t": result.append("\\t", as: unit)
            case " "..."~": result.append(unit)
            default:
                switch scalar.properties.generalCategory {
                case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator, .paragraphSeparator, .spaceSeparator:
                    let (mark, width) = scalar.value < 0x100 ? ("x", 2) : scalar.value < 0x10000 ? ("u", 4) : ("U", 8)
                    result.append("\\" + mark + hexadecimal(scalar.value, width: width), as: unit)
                default: result.append(unit)
                }
            }
        }
        result.append(String(quote), as: 0)
        return result
    }

    private static func hexadecimal(_ value: UInt32, width: Int) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: max(0, width - digits.count)) + digits
    }

    /// How Python's `json.dumps` writes a value.
    struct JSONStyle {
        var asciiOnly = false
        var indent: TracedText?
        var itemSeparator: TracedText
        var keySeparator = TracedText(": ")
        var sortsKeys = false
    }

    /// This value as JSON; nil if it has none.
    func json(_ style: JSONStyle, depth: Int = 0) -> TracedText? {
        guard depth < 60 else { return nil }
        func broken(_ result: inout TracedText, _ depth: Int) {
            guard let indent = style.indent else { return }
            result.append("\n", as: 0)
            for _ in 0..<depth { result.append(indent) }
        }
        switch self {
        case .none: return TracedText("null")
        case .bool(let value): return TracedText(value ? "true" : "false")
        case .integer(let value): return TracedText(String(value))
        case .number(let value):
            return TracedText(value.isNaN ? "NaN" : value.isInfinite ? (value > 0 ? "Infinity" : "-Infinity") : value.description)
        case .text(let text): return Self.json(text, asciiOnly: style.asciiOnly)
        case .sequence(let items, let kind):
            guard kind == .list || kind == .tuple else { return nil }
            if items.isEmpty { return TracedText("[]") }
            var result = TracedText("[")
            for (index, item) in items.enumerated() {
                guard let item = item.json(style, depth: depth + 1) else { return nil }
                if index > 0 { result.append(style.itemSeparator) }
                broken(&result, depth + 1)
                result.append(item)
            }
            broken(&result, depth)
            result.append("]", as: 0)
            return result
        case .mapping(let mapping):
            if mapping.entries.isEmpty { return TracedText("{}") }
            var entries: [(key: TracedText, value: JinjaValue)] = []
            for entry in mapping.entries {
                switch entry.key {
                case .text(let key): entries.append((key, entry.value))
                case .none, .bool, .integer, .number:
                    guard let key = entry.key.json(style) else { return nil }
                    entries.append((key, entry.value))
                default: return nil
                }
            }
            if style.sortsKeys { entries.sort { $0.key < $1.key } }
            var result = TracedText("{")
            for (index, entry) in entries.enumerated() {
                guard let value = entry.value.json(style, depth: depth + 1) else { return nil }
                if index > 0 { result.append(style.itemSeparator) }
                broken(&result, depth + 1)
                result.append(Self.json(entry.key, asciiOnly: style.asciiOnly))
                result.append(style.keySeparator)
                result.append(value)
            }
            broken(&result, depth)
            result.append("}", as: 0)
            return result
        case .undefined, .namespace, .loop, .function: return nil
        }
    }

    private static func json(_ text: TracedText, asciiOnly: Bool) -> TracedText {
        var result = TracedText("\"")
        for unit in text.units {
            let scalar = TracedText.scalar(unit)
            switch scalar {
            case "\"", "\\": result.append("\\\(scalar)", as: unit)
            case "\n": result.append("\\n", as: unit)
            case "\r": result.append("\\r", as: unit)
            case "\t": result.append("\\t", as: unit)
            case "\u{8}": result.append("\\b", as: unit)
            case "\u{C}": result.append("\\f", as: unit)
            case "\u{0}"..."\u{1F}": result.append("\\u" + hexadecimal(scalar.value, width: 4), as: unit)
            default:
                guard asciiOnly, scalar.value > 0x7E else {
                    result.append(unit)
                    continue
                }
                for half in UTF16.encode(scalar).map(Array.init) ?? [] {
                    result.append("\\u" + hexadecimal(UInt32(half), width: 4), as: unit)
                }
            }
        }
        result.append("\"", as: 0)
        return result
    }
}
