public import Autodidact

/// The JSON that `autodidact eval --json` prints.
///
/// Scripts rely on the names; others may be added.
public struct EvalResultJSON: Sendable, Hashable, Codable {
    /// The model as it was named.
    public let model: String
    /// The task's slug.
    public let task: String
    /// Problems evaluated.
    public let n: Int
    /// Samples for each problem.
    public let k: Int
    /// The mean share of correct samples: `value`, `low`, `high`.
    public let meanAtK: Estimate
    /// The chance that at least one of k samples is correct.
    public let passAtK: Estimate
    /// The share of problems whose greedy response is correct; not written if the model gives none, and then unknown: 0 in [0, 1].
    public let greedy: Estimate
    /// Problems that were to be evaluated too, before a budget of tokens was spent; absent if none was left out.
    public let leftOut: Int?
    /// The model whose majority vote the answers are, so that right means agreement with it; absent if they are not known to be votes.
    public let votedBy: String?
    /// Responses that were cut off at the limit of tokens; absent if none was.
    public let cutOff: Int?
    /// Notes on how the model was asked and on the result, in sentences; absent if there are none.
    public let notes: [String]?
    /// Whether any greedy response was judged.
    public let hasGreedy: Bool
    /// The mean of each further measure of the task, by name; absent if it has none.
    public let measures: [String: Estimate]?
    /// The effect of each attempt; absent for a task of one attempt.
    public let attempts: AttemptReport?
    /// The precision at which the model computed, `exact` or `fastest`; absent for a remote model.
    public package(set) var precision: String?
    /// The arithmetic of its matrix products, such as `bf16`; absent for a remote model.
    public package(set) var arithmetic: String?
    /// The predictor that answered, such as `fine-tuned encoder`; absent for a language model.
    public package(set) var winner: String?
    /// The measures of a recognised job on the greedy responses, such as chrF; absent if it has none.
    ///
    /// Those of a compared model hold the difference: the first model's value minus its own.
    public package(set) var jobMeasures: [MeasuredValue]?

    /// The result of an evaluation.
    public init(model: String, task: String, result: EvaluationResult, leftOut: Int = 0, votedBy: String? = nil, notes: [String] = []) {
        let scores = Scores(result)
        self.model = model
        self.task = task
        n = scores.n
        k = scores.k
        meanAtK = scores.meanAtK
        passAtK = scores.passAtK
        greedy = scores.greedy
        self.leftOut = leftOut > 0 ? leftOut : nil
        self.votedBy = votedBy
        cutOff = result.cutOff.flatMap { $0 > 0 ? $0 : nil }
        self.notes = notes.isEmpty ? nil : notes
        (hasGreedy, measures, attempts) = (scores.hasGreedy, result.meansOfMeasures, result.attempts)
    }

    private enum CodingKeys: CodingKey {
        case model, task, n, k, meanAtK, passAtK, greedy, leftOut, votedBy, cutOff, notes, precision, arithmetic, measures, attempts
        case winner, jobMeasures
    }

    /// A result as it was printed.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        (model, task) = (try container.decode(String.self, forKey: .model), try container.decode(String.self, forKey: .task))
        (n, k) = (try container.decode(Int.self, forKey: .n), try container.decode(Int.self, forKey: .k))
        meanAtK = try container.decode(Estimate.self, forKey: .meanAtK)
        passAtK = try container.decode(Estimate.self, forKey: .passAtK)
        hasGreedy = container.contains(.greedy)
        greedy = try container.decodeIfPresent(Estimate.self, forKey: .greedy) ?? Estimate(0, low: 0, high: 1)
        leftOut = try container.decodeIfPresent(Int.self, forKey: .leftOut)
        votedBy = try container.decodeIfPresent(String.self, forKey: .votedBy)
        cutOff = try container.decodeIfPresent(Int.self, forKey: .cutOff)
        notes = try container.decodeIfPresent([String].self, forKey: .notes)
        precision = try container.decodeIfPresent(String.self, forKey: .precision)
        arithmetic = try container.decodeIfPresent(String.self, forKey: .arithmetic)
        measures = try container.decodeIfPresent([String: Estimate].self, forKey: .measures)
        attempts = try container.decodeIfPresent(AttemptReport.self, forKey: .attempts)
        winner = try container.decodeIfPresent(String.self, forKey: .winner)
        jobMeasures = try container.decodeIfPresent([MeasuredValue].self, forKey: .jobMeasures)
    }

    /// Encodes the result, omitting unknown figures.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(model, forKey: .model)
        try container.encode(task, forKey: .task)
        try container.encode(n, forKey: .n)
        try container.encode(k, forKey: .k)
        try container.encode(meanAtK, forKey: .meanAtK)
        try container.encode(passAtK, forKey: .passAtK)
        if hasGreedy { try container.encode(greedy, forKey: .greedy) }
        try container.encodeIfPresent(leftOut, forKey: .leftOut)
        try container.encodeIfPresent(votedBy, forKey: .votedBy)
        try container.encodeIfPresent(cutOff, forKey: .cutOff)
        try container.encodeIfPresent(notes, forKey: .notes)
        try container.encodeIfPresent(precision, forKey: .precision)
        try container.encodeIfPresent(arithmetic, forKey: .arithmetic)
        try container.encodeIfPresent(measures, forKey: .measures)
        try container.encodeIfPresent(attempts, forKey: .attempts)
        try container.encodeIfPresent(winner, forKey: .winner)
        try container.encodeIfPresent(jobMeasures, forKey: .jobMeasures)
    }
}
