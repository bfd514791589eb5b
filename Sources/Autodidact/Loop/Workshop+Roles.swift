import Randomness

// Episodes of other policies and of other usages than the run's, such as those of a teacher, a critic or an opponent.
extension Workshop {
    /// Judged episodes of any policy under any usage, on training problems.
    ///
    /// They count in the budget as continuations. They are not stored as episodes of the generation, because their tokens may belong to
    /// another vocabulary and their rewards to another game.
    ///
    /// - Parameters:
    ///   - role: Keys the draws, together with the problem and the number of its earlier visits in this role.
    ///   - player: The policy that acts; the learner if nil.
    ///   - usage: How it meets the problems; in the task's own environments if nil.
    /// - Throws: The errors of `rollouts(on:samplesPerProblem:options:)`.
    public func episodes(
        as role: String, by player: (any Policy)? = nil, usage: PolicyUsage? = nil, on problems: [Problem], samplesPerProblem: Int,
        options: SamplingOptions
    ) async throws -> [[Episode]] {
        try await episodes(
            as: role, by: player, usage: usage, holdsToTask: usage == nil, on: problems, samplesPerProblem: samplesPerProblem,
            options: options)
    }

    /// The same; `holdsToTask` says whether responses are held to the task's response space.
    func episodes(
        as role: String, by player: (any Policy)?, usage: PolicyUsage?, holdsToTask: Bool, on problems: [Problem], samplesPerProblem: Int,
        options: SamplingOptions
    ) async throws -> [[Episode]] {
        for problem in problems { try heldOut.check(problem.question) }
        let origins = problems.map { problem in
            let visit = roleVisits[[role, problem.id], default: 0]
            roleVisits[[role, problem.id]] = visit + 1
            return RolloutOrigin(weightsHash: "", key: seed("role", visit)(named: role)(named: problem.id))
        }
        // Holding responses to a list of labels needs logprobs.
        let isRestricted = holdsToTask && (player ?? learner).capabilities.contains(.logprobs)
        return try await play(
            "sampling as \(role)", by: player ?? learner, usage: usage ?? PolicyUsage(of: family),
            decoding: isRestricted ? Decoding(of: family) : Decoding(), watch: watch(over: problems.count * samplesPerProblem),
            on: problems, origins: origins, count: samplesPerProblem, options: options
        ) { groups in
            try family.verifier.confirm()
            tally.addContinuations(of: groups)
            try tally.count(groups.joined().map(\.verdict))
            tellSampling()
        }
    }

    /// The teacher's verified answers to single-turn training problems, as episodes in the learner's own tokens.
    ///
    /// Wrong, truncated and repeated answers are dropped. The metric `teacher/correct` is the share of right ones.
    /// - Throws: `NoTeacher`, or the errors of `episodes(as:by:usage:on:samplesPerProblem:options:)`.
    public func teacherAnswers(to problems: [Problem], samplesPerProblem: Int, options: SamplingOptions) async throws -> [[Episode]] {
        guard let teacher else { throw NoTeacher() }
        precondition(singleAttempt.card.maximumTurns == 1, "a teacher answers tasks of one turn, and '\(task.slug)' takes several")
        let groups = try await episodes(
            as: "teacher", by: teacher, usage: attempts.map { PolicyUsage(of: $0.base) }, on: problems,
            samplesPerProblem: samplesPerProblem, options: options)
        for episode in groups.joined() where episode.verdict.reward != nil { record("teacher/correct", episode.verdict.isCorrect ? 1 : 0) }
        return try groups.map { group in
            try group.filter { $0.verdict.isCorrect && $0.isComplete }.uniqued(on: \.canonicalResponse).map { right in
                let (question, text) = (right.problem.question, right.canonicalResponse)
                return Episode(
                    problem: right.problem,
                    turns: [.environment(try learner.prompt(asking: question)), try .written(text, to: question, as: learner)],
                    response: text, stopReason: .endOfText, verdict: right.verdict, origin: right.origin)
            }
        }
    }

    /// Gives the generation the run's earlier companions and its teacher.
    package func equip(companions: CompanionShelf, teacher: (any Policy)?) { (self.companions, self.teacher) = (companions, teacher) }
}

/// The error for a recipe that asks a teacher in a run without one.
public struct NoTeacher: Error, Hashable, Sendable, CustomStringConvertible {
    /// The error message.
    public var description: String { "the recipe asks a teacher, and the run has none; name one with --teacher MODEL" }
}
