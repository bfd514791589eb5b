/// The author of a turn.
public enum Role: String, Sendable, Hashable, Codable {
    /// The task or the environment.
    case environment
    /// The policy.
    case policy
}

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

    /// A turn of the environment.
    public static func environment(_ tokens: [TokenID]) -> Turn {
        Turn(role: .environment, tokens: tokens, logprobs: nil, isTrainable: false)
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
    package init(role: Role, tokens: [TokenID], logprobs: Logprobs<FullVocabulary>?, isTrainable: Bool, verdict: Verdict? = nil) {
        self.role = role
        self.tokens = tokens
        self.logprobs = logprobs
        self.isTrainable = isTrainable
        self.verdict = verdict
    }

    /// The same turn with another verdict; nil hides it.
    package func judged(_ verdict: Verdict?) -> Turn {
        Turn(role: role, tokens: tokens, logprobs: logprobs, isTrainable: isTrainable, verdict: verdict)
    }
}

/// The provenance of an episode, precise enough to reproduce it.
public struct EpisodeOrigin: Sendable, Hashable, Codable {
    /// SHA-256 of the weights that sampled it, or that were trained for `step` steps before it was sampled.
    public let weightsHash: String
    /// Optimiser steps taken since those weights; 0 if they sampled the episode themselves.
    public let step: Int
    /// The random stream it was drawn from.
    public let key: UInt64
    /// Its number among the samples of its problem.
    public let member: Int

    /// An origin.
    public init(weightsHash: String, step: Int = 0, key: UInt64, member: Int) {
        self.weightsHash = weightsHash
        self.step = step
        self.key = key
        self.member = member
    }
}

/// A finished attempt at a problem.
///
/// ```swift
/// for episode in try store.episodes(of: "first", generation: 1) where !episode.verdict.isCorrect {
///     print(episode.problem.prompt, episode.response, episode.verdict.feedback)
/// }
/// ```
public struct Episode: Sendable, Hashable, Codable {
    /// The problem attempted.
    public let problem: Problem
    /// The turns, in order.
    public let turns: [Turn]
    /// The policy's last turn as text.
    public let response: String
    /// Why the last turn ended.
    public let stopReason: StopReason
    /// The verifier's verdict.
    public let verdict: Verdict
    /// Its provenance.
    public let origin: EpisodeOrigin

    /// A finished episode.
    public init(
        problem: Problem, turns: [Turn], response: String, stopReason: StopReason, verdict: Verdict, origin: EpisodeOrigin
    ) {
        self.problem = problem
        self.turns = turns
        self.response = response
        self.stopReason = stopReason
        self.verdict = verdict
        self.origin = origin
    }

    /// The number of tokens that the policy wrote.
    public var sampledTokens: Int { turns.reduce(0) { $0 + ($1.role == .policy ? $1.tokens.count : 0) } }

    /// The policy's turns, in order.
    public var policyTurns: [Turn] { turns.filter { $0.role == .policy } }

    /// The logprob of all tokens that the policy sampled, in nats; 0 if the backend records none.
    public var logprob: Double { policyTurns.reduce(0) { $0 + ($1.logprobs?.sum ?? 0) } }

    /// Whether the policy made two attempts and both were judged; an episode ends earlier if the context is full.
    public var hasTwoAttempts: Bool { policyTurns.count == 2 && attempts.count == 2 && attempts.allSatisfy { $0.reward != nil } }

    /// The verdicts on all turns that were judged, in order; the last is that on the episode.
    public var attempts: [Verdict] { turns.compactMap(\.verdict) + [verdict] }
}

/// An episode without its verdict, for recipes that claim to need no verifier.
public struct Attempt: Sendable, Hashable {
    /// The question attempted.
    public let question: Question
    /// The turns, in order, without verdicts.
    public let turns: [Turn]
    /// The policy's last turn as text.
    public let response: String
    /// Why the last turn ended.
    public let stopReason: StopReason
    /// Its provenance.
    public let origin: EpisodeOrigin

    /// The tokens before the policy's first.
    public var prompt: [TokenID] { turns.prefix { $0.role == .environment }.flatMap(\.tokens) }

    /// The last turn's tokens, as sampled.
    public var completion: [TokenID] { turns.last?.tokens ?? [] }

    /// The number of tokens that the policy wrote.
    public var sampledTokens: Int { turns.reduce(0) { $0 + ($1.role == .policy ? $1.tokens.count : 0) } }
}

extension Episode {
    /// The episode without its verdicts and reference.
    public var attempt: Attempt {
        Attempt(question: problem.question, turns: turns.map { $0.judged(nil) }, response: response, stopReason: stopReason, origin: origin)
    }
}

