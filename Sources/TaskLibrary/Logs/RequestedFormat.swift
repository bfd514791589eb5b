import Autodidact
import Texts

/// The response format of a request, as jobs are told apart by it: with structured outputs, the schema is the instruction.
enum RequestedFormat: Sendable, Hashable, Codable {
    case text
    case schema(digest: String)
    /// The log does not record the format.
    case unknown

    /// - Parameter schema: As `Inquiry.format`.
    init(schema: String?) { self = schema.map { .schema(digest: SchemaDigest.of(JSONNode.string($0).spelled)) } ?? .text }

    /// The format in the body of a request for a chat completion, a response or one of Anthropic's messages.
    ///
    /// - Parameter isWhole: Whether a body without a format asks for text.
    init(of request: JSONNode, isWhole: Bool) {
        let places = [["response_format"], ["text", "format"], ["output_config", "format"], ["output_format"]]
        guard let format = places.lazy.compactMap({ request[$0]?.spelled }).first(where: { $0[["type"]] != nil }) else {
            self = isWhole ? .text : .unknown
            return
        }
        switch format[["type"]]?.anything {
        case "text": self = .text
        case "json_object": self.init(schema: Inquiry.anyObject)
        case "json_schema":
            self =
                (format[["json_schema", "schema"]] ?? format[["schema"]]).map { .schema(digest: SchemaDigest.of($0.spelled)) } ?? .unknown
        // Tracing libraries log the bare schema of a Pydantic class.
        default: self = .schema(digest: SchemaDigest.of(format))
        }
    }
}

/// A digest of the words, names and values by which a JSON schema instructs a model.
///
/// It survives the changes with which OpenAI's library makes a schema strict, since logs may have the schema from before: all members
/// become required, null defaults go, and references are copied into place.
enum SchemaDigest {
    private static let rewritten: Set = ["required", "strict", "$ref", "$schema"]

    static func of(_ schema: JSONNode) -> String {
        var facts: Set<String> = []
        collect(schema, owner: "", into: &facts)
        return Topic.digest(facts.sorted())
    }

    /// The digest of the names, descriptions and parameters in `AskedConversation.tools`.
    static func of(tools: String?) -> String {
        let functions = (tools.map { JSONNode.string($0).spelled }?.elements ?? []).map { $0[["function"]] ?? $0 }
        return Topic.digest(
            functions.map { function in
                let description = SentencePattern.withoutDates(function.stated("description")?.anything ?? "")
                return Topic.digest([function[["name"]]?.anything ?? "", description, of(function[["parameters"]] ?? .null)])
            }.sorted())
    }

    /// - Parameter owner: The name of the property or definition that the schema describes.
    private static func collect(_ schema: JSONNode, owner: String, into facts: inout Set<String>) {
        guard case .object(let members) = schema else { return }
        for (key, value) in members where !rewritten.contains(key) && value != .null {
            switch (key, value) {
            case ("additionalProperties", .bool(false)): break
            case ("properties", .object(let named)), ("$defs", .object(let named)), ("definitions", .object(let named)):
                for (name, inner) in named {
                    facts.insert(key + " " + name)
                    collect(inner, owner: name, into: &facts)
                }
            case ("description", .string(let text)): facts.insert("description \(owner) " + SentencePattern.withoutDates(text))
            case ("enum", .array(let values)): facts.insert("enum " + values.map(\.text).sorted().joined(separator: ","))
            case (_, .object): collect(value, owner: owner, into: &facts)
            case ("anyOf", .array(let all)), ("oneOf", .array(let all)), ("allOf", .array(let all)), ("prefixItems", .array(let all)):
                for inner in all { collect(inner, owner: owner, into: &facts) }
            case (_, .number(let digits)): facts.insert(key + " " + digits.withoutZeros)
            default: facts.insert(key + " " + value.text)
            }
        }
    }
}
