public import Autodidact
import Foundation
import Randomness

/// Reincarnating mix-policy gradient: GRPO that fills part of each batch with recent episodes, and later continues on-policy.
///
/// The ratio of a replayed token is taken to the policy that sampled it, and its clip range is centred on the present policy. Replay
/// learns fast from few episodes but levels off, so the policy is then "reincarnated": it becomes its own reference, and replay ends.
public struct ReMix: Recipe {
    public static let card = RecipeCard(
        slug: "remix", name: "ReMix", family: "Reinforcement",
        paper: "Squeeze the Soaked Sponge: Efficient Off-policy Reinforcement Finetuning for Large Language Model (Liang et al.)",
        arxiv: "2507.06892", summary: "GRPO that reuses recent episodes, for tasks whose episodes are expensive",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "It is the paper's variant of GRPO, without a critic or an entropy bonus; a replayed episode keeps the advantage in its own group.",
        "Reincarnation takes place between generations, and from then on the reference is the incumbent that a generation began with; "
            + "the paper fixes the reference once, at a given step.",
        "The second anchor of the KL penalty is the policy before the batch's first update; the penalty's weight is our choice.",
        "Groups without variance carry no signal and are dropped from a batch, whether they are fresh or replayed.",
    ]

    public static let metrics = [
        MetricCard(
            "replay/share", "share", "replayed episodes among those of a batch",
            healthy: "above 0; in `remix` near `recipe.replayedShare` until `recipe.mixedSteps`",
            remedy: "in `spear` no episode beats its group: easier goals, or more `recipe.samplesPerProblem`"),
        MetricCard(
            "replay/age", "batches", "mean number of rollout batches since a replayed episode was sampled",
            healthy: "at most `recipe.ageLimit`"),
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting("p, the share of a batch's problems that are replayed instead of sampled (paper: 0.4)", 0...0.9)
        public var replayedShare = 0.4
        @Setting("N, the most rollout batches since a replayed episode was sampled (paper: 2)", 1...100) public var ageLimit = 2
        @Setting(
            "T: a generation is on-policy if the model has learned from this many batches (paper: 50)", 1...CountLimits.repetitions)
        public var mixedSteps = 50
        @Setting("m, the optimiser steps on each batch before the reincarnation; after it there is one (paper: 2)", 1...100)
        public var updatesPerStep = 2
        @Setting("whether the clip range of a replayed token is centred on the present policy (paper), or on the one that sampled it")
        public var centresClip = true
        @Setting("ε, how far the ratio may move from the centre (paper: not confirmed; PPO 0.2)", 0...1) public var clip = 0.2
        @Setting(.klCoefficient, paper: "not confirmed") public var klCoefficient = 0.001
        @Setting(.steps, paper: "75 to 350 in all") public var steps = 50
        @Setting(.problemsPerStep) public var problemsPerStep = 64
        @Setting(.group) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens, paper: "8,192") public var maximumTokens = 0
        @Setting(.constantLearningRate) public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if replayedShare == 0 { try refuseChanges(of: "ageLimit", "centresClip", because: "nothing is replayed") }
        }

        /// The replayed problems of a mixed batch, which leave at least one fresh problem.
        fileprivate var replayedProblems: Int { min(problemsPerStep - 1, Int((replayedShare * Double(problemsPerStep)).rounded())) }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    /// As if all problems were fresh; the policy scores the replayed episodes, and the reference all.
    public var budget: GenerationBudget {
        settings.budget + .reference(scoring: settings.klCoefficient == 0 ? 0 : settings.budget.episodes)
            + GenerationBudget(
                referenceSequences: settings.centresClip || settings.klCoefficient > 0
                    ? settings.steps * settings.replayedProblems * settings.samplesPerProblem : 0)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        var buffer = try await workshop.replayBuffer()
        let isMixed = buffer.step < settings.mixedSteps                                           // else π_base ← π_T, on-policy
        let anchor = settings.klCoefficient == 0 ? nil : try await workshop.reference(isMixed ? .base : .generationStart)
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        for step in 0..<settings.steps {
            guard workshop.hasTime(afterSteps: step) else { break }
            let replayed_P = isMixed ? groups(from: buffer, key: workshop.seed("replay", step)) : []   // y ~ π_{k−i}
            let fresh_P = try await workshop.practise(                                            // y ~ π_k
                problems: settings.problemsPerStep - replayed_P.count, samplesPerProblem: settings.samplesPerProblem, options: options
            ).enumerated().map { group, episodes in
                try episodes.compactMap { try ReplayEpisode($0, step: buffer.step, group: group, by: workshop.policy) }
            }
            await workshop.record(replayed: Array(replayed_P.joined()), from: buffer, besides: fresh_P.joined().count)

            let batch = try await batch(fresh: fresh_P, replayed: replayed_P, anchor: anchor, step: buffer.step, in: workshop)
            for _ in 0..<(isMixed ? settings.updatesPerStep : 1) where !batch.isEmpty {
                try await workshop.step(                                                          // θ ← θ − η ∇(L_Mix-PPG + β L_KLC)
                    on: batch, objective: objective, optimizer: OptimizerParameters(learningRate: settings.learningRate))
            }
            buffer.advance(adding: Array(fresh_P.joined()), ageLimit: isMixed && settings.replayedProblems > 0 ? settings.ageLimit : 0)
        }
        try await workshop.keep(value: buffer, as: ReplayBuffer.role)
    }

    /// The clipped surrogate, and the KL penalty as the difference of a policy gradient with and without it.
    var objective: any Objective {
        let clipped = ClippedSpans(clip: RatioClip(low: settings.clip, high: settings.clip))
        if settings.klCoefficient == 0 { return clipped }
        return WeightedSum([
            .init(1, clipped), .init(1, PolicyGradient(klCoefficient: settings.klCoefficient, normalization: .sequenceMean)),
            .init(-1, PolicyGradient(normalization: .sequenceMean)),
        ])
    }

    /// The examples of the groups that have variance, with their clip ranges and the logprobs of the KL penalty.
    func batch(
        fresh fresh_P: [[ReplayEpisode]], replayed replayed_P: [[ReplayEpisode]], anchor: (any Policy)?, step: Int, in workshop: Workshop
    ) async throws -> [TrainingExample] {
        var (fresh, replayed) = (Self.compared(fresh_P, for: workshop.policy), Self.compared(replayed_P, for: workshop.policy))
        // Until the anchor is mixed in, `reference` holds the logprobs of π_k.
        for place in fresh.indices where anchor != nil { fresh[place].sequence.reference = fresh[place].sequence.behavior }
        if settings.centresClip || anchor != nil { replayed = try await workshop.scored(replayed, by: workshop.policy) }
        for place in replayed.indices where settings.centresClip {
            let sequence = replayed[place].sequence
            replayed[place].sequence.clips = zip(sequence.reference?.values ?? [], sequence.behavior?.values ?? []).enumerated().map {
                RatioClip(centre: sequence.isTrained($0) ? exp(Double($1.0 - $1.1)) : 1, low: settings.clip, high: settings.clip)
            }
        }
        guard let anchor else { return fresh + replayed }
        return zip(fresh + replayed, try await workshop.scored(fresh + replayed, by: anchor)).map { present, anchored in
            var example = present
            example.sequence.reference = Logprobs(
                zip(anchored.sequence.reference?.values ?? [], present.sequence.reference?.values ?? []).map {
                    Self.mixture(of: $0, and: $1, share: Self.anchorShare(atStep: step))
                })
            return example
        }
    }

    /// λ, the anchor's share of the KL penalty: 1 for 50 batches, then less by 0.1 for each 10, down to 0.5.
    static func anchorShare(atStep step: Int) -> Double { max(1 - 0.1 * (Double(max(step - 50, 0)) / 10).rounded(.up), 0.5) }

    /// log(λ e^first + (1 − λ) e^second): the slope of k3 towards it is λ times that towards `first` plus 1 − λ times the other.
    static func mixture(of first: Float, and second: Float, share: Double) -> Float {
        let largest = max(first, second)
        return share == 1 ? first : largest + Float(log(share * exp(Double(first - largest)) + (1 - share) * exp(Double(second - largest))))
    }

    /// Whole groups of the buffer, drawn without replacement.
    private func groups(from buffer: ReplayBuffer, key: SeedTree) -> [[ReplayEpisode]] {
        var rest = Dictionary(grouping: buffer.episodes) { [$0.step, $0.group] }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        var generator = key.generator
        return (0..<min(settings.replayedProblems, rest.count)).map { _ in rest.remove(at: generator.index(below: rest.count)).value }
    }

    private static func compared(_ groups_P: [[ReplayEpisode]], for policy: any Policy) -> [TrainingExample] {
        groups_P.filter { Set($0.map(\.reward)).count > 1 }.flatMap { group in
            zip(group, groupNormalized(group.map(\.reward))).map { $0.example(advantage: $1, for: policy) }
        }
    }
}

