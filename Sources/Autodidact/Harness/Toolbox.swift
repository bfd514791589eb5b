import Texts

/// A set of tools that a policy may call.
public protocol Toolbox: Sendable {
    /// The tools, each name once.
    var tools: [ToolDefinition] { get }
    /// Whether calls change nothing, so that a search may repeat them.
    var isRepeatable: Bool { get }

    /// Runs a call of one of the tools; a failure is returned, never thrown.
    func result(of call: ToolCall, for problem: Problem) async -> ToolResult
}

/// The description of a tool for a model.
public struct ToolDefinition: Sendable, Hashable {
    /// The name by which it is called.
    public let name: String
    /// Its purpose, in a sentence or two.
    public let summary: String
    /// The JSON schema of its arguments.
    public let parameters: String

    /// A definition.
    public init(name: String, summary: String, parameters: String) {
        (self.name, self.summary, self.parameters) = (name, summary, parameters)
    }

    /// The definition as chat templates take it.
    public var json: String {
        AskedConversation.toolDefinition(
            ofFunction:
                "{\"name\": \(JSONNode.string(name).text), \"description\": \(JSONNode.string(summary).text), "
                + "\"parameters\": \(parameters)}"
        )
    }
}

/// The result of a tool call.
public enum ToolResult: Sendable, Hashable {
    /// The tool's output, which the policy reads.
    case output(String)
    /// The call was at fault; the policy reads the message and may try again.
    case error(String)
    /// The tool crashed or timed out, so the episode is unscorable.
    case failure(String)
}
