public import Autodidact
import Randomness

/// CREAM: self-rewarding DPO that trusts a preference as far as two successive models rank the responses alike.
public struct CREAM: SeededPreferenceRecipe {
    public static let card = RecipeCard(
        slug: "cream", name: "CREAM", family: "Preference",
        paper: "CREAM: Consistency Regularized Self-Rewarding Language Models (Wang et al.)", arxiv: "2410.12735",
        summary: "self-rewarding DPO that trusts the model's ranking only as far as the generation before agrees",
        needs: [.logprobs, .training, .snapshots], feedback: .labels, judges: [.itself])

    public static let departures = [
        "Responses of equal text count as one, since a small model often repeats itself.",
        "The seed data are right answers of the task; the paper's are instructions with good answers.",
        "Each pair is trusted as far as the two models agree on its own problem; the paper's mean did worse in the study.",
    ]

    public static let metrics = [
        MetricCard(
            "ranking/agreement", "0…1", "(τ + 1)/2 of this model's ranking and the previous model's; 0.5 is chance", healthy: "above 0.5",
            remedy: "more `recipe.labels`, lower `recipe.learningRate`")
    ]

    /// The measure of agreement that decides how far a pair is trusted.
    public enum Trust: String, Sendable, Hashable, Codable, CaseIterable { case mean, each, full }

    public struct Settings: SeededSettings {
        @Setting(.labels, paper: "about 3,400, from Open Assistant") public var labels = 150
        @Setting(.labelEpochs, paper: "5") public var labelEpochs = 5
        @Setting(.problems) public var problems = 600
        @Setting(.group, paper: "5") public var samplesPerProblem = 8
        @Setting(.temperature, paper: "0.8") public var temperature: Float = 1
        @Setting("how far pairs are trusted: mean = as two models agree on average, each = as they agree on it, full (paper: mean)")
        public var trust = Trust.each
        @Setting(.beta, paper: "0.1") public var beta = 0.1
        @Setting(.epochs, paper: "1") public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "1e-6 on 7 billion parameters") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 2

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: Pairwise { Pairwise(beta: settings.beta) }

    /// Two models' rewards, each a likelihood less the base's.
    public var extraBudget: GenerationBudget {
        GenerationBudget(probeSequences: 4 * settings.problems * settings.samplesPerProblem, references: 2)
    }

    // swift-format-ignore
    public func pairs(from groups_P: [[Attempt]], in workshop: BlindWorkshop) async throws -> [PreferencePair] {
        let groups_P = groups_P.map { selectDistinct(from: $0.filter(\.isComplete), count: $0.count, key: workshop.seed("distinct")) }
        let (base, previous) = (try await workshop.reference(.base), try await workshop.reference(.previous))
        let isFirst = try await workshop.isBase(.previous)
        let reward_PG = try await rewards(of: groups_P, by: workshop.policy, against: base, in: workshop)           // r_t
        let before_PG = try await rewards(of: groups_P, by: previous, against: isFirst ? nil : base, in: workshop)  // r_{t−1}
        await workshop.recordRewards(zip(groups_P.joined(), reward_PG.joined()).map { ($0, $1) })

        let agreement_P = zip(reward_PG, before_PG).map { kendallCorrelation($0, $1).map { ($0 + 1) / 2 } }         // c_x = (τ + 1)/2
        let mean = agreement_P.compactMap(\.self).mean
        await workshop.record("ranking/agreement", mean)
        return groups_P.indices.compactMap { p in
            let trust = switch settings.trust { case .mean: mean; case .each: agreement_P[p] ?? mean; case .full: 1.0 }     // C
            var pair = PreferencePair(bestAndWorstOf: groups_P[p].map { TrainingExample($0) }, rewards: reward_PG[p])
            pair?.doubt = Float(1 - trust)                                                     // C·L(y_w, y_l) + (1 − C)·L(y_l, y_w)
            return pair
        }
    }

