public import Autodidact
import Randomness
import TaskLibrary

/// MathCritique: a critic learns step-level critiques that proved useful, and then helps the policy to find answers to learn from.
///
/// AutoMathCritique collects natural and planted errors, critiques each up to its first wrong step, and keeps the critiques after which
/// the policy corrects itself. In self-training the critic's remarks lead to refinements, more of them for problems without a right answer.
public struct MathCritique: Recipe {
    public static let card = RecipeCard(
        slug: "math-critique", name: "MathCritique", family: "Critics",
        paper: "Enhancing LLM Reasoning via Critique Models with Test-Time and Training-Time Supervision (Xi et al.)", arxiv: "2411.16579",
        summary: "train a critic of single steps, and learn from the answers that its critiques repair", needs: [.training, .snapshots],
        judges: [.critic])

    public static let departures = [
        "The first wrong step is found by the task's rules, by continuations or by --teacher, and a critique restates the steps up to its "
            + "correction; the paper's are written by a strong model, and go on to the last step.",
        "Errors are natural ones or planted by a program; the paper also samples from partly right solutions, and lets a model plant them.",
        "The critic is a copy of the policy, and is trained until a generation is promoted; the paper's is trained once, on 76,321 "
            + "critiques.",
        "Training continues from the incumbent; the paper starts from the base in each iteration. Self-talk data are left out.",
        "Only some wrong responses are refined, and more often if their problem has no right sample. The authors' code "
            + "(WooooDyy/MathCritique) critiques every wrong response once, refines each equally often whatever the critic's verdict, and "
            + "keeps at most one right refinement of each.",
        "The number of trials and their threshold are not confirmed.",
    ]

    public static let metrics = [
        MetricCard(
            "critiques/useful", "share", "critiques of errors after which the policy corrects itself; only these teach the critic",
            healthy: "above 0.3", remedy: "more `recipe.criticProblems`, or a lower `recipe.usefulShare`"),
        MetricCard(
            "critiques/accuracy", "share", "right verdicts on natural responses to problems that the critic does not learn from",
            healthy: "above 0.5", remedy: "more `recipe.criticProblems`, or a lower `recipe.usefulShare`"),
        MetricCard(
            "critiques/detected", "share", "wrong responses that the critic rejects; only these are refined", healthy: "above 0",
            remedy: "more `recipe.hardRefinements` or `recipe.critiqueTokens`"),
        MetricCard(
            "critiques/repaired", "share", "refinements after the critic's remark that are right", healthy: "above 0",
            remedy: "more `recipe.hardRefinements` or `recipe.critiqueTokens`"),
        MetricCard(
            "critiques/rescued", "share", "problems without a right sample that got a right refinement", healthy: "above 0",
            remedy: "more `recipe.hardRefinements` or `recipe.critiqueTokens`"),
    ]

    public static let teacherAssignment: String? = "locator=teacher"

