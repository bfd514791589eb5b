public import Autodidact

/// EVOLVE: rounds of preference training for answering and revising, on pairs from the policy's own chains of revisions.
///
/// A chain is an answer and its revisions. Its best and worst attempt make a pair, which DPO learns as first attempts and a squared loss
/// as revisions. A better reviser writes better chains for the next round.
public struct EVOLVE: RevisionPairRecipe {
    public static let card = RecipeCard(
        slug: "evolve", name: "EVOLVE", family: "Preference",
        paper: "Evolving LLMs' Self-Refinement Capability via Iterative Preference Optimization (Zeng et al.)", arxiv: "2502.05605",
        summary: "learn answering and revising together, from the best and worst attempts of its own chains of revisions",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "The loss on revisions is reconstructed from the paper's objective, so a squared and a DPO form are offered; α and β are ours.",
        "The verifier ranks the attempts; the paper uses a reward model, or a rule that trusts the order of the chain.",
        "The fine-tuning stage learns the first round's own pairs; the paper's learns a public set of preferences.",
        "A pair comes from all chains of a problem, two by default, since the attempts of one are often all right or all wrong.",
        "A later attempt sees all earlier ones, though training shows one draft; the paper's reviser sees only the last.",
    ]

    public static let metrics = [
        MetricCard(
            "pairs/revision_chosen", "share", "pairs whose chosen response is a revision that no chain began with", healthy: "above 0",
            remedy: "revisions add nothing: `recipe.sampling=parallel` reads fewer tokens")
    ]

    public static let preferences: PreferenceSource? = .own

    /// The way in which the responses to a problem are sampled.
    public enum Sampling: String, Sendable, Hashable, Codable, CaseIterable {
        /// Each sample is an answer with its revisions.
        case chains
        /// Each sample is a first attempt.
        case parallel
    }

    /// The loss on a pair of revisions of one draft, with the difference Δ of their log-ratios.
    public enum RevisionLoss: String, Sendable, Hashable, Codable, CaseIterable {
        /// (½ − βΔ)².
        case squared
        /// −log σ(βΔ).
        case dpo
    }

    public struct Settings: RevisionPairSettings {
        @Setting("how responses are sampled: chains of an answer and its revisions (paper), or parallel first attempts")
        public var sampling = Sampling.chains
        @Setting(.problems, paper: "5,000 to 10,000") public var problems = 400
        @Setting("chains, or parallel responses, for each problem (paper: one chain of 4)", 1...CountLimits.samples)
        public var samplesPerProblem = 2
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("how revisions are learned: squared = up to a margin of 1/2β nats, dpo = without limit (paper: not confirmed)")
        public var revisionLoss = RevisionLoss.squared
        @Setting("α, weight of the loss on revisions; the rest is DPO's on answers (paper: not confirmed)", 0...1) public var alpha = 0.5
        @Setting(.beta, paper: "not confirmed") public var beta = 0.3
        @Setting(.imitationEpochs, paper: "not confirmed") public var imitationEpochs = 1
        @Setting(.epochs) public var epochs = 1
        @Setting("sequences of one optimiser step; a pair has six", 1...CountLimits.items) public var sequencesPerStep = 48
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var form: TaskForm { .attempts(4, feedback: .neutral) }

        public func validateTogether() throws(SettingsError) {
            if alpha == 0 { try refuseChanges(of: "revisionLoss", because: "with alpha 0 revisions carry no loss") }
            guard sampling == .parallel, samplesPerProblem == 1 else { return }
            throw .conflict(key: "samplesPerProblem", value: "1", allowed: "2 or more", other: "sampling", otherValue: "parallel")
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget { pairBudget(from: .sampled) + learningBudget }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let pairs = settings.sampling == .chains
            ? try await chainedPairs(in: workshop)                                                // y₁ ~ π(·|x), y_{k+1} ~ π(·|x, y_k, z)
            : try await pairs(from: .sampled, in: workshop)
        try await imitate(pairs, in: workshop)
        try await learn(pairs, by: objective, in: workshop)                                       // (1 − α) L_DPO + α L_rev
    }

