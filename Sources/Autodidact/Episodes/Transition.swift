/// An environment's answer to a reset or a step.
public enum Transition: Sendable {
    /// The episode continues with a user's message; the policy does not see the verdict on its last turn.
    case observation(String, verdict: Verdict? = nil)
    /// The episode continues with a whole conversation, which may or may not continue an earlier one.
    case call(ModelCall, verdict: Verdict? = nil)
    /// The episode is over.
    case outcome(Verdict)

    /// The verdict on the episode; nil if it continues.
    public var outcome: Verdict? { if case .outcome(let verdict) = self { verdict } else { nil } }

    /// The same answer as a step of `Environment.act`.
    public init(_ step: EnvironmentStep) {
        switch step {
        case .observation(let text, let verdict): self = .observation(text, verdict: verdict)
        case .outcome(let verdict): self = .outcome(verdict)
        }
    }
}

/// A request for the policy's next turn in a conversation, as an agent or a loop of tool calls makes it.
public struct ModelCall: Sendable {
    /// The messages and tools.
    public var conversation: AskedConversation
    /// A token limit below the run's; nil for the run's.
    public var maximumTokens: Int?
    /// Strings that end the turn, and are not part of its text.
    public var stopStrings: [String] = []
    /// The grammar that the turn must follow, by the model's syntax of tool calls; nil if any text will do.
    package var constraint: (@Sendable (ToolCallForm?) throws -> TextConstraint?)?

    /// A call without limits of its own.
    public init(_ conversation: AskedConversation) { self.conversation = conversation }

    /// The options of a run within the limits of this call.
    func limiting(_ options: SamplingOptions) -> SamplingOptions {
        var options = options
        options.maximumTokens = min(options.maximumTokens, maximumTokens ?? .max)
        options.stopStrings += stopStrings
        return options
    }
}

/// A turn of the policy as an environment receives it.
public struct Action: Sendable, Hashable {
    /// The text, with tool calls in the tagged form.
    public var text: String
    /// Why the turn ended.
    public var stopReason: StopReason
    /// The number of tokens before the turn.
    public var promptTokens = 0
    /// The number of tokens in the turn.
    public var tokens = 0
    /// Whether the call asked for a grammar that the backend cannot enforce.
    public var lacksConstraint = false

    /// An action with this text.
    public init(_ text: String, stopReason: StopReason = .endOfText) { (self.text, self.stopReason) = (text, stopReason) }
}

/// An environment that is driven by `reset` and `step` alone, such as a process or a loop of tool calls.
///
/// Start its episodes with `InteractionState(starting:environment:policy:)`.
public protocol ExternalEnvironment: Environment {}

extension ExternalEnvironment {
    /// Traps, because the initial observation is known only after `reset`.
    public mutating func observe() -> String { preconditionFailure("\(Self.self) must be started with reset()") }

    /// Traps, because the next request may be a whole conversation.
    public mutating func act(_ response: String) async -> EnvironmentStep { preconditionFailure("\(Self.self) must be driven by step(_:)") }
}