    /// The critique that a wrong response gets in self-training.
    public enum Critiques: String, Sendable, Hashable, Codable, CaseIterable {
        /// The one that was written for it.
        case matched
        /// That of another response, as a control.
        case shuffled
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("problems whose errors teach the critic; 0 = the model critiques as it is", 0...CountLimits.items)
        public var criticProblems = 300
        @Setting("how the first wrong step is found: auto, continuations, or teacher, which --teacher sets")
        public var locator = FaultLocator.auto
        @Setting(.stepContinuations) public var continuations = 4
        @Setting("refinements by which a critique is tried (paper: about 10)", 1...CountLimits.samples) public var trials = 4
        @Setting("least share of right ones for which it teaches the critic (paper: about 0.3)", 0...1) public var usefulShare = 0.25
        @Setting("passes of the critic over its critiques", 1...100) public var criticEpochs = 3
        @Setting("most tokens of a critique; 0 = those of a response and 64 more", 0...CountLimits.repetitions) public var critiqueTokens =
            0
        @Setting("whether the critic gets numbered lines and no request for a verdict, as sapling was trained")
        public var numbersLines = false
        @Setting("problems of self-training in a generation", 1...CountLimits.items) public var problems = 300
        @Setting(.samplesPerProblem, paper: "5") public var samplesPerProblem = 4
        @Setting(.temperature, paper: "0.7") public var temperature: Float = 0.7
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("most distinct wrong responses to a problem that are critiqued", 1...CountLimits.samples) public var wrongPerProblem = 2
        @Setting("refinements after a critique", 1...CountLimits.samples) public var refinements = 1
        @Setting("refinements after a critique if the problem has no right sample", 1...CountLimits.samples) public var hardRefinements = 3
        @Setting("the critique that a response gets: matched, or shuffled as a control") public var critiques = Critiques.matched
        @Setting("most right samples of a problem that are learned, and most right refinements", 1...CountLimits.samples)
        public var keptPerProblem = 2
        @Setting(.epochs) public var epochs = 3
        @Setting(.sequencesPerStep) public var sequencesPerStep = 16
        @Setting(.learningRate) public var learningRate: Float = 3e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if locator == .teacher { try refuseChanges(of: "continuations", because: "the teacher finds the wrong step") }
            guard criticProblems == 0 else { return }
            try refuseChanges(of: "locator", "continuations", "trials", "usefulShare", "criticEpochs", because: "no critic is taught")
        }

        fileprivate var criticPlan: TrainingPlan { with { $0.epochs = criticEpochs }.plan }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.locator == .teacher }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if the critic were taught in every generation, since the gate may refuse all earlier ones.
    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        let (taught, drawn) = (settings.criticProblems, settings.criticProblems + settings.problems)
        let (natural, wrong) = (taught * settings.wrongPerProblem, settings.problems * settings.wrongPerProblem)
        let (faults, refined) = (natural + taught, wrong * max(settings.refinements, settings.hardRefinements))
        return .rollouts(problems: drawn, samples: settings.samplesPerProblem)
            + StepFaults.budget(locating: natural, steps: stepsPerEpisode, by: settings.locator, continuations: settings.continuations)
            + GenerationBudget(continuations: faults * settings.trials + drawn + wrong + refined)
            + .training(faults + taught, by: settings.plan) + .critic(2 * faults, by: settings.criticPlan)
            + .training(3 * settings.problems * settings.keptPerProblem, by: settings.plan)
    }

    public func improve(in workshop: Workshop) async throws {
        let question = question(in: workshop), options = options(in: workshop)
        let earlier = workshop.startsFromBase ? nil : try await workshop.companion(Companion.criticRole)
        let critic = if let earlier { earlier } else { try await workshop.copy(of: .generationStart) }
        var seen_P: [[Episode]] = []
        if earlier == nil && settings.criticProblems > 0 {
            seen_P = try await workshop.practise(
                problems: settings.criticProblems, samplesPerProblem: settings.samplesPerProblem, options: options)
            try await teach(critic, from: seen_P.filter { !$0[0].problem.testsJudge }, in: workshop)
        }
        let groups_P = try await workshop.practise(settings), judge = ModelJudge(critic, asking: question)
        let accuracy = try await accuracy(of: judge, on: (seen_P + groups_P).filter(\.[0].problem.testsJudge), in: workshop)
        try await workshop.keep(critic, as: Companion.criticRole, asking: question, accuracy: accuracy)

        let right = selectCorrect(from: groups_P, perProblem: settings.keptPerProblem, seed: workshop.seed("keep"))
        await workshop.recordSelection(right)
        let examples = right.map { TrainingExample($0) } + (try await repairs(in: groups_P, by: judge, in: workshop))
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: settings.plan)
    }
}

extension MathCritique {
    /// A wrong solution with a critique, and the number of refinements that are wanted.
    private struct Remark {
        let solution: SteppedSolution
        let critique: String
        let refinements: Int

        /// The conversation up to the refinement, as `--feedback critic:` holds it.
        func context(for policy: any Policy) throws -> [TokenID] {
            try policy.prompt(asking: solution.problem.question) + policy.turn(saying: solution.text, to: solution.problem.question)
                + policy.followUp(to: FeedbackPrompts.correction(of: critique.replacing(/\.$/, with: "")), isClosed: true)
        }

