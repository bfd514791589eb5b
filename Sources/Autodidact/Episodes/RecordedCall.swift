import Texts

/// A model call as an environment's turn records it.
public struct RecordedCall: Sendable, Hashable, Codable {
    /// The relation of a call to the earlier ones of its episode.
    public enum Link: String, Sendable, Hashable, Codable {
        /// It is the first call.
        case first
        /// It repeats the last reply, and its tokens follow the sampled ones.
        case continued
        /// It repeats an older reply, and begins a new sequence that contains the sampled tokens.
        case branched
        /// It repeats no reply, and begins a new sequence that was encoded from its text.
        case encoded
    }

    /// Its relation to the earlier calls.
    public let link: Link
    /// The messages and tools; of a continued call only the messages after the last reply.
    public let conversation: AskedConversation

    /// The messages as text, without the tools.
    public var text: String {
        let isOneResult = conversation.turns.count == 1 && conversation.turns[0].speaker == .tool
        return isOneResult ? conversation.turns[0].text : conversation.transcriptWithoutTools
    }
}

/// The counts of the model calls in a set of episodes.
public struct CallCounts: Sendable, Hashable, Codable {
    /// The number of episodes that called the model.
    public let episodes: Int
    /// The total number of calls in those episodes.
    public let calls: Int
    /// The number of calls whose messages included an earlier reply of the model.
    ///
    /// For such a reply, Autodidact reuses the sampled tokens instead of tokenising its text again.
    public let joined: Int

    /// Counts the calls of episodes; nil if they made none, as in tasks without an agent or tools.
    public init?(of all: some Sequence<Episode>) {
        // After a first call, an environment may go on with plain observations, which always follow the sampled tokens.
        let links = all.filter { $0.turns.first?.call != nil }.map { episode in
            episode.turns.filter { $0.role == .environment }.map { $0.call?.link ?? .continued }
        }
        if links.isEmpty { return nil }
        (episodes, calls, joined) = (links.count, links.joined().count, links.joined().count { $0 == .continued || $0 == .branched })
    }

    /// Decodes recorded counts, and rejects those out of range.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        calls = try container.decodeCount(forKey: .calls)
        episodes = try container.decodeCount(forKey: .episodes, in: 0...calls)
        joined = try container.decodeCount(forKey: .joined, in: 0...calls)
    }

    /// The calls after the first of their episode.
    public var later: Int { calls - episodes }

    /// The counts in one sentence, without its full stop.
    public var sentence: String {
        "\(counted(episodes, "episode")) made \(counted(calls, "model call"))"
            + (later > 0 ? "; sampled tokens were put back in \(joined) of \(counted(later, "later call"))" : "")
    }
}

/// One turn of an episode as text, for reports.
public struct TurnText: Sendable, Hashable, Codable {
    /// Who wrote the turn: the environment or the policy (the model).
    public let role: Role
    /// The turn's text.
    public let text: String
    /// The verdict on this turn, if it is a turn of the model other than its last; nil if the turn got no verdict.
    public let verdict: Verdict?
    /// Whether this turn of the environment starts a new conversation instead of continuing the previous turn.
    public let beginsSequence: Bool
}

extension Episode {
    /// All turns as text; nil for a single response, and for episodes that earlier releases recorded.
    public var transcript: [TurnText]? {
        let texts = turns.compactMap { turn in
            turn.text.map { TurnText(role: turn.role, text: $0, verdict: turn.verdict, beginsSequence: turn.beginsSequence) }
        }
        return texts.count == turns.count ? texts : nil
    }
}
