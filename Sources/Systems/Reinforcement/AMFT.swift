public import Autodidact
import Randomness

/// Adaptive meta fine-tuning: one stage of GRPO and imitation, L = (1 − μ) L_RL + μ L_SFT, in which a controller sets μ.
///
/// μ follows a meta-gradient, the effect of more imitation on the reward of validation problems, and the policy's entropy: above its
/// target there is more imitation, below it more exploration. The authors have asked to withdraw the paper, so only its mechanism is used.
public struct AMFT: Recipe {
    public static let card = RecipeCard(
        slug: "amft", name: "AMFT", family: "Reinforcement",
        paper: "AMFT: Aligning LLM Reasoners by Meta-Learning the Optimal Imitation-Exploration Balance", arxiv: "2508.06944",
        summary: "GRPO and imitation of worked answers in one stage, with a balance that it learns",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The authors have asked to withdraw the paper, so none of its figures is a target. The controller is reconstructed from "
            + "descriptions of it.",
        "Settings marked 'in its code' are from TSYJ-He/AMFT, whose trainer is incomplete: random numbers stand in for its rollouts.",
        "Entropy above its target raises μ, the weight of imitation; in the authors' code the term has the opposite sign and lowers μ.",
        "The meta-gradient is that of the validation reward; the authors' code takes that of the cross-entropy on validation answers.",
        "The loss of reinforcement is GRPO's; the paper has PPO with a value function.",
        "The meta-gradient is read from one trial step towards the validation reward, by the changes of the two losses, and divided by "
            + "the sum of their sizes, so that its rate suits any model; the paper takes the inner product of the gradients.",
        "Validation problems are further training problems that the step does not learn from; the paper reserves a set.",
        "Entropy is the mean negative logprob of the sampled tokens, and its target is that of the first batch after the warm-up.",
    ]