    /// DPO on the pair as first attempts, and the loss on it as revisions of either response.
    var objective: RatioSums {
        let revising = RatioSums.Term.revising(weight: settings.alpha).map {
            settings.revisionLoss == .squared ? $0 : RatioSums.Term(weight: $0.weight, signs: $0.signs, loss: .logistic)
        }
        let answering = RatioSums.Term(weight: 1 - settings.alpha, signs: [1, -1, 0, 0, 0, 0], loss: .logistic)
        return RatioSums([answering] + revising, beta: settings.beta)
    }

    /// The best and the worst attempt in the chains of each problem.
    private func chainedPairs(in workshop: Workshop) async throws -> [RevisionPair] {
        var pairs: [RevisionPair] = []
        for chains in try await workshop.practise(settings) {
            guard let pair = RevisionPair(bestAndWorstIn: chains, by: workshop.policy, options: options(in: workshop)) else { continue }
            let isFirst = chains.contains { $0.judgedAttempts.first?.response == pair.chosen.text }
            await workshop.record("pairs/revision_chosen", isFirst ? 0 : 1)
            pairs.append(pair)
        }
        return try await fitting(pairs, in: workshop)
    }
}

extension EVOLVE: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: EVOLVE.self,
                claim: [
                    .clause("After training, revisions improve the model's answers.", by: "revisions help"),
                    .clause("It ends above iterative DPO on as many responses.", by: "beats DPO", "beats DPO's first attempt"),
                    .clause("Chains give better pairs than parallel samples.", by: "chains beat parallel samples"),
                ],
                planned: ["The gain between attempts is not negative, first attempts rise, and the last ends above iterative DPO's."],
                departures: [
                    "The task is translation instead of arithmetic.", "There are two rounds of three attempts, not three of four.",
                ],
                units: RevisionArms.units, quantity: RevisionArms.quantity, curves: [],
                notes: [
                    "The study does not show open-ended answers or a reward model, and the loss on revisions is our reconstruction.",
                    "All arms learn eight pairs a step at one learning rate; DPO has no fine-tuning stage, so it takes fewer steps.",
                ] + RevisionArms.notes, seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.085, isOtherDesign: true)
            ).comparing("evolve", with: "dpo", orTheir: ["first", "new samples"]).addingSeeds(upTo: 16).tunedAfterResults(),
            tuning: .rate("dpo", andFor: "new samples"),
            criteria: RevisionArms.criteria(for: "evolve") + [
                .baselineLearns("dpo", on: "last"),
                .isPositive("revisions help", "evolve", on: "gain", weight: .core),
                .exceeds("beats DPO", "evolve", over: "dpo", on: "last", weight: .core),
                RevisionArms.exceedsFirstAttempt("beats DPO's first attempt", "evolve", of: "dpo"),
                .exceeds("chains beat parallel samples", "evolve", over: "parallel", on: "last", weight: .core),
                .exceeds("first attempts rise", "evolve", over: "base", on: "first", weight: .reported),
            ]
        ) { scale, learningRate in
            let arms = RevisionArms(attempts: 3, scale: scale)
            let own = Settings().with {
                $0.problems = scale.pick(120, quick: 3)
                $0.samplesPerProblem = 1
                $0.learningRate = learningRate
            }
            let parallel = own.with { ($0.sampling, $0.samplesPerProblem) = (.parallel, arms.attempts) }
            let dpo = DPO.Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.beta) = (own.problems, arms.attempts, own.beta)
                ($0.epochs, $0.sequencesPerStep, $0.learningRate) = (1, 16, own.learningRate)
            }
            return [
                arms.base, try arms.arm("dpo", "prefers the best of three first attempts to the worst", DPO.self, dpo, generations: 2),
                try arms.arm("parallel", "EVOLVE's losses on pairs from three first attempts", EVOLVE.self, parallel, generations: 2),
                try arms.arm("evolve", "the same on pairs from a chain of three attempts", EVOLVE.self, own, generations: 2),
            ]
        }
    }
}
