// The stages of a model that has to find its own way to the answers.

import Autodidact
import Composition
import Reports
import Systems

extension StagePlanner {
    /// The share of the time in which bare results are tried.
    private static let trialShare = 0.05

    /// Whether the next stage tries if learning bare results beats the model's own reasoning.
    func triesResults(after stages: [ImprovementResult.Stage]) -> Bool { isScreened && given > 0 && stages.isEmpty }

    /// The next stage, with its share of the time that is left.
    ///
    /// Bare results are learned briefly, and with all the time if that gains. Otherwise the model practises for as long as it gains.
    func screenedCandidate(after stages: [ImprovementResult.Stage], seconds: Double) -> (plan: StagePlan, share: Double)? {
        if triesResults(after: stages) { return (fineTuning(), Self.trialShare) }
        if given > 0 && stages[0].isPromoted { return stages.count == 1 ? (fineTuning(), 1) : nil }
        let share = roundShare(of: seconds)
        let votes = stages.filter { $0.recipe == PseudoLabels.card.slug }
        let rounds = stages.filter { $0.recipe == Practice.card.slug }
        // A refusal may be due to the rate or to the noise of few rows, so only the second in a row ends the practice.
        let refusals = rounds.reversed().prefix { !$0.isPromoted }.count
        if usesPseudoLabels && votes.allSatisfy(\.isPromoted) && (votes.count < rounds.count || refusals >= 2) {
            var plan = pseudoLabels(seconds: share * seconds)
            plan.settings["recipe.replayedPerStep"] = "0"
            return (plan, share)
        }
        return refusals < 2 ? (practice(seconds: share * seconds, rate: refusals == 0 ? 0.3 : 0.15), share) : nil
    }

    private func practice(seconds: Double, rate factor: Double) -> StagePlan {
        let rows = batch(within: 8...16, seconds: seconds, perRow: costs.answer + 3 * costs.sample + costs.training)
        return StagePlan(
            recipe: Practice.card.slug, source: "its own right and wrong answers",
            settings: [
                "recipe.steps": "\(min(CountLimits.repetitions, max(4, 6 * (given + unsolved) / rows)))",
                "recipe.problemsPerStep": "\(rows)", "recipe.sequencesPerStep": "\(defaults.batch)", "recipe.learningRate": rate(factor),
            ])
    }
}
