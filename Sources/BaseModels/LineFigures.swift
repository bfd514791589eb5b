import Autodidact
import Backends
import Randomness
import Reports
import TaskLibrary

/// How often a model names the first wrong line, on solutions to held-out problems.
struct LineFigures: Encodable, Sendable {
    /// All solutions, then those of each number of lines, then those of each level of a task.
    let groups: [Group]

    /// A model's verdict on one solution.
    struct Outcome: Sendable {
        let task: String
        let level: Int
        /// How many the solution has.
        let lines: Int
        /// The first wrong line; 0 if all are right.
        let firstWrong: Int
        /// The first wrong line according to the model; nil if its answer cannot be parsed.
        let said: Int?
    }

    /// The figures of a group of solutions; shares have 95 % intervals (Wilson's).
    struct Group: Encodable, Sendable {
        /// The name of the group: `all`, a length such as `3 lines`, or a task with its level.
        let solutions: String
        /// The number of solutions.
        let n: Int
        /// The share of solutions for which the model names the first wrong line, or correctly finds none.
        let accuracy: Estimate
        /// The accuracy on solutions with an error; nil if there are none.
        let withError: Estimate?
        /// The accuracy on correct solutions; nil if there are none.
        let withoutError: Estimate?
        /// The harmonic mean of the last two, the F1 of ProcessBench (arXiv:2412.06559); nil if one is missing.
        ///
        /// Its interval is made of the ends of theirs, and so rather too wide than too narrow.
        let f1: Estimate?
        /// The accuracy of the best answer that is always the same, whose F1 is 0.
        let bestConstant: Double
    }

    /// Measures greedy answers on the levels whose line checks the plan teaches; nil if it teaches none.
    static func measure(_ policy: EmbeddedPolicy, plan: PretrainingPlan, problems: Int) async throws -> LineFigures? {
        var outcomes: [Outcome] = []
        for share in plan.mixture where share.form == .lines {
            let family = try TaskCatalogue.family(named: share.task)
            var stream = family.problems(.heldOut, levels: [share.level], key: key("problems"))
            let checks = stream.next(problems).map { problem in
                var generator = key("solution")(named: problem.id).generator
                return LineCheck(of: problem, using: &generator)
            }
            let requests = checks.map { SamplingRequest(prompt: policy.encode($0.question), count: 1, key: key(named: $0.problem.id)) }
            let replies = try await policy.sample(requests, options: .greedy(maximumTokens: LineCheck.longestAnswer))
            outcomes += zip(checks, replies).map { check, reply in
                Outcome(
                    task: share.task, level: share.level, lines: check.solution.lines.count, firstWrong: check.solution.firstWrong,
                    said: check.firstWrong(in: policy.decode(reply[0].tokens)))
            }
        }
        return outcomes.isEmpty ? nil : LineFigures(outcomes)
    }

    /// The figures of at least one outcome.
    init(_ outcomes: [Outcome]) {
        let byLines = Dictionary(grouping: outcomes, by: \.lines).sorted { $0.key < $1.key }
        let byLevel = Dictionary(grouping: outcomes) { "\($0.task) level \($0.level)" }.sorted { $0.key < $1.key }
        groups = [Group("all", outcomes)] + byLines.map { Group("\($0.key) lines", $0.value) } + byLevel.map { Group($0.key, $0.value) }
    }

    /// The headings of `rows`.
    static let heads = [DemonstrationForm.lines.name, "n", "accuracy", "with an error", "without", "F1", "best constant answer"]

    /// One row for each group, in percent.
    var rows: [[String]] {
        groups.map { group in
            let estimates = [group.accuracy, group.withError, group.withoutError, group.f1]
            return [group.solutions, "\(group.n)"]
                + estimates.map { $0.map { "\(Figures.percent($0.value)) \(Figures.interval($0))" } ?? "–" }
                + [Figures.percent(group.bestConstant)]
        }
    }

    private static let key = SeedTree(root: 0x6C69_6E65)
}

extension LineFigures.Group {
    fileprivate init(_ solutions: String, _ outcomes: [LineFigures.Outcome]) {
        let (wrong, right) = (outcomes.filter { $0.firstWrong > 0 }, outcomes.filter { $0.firstWrong == 0 })
        let withError = wrong.isEmpty ? nil : Self.accuracy(wrong)
        let withoutError = right.isEmpty ? nil : Self.accuracy(right)
        var f1: Estimate?
        if let withError, let withoutError {
            f1 = Estimate(
                Self.harmonicMean(withError.value, withoutError.value), low: Self.harmonicMean(withError.low, withoutError.low),
                high: Self.harmonicMean(withError.high, withoutError.high))
        }
        let mostCommon = Dictionary(grouping: outcomes, by: \.firstWrong).values.map(\.count).max() ?? 0
        self.init(
            solutions: solutions, n: outcomes.count, accuracy: Self.accuracy(outcomes), withError: withError, withoutError: withoutError,
            f1: f1, bestConstant: Double(mostCommon) / Double(outcomes.count))
    }

    private static func accuracy(_ outcomes: [LineFigures.Outcome]) -> Estimate {
        let count = outcomes.count { $0.said == $0.firstWrong }
        let ends = wilsonInterval(successes: count, of: outcomes.count)
        return Estimate(Double(count) / Double(outcomes.count), low: ends.low, high: ends.high)
    }

    private static func harmonicMean(_ a: Double, _ b: Double) -> Double { a + b == 0 ? 0 : 2 * a * b / (a + b) }
}
