/// A study that can also be run on any model and task, without training: `autodidact study SLUG --task FILE`.
///
/// A system's study joins by conforming; `SystemEntry.analysis` then finds it.
package protocol ModelAnalysis: Sendable {
    /// Its default sizes, and the options that it reads.
    var design: AnalysisDesign { get }

    /// Measures the bench's model on its problems.
    ///
    /// - Throws: `AnalysisRefusal` before the work; `WorkshopError`, `RolloutError`, `CancellationError`, or any error of the policy.
    func findings(on bench: AnalysisBench) async throws -> AnalysisFindings
}

/// The default sizes of an analysis, with which a small model takes minutes.
package struct AnalysisDesign: Sendable, Hashable {
    /// The number of held-out problems.
    package let problems: Int
    /// The samples of each problem; nil if the analysis chooses them itself.
    package var samples: Int?
    /// The fewest samples from which its figures can be computed.
    package var fewestSamples = 1
    /// The guidance weights; nil if the analysis does not mix an adapter with its base.
    package var guidance: [Float]?
    /// Whether it compares methods at equal tokens, those of prompts included.
    package var comparesTokens = false
    /// Whether it is for tasks of several turns, and not for those of one answer.
    package var playsEpisodes = false
}

/// The result of an analysis.
package struct AnalysisFindings: Sendable, Hashable {
    package let figures: [AnalysisFigure]
    /// The consequence for the user, in plain words.
    package let conclusion: String
    /// Limits of this result, each a sentence without its full stop.
    package let notes: [String]
    /// The episodes that it has chosen or marked; nil for tasks of one answer.
    package var episodes: [AnalysedEpisode]?
}

/// An error for a model or task on which an analysis cannot be run.
package struct AnalysisRefusal: Error, Hashable, CustomStringConvertible {
    /// One sentence with the cause and the remedy.
    package let description: String
}

extension SystemEntry {
    /// Its analysis of a user's model; nil if it has none.
    package var analysis: (any ModelAnalysis)? { study as? any ModelAnalysis }
}
