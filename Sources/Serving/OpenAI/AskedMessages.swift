import Autodidact
import Texts

// What `messages` holds.
extension ConversationTurn {
    /// Fields of messages that neither this model nor any other is told of.
    private static let ignored = ["type", "annotations"]
    /// The same of parts of a text.
    private static let ignoredInParts = ["annotations", "cache_control", "logprobs", "prompt_cache_breakpoint"]

    /// The messages of a conversation, as `chat/completions` has them.
    static func messages(_ fields: inout RequestFields) throws(APIError) -> [ConversationTurn] {
        guard let node = fields.node("messages") else {
            throw .invalid("'messages' is missing", parameter: "messages", code: "missing_required_parameter")
        }
        guard case .array(let nodes) = node else { throw .wrongType("messages", is: node, expected: "an array of messages") }
        guard !nodes.isEmpty else { throw .invalid("'messages' is an empty array", parameter: "messages", code: "empty_array") }
        var turns: [ConversationTurn] = []
        for (index, node) in nodes.enumerated() { turns.append(try ConversationTurn(node, at: "messages[\(index)]")) }
        return turns
    }

    /// One message.
    init(_ node: JSONNode, at place: String) throws(APIError) {
        guard case .object(var members) = node else { throw .wrongType(place, is: node, expected: "an object") }
        // To send null is to leave a field out.
        members = members.filter { $0.value != .null }
        guard case .string(let role)? = members.removeValue(forKey: "role"),
            // A developer is the system.
            let speaker = role == "developer" ? .system : Speaker(rawValue: role)
        else {
            throw .invalid(
                "'\(place).role' must be one of system, developer, user, assistant, tool", parameter: "\(place).role", code: "invalid_value"
            )
        }
        let calls = try Self.calls(members.removeValue(forKey: "tool_calls"), at: "\(place).tool_calls")
        // What a model refused to say it said as well.
        let refusal = speaker == .assistant ? members.removeValue(forKey: "refusal") : nil
        let content = members.removeValue(forKey: "content") ?? refusal ?? (calls.isEmpty ? nil : .string(""))
        guard let content else {
            throw .invalid("'\(place).content' is missing", parameter: "\(place).content", code: "missing_required_parameter")
        }
        self.init(speaker, try Self.text(content, at: "\(place).content"))
        if speaker == .assistant { self.calls = calls } else if !calls.isEmpty { members["tool_calls"] = .null }
        name = try Self.string(&members, "name", at: place)
        if speaker == .tool { callID = try Self.string(&members, "tool_call_id", at: place) }
        for name in Self.ignored { members[name] = nil }
        // Some clients always send the thoughts of an answer along; templates leave those of earlier turns out.
        if speaker == .assistant { for name in ["reasoning", "reasoning_content"] { members[name] = nil } }
        guard let stranger = members.keys.min() else { return }
        let path = "\(place).\(stranger.shown)"
        let remedy = stranger == "function_call" ? "; send 'tool_calls'" : ""
        throw .invalid("'\(path)' is not supported by this server\(remedy)", parameter: path, code: "unsupported_parameter")
    }

    private static func string(_ members: inout [String: JSONNode], _ name: String, at place: String) throws(APIError) -> String? {
        guard let node = members.removeValue(forKey: name) else { return nil }
        guard case .string(let text) = node else { throw .wrongType("\(place).\(name)", is: node, expected: "a string") }
        return text
    }

    /// A text, or the texts of several parts with line breaks between them.
    static func text(_ content: JSONNode, at place: String) throws(APIError) -> String {
        if case .string(let text) = content { return text }
        guard case .array(let parts) = content else { throw .wrongType(place, is: content, expected: "a string or an array of text parts") }
        var texts: [String] = []
        for (index, part) in parts.enumerated() {
            guard case .object(var members) = part, case .string(let type)? = members.removeValue(forKey: "type"),
                case .string(let text)? = members.removeValue(forKey: type == "refusal" ? type : "text"),
                ["text", "refusal", "input_text", "output_text"].contains(type),
                members.allSatisfy({ $0.value == .null || ignoredInParts.contains($0.key) })
            else {
                throw .unsupported(
                    "\(place)[\(index)]", "must be a part of the form {\"type\": \"text\", \"text\": …}: the model reads text alone")
            }
            texts.append(text)
        }
        return texts.joined(separator: "\n")
    }

