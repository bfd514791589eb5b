public import Autodidact
import Randomness
import TaskLibrary
import Texts

/// Self-training on all right solutions that the policy finds, and on partial ones that reach a state of a right solution.
///
/// One solution is given for each problem. A sampled one is kept if it is right, or as far as it reaches a state that a
/// right solution goes through too, however it was written. Further samples continue from such beginnings, which finds right ones sooner.
public struct SelfSampledSolutions: Recipe {
    public static let card = RecipeCard(
        slug: "self-sampled-solutions", name: "Self-sampled solutions", family: "SelfTraining",
        paper: "Learning Math Reasoning from Self-Sampled Correct and Partially-Correct Solutions (Ni et al.)",
        arxiv: "2205.14318",
        summary: "fine-tune on every different right solution found, and on right beginnings",
        needs: [.training, .snapshots])

    public static let departures = [
        """
        Beginnings are drawn by state, which the released code offers beside its default; the default draws from partly right solutions \
        alone, which are rare on countdown.
        """,
        "Solutions are not held to the length of the shortest known one: on countdown all have as many steps.",
        """
        Solutions are sampled and learned in rounds over all problems of a generation, whole ones and those that continue from a \
        beginning in turn; the paper draws a beginning for each sample, the empty one among them.
        """,
        "On a task file a state is the set of results after `=` in the lines so far; the paper runs programs and compares their variables.",
        "β compares likelihoods by the token, so that beginnings are not preferred for being short (an option of the released code).",
    ]

    public static let metrics = [
        MetricCard(
            "solutions/right", "a problem", "different right solutions known at the end of a generation, the given one among them",
            healthy: "above 1", remedy: "1: nothing is found; more `recipe.samplesPerProblem`"),
        MetricCard(
            "solutions/begun", "a problem", "partially correct solutions that are not a prefix of a known solution", healthy: "above 0",
            remedy: "more `recipe.samplesPerProblem`"),
    ]

