import Autodidact
import Texts

/// A compiler from one JSON schema to rules of a grammar.
private struct SchemaGrammar {
    typealias Part = TextGrammar.Part

    var json: JSONGrammar
    let isStrict: Bool
    /// The keywords of a strict schema that OpenAI enforces and this grammar does not.
    private(set) var unenforced: Set<String> = []
    /// The source text of each schema that `$ref` can refer to.
    private var definitions: [String: String] = [:]
    private var references: [String: Part] = [:]

    /// Annotation keywords, which do not constrain a value; the standard counts `format` among them.
    private static let notes: Set = [
        "$schema", "$id", "$comment", "$defs", "definitions", "title", "description", "default", "examples", "deprecated", "readOnly",
        "writeOnly", "format", "discriminator",
    ]
    /// Frameworks put these into the schemas that they mark as strict by themselves.
    private static let tolerated: Set = ["pattern", "multipleOf"]
    /// Enforced keywords that do not constrain values of other types.
    private static let typed: Set = [
        "type", "properties", "required", "additionalProperties", "items", "minItems", "maxItems", "minLength", "maxLength", "minimum",
        "maximum", "exclusiveMinimum", "exclusiveMaximum",
    ]

    init(json: JSONGrammar, isStrict: Bool) { (self.json, self.isStrict) = (json, isStrict) }

    /// The maximum size of a schema in bytes, since every generated token is checked against its grammar.
    private static let mostBytes = 64 << 10

    mutating func whole(_ schema: String) throws(UnsupportedSchema) -> Part {
        guard schema.utf8.count <= Self.mostBytes else {
            throw UnsupportedSchema(place: "", problem: "has more than \(Self.mostBytes) bytes")
        }
        definitions["#"] = schema
        for (name, text) in members(of: schema) ?? [] where name == "$defs" || name == "definitions" {
            for (inner, definition) in members(of: text) ?? [] { definitions["#/\(name)/\(inner)"] = definition }
        }
        let part = try reference("#", at: "")
        // Detects a schema that only refers to itself.
        var grammar = json.grammar
        grammar.whole = part
        let start = TextGrammar.Position(in: grammar)
        guard !start.isFull || start.canEnd else { throw UnsupportedSchema(place: "", problem: "allows no value") }
        return part
    }

    /// The members of an object as source text; nil if the text is not an object.
    private func members(of text: String) -> [(name: String, text: String)]? {
        guard let parts = JSONNode.parts(of: text) else { return nil }
        var members: [(String, String)] = []
        for part in parts {
            guard let name = part.name else { return nil }
            if part.text != "null" || name == "const" { members.append((name, part.text)) }
        }
        return members
    }

    private mutating func reference(_ pointer: String, at place: String) throws(UnsupportedSchema) -> Part {
        if let known = references[pointer] { return known }
        guard let schema = definitions[pointer] else { throw UnsupportedSchema(place: place, problem: "refers to an unknown definition") }
        // The definition may be recursive.
        let part = json.text("")
        references[pointer] = part
        json.grammar.define(part, as: .choice([try self.part(schema, at: pointer == "#" ? "" : String(pointer.dropFirst()))]))
        return part
    }

    private mutating func part(_ schema: String, at place: String) throws(UnsupportedSchema) -> Part {
        if schema == "true" { return json.value }
        guard let members = members(of: schema) else { throw UnsupportedSchema(place: place, problem: "must be an object or true") }
        let said = Dictionary(members, uniquingKeysWith: { $1 }).filter { !Self.notes.contains($0.key) }
        let (part, kept) = try part(said, at: place)
        if isStrict { unenforced.formUnion(Self.tolerated.intersection(said.keys)) }
        if isStrict, let other = said.keys.filter({ !kept.contains($0) && !Self.tolerated.contains($0) }).min() {
            throw UnsupportedSchema(
                place: "\(place)/\(other)", problem: "is not supported by this server; remove it, and validate the answer yourself")
        }
        return part
    }

