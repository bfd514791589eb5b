import Autodidact
import Composition
import Foundation
import LanguageModel
import Reports
import Systems
import TaskLibrary

/// A stage before it runs.
///
/// Its counts are upper limits, which the time budget lowers while it runs.
struct StagePlan: Sendable, Hashable, Codable {
    let recipe: String
    /// The source of its training data, for people.
    let source: String
    var settings: [String: String]
    /// Seconds for sampling and training, and for the gate's evaluations.
    var training = 0.0
    var evaluation = 0.0
    /// For a stage of notes, the parts of the budget, counted from its start, that its search and its gate may reach.
    var ceilings: Ceilings?

    struct Ceilings: Sendable, Hashable, Codable {
        var search: Spending
        var gate: Spending
    }
}

/// Decides which stage comes next and how much time it gets: given answers first, then self-training.
struct StagePlanner: Sendable {
    let kind: JobKind
    /// Training rows with a response, with only a result or tests, and without any answer.
    let given: Int, unsolved: Int, unlabelled: Int
    let heldOut: Int, testRows: Int
    /// Whether responses have steps before their answer, so that there is more than one right response.
    let isOpenEnded: Bool
    let defaults: TrainingDefaults
    var costs: RowCosts
    /// The time limit, without the time of predictors.
    var limit: Double

    /// Whether rows are played as episodes in a harness.
    var isPlayed = false
    /// Whether a program can search for the responses that have a row's result.
    var isSearchable = false
    /// Whether the given answers are free text that restates much of its prompt.
    var restatesPrompts = false
    /// The training rows with a response that the continued result already had.
    var rehearsed = 0
    /// The responses of training rows beyond their first, such as further references of a text.
    var alternatives = 0
    /// Whether the stages continue a result.
    var continues = false
    /// Whether the gate keeps whatever is ahead in greedy answers, and leaves the proof to the final test.
    var choosesByValidation = false
    /// Whether the gates decode with a frequency penalty; loops would otherwise hide the gain of a stage on free text.
    var endsLoops = false
    /// Whether the model practises by what its screen showed: the rows have no solutions, or only results that it reasons its way to.
    var isScreened = false
    /// The user's own settings.
    var overrides: [String: String] = [:]
    /// The stages of notes that came before.
    var earlier: [ImprovementResult.Stage] = []
    /// The sentence encoder whose classifier labels the rows without an answer; nil if the user asked for none.
    var encoder: String?

    /// The shares of the time limit for the final test with calibration and baselines, and for all gates together.
    static let testShare = 0.11, gateShare = 0.07
    /// The held-out rows on which confidence is calibrated, if the time allows.
    static let calibrationRows = 300
    /// The fewest optimiser steps that are worth a stage.
    static let fewestSteps = 20.0
    /// The ratio of Muon's learning rate to AdamW's on given answers.
    private static let muonRateFactor = 4.0

    /// The seconds that are kept back for the final test.
    var testSeconds: Double {
        let needed = Double(testRows) * (costs.answer + costs.baseAnswer) + Double(min(heldOut, Self.calibrationRows)) * costs.answer
        return min(Self.testShare * limit, 1.5 * needed + 1)
    }

    /// The least time limit for one short stage and the smallest evaluations, if preparation has taken `spent` seconds.
    func leastLimit(spent: Double) -> Double {
        let gate = firstGateSeconds, test = 16 * (costs.answer + costs.baseAnswer)
        let training = Self.fewestSteps * Double(defaults.batch) * costs.training
        return max((gate + test) / 0.2, spent + training + gate + test + Self.overhead)
    }

    /// The seconds of the first gate's first look, which no budget can shorten; a choice by validation samples nothing.
    private var firstGateSeconds: Double {
        16 * (costs.answer + costs.baseAnswer + (choosesByValidation ? 0 : costs.sample + costs.baseAnswer))
    }

