import Autodidact
import Foundation
import Randomness
import Systems

/// The update rule of a tabular agent that has a policy and a prediction y(s) for each state.
protocol TabularUpdateRule: Sendable {
    /// π̂, the weight of ∇ log π(a|s) in the update, and ŷ, the target of y(s).
    func targets(for step: TabularLifetime.Input) -> (weight: Double, prediction: Double)
}

/// An agent that learns in a tabular world from scratch, with one update after each episode.
struct TabularLifetime {
    /// The inputs of an update rule for one step.
    struct Input {
        let step: TabularWorld.Step
        /// The discounted return from this step on.
        let gain: Double
        /// y(s) and y(s′).
        let predictions: (present: Double, next: Double)
        /// n / N, the share of the lifetime that has passed.
        let progress: Double
        /// log(N / 64).
        let logLength: Double
    }

    let world: TabularWorld
    /// N, the number of episodes.
    let length: Int

    /// The policy after all episodes, or after the first `stop` of them.
    func policy(by rule: some TabularUpdateRule, stoppingAt stop: Int? = nil, key: SeedTree) -> [Double] {
        var (policy, prediction_S, generator) = (TabularSoftmax(in: world), [Double](repeating: 0, count: world.states), key.generator)
        let logLength = log(Double(length) / 64)
        for number in 0..<(stop ?? length) {
            var gain = 0.0
            for step in world.episode(of: policy.probability_SA, using: &generator).reversed() {
                gain = step.reward + world.discount * gain
                let input = Input(
                    step: step, gain: gain, predictions: (prediction_S[step.state], step.next.map { prediction_S[$0] } ?? 0),
                    progress: Double(number) / Double(length), logLength: logLength)
                let (weight, prediction) = rule.targets(for: input)
                policy.reinforce(step, by: weight)
                prediction_S[step.state] += 0.3 * (prediction - prediction_S[step.state])
            }
        }
        return policy.probability_SA
    }

    /// The exact return of the last policy.
    func finalReturn(by rule: some TabularUpdateRule, key: SeedTree) -> Double { world.expectedReturn(of: policy(by: rule, key: key)) }
}

/// A learned policy gradient that can read the agent's progress n / N and its horizon log N (arXiv:2402.05828).
///
/// A network with eight hidden units and a linear skip connection maps a step to π̂ and ŷ. Evolution strategies train it on the final
/// return of whole lifetimes.
struct TALPG: TabularUpdateRule {
    /// The use that the rule makes of n / N and log N.
    enum Time: String, Sendable {
        case unused
        /// They only scale π̂, by exp(a (2n / N − 1) + b log N): a learned schedule of the learning rate.
        case scalesRate
        /// They are inputs of the network.
        case input
    }

    /// The difference of returns below which neither member of a pair wins.
    static let tie = 0.05

    let time: Time
    /// Rows 0…7 weigh the inputs, 8 and 9 the time, 10 and 11 the hidden units; 12 and 13 are the skip connections, and 14 holds a and b.
    var weights: [SIMD8<Float>]

    /// A rule with random hidden units that changes nothing yet.
    init(_ time: Time, key: SeedTree) {
        var generator = key.generator
        (self.time, weights) = (time, (0..<15).map { $0 < 10 ? 0.5 * Self.noise(&generator) : .zero })
    }

    func targets(for input: TabularLifetime.Input) -> (weight: Double, prediction: Double) {
        let (step, y) = (input.step, input.predictions)
        let x = SIMD8<Float>(
            1, Float(step.reward), Float(input.gain), step.next == nil ? 1 : 0, Float(step.probability), Float(y.present), Float(y.next),
            Float(input.gain - y.present))
        let (progress, length) = (Float(2 * input.progress - 1), Float(input.logLength))
        var hidden = time == .input ? progress * weights[8] + length * weights[9] : .zero
        for row in 0..<8 { hidden += x[row] * weights[row] }
        hidden.replace(with: 0, where: hidden .< 0)
        let scale = time == .scalesRate ? exp(progress * weights[14][0] + length * weights[14][1]) : 1
        let (weight, prediction) = ((hidden * weights[10] + x * weights[12]).sum(), (hidden * weights[11] + x * weights[13]).sum())
        return (Double(scale * weight), Double(min(1, max(-1, prediction))))
    }

