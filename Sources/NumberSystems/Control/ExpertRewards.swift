/// The rewards that an expert who knows the optimal policy designs: potential shaping, ExpRD and ExpAdaRD (arXiv:2503.21949).
///
/// With the target policy π_T fixed, Q_R is linear in R, so ExpRD and ExpAdaRD are linear programs under these constraints:
/// R differs from the original only in chosen states, |R| ≤ R_max, and Q_R(s, π_T(s)) − Q_R(s, a) ≥ δ(s) for each action that is not
/// optimal, where δ(s) is the least original gap. The last keeps every optimal policy under R optimal under the original reward.
struct ExpertRewards: Sendable {
    /// The lookaheads h of ExpRD's informativeness, in steps.
    static let lookaheads = [1, 4, 16]

    private let world: TabularWorld
    private let gap_SA: [Double]
    /// δ(s); 0 if all actions are optimal.
    private let margin_S: [Double]
    /// For each pair, the coefficients of R in Q_R(s, π_T(s)) − Q_R(s, a).
    private let lead_SA: [[Double]]
    /// The same for the return of each lookahead.
    private let lead_HSA: [[[Double]]]
    /// R_max, the greatest original reward in magnitude.
    private let limit: Double

    /// Solves the world.
    init(_ world: TabularWorld) {
        let gap_SA = world.gaps()
        let target_S = (0..<world.states).map { state in
            world.pairs(of: state).reduce(state * world.actions) { gap_SA[$1] < gap_SA[$0] ? $1 : $0 }
        }
        func leads(steps: Int) -> [[Double]] {
            gap_SA.indices.map { pair in
                var coefficient_SA = gap_SA.map { _ in 0.0 }
                for (first, sign) in [(target_S[pair / world.actions], 1.0), (pair, -1)] {
                    var weight = sign
                    for visited in sequence(first: first, next: { world.next_SA[$0].map { target_S[$0] } }).prefix(steps) {
                        coefficient_SA[visited] += weight
                        weight *= world.discount
                        if abs(weight) < 1e-13 { break }
                    }
                }
                return coefficient_SA
            }
        }
        (self.world, self.gap_SA, limit) = (world, gap_SA, world.reward_SA.reduce(0) { max($0, abs($1)) })
        margin_S = (0..<world.states).map { gap_SA[world.pairs(of: $0)].filter { $0 > 0 }.min() ?? 0 }
        (lead_SA, lead_HSA) = (leads(steps: .max), Self.lookaheads.map(leads))
    }

    /// R(s, a) + γ V*(s′) − V*(s), the shaping by the optimal value as potential.
    var potential: [Double] { gap_SA.map { -$0 } }

    /// ExpRD: adds states to those that have a reward, each time the one that raises the informativeness most.
    func sparse(adding budget: Int) -> (states: [Int], reward_SA: [Double]) {
        var states = (0..<world.states).filter { world.reward_SA[world.pairs(of: $0)].contains { $0 != 0 } }
        for _ in 0..<budget {
            let tried = (0..<world.states).filter { !states.contains($0) }.map { ($0, informativeness(mostInformative(on: states + [$0]))) }
            if let best = tried.max(by: { $0.1 < $1.1 - 1e-7 }) { states.append(best.0) }
        }
        return (states, mostInformative(on: states))
    }

    /// I(R) = −mean over h and s of max(0, max_a δ(s) − [Q_h(s, π_T(s)) − Q_h(s, a)]); 0 at best.
    func informativeness(_ reward_SA: [Double]) -> Double {
        let losses = lead_HSA.flatMap { lead_SA in
            (0..<world.states).map { state in
                worsePairs(of: state).reduce(0) { max($0, margin_S[state] - Self.product(lead_SA[$1], reward_SA)) }
            }
        }
        return -losses.reduce(0, +) / Double(losses.count)
    }