        func example(refinedTo tokens: [TokenID], for policy: any Policy) throws -> TrainingExample {
            TrainingExample(
                question: solution.problem.question, sequence: TrainingSequence(context: try context(for: policy), targets: tokens))
        }
    }

    private func options(in workshop: Workshop) -> SamplingOptions {
        workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
    }

    private func question(in workshop: Workshop) -> JudgeQuestion {
        let tokens = settings.critiqueTokens > 0 ? settings.critiqueTokens : options(in: workshop).maximumTokens + LineCritique.extraTokens
        if settings.numbersLines { return LineCritique.question(tokens: tokens) }
        return JudgeQuestion(reasonTokens: tokens, request: LineCritique.request + " End with yes or no.")
    }

    /// AutoMathCritique: teaches the policy to refine after exact critiques, and the critic those that then help.
    private func teach(_ critic: Critic, from groups_P: [[Episode]], in workshop: Workshop) async throws {
        let policy = workshop.policy
        let judge = ModelJudge(critic, asking: question(in: workshop))
        let source = StepFaults(workshop: workshop, locator: settings.locator, continuations: settings.continuations)
        let right = await source.rightSolutions(in: groups_P)
        let faults =
            try await source.located(in: groups_P, perProblem: settings.wrongPerProblem)
            + source.planted(in: right, key: workshop.seed("planted"))
        let remarks = faults.map {
            Remark(solution: $0.solution, critique: LineCritique.text(about: $0.solution, fault: $0), refinements: settings.trials)
        }
        let dialogues = try zip(faults, remarks).filter { !$0.0.repair.isEmpty }.map {
            try $1.example(refinedTo: policy.turn(saying: $0.repaired.text, to: $0.problem.question), for: policy)
        }
        let answers = try right.map { try TrainingExample(answering: $0.problem.question, with: $0.text, for: policy) }
        try await workshop.train(on: dialogues + answers, objective: SupervisedFineTuning(), plan: settings.plan)

        var rejections: [TrainingExample] = []
        for (fault, refined) in zip(faults, try await refinements(after: remarks, key: workshop.seed("trials"), in: workshop)) {
            let isUseful = Double(refined.right.count) >= settings.usefulShare * Double(settings.trials)
            await workshop.record("critiques/useful", isUseful ? 1 : 0)
            if isUseful { rejections.append(try LineCritique.example(about: fault.solution, fault: fault, for: judge)) }
        }
        // As many right solutions as wrong ones, so that no constant verdict pays.
        let order = right.drawn(rejections.count, key: workshop.seed("approved"))
        let approvals = try (order.isEmpty ? [] : rejections.indices.map { order[$0 % order.count] }).map {
            try LineCritique.example(about: $0, fault: nil, for: judge)
        }
        try await workshop.train(critic, on: rejections + approvals, objective: SupervisedFineTuning(), plan: settings.criticPlan)
    }

