import Autodidact
package import TaskLibrary
package import Tensors

/// The held-out results of a linear model on words without and with the numbers and categories beside a job's text.
package struct FeatureGain: Sendable {
    /// The job's primary measure, or the accuracy.
    package let before: Double
    package let after: Double
    /// The number of held-out rows.
    package let n: Int

    /// Trains both models; nil unless the gain exceeds two standard errors of the paired difference.
    package init?(of features: UnusedFeatures, cores: Cores) throws {
        guard let plain = try Self.result(on: features.plain, cores: cores), let wide = try Self.result(on: features.widened, cores: cores),
            wide.model.value - plain.model.value > 2 * plain.board.standardError(of: wide.model, against: plain.model) + 1e-9
        else { return nil }
        before = plain.model.value
        after = wide.model.value
        n = plain.board.examples.count
    }

    /// The model of a job with its held-out result; nil if the job lacks the rows for one.
    private static func result(on job: Job, cores: Cores) throws -> (model: Leaderboard.Candidate, board: Leaderboard)? {
        try Task.checkCancellation()
        guard let codec = job.header.codec else { return nil }
        let examples: [Example] = job.answered(.train).map { Example($0, codec: codec) }.filter { $0.target != nil }
        if examples.isEmpty || job.answered(.heldOut).isEmpty { return nil }
        let space = OutputSpace(codec.kind, names: codec.names, training: examples)
        let board = Leaderboard(job: job, codec: codec, space: space, cores: cores)
        let model = WordModel(training: examples, in: space)
        let entry = Leaderboard.Entry(model, kind: "linear model on words", logits: board.examples.map(model.logits))
        return (try board.candidate(of: [entry]), board)
    }
}
