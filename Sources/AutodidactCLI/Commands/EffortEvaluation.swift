public import ArgumentParser
public import Autodidact
import Composition
import Reports
import RunStore
import TaskLibrary
import Texts

extension Effort: ExpressibleByArgument {}

/// What `autodidact eval --effort` finds: a way of answering, and beside it plain responses of the same model at equal tokens.
struct EffortOutcome: Encodable {
    let model: String
    let task: String
    let effort: Effort
    /// The way of answering that the effort stands for.
    let solver: String
    /// Held-out problems on which it was judged.
    let n: Int
    let accuracy: Estimate
    /// The mean tokens that a question took.
    let tokens: Double
    /// One plain response, as the mean of all that were sampled.
    let sample: Rival
    /// The majority of as many plain responses as the same tokens buy.
    let vote: Rival
    /// The most probable response; absent where the model gives none.
    let greedy: Rival?
    /// How far its confidence is from how often it is right; absent where it states none.
    let calibration: Calibration.Errors?
    /// Problems that were to be measured too, before a budget of tokens was spent or an endpoint failed; absent where none was left out.
    let leftOut: Int?
    /// The model whose majority vote the answers are; absent where they are not known to be votes.
    let votedBy: String?
    /// All problems that were to be measured.
    let problems: Int

    private enum CodingKeys: CodingKey {
        case model, task, effort, solver, n, accuracy, tokens, sample, vote, greedy, calibration, leftOut, votedBy
    }

    /// Another way on the same problems.
    struct Rival: Encodable {
        let name: String
        let n: Int
        let accuracy: Estimate
        let tokens: Double
        /// By how much the solver is right more often, over the problems on which both were judged.
        let difference: RunResultJSON.Difference
        let pValue: Double

        init(_ way: SolverMeasurement.Way, behind measurement: SolverMeasurement) throws(ComparisonError) {
            let comparison = try measurement.comparison(with: way)
            (name, accuracy, tokens) = (way.name, way.accuracy, way.tokens)
            n = way.share_P.count { $0 != nil }
            (difference, pValue) = (RunResultJSON.Difference(comparison), comparison.pValue)
        }
    }

    init(
        _ measurement: SolverMeasurement, of effort: Effort, model: String, task: String, problems: Int, votedBy: String?
    ) throws(ComparisonError) {
        let solver = measurement.solver
        (self.model, self.task, self.effort, self.solver) = (model, task, effort, solver.name)
        (n, accuracy, tokens) = (solver.share_P.count { $0 != nil }, solver.accuracy, solver.tokens)
        sample = try Rival(measurement.sample, behind: measurement)
        vote = try Rival(measurement.vote, behind: measurement)
        greedy = try measurement.greedy.map { way throws(ComparisonError) in try Rival(way, behind: measurement) }
        calibration = Calibration.errors(of: measurement.certainty)
        let left = problems - measurement.solutions.count
        (leftOut, self.problems, self.votedBy) = (left > 0 ? left : nil, problems, votedBy)
    }

    /// For people.
    func text(color: TerminalColor) -> String {
        func cells(_ name: String, _ accuracy: Estimate, _ tokens: Double) -> [String] {
            [name, Figures.percent(accuracy.value), Figures.interval(accuracy), Figures.count(tokens.rounded())]
        }
        let rivals = [vote, sample, greedy].compactMap(\.self).map { rival in
            let difference = Estimate(rival.difference.estimate, low: rival.difference.low, high: rival.difference.high)
            return cells(rival.name, rival.accuracy, rival.tokens)
                + ["\(Figures.signed(difference.value)) points \(Figures.interval(difference)), \(Figures.pEquals(rival.pValue))"]
        }
        let columns = [
            TextColumn(counted(n, "held-out problem")), TextColumn("right", isRightAligned: true), TextColumn(""),
            TextColumn("tokens", isRightAligned: true), TextColumn("\(solver) against it"),
        ]
        let ways = table(columns: columns, rows: [cells(solver, accuracy, tokens)] + rivals, color: color)
        let note = calibration.map { errors in
            "\n\nIts confidence is off by \(Figures.fixed(errors.raw * 100, 1)) points on average, and by "
                + "\(Figures.fixed(errors.calibrated * 100, 1)) once it is calibrated on other answers (n = \(errors.answers))."
        }
        return "\(shortName(model)) on \(task), effort \(effort.rawValue): \(solver)\n\n" + ways + (note ?? "")
    }
}

/// Measures what an effort is worth to a model, with a live display where stderr is a terminal.
///
/// - Parameter maximumTokens: The most tokens of a response; as many as the task says where nil.
/// - Returns: The finding, and why problems were left out where that was not planned.
func effortOutcome(
    of effort: Effort, for measured: MeasuredPolicy, on opened: OpenedTask, levels: [Int], problems count: Int, maximumTokens: Int?,
    console: Console
) async throws -> (outcome: EffortOutcome, failure: (any Error)?) {
    let (family, clock, name) = (opened.family, SystemClock(), measured.policy.name)
    let view = RunView(
        title: "\(shortName(name)) on \(family.card.slug)", style: console.redraws ? .live : .lines, console: console, clock: clock)
    defer { view.close() }
    let evaluator = Evaluator(
        family: family, levels: levels, settings: EvaluationSettings(problems: count),
        maximumTokens: (maximumTokens ?? family.card.maximumResponseTokens) + 1, meter: PhaseMeter(clock: clock), events: view.receive)
    let (problems, end) = (try evaluator.problems(.heldOut), EarlyEnd())
    let measurement = try await evaluator.measure(
        effort.solver, samples: effort.samples, by: measured.policy, on: problems, isGrowing: measured.budget == nil,
        endingWhere: measured.endpoint == nil ? nil : end.isPlanned)
    let done = measurement.solutions.count
    if done < problems.count {
        let spent = end.failure == nil ? measured.budget?.note(measured: done, of: problems.count) : nil
        console.note("note: " + (spent ?? "the result is that of the first \(done) of \(counted(problems.count, "problem"))"))
    }
    let outcome = try EffortOutcome(
        measurement, of: effort, model: name, task: family.card.slug, problems: problems.count, votedBy: opened.file?.votedBy)
    return (outcome, end.failure)
}
