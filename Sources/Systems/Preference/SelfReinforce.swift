public import Autodidact
import Randomness

/// Self-reinforcement: fine-tuning on a few right answers, then DPO that prefers the tuned model's answers to the untuned model's.
public struct SelfReinforce: SeededPreferenceRecipe {
    public static let card = RecipeCard(
        slug: "self-reinforce", name: "Self-Reinforcement", family: "Preference",
        paper: "Optimizing Language Model's Reasoning Abilities with Weak Supervision (Tong et al.)", arxiv: "2405.04086",
        summary: "DPO from a few labels: the model's answers over the untuned model's, if it judges them better",
        needs: [.logprobs, .training, .snapshots], feedback: .labels, judges: [.itself])

    public static let departures = [
        "An answer counts as better if the policy gives it the higher score; the paper's model is asked to compare (its prompt is not "
            + "confirmed).",
        "The weaker answers are the untuned model's in every round; what later rounds of the paper compare is not confirmed.",
        "The loss is DPO's, as its form in the paper is not confirmed.",
    ]

    public struct Settings: SeededSettings {
        @Setting(.labels, paper: "a small annotated set") public var labels = 150
        @Setting(.labelEpochs) public var labelEpochs = 5
        @Setting(.problems, paper: "10,000 without answers") public var problems = 1000
        @Setting("answers of either model to each problem, each a pair", 1...CountLimits.samples) public var samplesPerProblem = 1
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("how much higher one's own answer must score; −1 = every pair is kept (paper: higher)", -1...1) public var margin = 0.1
        @Setting(.beta, paper: "not confirmed") public var beta = 3.0
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 2

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: Pairwise { Pairwise(beta: settings.beta) }

    public var mostPairs: Int { settings.problems * settings.samplesPerProblem }

    /// The untuned model's answers, and the scores of both.
    public var extraBudget: GenerationBudget {
        GenerationBudget(continuations: mostPairs, references: 1) + .scores(2 * mostPairs)
    }

    // swift-format-ignore
    public func pairs(from groups_P: [[Attempt]], in workshop: BlindWorkshop) async throws -> [PreferencePair] {
        let untuned_P = try await workshop.attempts(
            like: groups_P, by: try await workshop.reference(.base), options: workshop.sampling(temperature: settings.temperature),
            key: workshop.seed("untuned"))
        let answers = zip(groups_P, untuned_P).flatMap { zip($0, $1) }                                         // s ~ π_t, b ~ π₀
        let own_N = try await workshop.scores(of: answers.map(\.0), by: workshop.policy)
        let other_N = try await workshop.scores(of: answers.map(\.1), by: workshop.policy)
        await workshop.recordRewards(zip(answers, own_N).compactMap { answers, score in score.map { (answers.0, $0) } })
        return zip(answers, zip(own_N, other_N)).compactMap { answers, scores in
            guard answers.0.canonicalResponse != answers.1.canonicalResponse, let own = scores.0, let other = scores.1,
                own - other > settings.margin
            else { return nil }
            return PreferencePair(TrainingExample(answers.0), reward: 1, TrainingExample(answers.1), reward: 0)        // s ≻ b
        }
    }
}

extension SelfReinforce: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SelfReinforce.self,
                claim: [
                    .clause(
                        "With few annotated answers, preferring the tuned model's answers to the untuned one's improves it further.",
                        by: "learns from the difference")
                ],
                planned: [
                    "Filtered pairs beat all pairs, and these beat the labels alone, by a few points; the second round gains less "
                        + "than the first."
                ],
                departures: ["The gains of single rounds are not compared."],
                quantity: .quality,
                curves: [
                    StudyQuantity("mean@4", title: "held-out exact translations, mean@4"),
                    StudyQuantity("pairs/kept", title: "pairs kept", unit: .number),
                ],
                notes: [
                    "Translation stands for the paper's PuzzleBen; its labels are 150 right translations.",
                    "The settings were chosen after the first draw, as those that do least harm on other problems. With β = 1 and "
                        + "every pair whose order is at all clear, both arms with pairs end at 48 %, far below the base.",
                ], seeds: 5, draw: 1
            ).comparing("self-reinforce", with: "labels only"),
            on: .translation.with { ($0.generations, $0.quickGenerations, $0.sampling) = (3, 2, (1280, 1)) },
            criteria: [
                .exceeds("the tuned model is better", "labels only", over: "base", on: "quality", weight: .presupposed),
                .exceeds("learns from the difference", "self-reinforce", over: "labels only", on: "quality", weight: .core),
                .exceeds("choosing pairs helps", "self-reinforce", over: "every pair", on: "quality", weight: .required),
                .exceeds("any pairs help", "every pair", over: "labels only", on: "quality", weight: .required),
                .learns("self-reinforce", on: "quality"),
            ]
        ) { track in
            [
                track.base,
                try track.with { $0.generations = 1 }.arm(
                    "labels only", "learns the right answers and stops", SelfReinforce.self, Settings(),
                    budget: .own(because: "it samples nothing")),
                try track.arm("every pair", "does not ask which answer is better", SelfReinforce.self) { $0.margin = -1 },
                try track.arm("self-reinforce", nil, SelfReinforce.self),
            ]
        }
    }
}
