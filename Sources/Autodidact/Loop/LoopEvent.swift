/// An event that a running loop reports to observers, which cannot affect the run.
public enum LoopEvent: Sendable {
    /// The base was evaluated on the held-out problems.
    case baseline(EvaluationResult)
    /// A run resumes after the committed generations from the current incumbent, which after a rollback is not the last one promoted.
    case resumed(committed: [GenerationRecord], baseline: EvaluationResult, incumbent: EvaluationResult)
    /// A generation begins.
    case generationStarted(number: Int, of: Int)
    /// A phase has completed `done` of `total` units: episodes and continuations (including a search's turns) when sampling, sequences when
    /// training, and responses when evaluating.
    case progress(phase: Phase, done: Int, total: Int, tokens: Int)
    /// The verifier could not judge a response; reported immediately for the first such response of an evaluation or generation.
    case verdictMissing(phase: Phase, cause: String)
    /// A generation was committed.
    case generationCommitted(GenerationRecord)
    /// The run is over.
    case finished(RunSummary)
}
