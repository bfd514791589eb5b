import Autodidact
import Texts

/// The answers that a request's tools and response format admit, for texts that the sampler has not constrained.
struct AnswerShape {
    private let format: String?
    /// The schema of each tool's arguments, by name.
    private var tools: [String: String] = [:]
    private let required: RequestedTools?

    /// - Parameter required: The request's tool choice; nil if it is not known.
    init(of inquiry: Inquiry, required: RequestedTools? = nil) {
        (format, self.required) = (inquiry.format, required)
        for definition in JSONNode.parts(of: inquiry.conversation.tools ?? "[]") ?? [] {
            let function = Self.member("function", of: definition.text) ?? "{}"
            guard case .string(let name)? = Self.member("name", of: function).flatMap({ try? JSONNode.read($0) }) else { continue }
            tools[name] = Self.member("parameters", of: function) ?? Inquiry.anyObject
        }
    }

    /// Returns the reason why an answer does not fit, with its calls in the tagged form; nil if it fits.
    func misfit(_ answer: String) -> String? {
        let calls = ToolCall.split(answer).calls
        for call in calls {
            guard let schema = tools[call.name] else { return "calls '\(call.name.shown)', which is not among the request's tools" }
            if !Self.follows(call.arguments, schema) { return "calls '\(call.name.shown)' with arguments that do not follow its schema" }
        }
        if let required {
            let isChosen = if case .one(let name) = required.choice { calls.map(\.name) == [name] } else { !calls.isEmpty }
            if required.choice != .nothing && !isChosen || !required.isParallel && calls.count > 1 { return "does not fit 'tool_choice'" }
        }
        guard calls.isEmpty, let format, !Self.follows(answer, format) else { return nil }
        return "is not JSON that follows the request's response format"
    }

    /// Whether a text is JSON that follows a schema.
    static func follows(_ json: String, _ schema: String) -> Bool {
        guard let value = try? JSONNode.read(json, keepsNumbers: true) else { return false }
        var grammar = JSONGrammar()
        // A schema that the sampler cannot enforce is a hint here too.
        grammar.grammar.whole = (try? grammar.values(of: schema, isStrict: false)) ?? grammar.value
        return grammar.grammar.writes(json.withoutOuterSpace) || grammar.grammar.writes(ordered(value, by: schema))
    }

    /// Writes a value with its members in the order of a schema, since the grammar knows no other.
    private static func ordered(_ value: JSONNode, by schema: String) -> String {
        switch value {
        case .array(let items): return "[" + items.map { ordered($0, by: member("items", of: schema) ?? "{}") }.joined(separator: ",") + "]"
        case .object(let members):
            let properties = JSONNode.parts(of: member("properties", of: schema) ?? "{}") ?? [], named = properties.compactMap(\.name)
            let written = (named + members.keys.sorted().filter { !named.contains($0) }).compactMap { name in
                members[name].map { JSONNode.string(name).text + ":" + ordered($0, by: properties.first { $0.name == name }?.text ?? "{}") }
            }
            return "{" + written.joined(separator: ",") + "}"
        default: return value.text
        }
    }

    private static func member(_ name: String, of json: String) -> String? { JSONNode.parts(of: json)?.first { $0.name == name }?.text }
}
