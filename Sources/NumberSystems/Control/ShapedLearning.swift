import Randomness

/// Tabular learners that train on a designed reward until they reach 90 % of the optimal return under the original one.
struct ShapedLearning: Sendable {
    /// A way to design the reward.
    enum Design: Sendable, Hashable {
        case original, potential
        /// ExpRD.
        case sparse
        /// ExpAdaRD, with the number of episodes between designs.
        case adaptive(every: Int)
        /// ExploRS, with the weight of its count bonus and the learning rate of its intrinsic reward.
        case selfMade(bonus: Double, rate: Double)
    }

    /// The settings of REINFORCE.
    struct Rates: Sendable {
        let policy: Double
        /// The learning rate of the state-value baseline; 0 = no baseline.
        var baseline = 0.0
    }

    private let world: TabularWorld
    private let design: Design
    private let episodes: Int
    private let goal: Double
    private let expert: ExpertRewards
    /// The states in which the expert changes rewards, and the reward with which learning begins.
    private let designed: (states: [Int], reward_SA: [Double])

    /// Designs the first reward; `episodes` is the budget of a learner.
    init(_ world: TabularWorld, design: Design, addedStates: Int, episodes: Int) {
        (self.world, self.design, self.episodes, goal, expert) = (
            world, design, episodes, 0.9 * world.optimalReturn(), ExpertRewards(world)
        )
        let unrewarded: [Int] = (0..<world.states).filter { world.reward_SA[world.pairs(of: $0)].allSatisfy(\.isZero) }
        designed =
            switch design {
            case .original, .selfMade: ([], world.reward_SA)
            case .potential: ([], expert.potential)
            case .sparse: expert.sparse(adding: addedStates)
            case .adaptive: (unrewarded, world.reward_SA)
            }
    }

    /// Trains by REINFORCE.
    ///
    /// - Returns: The episodes that it needed, and the greatest `TabularWorld.changedShare(under:)` of the expert's rewards, or that of
    ///   ExploRS's last reward.
    func reinforce(_ rates: Rates, key: SeedTree) -> (episodes: Int, changed: Double) {
        var (policy, shaping, generator) = (TabularSoftmax(in: world), ExploRS(), key.generator)
        var (reward_SA, changed) = (designed.reward_SA, world.changedShare(under: designed.reward_SA))
        var baseline_S = [Double](repeating: 0, count: world.states)
        func reward(_ pair: Int) -> Double {
            guard case .selfMade(let bonus, _) = design else { return reward_SA[pair] }
            return reward_SA[pair] + shaping.intrinsicReward(for: pair % world.actions, at: pair / world.actions)
                + bonus * (world.next_SA[pair].map(shaping.bonus) ?? 0)
        }
        let needed = train { number in
            if case .adaptive(let period) = design, number.isMultiple(of: period) {
                let revised_SA = expert.adapted(to: policy.probability_SA, on: designed.states)
                if revised_SA != reward_SA { changed = max(changed, world.changedShare(under: revised_SA)) }
                reward_SA = revised_SA
            }
            let steps = world.episode(of: policy.probability_SA, using: &generator)
            if case .selfMade(_, let rate) = design {
                let visits = zip(steps, returns(steps.map(\.reward))).map { ($0.state, $0.action, $1) }
                shaping.learn(from: visits, rate: rate) { policy.probability_SA[world.pairs(of: $0)].enumerated().map { ($0, $1) } }
            }
            let gains = returns(steps.map { reward($0.state * world.actions + $0.action) })
            for (step, gain) in zip(steps, gains) { policy.reinforce(step, by: rates.policy * (gain - baseline_S[step.state])) }
            for (step, gain) in zip(steps, gains) { baseline_S[step.state] += rates.baseline * (gain - baseline_S[step.state]) }
            return policy.probability_SA
        }
        return (needed, max(changed, world.changedShare(under: reward_SA.indices.map(reward))))
    }

    /// Trains by Q-learning on the first reward, with ε = 0.1, and returns the episodes that its greedy policy needed.
    ///
    /// The learning rate is 1, which is exact in a deterministic world.
    func learnValues(key: SeedTree) -> Int {
        var (value_SA, generator) = (world.reward_SA.map { _ in 0.0 }, key.generator)
        func best(at state: Int) -> [Int] {
            let greatest = value_SA[world.pairs(of: state)].reduce(-.infinity, max)
            return world.pairs(of: state).filter { value_SA[$0] > greatest - 1e-7 }
        }
        return train { _ in
            var state = world.starts[generator.index(below: world.starts.count)]
            for _ in 0..<world.horizon {
                let choices = generator.uniform() < 0.1 ? Array(world.pairs(of: state)) : best(at: state)
                let pair = choices[generator.index(below: choices.count)], next = world.next_SA[pair]
                value_SA[pair] = designed.reward_SA[pair] + world.discount * (next.map { value_SA[best(at: $0)[0]] } ?? 0)
                guard let next else { break }
                state = next
            }
            return (0..<world.states).flatMap { state in
                let greedy = best(at: state)
                return world.pairs(of: state).map { greedy.contains($0) ? 1 / Double(greedy.count) : 0 }
            }
        }
    }

    /// Runs episodes until the policy that they return is good enough, which is checked whenever their number has grown by 5 %.
    private func train(_ episode: (_ number: Int) -> [Double]) -> Int {
        var check = 1
        for done in 1...episodes {
            let policy_SA = episode(done - 1)
            guard done == check else { continue }
            if world.expectedReturn(of: policy_SA) >= goal { return done }
            check += 1 + done / 20
        }
        return episodes
    }

    private func returns(_ rewards: [Double]) -> [Double] {
        var returns = rewards
        for t in returns.indices.dropLast().reversed() { returns[t] += world.discount * returns[t + 1] }
        return returns
    }
}

extension TabularWorld {
    /// Four rooms with a goal in a random square of the last room; episodes begin in the square that is farthest from it.
    static func fourRooms(key: SeedTree) -> TabularWorld {
        var generator = key.generator
        let arena = Arena.fourRooms, goal = (0..<2).map { _ in Float(4 + generator.index(below: 3)) }
        let distances = arena.distances(to: goal).map { $0 ?? 0 },
            start = distances.indices.reduce(0) { distances[$1] > distances[$0] ? $1 : $0 }
        return TabularWorld(arena, starts: [start], exits: [arena.square(of: goal): 1], discount: 0.95, horizon: 30)
    }

    /// A chain on which the goal pays 1 and lies 16 steps to the right; a step to the left pays 0.01 at a place 8 steps to the left.
    static var chain: TabularWorld {
        let (start, last) = (16, 32)
        var reward_SA = [Double](repeating: 0, count: 2 * (last + 1))
        (reward_SA[2 * (start - 8)], reward_SA[2 * last + 1]) = (0.01, 1)
        let next_SA = (0...last).flatMap { [max(0, $0 - 1), $0 < last ? $0 + 1 : nil] }
        return TabularWorld(actions: 2, next_SA: next_SA, reward_SA: reward_SA, starts: [start], discount: 0.99, horizon: 32)
    }
}
