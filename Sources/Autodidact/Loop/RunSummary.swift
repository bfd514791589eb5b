/// The final result of a run: base and final incumbent on the sealed problems, which are read once.
public struct RunSummary: Sendable, Hashable, Codable {
    /// The base model on the sealed problems.
    public let before: EvaluationResult
    /// The final incumbent on the same problems.
    public let after: EvaluationResult
    /// Their paired comparison.
    public let comparison: PairedComparison
    /// Example episodes on sealed problems: the base's and the final incumbent's greedy responses, pairwise.
    public let examples: [ExamplePair]
    /// SHA-256 of the final incumbent's weights.
    public let weightsHash: String
    /// The time of the whole run by phase, including resumed parts.
    public let seconds: PhaseSeconds
    /// Wall seconds of the whole run, resumed parts included.
    public let wallSeconds: Double
    /// Facts that weaken the result, each a sentence without its full stop; nil if none is known.
    public internal(set) var caveats: [String]?

    /// A summary.
    public init(
        before: EvaluationResult, after: EvaluationResult, comparison: PairedComparison, examples: [ExamplePair], weightsHash: String,
        seconds: PhaseSeconds, wallSeconds: Double
    ) {
        self.before = before
        self.after = after
        self.comparison = comparison
        self.examples = examples
        self.weightsHash = weightsHash
        self.seconds = seconds
        self.wallSeconds = wallSeconds
    }
}

/// The greedy responses to one problem before and after a run.
public struct ExamplePair: Sendable, Hashable, Codable {
    /// The problem's prompt.
    public let prompt: String
    /// The base model's response.
    public let before: String
    /// The verdict on `before`.
    public let verdictBefore: Verdict
    /// The final model's response.
    public let after: String
    /// The verdict on `after`.
    public let verdictAfter: Verdict
    /// All turns of the base model's episode; nil for a single response.
    public private(set) var turnsBefore: [TurnText]?
    /// All turns of the final model's episode; nil for a single response.
    public private(set) var turnsAfter: [TurnText]?

    /// A pair.
    public init(prompt: String, before: String, verdictBefore: Verdict, after: String, verdictAfter: Verdict) {
        self.prompt = prompt
        self.before = before
        self.verdictBefore = verdictBefore
        self.after = after
        self.verdictAfter = verdictAfter
    }
}

extension ExamplePair {
    /// Selects examples of a run's effect: three quarters with a changed verdict and the rest unchanged, as far as both are available.
    package static func selection(before: [Episode], after: [Episode], count: Int = 8) -> [ExamplePair] {
        let pairs = zip(before, after)
        let changed = pairs.filter { $0.verdict.isCorrect != $1.verdict.isCorrect }
        let unchanged = pairs.filter { $0.verdict.isCorrect == $1.verdict.isCorrect }
        let fromChanged = min(changed.count, max(count * 3 / 4, count - unchanged.count))
        return (changed.prefix(fromChanged) + unchanged.prefix(count - fromChanged)).map(ExamplePair.init)
    }

    private init(before: Episode, after: Episode) {
        self.init(
            prompt: before.problem.prompt, before: before.response, verdictBefore: before.verdict, after: after.response,
            verdictAfter: after.verdict
        )
        (turnsBefore, turnsAfter) = (before.transcript, after.transcript)
    }
}
