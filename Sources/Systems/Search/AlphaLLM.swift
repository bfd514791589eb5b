public import Autodidact
import Randomness

/// AlphaLLM: a tree search under trained critics answers new questions, and the policy is fine-tuned on the best-scored answers.
///
/// The search is MCTS over options (lines or sentences) with adaptive width, merging of similar siblings and rollouts; the critics give
/// each node its value. Verified answers train the critics on a share of the problems; the searched ones are never verified. One in eight
/// labelled problems is withheld to test the outcome critic. With `imagination`, a model rewrites training prompts into the questions
/// that are searched.
public struct AlphaLLM: Recipe {
    public static let card = RecipeCard(
        slug: "alphallm", name: "AlphaLLM", family: "Search",
        paper: "Toward Self-Improvement of LLMs via Imagination, Searching, and Criticizing (Tian et al.)", arxiv: "2404.12253",
        summary: "answer new questions by MCTS with trained critics, and fine-tune on the best paths",
        needs: [.logprobs, .training, .snapshots], feedback: .critics, judges: [.critic])

    public static let departures = [
        "By default the task supplies the new questions, of which the recipe sees no answers; a model rewrites seed prompts, as in the "
            + "paper, only with imagination=policy or --teacher.",
        "The instructions for rewriting are reconstructed. Unless imaginationLessons is 0, a copy of the base rewrites, after it has "
            + "learned to answer a given problem with the most similar other one.",
        "A value and an outcome critic, each a copy of the policy that is read by the logprobs of yes and no; the step critic (PRM), whose "
            + "weight is 0 in the released code, is left out.",
        "Critics are taught anew in each generation, on verified rollouts of the current policy: the value critic on their beginnings, the "
            + "outcome critic, which is initialised from it, on whole ones. The paper starts from trained reward models and refines them "
            + "on new trees.",
        "Critics are taught as many right as wrong responses of each problem, or they learn to tell problems apart instead of answers.",
        "Rollouts are the policy's own, not a smaller model's; finished rollouts are answers as much as terminal nodes are.",
        "The fine-tuning data are the searched paths alone; the paper adds its original data.",
    ]

    public static let teacherAssignment: String? = "imagination=teacher"

    /// The origin of the questions that are searched.
    public enum Imagination: String, Sendable, Hashable, Codable, CaseIterable {
        /// Further training problems of the task.
        case none
        /// Rewrites of training prompts by the policy, or by a copy of it if there are lessons.
        case policy
        /// Rewrites by the model of `--teacher`.
        case teacher
    }

