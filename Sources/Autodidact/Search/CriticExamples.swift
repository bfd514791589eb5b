public import Randomness
import Synchronization

/// A builder of training examples for search critics: whole responses for an outcome critic, and prefixes for a value critic.
///
/// A value critic that is trained on the yes or no outcome of each prefix's rollout learns the share of correct answers after that prefix:
/// a Monte Carlo return (AlphaLLM, arXiv:2404.12253). Unscorable episodes are skipped.
public struct CriticExamples: Sendable {
    private let policy: any Policy

    /// Creates a builder that encodes examples for a policy.
    public init(for policy: any Policy) {
        self.policy = policy
    }

    /// Equally many distinct right and wrong responses for each problem, at most `perProblem` of either, drawn by `key`.
    ///
    /// A problem's difficulty then carries no information about the label. A critic trained on all rollouts learns to separate hard
    /// problems from easy ones, and prefers responses that make a problem look easy: within one problem it may rank worse than chance.
    public static func contrasts(in groups: [[Episode]], perProblem: Int, key: SeedTree) -> [Episode] {
        groups.flatMap { group -> [Episode] in
            let (right, wrong) = (different(group, areCorrect: true, key: key), different(group, areCorrect: false, key: key))
            let count = min(perProblem, right.count, wrong.count)
            return Array(right.prefix(count) + wrong.prefix(count))
        }
    }

    /// The distinct responses with one verdict, in an order determined by the key.
    private static func different(_ group: [Episode], areCorrect: Bool, key: SeedTree) -> [Episode] {
        group.filter { $0.verdict.reward != nil && $0.verdict.isCorrect == areCorrect }.uniqued(on: \.canonicalResponse)
            .map { (order: key(named: $0.problem.id)(named: $0.canonicalResponse).key, episode: $0) }
            .sorted { ($0.order, $0.episode.canonicalResponse) < ($1.order, $1.episode.canonicalResponse) }
            .map(\.episode)
    }

    /// One example for each whole response, labelled by whether it is right.
    ///
    /// - Throws: The policy's error in encoding a text.
    public func outcomes(of episodes: [Episode]) throws -> [TrainingExample] {
        try judged(episodes).map { episode, label in try example(episode.response, label, of: episode) }
    }

    /// One example for each prefix of a response that is empty or ends with a step, labelled by whether it led to a right answer.
    ///
    /// - Throws: The policy's error in encoding a text.
    public func values(of episodes: [Episode], steps segmenter: StepSegmenter) throws -> [TrainingExample] {
        try judged(episodes).flatMap { episode, label in
            let beginnings = [""] + ResponsePrefix.all(of: episode, by: segmenter, decode: policy.decode).map(\.text)
            return try beginnings.map { try example($0, label, of: episode) }
        }
    }

    /// Examples that train a value critic to predict the known values, 0…1, of response prefixes.
    ///
    /// - Throws: The policy's error in encoding a text.
    public func values(of known: [(beginning: String, question: Question, value: Double)]) throws -> [TrainingExample] {
        try known.flatMap { beginning, question, value in
            try LabelProbe.isCorrect(beginning, leadingTo: question).trainingExamples(probability: value, about: question, for: policy)
        }
    }

    /// Examples for `Ranking`, one group for each pair, which make yes more likely after the right response than after the wrong one.
    ///
    /// - Throws: The policy's error in encoding a text.
    public func rankings(of pairs: [(right: Episode, wrong: Episode)]) throws -> [TrainingExample] {
        try pairs.enumerated().flatMap { group, pair in
            try [(pair.right, Float(1)), (pair.wrong, -1)].map { episode, reward in
                var example = try example(episode.response, 0, of: episode)
                (example.sequence.group, example.sequence.reward) = (group, reward)
                return example
            }
        }
    }

    private func judged(_ episodes: [Episode]) -> [(episode: Episode, label: Int)] {
        episodes.filter { $0.verdict.reward != nil }.map { ($0, $0.verdict.isCorrect ? 0 : 1) }
    }

    private func example(_ text: String, _ label: Int, of episode: Episode) throws -> TrainingExample {
        let question = episode.problem.question
        return try LabelProbe.isCorrect(text, leadingTo: question).trainingExample(label, about: question, for: policy)
    }
}

