public import Autodidact
import TaskLibrary

/// A warning that a run's accuracy is not its share of right responses.
struct AccuracyWarning {
    let title: String
    let text: String

    static let judged = AccuracyWarning(
        title: "Judged by a model", text: "accuracy is the share of responses that it accepts, which can rise while they get worse")

    static func voted(by voter: String) -> AccuracyWarning {
        AccuracyWarning(title: "Voted answers", text: VotedAnswers.sentence(by: voter))
    }

    var sentence: String { "\(title): \(text)" }
}

/// The caveat for figures that rest on answers which a model voted for.
public enum VotedAnswers {
    /// One sentence without its end; it begins with a small letter.
    public static func sentence(by voter: String) -> String {
        "the answers are the majority vote of \(voter): figures say how far a model agrees with it, not how often it is right"
    }
}

extension RunManifest {
    /// The sentence for people, if the run's answers are votes; otherwise nil.
    public var votedSentence: String? { votedBy.map { AccuracyWarning.voted(by: $0).sentence } }

    /// The warnings that summary, report and model card show.
    var accuracyWarnings: [AccuracyWarning] {
        var warnings: [AccuracyWarning] = []
        if let votedBy { warnings.append(.voted(by: votedBy)) }
        if taskFile?.verifier.hasPrefix(JudgeRowVerifier.mark) == true { warnings.append(.judged) }
        return warnings
    }
}
