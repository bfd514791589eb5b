public import Autodidact
import Foundation

/// Policy gradients on several rewards whose advantages are normalised one by one, so that only their weights matter, not their scales.
public struct SLIM: ReinforcementRecipe {
    public static let card = RecipeCard(
        slug: "slim", name: "SLIM", family: "BeyondLanguage", paper: "SLIM: Skill Learning with Multiple Critics (Emukpere et al.)",
        arxiv: "2402.00823", summary: "normalise the advantage of each named reward by itself, then add them by their weights",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "The rewards are the run's named rewards of text; the paper's are those of a robot arm for reaching, discovery and safety.",
        "There are no latent skills, and no discovery reward, whose form is not confirmed.",
        "The baseline of each reward is its mean over the responses to a problem; the paper trains a critic for each.",
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting(.steps) public var steps = 30
        @Setting(.problemsPerStep) public var problemsPerStep = 32
        @Setting(.group) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.klCoefficient) public var klCoefficient = 0.0
        @Setting(.constantLearningRate) public var learningRate: Float = 1e-4

        public init() {}
    }

    public let settings: Settings

    /// The spread below which a reward counts as constant, so that rounding errors do not become advantages.
    private static let leastDeviation = 1e-9

    public init(settings: Settings) { self.settings = settings }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        _ = try family.namedRewards(for: Self.card)
    }

    public var objective: any Objective { GroupRelative(klCoefficient: settings.klCoefficient) }

    public var reference: ReferencePoint? { settings.klCoefficient == 0 ? nil : .generationStart }

    public func examples(from groups_P: [[Episode]], step: Int, in workshop: Workshop) throws -> [TrainingExample] {
        let task = try workshop.family.namedRewards(for: Self.card)
        let score_PGR = groups_P.map { $0.map { task.scores(in: $0.verdict) } }
        let advantage_PG = Self.advantages(of: score_PGR, weights: task.rewards.map(\.weight))
        return groups_P.indices.filter { advantage_PG[$0].contains { $0 != 0 } }.flatMap { p in
            groups_P[p].indices.filter { score_PGR[p][$0] != nil }.map {
                TrainingExample(groups_P[p][$0], advantage: Float(advantage_PG[p][$0]), group: p)
            }
        }
    }

    /// [P][G], Σ w_i A_i / std A_i with weights that sum to 1; A_i is centred within its group, and its std is that of the batch.
    ///
    /// An episode without scores is left out of all means, and has 0.
    static func advantages(of score_PGR: [[[Double]?]], weights weight_R: [Double]) -> [[Double]] {
        let (count, whole) = (Double(max(1, score_PGR.joined().count { $0 != nil })), weight_R.reduce(0, +))
        return weight_R.indices.reduce(score_PGR.map { $0.map { _ in 0.0 } }) { sum_PG, r in
            let own_PG = score_PGR.map { group in centered(group.map { $0?[r] }) }
            let deviation = (own_PG.joined().reduce(0) { $0 + $1 * $1 } / count).squareRoot()
            let factor = deviation > leastDeviation ? weight_R[r] / whole / deviation : 0
            return zip(sum_PG, own_PG).map { sum_G, own_G in zip(sum_G, own_G).map { $0 + factor * $1 } }
        }
    }
}

extension SLIM: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run \(card.slug) \(OwnUse.Rows.answers.options) --model DIR --reward short:0.3=brevity"
        return OwnUse([.init(run, "train your model on several rewards, whatever the spread of their scores")])
    }
}

extension SLIM: Studied {
    private static let weights = [0.75, 0.25]

    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SLIM.self,
                claim: [
                    .clause("Normalising each reward's advantage keeps a reward of small scale from being drowned.", by: "beats the sum"),
                    .clause("It needs no tuning of scales.", by: "keeps up with the well-scaled sum"),
                    .untested("It discovers skills of manipulation.", because: "there is no robot, and there are no latent skills"),
                ], planned: ["Summed rewards need tuning, and SLIM is robust over a hundredfold range of scales."],
                departures: ["There is one wrong scale, and one weighting."], units: ["utility": .share, "brevity": .share],
                quantity: StudyQuantity("utility", title: "weighted reward at the right scale, on sealed problems"), curves: [],
                notes: [
                    "The paper is about a robot arm; this study shows only the mechanism, on text, and none of the paper's gain.",
                    "Translations of three words earn quality with weight 3 and brevity with weight 1; a prelude teaches to stop early.",
                    "Rescaling multiplies quality by 0.01. It cannot change SLIM's advantages, so SLIM runs on the rescaled rewards only.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.011, isOtherDesign: true)
            ).comparing("slim", with: "sum", "rescaled sum").addingSeeds(upTo: 32),
            tuning: .rate("sum", among: [1e-4, 2e-4, 4e-4]),
            criteria: [
                .baselineLearns("sum", on: "utility"),
                .learns("slim", on: "utility"), .exceeds("beats the sum", "slim", over: "rescaled sum", on: "utility", weight: .core),
                .holdsUp("keeps up with the well-scaled sum", "slim", against: "sum", on: "utility", within: 0.03, weight: .required),
            ]
        ) { scale, learningRate in
            let size = (scale.pick(8, quick: 2), scale.pick(8, quick: 4), 6, learningRate)
            let summed = GRPO.Settings().with { ($0.steps, $0.problemsPerStep, $0.samplesPerProblem, $0.learningRate) = size }
            let own = Settings().with { ($0.steps, $0.problemsPerStep, $0.samplesPerProblem, $0.learningRate) = size }
            func arm<R: Recipe>(_ name: String, _ summary: String, _ recipe: R.Type, _ settings: R.Settings, at factor: Double) throws
                -> StudyArm
            {
                try ShortenedTranslations.arm(
                    name, summary, recipe, settings, on: ShortenedTranslations.task(weights: weights, scale: factor),
                    generations: name == "base" ? 0 : 1, scale
                ) { bench, measurements in
                    let (mean_R, utilities) = try await ShortenedTranslations.measure(weights: weights, on: bench, &measurements)
                    (measurements["quality"], measurements["brevity"]) = (mean_R[0], mean_R[1])
                    measurements.set("utility", toMeanOf: utilities)
                }
            }
            return [
                try arm("base", "the model after the prelude", GRPO.self, GRPO.Settings(), at: 1),
                try arm("sum", "GRPO on the weighted sum", GRPO.self, summed, at: 1),
                try arm("rescaled sum", "GRPO on the weighted sum of the rescaled rewards", GRPO.self, summed, at: 0.01),
                try arm("slim", "normalised advantages of the rescaled rewards", Self.self, own, at: 0.01),
            ]
        }
    }
}
