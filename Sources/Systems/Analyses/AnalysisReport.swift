import Autodidact

/// The result of analysing a model on the held-out problems of a task.
public struct AnalysisReport: Sendable, Hashable, Codable {
    /// The slug of the analysis.
    public let analysis: String
    /// The model's name.
    public let model: String
    /// The task's slug.
    public let task: String
    /// The number of held-out problems.
    public let n: Int
    /// The samples of each problem; nil if the analysis chooses them itself.
    public let k: Int?
    /// The figures, in the order in which they are shown.
    public let figures: [AnalysisFigure]
    /// The consequence for the user, in plain words.
    public let conclusion: String
    /// Limits of this result, each a sentence without its full stop.
    public let notes: [String]
    /// The episodes that the analysis has chosen or marked; nil for tasks of one answer.
    public let episodes: [AnalysedEpisode]?

    /// The report of an analysis on a bench.
    package init(_ findings: AnalysisFindings, of slug: String, on bench: AnalysisBench, samples: Int?) {
        (analysis, model, task, n, k) = (slug, bench.policy.name, bench.family.card.slug, bench.problems.count, samples)
        (figures, conclusion, notes, episodes) = (findings.figures, findings.conclusion, findings.notes, findings.episodes)
    }
}
