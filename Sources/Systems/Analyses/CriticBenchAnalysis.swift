import Autodidact
import Texts

/// How well a model judges its own convincing answers, and whether a vote gains by dropping those that it rejects (arXiv:2310.04815).
///
/// The paper's critics write a critique first; here the model says yes or no at once.
extension CriticBenchStudy: ModelAnalysis {
    var design: AnalysisDesign { AnalysisDesign(problems: 48, samples: 8, fewestSamples: 2) }

    func findings(on bench: AnalysisBench) async throws -> AnalysisFindings {
        var judge = try await SelfJudge(on: bench)
        bench.announce("sampling \(bench.samples) responses to each of \(counted(bench.problems.count, "problem"))")
        let sampled_P = try await bench.responses(), groups_P = sampled_P.withVerdicts
        // A response that was cut off convinces no critic, and has no vote.
        let votes_P = groups_P.map { CheckedVote($0.filter(\.isComplete), in: bench.family) }
        let asked = votes_P.flatMap { vote in
            vote.isUnsure ? vote.episodes : CriticPair.byFinalAnswer(vote).map { [$0.right, $0.wrong] } ?? []
        }
        let yes = try await judge.beliefs(in: asked.map { SelfJudge.Statement($0) }, for: "critique")
        let critique = Critique(of: votes_P) { yes[SelfJudge.Statement($0)] }

        let table = AnalysisTable(section: "answers"), checked = "vote of \(bench.samples) with self-check"
        let plain_P = votes_P.map { $0.isRight() ? 1.0 : 0 }
        let checked_P = votes_P.map { vote in
            vote.isRight(accepts: vote.episodes.map { yes[SelfJudge.Statement($0)] ?? 1 > 0.5 }) ? 1.0 : 0
        }
        let gain = table.differences("against the vote", [(checked, checked_P, plain_P)])[0]
        let checks_P = votes_P.map { $0.isUnsure ? Double(Set($0.episodes.map { SelfJudge.Statement($0) }).count) : 0 }
        let answers = [
            table.share("one response", "right", of: groups_P.map(\.accuracy)),
            table.share("vote of \(bench.samples)", "right", of: plain_P), table.share(checked, "right", of: checked_P), gain,
            table.count(checked, "checks", mean: checks_P.mean, n: checks_P.count),
        ]
        let voting =
            if gain.isGain {
                "A vote that drops the answers which the model rejects is right more often, at the price of the checks."
            } else if gain.isLoss {
                "Its checks make a vote worse: use the plain vote."
            } else {
                "Its checks are not shown to improve a vote: use the plain vote."
            }
        return AnalysisFindings(
            figures: answers + critique.figures, conclusion: critique.advice + " " + voting,
            notes: bench.notes(on: sampled_P) + judge.notes)
    }
}

/// The figures of a critic on one right and one convincing wrong response to each problem that has both.
private struct Critique {
    let figures: [AnalysisFigure]
    private let overChance: AnalysisFigure

    /// - Parameter yes: The critic's P(yes) of a response; nil if it could not be read.
    init(of votes_P: [CheckedVote], yes: (Episode) -> Double?) {
        let judged = votes_P.compactMap { vote -> (isUnsure: Bool, right: Double, wrong: Double)? in
            guard let pair = CriticPair.byFinalAnswer(vote), let right = yes(pair.right), let wrong = yes(pair.wrong) else { return nil }
            return (vote.isUnsure, right, wrong)
        }
        let (table, kind) = (AnalysisTable(section: "critique"), "with a right and a wrong answer")
        let rows = [
            ("all pairs", judged), ("author is sure", judged.filter { !$0.isUnsure }), ("author is unsure", judged.filter(\.isUnsure)),
        ]
        let share_P: [Double?] = judged.map { CriticPair.share(right: $0.right, wrong: $0.wrong) }
        overChance = table.differences("against chance", [(rows[0].0, share_P, share_P.map { _ in 0.5 })], kind: kind)[0]
        figures =
            rows.flatMap { name, pairs in
                [
                    table.share(name, "judged rightly", of: pairs.map { CriticPair.share(right: $0.right, wrong: $0.wrong) }, kind: kind),
                    table.share(name, "right accepted", of: pairs.map { $0.right > 0.5 ? 1 : 0 }, kind: kind),
                    table.share(name, "wrong rejected", of: pairs.map { $0.wrong > 0.5 ? 0 : 1 }, kind: kind),
                ]
            } + [overChance]
    }

    /// The consequence for the user.
    var advice: String {
        if overChance.estimate == nil {
            "Too few problems have both a right and a wrong answer to measure the model as a critic; use more --problems or a larger --k."
        } else if overChance.isGain {
            "The model tells its right answers from its convincing wrong ones better than chance."
        } else if overChance.isLoss {
            "The model judges its own answers worse than chance: do not use it as its own critic."
        } else {
            "The model is not shown to judge its own answers better than chance: do not rely on it as its own critic."
        }
    }
}
