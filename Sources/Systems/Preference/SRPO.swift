public import Autodidact

/// Self-improving robust preference optimisation: one policy learns answering and revising from preference pairs alone.
///
/// The reviser maximises its chance of being preferred to a draft, and the generator writes drafts that leave it little to gain. At the
/// optimum, sums of log-ratios equal the preference's probability, whoever wrote the pairs; the loss regresses them onto the label.
public struct SRPO: RevisionPairRecipe {
    public static let card = RecipeCard(
        slug: "srpo", name: "SRPO", family: "Preference",
        paper: "Self-Improving Robust Preference Optimization (Choi, Ahmadian, Geist, Pietquin, Azar)", arxiv: "2406.01660",
        summary: "learn to answer and to revise from preference pairs alone, with one squared loss",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "The verifier says which response is better, unless a user gives preferences; the paper's are people's.",
        "A later attempt sees all earlier ones, though training shows one draft; the paper's reviser sees only the last.",
        "Each generation takes the policy that it begins with as reference, after any fine-tuning; the paper learns once from a fixed set.",
        "The paper's α, β and fine-tuning stage are not confirmed; α is that of a draft implementation for TRL.",
    ]

    public static let preferences: PreferenceSource? = .ownOrGiven(setting: "pairs")

    public struct Settings: RevisionPairSettings {
        @Setting("pairs to learn from: sampled = its own, judged; given = `problems` of --preferences in each generation (paper)")
        public var pairs = ResponseOrigin.sampled
        @Setting(.problems) public var problems = 400
        @Setting(.group) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("α, weight of the reviser's loss; the rest is that of the joint loss (paper: not confirmed)", 0...1) public var alpha = 0.8
        @Setting(.beta, paper: "not confirmed") public var beta = 0.3
        @Setting(.imitationEpochs, paper: "not confirmed") public var imitationEpochs = 1
        @Setting(.epochs) public var epochs = 1
        @Setting("sequences of one optimiser step; a pair has six", 1...CountLimits.items) public var sequencesPerStep = 48
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var form: TaskForm { .attempts(3, feedback: .neutral) }

        public func validateTogether() throws(SettingsError) {
            try checkSampling(where: "pairs", is: pairs)
            if pairs == .given { try refuseChanges(of: "maximumTokens", because: "with pairs=given nothing is sampled") }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var givenPreferences: PreferenceForm? { settings.pairs == .given ? .pairs : nil }

    public var budget: GenerationBudget { pairBudget(from: settings.pairs) + learningBudget }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let pairs = try await pairs(from: settings.pairs, in: workshop)                           // y_w ≻ y_l | x
        try await imitate(pairs, in: workshop)                                                    // π_ref
        try await learn(pairs, by: objective, in: workshop)                                       // θ ← θ − η ∇L_α
    }

    /// (1 − α)·(1 − β[v(y_w) − v(y_l) + u(y_w|y_l) − u(y_l|y_w)])² + α·L_rev, with the log-ratios v of answers and u of revisions.
    var objective: RatioSums {
        let joint = RatioSums.Term(weight: 1 - settings.alpha, signs: [1, -1, 1, 0, 0, -1], loss: .squared(target: 1))
        return RatioSums([joint] + RatioSums.Term.revising(weight: settings.alpha), beta: settings.beta)
    }
}

extension SRPO: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SRPO.self,
                claim: [
                    .clause("Trained on pairs alone, a model improves its answers by revising them.", by: "revisions help"),
                    .clause("It then beats DPO and IPO on the same pairs.", by: "beats DPO and IPO", "beats IPO's first attempt"),
                    .untested(
                        "Its result depends less on the policy that wrote the pairs, and holds on other prompts.",
                        because: "there is one sampler and one kind of prompt"),
                ],
                planned: [
                    "Accuracy rises with revisions for SRPO, but not for DPO and IPO.",
                    "SRPO leads on other prompts, and differs less between a good and a poor sampler.",
                ],
                departures: ["Only the poor sampler is used: the model itself at temperature 1.5.", "There are two revisions, not five."],
                units: RevisionArms.units, quantity: RevisionArms.quantity, curves: [],
                notes: [
                    "The study does not show robustness, which is the paper's main claim, or preferences of people: the verifier orders "
                        + "at most 360 pairs.",
                    "All arms learn the same pairs once, eight a step at one learning rate; SRPO's fine-tuning stage is off.",
                ] + RevisionArms.notes, seeds: 4, draw: 1, pilot: StudyPilot(.notReproduced, shows: 0.032, isOtherDesign: true)
            ).comparing("srpo", with: "dpo", "ipo", orTheir: ["first", "new samples"]).addingSeeds(upTo: 16).tunedAfterResults(),
            tuning: .rate("dpo", andFor: "new samples"),
            criteria: RevisionArms.criteria(for: "srpo") + [
                .baselineLearns("dpo", on: "last"),
                .isPositive("revisions help", "srpo", on: "gain", weight: .core),
                .exceeds("beats DPO and IPO", "srpo", overBestOf: ["dpo", "ipo"], on: "last", weight: .core),
                RevisionArms.exceedsFirstAttempt("beats IPO's first attempt", "srpo", of: "ipo"),
                .exceeds("gains more than IPO", "srpo", over: "ipo", on: "gain", weight: .reported),
            ]
        ) { scale, learningRate in
            let arms = RevisionArms(attempts: 3, scale: scale)
            let own = Settings().with {
                $0.problems = scale.pick(360, quick: 4)
                $0.temperature = 1.5
                $0.imitationEpochs = 0
                $0.learningRate = learningRate
            }
            let dpo = DPO.Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.temperature) = (own.problems, own.samplesPerProblem, own.temperature)
                ($0.epochs, $0.sequencesPerStep, $0.learningRate) = (1, 16, own.learningRate)
            }
            return [
                arms.base, try arms.arm("dpo", "prefers the better first attempt without limit", DPO.self, dpo),
                try arms.arm("ipo", "prefers it up to SRPO's margin", DPO.self, dpo.with { ($0.loss, $0.beta) = (.ipo, own.beta) }),
                try arms.arm("srpo", card.summary, SRPO.self, own),
            ]
        }
    }
}