    /// Critique-in-the-loop: each right refinement as an answer to the bare question, and as the end of its dialogue.
    private func repairs(in groups_P: [[Episode]], by critic: ModelJudge, in workshop: Workshop) async throws -> [TrainingExample] {
        let policy = workshop.policy, solved = Set(groups_P.joined().filter(\.verdict.isCorrect).map(\.problem.id))
        let wrong = groups_P.flatMap { group in
            let failed = group.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect && $0.isComplete }
            return selectDistinct(from: failed, count: settings.wrongPerProblem, key: workshop.seed("critiqued")).map(SteppedSolution.init)
        }
        var rejected: [(solution: SteppedSolution, critique: String)] = []
        for (solution, reading) in zip(wrong, try await readings(of: wrong.map { ($0.text, $0.problem) }, by: critic, in: workshop)) {
            await workshop.record("critiques/detected", reading?.scores[0] == 0 ? 1 : 0)
            if let reading, reading.scores[0] == 0 { rejected.append((solution, reading.reasons)) }
        }
        let shift = settings.critiques == .shuffled ? rejected.count / 2 : 0
        let remarks = rejected.enumerated().map { index, item in
            Remark(
                solution: item.solution, critique: rejected[(index + shift) % rejected.count].critique,
                refinements: solved.contains(item.solution.problem.id) ? settings.refinements : settings.hardRefinements)
        }
        var (examples, kept) = ([TrainingExample](), [Problem.ID: Set<[TokenID]>]())
        for (remark, refined) in zip(remarks, try await refinements(after: remarks, key: workshop.seed("refinements"), in: workshop)) {
            for index in 0..<remark.refinements - refined.unscorable {
                await workshop.record("critiques/repaired", index < refined.right.count ? 1 : 0)
            }
            let question = remark.solution.problem.question
            for tokens in refined.right where kept[question.id, default: []].count < settings.keptPerProblem {
                guard kept[question.id, default: []].insert(tokens).inserted else { continue }
                let direct = TrainingSequence(context: try policy.prompt(asking: question), targets: tokens)
                examples += [TrainingExample(question: question, sequence: direct), try remark.example(refinedTo: tokens, for: policy)]
            }
        }
        for problem in groups_P.map(\.[0].problem).distinct where !solved.contains(problem.id) {
            await workshop.record("critiques/rescued", kept[problem.id] == nil ? 0 : 1)
        }
        return examples
    }

    /// The tokens of the right refinements after each remark, and the number of those without a verdict.
    private func refinements(after remarks: [Remark], key: SeedTree, in workshop: Workshop) async throws
        -> [(right: [[TokenID]], unscorable: Int)]
    {
        let policy = workshop.policy
        let replies_R = try await workshop.replies(
            to: remarks.map { try ($0.context(for: policy), $0.refinements) }, options: options(in: workshop), key: key)
        let verdicts_R = try await zip(remarks, replies_R).map { remark, replies in
            replies.map { (problem: remark.solution.problem, text: policy.response(in: $0.tokens, to: remark.solution.problem.question)) }
        }.mapTogether { try await workshop.verdicts(on: $0) }
        return zip(replies_R, verdicts_R).map { replies, verdicts in
            (zip(replies, verdicts).filter { $1.isCorrect }.map(\.0.tokens), verdicts.count { $0.reward == nil })
        }
    }

    /// The critic's greedy judgement of each response; nil if it cannot be read.
    private func readings(of responses: [(text: String, problem: Problem)], by critic: ModelJudge, in workshop: Workshop) async throws
        -> [JudgeReading?]
    {
        try await workshop.critiques(of: responses, asking: critic.question, by: critic).map { $0.first?.reading }
    }

    /// The critic's accuracy on equally many right and wrong responses, one to a problem; nil unless there are both.
    private func accuracy(of critic: ModelJudge, on groups_P: [[Episode]], in workshop: Workshop) async throws -> JudgeAccuracy? {
        // As held-out problems they give one balanced case each.
        let responses = groups_P.map { group in
            let drawn = group[0].problem
            let problem = Problem(id: drawn.id, task: drawn.task, prompt: drawn.prompt, reference: "", level: drawn.level, split: .heldOut)
            return JudgedResponses(group.compactMap { KnownResponse($0) }, to: problem)
        }
        let cases = JudgingTask(workshop.family, asking: critic.question, about: responses).cases(.heldOut)
        if cases.isEmpty { return nil }
        let said = try await readings(of: cases.map { ($0.responses[0].text, $0.judged) }, by: critic, in: workshop)
        let right = zip(cases, said).count { $1.map($0.isRight) == true }
        await workshop.record("critiques/accuracy", Double(right) / Double(cases.count))
        return JudgeAccuracy(
            right: right, of: cases.count, task: workshop.task.slug, problems: "training problems that it did not learn from",
            responses: "samples of the policy", hasNaturalErrors: true)
    }
}

extension MathCritique: StatesOwnUse {
    static var ownUse: OwnUse {
        let own = "\(OwnUse.Rows.workedSolutions.options) --model DIR"
        return OwnUse(
            [
                .init("run math-critique \(own)", "train a critic and your model; with --teacher MODEL that model finds the wrong steps"),
                .init("export last --role critic --model my-critic", "write the critic with its question and its measured accuracy"),
                .init("eval \(own) --attempts 2 --feedback critic:my-critic", "measure its critiques beside new samples at equal tokens"),
            ], on: .workedSolutions)
    }
}

