public import Autodidact
public import Reports
import TaskLibrary
public import Tensors

/// The accuracy of a test-time strategy, beside plain sampling of the same model with as many tokens.
public struct EffortOutcome: Sendable, Encodable {
    /// The model's name.
    public let model: String
    /// The task's slug.
    public let task: String
    /// The effort that was measured; for a named solver, the lowest effort that makes as many attempts, or else `high`.
    public let effort: Effort
    /// The named solver that was measured; nil for an effort.
    public private(set) var named: Named?
    /// The description of the solver.
    public let solver: String
    /// The held-out problems on which the solver was judged.
    public let n: Int
    /// The share of them that it solved.
    public let accuracy: Estimate
    /// The mean number of tokens for a question.
    public let tokens: Double
    /// One plain response: the mean over all that were sampled.
    public let sample: Rival
    /// The majority vote of as many plain responses as fit into the same tokens.
    public let vote: Rival
    /// The greedy response; nil if the model cannot decode greedily.
    public let greedy: Rival?
    /// The majority vote of the very samples among which the solver chose; nil if it does more than choose.
    public let majority: Rival?
    /// Whether any of those samples is right (pass@n); nil in the same case.
    public let ceiling: Rival?
    /// The calibration errors of the solver's confidence; nil if it states none.
    public let calibration: Calibration.Errors?
    /// The problems that were skipped because the token budget ran out or an endpoint failed; nil if there are none.
    public let leftOut: Int?
    /// The model whose majority vote labelled the file; nil if the answers are not known to be votes.
    public let votedBy: String?
    /// The precision at which the model computed; nil for a remote model.
    public let precision: Precision?
    /// The arithmetic of its matrix products; nil for a remote model.
    public let arithmetic: Arithmetic?
    /// The measures of a recognised job on the solver's responses, such as chrF; nil if it has none.
    public let jobMeasures: [MeasuredValue]?
    /// The key of the measure by which the job is judged; nil if that is accuracy.
    public let primaryMeasure: String?
    /// The problems that were requested, including the skipped ones.
    let problems: Int

    private enum CodingKeys: CodingKey {
        case model, task, effort, named, solver, n, accuracy, tokens, sample, vote, greedy, majority, ceiling, calibration, leftOut,
            votedBy, precision,
            arithmetic, jobMeasures, primaryMeasure
    }

    /// All baselines that were measured, in the order in which they are printed.
    public var rivals: [Rival] { [majority, vote, sample, greedy, ceiling].compactMap(\.self) }

    /// A solver of the catalogue, with the settings at which it answered.
    public struct Named: Sendable, Encodable {
        /// The name after `--solver`.
        public let slug: String
        /// The value of each key.
        public let settings: [String: String]
        /// The tokens that were sampled or scored before the first question, which `tokens` leaves out.
        public let preparationTokens: Int
    }

    /// A baseline on the same problems.
    public struct Rival: Sendable, Encodable {
        /// The baseline's name.
        public let name: String
        /// The problems on which it was judged.
        public let n: Int
        /// The share of them that it solved.
        public let accuracy: Estimate
        /// The mean number of tokens for a question.
        public let tokens: Double
        /// The solver's accuracy minus the baseline's, on the problems on which both were judged.
        public let difference: RunResultJSON.Difference
        /// The p-value of that difference.
        public let pValue: Double
        /// The job's measures on one response to each problem, with the solver's lead; nil if it has none, and for pass@n.
        public let jobMeasures: [MeasuredValue]?

        init(_ way: SolverMeasurement.Way, behind measurement: SolverMeasurement, jobMeasures: [MeasuredValue]?) throws(ComparisonError) {
            self.jobMeasures = jobMeasures
            let comparison = try measurement.comparison(with: way)
            (name, accuracy, tokens) = (way.name, way.accuracy, way.tokens)
            n = way.share_P.count { $0 != nil }
            (difference, pValue) = (RunResultJSON.Difference(comparison), comparison.pValue)
        }
    }

    init(
        _ measurement: SolverMeasurement, of effort: Effort, named: Named? = nil, model: any Policy, name: String, task: String,
        problems: [Problem], job: Job.Header?, votedBy: String?
    ) throws(ComparisonError) {
        let solver = measurement.solver
        (self.model, self.task, self.effort, self.solver) = (name, task, effort, solver.name)
        self.named = named
        let computed = PrecisionInForce(of: model)
        (precision, arithmetic) = (computed?.precision, computed?.arithmetic)
        (n, accuracy, tokens) = (solver.share_P.count { $0 != nil }, solver.accuracy, solver.tokens)
        jobMeasures = solver.measures(of: job, on: problems)
        primaryMeasure = job.flatMap { JobMeasure.primary(for: $0) }?.key
        func rival(_ way: SolverMeasurement.Way) throws(ComparisonError) -> Rival {
            try Rival(way, behind: measurement, jobMeasures: way.measures(of: job, on: problems, improved: measurement.solver))
        }
        sample = try rival(measurement.sample)
        (vote, greedy) = (try rival(measurement.vote), try measurement.greedy.map(rival))
        (majority, ceiling) = (try measurement.majority.map(rival), try measurement.ceiling.map(rival))
        calibration = Calibration.errors(of: measurement.certainty)
        let left = problems.count - measurement.solutions.count
        (leftOut, self.problems, self.votedBy) = (left > 0 ? left : nil, problems.count, votedBy)
    }
}

extension SolverMeasurement.Way {
    /// A job's measures on the responses as `apply` writes them; nil without measures or responses.
    fileprivate func measures(of job: Job.Header?, on problems: [Problem], improved: SolverMeasurement.Way? = nil) -> [MeasuredValue]? {
        guard let job, !response_P.isEmpty else { return nil }
        func rows(of way: SolverMeasurement.Way, for measure: JobMeasure) -> [[Double]] {
            zip(way.response_P, problems).map { measure.statistics(ofApplied: $0.text, isTruncated: $0.isTruncated, to: $1) }
        }
        let values: [MeasuredValue] = JobMeasure.all(for: job).map { measure in
            measure.measured(rows: rows(of: self, for: measure), improved: improved.map { rows(of: $0, for: measure) })
        }
        return values.isEmpty ? nil : values
    }
}