/// The role of a span in a training sample, which determines whether it carries loss by default.
public enum SpanKind: String, Sendable, Hashable, Codable, CaseIterable {
    /// The prompt and all observations.
    case context
    /// The policy's own text.
    case own
    /// The policy's own text that is known to be wrong; it is masked from the loss.
    case wrong
    /// A judgement that the policy wrote.
    case verdict
    /// The output of a tool.
    case toolOutput = "tool-output"
    /// A turn that notices and corrects a mistake.
    case repair
    /// The final answer.
    case answer

    /// Whether the policy should learn to write it.
    public var isTrained: Bool {
        switch self {
        case .own, .verdict, .repair, .answer: true
        case .context, .wrong, .toolOutput: false
        }
    }
}

/// A run of tokens of one kind, optionally with its own advantage and KL weight.
public struct Span: Sendable, Hashable {
    /// Its role in the sample.
    public let kind: SpanKind
    /// Its tokens, which are never re-encoded.
    public let tokens: [TokenID]
    /// [T], nats: under the policy that sampled it, if it was sampled.
    public let behavior: Logprobs<FullVocabulary>?
    /// Whether it carries loss.
    public let isTrained: Bool
    /// The advantage of each of its tokens, for policy gradients.
    public let advantage: Float?
    /// How much the KL to the reference counts on its tokens, relative to the objective's coefficient.
    public let klWeight: Float

    /// Creates a span; by default its kind decides whether it is trained on.
    public init(
        _ kind: SpanKind, _ tokens: [TokenID], behavior: Logprobs<FullVocabulary>? = nil, isTrained: Bool? = nil, advantage: Float? = nil,
        klWeight: Float = 1
    ) {
        precondition(behavior.map { $0.count == tokens.count } ?? true, "behavior logprobs and tokens of a span differ in length")
        self.kind = kind
        self.tokens = tokens
        self.behavior = behavior
        self.isTrained = isTrained ?? kind.isTrained
        self.advantage = advantage
        self.klWeight = klWeight
    }

    /// Creates a span from a recorded turn: context for an environment turn, otherwise of the given kind.
    public init(_ turn: Turn, as kind: SpanKind = .own, advantage: Float? = nil, klWeight: Float = 1) {
        let isPolicy = turn.role == .policy
        self.init(
            isPolicy ? kind : .context, turn.tokens, behavior: turn.logprobs, isTrained: isPolicy && turn.isTrainable && kind.isTrained,
            advantage: isPolicy ? advantage : nil, klWeight: klWeight)
    }
}

/// A training sample as a list of typed spans: most correction and multi-turn methods differ in how they build it.
public struct SpanSample: Sendable, Hashable {
    /// The question that it answers.
    public let question: Question
    /// Its spans, in order.
    public let spans: [Span]

    /// A sample.
    public init(question: Question, spans: [Span]) {
        self.question = question
        self.spans = spans
    }

    /// All tokens.
    public var tokens: [TokenID] { spans.flatMap(\.tokens) }
}

extension TrainingExample {
    /// Converts a sample to a sequence: targets start at the first trained span; behavior logprobs are kept if all trained spans have them.
    ///
    /// - Parameters:
    ///   - group: The number shared by samples that are compared with each other.
    ///   - reward: The scalar that pairwise and set objectives compare.
    ///   - groupReward: The mean reward of the whole group.
    public init(_ sample: SpanSample, weight: Float = 1, group: Int = 0, reward: Float? = nil, groupReward: Float? = nil) {
        let first = sample.spans.firstIndex { $0.isTrained && !$0.tokens.isEmpty } ?? sample.spans.endIndex
        let learned = sample.spans[first...]
        let mask = learned.flatMap { span in span.tokens.map { _ in span.isTrained } }
        let hasBehavior = learned.allSatisfy { !$0.isTrained || $0.behavior != nil }
        let hasAdvantages = learned.allSatisfy { !$0.isTrained || $0.advantage != nil }
        let sequence = TrainingSequence(
            context: sample.spans[..<first].flatMap(\.tokens),
            targets: learned.flatMap(\.tokens),
            mask: mask.allSatisfy { $0 } ? nil : mask,
            weight: weight,
            advantages: hasAdvantages ? learned.flatMap { span in span.tokens.map { _ in span.advantage ?? 0 } } : [],
            behavior: hasBehavior ? Logprobs(learned.flatMap { span in span.behavior?.values ?? span.tokens.map { _ in 0 } }) : nil,
            group: group,
            klWeights: learned.allSatisfy { $0.klWeight == 1 } ? [] : learned.flatMap { span in span.tokens.map { _ in span.klWeight } },
            reward: reward, groupReward: groupReward
        )
        self.init(question: sample.question, sequence: sequence)
    }
}
