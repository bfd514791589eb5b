import Autodidact
import Randomness

extension StudyBench {
    /// A bench that trains a new adapter over this one's policy, which stays as it is; this bench counts its tokens.
    func withNewAdapter(rank: Int) async throws -> StudyBench {
        try await over(policy.inAdapterForm(rank: rank, key: SeedTree(root: seed)("adapter")).copy())
    }

    /// A bench for another policy, whose present state is its base; its tokens count in this bench unless `isCounted` is false.
    func over(_ policy: any TrainablePolicy, isCounted: Bool = true) async throws -> StudyBench {
        StudyBench(
            policy: policy, base: try await policy.snapshot(), seed: seed, draw: draw, scale: scale, shared: shared,
            parent: isCounted ? self : nil, events: events)
    }

    /// A solver's judged answers, with other draws for each seed; their tokens count as measuring.
    func solve(_ problems: [Problem], of family: any TaskFamily, as plan: SolvingPlan) async throws -> [(
        solution: Solution, verdict: Verdict
    )] {
        let solved = try await Evaluator(family: family, levels: [], settings: EvaluationSettings(), draw: draw, meter: meter)
            .solve(problems, as: plan, by: policy, stream: "seed \(seed)")
        count(evaluated: solved.reduce(0) { $0 + $1.solution.tokens })
        return solved
    }
}