    public static let metrics = [
        MetricCard("balance/imitation", "0…1", "μ, the weight of imitation in the loss, as the mean over the batches"),
        MetricCard("balance/meta_gradient", "−1…1", "mean normalised effect of more imitation on the validation reward"),
        MetricCard("balance/at_bound", "share", "batches in which μ was at one of its bounds; near 1 the controller is saturated"),
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting("W, the steps of imitation alone with which a run begins", 0...CountLimits.repetitions) public var imitationSteps = 10
        @Setting("given answers of a step", 1...CountLimits.repetitions) public var answersPerStep = 16
        @Setting("μ at the start; it stays there if both rates are 0 (paper: 0.8 in its code)", 0...1) public var imitationWeight = 0.5
        @Setting("the least weight that the controller leaves to either loss (paper: 0.05 in its code)", 0...0.5)
        public var leastWeight = 0.05
        @Setting("η_μ, the largest change of μ by one meta-gradient; 0 = none is computed (paper: 1e-4 in its code, unnormalised)", 0...1)
        public var metaRate = 0.1
        @Setting("batches from one meta-gradient to the next (paper: 20 in its code)", 1...CountLimits.repetitions)
        public var metaInterval = 2
        @Setting("problems on which a meta-gradient samples the reward", 1...CountLimits.repetitions) public var validationProblems = 8
        @Setting("length of the trial step, as a rate of plain gradient descent", 1e-6...10) public var trialRate: Float = 0.005
        @Setting("η_H, the change of μ in a batch for each nat of entropy above the target (paper: −5e-4 in its code)", 0...100)
        public var entropyRate = 0.2
        @Setting(.steps, paper: "500 in all") public var steps = 40
        @Setting(.problemsPerStep) public var problemsPerStep = 16
        @Setting(.group, paper: "8") public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.constantLearningRate) public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if metaRate > 0 { return }
            try refuseChanges(of: "metaInterval", "validationProblems", "trialRate", because: "there is no meta-gradient with metaRate 0")
            if entropyRate == 0 { try refuseChanges(of: "leastWeight", because: "μ is fixed if both rates are 0") }
        }
    }

    /// The state of the controller, which a run keeps from one generation to the next.
    struct Controller: Sendable, Hashable, Codable {
        static let role = "balance"

        /// μ.
        var weight: Double
        /// H*, in nats a token; nil before the first batch.
        var targetEntropy: Double?

        /// μ ← clip(μ + η_μ g + η_H (H − H*)); a signal that is nil moves nothing.
        mutating func update(metaGradient: Double?, entropy: Double?, by settings: Settings) {
            targetEntropy = targetEntropy ?? entropy
            guard settings.metaRate > 0 || settings.entropyRate > 0 else { return }
            let excess = entropy.flatMap { now in targetEntropy.map { now - $0 } } ?? 0
            let moved = weight + settings.metaRate * (metaGradient ?? 0) + settings.entropyRate * excess
            weight = min(1 - settings.leastWeight, max(settings.leastWeight, moved))
        }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.answers] }

    public func remedy(without need: TaskNeed) -> String? { "state solutions in the rows, or take grpo, which needs none" }

    /// As if every generation began with the warm-up, and every group had variance.
    public var budget: GenerationBudget {
        let trials = settings.metaRate == 0 ? 0 : (settings.steps + settings.metaInterval - 1) / settings.metaInterval
        let validation = GenerationBudget.rollouts(problems: trials * settings.validationProblems, samples: settings.samplesPerProblem)
        return settings.budget + validation
            + GenerationBudget(
                problems: Workshop.mostReplayed,
                trainedSequences: (settings.imitationSteps + settings.steps) * settings.answersPerStep + validation.episodes,
                optimizerSteps: settings.imitationSteps + trials,
                probeSequences: 2 * trials * (settings.problemsPerStep * settings.samplesPerProblem + settings.answersPerStep))
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let optimizer = OptimizerParameters(learningRate: settings.learningRate)
        let kept = workshop.startsFromBase ? nil : try await workshop.companion(Controller.role, as: Controller.self)
        var controller = kept ?? Controller(weight: settings.imitationWeight)
        var given = try await workshop.solvedProblems(
            min(Workshop.mostReplayed, (settings.imitationSteps + settings.steps) * settings.answersPerStep))
        func demonstrations() async throws -> [TrainingExample] {
            let examples = try await workshop.givenAnswers(to: given.next(settings.answersPerStep))
            let fitting = examples.filter { $0.sequence.context.count + $0.sequence.targets.count <= workshop.policy.contextLength }
            if fitting.count < examples.count { await workshop.countTooLong(examples.count - fitting.count, as: .lessons) }
            return fitting
        }
        for _ in 0..<(kept == nil ? settings.imitationSteps : 0) {                                // the warm-up
            let shown = try await demonstrations()
            if !shown.isEmpty { try await workshop.step(on: shown, objective: SupervisedFineTuning(), optimizer: optimizer) }
        }
        for step in 0..<settings.steps {
            guard workshop.hasTime(afterSteps: step) else { break }
            let groups_P = try await workshop.practise(settings)                                  // y ~ π
            let (explored, shown) = (TrainingExample.varied(groups_P), try await demonstrations())
            let isDue = settings.metaRate > 0 && step % settings.metaInterval == 0
            let gradient = isDue ? try await metaGradient(explored: explored, shown: shown, in: workshop) : nil   // g_μ
            controller.update(metaGradient: gradient, entropy: Self.entropy(of: groups_P), by: settings)
            let weight = controller.weight
            await workshop.record("balance/imitation", weight)
            await workshop.record("balance/at_bound", weight <= settings.leastWeight || weight >= 1 - settings.leastWeight ? 1 : 0)
            let batch = (weight < 1 ? explored : []) + (weight > 0 ? shown : [])
            if batch.isEmpty { continue }
            try await workshop.step(on: batch, objective: Self.objective(weight: weight), optimizer: optimizer)   // θ ← θ − η ∇L
        }
        try await workshop.keep(value: controller, as: Controller.role)
    }

    /// (1 − μ) L_RL on the sampled episodes plus μ L_SFT on the given answers.
    static func objective(weight: Double) -> WeightedSum {
        WeightedSum([
            .init(1 - weight, GroupRelative()) { $0.behavior != nil }, .init(weight, SupervisedFineTuning()) { $0.behavior == nil },
        ])
    }

    /// The normalised −⟨∇U, ∇L_SFT − ∇L_RL⟩, −1…1, for the validation reward U; nil if no validation group has variance.
    ///
    /// A trial step ρ∇U changes a loss L by ρ⟨∇U, ∇L⟩ to first order, so one step gives both inner products.
    func metaGradient(explored: [TrainingExample], shown: [TrainingExample], in workshop: Workshop) async throws -> Double? {
        let learned = Set((explored + shown).map(\.question.id))
        let problems = try await workshop.problems(settings.validationProblems).filter { !learned.contains($0.id) }
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        let validation = TrainingExample.varied(
            try await workshop.rollouts(on: problems, samplesPerProblem: settings.samplesPerProblem, options: options))
        if validation.isEmpty { return nil }
        // Its gradient is that of GRPO on fresh episodes, and no clipping distorts the change.
        let reinforcement = PolicyGradient(normalization: .sequenceMean)
        @Sendable func loss(_ objective: any Objective, on examples: [TrainingExample]) async throws -> Double {
            let logprobs = try await workshop.logprobs(of: examples.map { ScoredSequence($0.sequence) })
            return objective.evaluate(TrainingBatch(examples.map(\.sequence)), policy: logprobs).loss
        }
        @Sendable func losses() async throws -> (reinforcement: Double, imitation: Double) {
            (try await loss(reinforcement, on: explored), try await loss(SupervisedFineTuning(), on: shown))
        }
        let before = try await losses()
        let after = try await workshop.afterTrial(on: validation, objective: reinforcement, rate: settings.trialRate, find: losses)
        let (byRewards, byImitation) = (before.reinforcement - after.reinforcement, before.imitation - after.imitation)
        guard case let size = abs(byRewards) + abs(byImitation), size > 0, size.isFinite else { return nil }
        await workshop.record("balance/meta_gradient", (byImitation - byRewards) / size)
        return (byImitation - byRewards) / size
    }

    /// The mean negative logprob of the sampled tokens, in nats; nil without any.
    private static func entropy(of groups_P: [[Episode]]) -> Double? {
        let logprobs = groups_P.joined().flatMap(\.policyTurns).flatMap { $0.logprobs?.values ?? [] }
        return logprobs.isEmpty ? nil : -logprobs.map(Double.init).mean
    }
}

