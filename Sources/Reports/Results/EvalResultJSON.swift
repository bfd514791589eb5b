public import Autodidact

/// The JSON that `autodidact eval --json` prints.
///
/// Scripts rely on the names; others may be added.
public struct EvalResultJSON: Sendable, Hashable, Codable {
    /// The model, as the user named it.
    public let model: String
    /// The task's name.
    public let task: String
    /// The number of problems that were evaluated.
    public let n: Int
    /// The number of responses that were sampled for each problem.
    public let k: Int
    /// The share of the k samples that are correct, averaged over the problems (mean@k).
    public let meanAtK: Estimate
    /// The chance that at least one of a problem's k samples is correct (pass@k).
    public let passAtK: Estimate
    /// The share of problems whose greedy response is correct; absent from the JSON if the model gave no greedy responses.
    ///
    /// - Note: Without greedy responses, this property is 0 with the interval [0, 1].
    public let greedy: Estimate
    /// The number of problems that were skipped because the token budget ran out; absent if there are none.
    public let leftOut: Int?
    /// The model whose majority votes are the file's answers; absent if the answers are not known to come from a vote.
    ///
    /// If it is present, "correct" means agreement with that model.
    public let votedBy: String?
    /// The number of responses that were cut off at the token limit; absent if there are none.
    public let cutOff: Int?
    /// Remarks on how the model was prompted and on the result; absent if there are none.
    public let notes: [String]?
    /// Whether any greedy response was judged.
    public let hasGreedy: Bool
    /// The mean of each additional measure that the task defines, by name; absent if it defines none.
    public let measures: [String: Estimate]?
    /// The results after each attempt, if the model may retry a problem after feedback; absent if it gets only one attempt.
    public let attempts: AttemptReport?
    /// The precision at which the model computed, `exact` or `fastest`; absent for a remote model.
    public package(set) var precision: String?
    /// The number format of the model's matrix products, such as `bf16`; absent for a remote model.
    public package(set) var arithmetic: String?
    /// The predictor that answered, such as `fine-tuned encoder`; absent for a language model.
    public package(set) var winner: String?
    /// The measures for this kind of job, such as chrF, computed on the greedy responses; absent if the job has none.
    ///
    /// For the model of `--compare`, each measure also has a `difference`: the value for `--model` minus the value for `--compare`.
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
