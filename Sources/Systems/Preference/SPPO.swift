public import Autodidact
import Foundation
import TaskLibrary

/// Self-play preference optimisation: a response's probability follows from its win rate against the policy's own responses.
///
/// Two copies of the policy play a game of preferences. A generation is a step of multiplicative weights, π_{t+1} ∝ π_t exp(η P(y ≻ π_t)),
/// made by regression: of log-ratios to π_t onto η (P − ½). The average policy nears a Nash policy, even if preferences are cyclic.
public struct SPPO: PreferenceRecipe {
    public static let card = RecipeCard(
        slug: "sppo", name: "SPPO", family: "Preference",
        paper: "Self-Play Preference Optimization for Language Model Alignment (Wu, Sun, Yuan, Ji, Yang and Gu)", arxiv: "2405.00675",
        summary: "self-play: the more of the model's other answers an answer beats, the more probable it becomes",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "Preferences are the verifier's: the response of higher score beats the other, equal ones draw; the paper has a ranker of pairs.",
        "η is small: the paper's 1,000 asks for log-ratios of hundreds of nats, which the short responses here do not hold.",
    ]

    public static let metrics = [
        MetricCard(
            "targets/distance", "nats a response", "of log-ratios from their targets; falls within a generation",
            healthy: "falls within a generation", remedy: "more `recipe.epochs`, higher `recipe.learningRate`"),
        MetricCard(
            "targets/size", "nats a response", "distance of the targets from the reference; unreachable if above a response's −logprob",
            healthy: "below the size of a response's logprob", remedy: "lower `recipe.eta`"),
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "20,000, a third of the prompts") public var problems = 600
        @Setting(.group, paper: "5") public var samplesPerProblem = 5
        @Setting(.temperature, paper: "not stated; code 0.7") public var temperature: Float = 1
        @Setting("η: a response that always wins is to be raised by η/2 nats (paper: 1,000)", 1e-3...1e4) public var eta = 5.0
        @Setting(.epochs, paper: "not stated; code 1") public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "5e-7 on 7 billion parameters") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps, paper: "a tenth of all") public var warmUpSteps = 3

        public init() {}
    }

    /// P(y ≻ y′), 0…1; nil if it cannot be judged.
    typealias Preference = @Sendable (_ first: Episode, _ second: Episode) -> Double?

    public let settings: Settings
    let preference: Preference

    public init(settings: Settings) {
        self.init(settings: settings) { first, second in
            guard let r = first.verdict.reward, let other = second.verdict.reward else { return nil }
            return r == other ? 0.5 : r > other ? 1 : 0
        }
    }

    init(settings: Settings, preference: @escaping Preference) { (self.settings, self.preference) = (settings, preference) }

    public var objective: RatioRegression { RatioRegression() }

    public func pairs(from groups_P: [[Episode]], in workshop: Workshop) -> [PreferencePair] {
        groups_P.compactMap { episodes_K in
            let targets_K = winRates(of: episodes_K).map { $0.map { settings.eta * ($0 - 0.5) } }  // η (P̂(y ≻ π_t) − ½)
            return PreferencePair(bestAndWorstOf: episodes_K.map { TrainingExample($0) }, rewards: targets_K)  // y_w, y_l
        }
    }

    /// P̂(y ≻ π_t) = (1/K) Σ_j P(y ≻ y_j), over all K responses, itself among them; nil for one that cannot be compared.
    func winRates(of episodes_K: [Episode]) -> [Double?] {
        episodes_K.map { episode in
            guard preference(episode, episode) != nil else { return nil }
            let games = episodes_K.compactMap { preference(episode, $0) }
            return games.mean
        }
    }
}

/// The same responses and games, of which only the order of the two is learned: iterative DPO and IPO, the controls of SPPO.
struct OrderedPlay: PreferenceRecipe {
    static let card = RecipeCard(
        slug: "ordered-play", name: "Iterative DPO and IPO", family: "Controls", paper: SPPO.card.paper, arxiv: SPPO.card.arxiv,
        summary: "DPO or IPO on the most and least preferred responses", needs: SPPO.card.needs)

    let play: SPPO
    let loss: PairLoss

    var settings: SPPO.Settings { play.settings }

