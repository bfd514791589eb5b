public import Autodidact
import Randomness

/// EvoScale: reinforcement learning in which each attempt is rewarded for its rise in score over the attempt before.
///
/// The rises of a chain sum to its last score, so every attempt can be trained by its own reward. The trained policy improves its drafts
/// without a scorer. Fine-tuning on better answers after drafts comes first, because a model otherwise tends to copy them.
public struct EvoScale: Recipe {
    public static let card = RecipeCard(
        slug: "evoscale", name: "EvoScale", family: "Reinforcement",
        paper: "Satori-SWE: Evolutionary Test-Time Scaling for Sample-Efficient Software Engineering (Zeng et al.)", arxiv: "2505.23604",
        summary: "reward each attempt for its rise over the one before, so that drafts later improve without a scorer",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "The parents of an attempt are the earlier attempts of its own chain; the paper shows several of a population, with or without "
            + "selection.",
        "The score is the verifier's reward, graded or 0 and 1; the paper mixes a reward model, similarity to the reference and format.",
        "Mutation fine-tuning learns the policy's own best attempt, together with that attempt as a first answer; the paper trains two "
            + "models on a teacher's reasoning.",
        "Drafts are sampled on-policy, and an attempt is compared with the same attempt of the problem's other chains; the paper samples "
            + "parents beforehand, and its estimator is not confirmed.",
    ]

    public static let metrics = [
        MetricCard(
            "evolution/mutations", "sequences", "examples of mutation fine-tuning; at 0 no attempt was better than another",
            healthy: "above 0", remedy: "no attempt was better than another: more `recipe.mutationProblems` or `recipe.samplesPerProblem`"),
        MetricCard(
            "evolution/rise", "−1…1", "mean change of the score from one attempt to the next", healthy: "above 0",
            remedy: "later attempts do not pay: give `--feedback`, or take `grpo` with one attempt"),
        MetricCard(
            "evolution/copied", "share", "later attempts that repeat the one before; near 1 nothing evolves", healthy: "well below 1",
            remedy: "more `recipe.mutationProblems`, or a higher `recipe.temperature`"),
    ]

    /// The reward of an attempt.
    public enum Reward: String, Sendable, Hashable, Codable, CaseIterable {
        /// R(y_t) − R(y_{t−1}), and R(y₁) for the first.
        case rise
        /// R(y_t).
        case score
    }

    public struct Settings: ReinforcementSettings, TaskFormSettings {
        @Setting("reward of an attempt: rise = its score minus that of the one before (paper), or score") public var reward = Reward.rise
        @Setting("problems of mutation fine-tuning, until a generation is kept; 0 = none", 0...CountLimits.items)
        public var mutationProblems = 100
        @Setting(.steps, paper: "about 30,000 instances in all") public var steps = 30
        @Setting(.problemsPerStep) public var problemsPerStep = 12
        @Setting("chains of attempts at each problem, which are compared with each other", 2...CountLimits.samples)
        public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.klCoefficient, paper: "not confirmed") public var klCoefficient = 0.0
        @Setting(.constantLearningRate, paper: "not confirmed") public var learningRate: Float = 1e-4

        public init() {}

