import Foundation
public import Randomness
import Texts

/// A classification prompt whose answer is read from the logprobs of a few label texts instead of being sampled.
///
/// With the labels yes and no it is P(True) (arXiv:2207.05221, §3): verdict critic, outcome and process reward model, value function.
/// A probe is trained like any text, on the logprob of the right label, so it needs no head and runs on every backend.
///
/// ```swift
/// let probe = LabelProbe.isCorrect("42", to: problem.question)
/// let isCorrect = try await workshop.probability(of: [probe], by: policy)[0]  // nil if the question is longer than the context
/// ```
public struct LabelProbe: Sendable, Hashable {
    /// The question put to the policy.
    public let prompt: String
    /// The answers that are compared, at least two, all different.
    public let labels: [String]
    /// The messages of which `prompt` is the transcript; nil if it is the user's only message.
    private var conversation: AskedConversation?

    /// A probe.
    public init(prompt: String, labels: [String]) {
        precondition(labels.count > 1 && Set(labels).count == labels.count, "a probe needs at least two different labels")
        self.prompt = prompt
        self.labels = labels
    }

    /// A probe that asks a question as rollouts do, with its system message and earlier turns.
    public init(asking question: Question, labels: [String]) {
        self.init(prompt: question.prompt, labels: labels)
        conversation = question.conversation
    }

    /// The sequences to score, one for each label: its text and the end of the turn, without which `10` would be a prefix of `100`.
    func sequences(for policy: any Policy) throws -> [ScoredSequence] {
        let context = try conversation.map(policy.prompt(of:)) ?? policy.prompt(for: prompt)
        return try labels.map { ScoredSequence(context: context, targets: try policy.turn(saying: $0)) }
    }

    /// The probability of each label among the labels: softmax over the logprobs of their texts.
    static func distribution(_ logprobs: [Double]) -> [Double] {
        let largest = logprobs.max() ?? 0
        let weights = logprobs.map { exp($0 - largest) }
        let sum = weights.reduce(0, +)
        return weights.map { $0 / sum }
    }

    /// The expected score of a distribution over the labels of a scale, worst first: 0…1.
    static func expectedScore(_ distribution: [Double]) -> Double {
        let last = Double(distribution.count - 1)
        return distribution.enumerated().reduce(0) { $0 + $1.element * Double($1.offset) / last }
    }

    /// The label distribution of each probe's group of sequences; nil for probes that were not asked.
    ///
    /// - Parameter logprobs: The concatenated logprobs of the groups that were asked.
    fileprivate static func distributions(
        of groups: [[ScoredSequence]], _ isAsked: [Bool], _ logprobs: [Logprobs<FullVocabulary>]
    ) -> [[Double]?] {
        var rest = logprobs[...]
        return zip(groups, isAsked).map { group, isAsked in
            guard isAsked else { return nil }
            defer { rest = rest.dropFirst(group.count) }
            return distribution(rest.prefix(group.count).map(\.sum))
        }
    }

    /// The example that trains a policy to answer this probe with the label at an index; `question` is the probe's subject.
    ///
    /// It needs room for the longest label, so that whether it fits into a context does not depend on the correct label.
    public func trainingExample(_ label: Int, about question: Question, for policy: any Policy) throws -> TrainingExample {
        let answers = try sequences(for: policy)
        return TrainingExample(
            question: question, sequence: TrainingSequence(context: answers[label].context, targets: answers[label].targets),
            neededContext: answers.longest)
    }

    /// The examples that train a policy to give the first of two labels with this probability: one per label, weighted by its probability.
    public func trainingExamples(probability: Double, about question: Question, for policy: any Policy) throws -> [TrainingExample] {
        precondition(labels.count == Self.labelsOfTwo && (0...1).contains(probability), "needs two labels and 0...1, not \(probability)")
        return try [probability, 1 - probability].enumerated().filter { $1 > 0 }.map { label, weight in
            var example = try trainingExample(label, about: question, for: policy)
            let sequence = example.sequence
            example.sequence = TrainingSequence(context: sequence.context, targets: sequence.targets, weight: Float(weight))
            return example
        }
    }
}

extension LabelProbe {
    /// The examples that train a policy towards this distribution with `SoftLabels`, one for each label.
    ///
    /// - Parameter group: The number of the probe in its batch.
    public func trainingExamples(
        _ distribution: [Double], about question: Question, group: Int, weight: Float = 1, for policy: any Policy
    ) throws -> [TrainingExample] {
        precondition(distribution.count == labels.count, "\(distribution.count) probabilities of \(labels.count) labels")
        let answers = try sequences(for: policy)
        return zip(answers, distribution).map { answer, probability in
            let sequence = TrainingSequence(
                context: answer.context, targets: answer.targets, weight: weight, group: group, reward: Float(probability))
            return TrainingExample(question: question, sequence: sequence, neededContext: answers.longest)
        }
    }
}

