/// A level of inference-time effort: a solver, and its token budget as a multiple of a direct answer's.
///
/// ```swift
/// let (effort, options) = (Effort.medium, SamplingOptions(maximumTokens: 64))
/// let means = SolvingMeans(policy, samples: effort.samples, options: options, key: seed)
/// let solutions = try await effort.solver.solutions(to: problems.map(\.question), with: means)
/// ```
public enum Effort: String, Sendable, Hashable, Codable, CaseIterable {
    /// A direct answer.
    case low
    /// About four times its tokens.
    case medium
    /// About sixteen times.
    case high

    /// The solver and budget of each effort.
    ///
    /// This table is their only definition. `autodidact eval --effort` measures one row, and the study `correctbench` compares
    /// alternatives.
    private var way: (solver: any Solver, samples: Int) {
        switch self {
        case .low: (Direct(), 1)
        case .medium: (WeightedVote(), 4)
        case .high: (WeightedVote(), 16)
        }
    }

    /// The solver.
    public var solver: any Solver { way.solver }

    /// The budget of a question, in responses of the greatest length.
    public var samples: Int { way.samples }

    /// The solver with its limit.
    public var plan: SolvingPlan { SolvingPlan(solver, attempts: samples) }
}
