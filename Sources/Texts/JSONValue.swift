/// A JSON document as a value: members keep the order of the file, and no object has two members of one name.
///
/// Foundation's decoders silently keep one of two members with the same name; a weight file must not be read that way.
package enum JSONValue: Hashable, Sendable {
    case null
    case bool(Bool)
    case integer(Int)
    case number(Double)
    case string(String)
    case array([JSONValue])
    case object([Member])

    /// One name and its value inside an object.
    package struct Member: Hashable, Sendable {
        package let key: String
        package let value: JSONValue

        package init(_ key: String, _ value: JSONValue) {
            self.key = key
            self.value = value
        }
    }

    /// The member `key` of an object; `nil` if it is absent or this is not an object.
    ///
    /// Linear: meant for small objects.
    package subscript(_ key: String) -> JSONValue? {
        members?.first { $0.key == key }?.value
    }

    package var members: [Member]? {
        if case .object(let members) = self { members } else { nil }
    }

    package var array: [JSONValue]? {
        if case .array(let values) = self { values } else { nil }
    }

    package var string: String? {
        if case .string(let value) = self { value } else { nil }
    }

    package var integer: Int? {
        if case .integer(let value) = self { value } else { nil }
    }

    package var bool: Bool? {
        if case .bool(let value) = self { value } else { nil }
    }

    /// A description of this value, for messages: "null", "a string", and so on.
    package var kind: String {
        switch self {
        case .null: "null"
        case .bool(let value): value ? "true" : "false"
        case .integer(let value): "the number \(value)"
        case .number(let value): "the number \(value)"
        case .string: "a string"
        case .array: "a list"
        case .object: "an object"
        }
    }
}

extension JSONValue: JSONTree {
    /// The document in `bytes`.
    package static func read(_ bytes: [UInt8]) throws(JSONSyntaxError) -> JSONValue {
        var reader = JSONReader<JSONValue>(bytes) { digits in
            if let integer = Int(digits) { return .integer(integer) }
            return Double(digits).flatMap { $0.isFinite ? .number($0) : nil }
        }
        return try reader.document()
    }

    static func object(members: [(name: String, value: JSONValue)]) -> JSONValue {
        .object(members.map { Member($0.name, $0.value) })
    }

    /// A name of which each byte counts: Swift takes "é" for "e" followed by U+0301, but a vocabulary may hold both.
    struct Name: Hashable {
        let text: String

        static func == (left: Name, right: Name) -> Bool { left.text.utf8.elementsEqual(right.text.utf8) }
    }

    static func name(_ text: String) -> Name { Name(text: text) }

    static func mayNest(within levels: Int, isGroup: Bool) -> Bool { levels < 64 || !isGroup }

    /// This document as text: on one line, or indented by two spaces a level.
    ///
    /// Equal documents give equal bytes.
    package func text(pretty: Bool) -> [UInt8] {
        var output: [UInt8] = []
        write(to: &output, indentation: pretty ? 0 : nil)
        return output
    }

    private func write(to output: inout [UInt8], indentation: Int?) {
        switch self {
        case .null: output += "null".utf8
        case .bool(let value): output += (value ? "true" : "false").utf8
        case .integer(let value): output += String(value).utf8
        case .number(let value): output += String(value).utf8
        case .string(let value): output.appendJSON(value, shortly: true)
        case .array(let values):
            Self.writeList(values, brackets: ("[", "]"), to: &output, indentation: indentation) { value, output, inner in
                value.write(to: &output, indentation: inner)
            }
        case .object(let members):
            Self.writeList(members, brackets: ("{", "}"), to: &output, indentation: indentation) { member, output, inner in
                output.appendJSON(member.key, shortly: true)
                output += (inner == nil ? ":" : ": ").utf8
                member.value.write(to: &output, indentation: inner)
            }
        }
    }

    private static func writeList<Element>(
        _ elements: [Element], brackets: (String, String), to output: inout [UInt8], indentation: Int?,
        element write: (Element, inout [UInt8], Int?) -> Void
    ) {
        func breakLine(_ level: Int?) {
            guard let level else { return }
            output.append(UInt8(ascii: "\n"))
            output.append(contentsOf: repeatElement(UInt8(ascii: " "), count: 2 * level))
        }
        let inner = indentation.map { $0 + 1 }
        output += brackets.0.utf8
        for (index, element) in elements.enumerated() {
            if index > 0 { output.append(UInt8(ascii: ",")) }
            breakLine(inner)
            write(element, &output, inner)
        }
        if !elements.isEmpty { breakLine(indentation) }
        output += brackets.1.utf8
    }
}

extension [UInt8] {
    /// Appends a text as a string of JSON; `shortly` writes U+0008 and U+000C as `\b` and `\f`, not as `\u0008` and `\u000c`.
    mutating func appendJSON(_ text: String, shortly: Bool) {
        append(UInt8(ascii: "\""))
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""): self += "\\\"".utf8
            case UInt8(ascii: "\\"): self += "\\\\".utf8
            case UInt8(ascii: "\n"): self += "\\n".utf8
            case UInt8(ascii: "\r"): self += "\\r".utf8
            case UInt8(ascii: "\t"): self += "\\t".utf8
            case 0x08 where shortly: self += "\\b".utf8
            case 0x0C where shortly: self += "\\f".utf8
            case 0..<0x10: self += "\\u000\(String(byte, radix: 16))".utf8
            case 0..<0x20: self += "\\u00\(String(byte, radix: 16))".utf8
            default: append(byte)
            }
        }
        append(UInt8(ascii: "\""))
    }
}