extension AMFT: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: AMFT.self,
                claim: [
                    .clause("One stage with a learned balance teaches more than imitation followed by GRPO.", by: "beats two stages"),
                    .clause("The learned balance teaches more than a fixed one.", by: "beats a fixed mix"),
                    .untested("It generalises better to other problems.", because: "the study has no problems of another distribution"),
                ],
                planned: ["The controller is as good as the best fixed weight in hindsight, and better than two stages on other problems."],
                departures: ["There is one fixed weight, at which the controller starts, and one distribution of problems."],
                quantity: .meanAt8, curves: [],
                notes: [
                    "The study does not show any figure of the paper: its authors have asked to withdraw it, so none is a target.",
                    "All arms sample equally many episodes, the controller's validation included, and see equally many given answers.",
                    "Two stages take more optimiser steps than one, since imitation and GRPO do not share theirs.",
                ], seeds: 4
            ).comparing("amft", with: "two stages", "fixed mix"),
            on: .countdown.with {
                ($0.generations, $0.end, $0.curve) = (1, (150, 8), (8, 2))
                $0.atEnd = { _, measurements in measurements.addMean(of: "balance/imitation") }
            },
            criteria: [
                .learns("amft", on: "mean@8"),
                .exceeds("beats two stages", "amft", over: "two stages", on: "mean@8", weight: .core),
                .exceeds("beats a fixed mix", "amft", over: "fixed mix", on: "mean@8", weight: .core),
                .exceeds("mixing pays", "fixed mix", over: "two stages", on: "mean@8", weight: .reported),
            ]
        ) { track in
            let (warmUp, steps, problems) = track.scale.pick((4, 16, 8), quick: (1, 2, 2))
            func fixed(_ settings: inout Settings, weight: Double, imitationSteps: Int) {
                (settings.imitationSteps, settings.steps, settings.problemsPerStep) = (imitationSteps, steps, problems + problems / 2)
                (settings.imitationWeight, settings.metaRate, settings.entropyRate) = (weight, 0, 0)
            }
            return [
                track.with { $0.atEnd = { _, _ in } }.base,
                try track.arm("two stages", "imitation, and then GRPO", AMFT.self) {
                    fixed(&$0, weight: 0, imitationSteps: warmUp + steps)
                },
                try track.arm("fixed mix", "both at once, with μ = 0.5", AMFT.self) { fixed(&$0, weight: 0.5, imitationSteps: warmUp) },
                try track.arm("amft", nil, AMFT.self) {
                    ($0.imitationSteps, $0.steps, $0.problemsPerStep, $0.validationProblems) = (warmUp, steps, problems, problems)
                },
            ]
        }
    }
}
