public import Autodidact
import Randomness
import TaskLibrary

/// ReST-MCTS*: tree search guided by a value model that trains on finished trees, and a policy that trains on their right answers.
///
/// The value of a beginning measures its progress towards a right answer. Steps need no labels: if a tree holds right answers, the value
/// follows from the distance to the nearest one.
public struct ReSTMCTS: Recipe {
    public static let card = RecipeCard(
        slug: "rest-mcts", name: "ReST-MCTS*", family: "Search",
        paper: "ReST-MCTS*: LLM Self-Training via Process Reward Guided Tree Search (Zhang, Zhoubian, Hu et al.)", arxiv: "2406.03816",
        summary: "tree search with a value model that is trained on finished trees; fine-tune on the right answers",
        needs: [.logprobs, .training, .snapshots], judges: [.critic])

    public static let departures = [
        "The value model is a copy of the policy that says yes with the probability of the value, instead of a model with a head for it.",
        "It is taught anew in each generation, on plain samples first and then on each part's trees; the paper keeps it, and begins with "
            + "solutions in which steps were spoilt.",
        "The policy is not asked for advice on the next step, nor whether it is done: the policy itself ends a response.",
        "A search ends after its rounds or tokens; the paper's also ends at a node of high value.",
        "Every new node is rolled out to the end, once; the paper rolls out the best of three for three steps.",
        "Training continues from the incumbent. So does the paper's, according to the M-STaR paper (arXiv 2412.17451); its own code "
            + "(THUDM/ReST-MCTS) has no script that fine-tunes the policy on the answers of a search.",
    ]

    public static let metrics = [
        MetricCard(
            "search/solved", "share of problems", "a right answer was found by the search; above `reward`, rising",
            healthy: "above `reward`, rising", remedy: "more `recipe.rounds` or `recipe.children`")
    ]

    public struct Settings: FineTuningSettings {
        @Setting("problems that are sampled first, and of each part that is searched", 1...CountLimits.items) public var problems = 256
        @Setting("parts that are searched, the value model learning before each (paper: rounds of self-training)", 1...100)
        public var parts = 2
        @Setting("plain samples of each of the first problems", 1...CountLimits.samples) public var samplesPerProblem = 8
        @Setting(
            "rounds of each tree, a node expanded in each; 0 = no tree, plain rollouts (released code: 50 or more)", 0...CountLimits.samples
        )
        public var rounds = 16
        @Setting("children of a node (released code: 3)", 1...CountLimits.samples) public var children = 3
        @Setting("rollouts of each new node (released code: 1)", 1...CountLimits.samples) public var rollouts = 1
        @Setting("sampled tokens after which a tree has enough; 0 = no limit", 0...CountLimits.items) public var treeTokens = 0
        @Setting("c of V + c √(2 ln N(parent) / N) (released code: 0.7)", 0...1000) public var exploration = 0.7
        @Setting("α, weight of rollouts in the value of a node (released code: 0.5)", 0...1) public var rolloutWeight = 0.5
        @Setting(.temperature, paper: "0.7") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("most beginnings that the value model learns from at a time", 1...CountLimits.items) public var beginnings = 4000
        @Setting("passes of the value model over them", 1...100) public var valueEpochs = 2
        @Setting("learning rate of the value model", 1e-9...1) public var valueLearningRate: Float = 1e-3
        @Setting(.keptPerProblem) public var keptPerProblem = 4
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate) public var learningRate: Float = 5e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 5

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if rounds == 0 { try refuseChanges(of: "children", "exploration", "treeTokens", because: "with rounds 0 no tree grows") }
        }
    }

    private let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget {
        let (searched, teaching) = (settings.parts * settings.problems, GenerationBudget.training(2 * settings.beginnings, by: valuePlan))
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + .training((settings.problems + searched) * settings.keptPerProblem, by: settings.plan)
            + reading.budget(questions: searched)
            + GenerationBudget(
                criticSequences: settings.parts * teaching.trainedSequences, criticSteps: settings.parts * teaching.optimizerSteps,
                critics: 1)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let value = try await workshop.copy(of: .generationStart)                                 // V_θ
        var answers_P = try await samples(in: workshop)                                           // D_V0
        var right = imitable(answers_P)                                                           // D_S
        for part in 0..<settings.parts {
            try await teach(value, on: answers_P, in: workshop)                                   // θ ← arg min Σ CE(v, V_θ(q, p))
            answers_P = try await search(part, by: value, in: workshop)                           // T_q ~ MCTS*(q; π, V_θ)
            right += imitable(answers_P)
        }
        try await workshop.keep(value, as: Companion.criticRole, rating: .verdict)
        await workshop.record("selection/kept", Double(right.count))
        try await workshop.train(on: right, objective: SupervisedFineTuning(), plan: settings.plan)   // π ← SFT(π, D_S)
    }
}

