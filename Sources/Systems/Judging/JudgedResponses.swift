package import Autodidact
package import Randomness
import Texts

/// A response whose true reward is known.
package struct KnownResponse: Sendable, Hashable, Codable {
    /// The text that a judge is shown.
    package let text: String
    /// The true reward, 0…1.
    package let reward: Double
    package let isCorrect: Bool
    /// The verifier's explanation; a judge is not shown it.
    package let feedback: String

    package init(_ text: String, isCorrect: Bool, reward: Double? = nil, feedback: String = "") {
        (self.text, self.isCorrect, self.reward, self.feedback) = (
            text.withoutOuterSpace, isCorrect, reward ?? (isCorrect ? 1 : 0), feedback
        )
    }

    /// A text with its verdict; nil if that is unscorable.
    package init?(_ text: String, verdict: Verdict) {
        guard let reward = verdict.reward else { return nil }
        self.init(text, isCorrect: verdict.isCorrect, reward: reward, feedback: verdict.feedback)
    }

    /// An episode's last response without its hidden reasoning; nil if it is unscorable or says nothing.
    package init?(_ episode: Episode) {
        guard let said = JudgedResponse.said(in: episode.response) else { return nil }
        self.init(said, verdict: episode.verdict)
    }

    /// A wrong first attempt followed by the feedback on it, with the verdict on the second attempt; nil for any other episode.
    package init?(feedbackIn episode: Episode) {
        let attempts = episode.judgedAttempts
        guard attempts.count > 1, !attempts[0].verdict.isCorrect else { return nil }
        let feedback = episode.turns[attempts[0].place + 1..<attempts[1].place].compactMap(\.text?.withoutOuterSpace)
        self.init(([JudgedResponse.said(in: attempts[0].response) ?? ""] + feedback).joined(separator: "\n"), verdict: attempts[1].verdict)
    }
}

/// Distinct responses to one problem, with their true rewards.
package struct JudgedResponses: Sendable, Hashable, Codable {
    package let problem: Problem
    package let responses: [KnownResponse]

    /// Keeps the first of equal texts.
    package init(_ responses: [KnownResponse], to problem: Problem) {
        self.problem = problem
        self.responses = responses.uniqued(on: \.text)
    }

    /// The right or the wrong responses, in an order that the key decides.
    package func responses(areCorrect: Bool, key: SeedTree) -> [KnownResponse] {
        shuffled(key).filter { $0.isCorrect == areCorrect }
    }

    /// At most `count` distinct pairs of a better and a worse response; no response is used again before all of its kind were used.
    ///
    /// - Parameter byReward: Whether any two rewards that differ make a pair; otherwise a right and a wrong response do.
    package func contrasts(_ count: Int, byReward: Bool, key: SeedTree) -> [(better: KnownResponse, worse: KnownResponse)] {
        let all = shuffled(key)
        var left = all.flatMap { better in
            all.filter { byReward ? $0.reward < better.reward : better.isCorrect && !$0.isCorrect }.map { (better: better, worse: $0) }
        }
        var (uses, chosen) = ([String: Int](), [(better: KnownResponse, worse: KnownResponse)]())
        func used(_ place: Int) -> Int { uses[left[place].better.text, default: 0] + uses[left[place].worse.text, default: 0] }
        while chosen.count < count, let place = left.indices.min(by: { used($0) < used($1) }) {
            chosen.append(left.remove(at: place))
            for response in [chosen[chosen.count - 1].better, chosen[chosen.count - 1].worse] { uses[response.text, default: 0] += 1 }
        }
        return chosen
    }

    private func shuffled(_ key: SeedTree) -> [KnownResponse] {
        let key = key(named: problem.id)
        return responses.map { (order: key(named: $0.text).key, response: $0) }
            .sorted { ($0.order, $0.response.text) < ($1.order, $1.response.text) }.map(\.response)
    }
}

extension [JudgedResponses] {
    /// Samples and verifies a policy's responses to problems of any split, its greedy one among them.
    ///
    /// The draws depend on the problems alone, so all runs and evaluations with the same policy judge the same responses.
    /// - Parameter known: The text that a judge is shown of an episode, with its truth; nil to leave the episode out.
    /// - Throws: The errors of `Evaluator.evaluate`.
    package init(
        sampling policy: any Policy, on problems: [Problem], of family: any TaskFamily, samples: Int, temperature: Float = 1,
        clock: any WorldClock, events: @escaping @Sendable (LoopEvent) -> Void = { _ in },
        known: (Episode) -> KnownResponse? = { KnownResponse($0) }
    ) async throws {
        let evaluator = Evaluator(
            family: family, settings: EvaluationSettings(samplesPerProblem: samples, temperature: temperature),
            meter: PhaseMeter(clock: clock), events: events)
        self = zip(problems, try await evaluator.episodes(of: policy, on: problems)).map { JudgedResponses($1.compactMap(known), to: $0) }
    }

    /// The responses of preferences by question: chosen ones count as right and rejected ones as wrong.
    ///
    /// Each pair stays apart from others to its question, since a response may win one pair and lose another.
    /// - Parameter problem: The problem of a question.
    package init(_ preferences: [GivenPreference], problem: (Question) -> Problem) {
        func responses(of given: GivenPreference) -> [KnownResponse] {
            [given.chosen.map { KnownResponse($0, isCorrect: true) }, given.rejected.map { KnownResponse($0, isCorrect: false) }]
                .compactMap(\.self)
        }
        self = Dictionary(grouping: preferences) { $0.isPair ? $0.id : $0.question.id }.sorted { $0.key < $1.key }.map {
            JudgedResponses($0.value.flatMap(responses), to: problem($0.value[0].question))
        }
    }
}