    init(settings: SPPO.Settings) { self.init(SPPO(settings: settings), loss: .sigmoid(labelSmoothing: 0)) }

    init(_ play: SPPO, loss: PairLoss) { (self.play, self.loss) = (play, loss) }

    var objective: Pairwise { Pairwise(loss: loss, beta: 1 / settings.eta) }

    func pairs(from groups_P: [[Episode]], in workshop: Workshop) -> [PreferencePair] { play.pairs(from: groups_P, in: workshop) }
}

/// Self-play with cyclic preferences: a letter wins by its place in a cycle, whatever the question.
struct SPPOStudy: Study {
    /// How often the letter of a row beats that of a column: A beats B, B beats C, C beats A, and all beat D.
    static let games_YY = [[0.5, 0.9, 0.1, 0.9], [0.1, 0.5, 0.9, 0.9], [0.9, 0.1, 0.5, 0.9], [0.1, 0.1, 0.1, 0.5]]

    var card: StudyCard {
        StudyCard(
            of: SPPO.self,
            claim: [
                .clause(
                    "Regression onto win rates comes nearer to the Nash policy of a game of cyclic preferences than iterative DPO "
                        + "and IPO do.",
                    by: "nearer than iterative DPO", "nearer than iterative IPO"),
                .clause("These two learn only the order of pairs, and collapse onto one response.", by: "DPO collapses", "IPO collapses"),
            ],
            planned: [
                "In a cyclic game the exploitability of SPPO's averaged policy falls, while DPO and IPO collapse onto one response.",
                "In a transitive game SPPO is no worse than DPO, and the likelihood of chosen responses rises.",
            ],
            departures: [
                "A collapse is an exploitability above 0.3, of 0.4 for a single letter.",
                "There is no transitive game, and likelihoods are not recorded.",
            ],
            quantity: StudyQuantity("exploitability", title: "exploitability of the averaged policy"),
            curves: [
                StudyQuantity("exploitability", title: "exploitability of the average so far"),
                StudyQuantity("exploitability/now", title: "exploitability of the policy as it is"),
            ],
            notes: [
                "Questions of choice, level 1. Who wins depends on the letters alone: A beats B, B beats C and C beats A in nine of ten "
                    + "games, and D loses as often to all three, so the Nash policy draws A, B and C equally often.",
                "Exploitability is how far above one half the best letter's win rate against the policy is: 0 for the Nash policy. It is "
                    + "computed from the probabilities of all letters for each question, averaged over generations as the theory does.",
                "IPO and DPO have β = 1/η and the same responses and games. The base answers the question, and so plays one letter.",
            ], seeds: 5, draw: 1, pilot: StudyPilot(.partly, shows: 0.015)
        ).comparing("sppo", with: "dpo", "ipo", lowerIsBetter: true)
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("learns", "base", over: "sppo", on: "exploitability", weight: .required),
            .exceeds("nearer than iterative DPO", "dpo", over: "sppo", on: "exploitability", weight: .core),
            .exceeds("nearer than iterative IPO", "ipo", over: "sppo", on: "exploitability", weight: .required),
            .isPositive("DPO collapses", "dpo", on: "exploitability/now", above: 0.3, weight: .required),
            .isPositive("IPO collapses", "ipo", on: "exploitability/now", above: 0.3, weight: .required),
            .exceeds("DPO ends further from it", "dpo", over: "sppo", on: "exploitability/now", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        var settings = SPPO.Settings()
        (settings.problems, settings.eta) = (scale.pick(200, quick: 8), 3)
        (settings.epochs, settings.sequencesPerStep, settings.learningRate) = (2, 32, 3e-4)
        try settings.validate()
        let play = SPPO(settings: settings) { Self.winRate(of: Self.letter(of: $0), against: Self.letter(of: $1)) }
        let generations = scale.pick(12, quick: 2)
        let course = ["task": ChoiceFamily().card.slug, "levels": "1", "generations": "\(generations)", "games": "\(Self.games_YY)"]
        func arm(_ name: String, _ summary: String, _ recipe: (any Recipe)?, _ own: [String: String]) -> StudyArm {
            StudyArm(
                name, summary, budget: recipe == nil ? .own(because: "it does not train") : .equal, settings: course.merging(own) { $1 }
            ) { bench in
                try await Self.follow(recipe, generations: generations, on: bench)
            }
        }
        let text = StudyArm.text(of: settings, in: SPPO.self)
        return [
            arm("base", "the base model, untrained", nil, [:]), arm("sppo", "log-ratios onto win rates", play, text),
            arm("dpo", "iterative DPO", OrderedPlay(play, loss: .sigmoid(labelSmoothing: 0)), text.merging(["loss": "dpo"]) { $1 }),
            arm("ipo", "iterative IPO", OrderedPlay(play, loss: .squaredLogRatio), text.merging(["loss": "ipo"]) { $1 }),
        ]
    }

    /// Plays for some generations; measures the policy after each, and the average of all these.
    private static func follow(_ recipe: (any Recipe)?, generations: Int, on bench: StudyBench) async throws -> Measurements {
        let problems = try bench.problems(bench.scale.pick(100, quick: 6), of: ChoiceFamily(), levels: [1])
        var measurements = Measurements()
        measurements.rest(onProblems: problems.count)
        func measure(_ policies_PY: [[Double]], as name: String, step: Int) {
            let mean = policies_PY.reduce(0) { $0 + exploitability(of: $1) } / Double(policies_PY.count)
            measurements[name] = mean
            measurements.append(mean, to: name, step: step)
        }
        let base_PY = try await letters(for: problems, by: bench.policy)
        for name in ["exploitability", "exploitability/now"] { measure(base_PY, as: name, step: 0) }
        guard let recipe else { return measurements }
        var average_PY = base_PY
        try await bench.train(recipe, on: ChoiceFamily(), levels: [1], generations: generations) { generation in
            let now_PY = try await letters(for: problems, by: bench.policy)
            let share = 1 / Double(generation.number)
            average_PY = zip(average_PY, now_PY).map { zip($0, $1).map { $0 + share * ($1 - $0) } }
            measure(average_PY, as: "exploitability", step: generation.number)
            measure(now_PY, as: "exploitability/now", step: generation.number)
        }
        return measurements
    }
}

extension SPPOStudy {
    /// The place of the letter that a response names; nil if it names none.
    static func letter(of episode: Episode) -> Int? {
        ChoiceFamily().answer(in: episode.response, to: episode.problem.question).flatMap { ["A", "B", "C", "D"].firstIndex(of: $0) }
    }

