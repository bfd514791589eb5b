public import Autodidact

/// Negative-aware fine-tuning: supervised learning that also learns from wrong answers.
///
/// Each problem is answered several times and verified. Right answers are learned from as in supervised fine-tuning; wrong ones through
/// the negative policy that the trained policy implies at the group's success rate, so that making them less likely is maximum likelihood
/// too. On fresh samples the gradient is that of Dr. GRPO; without wrong answers (`negativeWeight` 0) it is rejection-sampling fine-tuning.
public struct NFT: Recipe {
    public static let card = RecipeCard(
        slug: "nft", name: "NFT", family: "SelfTraining",
        paper: "Bridging Supervised Learning and Reinforcement Learning in Math Reasoning (Chen et al.)", arxiv: "2505.18116",
        summary: "fine-tunes on right answers and, in the same loss, away from wrong ones",
        needs: [.training, .snapshots], interaction: .any)

    public static let departures = [
        "The sum over tokens is divided by the longest completion allowed in place of 1,000; with AdamW and gradients clipped to norm 1 "
            + "this only changes the scale of the loss.",
        "Updates of a rollout batch are cut by responses, in random order, in place of whole problems; the success rate is the whole "
            + "group's.",
        "Groups that are all right or all wrong teach nothing, and are replaced only up to `samplingRounds`, which is 4 (paper: 10): "
            + "enough to fill a batch if a quarter of the groups are mixed. The study sets 1, so that arms sample equally many tokens.",
        "Four updates follow each rollout batch (paper: 16); with `updatesPerStep` 1 every sample is fresh and the gradient Dr. GRPO's.",
    ]

    public static let metrics = [
        MetricCard(
            "groups/mixed", "share of groups", "with right and wrong answers: the others teach nothing; above 0.3", healthy: "above 0.3",
            remedy: "easier or harder `levels`, more `recipe.samplesPerProblem`"),
        MetricCard(
            "negative/floored", "share of wrong answers' tokens",
            "implicit ratio at its floor; 0 on fresh samples, near 1 if wrong answers become likelier",
            healthy: "about ½ after a few updates",
            remedy: "near 1: the policy makes its wrong answers more likely; lower `recipe.learningRate`"),
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting(.steps, paper: "320 at 7 billion parameters") public var steps = 60
        @Setting(.problemsPerStep, paper: "512") public var problemsPerStep = 64
        @Setting(.group, paper: "16") public var samplesPerProblem = 8
        @Setting("most batches sampled to fill one with groups that have right and wrong answers (paper: 10)", 1...100)
        public var samplingRounds = 4
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(
            "optimiser steps on each rollout batch, each on a part of it; 1 = on-policy, the gradient is Dr. GRPO's (paper: 16)", 1...100)
        public var updatesPerStep = 4
        @Setting("weight of wrong answers; 0 = rejection-sampling fine-tuning (paper: 1)", 0...10) public var negativeWeight = 1.0
        @Setting("weight of a problem by success rate r: failure-rate = 1 − r (paper), normalized = √((1 − r)/r), uniform")
        public var problemWeight = NegativeAware.ProblemWeight.failureRate
        @Setting("floor of a wrong token's implicit ratio, with a straight-through gradient (paper: 1)", 1e-6...1) public var floor = 1.0
        @Setting(.constantLearningRate, paper: "1e-6 on 7 billion parameters") public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if negativeWeight == 0 { try refuseChanges(of: "floor", because: "with negativeWeight 0 wrong answers are not learned from") }
            if updatesPerStep == 1 { try refuseChanges(of: "floor", because: "with updatesPerStep 1 the implicit ratio is always 1") }
        }
    }

    private let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    /// As if every sampling round were needed and every group mixed.
    public var budget: GenerationBudget {
        let problems = settings.steps * settings.problemsPerStep
        return .rollouts(problems: problems * settings.samplingRounds, samples: settings.samplesPerProblem)
            + GenerationBudget(
                trainedSequences: problems * settings.samplesPerProblem, optimizerSteps: settings.steps * settings.updatesPerStep)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let objective = NegativeAware(
            problemWeight: settings.problemWeight, negativeWeight: settings.negativeWeight, floor: settings.floor,
            divisor: workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens).maximumTokens)
        for _ in 0..<settings.steps {                                                             // for each iteration
            let groups_P = try await mixedGroups(in: workshop)                                    //   a_1…a_G ~ π_old(·|q), c_i = V(q, a_i)
            let batch = groups_P.enumerated().flatMap { group, episodes_G in
                let rate = successRate(of: episodes_G.map(\.verdict)).map { Float($0) }           //   r_q = mean c_i
                return episodes_G.filter { $0.verdict.reward != nil }.map {
                    TrainingExample($0, group: group, reward: $0.verdict.isCorrect ? 1 : 0, groupReward: rate)
                }
            }
            if batch.isEmpty { continue }
            let plan = TrainingPlan(
                sequencesPerStep: (batch.count + settings.updatesPerStep - 1) / settings.updatesPerStep,
                optimizer: OptimizerParameters(learningRate: settings.learningRate))
            try await workshop.train(on: batch, objective: objective, plan: plan)                 //   θ ← θ − η ∇ L_NFT (eq. 10)
        }
    }

    /// Groups with right and wrong answers; the others teach nothing and are replaced as far as the rounds allow.
    private func mixedGroups(in workshop: Workshop) async throws -> [[Episode]] {
        var mixed: [[Episode]] = []
        for _ in 0..<settings.samplingRounds where mixed.count < settings.problemsPerStep {
            let groups = try await workshop.practise(settings)
            let kept = groups.filter { group in successRate(of: group.map(\.verdict)).map { $0 > 0 && $0 < 1 } ?? false }
            await workshop.record("groups/mixed", Double(kept.count) / Double(groups.count))
            mixed += kept
        }
        return Array(mixed.prefix(settings.problemsPerStep))
    }
}

