/// A JSON syntax error, with its position.
package struct JSONSyntaxError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Counted from 1.
    package let line: Int
    /// The start of the faulty part, in characters from 1.
    package let column: Int
    /// The text that was found.
    package let found: String
    /// The text that was expected.
    package let expected: String
    /// The position at which reading stopped, in bytes from the start of the text.
    package let offset: Int
    /// A description of the fault.
    package let reason: String

    package var description: String { "line \(line), byte \(offset): \(reason)" }
}

/// A type that holds a JSON document as `JSONReader` reads it: `JSONNode` or `JSONValue`.
protocol JSONTree {
    /// The key by which the names of one object are compared.
    associatedtype Name: Hashable

    static var null: Self { get }
    static func bool(_ value: Bool) -> Self
    static func string(_ value: String) -> Self
    static func array(_ elements: [Self]) -> Self
    static func object(members: [(name: String, value: Self)]) -> Self
    static func name(_ text: String) -> Name
    /// Whether a value may be nested in so many lists and objects; `isGroup` if it is one itself.
    static func mayNest(within levels: Int, isGroup: Bool) -> Bool
}

/// Reads a JSON document (RFC 8259), strictly: a name that occurs twice in an object is refused, and so is deep nesting.
///
/// Foundation's decoders silently keep one of two members with the same name; weights and settings must not be read that way.
struct JSONReader<Tree: JSONTree> {
    private let bytes: [UInt8]
    private let tree: (_ digits: String) -> Tree?
    private var position = 0
    private var depth = 0

    /// A reader of a whole document; `number` gives the value of a number that is written so, nil if it cannot be held.
    init(_ bytes: [UInt8], number: @escaping (_ digits: String) -> Tree?) {
        (self.bytes, tree) = (bytes, number)
    }

    /// The document; white space around it is allowed, anything else is not.
    mutating func document() throws(JSONSyntaxError) -> Tree {
        let document = try value()
        guard next() == nil else { throw syntaxError("there is text after the end of the document", expected: "the end of the text") }
        return document
    }

    /// The parts of the list or the object that comes next, in their order and as they are written; those of an object with their names.
    ///
    /// Nil for anything else. The rest of the text is not read.
    mutating func parts() -> [(name: String?, text: String)]? {
        let isObject = take("{")
        guard isObject || take("[") else { return nil }
        var parts: [(name: String?, text: String)] = []
        while !take(isObject ? "}" : "]") {
            guard parts.isEmpty || take(",") else { return nil }
            var name: String?
            if isObject {
                guard next() == "\"", let text = try? string(), take(":") else { return nil }
                name = text
            }
            _ = next()
            let start = position
            guard (try? value()) != nil else { return nil }
            parts.append((name, String(decoding: bytes[start..<position], as: UTF8.self)))
        }
        return parts
    }

    /// The same parts if the whole text is a list or an object that `document` accepts; nil otherwise.
    mutating func documentParts() -> [(name: String?, text: String)]? {
        depth = 1
        guard let found = parts(), next() == nil else { return nil }
        let names = found.compactMap { $0.name }.map { Tree.name($0) }
        return Set(names).count == names.count ? found : nil
    }

    /// The byte at `position`, which is a character if it is one of ASCII.
    private var current: Unicode.Scalar? { position < bytes.count ? Unicode.Scalar(bytes[position]) : nil }

    /// The next byte after white space, not consumed.
    private mutating func next() -> Unicode.Scalar? {
        while let scalar = current, scalar == " " || scalar == "\n" || scalar == "\r" || scalar == "\t" { position += 1 }
        return current
    }

    private mutating func take(_ scalar: Unicode.Scalar) -> Bool {
        guard next() == scalar else { return false }
        position += 1
        return true
    }

    private mutating func value() throws(JSONSyntaxError) -> Tree {
        let first = next()
        guard Tree.mayNest(within: depth, isGroup: first == "{" || first == "[") else {
            throw syntaxError("it is nested deeper than \(depth) levels", expected: "fewer than \(depth + 1) levels")
        }
        switch first {
        case "{": return try object()
        case "[": return try list()
        case "\"": return .string(try string())
        case "t": return try word("true", .bool(true))
        case "f": return try word("false", .bool(false))
        case "n": return try word("null", .null)
        case nil: throw syntaxError("the document ends where a value is expected", expected: "a JSON value")
        default: return try number()
        }
    }

    private mutating func object() throws(JSONSyntaxError) -> Tree {
        var members: [(name: String, value: Tree)] = []
        var names = Set<Tree.Name>()
        position += 1
        if take("}") { return .object(members: members) }
        depth += 1
        repeat {
            guard next() == "\"" else { throw syntaxError("a name in quotes is expected", expected: "a name in double quotes") }
            let start = position
            let name = try string()
            guard names.insert(Tree.name(name)).inserted else {
                throw syntaxError("the name “\(name)” appears twice in one object", expected: "each name once", at: start)
            }
            guard take(":") else { throw syntaxError("a colon is expected after the name “\(name)”", expected: "':' after \"\(name)\"") }
            members.append((name, try value()))
        } while take(",")
        guard take("}") else { throw syntaxError("a comma or } is expected", expected: "',' or '}'") }
        depth -= 1
        return .object(members: members)
    }

    private mutating func list() throws(JSONSyntaxError) -> Tree {
        var elements: [Tree] = []
        position += 1
        if take("]") { return .array(elements) }
        depth += 1
        repeat { elements.append(try value()) } while take(",")
        guard take("]") else { throw syntaxError("a comma or ] is expected", expected: "',' or ']'") }
        depth -= 1
        return .array(elements)
    }

