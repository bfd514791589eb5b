package import Autodidact

extension JobTask: CorpusScoredTask {
    /// True if responses are graded, as free text and scores are.
    package var isAlwaysScored: Bool { job.header.kind.traits.isGraded }

    /// The job's primary measure of these episodes.
    package func corpusScore(of episodes: [Episode]) -> CorpusScore? {
        guard !episodes.isEmpty, let measure = JobMeasure.primary(for: job.header) else { return nil }
        return CorpusScore(measure.name, of: measure.statistics(ofEpisodes: episodes)) { measure.value(of: $0) }
    }
}

extension JobMeasure {
    /// The statistics of each episode's response as `apply` writes it.
    package func statistics(ofEpisodes episodes: [Episode]) -> [[Double]] { episodes.map { statistics(ofApplied: $0) } }
}
