/// One message of a conversation.
public struct Message: Hashable, Sendable, Codable {
    /// The author of a message.
    public enum Role: String, Hashable, Sendable, Codable, CaseIterable {
        case system, user, assistant
        /// A tool's result.
        case tool
    }

    /// The author.
    public let role: Role
    /// The content: always plain text, even if it spells a special token of the template.
    public let content: String
    /// The author's name, among several of one role; written only by a model's own template.
    public var name: String?
    /// The tools that the assistant calls after its text; written only by a model's own template.
    public var calls: [Call]?
    /// The `id` of the call that a tool answers; written only by a model's own template.
    public var callID: String?

    /// A message.
    public init(_ role: Role, _ content: String) {
        self.role = role
        self.content = content
    }

    /// A call of a tool.
    public struct Call: Hashable, Sendable, Codable {
        /// The id by which the tool's result refers to the call.
        public let id: String
        /// The tool.
        public let name: String
        /// A JSON object.
        public let arguments: String

        /// A call.
        public init(id: String, name: String, arguments: String) { (self.id, self.name, self.arguments) = (id, name, arguments) }
    }
}