    /// S(y|x) − S₀(y|x), the reward that DPO implies; of the base itself S₀(y|x)/|y|.
    private func rewards(
        of groups_P: [[Attempt]], by policy: any Policy, against base: (any Policy)?, in workshop: BlindWorkshop
    ) async throws -> [[Double]] {
        try await groups_P.mapTogether { attempts in
            let texts = attempts.map { ScoredSequence(context: $0.prompt, targets: $0.completion) }
            let own = try await workshop.logprobs(of: texts, under: policy)
            guard let base else { return own.map { $0.sum / Double($0.count) } }
            return zip(own, try await workshop.logprobs(of: texts, under: base)).map { $0.sum - $1.sum }
        }
    }
}

extension CREAM: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: CREAM.self,
                claim: [
                    .clause("Trusted wholly, a model's own rankings soon stop teaching it.", by: "plain self-rewarding stalls"),
                    .clause(
                        "They teach more if they are trusted only as far as two successive models agree on them.",
                        by: "agreement helps", "agreement on the pair helps"),
                ],
                planned: [
                    "Plain self-rewarding peaks and falls within four rounds, and CREAM does not.",
                    "CREAM ranks more accurately, and ends between plain self-rewarding and a verifier's reward.",
                ],
                departures: [
                    "The stall is judged at the end, against the labels alone, not along the curve.",
                    "No arm has a verifier's reward.",
                ],
                quantity: .meanAt8,
                curves: [
                    .heldOutMeanAt4, StudyQuantity("ranking/agreement", title: "agreement of two models"),
                    StudyQuantity("reward/rank_correlation", title: "rank correlation of own reward and truth", unit: .number),
                ],
                notes: [
                    "All arms first learn the same right answers, in a generation of their own; only 'tuned labels' has another rate.",
                    "Within a generation the mean agreement is one constant for all pairs: the control of trusting each pair by itself.",
                    "Pilots on translation, countdown and choices found no task on which the model's own reward keeps ranking well.",
                ], seeds: 5
            ).comparing("cream", with: "tuned labels", "self-rewarding").tunedAfterResults(),
            tuning: .rate("tuned labels", among: [1e-4, 2e-4, 5e-4, 1e-3]),
            on: .arithmetic.with { ($0.generations, $0.quickGenerations) = (4, 2) },
            criteria: [
                .isPositive("ranks its responses", "cream", on: "reward/rank_correlation", above: 0.1, weight: .presupposed),
                .exceeds("agreement helps", "cream", over: "self-rewarding", on: "mean@8", weight: .core),
                .exceeds("agreement on the pair helps", "pair by pair", over: "self-rewarding", on: "mean@8", weight: .core),
                .exceeds("learns beyond its labels", "cream", over: "labels only", on: "mean@8", weight: .required),
                .holdsUp(
                    "plain self-rewarding stalls", "labels only", against: "self-rewarding", on: "mean@8", within: 0.02, weight: .required),
                .exceeds("ranks better", "cream", over: "self-rewarding", on: "reward/rank_correlation", weight: .required),
                .learns("cream", on: "mean@8"),
                .exceeds("it matters which pairs are trusted", "pair by pair", over: "cream", on: "mean@8", weight: .reported),
            ]
        ) { track, learningRate in
            let once = track.with { $0.generations = 1 }
            let labels = Settings().with { $0.trust = .mean }
            let budget = StudyArm.Budget.own(because: "it samples nothing")
            return [
                track.base, try once.arm("labels only", "learns the right answers and stops", CREAM.self, labels, budget: budget),
                try once.arm(
                    "tuned labels", "the same at its best learning rate", CREAM.self, labels.with { $0.learningRate = learningRate },
                    budget: budget),
                try track.arm("self-rewarding", "trusts its ranking wholly", CREAM.self) { $0.trust = .full },
                try track.arm("cream", nil, CREAM.self) { $0.trust = .mean },
                try track.arm("pair by pair", "trusts each pair as two models agree on its problem", CREAM.self) { $0.trust = .each },
            ]
        }
    }
}
