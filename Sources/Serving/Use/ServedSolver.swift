package import Autodidact

/// The solver by which a server answers a chat request.
package struct ServedSolver: Sendable {
    let plan: SolvingPlan
    /// Its name in messages.
    let name: String
    /// Whether it is pointless at temperature 0.
    let resamples: Bool
    /// Reads the answers that votes are counted by; nil for the journal's reader, or else for whole texts.
    package var answer: SolvingMeans.AnswerReader?

    package init(_ plan: SolvingPlan, name: String, resamples: Bool) { (self.plan, self.name, self.resamples) = (plan, name, resamples) }

    /// The solver of a reasoning effort.
    init(_ effort: Effort) { self.init(effort.plan, name: effort.rawValue, resamples: effort != .low) }
}
