public import Autodidact
import Randomness
import TaskLibrary

/// A predictor of whether feedback will help: it reads an attempt and a remark on it, and says whether the next attempt will be right.
///
/// The paper predicts whether a trainer's remark changes a surgical trainee's behaviour, from its transcript and the video. Here the
/// attempt takes the place of the video. The model first learns the unlabelled texts, and then the outcomes.
public struct SurgicalFeedback: Recipe {
    public static let card = RecipeCard(
        slug: "surgical-feedback", name: "SurgicalFeedback", family: "BeyondLanguage",
        paper: "Multi-Modal Self-Supervised Learning for Surgical Feedback Effectiveness Assessment", arxiv: "2411.10919",
        summary: "learn to predict from an attempt and a remark whether the next attempt will be right",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The trainee is a model, the scene is its wrong attempt, and the label is the verdict on its next one; the paper has videos of "
            + "surgery, and people label changes of behaviour.",
        "One language model reads both inputs; the paper joins the features of two encoders in a small classifier.",
        "Self-supervision is next-token prediction of attempt and remark; the paper reconstructs masked video.",
        "Helpful and useless remarks are drawn equally often instead of being weighted, and one split by problem replaces "
            + "cross-validation.",
    ]

    public static let metrics = [
        MetricCard(
            "remarks/auroc", "0…1", "how well P(yes) separates helpful remarks, on problems that are not learned; 0.5 is chance",
            healthy: "above 0.5", remedy: "more rows, or more `judging.samples`"),
        MetricCard(
            "remarks/tested", "cases", "the cases behind that figure", healthy: "100 or more",
            remedy: "more rows, or more `judging.samples`"),
    ]

    public struct Settings: FineTuningSettings, TaskFormSettings {
        @Setting("most cases that are drawn; those of every fifth problem only test the predictor", 1...CountLimits.items)
        public var cases = 2000
        @Setting("passes over the texts without their outcomes, before the outcomes are learned; 0 = none", 0...100)
        public var selfSupervisedEpochs = 1
        @Setting(.epochs) public var epochs = 3
        @Setting(.sequencesPerStep) public var sequencesPerStep = 16
        @Setting(.learningRate) public var learningRate: Float = 3e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 5

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 1, safety: .withoutCollapseAlarms) }
        public static var form: TaskForm { TaskForm.judging().with { $0.judging.feedback = "verdict" } }

        fileprivate var selfSupervision: TrainingPlan? { selfSupervisedEpochs == 0 ? nil : with { $0.epochs = selfSupervisedEpochs }.plan }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard let question = family.layer(JudgingTask.self)?.question else { return }
        if question.kind != .verdict {
            throw .outOfRange(key: "judging.question", value: question.kind.rawValue, allowed: "verdict, since a remark helps or does not")
        }
        if question.reasonTokens > 0 { throw .noEffect(key: "judging.reasonTokens", because: "the predictor learns no reasons") }
    }

    public var budget: GenerationBudget {
        GenerationBudget(problems: settings.cases) + .training(settings.cases, by: settings.plan) + .probes(settings.cases)
            + (settings.selfSupervision.map { .training(settings.cases, by: $0) } ?? GenerationBudget())
    }

    public func improve(in workshop: Workshop) async throws {
        let (question, policy) = (try workshop.judging.question, workshop.policy)
        let cases = try await workshop.problems(settings.cases).distinct.compactMap(JudgingCase.init)
        let (taught, tested) = (cases.filter { !$0.judged.testsJudge }, cases.filter(\.judged.testsJudge))
        if let plan = settings.selfSupervision {
            let texts = try taught.map { try TrainingExample(answering: $0.judged.question, with: $0.responses[0].text, for: policy) }
            try await workshop.train(on: texts, objective: SupervisedFineTuning(), plan: plan)
        }
        let outcomes = try await workshop.givenAnswers(to: taught.map(\.problem))
        try await workshop.train(on: outcomes, objective: SupervisedFineTuning(), plan: settings.plan)

        let probes = tested.map { LabelProbe(asking: $0.problem.question, labels: question.labels) }
        let said = try await workshop.probability(of: probes, by: policy)
        await workshop.record("remarks/tested", Double(said.count { $0 != nil }))
        if let area = Self.auroc(of: said, on: tested) { await workshop.record("remarks/auroc", area) }
    }

    /// The area under the ROC curve over the cases that have a probability; nil unless both outcomes occur.
    private static func auroc(of probabilities: [Double?], on cases: [JudgingCase]) -> Double? {
        let known = zip(probabilities, cases).compactMap { said, asked in said.map { ($0, asked.responses[0].isCorrect) } }
        return areaUnderROC(known.map(\.0), truths: known.map(\.1))
    }
}

extension SurgicalFeedback: StatesOwnUse {
    static var ownUse: OwnUse {
        OwnUse([
            .init(
                "run surgical-feedback \(OwnUse.Rows.answers.options) --model DIR",
                "learn when a retry of your model succeeds; with --feedback critic:MODEL, which remarks of that critic help"),
            .init("export last --model my-judge", "write the predictor with its question and its measured accuracy"),
        ])
    }
}