    /// The grammar for a schema's keywords, and the keywords that it enforces.
    private mutating func part(_ said: [String: String], at place: String) throws(UnsupportedSchema) -> (Part, kept: Set<String>) {
        if let reference = said["$ref"] {
            guard case .string(let pointer)? = node(reference) else {
                throw UnsupportedSchema(place: "\(place)/$ref", problem: "must be a string")
            }
            return (try self.reference(pointer, at: "\(place)/$ref"), ["$ref"])
        }
        // The exclusiveness of `oneOf` cannot be enforced, so it counts as `anyOf` unless the schema is strict.
        for keyword in ["anyOf", "allOf"] + (isStrict ? [] : ["oneOf"]) {
            guard let list = said[keyword], let schemas = JSONNode.parts(of: list), !schemas.isEmpty,
                keyword != "allOf" || schemas.count == 1
            else { continue }
            var choices: [Part] = []
            for (index, schema) in schemas.enumerated() { choices.append(try part(schema.text, at: "\(place)/\(keyword)/\(index)")) }
            return (json.choice(choices), [keyword])
        }
        let types = try types(said, at: place)
        if let values = said["const"].map({ [$0] }) ?? said["enum"].flatMap({ JSONNode.parts(of: $0)?.map(\.text) }) {
            let nodes = values.compactMap { node($0) }.filter { node in types.isEmpty || types.contains { node.isOf(type: $0) } }
            guard !nodes.isEmpty else { throw UnsupportedSchema(place: place, problem: "allows no value") }
            return (json.choice(nodes.map { json.text($0.text) }), ["const", "enum", "type"])
        }
        guard !types.isEmpty else { return (json.value, []) }
        var choices: [Part] = []
        for type in types { choices.append(try values(of: type, said, at: place)) }
        return (json.choice(choices), Self.typed)
    }

    private func node(_ text: String) -> JSONNode? { try? JSONNode.read(text, keepsNumbers: true) }

    /// The allowed types.
    ///
    /// Without `type`, other keywords imply one; an empty result allows all.
    private func types(_ said: [String: String], at place: String) throws(UnsupportedSchema) -> [String] {
        switch said["type"].flatMap({ node($0) }) {
        case .string(let type)?: return [type]
        case .array(let nodes)?: return nodes.compactMap { if case .string(let type) = $0 { type } else { nil } }
        case nil:
            if said["properties"] != nil || said["additionalProperties"] != nil { return ["object"] }
            return said["items"] != nil ? ["array"] : []
        default: throw UnsupportedSchema(place: "\(place)/type", problem: "must be a type name or an array of type names")
        }
    }

    private mutating func values(of type: String, _ said: [String: String], at place: String) throws(UnsupportedSchema) -> Part {
        switch type {
        case "null": return json.text("null")
        case "boolean": return json.choice([json.text("true"), json.text("false")])
        case "string": return json.string(try counts(said, "minLength", "maxLength", at: place))
        case "array":
            let item = try said["items"].map { schema throws(UnsupportedSchema) in try part(schema, at: "\(place)/items") } ?? json.value
            return json.list(of: item, try counts(said, "minItems", "maxItems", at: place))
        case "object": return try object(said, at: place)
        case "integer", "number":
            guard let part = try number(said, isWhole: type == "integer", at: place) else {
                throw UnsupportedSchema(place: place, problem: "allows no number")
            }
            return part
        default: throw UnsupportedSchema(place: "\(place)/type", problem: "is '\(type.shown)', which is not a JSON Schema type")
        }
    }

    private func counts(
        _ said: [String: String], _ least: String, _ most: String, at place: String
    ) throws(UnsupportedSchema) -> ClosedRange<Int> {
        let (low, high) = (said[least].map { Int($0) } ?? 0, said[most].map { Int($0) } ?? .max)
        guard let low, let high, low >= 0, low <= high else {
            throw UnsupportedSchema(place: "\(place)/\(least)", problem: "and '\(most)' must be integers that form a range from 0 up")
        }
        return low...high
    }