    /// Trains the rule by antithetic evolution strategies with Adam, whose rate falls linearly.
    ///
    /// Both members of a pair get the same key, and only their order counts, so that the scale of a task's returns has no effect.
    mutating func evolve(generations: Int, pairs: Int, rate: Float, deviation: Float, key: SeedTree, fitness: (TALPG, SeedTree) -> Double)
        throws
    {
        var (first, second) = (weights.map { _ in SIMD8<Float>.zero }, weights.map { _ in SIMD8<Float>.zero })
        for generation in 0..<generations {
            try Task.checkCancellation()
            var (gradient, generator) = (weights.map { _ in SIMD8<Float>.zero }, key("noise", generation).generator)
            for pair in 0..<pairs {
                let noise = weights.map { _ in Self.noise(&generator) }
                let returns = [deviation, -deviation].map { size in
                    var member = self
                    member.weights = zip(weights, noise).map { $0 + size * $1 }
                    return fitness(member, key("task", generation, pair))
                }
                // Exact returns always differ a little, which would favour the more deterministic of two policies on one path.
                if abs(returns[0] - returns[1]) < Self.tie { continue }
                for row in weights.indices { gradient[row] += returns[0] > returns[1] ? noise[row] : -noise[row] }
            }
            let steps = Float(generation + 1)
            let size = rate * (1 - Float(generation) / Float(generations)) * (1 - pow(0.99, steps)).squareRoot() / (1 - pow(0.9, steps))
            for row in weights.indices {
                first[row] += 0.1 * (gradient[row] - first[row])
                second[row] += 0.01 * (gradient[row] * gradient[row] - second[row])
                weights[row] += size * first[row] / (second[row].squareRoot() + 1e-8)
            }
        }
    }

    private static func noise(_ generator: inout KeyedGenerator) -> SIMD8<Float> {
        var noise = SIMD8<Float>.zero
        for lane in 0..<8 { noise[lane] = Float(generator.normal()) }
        return noise
    }
}

/// A learned update rule with and without knowledge of time, on worlds and horizons that it was not trained on.
struct TALPGStudy: NumberSystem {
    /// REINFORCE with a value baseline and an entropy bonus that fades linearly.
    private struct HandDesigned: TabularUpdateRule {
        let rate: Double
        let entropy: Double

        func targets(for input: TabularLifetime.Input) -> (weight: Double, prediction: Double) {
            let bonus = -entropy * (1 - input.progress) * log(max(1e-9, input.step.probability))
            return (rate * (input.gain - input.predictions.present + bonus), input.gain)
        }
    }

    static let folder = "Control"
    static let summary = "a meta-learned update rule that knows how much of its training time is left"
    static let ownUse = OwnUse(
        absentBecause: "meta-training needs tens of thousands of whole training runs, and the rule that it finds fits only tabular agents")

    /// The lifetimes of meta-training and of the test, in episodes.
    private static let (trained, unseen) = ([16, 32, 64, 128], [8, 256])
    private static let (score, entropy) = ("return, unseen horizons", "entropy kept for a long life")

    var subject: String? { "tabular agents in random grid worlds" }

