public import Autodidact

/// MCTS-DPO: step-level DPO that prefers the best to the worst of the steps that a tree search tried after the same beginning.
///
/// A node's value combines the policy's self-evaluation with the outcome of its continuation. The paper rewards each step with the
/// difference of two nodes' values; undiscounted, these telescope, so siblings are ranked by the visit-weighted mean of their subtrees.
public struct MCTSDPO: Recipe {
    public static let card = RecipeCard(
        slug: "mcts-dpo", name: "MCTS-DPO", family: "Preference",
        paper: "Monte Carlo Tree Search Boosts Reasoning via Iterative Preference Learning (Xie et al.)", arxiv: "2405.00451",
        summary: "DPO on single steps: the best over the worst that a tree search tried", needs: [.logprobs, .training, .snapshots],
        judges: [.itself])

    public static let preferences: PreferenceSource? = .own

    public static let departures = [
        "One search from the whole question; the released code moves on after a budget of simulations and searches from there.",
        "A simulation's rollout is sampled in one piece and creates no nodes.",
        "Self-evaluation is off unless `selfEvaluation` is set, since small models judge themselves no better than chance. It is not shown "
            + "a reference solution, and does not count less at greater depth.",
        "Only equal steps are merged; the paper drops near ones by the similarity of embeddings.",
    ]

    /// The unit that a pair compares.
    public enum Pairs: String, Sendable, Hashable, Codable, CaseIterable { case steps, answers }
    /// The policy that searches.
    public enum Searcher: String, Sendable, Hashable, Codable, CaseIterable { case newest, base }

    public struct Settings: FineTuningSettings {
        @Setting("problems that are searched in a generation", 1...CountLimits.items) public var problems = 300
        @Setting("simulations of a tree: new nodes and returns to known ends (released code: 64+ a step)", 1...CountLimits.repetitions)
        public var simulations = 16
        @Setting("most different next steps after each beginning (released code: 2)", 2...CountLimits.samples) public var breadth = 4
        @Setting("most steps from the question (released code: 3)", 1...CountLimits.samples) public var depth = 10
        @Setting("c of Q + c p √N(parent) / (1 + N), outcomes being 0 and 1 (paper: 1, outcomes being −1 and 1)", 0...1000)
        public var exploration = 0.5
        @Setting("weight of the policy's self-evaluation of a beginning, 0 = not used (paper: 1, outcomes being −1 and 1)", 0...1000)
        public var selfEvaluation = 0.0
        @Setting("the policy that searches: newest = that of the generation (paper), base = the run's first model")
        public var searcher = Searcher.newest
        @Setting("what is compared: steps after the same beginning (paper), or whole answers") public var pairs = Pairs.steps
        @Setting("most pairs of a tree (paper: 8)", 1...CountLimits.samples) public var pairsPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.beta, paper: "0.1") public var beta = 0.3
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep, paper: "64") public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "1e-6 on 7 billion parameters") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    /// How often a next step that was tried before is drawn anew.
    private static let resamples = 2

    public var budget: GenerationBudget {
        .search(trees: settings.problems, rounds: settings.simulations, resamples: Self.resamples, isJudged: settings.selfEvaluation > 0)
            + .pairs(settings.problems * settings.pairsPerProblem, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        var selection = NodeSelection.puct(exploration: settings.exploration)
        selection.comesBack = true                                                                // N(s,a) counts returns to known ends
        let growth = TreeSearch<TextState>(
            selection: selection,                                                                 // Q(s,a) + c p(a|s) √N(s) / (1 + N(s,a))
            width: .fixed(settings.breadth),
            merge: .equal(resamples: Self.resamples) { $0.steps.last?.text },
            backup: .childrenByVisits,                                                            // V(s) = Σ_a N Q / Σ_a N
            weights: CriticWeights(value: settings.selfEvaluation, outcome: 1),                   // g(s) = C(s) + O(s)
            budget: SearchBudget(rounds: settings.simulations, depth: settings.depth))
        let trees = try await workshop.searchResponses(                                           // π_{i−1} searches …
            to: try await workshop.problems(settings.problems), by: growth, writer: settings.searcher == .base ? .base : nil,
            judge: settings.selfEvaluation == 0 ? nil : workshop.policy,
            options: workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens))
        await workshop.recordSearches(trees)
        let pairs = trees.flatMap { (settings.pairs == .steps ? $0.stepPairs : $0.answerPairs).prefix(settings.pairsPerProblem) }
        try await workshop.blind.learn(                                                           // … and π_i learns
            pairs, objective: Pairwise(beta: settings.beta), reference: .base, plan: settings.plan)
    }
}

/// Pairs of steps against pairs of answers from the same trees, and trees of the newest policy against those of the first.
extension MCTSDPO: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: MCTSDPO.self,
                claim: [
                    .clause(
                        "Preferences between the steps of a search teach more than preferences between whole answers.",
                        by: "steps teach more than whole answers"),
                    .clause("They do so only if the newest policy searches.", by: "the newest policy must search"),
                ],
                planned: [
                    "Steps beat whole answers by a few points at equal tokens, fresh trees beat the first model's, and "
                        + "self-evaluation adds to outcomes."
                ],
                departures: ["Self-evaluation is off, so its gain is not tested."],
                quantity: .meanAt8, curves: [.heldOutMeanAt4],
                notes: [
                    "Countdown, levels 1 and 2. All arms grow equal trees, 300 in a generation, and learn from at most two pairs of each.",
                    "Self-evaluation is off: the base model cannot tell right from wrong on this task. A node's value is the outcome of "
                        + "its continuation.",
                ], seeds: 5, draw: 1, pilot: StudyPilot(.undecided, shows: 0.025, isOtherDesign: true)
            ).comparing("mcts-dpo", with: "answers").addingSeeds(upTo: 10),
            tuning: .rate("answers", among: [1e-4, 2e-4, 4e-4]),
            on: .countdown,
            criteria: [
                .baselineLearns("answers", on: "mean@8"),
                .learns("mcts-dpo", on: "mean@8"),
                .exceeds("steps teach more than whole answers", "mcts-dpo", over: "answers", on: "mean@8", weight: .core),
                .exceeds("the newest policy must search", "mcts-dpo", over: "first model's trees", on: "mean@8", weight: .required),
            ]
        ) { track, learningRate in
            let own = Settings().with {
                $0.problems = track.scale.pick(300, quick: 6)
                $0.pairsPerProblem = 2
                $0.selfEvaluation = 0
                $0.learningRate = learningRate
            }
            return try [
                track.base, track.arm("answers", "the same trees, whole answers compared", Self.self, own.with { $0.pairs = .answers }),
                track.arm(
                    "first model's trees", "steps, but the first model always searches", Self.self, own.with { $0.searcher = .base },
                    budget: .own(because: "the first model repeats itself less, so that its trees have more nodes")),
                track.arm("mcts-dpo", nil, Self.self, own),
            ]
        }
    }
}
