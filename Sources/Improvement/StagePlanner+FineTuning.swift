import Autodidact
import Composition
import Foundation
import LanguageModel
import Systems
import TaskLibrary

// The plan of a stage on the given answers.
extension StagePlanner {
    /// The ratio of Muon's learning rate to AdamW's on given answers.
    private static let muonRateFactor = 4.0

    func fineTuning(rate factor: Double = 1) -> StagePlan {
        let optimizerFactor: Double = statedOptimizer == .muon ? Self.muonRateFactor : 1
        return StagePlan(
            recipe: SFT.card.slug, source: isPlayed ? "recorded episodes" : "given answers",
            settings: [
                "recipe.problems": "\(given)", "recipe.steps": "\(fineTuningSteps)", "recipe.sequencesPerStep": "\(defaults.batch)",
                "recipe.learningRate": rate(factor * optimizerFactor),
            ])
    }

    /// Adapts such a plan, whose seconds are set, to its time and to the result that it continues.
    func adjustFineTuning(_ plan: inout StagePlan, isFirstStage: Bool) {
        if continues { plan.settings.merge(continuation) { $1 } }
        guard trainsAdapter else { return }
        plan.settings.merge(smallerBatches(seconds: plan.training)) { $1 }
        if isFirstStage && choosesByValidation && !continues { plan.settings.merge(shortTraining(seconds: plan.training)) { $1 } }
    }

    var trainsAdapter: Bool { defaults.settings["adapter.rank"] != nil }

    /// Six passes over the given answers, but enough steps for few rows, within 25 passes.
    ///
    /// Answers that are learned by heart get three passes, or up to six. If a search follows, its solutions teach more than further passes.
    var fineTuningSteps: Int { fineTuningSteps(forFewRows: searches ? 40 : 150) }

    func fineTuningSteps(forFewRows steps: Double) -> Int {
        let perPass = Double(given + alternatives) / Double(defaults.batch)
        let passes: (usual: Double, most: Double) = kind.traits.isLearnedByHeart ? (3, 6) : (6, 25)
        let enoughForFewRows: Double = min(steps, passes.most * perPass)
        return max(1, Int(min(max(passes.usual * perPass, enoughForFewRows), Double(CountLimits.items))))
    }

    /// The seconds of so many steps on whole batches.
    func seconds(ofSteps steps: Int) -> Double { Double(steps) * costs.step(rows: defaults.batch) }

    /// The steps on a smaller batch that train on as many rows as so many steps on whole batches.
    func scaledSteps(_ steps: Int, forBatch batch: Int) -> Int { min(CountLimits.items, steps * defaults.batch / batch) }

    /// The settings that halve an adapter's batches while the time or the texts allow fewer than 200 steps.
    ///
    /// docs/background/measuring-improve.md has the validation losses.
    private func smallerBatches(seconds: Double) -> [String: String] {
        let batch = fittingBatch(seconds: seconds)
        if batch == defaults.batch { return [:] }
        return ["recipe.sequencesPerStep": "\(batch)", "recipe.steps": "\(scaledSteps(fineTuningSteps, forBatch: batch))"]
    }

    /// The optimiser and the higher rate of a new adapter in at most 1,000 steps; the rate falls with the batch's square root.
    ///
    /// docs/background/measuring-improve.md and docs/background/measuring-speed.md have the validation losses.
    private func shortTraining(seconds: Double) -> [String: String] {
        // For recorded episodes, the higher rate was measured only in a short stage before practice.
        if isPlayed && !hasUnsolvedRows { return [:] }
        guard fineTuningSteps <= 1_000 || seconds <= 1_000 * Double(defaults.batch) * costs.training else { return [:] }
        let share = Double(fittingBatch(seconds: seconds)) / Double(defaults.batch)
        guard usesMuon(seconds: seconds) else { return ["recipe.learningRate": rate(2 * share.squareRoot())] }
        return [
            "training.optimizer": OptimizerKind.muon.rawValue, "training.frozenShare": "0.4",
            "recipe.learningRate": rate(2 * Self.muonRateFactor * share.squareRoot()),
        ]
    }

    /// Whether Muon trains the upper blocks: by default, if the time does not allow all passes and no other recipe follows.
    private func usesMuon(seconds: Double) -> Bool {
        if let statedOptimizer { return statedOptimizer == .muon }
        // The user's rate and those of later stages were chosen with AdamW.
        let mayBeFollowed = isPlayed || isScreened || isOpenEnded || kind == .preferences || learnsFromOtherRows
        if mayBeFollowed || defaults.isOnDevice || overrides["recipe.learningRate"] != nil { return false }
        return seconds < Double(fineTuningSteps * defaults.batch) * costs.training
    }

    /// The optimiser that the user has set; nil if the plan chooses it.
    private var statedOptimizer: OptimizerKind? { overrides["training.optimizer"].flatMap { OptimizerKind(rawValue: $0) } }

    private func fittingBatch(seconds: Double) -> Int {
        var batch = defaults.batch
        var rows = seconds / costs.training
        // With few passes, a longer time limit would otherwise give larger batches, and so fewer steps.
        if kind.traits.isLearnedByHeart && choosesByValidation && !continues { rows = min(rows, Double(fineTuningSteps * batch)) }
        while batch > smallestBatch, rows < 200 * Double(batch) { batch /= 2 }
        return batch
    }

    /// Two rows or 160 tokens, and at most half a batch if labels are continued.
    private var smallestBatch: Int {
        // Each batch computes an agent's prompt or the schema anew, and that time is better spent on self-teaching.
        if isPlayed || searches && kind == .queries { return defaults.batch }
        var batch = continues && kind == .labels ? defaults.batch / 2 : defaults.batch
        while choosesByValidation, batch > 2, Double(batch / 2) * costs.tokens >= 160 { batch /= 2 }
        return batch
    }

    /// The settings by which given answers continue a result, as measured by Scripts/bench-continuing.
    private var continuation: [String: String] {
        var settings = TrainingDefaults.choice
        if isPlayed { return settings }
        // New rows get three fifths of the batches, but none is drawn more than twenty times as often as an old one.
        let weight = 20 * Double(given - rehearsed)
        settings["recipe.newShare"] = String(format: "%.2g", min(0.6, weight / (weight + Double(rehearsed))))
        return settings
    }
}