    /// The tools that an assistant called.
    private static func calls(_ node: JSONNode?, at place: String) throws(APIError) -> [ToolCall] {
        guard let node else { return [] }
        guard case .array(let nodes) = node else { throw .wrongType(place, is: node, expected: "an array of calls") }
        var calls: [ToolCall] = []
        for (index, node) in nodes.enumerated() {
            guard case .object(let call) = node, case .object(let function)? = call["function"] else {
                throw .unsupported(
                    "\(place)[\(index)]", "must be a call of a function: {\"id\": …, \"type\": \"function\", \"function\": {…}}")
            }
            calls.append(try ToolCall(function, id: call["id"], at: "\(place)[\(index)].function"))
        }
        return calls
    }
}

extension ToolCall {
    /// A call that a client repeats.
    init(_ function: [String: JSONNode], id: JSONNode?, at place: String) throws(APIError) {
        guard case .string(let name)? = function["name"], !name.isEmpty else {
            throw .invalid("'\(place).name' must name the function", parameter: "\(place).name", code: "invalid_value")
        }
        // Some clients send no text where a function takes nothing.
        let written = function["arguments"] ?? .string("")
        guard case .string(let text) = written, case .object? = text.isEmpty ? .object([:]) : try? JSONNode.read(text) else {
            throw .invalid("'\(place).arguments' must be a JSON object as text", parameter: "\(place).arguments", code: "invalid_value")
        }
        let called = if case .string(let id)? = id { id } else { "" }
        self.init(id: called, name: name, arguments: text.isEmpty ? "{}" : text)
    }
}

// What `input` of `responses` holds.
extension ConversationTurn {
    /// A text of the user, or messages, calls of tools and their answers; what the instructions say stands before them.
    static func input(_ node: JSONNode, instructions: String?) throws(APIError) -> [ConversationTurn] {
        var turns = instructions.map { [ConversationTurn(.system, $0)] } ?? []
        if case .string(let text) = node { return turns + [ConversationTurn(.user, text)] }
        guard case .array(let nodes) = node else { throw .wrongType("input", is: node, expected: "a string or an array of items") }
        guard !nodes.isEmpty else { throw .invalid("'input' is an empty array", parameter: "input", code: "empty_array") }
        for (index, node) in nodes.enumerated() {
            let place = "input[\(index)]"
            guard case .object(var item) = node else { throw .wrongType(place, is: node, expected: "an object") }
            switch item["type"] ?? .null {
            case .null, .string("message"):
                // As answers have them.
                for name in ["id", "status", "phase"] { item[name] = nil }
                turns.append(try ConversationTurn(.object(item), at: place))
            case .string("function_call"):
                // Calls belong to what the assistant said before them.
                if turns.last?.speaker != .assistant { turns.append(ConversationTurn(.assistant, "")) }
                turns[turns.count - 1].calls.append(try ToolCall(item, id: item["call_id"], at: place))
            case .string("function_call_output"):
                var turn = ConversationTurn(.tool, try text(item["output"] ?? .null, at: "\(place).output"))
                if case .string(let id)? = item["call_id"] { turn.callID = id }
                turns.append(turn)
            // What clients of other models send back; these think within their answers.
            case .string("reasoning"): break
            default:
                throw .unsupported(
                    "\(place).type", "must be message, function_call or function_call_output; this server has no other items")
            }
        }
        return turns
    }
}

/// The tools that a model may call, and whether it has to.
struct AskedTools: Sendable, Hashable {
    /// A function of the client.
    struct Tool: Sendable, Hashable {
        let name: String
        /// The JSON schema of its arguments, as it is written.
        let parameters: String?
        /// Whether arguments must follow the schema.
        let isStrict: Bool
    }

