package import Texts

/// A message of a conversation in the format of OpenAI's API, which TRL and chat templates share.
package struct ChatMessage: Codable, Sendable, Hashable {
    /// A call of a tool, in a request or in an answer.
    package struct Call: Codable, Sendable, Hashable {
        package struct Function: Codable, Sendable, Hashable {
            package let name: String
            /// A JSON object, as text.
            package let arguments: String?
        }

        package var id: String?
        package let type: String?
        package let function: Function
    }

    package let role: ConversationTurn.Speaker
    package var content: String
    package var name: String?
    package var calls: [Call]?
    package var callID: String?

    package init(role: ConversationTurn.Speaker, content: String) {
        self.role = role
        self.content = content
    }

    package init(_ turn: ConversationTurn) {
        self.init(role: turn.speaker, content: turn.text)
        name = turn.name
        callID = turn.callID
        guard !turn.calls.isEmpty else { return }
        calls = turn.calls.map { call in
            Call(id: call.id.isEmpty ? nil : call.id, type: "function", function: Call.Function(name: call.name, arguments: call.arguments))
        }
    }

    /// The messages of a conversation; calls and results without ids, which endpoints insist on, get some.
    package static func all(of turns: [ConversationTurn]) -> [ChatMessage] {
        var count = 0
        var unanswered: [String] = []
        return turns.map { turn in
            var message = ChatMessage(turn)
            message.callID = turn.speaker == .tool ? turn.callID ?? (unanswered.isEmpty ? nil : unanswered.removeFirst()) : nil
            for index in turn.calls.indices {
                count += 1
                // Mistral takes only ids of nine letters and digits.
                if turn.calls[index].id.isEmpty { message.calls?[index].id = "call\(10_000 + count)" }
            }
            if let calls = message.calls { unanswered = calls.compactMap(\.id) }
            return message
        }
    }

    /// The members of the message for rows that the program writes for itself; images are named by their references.
    package var members: [String: JSONNode] { members { $0.reference } }

    /// The members of the message for other programs; images are data URLs.
    package func membersWithImages() throws -> [String: JSONNode] {
        try members { DataURL.of(try ImageCatalog.shared.bytes(of: $0)) }
    }

    /// Encodes the message; content with images is a list of parts.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(role, forKey: .role)
        try container.encode(content.hasImages ? try membersWithImages()["content"] : .string(content), forKey: .content)
        try container.encodeIfPresent(name, forKey: .name)
        try container.encodeIfPresent(calls, forKey: .calls)
        try container.encodeIfPresent(callID, forKey: .callID)
    }

    private func members(imageURL: (ImageID) throws -> String) rethrows -> [String: JSONNode] {
        var members: [String: JSONNode] = ["role": .string(role.rawValue), "content": .string(content)]
        if content.hasImages {
            let parts: [JSONNode] = try content.contentParts.map { part in
                switch part {
                case .text(let text): .object(["type": .string("text"), "text": .string(text)])
                case .image(let id): .object(["type": .string("image_url"), "image_url": .object(["url": .string(try imageURL(id))])])
                }
            }
            members["content"] = .array(parts)
        }
        members["name"] = name.map(JSONNode.string)
        members["tool_call_id"] = callID.map(JSONNode.string)
        members["tool_calls"] = calls.map { calls in
            .array(
                calls.map { call in
                    let function = ["name": call.function.name, "arguments": call.function.arguments ?? "{}"].mapValues(JSONNode.string)
                    var written: [String: JSONNode] = ["type": .string("function"), "function": .object(function)]
                    written["id"] = call.id.map(JSONNode.string)
                    return .object(written)
                })
        }
        return members
    }

    private enum CodingKeys: String, CodingKey {
        case role, content, name
        case calls = "tool_calls"
        case callID = "tool_call_id"
    }
}