extension ReMix: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: ReMix.self,
                claim: [
                    .clause("With equally many episodes, reusing recent ones teaches more than GRPO.", by: "beats GRPO at equal episodes"),
                    .clause("It reaches GRPO's accuracy with far fewer episodes.", by: "needs half the episodes"),
                    .untested("Reincarnation raises the final accuracy.", because: "15 batches end long before replay levels off"),
                ],
                planned: [
                    "ReMix reaches a fixed accuracy with at most half the samples of GRPO, and ends no worse.",
                    "Replay without reincarnation is fast at first, but ends lower.",
                ],
                departures: [
                    "The fixed accuracy is that of GRPO after twice the episodes.",
                    "The task is translation instead of countdown, because its seeds differ less.",
                ],
                quantity: .meanAt8, curves: [StudyQuantity("reward", title: "mean reward of training episodes")],
                notes: [
                    "The study does not show the paper's saving of 30 to 450 times, which compares with other models' published runs.",
                    "All arms have the learning rate that is best for GRPO's 12 optimiser steps, although the others take 24 or 25.",
                    "ReMix mixes for two generations, and is on-policy in the third.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.039, isOtherDesign: true)
            ).comparing("remix", with: "grpo", "naive reuse").addingSeeds(upTo: 16),
            tuning: .rate("grpo"),
            on: .translation.with { ($0.end, $0.curve, $0.quickGenerations, $0.atEnd) = ((150, 8), (10, 4), 3, { _, _ in }) },
            criteria: [
                .baselineLearns("grpo", on: "mean@8"),
                .learns("remix", on: "mean@8"),
                .exceeds("beats GRPO at equal episodes", "remix", over: "grpo", on: "mean@8", weight: .core),
                .holdsUp("needs half the episodes", "remix", against: "grpo twice as long", on: "mean@8", within: 0.02, weight: .core),
                .exceeds("the centred clip pays", "remix", over: "naive reuse", on: "mean@8", weight: .reported),
            ]
        ) { track, learningRate in
            let (steps, problems) = (track.scale.pick(4, quick: 1), track.scale.pick(16, quick: 4))
            // Two generations sample 10 of a batch's 16 problems, so five batches cost as much as four of GRPO.
            func mixing(_ settings: inout Settings) {
                (settings.steps, settings.mixedSteps, settings.problemsPerStep) = (steps + 1, 2 * (steps + 1), problems)
                settings.learningRate = learningRate
            }
            return [
                track.base,
                try track.arm("grpo", nil, GRPO.self) {
                    $0.steps = steps
                    $0.problemsPerStep = problems
                    $0.learningRate = learningRate
                },
                try track.arm("grpo twice as long", "GRPO on twice the episodes", GRPO.self, budget: .own(because: "it is the target")) {
                    ($0.steps, $0.problemsPerStep) = (2 * steps, problems)
                    $0.learningRate = learningRate
                },
                try track.arm("naive reuse", "the same replay, clipped around 1 and without a KL penalty", ReMix.self) {
                    mixing(&$0)
                    ($0.centresClip, $0.klCoefficient) = (false, 0)
                },
                try track.arm("remix", nil, ReMix.self) { mixing(&$0) },
            ]
        }
    }
}
