import Autodidact
import Texts

/// The tools that a request offers to the model, and its tool choice.
struct RequestedTools: Sendable, Hashable {
    /// A function of the client.
    struct Tool: Sendable, Hashable {
        let name: String
        /// The JSON schema of its arguments, as source text.
        let parameters: String?
        /// Whether arguments must follow the schema.
        let isStrict: Bool
    }

    /// The call that the model is required to make.
    enum Choice: Sendable, Hashable {
        case nothing, anything
        case one(String)
    }

    var tools: [Tool] = []
    /// The definitions as JSON for chat templates.
    var written = ""
    var choice = Choice.nothing
    /// Whether an answer may hold several calls.
    var isParallel = true

    /// OpenAI's maximum number of tools in a request.
    private static let most = 128

    /// Parses `tools`, `tool_choice` and `parallel_tool_calls`; nil if the model may call no tool.
    init?(_ fields: inout RequestFields, for endpoint: CompletionRequest.Endpoint) throws(APIError) {
        let (node, choice) = (fields.node("tools"), fields.node("tool_choice"))
        isParallel = try fields.flag("parallel_tool_calls") ?? true
        guard let node, node != .array([]) else {
            guard [nil, .string("none"), .string("auto")].contains(choice) else {
                throw .invalid("'tool_choice' needs 'tools'", parameter: "tool_choice", code: "invalid_value")
            }
            return nil
        }
        guard case .array(let nodes) = node else { throw .wrongType("tools", is: node, expected: "an array of tools") }
        guard nodes.count <= Self.most else {
            throw .invalid("'tools' has \(nodes.count) tools; a request may have \(Self.most)", parameter: "tools", code: "invalid_value")
        }
        // The body is valid JSON, so this cannot fail.
        let texts = JSONNode.parts(of: fields.written("tools") ?? "") ?? []
        var definitions: [String] = []
        for (index, (node, text)) in zip(nodes, texts).enumerated() {
            let (tool, definition) = try Self.tool(node, written: text.text, for: endpoint, at: "tools[\(index)]")
            tools.append(tool)
            definitions.append(definition)
        }
        written = "[" + definitions.joined(separator: ", ") + "]"
        switch choice {
        case nil, .string("auto"): break
        case .string("none"): return nil
        case .string("required"): self.choice = .anything
        case let choice?: self.choice = .one(try name(in: choice, for: endpoint))
        }
    }

    private func name(in choice: JSONNode, for endpoint: CompletionRequest.Endpoint) throws(APIError) -> String {
        let path = endpoint == .chat ? ["function", "name"] : ["name"]
        guard choice[["type"]] == .string("function"), case .string(let name)? = choice[path] else {
            throw .unsupported("tool_choice", "must be none, auto, required, or an object that names a function")
        }
        guard tools.contains(where: { $0.name == name }) else {
            throw .invalid(
                "'tool_choice' names '\(name.shown)', which is not among the tools", parameter: "tool_choice", code: "invalid_value")
        }
        return name
    }

    /// Parses a tool, and returns it with its definition for templates, which omits null fields and those not meant for the model.
    private static func tool(
        _ node: JSONNode, written text: String, for endpoint: CompletionRequest.Endpoint, at place: String
    ) throws(APIError) -> (Tool, String) {
        guard node[["type"]] == .string("function") else {
            throw .unsupported("\(place).type", "must be function; this server has no built-in tools")
        }
        let (function, inner) = endpoint == .chat ? (node[["function"]] ?? .null, "\(place).function") : (node, place)
        guard case .object(let members) = function, case .string(let name)? = members["name"], 1...256 ~= name.utf8.count else {
            throw .invalid("'\(inner).name' must name the function", parameter: "\(inner).name", code: "invalid_value")
        }
        // The body is valid JSON, so this cannot fail.
        func parts(_ text: String) -> [(name: String?, text: String)] { JSONNode.parts(of: text) ?? [] }
        let whole = endpoint == .chat ? parts(text).first { $0.name == "function" }?.text ?? "" : text
        let tool = Tool(
            name: name, parameters: parts(whole).first { $0.name == "parameters" && $0.text != "null" }?.text,
            isStrict: members["strict"] == .bool(true))
        return (tool, AskedConversation.toolDefinition(ofFunction: whole))
    }
}
