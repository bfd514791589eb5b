public import Autodidact
import Foundation
import Randomness

/// Directional preference alignment: one policy learns every trade-off between several rewards, and a line of its prompt chooses one.
///
/// Each problem gets random weights, which the line states. Of its responses, the best by those weights is imitated.
public struct DirectionalPreference: Recipe {
    public static let card = RecipeCard(
        slug: "directional-preference", name: "DPA", family: "Preference",
        paper: "Arithmetic Control of LLMs for Diverse User Preferences: Directional Preference Alignment with Multi-Objective Rewards "
            + "(Wang et al.)", arxiv: "2402.18571",
        summary: "imitate the best response by weights that the prompt states, so that prompts can choose among rewards",
        needs: [.training, .snapshots])

    public static let preferences: PreferenceSource? = .own

    public static let departures = [
        "The rewards are the run's named rewards, each from 0 to 1; the paper trains one reward model with several outputs.",
        "Weights are shares of 100 and never negative; the paper's are unit vectors, whose weight of verbosity may be negative.",
        "The line stands before the user's message; the paper's is a system message.",
        "Some problems have no line and are ranked by the run's weights, because the gate tests the policy without a line.",
        "There is no warm start on labelled responses, so the policy's own samples must already differ in the rewards.",
        "The number of responses to a problem may differ from the paper's: its repository (RLHFlow/Directional-Preference-Alignment) "
            + "has no training script to check it against.",
    ]

    public static let metrics = [
        MetricCard(
            "steering/reward", "0…1", "mean reward of responses by the weights that their prompts state", healthy: "rises",
            remedy: "more `recipe.problems`")
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems) public var problems = 512
        @Setting(.group) public var samplesPerProblem = 8
        @Setting("share of the problems whose prompts state random weights (paper: all)", 0...0.95) public var steeredShare = 0.75
        @Setting("equal parts of the whole weight that are dealt to the rewards; 10 = steps of 10", 1...100) public var parts = 10
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 32
        @Setting(.learningRate) public var learningRate: Float = 3e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        /// Lengths are meant to change.
        public static var run: RunSettings { RunSettings(safety: SafetySettings().with { $0.lengthFactor = 1000 }) }

        public func validateTogether() throws(SettingsError) {
            if steered == 0 { try refuseChanges(of: "parts", because: "no prompt states weights") }
        }

        fileprivate var steered: Int { Int(steeredShare * Double(problems)) }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        _ = try family.namedRewards(for: Self.card)
    }

    public var budget: GenerationBudget {
        let (steered, samples) = (settings.steered, settings.samplesPerProblem)
        return .rollouts(problems: settings.problems - steered, samples: samples)
            + GenerationBudget(problems: steered, continuations: steered * samples) + .training(settings.problems, by: settings.plan)
    }

    public func improve(in workshop: Workshop) async throws {
        let best = try await bestResponses(in: workshop)
        try await workshop.train(on: best.map { TrainingExample($0) }, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// The best complete response to each problem, by the weights of its line or else by the run's.
    func bestResponses(in workshop: Workshop) async throws -> [Episode] {
        let task = try workshop.family.namedRewards(for: Self.card)
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        let plain_P = try await workshop.practise(
            problems: settings.problems - settings.steered, samplesPerProblem: settings.samplesPerProblem, options: options)
        var best = bestOfK(from: plain_P.map { $0.filter(\.isComplete) }, seed: workshop.seed("best"))
        await workshop.recordSelection(best)
        if settings.steered == 0 { return best }

        let places = task.rewards.indices.filter { task.rewards[$0].weight > 0 }, names = places.map { task.rewards[$0].name }
        let problems = try await workshop.problems(settings.steered)
        let weight_PR = problems.indices.map {
            Self.direction(among: names.count, parts: settings.parts, key: workshop.seed("weights", $0))
        }
        let groups_P = try await workshop.episodes(
            as: "steered", usage: task.usage(prefacing: problems),
            on: zip(problems, weight_PR).map { $0.prefaced(by: Self.line(of: $1, names: names)) },
            samplesPerProblem: settings.samplesPerProblem, options: options)
        for (group, weight_R) in zip(groups_P, weight_PR) {
            func reward(_ episode: Episode) -> Double? {  // v · r
                task.scores(in: episode.verdict).map { score_R in zip(places, weight_R).reduce(0) { $0 + score_R[$1.0] * $1.1 } }
            }
            await workshop.record("steering/reward", group.compactMap(reward).mean)
            best += bestOfK(from: [group.filter(\.isComplete)], by: reward, seed: workshop.seed("best"))
        }
        return best
    }

    /// [R], multiples of 1/`parts` that sum to 1; all such lists are equally likely.
    static func direction(among count: Int, parts: Int, key: SeedTree) -> [Double] {
        let cuts = [-1] + Array(0..<parts + count - 1).drawn(count - 1, key: key) + [parts + count - 1]
        return zip(cuts, cuts.dropFirst()).map { Double($1 - $0 - 1) / Double(parts) }
    }

    /// The line that asks for some weights, such as `Maximize good*70 + short*30`.
    static func line(of weight_R: [Double], names: [String]) -> String {
        "Maximize " + zip(names, weight_R).map { "\($0)*\(Int((100 * $1).rounded()))" }.joined(separator: " + ")
    }
}

extension DirectionalPreference: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run \(card.slug) \(OwnUse.Rows.answers.options) --model DIR --reward good=task --reward short=brevity"
        return OwnUse([.init(run, "train your model to follow a first line such as 'Maximize good*70 + short*30'")])
    }
}

