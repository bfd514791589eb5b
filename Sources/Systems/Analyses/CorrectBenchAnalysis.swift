import Autodidact

/// Whether a model gains by correcting itself, against its first response and against a vote at equal tokens (arXiv:2510.16062).
///
/// No method sees a reference answer, and all begin with the same first response.
extension CorrectBenchStudy: ModelAnalysis {
    var design: AnalysisDesign { AnalysisDesign(problems: 48, comparesTokens: true) }

    func findings(on bench: AnalysisBench) async throws -> AnalysisFindings {
        let (methods, notes) = Correction.methods(on: bench)
        let (policy, budget) = (SampleCache(bench.policy), try Correction.budget(on: bench))
        func measure(_ solver: any Solver) async throws -> SolverMeasurement {
            bench.announce("measuring '\(solver.name)'")
            return try await bench.evaluator.measure(solver, samples: budget, by: policy, on: bench.problems)
        }
        let direct = try await measure(Direct())
        var measured: [SolverMeasurement] = []
        // The most expensive first, so that the votes of the others are among its plain responses.
        for method in methods.reversed() { measured.insert(try await measure(method), at: 0) }

        let (effect, cost) = (AnalysisTable(section: "correction"), AnalysisTable(section: "at equal tokens"))
        let first_P = direct.solver.share_P
        let overFirst = effect.differences("against one response", measured.map { ($0.solver.name, $0.solver.share_P, first_P) })
        let overVote = cost.differences("against the vote", measured.map { ($0.solver.name, $0.solver.share_P, $0.vote.share_P) })
        var figures = [effect.share(direct.solver.name, "right", of: first_P.compactMap(\.self))]
        for (measurement, difference) in zip(measured, overFirst) {
            let (name, share_P) = (measurement.solver.name, measurement.solver.share_P)
            func shares(ifFirstIs first: Double) -> [Double] { zip(first_P, share_P).compactMap { $0 == first ? $1 : nil } }
            figures += [
                effect.share(name, "right", of: share_P.compactMap(\.self)), difference,
                effect.share(name, "wrong ones fixed", of: shares(ifFirstIs: 0), kind: "with a wrong first response"),
                effect.share(name, "right ones kept", of: shares(ifFirstIs: 1), kind: "with a right first response"),
            ]
        }
        for (measurement, difference) in zip(measured, overVote) {
            let (name, n) = (measurement.solver.name, bench.problems.count)
            figures += [
                cost.count(name, "tokens", mean: measurement.solver.tokens, n: n),
                cost.count(name, "tokens of the vote", mean: measurement.vote.tokens, n: n),
                cost.count(name, "voters", mean: Double(measurement.voters), n: n),
                cost.share(name, "vote right", of: measurement.vote.share_P.compactMap(\.self)), difference,
            ]
        }
        let cut = direct.solutions.count { $0.completion.stopReason == .length && $0.completion.missing == nil }
        let solvesAny = measured.contains { $0.solver.meanShare > 0 || $0.sample.meanShare > 0 }
        return AnalysisFindings(
            figures: figures, conclusion: Correction.advice(overFirst: overFirst, overVote: overVote, solvesAny: solvesAny),
            notes: notes + bench.notes(onCutOff: cut, of: direct.solutions.count))
    }
}

/// The methods of correction that a model and a task allow, and the advice that follows from their figures.
private enum Correction {
    /// The methods, the cheapest first, and notes on those that are left out.
    static func methods(on bench: AnalysisBench) -> (methods: [any Solver], notes: [String]) {
        var (methods, notes): ([any Solver], [String]) = ([AlwaysRevise()], [])
        if bench.policy.capabilities.contains(.logprobs) {
            methods += [CheckAndRevise(.revision), CriticSearch(by: .itself)]
        } else {
            notes.append("the methods in which the model checks itself are left out: it gives no logprobs of given texts")
        }
        if let rules = bench.family.questionCheck {
            methods += [CriticSearch(by: rules), RefineAgainstErrors(by: rules)]
        } else {
            notes.append("the methods with outside feedback are left out: the task has no check that needs only the question")
        }
        if bench.family.responseSpace != .open { notes.append("responses are written freely, not limited to the task's labels or choices") }
        return (methods, notes)
    }

    /// A question's budget, in responses of the greatest length: two of them, a check of each, and reading the first again.
    static func budget(on bench: AnalysisBench) throws -> Int {
        let (policy, response, answers) = (bench.policy, bench.maximumTokens, FeedbackPrompts.yesNoAnswers)
        let question = try bench.problems.map { try policy.prompt(for: LabelProbe.isCorrect("", to: $0.question).prompt).count }.max() ?? 0
        let check = try question + response + policy.turn(saying: answers.yes).count + policy.turn(saying: answers.no).count
        let rereading = try response + policy.followUp(to: FeedbackPrompts.revision, isClosed: false).count
        return (2 * (response + check) + rereading + response - 1) / response
    }

    /// The consequence for the user.
    static func advice(overFirst: [AnalysisFigure], overVote: [AnalysisFigure], solvesAny: Bool) -> String {
        guard overVote.contains(where: { $0.estimate != nil }) else { return "There are too few problems to compare methods; use more." }
        guard solvesAny else {
            return "No response was right, so no method can be told from another; use problems of which it solves some."
        }
        func names(_ figures: [AnalysisFigure]) -> String { figures.map { "'\($0.subject)'" }.joined(separator: ", ") }
        let (winners, helpers, harmful) = (overVote.filter(\.isGain), overFirst.filter(\.isGain), overFirst.filter(\.isLoss))
        let warning = harmful.isEmpty ? "" : " Avoid \(names(harmful)): one response is right more often."
        if !winners.isEmpty { return "Further tokens are better spent on \(names(winners)) than on a vote." + warning }
        let help = helpers.isEmpty ? "" : " One response is improved by \(names(helpers))."
        let leading = overVote.filter { $0.estimate.map { $0.value > 0 } == true }
        let next =
            leading.isEmpty ? "spend further tokens on a vote" : "the lead of \(names(leading)) may be chance, so use more --problems"
        return "No method of correction is shown to beat a vote at equal tokens: \(next)." + help + warning
    }
}

/// A solver that asks for a revision of every first response, without a check, and takes it (arXiv:2310.01798).
private struct AlwaysRevise: Solver {
    let name = "always revise"

    func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var drafts = try means.begin(questions)
        try await means.write(drafts.indices.map { DraftOrder(place: $0) }, to: &drafts)
        let again = try drafts.indices.filter { !drafts[$0].isSettled }.compactMap { place in
            try means.again(at: place, showing: [0], in: drafts) { _ in FeedbackPrompts.revision }
        }
        try await means.write(again, to: &drafts)
        return drafts.map { drafts in
            let best = drafts.bestSolution
            guard drafts.all.count > 1, let last = drafts.all.last, last.completion.missing == nil else { return best }
            return Solution(
                response: last.response, completion: last.completion, confidence: last.certainty, tokens: best.tokens,
                trace: best.trace.dropLast() + [.changed(from: 1, to: 2)])
        }
    }
}