extension ReSTMCTS {
    /// A finished answer as a training example, with its verdict.
    typealias Answer = (example: TrainingExample, isRight: Bool)

    private var valuePlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.valueEpochs, sequencesPerStep: settings.sequencesPerStep,
            optimizer: OptimizerParameters(learningRate: settings.valueLearningRate))
    }

    /// The settings for evaluating a node by its own value and those of its rollouts, for as many new nodes as a tree may have.
    private var reading: TextSearchSettings {
        var reading = TextSearchSettings()
        (reading.rounds, reading.rollouts, reading.minimumDistance) = (settings.rounds * settings.children, settings.rollouts, 0)
        (reading.valueWeight, reading.outcomeWeight) = (1 - settings.rolloutWeight, settings.rolloutWeight)
        reading.temperature = settings.temperature
        return reading
    }

    // swift-format-ignore
    private var growth: TreeSearch<TextState> {
        TreeSearch(
            selection: .uct(exploration: settings.exploration * 2.0.squareRoot()),                // arg max V + c √(2 ln N(parent) / N)
            width: .fixed(settings.children, childrenPerVisit: settings.children),
            merge: .equal { $0.response },
            backup: .childrenByVisits,                                                            // V ← Σ V(child) N(child) / Σ N(child)
            weights: CriticWeights(value: 1 - settings.rolloutWeight, outcome: settings.rolloutWeight),   // (1 − α) V + α V(rollout)
            budget: SearchBudget(rounds: settings.rounds, tokens: settings.treeTokens == 0 ? nil : settings.treeTokens))
    }

    private func options(in workshop: Workshop) -> SamplingOptions {
        workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
    }

    /// Plain samples, each text once.
    private func samples(in workshop: Workshop) async throws -> [[Answer]] {
        let groups_P = try await workshop.practise(
            problems: settings.problems, samplesPerProblem: settings.samplesPerProblem, options: options(in: workshop))
        return groups_P.map { group in
            group.filter { $0.verdict.reward != nil }.uniqued(on: \.canonicalResponse).map { (TrainingExample($0), $0.verdict.isCorrect) }
        }
    }

    /// The answers that the trees found, each text once, the one of highest value first.
    private func search(_ part: Int, by value: Critic, in workshop: Workshop) async throws -> [[Answer]] {
        let problems = try await workshop.problems(settings.problems)
        let search = TextSearch(
            source: workshop, writer: workshop.policy, valueCritic: value, outcomeCritic: value, settings: reading, growth: growth,
            maximumTokens: options(in: workshop).maximumTokens)
        let trees = try await search.trees(for: problems.map(\.question), key: workshop.seed("search", part))
        await workshop.recordSearches(trees)
        let ends_P = trees.map { $0.imitable(bar: 0, count: .max, name: \.response).map(\.state) }
        let responses = zip(problems, ends_P).flatMap { problem, ends in ends.map { (problem, $0.response) } }
        var verdicts = try await workshop.verdicts(on: responses)[...]
        var answers_P: [[Answer]] = []
        for ends in ends_P {
            answers_P.append(zip(ends, verdicts).filter { $1.reward != nil }.map { ($0.example, $1.isCorrect) })
            verdicts = verdicts.dropFirst(ends.count)
            await workshop.record("search/solved", answers_P[answers_P.count - 1].contains { $0.isRight } ? 1 : 0)
        }
        return answers_P
    }

    private func imitable(_ answers_P: [[Answer]]) -> [TrainingExample] {
        answers_P.flatMap { $0.filter(\.isRight).prefix(settings.keptPerProblem).map(\.example) }
    }

    private func teach(_ value: Critic, on answers_P: [[Answer]], in workshop: Workshop) async throws {
        let (policy, steps) = (workshop.policy, reading.segmenter(maximumTokens: options(in: workshop).maximumTokens))
        let known = answers_P.flatMap { answers -> [(beginning: String, question: Question, value: Double)] in
            var tree = StepTree()
            for (example, isRight) in answers {
                let tokens = example.sequence.targets
                tree.add(
                    steps.steps(of: tokens, decode: policy.decode).map { policy.decode(Array(tokens[..<$0.upperBound])) }, isRight: isRight)
            }
            return answers.first.map { first in tree.values.map { ($0, first.example.question, $1) } } ?? []
        }
        let examples = try CriticExamples(for: policy).values(of: Array(known.prefix(settings.beginnings)))
        try await workshop.train(value, on: examples, objective: SupervisedFineTuning(), plan: valuePlan)
    }
}

