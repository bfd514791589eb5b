import Texts

/// A call of a tool by a model.
public struct ToolCall: Sendable, Hashable, Codable {
    /// The identifier by which the tool's result refers to this call.
    public let id: String
    /// The tool.
    public let name: String
    /// A JSON object, as it was written.
    public let arguments: String

    /// A call as it was made.
    public init(id: String, name: String, arguments: String) { (self.id, self.name, self.arguments) = (id, name, arguments) }
}

/// How a model writes that it calls a tool.
public enum ToolCallForm: Sendable, Hashable, CaseIterable {
    /// Each call as `<tool_call>{"name": …, "arguments": {…}}</tool_call>`, as Qwen and Hermes do.
    case tagged
    /// A list of such objects behind `[TOOL_CALLS]`, as Mistral does.
    case listed
    /// One call, which is the whole answer, as `{"name": …, "parameters": {…}}`: Llama 3.
    case bare
}

// In texts that do not belong to one model, such as references and recorded responses, calls stand in the tagged form.
extension ToolCall {
    /// The mark before a call in the tagged form.
    package static let opening = "<tool_call>"
    /// The mark after it.
    package static let closing = "</tool_call>"

    /// The call that a JSON object states, with `name` and `arguments` or `parameters`; nil for any other text.
    package init?(json text: String) {
        guard case .object(let members)? = try? JSONNode.read(text), case .string(let name)? = members["name"], !name.isEmpty,
            let parts = JSONNode.parts(of: text)
        else { return nil }
        let arguments = parts.first { $0.name == "arguments" || $0.name == "parameters" }?.text ?? "{}"
        guard arguments.hasPrefix("{") else { return nil }
        self.init(id: "", name: name, arguments: arguments)
    }

    /// The calls of a JSON list; nil if it is none, is empty, or holds anything else.
    package static func list(json text: String) -> [ToolCall]? {
        guard case .array? = try? JSONNode.read(text), let parts = JSONNode.parts(of: text) else { return nil }
        let calls = parts.compactMap { ToolCall(json: $0.text) }
        return calls.count == parts.count && !calls.isEmpty ? calls : nil
    }

    /// Words and then calls in the tagged form, a line break between any two.
    package static func text(_ words: String, calling calls: [ToolCall]) -> String {
        let blocks = calls.map { "\(opening)\n{\"name\": \(JSONNode.string($0.name).text), \"arguments\": \($0.arguments)}\n\(closing)" }
        return ((words.isEmpty ? [] : [words]) + blocks).joined(separator: "\n")
    }

    /// The calls in a text in the tagged form, and the words beside them; a block that holds no call stays among the words.
    package static func split(_ text: String) -> (words: String, calls: [ToolCall]) {
        var (words, calls, rest) = ("", [ToolCall](), text[...])
        while let start = rest.firstRange(of: opening) {
            // Some models leave the last closing mark out.
            let end = rest[start.upperBound...].firstRange(of: closing) ?? rest.endIndex..<rest.endIndex
            let call = ToolCall(json: String(rest[start.upperBound..<end.lowerBound]))
            words += rest[..<(call == nil ? end.upperBound : start.lowerBound)]
            if let call { calls.append(call) }
            rest = rest[end.upperBound...]
        }
        return calls.isEmpty ? (text, []) : ((words + rest).withoutOuterSpace, calls)
    }
}
