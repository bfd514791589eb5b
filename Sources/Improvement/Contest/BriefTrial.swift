import Autodidact
import Reports
import Systems
import TaskLibrary

/// The first part of the language model's first stage, which shows whether it can catch up with a predictor.
///
/// docs/background/measuring-improve.md has the figures behind the rule.
struct BriefTrial: Sendable, Hashable, Codable {
    /// The stage as it was planned without a trial.
    let whole: StagePlan
    /// The seconds of the trial's training.
    let seconds: Double
    /// Nil until the language model has been compared with the predictor.
    var isCatchingUp: Bool?

    /// The trial's shares of the stage's training and of its evaluation.
    private static let share = 0.2, gateShare = 0.3
    /// The shortest stage for which a trial saves more time than its gate takes.
    private static let leastSeconds = 60.0

    static let ending = "it stopped early because the language model was too far behind the predictor after a brief trial"

    /// The trial of a first stage; nil if that is short anyway, or learns more than the given answers.
    init?(of whole: StagePlan, costs: RowCosts) {
        guard whole.recipe == SFT.card.slug, let steps = whole.settings["recipe.steps"].flatMap({ Double($0) }),
            let batch = whole.settings["recipe.sequencesPerStep"].flatMap({ Int($0) })
        else { return nil }
        let step = costs.step(rows: batch)
        let needed = min(whole.training, steps * step)
        // Fewer steps would say little about the model.
        seconds = max(Self.share * needed, StagePlanner.fewestSteps * step)
        self.whole = whole
        guard needed >= Self.leastSeconds, seconds <= needed / 2 else { return nil }
    }

    /// The trial as a stage.
    var plan: StagePlan {
        StagePlan(
            recipe: whole.recipe, source: whole.source, settings: whole.settings, training: seconds,
            evaluation: Self.gateShare * whole.evaluation)
    }

    /// The rest of the stage, which keeps the trial's batches and optimiser; `fresh` is a first stage in the time that is left.
    func rest(within fresh: StagePlan) -> StagePlan {
        var rest = whole
        rest.training = min(whole.training, fresh.training)
        rest.evaluation = max((1 - Self.gateShare) * whole.evaluation, fresh.evaluation)
        return rest
    }

    /// Whether the language model is within one standard error, or may close its gap; the values are of a measure whose best is 1.
    ///
    /// At best, it gains as much again as it has since `start`, and its errors fall in proportion to its time.
    static func isCatchingUp(start: Double, reached: Double, predictor: Double, standardError: Double) -> Bool {
        if reached + standardError >= predictor { return true }
        return min(2 * reached - start, 1 - share * (1 - reached)) >= predictor
    }

    /// The value from which the language model's gain in its trial counts, on the rows of a duel.
    ///
    /// It learns the commonest answer in its first steps, and that part of its gain will not be repeated.
    static func start(base: Double, on problems: [Problem], of job: JobTask, baselines: Baselines) async -> Double {
        guard let commonest = baselines.commonestAnswer else { return base }
        let scoring = JobScoring(job.job.header)
        return max(base, scoring.value(ofAnswers: await scoring.answers(by: commonest, to: problems, of: job)))
    }
}