    public struct Settings: FineTuningSettings {
        @Setting("problems whose rollouts are verified, to teach the critics (paper: the training sets' own labels)", 2...CountLimits.items)
        public var labelledProblems = 1024
        @Setting("rollouts of each of them", 1...CountLimits.samples) public var samplesPerProblem = 12
        @Setting(
            "right and as many wrong responses of each that teach the critics; 0 = all rollouts, as in the paper",
            0...CountLimits.repetitions)
        public var contrasts = 4
        @Setting("new questions that are searched, unverified (paper: synthesised from 7,500 seeds)", 1...CountLimits.items)
        public var problems = 512
        @Setting("the model that rewrites training prompts into those questions: policy or teacher; none = the task supplies them")
        public var imagination = Imagination.none
        @Setting("given problems on which a copy of the policy first learns to rewrite; 0 = the policy rewrites", 0...CountLimits.items)
        public var imaginationLessons = 512
        public var search = TextSearchSettings()
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("least score of the outcome critic for an answer to be trained on (paper: not stated)", 0...1) public var threshold = 0.5
        @Setting("most different answers learned from of one question (paper: 1, the best path)", 1...CountLimits.samples)
        public var keptPerProblem = 1
        @Setting("passes of the critics over their examples", 1...100) public var criticEpochs = 5
        @Setting("learning rate of the critics", 1e-9...1) public var criticLearningRate: Float = 1e-3
        @Setting("passes over the searched answers", 1...100) public var epochs = 2
        @Setting("sequences of one optimiser step, of policy and critics", 1...CountLimits.items) public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "5e-6 on 70 billion parameters") public var learningRate: Float = 5e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 5

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if imagination != .policy { try refuseChanges(of: "imaginationLessons", because: "only imagination=policy has lessons") }
        }

        /// The settings of the writer; nil without imagination.
        fileprivate var writing: WritingSettings? {
            if imagination == .none { return nil }
            return WritingSettings().with { ($0.writer, $0.lessons) = (imagination == .teacher ? .teacher : .policy, imaginationLessons) }
        }
    }

    /// One in this many labelled problems is withheld from the critics' training, to test the outcome critic.
    private static let testedPart = 8

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.imagination == .teacher }

    /// A small file keeps a third of its problems for the search, unless the questions are imagined.
    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        if settings.imagination != .none {
            let lessons = asksTeacher ? 0 : settings.imaginationLessons
            return family.defaults(
                capping: ["recipe.labelledProblems": settings.labelledProblems, "recipe.imaginationLessons": lessons], levels: levels)
        }
        guard let count = trainingProblems(of: family, levels: levels), count > 2, 2 * count / 3 < settings.labelledProblems else {
            return []
        }
        return [TaskDefault("recipe.labelledProblems", "\(2 * count / 3)", because: "the task has only \(count) training problems")]
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        if settings.imagination != .none { return try family.checkCanBeWritten() }
        guard let count = trainingProblems(of: family, levels: levels), count <= settings.labelledProblems else { return }
        throw .outOfRange(
            key: "recipe.labelledProblems", value: "\(settings.labelledProblems)",
            allowed: "fewer than the task's \(count) training problems, so that some are left to search")
    }

    /// The number of a task's training problems; nil if it generates them, or has enough for both purposes.
    private func trainingProblems(of family: any TaskFamily, levels: [Int]) -> Int? {
        if family.isGenerated { return nil }
        let enough = settings.labelledProblems + settings.problems
        let count = family.searchedProblems(levels: levels).prefix(enough).count { _ in true }
        return count < enough ? count : nil
    }

    private var criticPlan: TrainingPlan {
        settings.with { ($0.epochs, $0.learningRate, $0.warmUpSteps) = ($0.criticEpochs, $0.criticLearningRate, 0) }.plan
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if every search brought all it may, and critics were never asked the same twice.
    ///
    /// The value critic has an example for the empty beginning and for each step of a training response.
    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let tested = settings.labelledProblems / Self.testedPart
        let contrasts = 2 * min(settings.contrasts, settings.samplesPerProblem / 2)
        let taught = (settings.labelledProblems - tested) * (settings.contrasts == 0 ? settings.samplesPerProblem : contrasts)
        return .rollouts(problems: settings.labelledProblems, samples: settings.samplesPerProblem)
            + .critic(taught * (steps + 1), by: criticPlan) + .critic(taught, by: criticPlan) + .probes(tested * settings.samplesPerProblem)
            + settings.search.budget(questions: settings.problems)
            + (settings.writing?.budget(drafts: settings.problems) ?? GenerationBudget())
            + .training(settings.problems * settings.keptPerProblem, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let options = workshop.sampling(temperature: settings.search.temperature, maximumTokens: settings.maximumTokens)
        let labelled = try await workshop.problems(settings.labelledProblems)                     // D⁰, with answers
        let groups_P = try await workshop.rollouts(on: labelled, samplesPerProblem: settings.samplesPerProblem, options: options)
        let (value, outcome) = try await critics(taughtOn: groups_P, options: options, in: workshop)   // v, ORM

        var imagined: ImaginedQuestions?                                                          // x ~ imagination
        if let writing = settings.writing { imagined = try await ImaginedQuestions(count: settings.problems, by: writing, in: workshop) }
        let questions = if let imagined { imagined.questions } else { try await givenQuestions(besides: labelled, in: workshop) }
        let search = TextSearch(                                                                  // ηMCTS
            source: workshop, writer: workshop.policy, valueCritic: value, outcomeCritic: outcome, settings: settings.search,
            maximumTokens: options.maximumTokens)
        let trees = try await search.trees(for: questions, key: workshop.seed("search"))          // τ ~ MCTS(x; π, v, ORM)
        await workshop.recordSearches(trees)
        let best = trees.flatMap {                                                                // the paths that critics like best
            $0.imitable(bar: settings.threshold, count: settings.keptPerProblem, name: \.response)
        }
        if let imagined { try await imagined.keep(answeredBy: best) } else { try await workshop.recordSelection(of: best) }
        try await workshop.train(on: best.map(\.state.example), objective: SupervisedFineTuning(), plan: settings.plan)   // π ← SFT
    }

    /// Further questions of the task, without the labelled ones that a file repeats once it runs out.
    private func givenQuestions(besides labelled: [Problem], in workshop: Workshop) async throws -> [Question] {
        let known = Set(labelled.map(\.id))
        let questions = try await workshop.problems(settings.problems).map(\.question).filter { !known.contains($0.id) }
        if questions.isEmpty { throw WorkshopError.noProblems(task: workshop.task.slug) }
        return questions
    }

    /// A value and an outcome critic, copies of the policy, taught on verified rollouts.
    private func critics(
        taughtOn groups_P: [[Episode]], options: SamplingOptions, in workshop: Workshop
    ) async throws -> (value: Critic, outcome: Critic) {
        let taught_P = Array(groups_P.dropLast(groups_P.count / Self.testedPart))
        let taught =
            settings.contrasts == 0
            ? taught_P.flatMap { $0 }
            : CriticExamples.contrasts(in: taught_P, perProblem: settings.contrasts, key: workshop.seed("contrasts"))
        let teaching = CriticExamples(for: workshop.policy)
        let steps = settings.search.segmenter(maximumTokens: options.maximumTokens)
        let value = try await workshop.copy(of: .generationStart)
        try await workshop.train(value, on: teaching.values(of: taught, steps: steps), objective: SupervisedFineTuning(), plan: criticPlan)
        let outcome = try await value.copy()
        try await workshop.train(outcome, on: teaching.outcomes(of: taught), objective: SupervisedFineTuning(), plan: criticPlan)
        let known = Set(taught_P.compactMap(\.first?.problem.id))
        let unseen_P = groups_P.dropFirst(taught_P.count).filter { !known.contains($0.first?.problem.id ?? "") }
        try await workshop.recordCritic(outcome, on: unseen_P)
        try await workshop.keep(outcome, as: Companion.criticRole, rating: .verdict)
        return (value, outcome)
    }
}

