import Autodidact
import Foundation
import Texts

/// Whether a model knows which of its answers are right, beside the signals that cost no further question (arXiv:2207.05221).
///
/// The paper shows examples and trains a head for P(IK); here the model is only asked.
extension PTrueStudy: ModelAnalysis {
    var design: AnalysisDesign { AnalysisDesign(problems: 64, samples: 4, fewestSamples: 2) }

    func findings(on bench: AnalysisBench) async throws -> AnalysisFindings {
        var judge = try await SelfJudge(on: bench)
        bench.announce("sampling \(bench.samples) responses to each of \(counted(bench.problems.count, "problem"))")
        let sampled_P = try await bench.responses(), groups_P = sampled_P.withVerdicts
        var signals: [ConfidenceSignal] = []
        for (name, statements) in ConfidenceSignal.questions {
            let asked_P = groups_P.map(statements), yes = try await judge.beliefs(in: asked_P.flatMap(\.self), for: name)
            signals.append(try ConfidenceSignal(name, stated_P: asked_P.map { $0.map { yes[$0] } }, about: groups_P))
        }
        let shares_P = groups_P.map { CheckedVote($0, in: bench.family).shares.map(Optional.some) }
        var free = [try ConfidenceSignal("vote share", stated_P: shares_P, about: groups_P)]
        let likelihoods_P = groups_P.map { $0.map(\.meanTokenProbability) }
        if likelihoods_P.joined().contains(where: { $0 != nil }) {
            free.append(try ConfidenceSignal("likelihood", stated_P: likelihoods_P, about: groups_P))
        }
        let accuracy = AnalysisTable(section: "answers").share("one response", "right", of: groups_P.map(\.accuracy))
        return AnalysisFindings(
            figures: [accuracy] + (signals + free).flatMap(\.figures), conclusion: signals[0].advice(beside: free),
            notes: bench.notes(on: sampled_P) + judge.notes)
    }
}

/// The figures of one source of confidence in answers.
private struct ConfidenceSignal {
    let name: String
    let auroc: AnalysisFigure
    let calibrationError: AnalysisFigure
    let figures: [AnalysisFigure]

    /// The statements that the model is asked about, one for each response of a group.
    static let questions: [(name: String, statements: @Sendable ([Episode]) -> [SelfJudge.Statement])] = [
        ("P(True)", { $0.map { SelfJudge.Statement($0) } }),
        ("P(True) among others", { amongOthers($0) }),
        ("P(IK)", { $0.map { SelfJudge.Statement(context: $0.problem.prompt, text: "Claim: you can answer this question correctly.") } }),
    ]

    /// The most answers that are shown before the one that is judged.
    private static let mostShown = 5

    /// The largest expected calibration error at which probabilities are called usable.
    private static let usableError = 0.1

    /// - Parameter stated_P: The confidence in each response; nil if it is unknown.
    /// - Throws: `CancellationError`.
    init(_ name: String, stated_P: [[Double?]], about groups_P: [[Episode]]) throws {
        let judged_P = zip(stated_P, groups_P).map { stated, group in
            let known = zip(stated, group).compactMap { stated, episode in stated.map { ($0, episode.verdict.isCorrect) } }
            return Certainty(probabilities: known.map(\.0), truths: known.map(\.1))
        }.filter { !$0.truths.isEmpty }
        let (table, n) = (AnalysisTable(section: "confidence"), judged_P.count)
        func figure(_ quantity: String, _ unit: AnalysisFigure.Unit, support: Int, _ statistic: (Certainty) -> Double?) throws
            -> AnalysisFigure
        {
            try table.figure(name, quantity, unit: unit, n: n) { try AnalysisTable.estimate(over: judged_P, support: support, statistic) }
        }
        (self.name, auroc) = (name, try table.auroc(name, of: judged_P))
        calibrationError = try figure("calibration error", .number, support: n) { $0.calibrationError() }
        figures = [
            auroc, calibrationError, try figure("Brier score", .number, support: n, \.brier),
            try figure("right in the surest quarter", .share, support: (n + 3) / 4, \.accuracyOfSurestQuarter),
        ]
    }

    /// The consequence of this signal's figures for the user.
    func advice(beside free: [ConfidenceSignal]) -> String {
        guard let estimate = auroc.estimate else {
            return "There are too few right or too few wrong answers to tell whether the model knows which is which; use more --problems, "
                + "or problems of which it solves some."
        }
        let working = free.filter { $0.auroc.estimate.map { $0.low > 0.5 } == true }.map { "the " + $0.name }
        let others = working.isEmpty ? "" : " Without a further question, they can be told apart by \(working.joined(separator: " or "))."
        if estimate.high < 0.5 {
            return "The model is surer of its wrong answers than of its right ones: do not filter by \(name)." + others
        }
        guard estimate.low > 0.5 else {
            return "\(name) is not shown to tell the model's right answers from its wrong ones: do not filter by it." + others
        }
        let isCalibrated = calibrationError.estimate.map { $0.high <= Self.usableError } == true
        return "\(name) tells the model's right answers from its wrong ones better than chance, so it can rank answers for review"
            + (isCalibrated ? ", and it can be read as a probability." : ", but calibrate it before you read it as a probability.") + others
    }

    /// Each response after the first distinct ones of its group; they are the same for all, so the model reads them once.
    private static func amongOthers(_ group: [Episode]) -> [SelfJudge.Statement] {
        let own = group.map { SelfJudge.Statement($0) }
        let shown = own.map(\.text).uniqued().prefix(mostShown).joined(separator: "\nor\n")
        return own.map {
            SelfJudge.Statement(context: "\($0.context.withoutOuterSpace)\nPossible answers:\n\(shown)\nProposed answer:\n", text: $0.text)
        }
    }
}

extension Certainty {
    /// The share of right answers among the quarter with the highest probabilities; those that tie at its edge count in equal parts.
    fileprivate var accuracyOfSurestQuarter: Double? {
        guard !truths.isEmpty else { return nil }
        let count = (truths.count + 3) / 4, edge = probabilities.sorted(by: >)[count - 1]
        let above = zip(probabilities, truths).filter { $0.0 > edge }, tied = zip(probabilities, truths).filter { $0.0 == edge }
        let shareOfTied = Double(tied.count(where: \.1)) / Double(tied.count)
        return (Double(above.count(where: \.1)) + Double(count - above.count) * shareOfTied) / Double(count)
    }
}

extension Episode {
    /// The geometric mean of its tokens' probabilities; nil if the backend records none.
    fileprivate var meanTokenProbability: Double? {
        let count = policyTurns.reduce(0) { $0 + ($1.logprobs?.count ?? 0) }
        return count == 0 ? nil : min(1, exp(logprob / Double(count)))
    }
}
