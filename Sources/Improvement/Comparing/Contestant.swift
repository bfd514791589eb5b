import Autodidact
import Reports

/// A recipe, a solver or a predictor that is ready to compete.
protocol Contestant {
    /// The name that the user gave it.
    var name: String { get }
    /// The most sequences that its pilot samples, scores and trains on.
    var pilotSequences: Double { get }
    /// The seconds that its own downloads took.
    var downloadSeconds: Double { get }

    /// Measures its costs by a short trial whose result is discarded; no verdict on `rows` is read.
    mutating func pilot(on rows: [Problem]) async throws -> ComparisonBudget.Demand

    /// Spends the tokens and answers the rows, after its pilot.
    ///
    /// - Parameters:
    ///   - isLate: Whether it must end as soon as it can.
    ///   - files: The folder in which the rows of a job are kept, for its command.
    func compete(on rows: [Problem], tokens: Int, files: ComparisonFolder, isLate: @escaping @Sendable () -> Bool) async throws
        -> ContestantOutcome
}

extension Contestant {
    var downloadSeconds: Double { 0 }
}