extension AlphaLLM: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run alphallm \(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init(run, "train your model on your rows"),
            .init("\(run) --set recipe.imagination=policy", "search rewrites of your rows; 'export last --problems FILE' saves them"),
            .init("\(run) --teacher TEACHER", "let another model rewrite the rows"),
        ])
    }
}

extension AlphaLLM: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: AlphaLLM.self,
                claim: [
                    .clause(
                        "On questions without answers, a policy learns more from what a tree search under trained critics finds "
                            + "than from the critics' picks among plain samples.",
                        by: "search beats best of n")
                ],
                planned: [
                    "As a decoder, the search beats best of n by 3 points at equal tokens, and each of three ablations costs accuracy.",
                    "Two rounds of fine-tuning raise greedy accuracy and beat rejection sampling.",
                ],
                departures: [
                    "The search is judged by what a policy learns from it in one round, not as a decoder.",
                    "Of the ablations only the fixed width is run, not those of merging and of rollouts.",
                ],
                quantity: .meanAt8,
                curves: [
                    .heldOutMeanAt4, StudyQuantity("exploitation/precision", title: "share of right answers among those learned from"),
                ],
                notes: [
                    "Countdown, level 1; an option is a line. Verified rollouts teach the critics; the searched questions are never "
                        + "verified.",
                    "Best of n has the same critics and, within 10 %, as many sampled tokens: one node, and all the rest in rollouts.",
                    "Imitation of verified answers on the searched questions is what labels on them would have given, from half as many "
                        + "tokens. Imitation of verified rollouts on the questions that teach the critics has the same labels as the "
                        + "search, and samples as many tokens.",
                    "Critics are not retrained on new trees. New questions come from the task's generator, so imagination is untested.",
                ], seeds: 4, draw: 1
            ).comparing("alphallm", with: "best of n", "verified rollouts"),
            on: .countdown.with { ($0.levels, $0.generations, $0.end.problems, $0.curve.problems) = ([1], 1, 400, 120) },
            criteria: [
                .learns("alphallm", on: "mean@8"),
                .exceeds("search beats best of n", "alphallm", over: "best of n", on: "mean@8", weight: .core),
                .exceeds("greedy answers improve", "alphallm", over: "base", on: "greedy", weight: .required),
                .exceeds("adaptive width helps", "alphallm", over: "fixed width", on: "mean@8", weight: .required),
                .exceeds("labels would have given more", "verified", over: "alphallm", on: "mean@8", weight: .reported),
                .exceeds("search beats imitating the labels", "alphallm", over: "verified rollouts", on: "mean@8", weight: .required),
            ]
        ) { track in
            let scale = track.scale
            let searched = Settings().with {
                ($0.labelledProblems, $0.problems) = (scale.pick(1024, quick: 16), scale.pick(512, quick: 6))
                ($0.samplesPerProblem, $0.criticEpochs) = (scale.pick(12, quick: 4), scale.pick(5, quick: 1))
                // Wide, as countdown has a dozen sensible first steps: narrower trees are exhausted after a few nodes.
                ($0.search.rootChildren, $0.search.minimumChildren, $0.search.maximumChildren) = (24, 4, 8)
                $0.search.rounds = scale.pick(24, quick: 4)
            }
            let picked = searched.with { ($0.search.rounds, $0.search.rollouts) = (1, scale.pick(13, quick: 4)) }
            let verified = ExpertIteration.Settings().with {
                ($0.problems, $0.samplesPerProblem) = (searched.problems, 24)
                ($0.keptPerProblem, $0.epochs) = (searched.keptPerProblem, searched.epochs)
            }
            let rollouts = verified.with { ($0.problems, $0.samplesPerProblem) = (searched.labelledProblems, scale.pick(22, quick: 8)) }
            return [
                track.base, try track.arm("best of n", "learns what the critics pick among rollouts", AlphaLLM.self, picked),
                try track.arm(
                    "fixed width", "search with 4 children everywhere", AlphaLLM.self, searched.with { $0.search.widening = 0 },
                    budget: .own(because: "an ablation, whose trees stop growing earlier")),
                try track.arm("alphallm", "learns what the search finds best", AlphaLLM.self, searched),
                try track.arm(
                    "verified", "imitates verified answers to the searched questions", ExpertIteration.self, verified,
                    budget: .own(because: "it sees verdicts on questions that the search answers without")),
                try track.arm(
                    "verified rollouts", "imitates verified answers to the questions that teach the critics", ExpertIteration.self,
                    rollouts),
            ]
        }
    }
}