extension DirectionalPreference: Studied {
    /// Weights that no training prompt states.
    private static let unseen = [[0.85, 0.15], [0.15, 0.85]]

    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: DirectionalPreference.self,
                claim: [
                    .clause("Weights in the prompt steer one policy between two rewards.", by: "the weights steer"),
                    .clause("It serves different weights better than a policy for one fixed trade-off.", by: "beats fixed weights"),
                ],
                planned: [
                    "Control is monotone, works at unseen weights, and the Pareto front grows with each iteration.",
                    "At its own weights, a policy for one trade-off is not clearly better.",
                ], departures: ["Two unseen weights are measured, once, at the end; the fixed policy is not measured at its own."],
                units: ["utility": .share, "steering": .difference],
                quantity: StudyQuantity("utility", title: "reward by the stated weights, on sealed problems"), curves: [],
                notes: [
                    "The study shows no helpfulness and no learned reward: translations of three words trade quality against brevity.",
                    "A prelude teaches the base to stop after one to three words at random, and to ignore the line.",
                    "Training states multiples of 10. Utility is the mean at good*85 + short*15 and at good*15 + short*85.",
                    "Steering is the quality at the first of these weights minus that at the second.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.028, isOtherDesign: true)
            ).comparing("dpa", with: "fixed").addingSeeds(upTo: 16),
            tuning: .rate("fixed"),
            criteria: [
                .baselineLearns("fixed", on: "utility"),
                .learns("dpa", on: "utility"), .isPositive("the weights steer", "dpa", on: "steering", weight: .core),
                .exceeds("beats fixed weights", "dpa", over: "fixed", on: "utility", weight: .core),
            ]
        ) { scale, learningRate in
            func arm(_ name: String, _ summary: String, steered: Double, generations: Int) throws -> StudyArm {
                let settings = Settings().with {
                    $0.problems = scale.pick(900, quick: 8)
                    $0.samplesPerProblem = 4
                    $0.steeredShare = steered
                    $0.epochs = 1
                    $0.sequencesPerStep = 8
                    $0.learningRate = learningRate
                }
                return try ShortenedTranslations.arm(
                    name, summary, Self.self, settings, on: ShortenedTranslations.task(), generations: generations, scale, atEnd: measure)
            }
            return [
                try arm("base", "the model after the prelude", steered: 0, generations: 0),
                try arm("fixed", "the best response by equal weights, without a line", steered: 0, generations: scale.pick(2, quick: 1)),
                try arm("dpa", card.summary, steered: 0.95, generations: scale.pick(2, quick: 1)),
            ]
        }
    }

    private static let measure: StudyArm.Measure = { bench, measurements in
        var mean_WR: [[Double]] = []
        var utilities: [(problem: String, score: Double)] = []
        for weight_R in unseen {
            let line = line(of: weight_R, names: ShortenedTranslations.names)
            let measured = try await ShortenedTranslations.measure(after: line, weights: weight_R, on: bench, &measurements)
            mean_WR.append(measured.mean_R)
            utilities += measured.utilities
        }
        measurements.set("utility", toMeanOf: utilities)
        measurements["steering"] = mean_WR[0][0] - mean_WR[1][0]
    }
}