/// Finished answers to one question as a tree of steps, which gives each beginning's progress towards a right one.
struct StepTree {
    /// Answers up to the end of a step, the empty one first, each after its parent.
    private var beginnings = [""]
    private var parents = [0]
    /// m: the steps that the nearest right answer ahead has from here on, that to here counted; nil if none lies ahead.
    private var distances: [Int?] = [nil]

    /// Adds an answer, given as the texts up to the end of each of its steps.
    mutating func add(_ texts: [String], isRight: Bool) {
        var place = 0
        for text in texts {
            let known = beginnings.firstIndex(of: text)
            if known == nil {
                beginnings.append(text)
                parents.append(place)
                distances.append(nil)
            }
            place = known ?? beginnings.count - 1
        }
        guard isRight else { return }
        for distance in 1... {
            distances[place] = min(distances[place] ?? distance, distance)
            if place == 0 { return }
            place = parents[place]
        }
    }

    /// v of each beginning but the empty one, 0…1; empty if no answer is right.
    ///
    /// v = max(0, v(parent) ± (1 − v(parent)) / m): plus on the way to a right answer, minus off it, with the m of the node at which it was
    /// left.
    var values: [(beginning: String, value: Double)] {
        guard let whole = distances[0] else { return [] }
        var (value, distance) = ([0.0], [whole])
        for node in beginnings.indices.dropFirst() {
            let before = value[parents[node]]
            distance.append(distances[node] ?? distance[parents[node]])
            value.append(max(0, before + (distances[node] == nil ? -1 : 1) * (1 - before) / Double(distance[node])))
        }
        return Array(zip(beginnings, value).dropFirst()).map { ($0, $1) }
    }
}

extension ReSTMCTS: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: ReSTMCTS.self,
                claim: [
                    .clause(
                        "A policy learns more from right answers that a tree search finds under a learned value model than from as "
                            + "many tokens of plain samples.",
                        by: "beats plain samples", "greedy answers gain more"),
                    .clause("This holds even if the same value model picks among the samples.", by: "the tree helps"),
                ],
                planned: [
                    "As a decoder, the search beats tree of thoughts, which beats best of n.",
                    "After two rounds, greedy accuracy is 1 to 4 points above ReST-EM's, and the value model improves in each.",
                ],
                departures: ["There is one round, the search is not judged as a decoder, and there is no tree of thoughts."],
                quantity: .meanAt8,
                curves: [
                    .heldOutMeanAt4,
                    StudyQuantity("search/solved", title: "searched problems with a right answer"),
                ],
                notes: [
                    "Countdown, levels 1 and 2, one generation: 256 problems are sampled, twice as many searched in two parts.",
                    "'best of n' has the same value model and no tree: it decides only which right answers are learned.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.022, isOtherDesign: true)
            ).comparing("rest-mcts", with: "rest-em", "best of n").addingSeeds(upTo: 8),
            tuning: .rate("rest-em", among: [2.5e-4, 5e-4, 1e-3]),
            on: .countdown.with { $0.generations = 1 },
            criteria: [
                .baselineLearns("rest-em", on: "mean@8"),
                .learns("rest-mcts", on: "mean@8"),
                .exceeds("beats plain samples", "rest-mcts", over: "rest-em", on: "mean@8", weight: .core),
                .exceeds("the tree helps", "rest-mcts", over: "best of n", on: "mean@8", weight: .core),
                .exceeds("greedy answers gain more", "rest-mcts", over: "rest-em", on: "greedy", weight: .required),
            ]
        ) { track, learningRate in
            var tree = Settings()
            tree.learningRate = learningRate
            (tree.problems, tree.beginnings) = (track.scale.pick(256, quick: 6), 2500)
            // Wide, as countdown has many sensible steps, until a tree has cost as much as 15 responses.
            (tree.rounds, tree.children, tree.treeTokens) = (track.scale.pick(40, quick: 3), 6, 260)
            var flat = tree
            (flat.rounds, flat.children, flat.rollouts, flat.treeTokens) = (0, Settings().children, 15, 0)
            return [
                track.base,
                try track.arm("rest-em", "learns right plain samples, from the base", ExpertIteration.self) {
                    ($0.problems, $0.samplesPerProblem, $0.start) = (3 * tree.problems, 13, .restart)
                    $0.learningRate = learningRate
                },
                try track.arm("best of n", "learns right rollouts that the value model likes best", ReSTMCTS.self, flat),
                try track.arm("rest-mcts", nil, ReSTMCTS.self, tree),
            ]
        }
    }
}