    /// ExpAdaRD: the reward that maximises Σ μ_T(s) μ_L(s) π_L(a|s)² A_T(s, a) R(s, a), with A_T and R centred under the learner's π_L.
    func adapted(to policy_SA: [Double], on states: [Int]) -> [Double] {
        let optimal_SA = gap_SA.indices.map { gap_SA[$0] > 0 ? 0 : 1 / Double(world.actions - worsePairs(of: $0 / world.actions).count) }
        let (target_S, learner_S) = (world.occupancy(of: optimal_SA), world.occupancy(of: policy_SA))
        let slopes: [Double] = states.flatMap { state -> [Double] in
            let pairs = world.pairs(of: state)
            let meanGap: Double = pairs.reduce(0) { $0 + policy_SA[$1] * gap_SA[$1] }
            let weight_A: [Double] = pairs.map { policy_SA[$0] * policy_SA[$0] * (meanGap - gap_SA[$0]) }
            let total: Double = weight_A.reduce(0, +)
            let visits: Double = target_S[state] * learner_S[state]
            return zip(pairs, weight_A).map { pair, weight in visits * (weight - policy_SA[pair] * total) }
        }
        let size = slopes.reduce(Double.leastNormalMagnitude) { max($0, abs($1)) }
        return solve(on: states, objective: slopes.flatMap { [$0 / size, -$0 / size] }, further: [])
    }

    private func mostInformative(on states: [Int]) -> [Double] {
        // Each hinge loss is `ceiling` − u with a new variable u ≥ 0; the ceiling lies above any loss, so that the origin is feasible.
        let free = states.flatMap(world.pairs), ceiling = 4 * limit / (1 - world.discount), count = lead_HSA.count * world.states
        var rows: [LinearProgram.Constraint] = []
        for hinge in 0..<count {
            let (lead_SA, state) = (lead_HSA[hinge / world.states], hinge % world.states)
            let unit = (0..<count).map { $0 == hinge ? 1.0 : 0 }
            var bound = ceiling
            for pair in worsePairs(of: state) {
                let row = constraint(lead_SA[pair], atLeast: margin_S[state] - ceiling, free: free)
                if row.coefficients.allSatisfy({ $0 == 0 }) {
                    bound = min(bound, row.bound)
                } else {
                    rows.append((row.coefficients + unit, row.bound))
                }
            }
            rows.append(([Double](repeating: 0, count: 2 * free.count) + unit, bound))
        }
        return solve(on: states, objective: (0..<2 * free.count + count).map { $0 < 2 * free.count ? 0 : 1 }, further: rows)
    }

    /// Solves a program whose first variables are the rise and the fall of each reward in these states.
    private func solve(on states: [Int], objective: [Double], further: [LinearProgram.Constraint]) -> [Double] {
        let free = states.flatMap(world.pairs)
        let invariance = gap_SA.indices.map {
            constraint(lead_SA[$0], atLeast: gap_SA[$0] > 0 ? margin_S[$0 / world.actions] : 0, free: free)
        }
        let bounds = (0..<2 * free.count).map { variable -> LinearProgram.Constraint in
            let reward = world.reward_SA[free[variable / 2]]
            return ((0...variable).map { $0 == variable ? 1 : 0 }, variable.isMultiple(of: 2) ? limit - reward : limit + reward)
        }
        let rows = invariance.filter { $0.coefficients.contains { $0 != 0 } } + bounds + further
        let solution = LinearProgram(objective: objective, constraints: rows).maximiser()
        var reward_SA = world.reward_SA
        for (index, pair) in free.enumerated() { reward_SA[pair] += solution[2 * index] - solution[2 * index + 1] }
        return reward_SA
    }

    /// lead · R ≥ least, in terms of the rises and falls of the free rewards.
    private func constraint(_ lead: [Double], atLeast least: Double, free: [Int]) -> LinearProgram.Constraint {
        (free.flatMap { [-lead[$0], lead[$0]] }, max(0, Self.product(lead, world.reward_SA) - least))
    }

    private func worsePairs(of state: Int) -> [Int] { world.pairs(of: state).filter { gap_SA[$0] > 0 } }

    private static func product(_ a: [Double], _ b: [Double]) -> Double { zip(a, b).reduce(0) { $0 + $1.0 * $1.1 } }
}
