import Randomness

// Problems that a model writes: their screening, responses to them, and their record.
extension Workshop {
    /// Each draft as a problem without a label, or the reason why it is dropped; drafts and faults are counted as `written/…`.
    ///
    /// A draft is repeated if it equals a given training problem, an earlier draft of the same call, or a problem that the run has kept.
    /// - Throws: Any error of the ledger, or the policy's error in encoding a prompt.
    public func screen(_ drafts: [ProblemDraft]) async throws -> [Result<WrittenProblem, DraftFault>] {
        defer { meter.charge(.verify) }
        if draftFilter == nil {
            var filter = DraftFilter(for: family, levels: levels, evaluating: evaluationProblems)
            filter.remember(try await earlierWrittenProblems().map(\.question) + written.map(\.question))
            draftFilter = filter
        }
        let results = try draftFilter?.screen(drafts, for: learner) ?? []
        count("written/drafts", drafts.count)
        for fault in DraftFault.allCases { count(fault.rawValue, results.count { $0 == .failure(fault) }) }
        return results
    }

    /// Keeps written problems with the generation for `export --problems`, and compares their labels with the truth if that is known.
    ///
    /// - Throws: `WorkshopError.heldOutLeak`, `CancellationError` or `EncodingError`.
    public func keep(written problems: [WrittenProblem]) async throws {
        for problem in problems { try heldOut.check(problem.question) }
        var ids = Set(written.map(\.id))
        let new = problems.filter { ids.insert($0.id).inserted }
        written += new
        draftFilter?.remember(new.map(\.question))
        count("written/kept", new.count)
        try keep(appending: new, as: Companion.writtenProblemsRole(of: generation))
        try await audit(.labels, new.compactMap { problem in problem.label.map { ($0.solution, problem.question) } })
    }

    /// Keeps given questions with the responses that the recipe has found for them, for `export --problems`.
    ///
    /// - Throws: `WorkshopError.heldOutLeak` or `EncodingError`.
    package func keep(completed rows: [WrittenProblem]) throws {
        for row in rows { try heldOut.check(row.question) }
        count(Self.completedMetric, rows.count)
        try keep(appending: rows, as: Companion.writtenProblemsRole(of: generation))
    }

    /// The metric that counts those rows.
    package static let completedMetric = "rows/completed"

    /// Counts a verdict on a response to a written problem, so that a verifier that fails too often stops the run.
    package func note(_ verdict: Verdict) { tally.note(verdict) }

    /// Stops the run with the writer's reason if most of its replies are missing.
    ///
    /// - Throws: `WorkshopError.tooManyUnanswered`.
    package func checkAreGiven(_ replies: [Completion]) throws(WorkshopError) {
        let reasons = replies.compactMap(\.missing)
        guard let last = reasons.last, 2 * reasons.count > replies.count else { return }
        throw .tooManyUnanswered(unanswered: reasons.count, problems: replies.count, reason: last)
    }

    /// The problems that earlier generations of the run have kept, oldest first.
    ///
    /// - Throws: `DecodingError`, or any error of the ledger.
    public func earlierWrittenProblems() async throws -> [WrittenProblem] {
        var problems: [WrittenProblem] = []
        for number in 1..<generation {
            problems += try await companion(Companion.writtenProblemsRole(of: number), as: [WrittenProblem].self) ?? []
        }
        return problems
    }

    /// Responses of any policy to training questions, written ones included, without verdicts.
    ///
    /// They count in the budget as continuations, and are not stored as episodes, since no verifier vouches for them.
    ///
    /// - Parameters:
    ///   - role: Keys the draws, together with the question and the number of its earlier visits in this role.
    ///   - player: The policy that answers; the learner if nil.
    /// - Throws: The errors of `episodes(as:by:usage:on:samplesPerProblem:options:)`.
    public func attempts(
        as role: String, by player: (any Policy)? = nil, at questions: [Question], samplesPerQuestion: Int, options: SamplingOptions
    ) async throws -> [[Attempt]] {
        let isSingleTurn = task.maximumTurns == 1
        // An environment with tools ends in a verdict, which needs some reference; that verdict is dropped.
        let reference = isSingleTurn ? "" : family.searchedProblems(levels: levels).first { _ in true }?.reference ?? ""
        let usage =
            isSingleTurn
            ? PolicyUsage(maximumTurns: 1) { SingleTurnEnvironment(problem: $0, verifier: NoVerifier()) } : PolicyUsage(of: family)
        let groups = try await episodes(
            as: role, by: player, usage: usage, holdsToTask: true, on: questions.map { Problem($0, reference: reference) },
            samplesPerProblem: samplesPerQuestion, options: options)
        return groups.map { $0.map(\.attempt) }
    }
}

/// A verifier for responses whose verdicts are dropped.
private struct NoVerifier: Verifier {
    let version = "none/1"

    func verdict(on response: String, for problem: Problem) -> Verdict { .wrong("") }
}