    var card: StudyCard {
        StudyCard(
            slug: "ta-lpg", title: "TA-LPG", arxiv: "2402.05828",
            claim: [
                .clause(
                    "A learned update rule that knows the training progress and horizon generalises better to unseen worlds and horizons.",
                    by: "time helps"),
                .clause(
                    "It learns a schedule of exploration, which is more than a schedule of the learning rate.",
                    by: "explores longer in a long life", "more than a learning rate"),
                .untested(
                    "Evolution strategies find such schedules, and truncated meta-gradients do not.",
                    because: "no rule is trained by meta-gradients"),
            ],
            planned: ["The time-aware rule beats its blind twin on held-out worlds and horizons, and its updates change with time."],
            departures: ["The change with time is measured by the policy's entropy. TA-LPO and meta-gradients have no arms."],
            units: [Self.score: .share, "return, trained horizons": .share, Self.entropy: .number(smallestEffect: 0.02)],
            quantity: StudyQuantity(Self.score, title: "final return at unseen horizons, as a share of the optimal one"), curves: [],
            notes: [
                "Not shown: neural agents, Atari or robots, or transfer to another kind of environment. Reconstructed: the rule's network, "
                    + "which reads the return in place of the paper's recurrent state and has a scalar prediction in place of a vector.",
                "Each seed meta-trains its own rules, with equal budgets, on lifetimes of 16 to 128 episodes; the test has 8 and 256.",
                "Returns are exact, and a pair whose returns differ by less than 0.05 is a tie. Without ties, all learned rules fell far "
                    + "below the hand-designed one on the pilot seed.",
                "A world is a grid of 5 × 5 squares with random walls, a small reward nearby and a large one farther away.",
                "'\(Self.entropy)' is the policy's entropy after 16 episodes of 128, less that after 16 of 16, in nats a step.",
            ], seeds: 8, draw: 1, pilot: StudyPilot(.partly, shows: 0.033),
            baselineTuning:
                "All three learned rules tried three pairs of rate and deviation on one pilot seed; one pair was best for LPG and "
                + "TA-LPG, and within 0.01 of the best for the rate schedule. The hand-designed rule takes the best of 20 settings on "
                + "the training worlds of each seed."
        ).comparing("TA-LPG", with: "hand-designed", "LPG", "rate schedule").addingSeeds(upTo: 32)
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("time helps", "TA-LPG", over: "LPG", on: Self.score, weight: .core),
            .exceeds("more than a learning rate", "TA-LPG", over: "rate schedule", on: Self.score, weight: .core),
            .isPositive("explores longer in a long life", "TA-LPG", on: Self.entropy, weight: .required),
            .exceeds("time helps at trained horizons", "TA-LPG", over: "LPG", on: "return, trained horizons", weight: .reported),
            .exceeds("beats a hand-designed rule", "TA-LPG", over: "hand-designed", on: Self.score, weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let (generations, pairs, count) = (scale.pick(450, quick: 2), scale.pick(64, quick: 2), scale.pick(256, quick: 2))
        let (rate, deviation): (Float, Float) = (0.03, 0.1)
        let (rates, entropies) = ([1.0, 2, 4, 8, 16], [0, 0.01, 0.03, 0.1])
        let shared = ["worlds": "\(count)", "trained": "\(Self.trained)", "unseen": "\(Self.unseen)"]
        func learned(_ name: String, _ summary: String, _ time: TALPG.Time) -> StudyArm {
            let own = [
                "generations": "\(generations)", "pairs": "\(pairs)", "rate": "\(rate)", "deviation": "\(deviation)", "tie": "\(TALPG.tie)",
            ]
            return .computed(name, summary, settings: shared.merging(own) { $1 }) { seed in
                let worlds = (0..<4 * count).map { Self.world(key: seed("training", $0)) }
                var rule = TALPG(time, key: seed("rule"))
                try rule.evolve(generations: generations, pairs: pairs, rate: rate, deviation: deviation, key: seed) { rule, key in
                    var generator = key("draw").generator
                    let (world, length) = (generator.index(below: worlds.count), generator.index(below: Self.trained.count))
                    return TabularLifetime(world: worlds[world], length: Self.trained[length]).finalReturn(by: rule, key: key)
                }
                return Self.test(rule, worlds: count, seed: seed)
            }
        }
        let grid = shared.merging(["rates": "\(rates)", "entropies": "\(entropies)"]) { $1 }
        return [
            .computed("hand-designed", "REINFORCE with a value baseline and a fading entropy bonus", settings: grid) { seed in
                let worlds = (0..<count).map { Self.world(key: seed("training", $0)) }
                let rules = rates.flatMap { rate in entropies.map { HandDesigned(rate: rate, entropy: $0) } }
                let scores = rules.map { Self.share(of: $0, in: worlds, lengths: Self.trained, key: seed("tuning")) }
                return Self.test(rules[scores.indices.reduce(0) { scores[$1] > scores[$0] ? $1 : $0 }], worlds: count, seed: seed)
            },
            learned("LPG", "a learned rule without knowledge of time", .unused),
            learned("rate schedule", "the same, with a learned schedule of the learning rate", .scalesRate),
            learned("TA-LPG", "a learned rule that reads progress and horizon", .input),
        ]
    }

    /// A grid with a reward of 0.2 to 0.5 one or two steps from the start, and a reward of 1 three to five steps from it.
    static func world(key: SeedTree) -> TabularWorld {
        var generator = key.generator
        while true {
            var arena = Arena.open
            for _ in 0..<4 { arena[generator.index(below: 5), generator.index(below: 5)] = true }
            let start = arena.randomPoint(using: &generator), distances = arena.distances(to: start)
            let (near, far) = (generator.index(below: 25), generator.index(below: 25))
            guard 1...2 ~= distances[near] ?? 0, 3...5 ~= distances[far] ?? 0 else { continue }
            let exits = [near: 0.2 + 0.3 * generator.uniform(), far: 1]
            return TabularWorld(arena, starts: [arena.square(of: start)], exits: exits, discount: 0.95, horizon: 12)
        }
    }

    private static func test(_ rule: some TabularUpdateRule, worlds count: Int, seed: SeedTree) -> Measurements {
        let worlds = (0..<count).map { world(key: seed("test", $0)) }
        func meanEntropy(length: Int) -> Double {
            worlds.enumerated().map { index, world in
                let policy_SA = TabularLifetime(world: world, length: length).policy(by: rule, stoppingAt: 16, key: seed("entropy", index))
                let visits_S = world.occupancy(of: policy_SA)
                let terms = policy_SA.enumerated().map { $1 > 0 ? -visits_S[$0 / world.actions] * $1 * log($1) : 0 }
                return terms.reduce(0, +) / visits_S.reduce(0, +)
            }.mean
        }
        var measurements = Measurements()
        measurements[score] = share(of: rule, in: worlds, lengths: unseen, key: seed("lives"))
        measurements["return, trained horizons"] = share(of: rule, in: worlds, lengths: trained, key: seed("lives"))
        measurements[entropy] = meanEntropy(length: 128) - meanEntropy(length: 16)
        measurements.rest(onProblems: count)
        return measurements
    }

    /// The mean final return as a share of the optimal one.
    private static func share(of rule: some TabularUpdateRule, in worlds: [TabularWorld], lengths: [Int], key: SeedTree) -> Double {
        worlds.enumerated().map { index, world in
            lengths.map { TabularLifetime(world: world, length: $0).finalReturn(by: rule, key: key("life", index, $0)) }.mean
                / world.optimalReturn()
        }.mean
    }
}