    public struct Settings: FineTuningSettings {
        @Setting("problems of a generation, each with a right solution that is given", 1...CountLimits.items) public var problems = 400
        @Setting("rounds of sampling and training (paper: some 50,000 steps in all)", 1...CountLimits.repetitions) public
            var epochs = 6
        @Setting("samples of each problem in a round; 0 = the given solutions alone (paper: 1)", 0...CountLimits.samples)
        public var samplesPerProblem = 8
        @Setting(.temperature, paper: "0.8") public var temperature: Float = 0.8
        @Setting("whether partially correct solutions are learned and continued (paper: true)")
        public var partial = true
        @Setting("β: 0 learns all solutions alike (MLE-Aug); above, the likelier ones more: β-MML (paper: both, 0.25)", 0...1) public
            var beta = 0.0
        @Setting("most solutions learned of a problem, whole ones first (paper: 10 to 100)", 1...CountLimits.samples)
        public var solutionsPerProblem = 10
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "1e-4 on 125 million to 2.7 billion parameters") public var learningRate: Float = 5e-4
        @Setting(.warmUpSteps, paper: "100") public var warmUpSteps = 5

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if samplesPerProblem == 0 && beta != 0 { throw .noEffect(key: "beta", because: "there is one solution to each problem") }
        }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { settings.samplesPerProblem == 0 ? [.answers] : settings.partial ? [.steps] : [] }

    public func remedy(without need: TaskNeed) -> String? {
        need == .steps ? "set recipe.partial=false to learn whole solutions alone" : "set recipe.samplesPerProblem above 0"
    }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        waiving(.steps, by: "recipe.partial", "false", on: family, levels: levels)
    }

    /// As if every sample were right and new.
    public var budget: GenerationBudget {
        let (problems, samples) = (settings.problems, settings.samplesPerProblem)
        let begun = settings.partial ? settings.epochs / 2 : 0
        let sampled = GenerationBudget(
            problems: problems, episodes: (settings.epochs - begun) * problems * samples, continuations: begun * problems * samples)
        return (0..<settings.epochs).reduce(sampled) {
            $0 + .training(problems * min(settings.solutionsPerProblem, 1 + ($1 + 1) * samples), by: plan(inRound: $1))
        }
    }

    private func plan(inRound round: Int) -> TrainingPlan {
        TrainingPlan(
            sequencesPerStep: settings.sequencesPerStep, warmUpSteps: round == 0 ? settings.warmUpSteps : 0,
            optimizer: settings.plan.optimizer)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let problems = try await workshop.problems(settings.problems)
        let given = try await workshop.givenAnswers(to: problems).map { ($0.question.id, workshop.policy.decode($0.sequence.targets)) }
        let references = Dictionary(given) { first, _ in first }
        var known_P = problems.map { problem in                                                   // B ← { y* }
            var known = KnownSolutions()
            if let solution = references[problem.id] {
                known.add(solution, states: workshop.states(in: solution, to: problem), isRight: true)
            }
            return known
        }
        let objective: any Objective = settings.beta == 0 ? SupervisedFineTuning() : SetLikelihood(beta: settings.beta)
        for round in 0..<settings.epochs {
            if settings.samplesPerProblem > 0 { try await explore(problems, &known_P, round: round, in: workshop) }
            let examples = try problems.indices.flatMap {
                try self.examples(on: problems[$0], known_P[$0], group: $0, for: workshop.policy)
            }
            try await workshop.train(on: examples, objective: objective, plan: plan(inRound: round))  // θ ← θ + η ∇ Σ log π(y|x), y ∈ B
        }
        for known in known_P {
            await workshop.record("solutions/right", Double(known.right.count))
            await workshop.record("solutions/begun", Double(known.begun.count))
        }
    }

    /// Samples solutions of each problem, in every second round from a known beginning, and adds their right parts to the known ones.
    private func explore(_ problems: [Problem], _ known_P: inout [KnownSolutions], round: Int, in workshop: Workshop) async throws {
        let options = workshop.sampling(temperature: settings.temperature)
        var found: [(place: Int, text: String, verdict: Verdict)] = []
        if settings.partial && !round.isMultiple(of: 2) {
            let key = workshop.seed("beginnings", round)
            let beginnings = zip(problems, known_P).map { $1.beginning(key: key(named: $0.id)) }  // ŷ ~ B
            let requests = try zip(problems, beginnings).map { problem, beginning in
                let prompt = try workshop.policy.prompt(asking: problem.question) + workshop.policy.encode(beginning)
                return SamplingRequest(prompt: prompt, count: settings.samplesPerProblem, key: key(named: problem.id))
            }
            let rests = try await workshop.continuations(of: requests, options: options)  // y ~ π(·|x, ŷ)
            let texts = zip(beginnings, rests).enumerated().flatMap { place, solution in
                solution.1.map {
                    (place: place, text: Retraction.resolved(solution.0 + workshop.policy.decode($0.tokens)).withoutOuterSpace)
                }
            }
            let verdicts = try await workshop.verdicts(on: texts.map { (problems[$0.place], $0.text) })
            found = zip(texts, verdicts).map { ($0.place, $0.text, $1) }
        } else {
            let groups_P = try await workshop.rollouts(on: problems, samplesPerProblem: settings.samplesPerProblem, options: options)
            found = groups_P.enumerated().flatMap { place, group in group.map { (place, $0.canonicalResponse, $0.verdict) } }
        }
        for (place, text, verdict) in found where verdict.isCorrect || settings.partial && verdict.reward != nil {
            known_P[place].add(text, states: workshop.states(in: text, to: problems[place]), isRight: verdict.isCorrect)
        }
    }

    /// The known solutions of a problem; a beginning is learned without an end.
    func examples(on problem: Problem, _ known: KnownSolutions, group: Int, for policy: any Policy) throws -> [TrainingExample] {
        let context = try policy.prompt(asking: problem.question)
        let texts = try known.right.map { try policy.turn(saying: $0) } + known.begun.map { try policy.encode($0) }
        return texts.prefix(settings.solutionsPerProblem).map {
            TrainingExample(question: problem.question, sequence: TrainingSequence(context: context, targets: $0, group: group))
        }
    }
}

/// The right solutions to a problem that are known, and the states that they go through.
///
/// Solutions are texts of one step a line. Law: no text is the beginning of another, so none is redundant.
struct KnownSolutions: Sendable, Hashable {
    /// Whole solutions.
    private(set) var right: [String] = []
    /// Steps, each with the end of its line, that lead to a known state, beyond which the sampled solution was wrong.
    private(set) var begun: [String] = []
    /// The beginnings that lead to each state.
    private var reached: [String: [String]] = [:]

