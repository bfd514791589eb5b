public import Autodidact
public import Reports
import TaskLibrary
public import Tensors

/// The accuracy of a solver (a test-time strategy), compared with plain sampling from the same model with as many tokens.
public struct EffortOutcome: Sendable, Encodable {
    /// The model's name.
    public let model: String
    /// The task's name.
    public let task: String
    /// The level of `--effort` that was measured.
    ///
    /// With `--solver`, it is the lowest level that makes at least as many attempts as the solver, or `high` if no level does.
    public let effort: Effort
    /// The solver that `--solver` named; nil with `--effort`.
    public private(set) var named: Named?
    /// The description of the solver.
    public let solver: String
    /// The number of held-out problems on which the solver was judged.
    public let n: Int
    /// The share of those problems that the solver got right.
    public let accuracy: Estimate
    /// The mean number of tokens that the solver spent on a problem.
    public let tokens: Double
    /// The baseline of one sampled response, with its accuracy averaged over all samples.
    public let sample: Rival
    /// The baseline of a majority vote over as many sampled responses as fit into the solver's number of tokens.
    public let vote: Rival
    /// The baseline of one greedy response; nil if the model cannot decode greedily.
    public let greedy: Rival?
    /// The baseline of a majority vote over the solver's own samples; nil unless the solver only chooses among samples.
    public let majority: Rival?
    /// The upper bound that counts a problem as solved if any of the solver's samples is right (pass@n); nil if `majority` is nil.
    public let ceiling: Rival?
    /// The calibration errors of the solver's confidence; nil if the solver reports no confidence.
    public let calibration: Calibration.Errors?
    /// The number of problems that were skipped because the token budget ran out or an endpoint failed; nil if there are none.
    public let leftOut: Int?
    /// The model whose majority votes are the file's answers; nil if the answers are not known to come from a vote.
    public let votedBy: String?
    /// The precision at which the model computed; nil for a remote model.
    public let precision: Precision?
    /// The number format of the model's matrix products; nil for a remote model.
    public let arithmetic: Arithmetic?
    /// The measures for this kind of job, such as chrF, computed on the solver's responses; nil if the job has none.
    public let jobMeasures: [MeasuredValue]?
    /// The key of the job's primary measure in `jobMeasures`; nil if the job is judged by accuracy.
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

    /// The solver that `--solver` named, with its settings.
    public struct Named: Sendable, Encodable {
        /// The solver's name, as given to `--solver`.
        public let slug: String
        /// The value of each of the solver's settings, by key.
        public let settings: [String: String]
        /// The number of tokens that the solver sampled or scored before the first problem; they are not included in `tokens`.
        public let preparationTokens: Int
    }

    /// A baseline that was evaluated on the same problems as the solver.
    public struct Rival: Sendable, Encodable {
        /// The baseline's name.
        public let name: String
        /// The number of problems on which the baseline was judged.
        public let n: Int
        /// The share of those problems that the baseline got right.
        public let accuracy: Estimate
        /// The mean number of tokens that the baseline spent on a problem.
        public let tokens: Double
        /// The solver's accuracy minus the baseline's, on the problems on which both were judged.
        public let difference: RunResultJSON.Difference
        /// The p-value of that difference.
        public let pValue: Double
        /// The job's measures, such as chrF, on one response of the baseline to each problem; nil if the job has none, and for pass@n.
        ///
        /// Each measure's `difference` is the solver's value minus the baseline's.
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
