import Autodidact
import Texts

/// One of the attempts into which the mark `Retraction.attempt` divides a single response.
struct WrittenAttempt: Sendable, Hashable {
    /// The model's decision after an attempt.
    enum Decision: Sendable, Hashable {
        case accepted, rejected
        /// The response was cut off before one.
        case missing
    }

    /// The range of its tokens in the response.
    let solution: Range<Int>
    /// The range of the tokens that state the decision: the line of the mark, or the end of the turn.
    let ending: Range<Int>
    let decision: Decision

    /// The attempts of an episode of one turn, in order; there is at least one.
    static func all(in episode: Episode, by policy: any Policy) -> [WrittenAttempt] {
        let tokens = episode.attempt.completion, isEnded = episode.stopReason == .endOfText
        let end = tokens.count - (isEnded && !tokens.isEmpty && policy.decode(tokens.suffix(1)).isEmpty ? 1 : 0)
        var (attempts, start) = ([WrittenAttempt](), 0)
        if Retraction.marks(in: policy.decode(tokens)).contains(.attempt) {
            for line in StepSegmenter.line(maximumTokens: .max).steps(of: Array(tokens[..<end]), decode: policy.decode)
            where Retraction.marks(in: policy.decode(Array(tokens[line]))).contains(.attempt) {
                // The line break before the mark is the first token in which a rejection differs from the end of the turn.
                let hasBreak = line.lowerBound > start && policy.decode([tokens[line.lowerBound - 1]]).withoutOuterSpace.isEmpty
                let cut = line.lowerBound - (hasBreak ? 1 : 0)
                attempts.append(WrittenAttempt(solution: start..<cut, ending: cut..<line.upperBound, decision: .rejected))
                start = line.upperBound
            }
        }
        return attempts + [WrittenAttempt(solution: start..<end, ending: end..<tokens.count, decision: isEnded ? .accepted : .missing)]
    }
}

/// A response with its attempts, each judged by itself.
struct RestartedResponse: Sendable {
    let episode: Episode
    let attempts: [WrittenAttempt]
    /// The text of each attempt.
    let texts: [String]
    /// The verdict on each attempt.
    let verdicts: [Verdict]

    /// The responses of each group that have a verdict on every attempt.
    ///
    /// - Parameter judge: Judges the attempts that were taken back; the last one has the episode's verdict.
    static func groups(
        of groups_P: [[Episode]], by policy: any Policy, judge: ([(problem: Problem, text: String)]) async throws -> [Verdict]
    ) async rethrows -> [[RestartedResponse]] {
        let divided_P = groups_P.map { group in
            group.filter { $0.verdict.reward != nil }.map { episode in
                let attempts = WrittenAttempt.all(in: episode, by: policy), tokens = episode.attempt.completion
                let earlier = attempts.dropLast().map {
                    ReasoningHabit.withoutChecks(policy.response(in: Array(tokens[$0.solution]), to: episode.problem.question))
                }
                return (episode: episode, attempts: attempts, earlier: earlier)
            }
        }
        var verdicts = try await judge(divided_P.joined().flatMap { one in one.earlier.map { (one.episode.problem, $0) } })[...]
        return divided_P.map { group in
            group.compactMap { episode, attempts, earlier in
                defer { verdicts = verdicts.dropFirst(earlier.count) }
                let own = verdicts.prefix(earlier.count) + [episode.verdict]
                guard own.allSatisfy({ $0.reward != nil }) else { return nil }
                return RestartedResponse(episode: episode, attempts: attempts, texts: earlier + [episode.response], verdicts: Array(own))
            }
        }
    }

    /// The figures of the response, each 0 or 1, by their names.
    var figures: [String: Double] {
        let (first, last) = (verdicts[0].isCorrect, episode.verdict.isCorrect)
        return ["first": first, "restarted": attempts.count > 1, "fixed": !first && last, "broken": first && !last]
            .mapValues { $0 ? 1 : 0 }
    }

    /// The explanations of `figures` as generations record them.
    static let metrics = [
        MetricCard("restarts/first", "share", "sampled responses whose first attempt is right"),
        MetricCard(
            "restarts/restarted", "share", "sampled responses that take back an attempt",
            healthy: "restarts about as frequent as wrong first attempts", remedy: "more `recipe.epochs`"),
        MetricCard(
            "restarts/fixed", "share", "sampled responses that begin wrong and end right", healthy: "fixed above broken",
            remedy: "the model cannot tell its errors: take a vote"),
        MetricCard("restarts/broken", "share", "sampled responses that begin right and end wrong"),
    ]
}

extension Workshop {
    /// Judges each attempt of responses, and records the figures `restarts/`.
    nonisolated func restarts(in groups_P: [[Episode]]) async throws -> [[RestartedResponse]] {
        let responses_P = try await RestartedResponse.groups(of: groups_P, by: policy) { try await verdicts(on: $0) }
        for response in responses_P.joined() {
            for (name, value) in response.figures { await record("restarts/" + name, value) }
        }
        return responses_P
    }
}
