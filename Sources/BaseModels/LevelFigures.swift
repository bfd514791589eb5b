public import Autodidact
import Backends
import Composition
import Reports
import TaskLibrary

/// The accuracy of a base model on held-out problems of one level of a task.
public struct LevelFigures: Encodable, Sendable {
    /// The slug of the task.
    public let task: String
    /// The level of the task.
    public let level: Int
    /// Whether runs use this level by default.
    public let isDefault: Bool
    /// The number of problems.
    public let n: Int
    /// The samples for each problem.
    public let k: Int
    /// The accuracy of greedy answers.
    public let greedy: Estimate
    /// The mean accuracy of the samples.
    public let meanAtK: Estimate
    /// The share of problems that at least one sample solves.
    public let passAtK: Estimate

    /// The figures of every level of every task that the plan teaches to answer.
    static func measure(
        _ policy: EmbeddedPolicy, plan: PretrainingPlan, problems: Int, clock: any WorldClock, report: (String) -> Void
    ) async throws -> [LevelFigures] {
        var figures: [LevelFigures] = []
        for family in TaskCatalogue.families where plan.mixture.contains(where: { $0.form == .answer && $0.task == family.card.slug }) {
            for level in family.card.levels.map(\.number) {
                let result = try await evaluation(
                    of: await MeasuredPolicy(policy), on: family, levels: [level], settings: EvaluationSettings(problems: problems),
                    clock: clock
                ).result
                figures.append(LevelFigures(result, card: family.card, level: level))
                report("measured \(family.card.slug) level \(level)")
            }
        }
        return figures
    }

    /// The headings of `cells`.
    static let heads = ModelCardFile.heads

    /// One row: each figure with its 95 % interval, in percent.
    var cells: [String] {
        [task, "\(level)" + (isDefault ? " (default)" : ""), "\(n)"]
            + [greedy, meanAtK, passAtK].map { "\(Figures.percent($0.value)) \(Figures.interval($0))" }
    }

    private init(_ result: EvaluationResult, card: TaskCard, level: Int) {
        (task, self.level, isDefault) = (card.slug, level, card.defaultLevels.contains(level))
        (n, k) = (result.outcomes.count, result.samplesPerProblem)
        (greedy, meanAtK) = (result.greedyAccuracy(), result.meanAtK())
        passAtK = result.passAt(result.samplesPerProblem)
    }
}
