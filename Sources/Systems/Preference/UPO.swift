public import Autodidact
import Foundation
import Randomness

/// Uncertainty-enhanced preference optimisation: a reward model labels pairs, and an ensemble of estimators selects the reliable ones.
///
/// A pair is dropped if the estimators contradict its label. Of the others, those on which the estimators agree are drawn first, and the
/// remaining disagreement smooths the label in the loss.
public struct UPO: PreferenceRecipe {
    public static let card = RecipeCard(
        slug: "upo", name: "UPO", family: "Preference",
        paper: "Self-Evolutionary Large Language Models through Uncertainty-Enhanced Preference Optimization (Wang et al.)",
        arxiv: "2409.11212", summary: "DPO on pairs that a reward model labels, if several other judges agree with it",
        needs: [.logprobs, .training, .snapshots], feedback: .critics, judges: [.critic])

    public static let departures = [
        "The labelled pairs teach reward model and estimators alone; the paper's also train a first policy.",
        "An ensemble of critics stands for one estimator that is run several times with dropout, which models here do not have.",
        "The reward of a response is how probably a critic takes it for a preferred one; the paper's reward model is Bradley and Terry's.",
        "The pairs that teach reward model and estimators are labelled by the verifier, anew in each generation, unless a user gives some; "
            + "the paper's are given.",
        """
        A label is smoothed by B / (2 ln 2), which is ours: 0 where all estimators agree, and at most one half. The printed 1 / (P + 1) \
        would flip nearly every pair.
        """,
        "The printed factor μ is read as an exponent. The authors' code (wjn1996/Uncertainty-Preference-Optimization) has no μ: it draws "
            + "pairs in proportion to 1 − B.",
        "The likelihood term is a mean over tokens, as in the authors' code, whose configurations leave its weight at 0. That code smooths "
            + "labels by a constant, 0 or 0.001, and not by a pair's uncertainty.",
    ]

    public static let metrics = [
        MetricCard(
            "pairs/noise", "share of pairs", "chosen pairs that the verifier would order the other way; falls",
            healthy: "below 0.2, falling", remedy: "more `recipe.labelledProblems`"),
        MetricCard(
            "pairs/uncertainty", "nats", "the estimators' disagreement on a candidate pair; always 0 if they are identical",
            healthy: "above 0", remedy: "0: the estimators are all the same; higher `recipe.criticLearningRate`"),
    ]

    public static let preferences: PreferenceSource? = .ownOrGiven(setting: "judged")

