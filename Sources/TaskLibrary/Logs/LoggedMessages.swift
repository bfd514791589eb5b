import Texts

/// Converts the messages and tools of OpenAI's responses, Anthropic, LangChain and OpenTelemetry into those of a chat completion.
enum LoggedMessages {
    /// The items of the route `responses` that are no messages.
    static let itemTypes = ["function_call", "function_call_output", "reasoning"]

    /// A message or an item as messages of a chat; one of no known form stays as it is.
    static func chat(_ item: JSONNode) -> [JSONNode] {
        switch item[["type"]]?.anything {
        case "reasoning": return []
        case "function_call": return [.object(["role": .string("assistant"), "content": .string(""), "tool_calls": .array([call(item)])])]
        case "function_call_output": return [result(item[["output"]])]
        default: break
        }
        guard case .object(var message) = item else { return [item] }
        let written = message.removeValue(forKey: "parts")
        let parts = written.map { $0.elements ?? [.object(["type": .string("text"), "content": $0])] } ?? message["content"]?.elements
        let stated = (message["tool_calls"]?.elements ?? []).map { $0[["args"]] == nil ? $0 : call($0) }
        if !stated.isEmpty { message["tool_calls"] = .array(stated) }
        guard let parts, message["role"] != .string("tool") || written != nil else { return [.object(message)] }
        var content: [JSONNode] = []
        var calls: [JSONNode] = []
        var results: [JSONNode] = []
        for part in parts {
            switch part[["type"]]?.anything {
            case "text":
                content.append(.object(["type": .string("text"), "text": part[["text"]] ?? part[["content"]] ?? part[["value"]] ?? .null]))
            case "tool_call", "tool_use", "function_call": calls.append(part[["value"]] ?? call(part))
            case "tool_call_response", "tool_result": results.append(result(part[["response"]] ?? part[["result"]] ?? part[["content"]]))
            case "reasoning", "thinking", "redacted_thinking": break
            // The reader of conversations refuses a part that is no text.
            default: content.append(part)
            }
        }
        if content.isEmpty && calls.isEmpty && stated.isEmpty && !results.isEmpty { return results }
        message["content"] = content.isEmpty ? .string("") : .array(content)
        // LangChain has each call twice, and after a stream only `tool_calls` has its arguments.
        if stated.isEmpty && !calls.isEmpty { message["tool_calls"] = .array(calls) }
        return results + [.object(message)]
    }

    /// The definition in a message that Langfuse's handler for LangChain appends for each tool; nil for any other message.
    static func definition(in message: JSONNode) -> JSONNode? {
        guard message[["role"]] == .string("tool"), message.stated("tool_call_id") == nil, let content = message[["content"]] else {
            return nil
        }
        let function = content[["function"]] ?? content
        let hasSchema = content[["type"]] == .string("function") || (function[["parameters"]] ?? function[["input_schema"]]) != nil
        return hasSchema && function[["name"]] != nil ? content : nil
    }

    /// Definitions of tools with OpenAI's name for Anthropic's `input_schema`; others keep their text, whose order counts.
    static func tools(_ written: JSONNode) -> JSONNode {
        guard written.anything.contains("input_schema"), let tools = written.spelled.elements else { return written }
        return .array(
            tools.map { tool in
                guard let schema = tool[["input_schema"]] else { return tool }
                return .object(["name": tool[["name"]] ?? .null, "description": tool[["description"]] ?? .null, "parameters": schema])
            })
    }

    private static func call(_ part: JSONNode) -> JSONNode {
        let arguments = part.stated("arguments") ?? part.stated("args") ?? part.stated("input")
        let function: [String: JSONNode] = ["name": part[["name"]] ?? .null, "arguments": .string(arguments?.anything ?? "{}")]
        return .object(["type": .string("function"), "function": .object(function)])
    }

    private static func result(_ value: JSONNode?) -> JSONNode {
        let isText = value?.elements?.allSatisfy { $0[["text"]] ?? $0[["image_url"]] != nil && $0[["type"]] != nil } == true
        return .object(["role": .string("tool"), "content": isText ? value ?? .null : .string(value?.anything ?? "")])
    }
}
