import Autodidact
package import Texts

extension RowFile.Row {
    /// The fields of the row as they are written.
    package func members() throws(TaskFileFault) -> [String: JSONNode] {
        guard json.count <= RowLimits.mostBytesOfLine else {
            throw .lineTooLong(bytes: json.count, limit: RowLimits.mostBytesOfLine)
        }
        if let text = String(validating: json, as: UTF8.self) { return try Self.members(of: text) }
        var (decoder, bytes, valid) = (UTF8(), json.makeIterator(), 0)
        while case .scalarValue(let scalar) = decoder.decode(&bytes) { valid += UTF8.width(scalar) }
        throw .notUTF8(byte: indent + valid + 1)
    }

    /// The fields of a row as they are written.
    ///
    /// Text that is nearly JSON is repaired, and Python dictionaries with keys in single quotes are accepted.
    static func members(of row: String) throws(TaskFileFault) -> [String: JSONNode] {
        let node: JSONNode
        do {
            node = try JSONNode.read(row, keepsNumbers: true)
        } catch {
            if let corrected = JSONCutter.corrected(row), let read = try? JSONNode.read(corrected, keepsNumbers: true) {
                node = read
            } else if row.withoutOuterSpace.hasPrefix("{'"), let read = PythonLiteral.read(row) {
                node = read
            } else {
                let text = row.withoutOuterSpace
                if text.first != "{" && text.first != "[" {
                    throw .noJSON(line: text, looksLikeCSV: looksLikeCSV(text))
                }
                throw .notJSON(column: error.column, found: error.found, expected: error.expected)
            }
        }
        // A byte order mark and the mark of an image begin with this byte, or are escaped.
        let mayHaveMarks = row.utf8.contains { $0 == 0xEF || $0 == UInt8(ascii: "\\") }
        guard case .object(let members) = mayHaveMarks ? node.withoutByteOrderMarks : node else { throw .notAnObject(found: node.name) }
        let ordered = JSONNode.keepingOrder(members, written: row)
        guard mayHaveMarks, case .object(let escaped) = JSONNode.object(ordered).escapingImageMarks else { return ordered }
        return escaped
    }

    /// Whether a line may be a row of a table, with an answer at its end; the comma of a sentence separates nothing.
    private static func looksLikeCSV(_ line: String) -> Bool {
        guard let separator = line.lastIndex(where: { [",", ";", "\t"].contains($0) }), !line.hasPrefix("- ") else { return false }
        let last = line[line.index(after: separator)...]
        return line[separator] == "\t" || last.first != " " || !last.contains { ".?!".contains($0) }
    }
}

extension JSONNode {
    /// A description of the value for messages, with the start of a number or text.
    package var name: String {
        switch self {
        case .null: "null"
        case .bool(let value): "\(value)"
        case .number(let digits): "the number \(digits.prefix(40))"
        case .string(let text): text.isEmpty ? "an empty text" : "the text '\(text.prefix(40))'"
        case .array: "a list"
        case .object: "an object"
        }
    }

    /// The list or object that a text spells, as JSON or as Python and numpy print them into tables; any other value as it is.
    package var spelled: JSONNode {
        guard case .string(let text) = self, let first = text.first, let last = text.last, ["[]", "{}"].contains("\(first)\(last)") else {
            return self
        }
        let value = (try? JSONNode.read(text, keepsNumbers: true)) ?? PythonLiteral.read(text)
        return (text.utf8.contains(UInt8(ascii: "\\")) ? value?.escapingImageMarks : value) ?? self
    }

    /// Whether it is an object with a speaker.
    package var isMessage: Bool { self[["role"]] != nil || self[["from"]] != nil }

    /// Whether an object called `arguments` is somewhere within.
    private var hasObjectArguments: Bool {
        switch self {
        case .array(let elements): elements.contains(where: \.hasObjectArguments)
        case .object(let members):
            if case .object? = members["arguments"] { true } else { members.values.contains(where: \.hasObjectArguments) }
        default: false
        }
    }

    /// Parses JSON, leaving each object called `arguments` as text so that it keeps its order; nil if the text is not JSON.
    package static func keepingArguments(in json: String) -> JSONNode? {
        guard let value = try? read(json, keepsNumbers: true) else { return nil }
        guard json.contains("\"arguments\""), let parts = parts(of: json) else { return value }
        guard case .object(var members) = value else { return .array(parts.compactMap { keepingArguments(in: $0.text) }) }
        for case (let name?, let text) in parts {
            members[name] = name == "arguments" && text.hasPrefix("{") ? .string(text) : keepingArguments(in: text)
        }
        return .object(members)
    }

    /// A row's members with its tools and the arguments of its calls as text: a model sees their members in the order of the file.
    static func keepingOrder(_ members: [String: JSONNode], written row: String) -> [String: JSONNode] {
        func firstElement(_ value: JSONNode?) -> JSONNode? { if case .array(let elements)? = value { elements.first } else { nil } }
        let hasTools = ["tools", "functions"].contains { firstElement(members[$0]).map { $0[["function"]] ?? $0[["name"]] } != nil }
        func hasArguments(_ value: JSONNode?) -> Bool { firstElement(value)?.isMessage == true && value?.hasObjectArguments == true }
        guard hasTools || members.values.contains(where: hasArguments) else { return members }
        var members = members
        for case (let name?, let text) in parts(of: row.withoutOuterSpace) ?? [] {
            guard let first = firstElement(members[name]) else { continue }
            if hasArguments(members[name]) {
                members[name] = keepingArguments(in: text)
            } else if ["tools", "functions"].contains(name), first[["function"]] ?? first[["name"]] != nil {
                members[name] = .string(text)
            }
        }
        return members
    }
}

extension String {
    /// The text as a JSON string with the usual short escapes, such as `\n`, and with characters beyond ASCII unescaped.
    package var jsonLiteral: String {
        var literal = "\""
        for scalar in unicodeScalars {
            switch scalar {
            case "\"": literal += "\\\""
            case "\\": literal += "\\\\"
            case "\n": literal += "\\n"
            case "\r": literal += "\\r"
            case "\t": literal += "\\t"
            case ..<" ": literal += (scalar.value < 16 ? "\\u000" : "\\u00") + String(scalar.value, radix: 16)
            default: literal.unicodeScalars.append(scalar)
            }
        }
        return literal + "\""
    }
}
