/// A JSON value whose numbers keep their decimal text, so that 0.001 is never anything else.
package enum JSONNode: Sendable, Hashable {
    case null
    case bool(Bool)
    /// In canonical form, an integer's digits or the shortest decimal that gives the Double; or, if it was read so, as written.
    case number(String)
    case string(String)
    case array([JSONNode])
    case object([String: JSONNode])

    /// A finite number from its text; nil for anything else.
    package init?(number text: some StringProtocol) {
        if let value = Int64(text) {
            self = .number("\(value)")
        } else if let value = UInt64(text) {
            self = .number("\(value)")
        } else if let value = Double(text), value.isFinite, text.allSatisfy({ "0123456789.eE+-".contains($0) }) {
            let whole = abs(value) < 0x1p53 ? Int64(exactly: value) : nil
            self = .number(whole.map { "\($0)" } ?? "\(value)")
        } else {
            return nil
        }
    }

    /// The node at a path of names; nil if there is none.
    package subscript(path: some Collection<String>) -> JSONNode? {
        guard let name = path.first else { return self }
        guard case .object(let members) = self else { return nil }
        return members[name]?[path.dropFirst()]
    }
}

extension JSONNode: JSONTree {
    /// The value that the whole text spells; `keepsNumbers` leaves numbers as they are written instead of in canonical form.
    package static func read(_ text: String, keepsNumbers: Bool = false) throws(JSONSyntaxError) -> JSONNode {
        var reader = JSONReader(Array(text.utf8)) { digits in keepsNumbers ? .number(digits) : JSONNode(number: digits) }
        return try reader.document()
    }

    /// The elements of a list or the members of an object, in order and as they are written; members with their names.
    ///
    /// Nil if the text does not begin with one.
    package static func parts(of text: String) -> [(name: String?, text: String)]? {
        var reader = JSONReader(Array(text.utf8), number: JSONNode.number)
        return reader.parts()
    }

    /// The same parts if `read` accepts the whole text; nil otherwise.
    package static func parts(ofDocument text: String) -> [(name: String?, text: String)]? {
        var reader = JSONReader<JSONNode>(Array(text.utf8)) { JSONNode(number: $0) }
        return reader.documentParts()
    }

    static func object(members: [(name: String, value: JSONNode)]) -> JSONNode {
        .object(Dictionary(uniqueKeysWithValues: members.map { ($0.name, $0.value) }))
    }

    static func name(_ text: String) -> String { text }

    static func mayNest(within levels: Int, isGroup: Bool) -> Bool { levels < 99 }

    /// Compact JSON with sorted keys: equal values have equal texts.
    package var text: String {
        switch self {
        case .null: "null"
        case .bool(let value): value ? "true" : "false"
        case .number(let digits): digits
        case .string(let value): Self.quoted(value)
        case .array(let elements): "[" + elements.map(\.text).joined(separator: ",") + "]"
        case .object(let members):
            "{" + members.sorted { $0.key < $1.key }.map { Self.quoted($0) + ":" + $1.text }.joined(separator: ",") + "}"
        }
    }

    private static func quoted(_ value: String) -> String {
        var bytes: [UInt8] = []
        bytes.appendJSON(value, shortly: false)
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension JSONNode: Decodable {
    /// Decodes any value; unlike `read`, it rounds numbers to a Double, and gives null for a value that the decoder cannot represent.
    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let text = try? container.decode(String.self) {
            self = .string(text)
        } else if let value = try? container.decode(Double.self) {
            self = JSONNode(number: String(value)) ?? .null
        } else if let members = try? container.decode([String: JSONNode].self) {
            self = .object(members)
        } else if let elements = try? container.decode([JSONNode].self) {
            self = .array(elements)
        } else {
            self = (try? container.decode(Bool.self)).map(JSONNode.bool) ?? .null
        }
    }
}

extension JSONNode: Encodable {
    /// Encodes the value; a number that is no integer is rounded to a Double.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .bool(let value): try container.encode(value)
        case .number(let digits): if let whole = Int64(digits) { try container.encode(whole) } else { try container.encode(Double(digits)) }
        case .string(let text): try container.encode(text)
        case .array(let elements): try container.encode(elements)
        case .object(let members): try container.encode(members)
        }
    }
}