    /// Adds a solution: whole if it is right, else as far as the last state that a known one goes through.
    ///
    /// - Parameter states: The state after each of its steps, as far as these are valid.
    mutating func add(_ solution: String, states: [String], isRight: Bool) {
        let steps = solution.split(separator: "\n", omittingEmptySubsequences: false).map { $0 + "\n" }
        let known = states.lastIndex { reached[$0] != nil }.map { $0 + 1 } ?? 0
        let text = isRight ? solution : steps.prefix(known).joined()
        if text.isEmpty || (right + begun).contains(where: { $0.hasPrefix(text) }) { return }
        begun.removeAll { text.hasPrefix($0) }
        if isRight { right.append(text) } else { begun.append(text) }
        // A finished solution does not count as a beginning.
        for place in 0..<(isRight ? max(0, states.count - 1) : known) {
            let beginning = steps[...place].joined()
            if !reached[states[place], default: []].contains(beginning) { reached[states[place], default: []].append(beginning) }
        }
    }

    /// A beginning to continue from: one that leads to a random known state; empty if no state is known.
    func beginning(key: SeedTree) -> String {
        if reached.isEmpty { return "" }
        var generator = key.generator
        let states = reached.sorted { $0.key < $1.key }.map(\.value)
        let beginnings = states[generator.index(below: states.count)]
        return beginnings[generator.index(below: beginnings.count)]
    }
}

/// Learning from one given solution, from all right ones, and from beginnings as well.
struct SelfSampledSolutionsStudy: Study {
    private static let tuning = BaselineTuning.rate("whole ones", among: [2.5e-4, 5e-4, 1e-3])
    private static let widest = StudyQuantity("pass@16", title: "pass@16 on sealed problems")

    var card: StudyCard {
        StudyCard(
            of: SelfSampledSolutions.self,
            claim: [
                .clause(
                    "A model solves more after training on its own correct solutions than on one reference each.",
                    by: "own solutions teach", "whole ones alone teach"),
                .clause("Partially correct solutions add to that.", by: "beginnings add to them"),
            ],
            planned: [
                "Own right solutions raise pass@80 by several points, partial ones raise it further, and single answers change little.",
                "Maximum marginal likelihood gains less than learning all solutions alike.",
            ],
            departures: ["pass@16 stands for pass@80, and no arm maximises the marginal likelihood."],
            quantity: Self.widest, curves: [StudyQuantity("solutions/right", title: "right solutions known to a problem", unit: .number)],
            notes: [
                "Countdown, levels 2 and 3, where most problems have many solutions; the same 320 references in every arm.",
                "Solutions that begin in the middle are shorter, so that there are eight samples in place of six.",
            ], seeds: 5, draw: 2, pilot: StudyPilot(.undecided, shows: 0.043, isOtherDesign: true)
        ).comparing("self-sampled-solutions", with: "one reference", "whole ones").addingSeeds(upTo: 10).tuned(by: Self.tuning)
    }

    var criteria: [StudyCriterion] {
        let (one, all, own) = ("one reference", "whole ones", "self-sampled-solutions")
        return [
            .exceeds("own solutions teach", own, over: one, on: "pass@16", weight: .core),
            .exceeds("whole ones alone teach", all, over: one, on: "pass@16", weight: .required),
            .exceeds("beginnings add to them", own, over: all, on: "pass@16", weight: .core),
            .holdsUp("single answers are no worse", own, against: one, on: "mean@16", within: 0.01, weight: .required),
            .learns(own, on: "pass@16"), .baselineLearns(all, on: "pass@16"),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] { try Self.tuning.arms(of: card, scale, from: arms(_:learningRate:)) }

    private func arms(_ scale: StudyScale, learningRate: Float) throws -> [StudyArm] {
        let course = StudyCourse(
            CountdownFamily(), levels: [2, 3], generations: 1,
            evaluation: EvaluationSettings(problems: scale.pick(500, quick: 6), samplesPerProblem: 16),
            curve: EvaluationSettings(problems: scale.pick(100, quick: 6), samplesPerProblem: 4))
        var own = SelfSampledSolutions.Settings()
        (own.problems, own.epochs) = (scale.pick(320, quick: 8), scale.pick(6, quick: 2))
        own.learningRate = learningRate
        var one = own
        var all = own
        one.samplesPerProblem = 0
        (all.samplesPerProblem, all.partial) = (6, false)
        let recipe = SelfSampledSolutions.self
        return [
            .base(along: course),
            try .training(
                "one reference", "learns the given solutions", recipe, one, along: course, budget: .own(because: "it samples nothing")),
            try .training("whole ones", "and all right ones that it samples", recipe, all, along: course),
            try .training("self-sampled-solutions", "with beginnings, all solutions alike", recipe, own, along: course),
        ]
    }
}

extension SelfSampledSolutions: RateSensitiveRecipe {}

extension SelfSampledSolutions: Studied {
    public static var study: any Study { SelfSampledSolutionsStudy() }
}
