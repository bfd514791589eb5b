/// One turn of an episode, which keeps the sampled tokens so that training uses exactly those.
public struct Turn: Sendable, Hashable, Codable {
    /// Its author.
    public let role: Role
    /// Its tokens.
    public let tokens: [TokenID]
    /// [T], nats, for a policy's turn: under the unmodified distribution of the policy that sampled it.
    public let logprobs: Logprobs<FullVocabulary>?
    /// Whether it may be trained on.
    public let isTrainable: Bool
    /// The environment's verdict on a policy turn before the last, such as an earlier attempt; nil if it gave none.
    public let verdict: Verdict?
    /// The model call that an environment's turn makes; nil for a plain observation.
    public let call: RecordedCall?
    /// The text of a policy's turn or of a plain observation.
    package let said: String?

    /// Its text, with tool calls in the tagged form; nil if the episode is a single response, or was recorded by an earlier release.
    public var text: String? { call?.text ?? said }

    /// Whether the model reads this turn without the turns before it.
    public var beginsSequence: Bool { call?.link == .branched || call?.link == .encoded }

    /// A turn of the environment.
    public static func environment(_ tokens: [TokenID]) -> Turn {
        Turn(role: .environment, tokens: tokens, logprobs: nil, isTrainable: false)
    }

    /// A turn of the environment with its text or its call.
    package static func environment(_ tokens: [TokenID], text: String? = nil, call: RecordedCall? = nil) -> Turn {
        Turn(role: .environment, tokens: tokens, logprobs: nil, isTrainable: false, text: text, call: call)
    }

    /// A turn of the policy, as sampled.
    public static func policy(_ completion: Completion, verdict: Verdict? = nil) -> Turn {
        Turn(role: .policy, tokens: completion.tokens, logprobs: completion.logprobs, isTrainable: true, verdict: verdict)
    }

    /// A policy turn made from given text: its tokens and the end of the turn, without logprobs.
    ///
    /// - Throws: The policy's error in encoding the text.
    public static func written(_ text: String, as policy: any Policy, isTrainable: Bool) throws -> Turn {
        Turn(role: .policy, tokens: try policy.turn(saying: text), logprobs: nil, isTrainable: isTrainable)
    }

    /// A policy turn made from a given answer to a question, with tool calls in the model's own syntax.
    static func written(_ text: String, to question: Question, as policy: any Policy) throws -> Turn {
        Turn(role: .policy, tokens: try policy.turn(saying: text, to: question), logprobs: nil, isTrainable: true)
    }

    /// A turn as it was recorded.
    package init(
        role: Role, tokens: [TokenID], logprobs: Logprobs<FullVocabulary>?, isTrainable: Bool, verdict: Verdict? = nil, text: String? = nil,
        call: RecordedCall? = nil
    ) {
        (said, self.call) = (text, call)
        self.role = role
        self.tokens = tokens
        self.logprobs = logprobs
        self.isTrainable = isTrainable
        self.verdict = verdict
    }

    /// The same turn with another verdict; nil hides it.
    package func judged(_ verdict: Verdict?) -> Turn {
        Turn(role: role, tokens: tokens, logprobs: logprobs, isTrainable: isTrainable, verdict: verdict, text: said, call: call)
    }

    /// The same turn with another text.
    func saying(_ text: String?) -> Turn {
        Turn(role: role, tokens: tokens, logprobs: logprobs, isTrainable: isTrainable, verdict: verdict, text: text, call: call)
    }
}

extension [Turn] {
    /// The tokens from the last turn that begins a sequence.
    package var lastSequence: [TokenID] { self[(lastIndex(where: \.beginsSequence) ?? 0)...].flatMap(\.tokens) }
}

/// The author of a turn.
public enum Role: String, Sendable, Hashable, Codable {
    /// The task or the environment.
    case environment
    /// The policy.
    case policy
}