extension [ScoredSequence] {
    /// The length of the longest sequence, context included; 0 if there are none.
    var longest: Int { map(\.tokenCount).max() ?? 0 }
}

extension Policy {
    /// The distribution over the labels of each probe under this policy, [N][labels]; nil if the probe does not fit into its context.
    ///
    /// For judging outside a workshop; a workshop's own methods meter and count their work.
    /// - Throws: Any error of the policy.
    func distributions(over probes: [LabelProbe]) async throws -> [[Double]?] {
        let sequences = try probes.map { try $0.sequences(for: self) }
        let fits = sequences.map { $0.longest <= contextLength }
        return LabelProbe.distributions(of: sequences, fits, try await logprobs(of: zip(sequences, fits).filter(\.1).flatMap(\.0)))
    }
}

extension LogprobSource {
    /// The distribution over the labels of each probe under `policy`, [N][labels]; nil if the probe does not fit into its context.
    ///
    /// A probe fits if it does so with each of its labels. Those that do not are counted as `feedback/too_long`.
    /// - Throws: Any error of the policy.
    public func read(_ probes: [LabelProbe], by policy: any Policy) async throws -> [[Double]?] {
        let sequences = try probes.map { try $0.sequences(for: policy) }
        let fits = await readable(sequences.map(\.longest), by: policy, as: .feedback)
        let asked = zip(sequences, fits).filter(\.1).flatMap(\.0)
        return LabelProbe.distributions(of: sequences, fits, try await logprobs(of: asked, under: policy))
    }

    /// The probability of the first label of each probe, P(yes); nil if the probe cannot be read.
    ///
    /// - Throws: Any error of the policy.
    public func probability(of probes: [LabelProbe], by policy: any Policy) async throws -> [Double?] {
        try await read(probes, by: policy).map { $0?[0] }
    }

    /// The expected score of each scale probe, 0…1; nil if the probe cannot be read.
    ///
    /// - Throws: Any error of the policy.
    public func expectedScore(of probes: [LabelProbe], by policy: any Policy) async throws -> [Double?] {
        try await read(probes, by: policy).map { $0.map(LabelProbe.expectedScore) }
    }
}

extension LabelProbe {
    /// The number of labels of a binary probe, which is also the number of sequences scored to read it.
    public static let labelsOfTwo = 2

    /// A probe for whether a response is correct; its first label is yes.
    public static func isCorrect(_ response: String, to question: Question) -> LabelProbe {
        LabelProbe(
            prompt: FeedbackPrompts.yesNo(prompt: question.prompt, response: response),
            labels: [FeedbackPrompts.yesNoAnswers.yes, FeedbackPrompts.yesNoAnswers.no])
    }

    /// A probe for a response's score; its labels are 0, 10, … 100, in order.
    public static func score(of response: String, to question: Question) -> LabelProbe {
        LabelProbe(
            prompt: FeedbackPrompts.score(prompt: question.prompt, response: response),
            labels: FeedbackPrompts.scoreAnswers
        )
    }

    /// A probe for the better of two responses; its first label picks the first.
    public static func preference(_ first: String, over second: String, for question: Question) -> LabelProbe {
        LabelProbe(
            prompt: FeedbackPrompts.pairwise(prompt: question.prompt, first: first, second: second),
            labels: [FeedbackPrompts.pairwiseAnswers.first, FeedbackPrompts.pairwiseAnswers.second])
    }

    /// A probe for whether the last action of a transcript was good; its first label is good.
    public static func isGoodStep(transcript: String) -> LabelProbe {
        LabelProbe(
            prompt: FeedbackPrompts.step(transcript: transcript),
            labels: [FeedbackPrompts.stepAnswers.good, FeedbackPrompts.stepAnswers.bad])
    }
}

extension LogprobSource {
    /// The probability that the first of two responses is better, averaged over both orders; nil if either order cannot be read.
    ///
    /// - Throws: Any error of the policy.
    public func preference(
        _ pairs: [(question: Question, first: String, second: String)], by policy: any Policy
    ) async throws -> [Double?] {
        let forward = pairs.map { LabelProbe.preference($0.first, over: $0.second, for: $0.question) }
        let backward = pairs.map { LabelProbe.preference($0.second, over: $0.first, for: $0.question) }
        let said = try await probability(of: forward + backward, by: policy)
        return zip(said.prefix(pairs.count), said.suffix(pairs.count)).map { first, second in
            guard let first, let second else { return nil }
            return (first + 1 - second) / 2
        }
    }
}