extension MathCritique: RateSensitiveRecipe {}

extension MathCritique: Studied {
    /// Teaches to refine after an exact critique, beside the answers and line checks that `sapling` has learned.
    private static let prelude = DemonstrationTask.prelude(
        "refining-arithmetic", count: 4000, epochs: 1, schedule: .cosine(warmUp: 0, floor: 0.05)
    ) { index, key in
        let family = ArithmeticFamily()
        var generator = key.generator
        let problem = family.trainingProblem(level: 2, using: &generator)
        if index.isMultiple(of: 4) { return (problem.question.asked, family.demonstration(for: problem, using: &generator)) }
        let wantsFault = index % 8 != 1
        while true {
            let draft = SteppedSolution(family.demonstration(for: problem, using: &generator), to: problem)
            let fault = StepRules(for: problem)?.fault(in: draft)
            guard wantsFault == (fault != nil) else { continue }
            let critique = LineCritique.text(about: draft, fault: fault)
            if index % 4 > 1, let fault {
                let turns = [ConversationTurn(.assistant, draft.text), ConversationTurn(.user, FeedbackPrompts.correction(of: critique))]
                return (AskedConversation([ConversationTurn(.user, problem.prompt)] + turns), fault.repaired.text)
            }
            let question = LineCritique.question(tokens: LineCritique.extraTokens)
            let asked = JudgingCase([KnownResponse(draft.text, isCorrect: fault == nil)], to: problem, asking: question)
            return (asked.problem.question.asked, question.reply(giving: asked.truth, after: critique))
        }
    }

