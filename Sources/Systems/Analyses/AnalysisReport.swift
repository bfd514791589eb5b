import Autodidact

/// The result of analysing a model on the held-out problems of a task.
public struct AnalysisReport: Sendable, Hashable, Codable {
    /// The name of the analysis.
    public let analysis: String
    /// The model's name.
    public let model: String
    /// The task's name.
    public let task: String
    /// The number of held-out problems.
    public let n: Int
    /// The number of responses that were sampled for each problem; nil if the analysis decides that itself.
    public let k: Int?
    /// The figures, in the order in which they are shown.
    public let figures: [AnalysisFigure]
    /// What the result means for the user, in plain words.
    public let conclusion: String
    /// Caveats on this result, each a sentence without a final full stop.
    public let notes: [String]
    /// The episodes that the analysis selected or annotated; nil for single-turn tasks.
    public let episodes: [AnalysedEpisode]?

    /// The report of an analysis on a bench.
    package init(_ findings: AnalysisFindings, of slug: String, on bench: AnalysisBench, samples: Int?) {
        (analysis, model, task, n, k) = (slug, bench.policy.name, bench.family.card.slug, bench.problems.count, samples)
        (figures, conclusion, notes, episodes) = (findings.figures, findings.conclusion, findings.notes, findings.episodes)
    }
}
