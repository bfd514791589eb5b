public import Autodidact
import Texts

/// The way in which a policy writes tool calls.
public enum ToolSyntax: Sendable, Hashable {
    /// The model's own tool calling; outside of a policy its calls are text in the tagged form.
    case chat
    /// A last line `NAME: ARGUMENT`, which calls the tool with its first string parameter; for models without a chat format.
    case lines

    /// Splits a turn into its words and its calls; a turn without calls is all words.
    public func split(_ text: String, tools: [ToolDefinition]) -> (words: String, calls: [ToolCall]) {
        guard self == .lines else { return ToolCall.split(text) }
        guard let line = text.split(whereSeparator: \.isNewline).last(where: { !$0.allSatisfy(\.isWhitespace) }),
            let colon = line.firstIndex(of: ":"), let tool = tools.first(where: { $0.name == line[..<colon].withoutOuterSpace })
        else { return (text, []) }
        return (text[..<line.startIndex].withoutOuterSpace, [tool.call(with: line[colon...].dropFirst().withoutOuterSpace)])
    }

    /// The turn that says the words and makes the calls; in `lines` only the last call takes effect.
    public func text(_ words: String, calling calls: [ToolCall], tools: [ToolDefinition]) -> String {
        guard self == .lines else { return ToolCall.text(words, calling: calls) }
        let lines = calls.map { call in
            let argument = tools.first { $0.name == call.name }?.firstStringParameter.flatMap(call.string) ?? ""
            return "\(call.name): " + argument.split(whereSeparator: \.isNewline).joined(separator: " ")
        }
        return ((words.isEmpty ? [] : [words]) + lines).joined(separator: "\n")
    }
}

/// A toolbox that is offered in `ToolSyntax.lines`.
public protocol LineToolbox: Toolbox {}

extension Toolbox {
    /// The syntax in which its tools are called.
    public var syntax: ToolSyntax {
        if self is any LineToolbox { return .lines }
        guard let members = (self as? CombinedToolbox)?.members, !members.isEmpty else { return .chat }
        return members.allSatisfy { $0.syntax == .lines } ? .lines : .chat
    }
}

extension ToolDefinition {
    /// A tool whose parameters are all strings, each with its name and description.
    package init(name: String, summary: String, required: KeyValuePairs<String, String>, optional: KeyValuePairs<String, String> = [:]) {
        let properties = (Array(required) + Array(optional)).map { name, summary in
            "\(JSONNode.string(name).text): {\"type\": \"string\", \"description\": \(JSONNode.string(summary).text)}"
        }
        let names = required.map { JSONNode.string($0.key).text }.joined(separator: ", ")
        self.init(
            name: name, summary: summary,
            parameters: "{\"type\": \"object\", \"properties\": {\(properties.joined(separator: ", "))}, \"required\": [\(names)]}")
    }

    /// The name of the first parameter of the type `string`, in the order of the schema; nil if there is none.
    package var firstStringParameter: String? {
        let properties = JSONNode.parts(of: parameters)?.first { $0.name == "properties" }.flatMap { JSONNode.parts(of: $0.text) }
        return properties?.first { JSONNode.parts(of: $0.text)?.contains { $0 == ("type", "\"string\"") } == true }?.name
    }

    /// A call with a text as its first string parameter; it has no arguments if the tool has no such parameter.
    package func call(with argument: String) -> ToolCall {
        let member = firstStringParameter.map { "\(JSONNode.string($0).text): \(JSONNode.string(argument).text)" }
        return ToolCall(id: "", name: name, arguments: "{\(member ?? "")}")
    }
}

extension ToolCall {
    /// The argument of that name; nil if it is missing or not a string.
    package func string(_ name: String) -> String? {
        if case .string(let text)? = (try? JSONNode.read(arguments))?[[name]] { text } else { nil }
    }
}

extension ToolResult {
    /// The error for a call that lacks a string argument.
    package static func missing(_ argument: String) -> ToolResult { .error("the argument '\(argument)' must be a string") }

    /// The error for a call of a tool that is not among those offered.
    package static func unknown(_ name: String, among tools: [ToolDefinition]) -> ToolResult {
        .error("there is no tool '\(name.shown)'; the tools are \(tools.map(\.name).joined(separator: ", "))")
    }
}
