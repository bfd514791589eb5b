import Texts

/// A tool call made by a model.
public struct ToolCall: Sendable, Hashable, Codable {
    /// The identifier by which the tool's result refers to this call.
    public let id: String
    /// The name of the tool.
    public let name: String
    /// The arguments as a JSON object, exactly as written.
    public let arguments: String

    /// Creates a tool call.
    public init(id: String, name: String, arguments: String) { (self.id, self.name, self.arguments) = (id, name, arguments) }
}

/// The syntax in which a model writes tool calls.
public enum ToolCallForm: Sendable, Hashable, CaseIterable {
    /// Each call as `<tool_call>{"name": …, "arguments": {…}}</tool_call>`, as Qwen and Hermes do.
    case tagged
    /// A JSON list of such objects after `[TOOL_CALLS]`, as Mistral does.
    case listed
    /// One call, which is the whole answer, as `{"name": …, "parameters": {…}}`: Llama 3.
    case bare
}

extension ToolCallForm {
    /// The marker that opens a tool call; nil if the format has none.
    package var opening: String? {
        switch self {
        case .tagged: "<tool_call>"
        case .listed: "[TOOL_CALLS]"
        case .bare: nil
        }
    }

    /// The marker that closes a tool call.
    package var closing: String? { self == .tagged ? "</tool_call>" : nil }

    /// Both markers.
    package var marks: Set<String> { Set([opening, closing].compactMap(\.self)) }
}

// Model-independent texts, such as references and recorded responses, use the tagged form.
extension ToolCall {
    /// The opening tag of a call in the tagged form.
    package static let opening = "<tool_call>"
    /// The closing tag.
    package static let closing = "</tool_call>"

    /// Parses a JSON object with `name` and either `arguments` or `parameters`; nil for any other text.
    package init?(json text: String) {
        guard let parts = JSONNode.parts(ofDocument: text), let quoted = parts.first(where: { $0.name == "name" })?.text,
            case .string(let name)? = try? JSONNode.read(quoted), !name.isEmpty
        else { return nil }
        let arguments = parts.first { $0.name == "arguments" || $0.name == "parameters" }?.text ?? "{}"
        guard arguments.hasPrefix("{") else { return nil }
        self.init(id: "", name: name, arguments: arguments)
    }

    /// Parses a JSON list of calls; nil if the text is not a list, is empty, or contains anything else.
    package static func list(json text: String) -> [ToolCall]? {
        guard let parts = JSONNode.parts(ofDocument: text), parts.allSatisfy({ $0.name == nil }) else { return nil }
        let calls = parts.compactMap { ToolCall(json: $0.text) }
        return calls.count == parts.count && !calls.isEmpty ? calls : nil
    }

    /// The text followed by the calls in the tagged form, separated by line breaks.
    package static func text(_ words: String, calling calls: [ToolCall]) -> String {
        let blocks = calls.map { "\(opening)\n{\"name\": \(JSONNode.string($0.name).text), \"arguments\": \($0.arguments)}\n\(closing)" }
        return ((words.isEmpty ? [] : [words]) + blocks).joined(separator: "\n")
    }

    /// Splits a text into its tagged calls and the remaining words; a block that is not a valid call stays in the words.
    package static func split(_ text: String) -> (words: String, calls: [ToolCall]) {
        var (words, calls, rest) = ("", [ToolCall](), text[...])
        while let start = rest.firstRange(of: opening) {
            // Some models omit the last closing tag.
            let end = rest[start.upperBound...].firstRange(of: closing) ?? rest.endIndex..<rest.endIndex
            let call = ToolCall(json: String(rest[start.upperBound..<end.lowerBound]))
            words += rest[..<(call == nil ? end.upperBound : start.lowerBound)]
            if let call { calls.append(call) }
            rest = rest[end.upperBound...]
        }
        return calls.isEmpty ? (text, []) : ((words + rest).withoutOuterSpace, calls)
    }
}