    /// The same for a later gate, at which candidate and incumbent may both have to answer.
    private func laterGateSeconds(samples: Int) -> Double {
        32 * (costs.answer + (choosesByValidation ? 0 : Double(samples) * costs.sample))
    }

    /// Whether rows are so slow, as episodes are, that the usual share of the gates could leave none for self-teaching.
    private var hasSlowGates: Bool {
        guard choosesByValidation, unsolved >= Job.fewestIncomplete || isScreened else { return false }
        return 1.5 * (firstGateSeconds + laterGateSeconds(samples: 1)) > Self.gateShare * limit
    }

    /// Whether these stages may have been cut short for a first round of self-teaching, whose gate may then exceed the gates' share.
    private func awaitsSelfTeaching(after stages: [ImprovementResult.Stage]) -> Bool {
        guard choosesByValidation, unsolved >= Job.fewestIncomplete || ranksDrafts || isScreened else { return false }
        return !stages.isEmpty && !stages.contains(where: \.isSelfTeaching)
    }

    /// Seconds for snapshots, the store and the report.
    private static let overhead = 2.0

    /// Whether the last kept stage answers every held-out row right.
    func isSolved(after stages: [ImprovementResult.Stage]) -> Bool {
        stages.last(where: \.isPromoted).map { $0.after == 1 && $0.n == heldOut } ?? false
    }

    /// The next stage, or the reason why there is none.
    ///
    /// - Parameters:
    ///   - left: The seconds until the time limit.
    ///   - gateSpent: The seconds that the gates of earlier stages took.
    func next(after stages: [ImprovementResult.Stage], left: Double, gateSpent: Double) -> Result<StagePlan, Ending> {
        if isSolved(after: stages) { return .failure(Ending(reason: "it stopped because every held-out row is answered right")) }
        let gates = max(0, ((hasSlowGates ? 2 : 1) * Self.gateShare + Self.testShare) * limit - testSeconds - gateSpent)
        let available = max(0, left - testSeconds - Self.overhead)
        let reserved: Double = awaitsSelfTeaching(after: stages) ? min(laterGateSeconds(samples: 1), available / 3) : 0
        let evaluation = max(min(gates, available / 5), reserved)
        let training = available - evaluation
        let least = max(Self.fewestSteps * Double(defaults.batch) * costs.training, 0.08 * limit)
        guard var (plan, share) = candidate(after: stages, seconds: training) else {
            return .failure(
                Ending(reason: left < 0.25 * limit ? "all stages have run" : "it stopped because no further stage promised a gain"))
        }
        guard stages.isEmpty || training >= least else { return .failure(Ending(reason: "too little time was left for another stage")) }
        guard stages.isEmpty || evaluation >= laterGateSeconds(samples: 1) else {
            return .failure(Ending(reason: "it stopped because one more gate would take evaluation beyond its share of the time"))
        }
        // No time is kept for a stage that could not run, or could not be evaluated.
        let thisGate = stages.isEmpty ? firstGateSeconds : laterGateSeconds(samples: 1)
        let hasNextGate = evaluation - max(share * evaluation, thisGate) >= laterGateSeconds(samples: 1)
        if (1 - share) * training < least || !hasNextGate && !triesResults(after: stages) { share = 1 }
        plan.training = share * training
        plan.evaluation = share * evaluation
        plan.settings["gate.confidence"] = Self.confidence(after: earlier + stages)
        plan.settings["evaluation.problems"] = "\(heldOut)"
        // After a short training the greedy answers may be right while nearly all samples at temperature 1 are still wrong.
        if !stages.contains(where: \.isPromoted) { plan.settings["evaluation.temperature"] = "0.2" }
        // The first gain is large and the base slow. Later gains are small, and several samples measure them more precisely.
        plan.settings["evaluation.samplesPerProblem"] =
            stages.isEmpty || kind == .preferences || plan.evaluation < 2 * laterGateSeconds(samples: 4) ? "1" : "4"
        if choosesByValidation {
            plan.settings.merge(TrainingDefaults.choice) { $1 }
            if endsLoops { plan.settings[PenaltyChoice.settingKey] = "\(PenaltyChoice.candidate)" }
            // Exact matches must not overrule the primary measure.
            plan.settings["gate.greedyLevel"] = "0"
            // A tie speaks for the user's answers, but self-teaching has to gain, or it would never end.
            let selfTeaching = [HardEM.card, RankedDrafts.card, OnlineRFT.card, PseudoLabels.card, GRPO.card, Practice.card].map(\.slug)
            // A slow gate reads few rows, and a tie there would often discard the first round's gain.
            let mayTie = hasSlowGates && !stages.contains(where: \.isSelfTeaching)
            if selfTeaching.contains(plan.recipe) && !mayTie { plan.settings["gate.minimumImprovement"] = "0.0001" }
            if triesResults(after: stages) {
                plan.settings["gate.minimumImprovement"] = Self.trialGate.gain
                plan.evaluation = max(share, Self.trialGate.share) * evaluation
            }
        }
        if continues && plan.recipe == SFT.card.slug { plan.settings.merge(continuation) { $1 } }
        if plan.recipe == SFT.card.slug { plan.settings.merge(smallerBatches(seconds: plan.training)) { $1 } }
        if stages.isEmpty && plan.recipe == SFT.card.slug { plan.settings.merge(shortTraining(seconds: plan.training)) { $1 } }
        return .success(plan)
    }

