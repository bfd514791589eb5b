public import Autodidact
import Predictors
public import Reports
import TaskLibrary
import Tensors

/// The accuracy of a model on held-out problems, and its comparison with a second model if one was named.
///
/// It encodes as `autodidact eval --json` prints it.
public struct EvalOutcome: Sendable, Encodable {
    /// The model's scores.
    public let summary: EvalResultJSON
    /// The model's outcome on each problem.
    public let result: EvaluationResult
    /// The second model; nil if none was named.
    public let comparison: Comparison?
    /// The key of the job's primary measure; nil if the job is judged by accuracy.
    package let primaryMeasure: String?

    /// A second model on the same problems.
    public struct Comparison: Sendable {
        /// Its scores.
        public let summary: EvalResultJSON
        /// Its outcome on each problem.
        public let result: EvaluationResult
        /// The paired test, in which the first model is the candidate and this one the incumbent.
        public let paired: PairedComparison
    }

    /// The outcome of one or two models, on the problems that both have finished.
    init(_ measurements: [AccuracyMeasurement], of work: PreparedEvaluation) throws(ComparisonError) {
        let (task, names) = (work.task, work.names)
        let count = measurements.map(\.result.outcomes.count).min() ?? 0
        let leftOut = measurements.reduce(0) { $0 + $1.leftOut }
        let results = measurements.map { $0.result.outcomes.count > count ? $0.result.restricted(toFirst: count) : $0.result }
        let measures: [JobMeasure] = (task.family as? JobTask).map { JobMeasure.all(for: $0.job.header) } ?? []
        let greedy = measurements.map { Array($0.greedy.prefix(count)) }
        func json(_ place: Int) -> EvalResultJSON {
            var json = EvalResultJSON(
                model: names[place], task: task.family.card.slug, result: results[place], leftOut: leftOut,
                votedBy: task.file?.votedBy, notes: measurements[place].conditions + measurements[place].notes)
            let computed = work.subjects[place].measured.flatMap { PrecisionInForce(of: $0.policy) }
            (json.precision, json.arithmetic) = (computed?.precision.rawValue, computed?.arithmetic.rawValue)
            json.winner = work.subjects[place].predictor?.name
            if !measures.isEmpty, !greedy[place].isEmpty {
                json.jobMeasures = measures.map { $0.measured(greedy[place], improved: place == 0 ? nil : greedy[0]) }
            }
            return json
        }
        summary = json(0)
        result = results[0]
        primaryMeasure = (task.family as? JobTask).flatMap { JobMeasure.primary(for: $0.job.header) }?.key
        guard results.count > 1 else {
            comparison = nil
            return
        }
        comparison = Comparison(
            summary: json(1), result: results[1], paired: try PairedComparison.between(incumbent: results[1], candidate: results[0]))
    }

    private enum CodingKeys: String, CodingKey {
        case compare, difference, pValue, won, lost, mcNemar
    }

    /// Encodes the fields of `summary`, those of the second model under `compare`, and the paired test.
    public func encode(to encoder: any Encoder) throws {
        try summary.encode(to: encoder)
        guard let comparison else { return }
        let paired = comparison.paired
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(comparison.summary, forKey: .compare)
        try container.encode(RunResultJSON.Difference(paired), forKey: .difference)
        try container.encode(paired.pValue, forKey: .pValue)
        // Only greedy responses are won and lost.
        guard result.hasGreedy, comparison.result.hasGreedy else { return }
        try container.encode(paired.won, forKey: .won)
        try container.encode(paired.lost, forKey: .lost)
        try container.encode(paired.mcNemarP, forKey: .mcNemar)
    }
}

extension EvaluationResult {
    /// The outcomes of the first problems; tokens and unscorable verdicts are only known as totals, which stay as they are.
    fileprivate func restricted(toFirst count: Int) -> EvaluationResult {
        EvaluationResult(
            split: split, samplesPerProblem: samplesPerProblem, temperature: temperature, weightsHash: weightsHash,
            outcomes: Array(outcomes.prefix(count)), tokens: tokens, meanTokens: meanTokens, unscorable: unscorable,
            cutOff: cutOff)
    }
}