    /// P(y ≻ y′) of letters; a response that names one beats a response that does not.
    static func winRate(of first: Int?, against second: Int?) -> Double {
        guard let first, let second else { return first == second ? 0.5 : first == nil ? 0 : 1 }
        return games_YY[first][second]
    }

    /// max_y P(y ≻ π) − ½ of a policy over letters.
    static func exploitability(of policy_Y: [Double]) -> Double {
        let winRate_Y = games_YY.map { game_Y in zip(game_Y, policy_Y).reduce(0) { $0 + $1.0 * $1.1 } }
        return (winRate_Y.max() ?? 0) - 0.5
    }

    /// π(y|x) of the letters, exactly, for each problem: an option as the question shows it names its letter, and so does the letter alone.
    static func letters(for problems: [Problem], by policy: any Policy) async throws -> [[Double]] {
        let sequences = try problems.flatMap { problem in
            let context = try policy.prompt(asking: problem.question)
            let options = problem.prompt.dropLast().split(separator: ", ").dropFirst()  // choice 17+25, 42 A, 41 B, 52 C, 32 D
            return try (options + options.map { $0.suffix(1) }).map {
                ScoredSequence(context: context, targets: try policy.turn(saying: String($0)))
            }
        }
        let logprob_N = try await policy.logprobs(of: sequences).map(\.sum)
        return problems.indices.map { problem in
            let logprob_L = logprob_N[problem * 8..<problem * 8 + 8]
            let weight_L = logprob_L.map { exp($0 - (logprob_L.max() ?? 0)) }
            let sum = weight_L.reduce(0, +)
            return (0..<4).map { (weight_L[$0] + weight_L[$0 + 4]) / sum }
        }
    }
}

extension SPPO: Studied {
    public static var study: any Study { SPPOStudy() }
}