/// An outcome critic's predictions for whole responses with their verdicts, by problem; unreadable responses are omitted.
public struct CriticReading: Sendable {
    /// P(yes) of each response, with the truth.
    private let words_P: [[(probability: Double, isCorrect: Bool)]]

    fileprivate init(_ words_P: [[(probability: Double, isCorrect: Bool)]]) {
        self.words_P = words_P
    }

    /// The calibration over all responses.
    public var certainty: Certainty {
        let words = words_P.flatMap { $0 }
        return Certainty(probabilities: words.map(\.probability), truths: words.map(\.isCorrect))
    }

    /// The probability that the critic prefers a right response to a wrong one of the same problem; nil without such a pair.
    ///
    /// This is the ability that a search needs; `Certainty.auroc` also rewards recognising hard problems.
    public var pairAccuracy: Double? {
        var (won, pairs) = (0.0, 0.0)
        for words in words_P {
            let truths = words.map(\.isCorrect)
            guard let area = areaUnderROC(words.map(\.probability), truths: truths) else { continue }
            let own = Double(truths.count { $0 } * truths.count { !$0 })
            won += area * own
            pairs += own
        }
        return pairs == 0 ? nil : won / pairs
    }

    /// The best-of-n accuracy: the share of problems whose top response by the critic, the first on ties, is right; nil if it read none.
    public var pickAccuracy: Double? {
        let picks = words_P.compactMap { words in words.max { $0.probability < $1.probability } }
        return picks.isEmpty ? nil : Double(picks.count { $0.isCorrect }) / Double(picks.count)
    }
}

extension LogprobSource {
    /// An outcome critic's predictions for the judged episodes of each problem; pass episodes that it was not trained on.
    ///
    /// - Throws: Any error of the critic.
    public func reading(of critic: any Policy, on groups_P: [[Episode]]) async throws -> CriticReading {
        let judged_P = groups_P.map { $0.filter { $0.verdict.reward != nil } }
        let probes = judged_P.joined().map { LabelProbe.isCorrect($0.response, leadingTo: $0.problem.question) }
        var said = try await probability(of: probes, by: critic)[...]
        return CriticReading(
            judged_P.map { group in
                defer { said = said.dropFirst(group.count) }
                return zip(group, said).compactMap { episode, said in said.map { (probability: $0, isCorrect: episode.verdict.isCorrect) } }
            })
    }
}

/// A caching reader of a critic's P(yes), which scores each text once because small policies often repeat themselves.
///
/// The cache belongs to this reader, and assumes that the critic is not trained meanwhile; nil marks a text that is too long.
final class CriticReader: Sendable {
    private let critic: any Policy
    private let source: any ContinuationSource
    private let known = Mutex<[String: Double?]>([:])

    init(_ critic: any Policy, source: any ContinuationSource) {
        self.critic = critic
        self.source = source
    }

    /// The probability that each state leads to, or is, a right answer; a text's tokens are charged to the first state that has it.
    ///
    /// A text that does not fit into the critic's context has no probability and costs nothing.
    func read(_ states: [TextState]) async throws -> [(probability: Double?, tokens: Int)] {
        let probes = states.map { LabelProbe.isCorrect($0.response, leadingTo: $0.question) }
        var asked: Set<String> = []
        let isFresh = probes.map { probe in
            known.withLock { !$0.keys.contains(probe.prompt) } && asked.insert(probe.prompt).inserted
        }
        let fresh = zip(probes, isFresh).filter(\.1).map(\.0)
        let said = try await source.probability(of: fresh, by: critic)
        known.withLock { known in
            for (probe, probability) in zip(fresh, said) { known.updateValue(probability, forKey: probe.prompt) }
        }
        return try zip(probes, isFresh).map { probe, isFresh in
            let probability = known.withLock { $0[probe.prompt] ?? nil }
            let isPaid = isFresh && probability != nil
            return (probability, isPaid ? try probe.sequences(for: critic).reduce(0) { $0 + $1.tokenCount } : 0)
        }
    }
}

extension LabelProbe {
    /// A probe for whether a response or a prefix is correct; trailing line breaks are dropped, because the prompt adds its own.
    package static func isCorrect(_ beginning: String, leadingTo question: Question) -> LabelProbe {
        var text = beginning[...]
        while let last = text.last, last.isNewline { text.removeLast() }
        return isCorrect(String(text), to: question)
    }
}