    private mutating func word(_ word: String, _ value: Tree) throws(JSONSyntaxError) -> Tree {
        guard bytes[position...].starts(with: word.utf8) else {
            let common = zip(bytes[position...], word.utf8).prefix { $0 == $1 }.count
            throw syntaxError("an unknown word stands where a value is expected", expected: "'\(word)'", at: position + common)
        }
        position += word.utf8.count
        return value
    }

    private mutating func number() throws(JSONSyntaxError) -> Tree {
        let start = position
        if current == "-" { position += 1 }
        let startsWithZero = current == "0"
        guard try digits(of: start) == 1 || !startsWithZero else {
            throw syntaxError("a number starts with 0", expected: "a JSON value", at: start)
        }
        if current == "." {
            position += 1
            _ = try digits(of: start)
        }
        if current == "e" || current == "E" {
            position += 1
            if current == "-" || current == "+" { position += 1 }
            _ = try digits(of: start)
        }
        let text = String(decoding: bytes[start..<position], as: UTF8.self)
        guard let value = tree(text) else { throw syntaxError("the number \(text) is too large", expected: "a JSON value", at: start) }
        return value
    }

    /// Reads at least one digit of the number that begins at `start`; returns how many there are.
    private mutating func digits(of start: Int) throws(JSONSyntaxError) -> Int {
        let first = position
        while let scalar = current, "0"..."9" ~= scalar { position += 1 }
        guard position > first else { throw syntaxError("a value is expected", expected: "a JSON value", at: start) }
        return position - first
    }

    /// The string whose opening quote is the byte at `position`.
    private mutating func string() throws(JSONSyntaxError) -> String {
        position += 1
        var content: [UInt8] = []
        var start = position
        while let scalar = current {
            switch scalar {
            case "\"":
                content += bytes[start..<position]
                guard let text = String(validating: content, as: UTF8.self) else {
                    throw syntaxError("a string is not valid UTF-8", expected: "UTF-8")
                }
                position += 1
                return text
            case "\\":
                content += bytes[start..<position]
                position += 1
                content += String(try escaped()).utf8
                start = position
            case "\0"..<" ":
                throw syntaxError("a string holds an unescaped control character", expected: "no control character inside text")
            default: position += 1
            }
        }
        throw syntaxError("a string does not end", expected: "'\"' at the end of text")
    }

    /// The character of an escape whose backslash was read.
    private mutating func escaped() throws(JSONSyntaxError) -> Unicode.Scalar {
        let scalar: Unicode.Scalar
        switch current {
        case "\"": scalar = "\""
        case "\\": scalar = "\\"
        case "/": scalar = "/"
        case "b": scalar = "\u{8}"
        case "f": scalar = "\u{C}"
        case "n": scalar = "\n"
        case "r": scalar = "\r"
        case "t": scalar = "\t"
        case "u": scalar = try unicodeEscape()
        case nil: throw syntaxError("a string does not end", expected: Self.anEscape)
        default: throw syntaxError("a string holds an unknown escape", expected: Self.anEscape)
        }
        position += 1
        return scalar
    }

    private static var anEscape: String { "an escape such as \\n or \\u0041" }

    /// The character of `uXXXX`, or of a surrogate pair `uXXXX\uXXXX`; leaves `position` on the last digit.
    private mutating func unicodeEscape() throws(JSONSyntaxError) -> Unicode.Scalar {
        let start = position
        let first = try fourHexDigits()
        if let scalar = Unicode.Scalar(first) { return scalar }
        if first < 0xDC00, bytes[(position + 1)...].starts(with: "\\u".utf8) {
            position += 2
            let second = try fourHexDigits()
            if 0xDC00..<0xE000 ~= second, let scalar = Unicode.Scalar(0x10000 + (first - 0xD800) << 10 + (second - 0xDC00)) {
                return scalar
            }
        }
        throw syntaxError("a string holds half of a surrogate pair", expected: "\\u escapes of surrogates in pairs", at: start)
    }

    private mutating func fourHexDigits() throws(JSONSyntaxError) -> UInt32 {
        let rest = bytes[(position + 1)...]
        guard rest.count >= 4, rest.prefix(4).allSatisfy({ Character(Unicode.Scalar($0)).isHexDigit }),
            let unit = UInt32(String(decoding: rest.prefix(4), as: UTF8.self), radix: 16)
        else {
            let isCut = String(decoding: rest, as: UTF8.self).unicodeScalars.count < 4
            throw syntaxError(
                "\\u needs four hexadecimal digits", expected: isCut ? Self.anEscape : "four hexadecimal digits", at: position + 1)
        }
        position += 4
        return unit
    }

    /// The mistake that ends the reading here; `place` is the start of the faulty part, if not here.
    private func syntaxError(_ reason: String, expected: String, at place: Int? = nil) -> JSONSyntaxError {
        let place = place ?? position
        let newline = UInt8(ascii: "\n")
        let start = bytes[..<place].lastIndex(of: newline).map { $0 + 1 } ?? 0
        let found = String(decoding: bytes[place...].prefix(4), as: UTF8.self).unicodeScalars.first
        return JSONSyntaxError(
            line: 1 + bytes[..<start].count { $0 == newline },
            column: 1 + String(decoding: bytes[start..<place], as: UTF8.self).unicodeScalars.count,
            found: found.map { "'\($0)'" } ?? "the end of the text", expected: expected, offset: position, reason: reason)
    }
}