    public static var study: any Study {
        let (name, shuffled) = ("math-critique", "shuffled critiques")
        var study = ComparisonStudy(
            StudyCard(
                of: MathCritique.self,
                claim: [
                    .clause(
                        "A trained critic's remarks help the actor to correct its answers.", by: "critiques repair", "helps at test time"),
                    .clause("Self-training with the critic in the loop beats plain self-training.", by: "helps training"),
                ],
                planned: [
                    "The critic raises the coverage and the accuracy of hard problems above plain self-training, and shuffled critiques do "
                        + "not."
                ],
                departures: ["There is one level and one generation, and no arm only samples more for hard problems."],
                units: [
                    "critiques/accuracy": .share, "critiques/useful": .share, "critiques/repaired": .share, "critiques/rescued": .share,
                    "lead": .difference,
                ],
                quantity: StudyQuantity("mean@4", title: "mean@4 on sealed problems"), curves: [],
                notes: [
                    "The study does not show critiques in words, or a critic that knows more than the actor: both are copies of sapling, "
                        + "and a critique restates the lines of an arithmetic solution up to the corrected one.",
                    "All arms begin with a prelude that teaches to refine after an exact critique, and rehearses answers and line checks. "
                        + "A critique holds the corrected line, so beating shuffled ones shows little.",
                    "Both arms with a critic also learn exact solutions to the critic's problems, which 'imitation' does not. The critic "
                        + "must therefore beat the shuffled critiques too.",
                    "The critic's accuracy is measured on the actor's natural errors. 'gain' is that of a second attempt after its remark "
                        + "on sealed problems, and 'lead' compares this with new samples at equal tokens, among which the same critic "
                        + "chooses.",
                ], seeds: 4, draw: 2, pilot: StudyPilot(.undecided, shows: 0.045, isOtherDesign: true)
            ).comparing("math-critique", with: "imitation").addingSeeds(upTo: 6),
            tuning: .rate("imitation", among: [3e-5, 1e-4, 3e-4]),
            criteria: [
                .learns(name, on: "mean@4"), .baselineLearns("imitation", on: "mean@4"),
                .isPositive("can refine", name, on: "critiques/useful", above: 0.3, weight: .presupposed),
                .isPositive("the critic beats chance", name, on: "critiques/accuracy", above: 0.5, weight: .presupposed),
                .exceeds("critiques repair", name, over: shuffled, on: "critiques/repaired", weight: .core),
                .isPositive("helps at test time", name, on: "gain", weight: .core),
                .exceeds("helps training", name, overBestOf: ["imitation", shuffled], on: "mean@4", weight: .core),
                .exceeds("rescues hard problems", name, over: shuffled, on: "critiques/rescued", weight: .reported),
                .isPositive("beats new samples", name, on: "lead", weight: .reported),
            ]
        ) { scale, learningRate in
            let (family, levels, measured) = (ArithmeticFamily(), [2], scale.pick(200, quick: 4))
            let course = ["task": family.card.slug, "levels": "2", "measured": "\(measured)"]
            let budget = StudyArm.Budget.own(because: "critiques and refinements vary in length; imitation has twice as many samples")
            @Sendable func withAccuracy(_ figures: Measurements, on bench: StudyBench) async throws -> Measurements {
                var measurements = figures
                measurements.set(
                    "mean@4", toAccuracyOf: try await bench.answers(to: measured, of: family, levels: levels, samples: 4).joined())
                measurements.rest(onProblems: measured)
                return measurements
            }
            @Sendable func measure(_ recipe: any Recipe, on bench: StudyBench) async throws -> Measurements {
                var measurements = Measurements()
                try await bench.train(recipe, on: family, levels: levels, generations: 1) { generation in
                    // A critic that rejects nothing repairs nothing.
                    for name in metrics.map(\.name) where !(recipe is ExpertIteration) {
                        measurements[name] = generation.metrics[name] ?? 0
                    }
                    for name in ["gain", "lead"] { measurements[name] = generation.metrics[name] }
                }
                return try await withAccuracy(measurements, on: bench)
            }
            func arm(_ name: String, _ summary: String, _ critiques: Critiques) throws -> StudyArm {
                let settings = Settings().with {
                    ($0.criticProblems, $0.problems, $0.critiques) = (scale.pick(100, quick: 4), scale.pick(64, quick: 4), critiques)
                    ($0.samplesPerProblem, $0.temperature, $0.wrongPerProblem, $0.trials, $0.criticEpochs) = (3, 1, 1, 2, 2)
                    ($0.critiqueTokens, $0.sequencesPerStep, $0.epochs) = (64, 8, 1)
                    $0.numbersLines = true
                    $0.learningRate = learningRate
                }
                try settings.validate()
                return StudyArm(name, summary, budget: budget, settings: StudyArm.text(of: settings, in: Self.self, besides: course)) {
                    bench in
                    let recipe = MeasuredRecipe<MathCritique>(settings: settings) { workshop in
                        guard critiques == .matched, let critic = try await workshop.companion(Companion.criticRole) else { return [:] }
                        let judge = ModelJudge(critic, asking: MathCritique(settings: settings).question(in: workshop))
                        var attempts = Measurements()
                        try await bench.measureAttempts(
                            at: AttemptsTask(family, count: 2, feedback: .critic(AttemptCritic(judge))), levels: levels, problems: measured,
                            samples: 1, into: &attempts)
                        return attempts.values
                    }
                    return try await measure(recipe, on: bench)
                }
            }
            let plain = ExpertIteration.Settings().with {
                $0.problems = scale.pick(164, quick: 4)
                $0.samplesPerProblem = 6
                $0.sequencesPerStep = 8
                $0.learningRate = learningRate
            }
            return [
                .untrained(settings: course) { try await withAccuracy(Measurements(), on: $0) },
                StudyArm(
                    "imitation", "learns its right samples", budget: budget,
                    settings: StudyArm.text(of: plain, in: ExpertIteration.self, besides: course)
                ) { try await measure(ExpertIteration(settings: plain), on: $0) },
                try arm(shuffled, "refines after the critique of another solution", .shuffled),
                try arm(name, "refines after the critic's remarks", .matched),
            ].map { $0.after(prelude, scale) }
        }
        study.baseModel = "sapling"
        return study
    }
}
