import Texts

/// The model calls of an episode so far, by which a later call gets the sampled tokens of the replies that it repeats.
///
/// An agent sends its history as text. Encoding that text again can give other tokens than the policy sampled, and each call would have to
/// be trained as a sequence of its own.
struct CallHistory: Sendable {
    /// A call with its reply.
    private struct Answered: Sendable {
        let conversation: AskedConversation
        let reply: String
        /// The tokens of the call and of the reply.
        let tokens: [TokenID]
        let isClosed: Bool
        /// The index of the reply among the policy's turns.
        let step: Int
    }

    private var answered: [Answered] = []

    /// Records a reply; one that ended at a stop string is left out, because the agent never saw its last tokens.
    mutating func add(_ reply: Action, to call: ModelCall, tokens: [TokenID], step: Int) {
        // A completed grammar has the same stop reason, and nothing is cut from its text.
        guard reply.stopReason != .stopString || call.stopStrings.isEmpty else { return }
        answered.append(
            Answered(
                conversation: call.conversation, reply: reply.text, tokens: tokens, isClosed: reply.stopReason == .endOfText, step: step))
    }

    /// The environment's turn that asks a conversation after `steps` turns of the policy.
    ///
    /// - Throws: `ConversationRefusal`, or the policy's error in encoding.
    func turn(asking conversation: AskedConversation, after steps: Int, of policy: any Policy) throws -> Turn {
        // An endpoint exchanges text, so it has no tokens to put back.
        let repeated = policy.capabilities.contains(.training) ? answered.filter { Self.continues(conversation, $0) } : []
        guard let earlier = repeated.max(by: { ($0.conversation.turns.count, $0.step) < ($1.conversation.turns.count, $1.step) }),
            let bridge = try Self.bridge(to: conversation, after: earlier, of: policy)
        else {
            let tokens = try policy.prompt(continuing: conversation)
            return .environment(tokens, call: RecordedCall(link: steps == 0 ? .first : .encoded, conversation: conversation))
        }
        guard earlier.step == steps - 1 else {
            return .environment(earlier.tokens + bridge, call: RecordedCall(link: .branched, conversation: conversation))
        }
        let added = AskedConversation(Array(conversation.turns[(earlier.conversation.turns.count + 1)...]))
        return .environment(bridge, call: RecordedCall(link: .continued, conversation: added))
    }

    /// Whether a conversation consists of an earlier one, its reply, and further messages.
    private static func continues(_ conversation: AskedConversation, _ earlier: Answered) -> Bool {
        let (before, count) = (earlier.conversation, earlier.conversation.turns.count)
        guard conversation.turns.count > count + 1, conversation.turns[count].speaker == .assistant, conversation.tools == before.tools,
            conversation.arguments == before.arguments, conversation.turns.starts(with: before.turns)
        else { return false }
        let sent = conversation.turns[count]
        let (repeated, sampled) = (ToolCall.split(ToolCall.text(sent.text, calling: sent.calls)), ToolCall.split(earlier.reply))
        // Clients parse the arguments and write them in their own way.
        return repeated.words.withoutOuterSpace == sampled.words.withoutOuterSpace
            && repeated.calls.elementsEqual(sampled.calls) {
                $0.name == $1.name && areEqualJSON($0.arguments, $1.arguments)
            }
    }

    /// Whether two texts are the same JSON value, or else the same text.
    private static func areEqualJSON(_ first: String, _ second: String) -> Bool {
        do { return try JSONNode.read(first) == JSONNode.read(second) } catch { return first == second }
    }

    /// The tokens between an earlier reply and the next turn; nil if the chat template does not keep them apart from the reply.
    private static func bridge(to conversation: AskedConversation, after earlier: Answered, of policy: any Policy) throws -> [TokenID]? {
        let place = earlier.conversation.turns.count, added = conversation.turns[(place + 1)...]
        if conversation.tools == nil, conversation.arguments == nil, added.count == 1, let last = added.last, last.speaker == .user,
            last.name == nil
        {
            return try policy.followUp(showing: last.text, isClosed: earlier.isClosed)
        }
        // The bridge is the common end of the prompts with two different replies.
        func prompt(replying text: String) throws -> [TokenID] {
            var changed = conversation
            changed.turns[place] = ConversationTurn(.assistant, text)
            return try policy.prompt(of: changed)
        }
        let (first, second): ([TokenID], [TokenID])
        do {
            (first, second) = (try prompt(replying: "0"), try prompt(replying: "1"))
        } catch is ConversationRefusal {
            // Some templates accept a tool's result only after a call; the report counts the call as encoded anew.
            return nil
        }
        let common = zip(first.reversed(), second.reversed()).prefix { $0 == $1 }.count, bridge = Array(first.suffix(common))
        guard first != second, !bridge.isEmpty else { return nil }
        guard earlier.isClosed, let end = bridge.firstIndex(where: { $0 == policy.endOfTurn }),
            policy.decode(Array(bridge[..<end])).withoutOuterSpace.isEmpty
        else { return bridge }
        return Array(bridge[(end + 1)...])
    }
}