extension SurgicalFeedback: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: SurgicalFeedback.self,
                claim: [
                    .clause(
                        "The remark and the scene each predict whether feedback helps.", by: "the remark predicts", "the attempt predicts"),
                    .clause("Together they predict it better than either.", by: "both beat either"),
                    .untested(
                        "Self-supervised training on scenes of the domain adds to that.",
                        because: "seedling was already pretrained on such solutions"),
                ],
                planned: ["Both inputs beat each alone by 3 to 8 points of AUROC, and self-supervision helps with few labels."],
                departures: ["Self-supervision and the number of labels are not varied."],
                units: ["auroc": .share],
                quantity: StudyQuantity("auroc", title: "AUROC for a right next attempt, on sealed problems", unit: .share), curves: [],
                notes: [
                    "The study does not show video, people, or remarks in free words: a remark names a random line of a wrong arithmetic "
                        + "solution, and the base continues from the lines before it.",
                    "Attempts, their errors and the outcomes are the base's own, one case for each problem. Training and test have equally "
                        + "many helpful and useless remarks.",
                    "A remark helps only if it names the first wrong line or an earlier one, so the line's number alone is a good "
                        + "predictor.",
                    "Two levels are mixed, and remarks help far more often on the easier one; the attempt may predict by its level alone.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.03, isOtherDesign: true)
            ).comparing("both", with: "remark", "attempt").addingSeeds(upTo: 32),
            tuning: .rate("attempt"),
            criteria: [
                .isPositive("the remark predicts", "remark", on: "auroc", above: 0.5, weight: .required),
                .isPositive("the attempt predicts", "attempt", on: "auroc", above: 0.5, weight: .required),
                .exceeds("both beat either", "both", overBestOf: ["remark", "attempt"], on: "auroc", weight: .core),
            ]
        ) { scale, learningRate in
            let cases = JudgedCases(of: ArithmeticFamily(), levels: [1, 2], train: 2000, sealed: 700, scale, sampler: remarks)
            let settings = Settings().with {
                $0.selfSupervisedEpochs = 0
                $0.epochs = scale.pick(2, quick: 1)
                $0.learningRate = learningRate
            }
            try settings.validate()
            return [("remark", "the remark"), ("attempt", "question and attempt"), ("both", "all three")].map { view, summary in
                let text = StudyArm.text(of: settings, in: Self.self, besides: ["view": view])
                return cases.arm(view, "reads " + summary, budget: .own(because: "it samples nothing"), settings: text) { bench, whole in
                    let shown = (whole.cases(.train) + whole.cases(.sealed)).map {
                        $0.showing(attempt: view != "remark", remark: view != "attempt")
                    }
                    let task = JudgingTask(whole.base, asking: whole.question, cases: shown), sealed = task.cases(.sealed)
                    try await bench.train(SurgicalFeedback(settings: settings), on: task, generations: 1)
                    var measurements = Measurements()
                    measurements["auroc"] = auroc(of: try await bench.readings(of: sealed).map { $0?.scores[0] }, on: sealed)
                    measurements.rest(onProblems: sealed.count)
                    return measurements
                }
            }
        }
    }

    /// The first wrong one of three attempts at each problem, with a remark that names a line, labelled by a continuation from there.
    @Sendable private static func remarks(by policy: any Policy, on problems: [Problem], clock: any WorldClock) async throws -> JudgingTask
    {
        let family = ArithmeticFamily(), key = SeedTree(root: 0)("remarks")
        func finish(_ beginnings: [SteppedSolution], as name: String) async throws -> [(solution: SteppedSolution, isRight: Bool)] {
            let texts = beginnings.map { $0.text(before: $0.steps.count) }
            let requests = try zip(beginnings, texts).map {
                SamplingRequest(
                    prompt: try policy.prompt(asking: $0.problem.question) + policy.encode($1), count: 1,
                    key: key(named: name)(named: $0.problem.id))
            }
            let ends = try await policy.sample(requests, options: SamplingOptions(maximumTokens: family.card.maximumCompletionTokens))
            return zip(beginnings, zip(texts, ends.joined())).map { beginning, written in
                let solution = SteppedSolution(written.0 + policy.decode(written.1.tokens), to: beginning.problem)
                return (solution, ArithmeticVerifier().verdict(on: solution.text, for: solution.problem).isCorrect)
            }
        }
        var (wrong, open) = ([SteppedSolution](), problems)
        for round in 1...3 where !open.isEmpty {
            let attempts = try await finish(open.map { SteppedSolution(steps: [], to: $0) }, as: "attempt \(round)")
            wrong += attempts.filter { !$0.isRight && !$0.solution.steps.isEmpty }.map(\.solution)
            open = attempts.filter(\.isRight).map(\.solution.problem)
        }
        let kept = wrong.map { $0.prefix(Int(key("line")(named: $0.problem.id).key % UInt64($0.steps.count))) }
        let responses = zip(zip(wrong, kept), try await finish(kept, as: "second")).map { attempt, second in
            let text = attempt.0.text + "\nRedo from line \(attempt.1.steps.count + 1)."
            return JudgedResponses([KnownResponse(text, isCorrect: second.isRight)], to: attempt.0.problem)
        }
        return JudgingTask(family, asking: JudgeQuestion(request: "Will it help?"), about: responses)
    }
}

extension JudgingCase {
    /// The case without the question and the attempt, or without the remark, which is the last line.
    fileprivate func showing(attempt: Bool, remark: Bool) -> JudgingCase {
        let lines = responses[0].text.split(separator: "\n")
        let text = ((attempt ? lines.dropLast() : []) + (remark ? lines.suffix(1) : [])).joined(separator: "\n")
        let problem = Problem(
            id: judged.id, task: judged.task, prompt: attempt ? judged.prompt : "", reference: "", level: judged.level, split: judged.split)
        return JudgingCase([KnownResponse(text, isCorrect: responses[0].isCorrect)], to: problem, asking: question)
    }
}