    /// What a model has to call.
    enum Choice: Sendable, Hashable {
        case nothing, anything
        case one(String)
    }

    var tools: [Tool] = []
    /// The definitions as chat templates are given them.
    var written = ""
    var choice = Choice.nothing
    /// Whether an answer may hold several calls.
    var isParallel = true

    /// The most tools of a request, as OpenAI has it.
    private static let most = 128

    /// What `tools`, `tool_choice` and `parallel_tool_calls` say; nil where nothing is to be called.
    init?(_ fields: inout RequestFields, for interface: AskedAnswer.Interface) throws(APIError) {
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
        // The body was read as a whole.
        let texts = JSONNode.parts(of: fields.written("tools") ?? "") ?? []
        var definitions: [String] = []
        for (index, (node, text)) in zip(nodes, texts).enumerated() {
            let (tool, definition) = try Self.tool(node, written: text.text, for: interface, at: "tools[\(index)]")
            tools.append(tool)
            definitions.append(definition)
        }
        written = "[" + definitions.joined(separator: ", ") + "]"
        switch choice {
        case nil, .string("auto"): break
        case .string("none"): return nil
        case .string("required"): self.choice = .anything
        case let choice?: self.choice = .one(try name(in: choice, for: interface))
        }
    }

    private func name(in choice: JSONNode, for interface: AskedAnswer.Interface) throws(APIError) -> String {
        let path = interface == .chat ? ["function", "name"] : ["name"]
        guard choice[["type"]] == .string("function"), case .string(let name)? = choice[path] else {
            throw .unsupported("tool_choice", "must be none, auto, required or a function by its name")
        }
        guard tools.contains(where: { $0.name == name }) else {
            throw .invalid(
                "'tool_choice' names '\(name.shown)', which is not among the tools", parameter: "tool_choice", code: "invalid_value")
        }
        return name
    }

    /// A tool, and its definition for templates: what is null, or not said to the model, is left out.
    private static func tool(
        _ node: JSONNode, written text: String, for interface: AskedAnswer.Interface, at place: String
    ) throws(APIError) -> (Tool, String) {
        guard node[["type"]] == .string("function") else {
            throw .unsupported("\(place).type", "must be function; this server has no tools of its own")
        }
        let (function, inner) = interface == .chat ? (node[["function"]] ?? .null, "\(place).function") : (node, place)
        guard case .object(let members) = function, case .string(let name)? = members["name"], 1...256 ~= name.utf8.count else {
            throw .invalid("'\(inner).name' must name the function", parameter: "\(inner).name", code: "invalid_value")
        }
        // The body was read as a whole.
        func parts(_ text: String) -> [(name: String?, text: String)] { JSONNode.parts(of: text) ?? [] }
        let whole = interface == .chat ? parts(text).first { $0.name == "function" }?.text ?? "" : text
        let tool = Tool(
            name: name, parameters: parts(whole).first { $0.name == "parameters" && $0.text != "null" }?.text,
            isStrict: members["strict"] == .bool(true))
        return (tool, AskedConversation.toolDefinition(ofFunction: whole))
    }
}

extension AskedAnswer.Format {
    /// What `response_format` says, or `text.format` of `responses`.
    ///
    /// - Parameter schema: Its schema as the body has it.
    init(_ node: JSONNode, at place: String, schema: String?) throws(APIError) {
        guard case .object(let members) = node else { throw .wrongType(place, is: node, expected: "an object") }
        switch members["type"] {
        case .string("text"): self = .text
        case .string("json_object"): self = .object
        case .string("json_schema"):
            guard let schema, schema != "null" else {
                throw .invalid("'\(place)' has no schema", parameter: place, code: "missing_required_parameter")
            }
            let strict = (members["json_schema"] ?? node)[["strict"]]
            self = .schema(schema, isStrict: strict == .bool(true))
        default: throw .unsupported("\(place).type", "must be text, json_object or json_schema")
        }
    }
}