    /// The rule that selects the reward model's pairs for training.
    public enum Choice: String, Sendable, Hashable, Codable, CaseIterable {
        /// The pairs that the estimators are certain of.
        case certain
        /// The pairs of the greatest difference in reward.
        case margin
        /// Any.
        case random
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems) public var problems = 300
        @Setting(.group, paper: "4 and more; code 6") public var samplesPerProblem = 4
        @Setting("training data of reward model and estimators: sampled = pairs of its own, judged; given = those of --preferences (paper)")
        public var judged = ResponseOrigin.sampled
        @Setting("problems with such a pair", 1...CountLimits.items) public var labelledProblems = 400
        @Setting("which pairs are learned from: certain (paper), margin = greatest difference in reward, or random")
        public var choice = Choice.certain
        @Setting("estimators of the ensemble (paper: 10 runs with dropout)", 2...100) public var estimators = 3
        @Setting("μ, how much certain pairs are drawn before others: (1 − B)^μ (code: 1, over all pairs)", 0...1000)
        public var certainty = 8.0
        @Setting("passes of reward model and estimators over their examples (code: 2)", 1...100) public var criticEpochs = 6
        @Setting("learning rate of reward model and estimators (code: 2e-5)", 1e-9...1) public var criticLearningRate: Float = 1e-3
        @Setting(.temperature, paper: "0.9") public var temperature: Float = 1
        @Setting(.beta, paper: "0.1") public var beta = 1.0
        @Setting("λ, weight of the chosen response's negative log-likelihood a token (paper: 0 in its code)", 0...1000)
        public var imitation = 0.1
        @Setting(.epochs, paper: "code 3") public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "code 5e-6 for low-rank adapters") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if choice == .certain { return }
            try refuseChanges(of: "estimators", "certainty", because: "choice \(choice.rawValue) uses no estimator")
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: Pairwise { Pairwise(beta: settings.beta, linearCoefficient: settings.imitation) }

    public var givenPreferences: PreferenceForm? { settings.judged == .given ? .pairs : nil }

    private var criticPlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.criticEpochs, sequencesPerStep: settings.sequencesPerStep,
            optimizer: OptimizerParameters(learningRate: settings.criticLearningRate))
    }

    /// As if every labelled problem gave a pair, and every group as many candidates as it may.
    public var extraBudget: GenerationBudget {
        let (upper, estimators) = (settings.samplesPerProblem / 2, settings.choice == .certain ? settings.estimators : 0)
        let candidates = settings.problems * upper * (settings.samplesPerProblem - upper)
        // An uncertain preference of a user gives an example for both answers.
        let targets = (settings.judged == .given ? 4 : 2) * settings.labelledProblems
        let critics = (0...estimators).map { _ in GenerationBudget.critic(targets, by: criticPlan) }
        let labelled =
            settings.judged == .given
            ? GenerationBudget() : .rollouts(problems: settings.labelledProblems, samples: settings.samplesPerProblem)
        return labelled + critics.reduce(GenerationBudget(), +)
            + .probes(settings.problems * settings.samplesPerProblem + 2 * candidates * estimators)
    }

    // swift-format-ignore
    public func pairs(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [PreferencePair] {
        let labelled = try await knownPairs(in: workshop)                                         // D⁰: y ≻ y′
        let model = try await critic(taught: labelled.flatMap(\.valueTargets), in: workshop)      // r
        try await workshop.keep(model, as: Companion.criticRole, rating: .verdict)
        let episodes_N = groups_P.flatMap { $0 }
        let reward_N = try await workshop.probability(                                            // r(x, y_1)…r(x, y_N)
            of: episodes_N.map { .isCorrect($0.canonicalResponse, to: $0.problem.question) }, by: model)
        await workshop.blind.recordRewards(zip(episodes_N, reward_N).compactMap { episode, reward in reward.map { (episode.attempt, $0) } })
        var rewards = reward_N[...]
        let candidates = groups_P.flatMap { group in                                              // r(x, y_w) > r(x, y_l)
            defer { rewards = rewards.dropFirst(group.count) }
            return RankedPair.all(in: group, by: rewards.prefix(group.count))
        }
        let chosen = switch settings.choice {
        case .random: candidates.drawn(settings.problems, key: workshop.seed("random"))
        case .margin: Array(candidates.sorted { $0.margin > $1.margin }.prefix(settings.problems))
        case .certain: try await certain(candidates, taught: labelled, in: workshop)
        }
        for pair in chosen { await workshop.record("pairs/noise", pair.isContradicted ? 1 : 0) }
        return chosen.map(\.preference)
    }

    /// The user's preferences, or the best and the worst response to each labelled problem by the verifier.
    private func knownPairs(in workshop: Workshop) async throws -> [KnownPair] {
        if settings.judged == .given {
            return try await workshop.givenPreferences(settings.labelledProblems).compactMap { given in
                guard let better = given.chosen, let worse = given.rejected else { return nil }
                return KnownPair(question: given.question, better: better, worse: worse, doubt: Double(given.doubt))
            }
        }
        let groups_P = try await workshop.rollouts(
            on: try await workshop.problems(settings.labelledProblems), samplesPerProblem: settings.samplesPerProblem,
            options: workshop.sampling(temperature: settings.temperature))
        return groups_P.compactMap { group in
            RankedPair.all(in: group, by: group.map(\.verdict.reward)).max { $0.margin < $1.margin }?.known
        }
    }

    /// A copy of the policy that learned the answers to questions.
    private func critic(taught targets: [ProbeTarget], in workshop: Workshop) async throws -> Critic {
        let critic = try await workshop.copy(of: .generationStart)
        let examples = try targets.flatMap { try $0.probe.trainingExamples(probability: $0.probability, about: $0.question, for: critic) }
        try await workshop.train(critic, on: examples, objective: SupervisedFineTuning(), plan: criticPlan)
        return critic
    }

    /// Pairs whose order most estimators confirm, drawn the more probably the more they agree.
    // swift-format-ignore
    private func certain(_ candidates: [RankedPair], taught labelled: [KnownPair], in workshop: Workshop) async throws -> [RankedPair] {
        var said_NT = candidates.map { _ in [Double]() }
        for t in 0..<settings.estimators {
            var generator = workshop.seed("estimator", t).generator
            let drawn = labelled.map { _ in labelled[generator.index(below: labelled.count)] }    // its own draw of D⁰
            let estimator = try await critic(taught: drawn.flatMap(\.orderTargets), in: workshop) // f_t
            let said = try await workshop.preference(                                             // p_t = f_t(x, y_w, y_l)
                candidates.map(\.known).map { ($0.question, $0.better, $0.worse) }, by: estimator)
            for (place, probability) in said.enumerated() { said_NT[place] += [probability].compactMap(\.self) }
        }
        var confirmed: [(order: Double, pair: RankedPair)] = []
        for (place, probability_T) in said_NT.enumerated() where probability_T.count == settings.estimators {
            var pair = candidates[place]
            pair.uncertainty = Self.informationGain(probability_T)                                // B
            await workshop.record("pairs/uncertainty", pair.uncertainty)
            guard 2 * probability_T.count(where: { $0 > 0.5 }) > settings.estimators else { continue }
            var generator = workshop.seed("certain", place).generator
            confirmed.append((log(generator.uniform()) / pow(1 - pair.uncertainty, settings.certainty), pair))   // drawn by (1 − B)^μ
        }
        return confirmed.sorted { $0.order > $1.order }.prefix(settings.problems).map(\.pair)
    }
}

