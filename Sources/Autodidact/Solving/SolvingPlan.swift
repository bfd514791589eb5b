public import Randomness

/// A solver with the limits and the temperature at which it answers.
///
/// ```swift
/// let plan = SolvingPlan(CriticSearch(by: .itself), attempts: 4, temperature: 0.7)
/// let means = plan.means(policy, options: SamplingOptions(maximumTokens: 64), key: seed)
/// let solutions = try await plan.solver.solutions(to: problems.map(\.question), with: means)
/// ```
public struct SolvingPlan: Sendable {
    /// The solver.
    public let solver: any Solver
    /// The most responses that are written for a question.
    public var attempts: Int
    /// The token budget of a question, as `SolvingMeans.tokens` counts it; nil if `attempts` is the only limit.
    public var tokens: Int?
    /// The sampling temperature; nil for that of the caller's options.
    public var temperature: Float?

    /// A plan.
    public init(_ solver: any Solver, attempts: Int, tokens: Int? = nil, temperature: Float? = nil) {
        precondition(attempts > 0 && tokens ?? 1 > 0, "\(attempts) attempts in \(tokens ?? 1) tokens")
        (self.solver, self.attempts, self.tokens, self.temperature) = (solver, attempts, tokens, temperature)
    }

    /// A budget that no answer reaches, and whose sums do not overflow.
    private static let unlimited = 1 << 40

    /// The means by which a policy answers under this plan.
    ///
    /// - Parameter answer: Reads the answers that votes are counted by; nil if only equal texts agree.
    public func means(
        _ policy: any Policy, options: SamplingOptions, key: SeedTree, answer: SolvingMeans.AnswerReader? = nil
    ) -> SolvingMeans {
        var options = options
        if let temperature { options.temperature = temperature }
        var means = SolvingMeans(policy, tokens: tokens ?? Self.unlimited, options: options, key: key) { response, question in
            if let answer { answer(response, question) } else { JudgedResponse.said(in: response) }
        }
        means.attempts = attempts
        return means
    }
}