extension NFT: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: NFT.self,
                claim: [
                    .clause(
                        "A supervised loss that also models wrong answers beats rejection-sampling fine-tuning.",
                        by: "beats fine-tuning without negatives"),
                    .clause("It matches GRPO.", by: "matches GRPO"),
                ],
                planned: ["NFT ends several points above rejection sampling, which loses entropy faster, and within noise of GRPO."],
                departures: [
                    "'Within noise' is a loss of less than 2 points, and the last generation's entropy stands for the speed of its loss."
                ],
                quantity: .meanAt8, curves: [.heldOutMeanAt4, StudyQuantity("entropy", title: "entropy, nats a token", unit: .number)],
                notes: [
                    "Countdown, levels 1 and 2. NFT and RFT make four updates on each rollout batch, each on a quarter of it; GRPO samples "
                        + "a quarter before each update, so all train on as many sequences in as many updates, and GRPO's are fresher.",
                    "On fresh samples NFT's gradient is Dr. GRPO's (a unit test holds them together to float precision): that arm stands "
                        + "for it.",
                    "RFT is NFT with a negative weight of 0, so it differs in nothing else.",
                ], seeds: 8, draw: 2, pilot: StudyPilot(.partly, shows: 0.02, isOtherDesign: true)
            ).comparing("nft", with: "rft", "grpo"),
            tuning: .rate("grpo", among: [5e-5, 1e-4, 2e-4, 4e-4]),
            on: .countdown.with { track in
                (track.generations, track.sampling.problems, track.end.problems, track.curve.problems) = (4, 400, 400, 120)
                track.atEnd = { $1["entropy"] = $1.series["entropy"]?.values.last }
            },
            criteria: [
                .learns("nft", on: "mean@8"),
                .exceeds("beats fine-tuning without negatives", "nft", over: "rft", on: "mean@8", weight: .core),
                .holdsUp("matches GRPO", "nft", against: "grpo", on: "mean@8", within: 0.02, weight: .core),
                .exceeds("keeps more entropy than RFT", "nft", over: "rft", on: "entropy", weight: .required),
                .holdsUp(
                    "the problem's weight does not hurt", "nft", against: "nft, equal weights", on: "mean@8", within: 0.01,
                    weight: .reported),
            ]
        ) { track, learningRate in
            func arm(_ name: String, _ summary: String, _ change: (inout Settings) -> Void) throws -> StudyArm {
                try track.arm(name, summary, NFT.self) {
                    $0.samplingRounds = 1
                    $0.learningRate = learningRate
                    change(&$0)
                }
            }
            return [
                track.base,
                try arm("rft", "NFT with negative weight 0: right answers alone") {
                    ($0.updatesPerStep, $0.negativeWeight) = (4, 0)
                },
                try track.arm("grpo", "clipped policy gradient on group advantages", GRPO.self) {
                    ($0.steps, $0.problemsPerStep) = (4 * $0.steps, $0.problemsPerStep / 4)
                    $0.learningRate = learningRate
                },
                try arm("nft, fresh samples", "one update a batch: Dr. GRPO's gradient") {
                    ($0.steps, $0.problemsPerStep, $0.updatesPerStep) = (4 * $0.steps, $0.problemsPerStep / 4, 1)
                },
                try arm("nft, equal weights", "NFT with ω = 1") { ($0.updatesPerStep, $0.problemWeight) = (4, .uniform) },
                try arm("nft", "right and wrong answers, ω = 1 − r") { $0.updatesPerStep = 4 },
            ]
        }
    }
}