extension BlindWorkshop {
    /// The score that a judge writes for each scale probe, 0…1; 0 if it does not write a number from 0 to 100.
    ///
    /// The score is nil, and counted as `feedback/too_long`, if the judge's context has no room for probe and score, because a truncated
    /// number would be a different number.
    /// - Parameters:
    ///   - temperature: The judge's sampling temperature.
    ///   - key: The key of the random draws.
    /// - Throws: Any error of the policy.
    public func writtenScore(
        of probes: [LabelProbe], by judge: any Policy, temperature: Float = 1, key: SeedTree
    ) async throws -> [Double?] {
        let requests = try probes.enumerated().map {
            SamplingRequest(prompt: try judge.prompt(for: $1.prompt), count: 1, key: key("probe", $0))
        }
        let fits = await readable(requests.map { $0.prompt.count + Self.longestWrittenScore }, by: judge, as: .feedback)
        let asked = zip(requests, fits).filter(\.1).map(\.0)
        if asked.isEmpty { return fits.map { _ in nil } }
        let options = SamplingOptions(temperature: temperature, maximumTokens: Self.longestWrittenScore)
        var written = try await writtenScores(to: asked, options: options, by: judge)[...]
        return fits.map { isAsked in
            guard isAsked else { return nil }
            guard let text = written.popFirst()?.first.map({ judge.decode($0.tokens) }) else { return 0 }
            return score(in: text) ?? 0
        }
    }

    /// The token limit of a written score: room for three digits, white space and the end, at one token a byte.
    package static var longestWrittenScore: Int { 8 }
}

extension Workshop {
    /// Samples a judge's written scores, which are metered separately from other continuations because they are far shorter.
    func writtenScores(
        to requests: [SamplingRequest], options: SamplingOptions, by judge: any Policy
    ) async throws -> [[Completion]] {
        try Task.checkCancellation()
        defer { meter.charge(.sample) }
        let completions = try await judge.sample(requests, options: options)
        tally.add(Array(completions.joined()), as: \.writtenScores)
        events(
            .progress(
                phase: .sample, done: tally.episodeCount, total: max(tally.episodeCount, budget.episodes), tokens: tally.tokensSampled))
        return completions
    }
}

/// Parses a text that consists of a number from 0 to 100, as a share; nil for any other text.
func score(in text: String) -> Double? {
    let digits = text.withoutOuterSpace
    guard (1...3).contains(digits.utf8.count), digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else { return nil }
    guard let number = Int(digits), number <= 100 else { return nil }
    return Double(number) / 100
}

/// A source of logprobs for reading probes, such as a `Workshop` or a `BlindWorkshop`.
public protocol LogprobSource: Sendable {
    /// The logprobs of given tokens under a policy.
    func logprobs(of sequences: [ScoredSequence], under policy: (any Policy)?) async throws -> [Logprobs<FullVocabulary>]

    /// Counts items of a kind that were skipped for being too long.
    func countTooLong(_ count: Int, as kind: TooLong) async
}

extension Workshop: LogprobSource {}

extension BlindWorkshop: LogprobSource {}

/// A kind of item that is skipped and counted if it exceeds the context of the policy that would read it.
///
/// Only assembled sequences can be too long: sampled ones always fit, and a problem whose prompt does not fit is an error.
public enum TooLong: String, Sendable, Hashable, CaseIterable {
    /// A question to a judge or a prefix to be continued; it gets no answer, and its subject gets no score.
    case feedback
    /// A training sequence, or a group that an objective compares; it is not trained on.
    case lessons

    /// The name of the metric that counts them.
    var metric: String { "\(rawValue)/too_long" }
}

extension LogprobSource {
    /// Whether each item fits into a policy's context, given its length including any output; the others are counted.
    ///
    /// `read`, `writtenScore`, `Workshop.values` and `Workshop.train` use this. Elsewhere an overflow is not merely skipped: a prompt is
    /// refused (`Policy.promptWithRoom(asking:)`), and an episode ends (`InteractionState.after`).
    func readable(_ tokens_N: [Int], by policy: any Policy, as kind: TooLong) async -> [Bool] {
        let fits_N = tokens_N.map { $0 <= policy.contextLength }
        let left = fits_N.count { !$0 }
        if left > 0 { await countTooLong(left, as: kind) }
        return fits_N
    }
}