    /// The settings that halve an adapter's batches while the time or the texts allow fewer than 200 steps.
    ///
    /// docs/background/measuring-improve.md has the validation losses.
    private func smallerBatches(seconds: Double) -> [String: String] {
        guard defaults.settings["adapter.rank"] != nil else { return [:] }
        let batch = fittingBatch(seconds: seconds)
        if batch == defaults.batch { return [:] }
        let steps = min(CountLimits.items, fineTuningSteps * defaults.batch / batch)
        return ["recipe.sequencesPerStep": "\(batch)", "recipe.steps": "\(steps)"]
    }

    /// The optimiser and the higher rate of a new adapter in at most 1,000 steps; the rate falls with the batch's square root.
    ///
    /// docs/background/measuring-improve.md and docs/background/measuring-speed.md have the validation losses.
    private func shortTraining(seconds: Double) -> [String: String] {
        guard defaults.settings["adapter.rank"] != nil, choosesByValidation, !continues else { return [:] }
        // For recorded episodes, the higher rate was measured only in a short stage before practice.
        if isPlayed && unsolved < Job.fewestIncomplete { return [:] }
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
        if mayBeFollowed || overrides["recipe.learningRate"] != nil { return false }
        return seconds < Double(fineTuningSteps * defaults.batch) * costs.training
    }

    /// The optimiser that the user has set; nil if the plan chooses it.
    private var statedOptimizer: OptimizerKind? { overrides["training.optimizer"].flatMap { OptimizerKind(rawValue: $0) } }

    private func fittingBatch(seconds: Double) -> Int {
        var batch = defaults.batch
        var rows = seconds / costs.training
        // Free text gets few passes, so a longer time limit would otherwise give it fewer steps.
        if kind == .text && choosesByValidation && !continues { rows = min(rows, Double(fineTuningSteps * batch)) }
        while batch > smallestBatch, rows < 200 * Double(batch) { batch /= 2 }
        return batch
    }

