/// The settings for evaluating policies during a run and at its end.
public struct EvaluationSettings: Sendable, Hashable, Codable {
    /// Held-out problems, read every generation.
    public var problems: Int
    /// Samples of each problem.
    public var samplesPerProblem: Int
    /// The temperature of those samples; the greedy response is decoded separately, or at 0 is the only sample.
    public var temperature: Float
    /// Sealed problems, read once at the end, by base and final incumbent.
    ///
    /// With 0 the sealed split stays unread for a later test, and the run's summary compares the two on the held-out problems.
    public var sealedProblems: Int

    /// Whether the gate stops reading held-out problems once its decision is certain; for runs of one generation.
    public var stopsEarly = false
    /// The frequency penalty of a local model's greedy responses in a run, which the run's setup gives to the policy.
    package var frequencyPenalty: Float = 0

    /// Creates settings; the defaults are 1,000 problems with 8 samples at temperature 1, and 500 sealed problems.
    public init(problems: Int = 1000, samplesPerProblem: Int = 8, temperature: Float = 1, sealedProblems: Int = 500) {
        self.problems = problems
        self.samplesPerProblem = samplesPerProblem
        self.temperature = temperature
        self.sealedProblems = sealedProblems
    }

    /// Decodes settings of this or an earlier release; keys that were added since keep their defaults.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            problems: try container.decode(Int.self, forKey: .problems),
            samplesPerProblem: try container.decode(Int.self, forKey: .samplesPerProblem),
            temperature: try container.decode(Float.self, forKey: .temperature),
            sealedProblems: try container.decode(Int.self, forKey: .sealedProblems))
        stopsEarly = try container.decodeIfPresent(Bool.self, forKey: .stopsEarly) ?? stopsEarly
        frequencyPenalty = try container.decodeIfPresent(Float.self, forKey: .frequencyPenalty) ?? frequencyPenalty
    }

    /// Refuses values outside their range; `prefix` names the group in messages.
    public func validate(prefix: String = "evaluation.") throws(SettingsError) {
        try CountLimits.check(problems, key: prefix + "problems", from: 1, upTo: CountLimits.items)
        try CountLimits.check(sealedProblems, key: prefix + "sealedProblems", from: 0, upTo: CountLimits.items)
        try CountLimits.check(samplesPerProblem, key: prefix + "samplesPerProblem", from: 1, upTo: CountLimits.samples)
        guard temperature > 0 && temperature <= 10 || temperature == 0 && samplesPerProblem == 1 else {
            throw .outOfRange(key: prefix + "temperature", value: "\(temperature)", allowed: "above 0, at most 10; or 0 with one sample")
        }
        guard 0...2 ~= frequencyPenalty else {
            throw .outOfRange(key: prefix + "frequencyPenalty", value: "\(frequencyPenalty)", allowed: "0 to 2")
        }
    }

    /// One line for each key.
    public static var help: [String: String] {
        [
            "problems": "held-out problems that the gate reads every generation",
            "samplesPerProblem": "samples of each held-out and sealed problem",
            "temperature": "temperature of evaluation; greedy responses are decoded separately, or at 0 are the only sample",
            "sealedProblems": "sealed problems, read once at the end; 0 = none, and the result is that of the held-out problems",
            "stopsEarly": "stop reading held-out problems once the gate's decision is certain (needs generations=1)",
            "frequencyPenalty": "lower a token's logit by this each time a local model's greedy response has it, which ends loops",
        ]
    }
}
