import Autodidact
import HTTPTypes
import ImageFiles
import Texts

// The parameter `messages`.
extension ConversationTurn {
    /// Fields of a message that never reach a model; OpenAI's Python client adds `parsed`.
    private static let ignored = ["type", "annotations", "parsed", "cache_control", "provider_specific_fields"]
    /// Fields in which clients send an answer's reasoning back; templates omit the reasoning of earlier turns.
    private static let thoughts = ["reasoning", "reasoning_content", "reasoning_details", "thinking_blocks", "extra_content"]
    /// Fields of a content part that never reach a model.
    private static let ignoredInParts = ["annotations", "cache_control", "logprobs", "parsed", "prompt_cache_breakpoint"]

    /// Parses the messages of a `chat/completions` request.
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

    /// Parses one message.
    init(_ node: JSONNode, at place: String) throws(APIError) {
        guard case .object(var members) = node else { throw .wrongType(place, is: node, expected: "an object") }
        // A null field counts as absent.
        members = members.filter { $0.value != .null }
        guard case .string(let role)? = members.removeValue(forKey: "role"),
            // The role "developer" is another name for "system".
            let speaker = role == "developer" ? .system : Speaker(rawValue: role)
        else {
            throw .invalid(
                "'\(place).role' must be one of system, developer, user, assistant, tool", parameter: "\(place).role", code: "invalid_value"
            )
        }
        let calls = try Self.calls(members.removeValue(forKey: "tool_calls"), at: "\(place).tool_calls")
        // A refusal serves as the content of a message that has none.
        let refusal = speaker == .assistant ? members.removeValue(forKey: "refusal") : nil
        let content = members.removeValue(forKey: "content") ?? refusal ?? (calls.isEmpty ? nil : .string(""))
        guard let content else {
            throw .invalid("'\(place).content' is missing", parameter: "\(place).content", code: "missing_required_parameter")
        }
        try self.init(speaker, content: content, at: "\(place).content")
        if speaker == .assistant { self.calls = calls } else if !calls.isEmpty { members["tool_calls"] = .null }
        name = try Self.string(&members, "name", at: place)
        if speaker == .tool { callID = try Self.string(&members, "tool_call_id", at: place) }
        for name in Self.ignored { members[name] = nil }
        if speaker == .assistant { for name in Self.thoughts { members[name] = nil } }
        guard let unknown = members.keys.min() else { return }
        let path = "\(place).\(unknown.shown)"
        let remedy = unknown == "function_call" ? "; send 'tool_calls'" : ""
        throw .invalid("'\(path)' is not supported by this server\(remedy)", parameter: path, code: "unsupported_parameter")
    }

    private static func string(_ members: inout [String: JSONNode], _ name: String, at place: String) throws(APIError) -> String? {
        guard let node = members.removeValue(forKey: name) else { return nil }
        guard case .string(let text) = node else { throw .wrongType("\(place).\(name)", is: node, expected: "a string") }
        return text
    }

    /// Parses content: a string, or parts with texts, which are joined by line breaks, and with images as data URLs.
    private init(_ speaker: Speaker, content: JSONNode, at place: String) throws(APIError) {
        if case .string(let text) = content {
            self.init(speaker, text)
            return
        }
        guard case .array(let parts) = content else { throw .wrongType(place, is: content, expected: "a string or an array of parts") }
        var read: [ContentPart] = []
        var images: [ImageAttachment] = []
        for (index, part) in parts.enumerated() {
            if let image = ImagePart(part), image.source != nil, speaker == .user || speaker == .tool {
                do { images.append(ImageAttachment(try image.embeddedBytes())) } catch {
                    throw APIError(error, at: "\(place)[\(index)]")
                }
                read.append(.image(images[images.count - 1].id))
                continue
            }
            guard case .object(var members) = part, case .string(let type)? = members.removeValue(forKey: "type"),
                case .string(let text)? = members.removeValue(forKey: type == "refusal" ? type : "text"),
                ["text", "refusal", "input_text", "output_text"].contains(type),
                members.allSatisfy({ $0.value == .null || Self.ignoredInParts.contains($0.key) })
            else {
                throw .unsupported(
                    "\(place)[\(index)]",
                    "must be a part of the form {\"type\": \"text\", \"text\": …}, or in a user's message an image with its data URL")
            }
            read.append(.text(text))
        }
        self.init(speaker, String(messageParts: read))
        attachments = images
    }

    /// Parses the tool calls of an assistant message.
    private static func calls(_ node: JSONNode?, at place: String) throws(APIError) -> [ToolCall] {
        guard let node else { return [] }
        guard case .array(let nodes) = node else { throw .wrongType(place, is: node, expected: "an array of calls") }
        var calls: [ToolCall] = []
        for (index, node) in nodes.enumerated() {
            guard case .object(let call) = node, case .object(let function)? = call["function"] else {
                throw .unsupported(
                    "\(place)[\(index)]", "must be a function call: {\"id\": …, \"type\": \"function\", \"function\": {…}}")
            }
            calls.append(try ToolCall(function, id: call["id"], at: "\(place)[\(index)].function"))
        }
        return calls
    }
}

extension APIError {
    /// The error for an image part.
    fileprivate init(_ fault: ImageFault, at place: String) {
        let message = "the image in '\(place)' cannot be used: \(fault)"
        self =
            fault.isOfMachine
            ? APIError(status: .internalServerError, message: message, type: "server_error", code: nil, retryAfter: nil)
            : .invalid(message, parameter: place, code: "invalid_image")
    }
}

extension ToolCall {
    /// Parses an earlier call that the client sends back.
    init(_ function: [String: JSONNode], id: JSONNode?, at place: String) throws(APIError) {
        guard case .string(let name)? = function["name"], !name.isEmpty else {
            throw .invalid("'\(place).name' must name the function", parameter: "\(place).name", code: "invalid_value")
        }
        // Some clients send an empty string for a function without arguments.
        let written = function["arguments"] ?? .string("")
        guard case .string(let text) = written, case .object? = text.isEmpty ? .object([:]) : try? JSONNode.read(text) else {
            throw .invalid(
                "'\(place).arguments' must be a string that contains a JSON object", parameter: "\(place).arguments", code: "invalid_value")
        }
        let called = if case .string(let id)? = id { id } else { "" }
        self.init(id: called, name: name, arguments: text.isEmpty ? "{}" : text)
    }
}

// The parameter `input` of `responses`.
extension ConversationTurn {
    /// Parses a user's text, or a list of messages, tool calls and tool results.
    ///
    /// The instructions become a system message before them.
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
                // Clients send output items back with these fields.
                for name in ["id", "status", "phase"] { item[name] = nil }
                turns.append(try ConversationTurn(.object(item), at: place))
            case .string("function_call"):
                // A call belongs to the assistant message before it.
                if turns.last?.speaker != .assistant { turns.append(ConversationTurn(.assistant, "")) }
                turns[turns.count - 1].calls.append(try ToolCall(item, id: item["call_id"], at: place))
            case .string("function_call_output"):
                var turn = try ConversationTurn(.tool, content: item["output"] ?? .null, at: "\(place).output")
                if case .string(let id)? = item["call_id"] { turn.callID = id }
                turns.append(turn)
            // Clients send back the reasoning items of other models; models here reason within their answers.
            case .string("reasoning"): break
            default:
                throw .unsupported(
                    "\(place).type", "must be message, function_call or function_call_output; this server supports no other item types")
            }
        }
        return turns
    }
}
