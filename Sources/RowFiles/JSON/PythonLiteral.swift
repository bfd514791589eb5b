package import Texts

/// A parser of values as Python and numpy print them: `['a', 'b']`, `['a' 'b']`, `{'text': array(['a'], dtype=object)}`.
package struct PythonLiteral {
    private var rest: Substring
    private var depth = 0

    private static let mostLevels = 32

    /// The list or dictionary that a whole text prints; nil for any other text.
    package static func read(_ text: String) -> JSONNode? {
        var reader = PythonLiteral(rest: text[...])
        guard let value = reader.value(), reader.next == nil else { return nil }
        switch value {
        case .array, .object: return value
        default: return nil
        }
    }

    /// The next character that is not white space.
    private var next: Character? {
        mutating get {
            rest = rest.drop(while: \.isWhitespace)
            return rest.first
        }
    }

    private mutating func take(_ text: String) -> Bool {
        guard next != nil, rest.hasPrefix(text) else { return false }
        rest = rest.dropFirst(text.count)
        return true
    }

    private mutating func value() -> JSONNode? {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Self.mostLevels else { return nil }
        if take("array(") {
            let value = value()
            // Skip further arguments, such as `dtype`.
            if take(",") { rest = rest.drop { $0 != ")" } }
            return take(")") ? value : nil
        }
        for (word, value) in [("None", JSONNode.null), ("True", .bool(true)), ("False", .bool(false))] where take(word) { return value }
        switch next {
        case "[": return list(until: "]")
        case "(": return list(until: ")")
        case "{": return dictionary()
        case "'", "\"": return string().map { .string($0) }
        default: return number()
        }
    }

    /// Elements with commas between them, as Python prints them, or with spaces alone, as numpy does.
    private mutating func list(until end: String) -> JSONNode? {
        rest = rest.dropFirst()
        var elements: [JSONNode] = []
        while !take(end) {
            guard let element = value() else { return nil }
            elements.append(element)
            _ = take(",")
        }
        return .array(elements)
    }

    private mutating func dictionary() -> JSONNode? {
        rest = rest.dropFirst()
        var members: [String: JSONNode] = [:]
        while !take("}") {
            guard next == "'" || next == "\"", let name = string(), members[name] == nil, take(":"), let value = value() else { return nil }
            members[name] = value
            _ = take(",")
        }
        return .object(members)
    }

    private mutating func string() -> String? {
        guard let quote = rest.popFirst() else { return nil }
        var text = ""
        while let character = rest.popFirst() {
            if character == quote { return text }
            guard character == "\\" else {
                text.append(character)
                continue
            }
            switch rest.popFirst() {
            case "n": text += "\n"
            case "t": text += "\t"
            case "r": text += "\r"
            case "x": text += scalar(digits: 2) ?? ""
            case "u": text += scalar(digits: 4) ?? ""
            case "U": text += scalar(digits: 8) ?? ""
            case let other?: text.append(other)
            case nil: return nil
            }
        }
        return nil
    }

    private mutating func scalar(digits: Int) -> String? {
        guard let scalar = UInt32(rest.prefix(digits), radix: 16).flatMap(Unicode.Scalar.init) else { return nil }
        rest = rest.dropFirst(digits)
        return String(scalar)
    }

    /// A number, which numpy may end with its point.
    private mutating func number() -> JSONNode? {
        let digits = rest.prefix { $0.isASCII && ($0.isNumber || "+-.eE".contains($0)) }
        guard Double(digits) != nil else { return nil }
        rest = rest.dropFirst(digits.count)
        return .number(String(digits.hasSuffix(".") ? digits.dropLast() : digits))
    }
}
