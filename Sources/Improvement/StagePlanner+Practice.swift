// The stages of a model that has to find its own way to the answers.

import Autodidact
import Composition
import Reports
import Systems

extension StagePlanner {
    /// The share of the time in which bare results are tried.
    private static let trialShare = 0.05

    /// Whether the next stage tries if learning bare results beats the model's own reasoning.
    func triesResults(after stages: Stages) -> Bool { isScreened && given > 0 && stages.isEmpty }

    /// The next stage, with its share of the time that is left.
    ///
    /// Bare results are learned briefly, and with all the time if that clearly gains. Then the methods of practice follow, each until the
    /// gate refuses it. GRPO comes last, since it has made greedy responses loop (docs/background/measuring-practice.md).
    func screenedCandidate(after stages: Stages, seconds: Double) -> Candidate? {
        if triesResults(after: stages) { return (fineTuning(), Self.trialShare) }
        if given > 0 && stages.count == 1 && stages[0].isPromoted { return (fineTuning(), 1) }
        let share = roundShare(of: seconds)
        var plans = [pairs(seconds: share * seconds), reinforcement()]
        for index in plans.indices { plans[index].settings["recipe.learningRate"] = practiceRate }
        if usesPseudoLabels {
            plans.insert(pseudoLabels(seconds: share * seconds), at: 1)
            plans[1].settings["recipe.replayedPerStep"] = "0"
        }
        for index in plans.indices { plans[index].settings.merge(shortcuts) { $1 } }
        let refused: [String] = stages.filter { !$0.isPromoted }.map(\.recipe)
        return plans.first { !refused.contains($0.recipe) }.map { ($0, share) }
    }

    /// Whether no training row has an answer or a check, so that only votes can teach.
    var hasOnlyQuestions: Bool { given + unsolved == 0 && usesPseudoLabels }

    /// The next round of votes, until the gate refuses one.
    func votingCandidate(after stages: Stages, seconds: Double) -> Candidate? {
        let share = roundShare(of: seconds)
        var plan = pseudoLabels(seconds: share * seconds)
        if isScreened {
            plan.settings["recipe.learningRate"] = practiceRate
            plan.settings.merge(shortcuts) { $1 }
        }
        return stages.allSatisfy(\.isPromoted) ? (plan, share) : nil
    }

    /// The rate that was measured on Granite, but no more than that of GRPO on SmolLM2-135M.
    private var practiceRate: String { rate(min(0.3, 1e-4 / defaults.rate)) }

    /// The settings that speed up a round of practice (docs/developers/engine.md).
    private var shortcuts: [String: String] {
        // A vocabulary screen cannot be combined with weights in 8 bits.
        guard mayApproximate, overrides["training.screensVocabulary"] != "true" else { return [:] }
        return ["training.vocabularyTolerance": "0.01", "training.quantized": "true"]
    }

    private func pairs(seconds: Double) -> StagePlan {
        let rows = batch(within: 8...16, seconds: seconds, samples: 3)
        return StagePlan(
            recipe: Practice.card.slug, source: "its own right and wrong answers",
            settings: [
                "recipe.steps": steps(passes: 6, over: given + unsolved, batch: rows), "recipe.problemsPerStep": "\(rows)",
                "recipe.sequencesPerStep": "\(defaults.batch)",
            ])
    }
}
