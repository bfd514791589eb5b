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
    /// The restriction of responses, such as to the task's labels.
    package var decoding = Decoding()
    /// The most tokens of a response if a request states no limit; nil for a share of the context.
    package var responseTokens: Int?

    package init(_ plan: SolvingPlan, name: String, resamples: Bool) { (self.plan, self.name, self.resamples) = (plan, name, resamples) }

    /// The most tokens of a response to a request without a limit, which must leave room for examples and further attempts.
    func usualResponseTokens(room: Int) -> Int {
        max(1, min(room, responseTokens ?? min(room / 2, (plan.tokens ?? .max) / plan.attempts)))
    }

    /// The solver of a reasoning effort.
    init(_ effort: Effort) { self.init(effort.plan, name: effort.rawValue, resamples: effort != .low) }
}

/// A server has one solver of each name.
extension ServedSolver: Hashable {
    package static func == (first: Self, second: Self) -> Bool { first.name == second.name }

    package func hash(into hasher: inout Hasher) { hasher.combine(name) }
}
