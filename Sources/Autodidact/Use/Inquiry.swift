import Texts

/// A request to a served model, as its memory sees it: a question with its conversation, its user and its response format.
package struct Inquiry: Sendable, Hashable, Codable {
    /// The conversation as the client sent it.
    package var conversation: AskedConversation
    /// The user named in the request; empty if none was.
    package var user: String
    /// The JSON schema of the response, or `Inquiry.anyObject`; nil for text.
    package var format: String?
    /// Whether feedback on the answer belongs to its user alone.
    package var isPrivate = false

    /// The `format` of a request for any JSON object.
    package static let anyObject = #"{"type": "object"}"#

    package init(_ conversation: AskedConversation, user: String = "", format: String? = nil) {
        (self.conversation, self.user, self.format) = (conversation, user, format)
    }

    /// Splits a text in the form of `RecordedAnswer.question` at its last blank line, since the end of its system message is unknown.
    package init(joined text: String, user: String = "") {
        let bytes = Array(text.utf8), end = bytes.lastIndex { $0 > 0x20 } ?? 0
        guard let gap = (0..<max(0, end - 1)).last(where: { bytes[$0] == 0x0A && bytes[$0 + 1] == 0x0A }) else {
            self.init(AskedConversation([ConversationTurn(.user, text)]), user: user)
            return
        }
        let (system, question) = (String(decoding: bytes[..<gap], as: UTF8.self), String(decoding: bytes[(gap + 2)...], as: UTF8.self))
        self.init(AskedConversation([ConversationTurn(.system, system), ConversationTurn(.user, question)]), user: user)
    }

    /// The texts of its system messages.
    package var system: [String] { conversation.turns.filter { $0.speaker == .system }.map(\.text) }

    /// The user's last message.
    package var question: String { conversation.lastQuestion }

    /// Whether it is one message of the user, after at most one system message.
    package var isSingleTurn: Bool { [[.user], [.system, .user]].contains(conversation.turns.map(\.speaker)) }

    /// The text of `RecordedAnswer.question`.
    package var joined: String { isSingleTurn ? conversation.turns.map(\.text).joined(separator: "\n\n") : conversation.transcript }

    /// The application and the user who ask.
    package var asker: Audience { Audience(application: Audience.application(withSystem: system), user: user) }

    /// The topic to which feedback on the answer belongs.
    package var topic: Topic {
        let dialogue = SmallTalk.dropped(from: conversation.dialogueTurns, system: system)
        return Topic(
            question, for: isPrivate ? asker : Audience(application: asker.application),
            dialogue: dialogue.map(\.speaker) == [.user] ? nil : dialogue, format: format)
    }
}

/// The requests that a memory entry serves: those of an application, of a user, of both, or of everybody.
package struct Audience: Sendable, Hashable, Codable {
    /// The id of the application; nil for all applications.
    package var application: String?
    /// The user; empty for all users.
    package var user: String

    /// The id of the application whose requests have no system message.
    package static let withoutSystem = "none"

    package init(application: String? = nil, user: String = "") { (self.application, self.user) = (application, user) }

    /// Returns the id of the application with these system messages, which does not show them.
    package static func application(withSystem messages: [String]) -> String {
        let texts = messages.map(\.collapsingSpace).filter { !$0.isEmpty }
        return texts.isEmpty ? withoutSystem : Topic.digest(texts)
    }

    /// Whether a text has the form of an application's id.
    static func isApplication(_ id: String) -> Bool {
        id == withoutSystem || id.utf8.count == Topic.digestLength && id.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    }

    /// The audiences that include this one, from the narrowest, itself, to everybody.
    package var including: [Audience] {
        let applications = application == nil ? [nil] : [application, nil]
        return (user.isEmpty ? [""] : [user, ""]).flatMap { user in applications.map { Audience(application: $0, user: user) } }
    }
}

/// A question as the memory compares it: equal topics share their feedback and their entry.
package struct Topic: Sendable, Hashable {
    /// The requests that it belongs to.
    package var audience: Audience
    /// The user's last message, in any of its spellings.
    package let question: String
    /// The digest of the question, which is equal for all its spellings.
    package let wording: String
    /// The conversation without system messages and greetings; nil if that is only the question.
    package private(set) var dialogue: [ConversationTurn]?
    /// As `Inquiry.format`.
    package var format: String?
    /// The digest of each turn of `dialogue`.
    package private(set) var turnDigests: [String]

    fileprivate static let digestLength = 24

    package init(_ question: String, for audience: Audience, dialogue: [ConversationTurn]? = nil, format: String? = nil) {
        (self.question, self.audience, self.dialogue, self.format) = (question, audience, dialogue, format)
        wording = Self.wording(of: question)
        turnDigests = (dialogue ?? []).map(\.digest)
    }

    /// The identifier of the topic.
    package var digest: String { Self.digest([group, wording, dialogue == nil ? "" : "dialogue"] + turnDigests) }

    /// An identifier of its audience and format together.
    package var group: String { Self.digest([audience.application ?? "", audience.user, format?.filter { !$0.isWhitespace } ?? ""]) }

    /// Whether the answer to the question alone also fits here, because no earlier turn is needed to understand it.
    package var standsAlone: Bool { dialogue.map { SmallTalk.standsAlone($0) && !$0.contains(where: \.text.hasImages) } ?? true }

    /// Whether the question or an earlier turn shows an image.
    package var hasImages: Bool { question.hasImages || dialogue?.contains(where: \.text.hasImages) == true }

    /// The topics whose entries may answer this one for an asker, the most specific first.
    package func candidates(for asker: Audience) -> [Topic] {
        var alone = self
        (alone.dialogue, alone.turnDigests) = (nil, [])
        let forms = (dialogue != nil && standsAlone ? [self, alone] : [self]).flatMap { topic in
            var text = topic
            text.format = nil
            return format == nil ? [topic] : [topic, text]
        }
        return asker.including.flatMap { audience in
            forms.map { form in
                var topic = form
                topic.audience = audience
                return topic
            }
        }
    }

    /// Returns the digest by which responses are compared.
    package static func digest(ofResponse response: String) -> String { digest(["response", response.collapsingSpace]) }

    /// Returns a digest of texts, in which their boundaries count.
    package static func digest(_ texts: [String]) -> String {
        String(ContentHash.hexadecimal(of: texts.map { "\($0.utf8.count):\($0)" }.joined()).prefix(digestLength))
    }

    fileprivate static func wording(of question: String) -> String { digest(["question", Wording.comparable(question)]) }
}

// A turn that was forgotten keeps only its digest, so that the topic of its conversation stays the same.
extension ConversationTurn {
    private static let forgottenMark = "[forgotten "

    /// The digest by which the turns of dialogues are compared; the ids of calls do not count.
    package var digest: String {
        if isForgotten { return String(text.dropFirst(Self.forgottenMark.count).dropLast()) }
        let said = ToolCall.text(text, calling: calls)
        return switch speaker {
        case .user: Topic.wording(of: said)
        case .assistant: Topic.digest(ofResponse: said)
        case .system, .tool: Topic.digest([speaker.rawValue, said])
        }
    }

    /// The turn without its words.
    package var forgotten: ConversationTurn { ConversationTurn(speaker, Self.forgottenMark + digest + "]") }

    package var isForgotten: Bool {
        text.hasPrefix(Self.forgottenMark) && text.hasSuffix("]") && text.utf8.count == Self.forgottenMark.count + Topic.digestLength + 1
    }
}