extension UPO {
    /// A probe for a critic, the probability that its first label is right, and the question that it is about.
    typealias ProbeTarget = (probe: LabelProbe, probability: Double, question: Question)

    /// H(mean p) − mean H(p) of several judges' probabilities for one question with two answers, nats (BALD, arXiv:1112.5745).
    ///
    /// 0 if they agree, however unsure they are; ln 2 if they are sure of opposite answers.
    static func informationGain(_ probability_T: [Double]) -> Double {
        func entropy(_ p: Double) -> Double { p <= 0 || p >= 1 ? 0 : -p * log(p) - (1 - p) * log(1 - p) }
        let count = Double(probability_T.count)
        return max(0, entropy(probability_T.reduce(0, +) / count) - probability_T.reduce(0) { $0 + entropy($1) } / count)
    }

    /// A question with the better and the worse of two answers: the training data of critics.
    struct KnownPair {
        let question: Question
        let better: String
        let worse: String
        /// The chance that it is the other way round.
        var doubt = 0.0

        /// Is it good? Yes of the one, no of the other.
        var valueTargets: [ProbeTarget] {
            [(.isCorrect(better, to: question), 1 - doubt, question), (.isCorrect(worse, to: question), doubt, question)]
        }

        /// Which is better? Asked in both orders, so that the position gives no hint.
        var orderTargets: [ProbeTarget] {
            [
                (.preference(better, over: worse, for: question), 1 - doubt, question),
                (.preference(worse, over: better, for: question), doubt, question),
            ]
        }
    }

    /// Two responses to one problem in the order of their rewards.
    struct RankedPair {
        let better: Episode
        let worse: Episode
        /// The difference of their rewards, above 0.
        let margin: Double
        /// The estimators' disagreement, up to ln 2 nats.
        var uncertainty = 0.0

