import Autodidact
import Composition
import Foundation
import Systems

// The plans of the stages that learn more than the given answers.
extension StagePlanner {
    /// The sizes of the stage that writes questions, as measured in docs/background/results.md.
    private static let writingLessons = 1024, writingSteps = 70, writtenPerStep = 32

    /// The seconds of that stage; about half of the drafts are kept, and half as many given answers as drafts are replayed.
    var writingSeconds: Double {
        let drafts = Double(Self.writingSteps * Self.writtenPerStep)
        return (Double(Self.writingLessons) + drafts) * costs.training + drafts * costs.sample
    }

    func writing() -> StagePlan {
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
    func selfPacedLearning(by encoder: String) -> StagePlan {
        let steps = min(CountLimits.items, fineTuningSteps + 3 * min(unlabelled, ASPL.largestPool) / defaults.batch)
        return StagePlan(
            recipe: ASPL.card.slug, source: "given answers and a classifier's confident labels",
            settings: [
                "recipe.labels": "0", "recipe.embeddings": encoder, "recipe.problems": "\(ASPL.largestPool)", "recipe.keptShare": "0.9",
                "recipe.stepsPerRound": "15", "recipe.steps": "\(steps)", "recipe.sequencesPerStep": "\(defaults.batch)",
                "recipe.learningRate": rate(1),
            ])
    }

    /// Up to eight passes over all training rows, of which the search for queries may take about a quarter of the time.
    func solutionSearch(seconds: Double) -> StagePlan {
        let rows = batch(within: 8...64, seconds: seconds, samples: 0)
        let searched: Double = min(Double(unsolved), seconds / costs.training)
        let affordable: Double = min(2_000, 0.25 * seconds / max(1e-9, searched * costs.query))
        // So few would not get past the commonest forms, which the model samples anyway.
        let tries: Int = affordable < 8 ? 0 : Int(affordable)
        return StagePlan(
            recipe: HardEM.card.slug, source: "solutions that it finds for the results",
            settings: [
                "recipe.steps": steps(passes: 8, over: given + unsolved, batch: rows), "recipe.problemsPerStep": "\(rows)",
                "recipe.tries": "\(tries)", "recipe.sequencesPerStep": "\(defaults.batch)",
                "recipe.learningRate": rate(continues ? 1 : 1.5),
            ])
    }

    /// The same passes without a search: the model samples until it has a right response to a row, and keeps that.
    func storedSuccesses(seconds: Double) -> StagePlan {
        var settings = solutionSearch(seconds: seconds).settings
        settings["recipe.tries"] = "0"
        return StagePlan(recipe: HardEM.card.slug, source: "a store of its own verified answers", settings: settings)
    }

    func rankedDrafts(seconds: Double) -> StagePlan {
        let rows = batch(within: 4...16, seconds: seconds, samples: 7)
        return StagePlan(
            recipe: RankedDrafts.card.slug, source: "its own most complete drafts",
            settings: [
                "recipe.steps": steps(passes: 3, over: unlabelled, batch: rows), "recipe.problemsPerStep": "\(rows)",
                "recipe.replayedPerStep": "\(rows / 4)", "recipe.learningRate": rate(0.5),
            ])
    }

    func rejectionSampling(seconds: Double) -> StagePlan {
        let pool = hasUnsolvedRows ? unsolved : given + unsolved
        let rows = batch(within: 4...32, seconds: seconds, samples: 4)
        return StagePlan(
            recipe: OnlineRFT.card.slug, source: isPlayed ? "its own successful episodes" : "its own verified answers",
            settings: [
                "recipe.steps": steps(passes: 6, over: pool, batch: rows), "recipe.problemsPerStep": "\(rows)",
                "recipe.practisesSolved": "\(!hasUnsolvedRows)", "recipe.replayedPerStep": "\(given > 0 ? rows / 4 : 0)",
                "recipe.sequencesPerStep": "\(defaults.batch)", "recipe.learningRate": rate(0.3),
            ])
    }

    func pseudoLabels(seconds: Double) -> StagePlan {
        let rows = batch(within: 16...96, seconds: seconds, samples: 1)
        return StagePlan(
            recipe: PseudoLabels.card.slug, source: "its own confident labels",
            settings: [
                "recipe.steps": steps(passes: 3, over: unlabelled, batch: rows), "recipe.problemsPerStep": "\(rows)",
                "recipe.replayedPerStep": "\(given > 0 ? rows / 6 : 0)", "recipe.sequencesPerStep": "\(2 * defaults.batch)",
                "recipe.learningRate": rate(0.5),
            ])
    }

    func reinforcement() -> StagePlan {
        StagePlan(
            recipe: GRPO.card.slug, source: "rewards",
            settings: [
                "recipe.steps": steps(passes: 4, over: given + unsolved, batch: 4), "recipe.problemsPerStep": "4",
                "recipe.learningRate": rate(0.1),
            ])
    }

    func preferenceLearning(seconds: Double) -> StagePlan {
        // Both responses of a pair are scored by the reference and then trained on. DPO takes no time budget, hence the margin.
        let affordable = max(8, Int(min(Double(CountLimits.items), 0.85 * seconds / (3 * costs.training))))
        return StagePlan(
            recipe: DPO.card.slug, source: "given preferences",
            settings: [
                "recipe.problems": "\(min(affordable, given))", "recipe.epochs": "\(max(1, min(3, affordable / max(1, given))))",
                "recipe.sequencesPerStep": "\(2 * defaults.batch)", "recipe.beta": "0.1", "recipe.learningRate": rate(0.1),
            ])
    }

    /// The learning rate as a multiple of the model's default.
    func rate(_ factor: Double) -> String { String(format: "%.2g", factor * defaults.rate) }

    /// The rows of one batch, each answered once and sampled `samples` times: so few that the stage has at least twenty batches.
    func batch(within range: ClosedRange<Int>, seconds: Double, samples: Double) -> Int {
        let perRow: Double = costs.answer + samples * costs.sample + costs.training
        return max(range.lowerBound, Int(min(Double(range.upperBound), seconds / 20 / perRow)))
    }

    /// The steps for so many passes over some rows; at least four.
    func steps(passes: Int, over rows: Int, batch: Int) -> String { "\(min(CountLimits.repetitions, max(4, passes * rows / batch)))" }
}
