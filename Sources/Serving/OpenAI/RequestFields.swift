import Autodidact
import Texts

/// The JSON parameters of a request, read by name and type; those that remain unread are rejected at the end.
struct RequestFields {
    private var unread: [String: JSONNode]
    private let text: String

    /// Parses a request body.
    ///
    /// - Throws: If it is not one JSON object in UTF-8.
    init(_ body: [UInt8]) throws(APIError) {
        guard let text = String(validating: body, as: UTF8.self) else {
            throw .invalid(body.starts(with: [0x1F, 0x8B]) ? "the body is compressed; send it uncompressed" : "the body is not UTF-8")
        }
        let node: JSONNode
        do {
            node = try JSONNode.read(text).escapingImageMarks
        } catch {
            throw .invalid(
                "the body is not valid JSON: line \(error.line), column \(error.column): expected \(error.expected.shown), found "
                    + error.found.shown)
        }
        guard case .object(let members) = node else { throw .invalid("the body must be a JSON object, not \(node.apiKind)") }
        self.text = text.escapingImageMarks
        // A null parameter counts as absent.
        unread = members.filter { $0.value != .null }
    }

    /// Reads a parameter of any type; nil if it is absent or null.
    mutating func node(_ name: String) -> JSONNode? { unread.removeValue(forKey: name) }

    /// Returns a parameter without marking it as read.
    func peek(_ name: String) -> JSONNode? { unread[name] }

    /// The source text of the value at a key path, which keeps the order of members; nil if there is no such value.
    func written(_ path: String...) -> String? {
        var value = text
        for name in path {
            // The body is valid JSON, so a value without parts is not an object.
            guard let part = JSONNode.parts(of: value)?.first(where: { $0.name == name }) else { return nil }
            value = part.text
        }
        return value
    }

    mutating func string(_ name: String) throws(APIError) -> String? {
        guard let node = node(name) else { return nil }
        guard case .string(let value) = node else { throw .wrongType(name, is: node, expected: "a string") }
        return value
    }

    mutating func flag(_ name: String) throws(APIError) -> Bool? {
        guard let node = node(name) else { return nil }
        guard case .bool(let value) = node else { throw .wrongType(name, is: node, expected: "true or false") }
        return value
    }

    mutating func integer(_ name: String, in range: ClosedRange<Int>) throws(APIError) -> Int? {
        guard let node = node(name) else { return nil }
        guard case .number(let text) = node else { throw .wrongType(name, is: node, expected: "an integer") }
        guard let value = Int(text) else {
            throw .invalid("'\(name)' is \(text.shown), not a 64-bit integer", parameter: name, code: "invalid_type")
        }
        if value < range.lowerBound {
            throw .invalid(
                "'\(name)' is \(value), below the minimum of \(range.lowerBound)", parameter: name, code: "integer_below_min_value")
        }
        if value > range.upperBound {
            throw .invalid(
                "'\(name)' is \(value), above the maximum of \(range.upperBound)", parameter: name, code: "integer_above_max_value")
        }
        return value
    }

    mutating func number(_ name: String, in range: ClosedRange<Double>) throws(APIError) -> Double? {
        guard let node = node(name) else { return nil }
        guard case .number(let text) = node, let value = Double(text) else { throw .wrongType(name, is: node, expected: "a number") }
        if value < range.lowerBound {
            throw .invalid(
                "'\(name)' is \(text), below the minimum of \(range.lowerBound)", parameter: name, code: "decimal_below_min_value")
        }
        if value > range.upperBound {
            throw .invalid(
                "'\(name)' is \(text), above the maximum of \(range.upperBound)", parameter: name, code: "decimal_above_max_value")
        }
        return value
    }

    /// Accepts an unsupported parameter if it has one of the values that have no effect.
    mutating func neutral(_ name: String, _ values: [JSONNode]) throws(APIError) {
        guard var node = node(name) else { return }
        // A null member counts as absent.
        if case .object(let members) = node { node = .object(members.filter { $0.value != .null }) }
        if values.contains(node) { return }
        let allowed = values.isEmpty ? "" : "; leave it out, or send \(values.map(\.text).joined(separator: " or "))"
        throw .invalid("'\(name)' is not supported by this server\(allowed)", parameter: name, code: "unsupported_parameter")
    }

    /// Accepts a parameter that does not affect the answer.
    mutating func ignored(_ name: String) { unread[name] = nil }

    /// Rejects the request if a parameter is still unread, naming the first in alphabetical order.
    func refuseRest() throws(APIError) {
        guard let name = unread.keys.min() else { return }
        throw .invalid("unknown parameter '\(name.shown)'", parameter: name.shown, code: "unknown_parameter")
    }
}

extension JSONNode {
    /// The name of the value's JSON type in messages.
    var apiKind: String {
        switch self {
        case .null: "null"
        case .bool: "a boolean"
        case .number: "a number"
        case .string: "a string"
        case .array: "an array"
        case .object: "an object"
        }
    }
}
