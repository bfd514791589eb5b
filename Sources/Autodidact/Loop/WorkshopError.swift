/// An error that aborts a generation.
public enum WorkshopError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The task has no more training problems on the run's levels.
    case noProblems(task: String)
    /// A method needs multiple-choice questions, but the task's are open-ended.
    case noChoices(task: String)
    /// A held-out or sealed problem was about to be trained on.
    case heldOutLeak(problem: String, split: Split)
    /// A sequence labelled as training data begins with the prompt of a problem that only evaluations may see.
    case heldOutPrompt(problem: String)
    /// The verifier failed on too many responses for its other verdicts to be trusted.
    case tooManyUnscorable(unscorable: Int, verdicts: Int, reason: String)
    /// Too many problems got no response for the evaluation to be meaningful.
    case tooManyUnanswered(unanswered: Int, problems: Int, reason: String)
    /// The objective needs an input that a sequence does not carry.
    case missingInput(ObjectiveRequirement, problem: String)
    /// Several gradients in a row were not finite.
    case gradientNotFinite(stepsInARow: Int)

    /// The error message.
    public var description: String {
        switch self {
        case .noProblems(let task):
            "task '\(task)' has no more training problems on the chosen levels; choose more levels or fewer problems"
        case .noChoices(let task):
            "task '\(task)' asks open questions, but this recipe needs multiple-choice questions, such as those of task choice"
        case .heldOutLeak(let problem, let split):
            "problem \(problem) is \(split.rawValue) and must not be learned from; take training problems from the workshop"
        case .heldOutPrompt(let problem):
            "a sequence attributed to training problem \(problem) has the prompt of a held-out or sealed problem"
        case .tooManyUnscorable(let unscorable, let verdicts, let reason):
            "the verifier could not judge \(unscorable) of \(counted(verdicts, "response")) (the last: \(reason)); fix the verifier or "
                + "the task"
        case .tooManyUnanswered(let unanswered, let problems, let reason):
            "\(unanswered) of \(counted(problems, "problem")) got no response, which is too many for an evaluation (the "
                + "last: \(reason))"
        case .missingInput(let requirement, let problem):
            "the objective needs \(requirement.rawValue), which a sequence of problem \(problem) does not carry"
        case .gradientNotFinite(let steps):
            "the gradient was not finite in \(counted(steps, "step")) in a row; lower the learning rate"
        }
    }
}
