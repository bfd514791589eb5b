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
    /// Whether the model reads this span without the spans before it, as it does a new conversation of an agent.
    public var beginsSequence = false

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
        beginsSequence = turn.beginsSequence
    }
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
        let start = sample.spans[..<first].lastIndex(where: \.beginsSequence) ?? 0
        var sequence = TrainingSequence(
            context: sample.spans[start..<first].flatMap(\.tokens),
            targets: learned.flatMap(\.tokens),
            mask: mask.allSatisfy { $0 } ? nil : mask,
            weight: weight,
            advantages: hasAdvantages ? learned.flatMap { span in span.tokens.map { _ in span.advantage ?? 0 } } : [],
            behavior: hasBehavior ? Logprobs(learned.flatMap { span in span.behavior?.values ?? span.tokens.map { _ in 0 } }) : nil,
            group: group,
            klWeights: learned.allSatisfy { $0.klWeight == 1 } ? [] : learned.flatMap { span in span.tokens.map { _ in span.klWeight } },
            reward: reward, groupReward: groupReward
        )
        var offset = 0
        for span in learned {
            if span.beginsSequence { sequence.restarts.append(offset..<offset + span.tokens.count) }
            offset += span.tokens.count
        }
        self.init(question: sample.question, sequence: sequence)
    }
}