        public static var form: TaskForm { .attempts(4, feedback: .neutral) }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.attempts] }

    public var budget: GenerationBudget {
        .rollouts(problems: settings.mutationProblems, samples: settings.samplesPerProblem)
            + .training(settings.mutationProblems * (1 + settings.samplesPerProblem), by: mutationPlan) + settings.budget
            + .reference(scoring: settings.klCoefficient == 0 ? 0 : settings.budget.episodes)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        if workshop.startsFromBase && settings.mutationProblems > 0 {
            let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
            let examples = try await workshop.practise(
                problems: settings.mutationProblems, samplesPerProblem: settings.samplesPerProblem, options: options
            ).flatMap { Self.mutations(of: $0, by: workshop.policy, options: options, key: workshop.seed("mutations")) }
            await workshop.record("evolution/mutations", Double(examples.count))
            try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: mutationPlan)   // min −log π(y*|x, E)
        }
        try await workshop.reinforce(
            settings, objective: PolicyGradient(klCoefficient: settings.klCoefficient, normalization: .sequenceMean),
            reference: settings.klCoefficient == 0 ? nil : .generationStart
        ) { groups_P, _ in
            await record(Array(groups_P.joined()), in: workshop)
            return groups_P.flatMap(examples(of:))                                                // r_t = R(y_t) − R(y_{t−1})
        }
    }

    /// The chains of a problem that carry a signal, with an advantage for each attempt; a critique shares that of the attempt after it.
    func examples(of chains: [Episode]) -> [TrainingExample] {
        let reward_GA = chains.map { rewards(for: $0.judgedAttempts.map(\.verdict.reward)) }
        return zip(chains, perAttempt(reward_GA) { groupNormalized($0) }).filter { $1.contains { $0 != 0 } }.map { chain, advantage_A in
            let places = chain.judgedAttempts.map(\.place)
            let spans = chain.turns.enumerated().map { place, turn in
                Span(turn, advantage: Float(places.firstIndex { $0 >= place }.map { advantage_A[$0] } ?? 0))
            }
            return TrainingExample(SpanSample(question: chain.problem.question, spans: spans))
        }
    }

    /// The reward of each attempt of a chain with these scores; nil if a score that it needs is missing.
    func rewards(for score_A: [Double?]) -> [Double?] {
        guard settings.reward == .rise else { return score_A }
        return zip(score_A, [0] + score_A).map { score, before in
            guard let score, let before else { return nil }
            return score - before
        }
    }

    /// The best attempt at a problem as a first answer, and in place of a random later attempt of each chain; none if all are equal.
    static func mutations(of chains: [Episode], by policy: any Policy, options: SamplingOptions, key: SeedTree) -> [TrainingExample] {
        guard let pair = RevisionPair(bestAndWorstIn: chains, by: policy, options: options) else { return [] }
        var generator = key(named: pair.question.id).generator
        let drafts = chains.compactMap { chain -> ArraySlice<Turn>? in
            let later = Array(chain.judgedAttempts.dropFirst())
            return later.isEmpty ? nil : chain.turns[..<later[generator.index(below: later.count)].place]
        }
        return ([chains[0].turns[..<1]] + drafts).map { turns in
            TrainingExample(
                question: pair.question, sequence: TrainingSequence(context: turns.flatMap(\.tokens), targets: pair.chosen.tokens))
        }
    }

    /// One pass, in steps of the size of a rollout batch.
    private var mutationPlan: TrainingPlan {
        TrainingPlan(
            sequencesPerStep: settings.problemsPerStep * settings.samplesPerProblem,
            optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    private func record(_ chains: [Episode], in workshop: Workshop) async {
        for attempts in chains.map(\.judgedAttempts) {
            for (draft, next) in zip(attempts, attempts.dropFirst()) {
                guard let before = draft.verdict.reward, let after = next.verdict.reward else { continue }
                await workshop.record("evolution/rise", after - before)
                await workshop.record("evolution/copied", draft.response == next.response ? 1 : 0)
            }
        }
    }
}

extension EvoScale: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: EvoScale.self,
                claim: [
                    .clause("After training, scores rise from attempt to attempt without a scorer.", by: "scores rise"),
                    .clause("Rewarding the rise teaches that better than rewarding the score.", by: "the rise beats the score"),
                    .untested(
                        "Evolving a population needs fewer samples than choosing among independent ones.",
                        because: "a chain has no population"),
                ],
                planned: [
                    "Scores rise over the attempts with the rise as reward, and level off with the score.",
                    "With few samples, evolving beats independent samples.",
                ],
                departures: ["The task is translation instead of programs.", "There are three attempts, so the oracle picks among three."],
                units: RevisionArms.units, quantity: RevisionArms.quantity,
                curves: [StudyQuantity("evolution/rise", title: "rise of the score between attempts while training")],
                notes: [
                    "The study does not show patches, a population or selection by a scorer.",
                    "A draft's score is settled before its revision is drawn, so subtracting it is a baseline: the two rewards differ in "
                        + "their noise and scale, not in the attempts that they favour.",
                ] + RevisionArms.notes, seeds: 4, draw: 1, pilot: StudyPilot(.notReproduced, shows: 0.048, isOtherDesign: true)
            ).comparing("evoscale", with: "score", orTheir: ["first", "new samples"]).addingSeeds(upTo: 16).tunedAfterResults(),
            tuning: .rate("score", andFor: "new samples"),
            criteria: RevisionArms.criteria(for: "evoscale") + [
                .baselineLearns("score", on: "last"),
                .exceedsWithin("scores rise", "evoscale", "last score", over: "first score", weight: .core),
                .exceeds("the rise beats the score", "evoscale", over: "score", on: "last score", weight: .core),
                .isPositive("accuracy rises", "evoscale", on: "gain", weight: .reported),
            ]
        ) { scale, learningRate in
            let arms = RevisionArms(attempts: 3, scale: scale)
            let own = Settings().with {
                ($0.mutationProblems, $0.steps, $0.problemsPerStep) = scale.pick((40, 16, 10), quick: (2, 1, 2))
                $0.learningRate = learningRate
            }
            return [
                arms.base, try arms.arm("score", "each attempt is rewarded by its score", EvoScale.self, own.with { $0.reward = .score }),
                try arms.arm("evoscale", "each attempt is rewarded by its rise", EvoScale.self, own),
            ]
        }
    }
}