    /// Two rows or 160 tokens, and at most half a batch if labels are continued.
    private var smallestBatch: Int {
        // Each batch computes an agent's prompt or the schema anew, and that time is better spent on self-teaching.
        if isPlayed || searches && kind == .queries { return defaults.batch }
        var batch = continues && kind == .labels ? defaults.batch / 2 : defaults.batch
        // Improvements that were stored before stages were chosen by validation resume with their batches.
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

    /// The gate's confidence after these stages; nil for the default.
    ///
    /// The k-th attempt since the last promotion is tested at a k²-th of the level, so all attempts together stay within 5 %.
    static func confidence(after stages: [ImprovementResult.Stage]) -> String? {
        let attempt = Double(1 + stages.reversed().prefix { !$0.isPromoted }.count { $0.hasFinalist != false })
        return attempt > 1 ? "\(1 - (1 - GateSettings().confidence) / (attempt * attempt))" : nil
    }

    /// The reason why no further stage runs.
    struct Ending: Error { let reason: String }

    /// Whether rows without an answer get pseudo-labels; a model's most probable texts are the shortest, and its scores the commonest.
    var usesPseudoLabels: Bool { unlabelled >= Job.fewestIncomplete && kind != .text && kind != .scores }

    /// Whether a later stage can learn from the rows that have no given response.
    private var learnsFromOtherRows: Bool { unsolved >= Job.fewestIncomplete || usesPseudoLabels || ranksDrafts }

    /// The first stage in the order of preference that has not stopped paying, with its share of the time that is left.
    private func candidate(after stages: [ImprovementResult.Stage], seconds: Double) -> (plan: StagePlan, share: Double)? {
        func runs(of recipe: any Recipe.Type) -> [ImprovementResult.Stage] { stages.filter { $0.recipe == recipe.card.slug } }
        func pays(_ recipe: any Recipe.Type) -> Bool { runs(of: recipe).allSatisfy(\.isPromoted) }
        if hasOnlyQuestions { return votingCandidate(after: stages, seconds: seconds) }
        if isScreened { return screenedCandidate(after: stages, seconds: seconds) }
        let practises = unsolved >= Job.fewestIncomplete || isOpenEnded
        if let encoder, kind == .labels, usesPseudoLabels, pays(ASPL.self) {
            // It learns the given answers too, and the classifier's labels are better than those of the policy that imitates it.
            return runs(of: ASPL.self).isEmpty ? (selfPacedLearning(by: encoder), 1) : nil
        }
        if stages.isEmpty, writesQueries, writingSeconds <= seconds {
            // It learns the given answers too. As a later stage, its gain would be too small for a gate on so few rows.
            return (writing(), min(1, 1.3 * writingSeconds / seconds))
        }
        if given > 0 && runs(of: SFT.self).isEmpty && !runs(of: SelfInstruct.self).contains(where: \.isPromoted) {
            // After about three passes over the given answers, other rows teach more. Without such rows the stage is not cut short.
            let rows = learnsFromOtherRows ? 3 * Double(given + alternatives) : 1.5 * Double(fineTuningSteps * defaults.batch)
            let needed = min(1, max(searches ? 0.2 : 0.35, rows * costs.training / max(seconds, 1e-9)))
            let reasons = isOpenEnded && [.numbers, .math].contains(kind)
            let share: Double = kind == .preferences ? 0.33 : reasons ? 0.5 : practises || learnsFromOtherRows ? needed : 1
            return (fineTuning(), max(share, leastFirstShare(of: seconds)))
        }
        if kind == .preferences { return runs(of: DPO.self).isEmpty ? (preferenceLearning(seconds: seconds), 1) : nil }
        let share = roundShare(of: seconds)
        if searches && runs(of: HardEM.self).isEmpty { return (solutionSearch(seconds: share * seconds), share) }
        let knowsTheForm = continues || stages.contains(where: \.isPromoted)
        if ranksDrafts && knowsTheForm && pays(RankedDrafts.self) { return (rankedDrafts(seconds: share * seconds), share) }
        if practises && pays(OnlineRFT.self)
            && (!usesPseudoLabels || runs(of: OnlineRFT.self).count <= runs(of: PseudoLabels.self).count || !pays(PseudoLabels.self))
        {
            return (rejectionSampling(seconds: share * seconds), usesPseudoLabels ? min(share, 0.5) : share)
        }
        if usesPseudoLabels && pays(PseudoLabels.self) { return (pseudoLabels(seconds: share * seconds), share) }
        if (practises || given == 0) && pays(GRPO.self) { return (reinforcement(), share) }
        // A refusal of the given answers may be due to the rate.
        if given > 0 && stages.count == runs(of: SFT.self).count && stages.count == 1 && !stages[0].isPromoted {
            return (fineTuning(rate: 0.3), 1)
        }
        return nil
    }

    /// The share of the time for a round of self-teaching; it has no checkpoints, and starts again if it is killed.
    func roundShare(of seconds: Double) -> Double { min(1, max(900, limit / 3) / max(seconds, 1e-9)) }

    /// The share of the time for the first 40 steps on the given answers; all of it if they take over half.
    ///
    /// After fewer steps, or in less time, self-teaching has been refused and left a weak model
    /// (docs/background/measuring-self-teaching.md).
    private func leastFirstShare(of seconds: Double) -> Double {
        guard choosesByValidation, !continues else { return 0 }
        // Neither given preferences nor the search for equations need right samples from the model.
        if kind == .preferences || searches && kind == .calculations { return 0 }
        let share = Double(min(40, fineTuningSteps)) * costs.step(rows: defaults.batch) / max(seconds, 1e-9)
        return share > 0.5 ? 1 : share
    }

    func rate(_ factor: Double) -> String { String(format: "%.2g", factor * defaults.rate) }

    /// Six passes over the given answers, but enough steps for few rows, within 25 passes.
    ///
    /// Free text is soon learned by heart, and gets three passes, or up to six. If a search follows, its solutions teach more than
    /// further passes.
    private var fineTuningSteps: Int {
        let perPass = Double(given + alternatives) / Double(defaults.batch)
        let usual: Double = (kind == .text ? 3 : 6) * perPass
        let most: Double = (kind == .text ? 6 : 25) * perPass
        return max(1, Int(min(max(usual, min(searches ? 40 : 150, most)), Double(CountLimits.items))))
    }

    func fineTuning(rate factor: Double = 1) -> StagePlan {
        let optimizerFactor: Double = statedOptimizer == .muon ? Self.muonRateFactor : 1
        return StagePlan(
            recipe: SFT.card.slug, source: isPlayed ? "recorded episodes" : "given answers",
            settings: [
                "recipe.problems": "\(given)", "recipe.steps": "\(fineTuningSteps)", "recipe.sequencesPerStep": "\(defaults.batch)",
                "recipe.learningRate": rate(factor * optimizerFactor),
            ])
    }

    /// Whether the job has only a few SQL queries to learn from, and a local pretrained model that can write questions for more.
    private var writesQueries: Bool {
        kind == .queries && !isPlayed && given > 0 && given <= Self.fewQueries && unsolved < Job.fewestIncomplete
            && defaults.settings["adapter.rank"] != nil
    }

    /// The most given queries for which more are written, and the sizes of that stage, as measured in docs/background/results.md.
    private static let fewQueries = 200, writingLessons = 1024, writingSteps = 70, writtenPerStep = 32

    /// The seconds of that stage; about half of the drafts are kept, and half as many given answers as drafts are replayed.
    private var writingSeconds: Double {
        let drafts = Double(Self.writingSteps * Self.writtenPerStep)
        return (Double(Self.writingLessons) + drafts) * costs.training + drafts * costs.sample
    }

    private func writing() -> StagePlan {
        StagePlan(
            recipe: SelfInstruct.card.slug, source: "given answers and questions that it writes",
            settings: [
                "recipe.direction": "backward", "recipe.samplesPerProblem": "1", "recipe.steps": "\(Self.writingSteps)",
                "recipe.problemsPerStep": "\(Self.writtenPerStep)", "recipe.replayedPerStep": "\(Self.writtenPerStep / 2)",
                "recipe.writing.lessons": "\(Self.writingLessons)", "recipe.writing.learningRate": rate(1),
                "recipe.writing.temperature": "0.7", "recipe.learningRate": rate(1),
            ])
    }

    /// The given answers as in `fineTuning`, and three passes over the classifier's labels.
    private func selfPacedLearning(by encoder: String) -> StagePlan {
        let steps = min(CountLimits.items, fineTuningSteps + 3 * min(unlabelled, ASPL.largestPool) / defaults.batch)
        return StagePlan(
            recipe: ASPL.card.slug, source: "given answers and a classifier's confident labels",
            settings: [
                "recipe.labels": "0", "recipe.embeddings": encoder, "recipe.problems": "\(ASPL.largestPool)", "recipe.keptShare": "0.9",
                "recipe.stepsPerRound": "15", "recipe.steps": "\(steps)", "recipe.sequencesPerStep": "\(defaults.batch)",
                "recipe.learningRate": rate(1),
            ])
    }

    /// The rows of one batch of a self-teaching stage: so few that the stage has at least twenty batches.
    func batch(within range: ClosedRange<Int>, seconds: Double, perRow: Double) -> Int {
        max(range.lowerBound, Int(min(Double(range.upperBound), seconds / 20 / perRow)))
    }

    /// Whether solutions are searched for; improvements that were stored before stages were chosen by validation resume without.
    ///
    /// With fewer results, the stage would mostly repeat the given answers.
    private var searches: Bool { isSearchable && choosesByValidation && unsolved >= Job.fewestIncomplete(besides: given) }

    /// Up to eight passes over all training rows, of which the search for queries may take about a quarter of the time.
    private func solutionSearch(seconds: Double) -> StagePlan {
        let rows = batch(within: 8...64, seconds: seconds, perRow: costs.answer + costs.training)
        let searched: Double = min(Double(unsolved), seconds / costs.training)
        let affordable: Double = min(2_000, 0.25 * seconds / max(1e-9, searched * costs.query))
        // So few would not get past the commonest forms, which the model samples anyway.
        let tries: Int = affordable < 8 ? 0 : Int(affordable)
        return StagePlan(
            recipe: HardEM.card.slug, source: "solutions that it finds for the results",
            settings: [
                "recipe.steps": "\(min(CountLimits.repetitions, max(4, 8 * (given + unsolved) / rows)))",
                "recipe.problemsPerStep": "\(rows)",
                "recipe.tries": "\(tries)", "recipe.sequencesPerStep": "\(defaults.batch)",
                "recipe.learningRate": rate(continues ? 1 : 1.5),
            ])
    }

    /// Whether drafts for the rows without an answer are ranked by their omissions.
    private var ranksDrafts: Bool { restatesPrompts && choosesByValidation && unlabelled >= Job.fewestIncomplete(besides: given) }

    /// Up to three passes over the rows without an answer.
    private func rankedDrafts(seconds: Double) -> StagePlan {
        let rows = batch(within: 4...16, seconds: seconds, perRow: costs.answer + 7 * costs.sample + costs.training)
        return StagePlan(
            recipe: RankedDrafts.card.slug, source: "its own most complete drafts",
            settings: [
                "recipe.steps": "\(min(CountLimits.repetitions, max(4, 3 * unlabelled / rows)))", "recipe.problemsPerStep": "\(rows)",
                "recipe.replayedPerStep": "\(rows / 4)", "recipe.learningRate": rate(0.5),
            ])
    }

    private func rejectionSampling(seconds: Double) -> StagePlan {
        let onlyUnsolved = unsolved >= Job.fewestIncomplete
        let pool = onlyUnsolved ? unsolved : given + unsolved
        let rows = batch(within: 4...32, seconds: seconds, perRow: costs.answer + 4 * costs.sample + costs.training)
        return StagePlan(
            recipe: OnlineRFT.card.slug, source: isPlayed ? "its own successful episodes" : "its own verified answers",
            settings: [
                "recipe.steps": "\(min(CountLimits.repetitions, max(4, 6 * pool / rows)))", "recipe.problemsPerStep": "\(rows)",
                "recipe.practisesSolved": "\(!onlyUnsolved)", "recipe.replayedPerStep": "\(given > 0 ? rows / 4 : 0)",
                "recipe.sequencesPerStep": "\(defaults.batch)", "recipe.learningRate": rate(0.3),
            ])
    }

    func pseudoLabels(seconds: Double) -> StagePlan {
        let rows = batch(within: 16...96, seconds: seconds, perRow: costs.answer + costs.sample + costs.training)
        return StagePlan(
            recipe: PseudoLabels.card.slug, source: "its own confident labels",
            settings: [
                "recipe.steps": "\(min(CountLimits.repetitions, max(4, 3 * unlabelled / rows)))", "recipe.problemsPerStep": "\(rows)",
                "recipe.replayedPerStep": "\(given > 0 ? rows / 6 : 0)", "recipe.sequencesPerStep": "\(2 * defaults.batch)",
                "recipe.learningRate": rate(0.5),
            ])
    }

    func reinforcement() -> StagePlan {
        StagePlan(
            recipe: GRPO.card.slug, source: "rewards",
            settings: [
                "recipe.steps": "\(min(CountLimits.repetitions, max(4, given + unsolved)))", "recipe.problemsPerStep": "4",
                "recipe.learningRate": rate(0.1),
            ])
    }

    private func preferenceLearning(seconds: Double) -> StagePlan {
        // Both responses of a pair are scored by the reference and then trained on. DPO takes no time budget, hence the margin.
        let affordable = max(8, Int(min(Double(CountLimits.items), 0.85 * seconds / (3 * costs.training))))
        return StagePlan(
            recipe: DPO.card.slug, source: "given preferences",
            settings: [
                "recipe.problems": "\(min(affordable, given))", "recipe.epochs": "\(max(1, min(3, affordable / max(1, given))))",
                "recipe.sequencesPerStep": "\(2 * defaults.batch)", "recipe.beta": "0.1", "recipe.learningRate": rate(0.1),
            ])
    }
}

extension StagePlanner {
    /// The planner for a job; `screen` is nil unless the model practises by it.
    init(_ job: Job, defaults: TrainingDefaults, costs: RowCosts, screen: PracticeScreen?, limit: Double) {
        let train = job.answered(.train), given = train.count { $0.response != nil }
        let unlabelled = job.rows.count { $0.reference == nil }
        self.init(
            kind: job.header.kind, given: given, unsolved: train.count - given, unlabelled: unlabelled,
            heldOut: job.answered(.heldOut).count, testRows: job.answered(.sealed).count,
            isOpenEnded: [.queries, .programs].contains(job.header.kind) || job.hasWorkedSolutions || job.header.harness != nil,
            defaults: defaults, costs: costs, limit: limit, isPlayed: job.header.harness != nil,
            isSearchable: job.header.harness == nil && job.header.verifier == nil
                && (job.header.kind == .calculations || job.header.kind == .queries && given > 0),
            restatesPrompts: unlabelled > 0 && job.restatesPrompts, rehearsed: train.count { $0.response != nil && $0.isOld == true },
            alternatives: train.reduce(0) { $0 + max(0, $1.responses.count - 1) }, isScreened: screen != nil)
    }
}

extension Job {
    /// Whether the answers are free text that restates its prompts.
    fileprivate var restatesPrompts: Bool {
        guard header.kind == .text, header.harness == nil, !hasTools else { return false }
        let given = answered(.train).prefix(1_000).compactMap { row in row.response.map { (prompt: row.prompt, response: $0) } }
        return PromptCoverage(of: given).suitsAnswers
    }
}

extension [ImprovementResult.Stage] {
    /// The last kept stage before the first kept one of self-teaching; nil if either is missing.
    var lastBeforeSelfTeaching: Element? {
        let kept = filter(\.isPromoted)
        return kept.firstIndex(where: \.isSelfTeaching).flatMap { kept[..<$0].last }
    }
}