        /// Each response of a group's better half with each of the worse, if their rewards differ.
        static func all(in group: [Episode], by rewards: some Sequence<Double?>) -> [RankedPair] {
            let ranked = zip(group, rewards).compactMap { episode, reward in reward.map { (episode: episode, reward: $0) } }
                .sorted { $0.reward > $1.reward }
            return ranked.prefix(ranked.count / 2).flatMap { better in
                ranked.dropFirst(ranked.count / 2).filter { better.reward > $0.reward }.map {
                    RankedPair(better: better.episode, worse: $0.episode, margin: better.reward - $0.reward)
                }
            }
        }

        var known: KnownPair {
            KnownPair(question: better.problem.question, better: better.canonicalResponse, worse: worse.canonicalResponse)
        }

        /// Whether the verifier would order them the other way.
        var isContradicted: Bool { (worse.verdict.reward ?? 0) > (better.verdict.reward ?? 0) }

        /// The pair to learn from: the less certain, the smoother its label.
        var preference: PreferencePair {
            var pair = PreferencePair(TrainingExample(better), reward: Float(margin), TrainingExample(worse), reward: 0)
            (pair.doubt, pair.firstIsImitated) = (Float(uncertainty / (2 * log(2))), true)
            return pair
        }
    }
}

/// Pairs that estimators are certain of against those of the greatest margin and random ones, all by the same reward model.
extension UPO: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: UPO.self,
                claim: [
                    .clause(
                        "Of the pairs that a reward model labels, those that estimators are certain of are wrong less often than "
                            + "those of the greatest margin.",
                        by: "certain pairs are cleaner", "cleaner than random ones"),
                    .clause("They also teach more.", by: "and teach more"),
                ],
                planned: [
                    "Random pairs are noisiest, then those with the best response, then those of the greatest margin; certain "
                        + "pairs are no noisier.",
                    "After three rounds, UPO is visibly above the arm without estimators.",
                ],
                departures: [
                    "Certain pairs must be cleaner, as the paper claims, not only as clean.",
                    "There is one round, and no arm pairs the best response with a random one.",
                ],
                units: ["pairs/noise": .share],
                quantity: .quality,
                curves: [],
                notes: [
                    "Translation, levels 1 and 2. All arms have 400 labelled problems, one reward model, equally many responses, and as "
                        + "many pairs as problems.",
                    "A pair is noise if the verifier's scores say the opposite; equal ones count as right.",
                    "The settings were chosen on other problems after the first draw, which was undecided: with β = 0.3 and half "
                        + "as many labels, all arms end below the base.",
                    "There is one round, where the paper has three. With three, as many pairs in all and three times the labels, "
                        + "in the second draw, certain pairs are wrong 6.0 points [3.5, 8.5] more often than those of the greatest "
                        + "margin.",
                ], seeds: 4, draw: 2, pilot: StudyPilot(.notReproduced, shows: 0.011, others: ["pairs/noise": 0.025], isOtherDesign: true)
            ).comparing("upo", with: "random pairs", "greatest margins"),
            on: .translation.with { ($0.generations, $0.sampling) = (1, (problems: 480, samples: 4)) },
            criteria: [
                .isPositive("the reward model ranks", "random pairs", on: "reward/rank_correlation", above: 0.1, weight: .presupposed),
                .exceeds("certain pairs are cleaner", "greatest margins", over: "upo", on: "pairs/noise", weight: .core),
                .exceeds("and teach more", "upo", over: "greatest margins", on: "quality", weight: .core),
                .exceeds("cleaner than random ones", "random pairs", over: "upo", on: "pairs/noise", weight: .required),
                .exceeds(
                    "margins are cleaner than random ones", "random pairs", over: "greatest margins", on: "pairs/noise", weight: .required),
                .learns("upo", on: "quality"),
            ]
        ) { track in
            func arm(_ name: String, _ summary: String?, _ choice: Choice) throws -> StudyArm {
                try track.arm(name, summary, UPO.self) {
                    ($0.choice, $0.labelledProblems, $0.sequencesPerStep) = (choice, track.scale.pick(400, quick: 8), 32)
                }
            }
            return [
                track.base, try arm("random pairs", "any pairs of the reward model", .random),
                try arm("greatest margins", "the pairs of greatest difference in reward", .margin), try arm("upo", nil, .certain),
            ]
        }
    }
}
