public import Autodidact

/// Direct preference optimisation on the policy's own right and wrong responses, or on a user's pairs: the baseline of its family.
///
/// Δ is how much more the policy has raised the right response than the wrong one over the reference. DPO (arXiv:2305.18290, eq. 7) loses
/// −log σ(βΔ), which falls for ever; IPO (arXiv:2310.12036, eq. 17) loses (Δ − 1/2β)², which is least at a margin.
public struct DPO: PreferenceRecipe {
    public static let card = RecipeCard(
        slug: "dpo", name: "DPO", family: "Preference",
        paper: "Direct Preference Optimization: Your Language Model is Secretly a Reward Model (Rafailov et al.); also IPO (Azar et al.)",
        arxiv: "2305.18290", summary: "prefer right to wrong responses, without limit (DPO) or up to a margin (IPO)",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The verifier says which response is better, unless a user gives preferences; the papers' are people's or models'.",
        "Each generation takes the policy that it begins with as reference, and new pairs; the papers learn once from a fixed set.",
        "IPO's paper tries its loss on small bandits, not on a language model.",
    ]

    public static let preferences: PreferenceSource? = .ownOrGiven(setting: "pairs")

    /// The loss on a pair.
    public enum Loss: String, Sendable, Hashable, Codable, CaseIterable {
        /// −log σ(βΔ).
        case dpo
        /// (Δ − 1/2β)².
        case ipo
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("pairs to learn from: sampled = its own, judged; given = `problems` of --preferences in each generation")
        public var pairs = ResponseOrigin.sampled
        @Setting(.problems) public var problems = 600
        @Setting(.group) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("how a pair is learned: dpo = without limit, ipo = up to a margin of 1/2β nats") public var loss = Loss.dpo
        @Setting(.beta, paper: "DPO 0.1") public var beta = 1.0
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep, paper: "DPO 64 pairs") public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "DPO 1e-6 on up to 6 billion parameters") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps, paper: "DPO 150") public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) { try checkSampling(where: "pairs", is: pairs) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var givenPreferences: PreferenceForm? { settings.pairs == .given ? .pairs : nil }

    public var budget: GenerationBudget { settings.pairs == .given ? .pairs(mostPairs, by: settings.plan) : pairBudget }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        if settings.pairs == .sampled { return try await prefer(in: workshop) }
        let pairs = try await workshop.pairs(of: try await workshop.givenPreferences(settings.problems))   // y_w ≻ y_l | x
        try await workshop.blind.learn(pairs, objective: objective, reference: reference, plan: settings.plan)
    }

    public var objective: Pairwise {
        Pairwise(loss: settings.loss == .dpo ? .sigmoid(labelSmoothing: 0) : .squaredLogRatio, beta: settings.beta)
    }

    /// The best and the worst response to each problem, if their scores differ.
    public func pairs(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [PreferencePair] {
        groups_P.compactMap { PreferencePair(bestAndWorstOf: $0.map { TrainingExample($0) }, rewards: $0.map(\.verdict.reward)) }
    }
}

extension DPO: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: DPO.self,
                claim: [
                    .clause("Preferring right to wrong responses teaches more than imitating the right ones.", by: "beats imitation")
                ],
                quantity: .meanAt8,
                notes: ["Expert iteration stands for the fine-tuning on preferred responses that DPO's paper compares with."], seeds: 5
            ).comparing("dpo", with: "expert iteration"),
            on: .countdown,
            criteria: [
                .learns("dpo", on: "mean@8"),
                .exceeds("beats imitation", "dpo", over: "expert iteration", on: "mean@8", weight: .core),
                .exceeds("IPO beats imitation", "ipo", over: "expert iteration", on: "mean@8", weight: .reported),
                .exceeds("a margin leaves more variety", "ipo", over: "dpo", on: "pass@8", weight: .reported),
            ]
        ) { track in
            [
                track.base, try track.arm("expert iteration", nil, ExpertIteration.self),
                try track.arm("ipo", "prefers right to wrong responses up to a margin", DPO.self) {
                    ($0.loss, $0.beta) = (.ipo, 0.3)
                },
                try track.arm("dpo", "prefers right to wrong responses without limit", DPO.self),
            ]
        }
    }
}
