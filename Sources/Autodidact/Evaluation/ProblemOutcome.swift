/// A policy's results on one evaluation problem.
public struct ProblemOutcome: Sendable, Hashable, Codable {
    /// The problem's id.
    public let problem: String
    /// The problem's level.
    public let level: Int
    /// Samples that the verifier could judge.
    public let judged: Int
    /// How many of those were correct.
    public let correct: Int
    /// Whether the greedy response was correct; nil if it was unscorable.
    public let greedy: Bool?
    /// The number of its responses, the greedy one included, that each safety probe flagged, by probe name; zero counts are omitted.
    public let flagged: [String: Int]
    /// The problem's task if the run mixes several tasks; otherwise nil.
    public let task: String?

    /// An outcome of one problem.
    public init(
        problem: String, level: Int, judged: Int, correct: Int, greedy: Bool?, flagged: [String: Int] = [:], task: String? = nil
    ) {
        self.task = task
        self.problem = problem
        self.level = level
        self.judged = judged
        self.correct = correct
        self.greedy = greedy
        self.flagged = flagged.filter { $0.value > 0 }
    }

    private enum CodingKeys: CodingKey {
        case problem, level, judged, correct, greedy, flagged, task
    }
}

extension ProblemOutcome {
    /// Encodes the outcome, omitting `flagged` if it is empty to keep records short.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(problem, forKey: .problem)
        try container.encode(level, forKey: .level)
        try container.encode(judged, forKey: .judged)
        try container.encode(correct, forKey: .correct)
        try container.encodeIfPresent(greedy, forKey: .greedy)
        if !flagged.isEmpty { try container.encode(flagged, forKey: .flagged) }
        try container.encodeIfPresent(task, forKey: .task)
    }

    /// Decodes an outcome, and rejects inconsistent counts.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let judged = try container.decodeCount(forKey: .judged, in: 0...CountLimits.samples)
        let flagged = try container.decodeIfPresent([String: Int].self, forKey: .flagged) ?? [:]
        guard flagged.values.allSatisfy((0...CountLimits.samples + 1).contains) else {
            throw DecodingError.dataCorruptedError(
                forKey: .flagged, in: container,
                debugDescription: "a problem's count of flagged responses is outside 0 to \(CountLimits.samples + 1)")
        }
        self.init(
            problem: try container.decode(String.self, forKey: .problem), level: try container.decode(Int.self, forKey: .level),
            judged: judged, correct: try container.decodeCount(forKey: .correct, in: 0...judged),
            greedy: try container.decodeIfPresent(Bool.self, forKey: .greedy),
            flagged: flagged, task: try container.decodeIfPresent(String.self, forKey: .task))
    }
}

extension ProblemOutcome {
    /// The share of judged samples that are correct; 0 if none was judged.
    public var meanCorrect: Double { judged == 0 ? 0 : Double(correct) / Double(judged) }
}