    private mutating func object(_ said: [String: String], at place: String) throws(UnsupportedSchema) -> Part {
        let others = said["additionalProperties"]
        let required = said["required"].flatMap { JSONNode.parts(of: $0) }?.compactMap { node($0.text) } ?? []
        var properties = said["properties"].flatMap { self.members(of: $0) } ?? []
        for case .string(let name) in required where !properties.contains(where: { $0.name == name }) { properties.append((name, "true")) }
        if properties.isEmpty, said["properties"] == nil || others != nil, others != "false" {
            return try others.map { schema throws(UnsupportedSchema) in json.map(of: try part(schema, at: "\(place)/additionalProperties"))
            }
                ?? json.object
        }
        // Additional properties may be allowed, but are never generated.
        var members: [(name: String, value: Part, isRequired: Bool)] = []
        for (name, schema) in properties {
            members.append((name, try part(schema, at: "\(place)/properties/\(name)"), required.contains(.string(name))))
        }
        return json.object(of: members)
    }

    /// The numbers between integer bounds; nil if there are none.
    private mutating func number(_ said: [String: String], isWhole: Bool, at place: String) throws(UnsupportedSchema) -> Part? {
        var (low, high) = (JSONGrammar.Bound(number: -JSONGrammar.largest), JSONGrammar.Bound(number: JSONGrammar.largest))
        var isBounded = isWhole
        for (keyword, isLow, isOpen) in [
            ("minimum", true, false), ("maximum", false, false), ("exclusiveMinimum", true, true), ("exclusiveMaximum", false, true),
        ] {
            guard let text = said[keyword] else { continue }
            let number = Double(text) ?? .nan, largest = Double(JSONGrammar.largest)
            // Generated numbers never reach such a bound.
            if isLow ? number < -largest : number > largest { continue }
            guard number == number.rounded(), abs(number) <= largest else {
                if !isStrict { continue }
                guard abs(number) <= largest else {
                    throw UnsupportedSchema(place: "\(place)/\(keyword)", problem: "must have at most \(JSONGrammar.digits) digits")
                }
                unenforced.insert(keyword + " that is no integer")
                continue
            }
            isBounded = true
            let bound = JSONGrammar.Bound(number: Int(number), isOpen: isOpen)
            if isLow, bound.number > low.number || bound.number == low.number && isOpen { low = bound }
            if !isLow, bound.number < high.number || bound.number == high.number && isOpen { high = bound }
        }
        guard isBounded else { return json.number() }
        guard !isWhole else { return json.integer(low.number + (low.isOpen ? 1 : 0), high.number - (high.isOpen ? 1 : 0)) }
        return json.number(from: low, to: high)
    }
}

/// An error for a JSON schema that constrained decoding cannot enforce.
struct UnsupportedSchema: Error, Hashable, CustomStringConvertible {
    /// A JSON pointer such as `/properties/age/pattern`; empty for the whole schema.
    let place: String
    let problem: String

    /// A clause for an error message.
    var description: String { (place.isEmpty ? "the schema" : "'\(place.shown)' in the schema") + " \(problem)" }
}

// Schemas.
extension JSONGrammar {
    /// The values of a JSON schema, with members in the order of the schema.
    ///
    /// It enforces `type`, `enum`, `const`, `properties`, `required`, `additionalProperties` (if no properties are named), `items`,
    /// `minItems`, `maxItems`, `minLength`, `maxLength`, integer bounds of numbers, `anyOf`, `allOf` with one schema, and `$ref`.
    ///
    /// - Parameter isStrict: Whether other keywords are an error; otherwise they are ignored.
    mutating func values(of schema: String, isStrict: Bool) throws(UnsupportedSchema) -> Part {
        var unenforced: Set<String> = []
        return try values(of: schema, isStrict: isStrict, unenforced: &unenforced)
    }

    /// The same; a strict schema may have `pattern`, `multipleOf` and bounds that are no integers, which are added to `unenforced`.
    mutating func values(of schema: String, isStrict: Bool, unenforced: inout Set<String>) throws(UnsupportedSchema) -> Part {
        var reader = SchemaGrammar(json: self, isStrict: isStrict)
        let part = try reader.whole(schema)
        self = reader.json
        unenforced.formUnion(reader.unenforced)
        return part
    }
}

extension JSONNode {
    fileprivate func isOf(type: String) -> Bool {
        switch self {
        case .null: type == "null"
        case .bool: type == "boolean"
        case .number(let text): type == "number" || type == "integer" && Double(text).map { $0 == $0.rounded() } == true
        case .string: type == "string"
        case .array: type == "array"
        case .object: type == "object"
        }
    }
}
