public import Autodidact
import Foundation
import Randomness
import TaskLibrary

/// LiST: self-training from few labels, in which a student learns a teacher's soft labels, weighted by their use on withheld labels.
///
/// A soft label's weight is found by a trial: a small step towards the withheld labels should lower its loss too. The
/// student then learns the labels, and is the next generation's teacher.
public struct LiST: Recipe {
    public static let card = RecipeCard(
        slug: "list", name: "LiST", family: "SelfTraining",
        paper: "LiST: Lite Prompted Self-training Makes Parameter-Efficient Few-shot Learners (Wang et al.)",
        arxiv: "2110.06274",
        summary: "few labels: a student learns from a teacher's labels, most from those that prove helpful; for questions with choices",
        needs: [.logprobs, .training, .snapshots], feedback: .labels, judges: [.critic])

    public static let departures = [
        "Which weights learn is the run's choice (adapter.rank); the paper trains adapters alone.",
        """
        A soft answer's weight is how much its loss falls by one plain gradient step on labels kept back, which to first order is the \
        paper's meta-gradient; its code differentiates through the step.
        """,
        "Soft answers are sharpened: the student begins so near its teacher that it would otherwise have nothing to learn (an option in "
            + "the paper).",
        "A third of the labels weighs soft answers, before the student learns all labels; the authors' code (microsoft/LiST) "
            + "does not divide the labels, and weighs soft answers on batches drawn from all of them.",
    ]

    public static let metrics = [
        MetricCard(
            "soft_labels/precision", "share", "soft answers whose likeliest choice is right; by the verifier, for the record alone",
            healthy: "above `reward`", remedy: "more `recipe.labels`"),
        MetricCard(
            "soft_labels/weighted_precision", "share", "the same, weighted by the trials; the weights help if it is above the plain share",
            healthy: "above the plain share", remedy: "below it weights do not help: more `recipe.labels`"),
    ]

    public struct Settings: RecipeSettings {
        @Setting("labelled questions, the same in every generation (paper: 10 to 30)", 3...CountLimits.items) public var labels = 30
        @Setting("unlabelled questions of a generation; 0 = the labels alone", 0...CountLimits.items) public var questions = 1000
        @Setting("most choices of a question; one with more is left out. A run raises it to fit its task", 2...CountLimits.samples) public
            var choices = 4
        @Setting("power to which the teacher's probabilities are raised; 1 = as they are (paper: 1, or sharpened)", 1...100)
        public var sharpness = 2.0
        @Setting("share of the questions that get equal weights, before trials set the weights; 1 = no trials (paper: 0.6)", 0...1)
        public var warmUp = 0.6
        @Setting("length of a trial step, as a rate of plain gradient descent (paper: the learning rate, in its code)", 1e-6...10)
        public var trialRate: Float = 0.05
        @Setting("questions of one optimiser step (paper: 16)", 1...CountLimits.items) public var questionsPerStep = 16
        @Setting("passes over the labels, of teacher and student (paper: about 50)", 1...100) public var epochs = 5
        @Setting(.constantLearningRate, paper: "1e-5 to 1e-4 for adapters") public var learningRate: Float = 5e-5

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if warmUp < 1 && questions > 0 { return }
            try refuseChanges(of: "trialRate", because: "there are no trials with warmUp 1 or questions 0")
        }
    }

    /// Labels of one trial step (paper: 4).
    private static let labelsPerTrial = 4

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { settings.questions == 0 ? [.answers] : [.choices, .answers] }

    public func remedy(without need: TaskNeed) -> String? {
        need == .choices ? "give the rows 'choices', read labels with --verifier label, or take pseudo-labels" : nil
    }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        let counts = family.searchedProblems(levels: levels).prefix(2000).map { family.choices(in: $0.question).count }
        guard let most = counts.max(), most > settings.choices, most <= CountLimits.samples else { return [] }
        return [TaskDefault("recipe.choices", "\(most)", because: "questions of the task have so many")]
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard settings.questions > 0 else { return }
        var fewest = Int.max
        for problem in family.searchedProblems(levels: levels) {
            let count = family.choices(in: problem.question).count
            if 2...settings.choices ~= count { return }
            if count > 1 { fewest = min(fewest, count) }
        }
        throw .outOfRange(key: "recipe.choices", value: "\(settings.choices)", allowed: "\(fewest) or more, or every question is left out")
    }

    private func steps(over answers: Int) -> Int { (answers + settings.questionsPerStep - 1) / settings.questionsPerStep }
    /// Steps whose soft answers are weighed by trials: the last ones.
    private func trials(in steps: Int) -> Int { steps - Int(settings.warmUp * Double(steps)) }
    /// Labels that weigh soft answers.
    private var keptBack: Int { trials(in: steps(over: settings.questions)) == 0 ? 0 : settings.labels / 3 }
    private var labelPlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.epochs, sequencesPerStep: settings.questionsPerStep,
            optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    /// As if every question had as many choices as it may.
    public var budget: GenerationBudget {
        let (labels, answers) = (settings.labels, settings.questions * settings.choices)
        let steps = steps(over: settings.questions), trials = trials(in: steps)
        let weighed = min(answers, trials * settings.questionsPerStep * settings.choices)
        let teacher = settings.questions == 0 ? GenerationBudget() : .critic(labels, by: labelPlan)
        return teacher + .training(labels, by: labelPlan)
            + GenerationBudget(
                problems: settings.labels + settings.questions,
                trainedSequences: answers + trials * min(keptBack, Self.labelsPerTrial), optimizerSteps: steps + trials,
                probeSequences: answers + 2 * weighed)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let labels = try await workshop.givenAnswers(settings.labels)                             // D_train
        let kept = Array(labels.suffix(keptBack))                                                 // D_meta
        let answers = settings.questions == 0 ? [] : try await softAnswers(taughtBy: labels, in: workshop)   // q = teacher(x)
        try await workshop.begin(RoundSchedule(start: .restart, optimizer: .reset))               // a new student
        let steps = steps(over: answers.count), trials = trials(in: steps)                        // questions without choices are left out
        for step in 0..<steps {
            let batch = Array(answers.dropFirst(step * settings.questionsPerStep).prefix(settings.questionsPerStep))
            let weight_N = step < steps - trials ? batch.map { _ in 1 }
                : try await weights(of: batch, on: kept.drawn(Self.labelsPerTrial, key: workshop.seed("trial", step)), in: workshop)
            let sum = weight_N.reduce(0, +)                                                       // Σ w = 1 in the batch
            if sum == 0 { continue }
            let examples = try batch.indices.flatMap { i in
                try batch[i].probe.trainingExamples(
                    batch[i].chances, about: batch[i].problem.question, group: i, weight: Float(weight_N[i] * Double(batch.count) / sum),
                    for: workshop.policy)
            }
            try await workshop.step(on: examples, objective: SoftLabels(), optimizer: labelPlan.optimizer)  // θ ← θ − η ∇ Σ w KL(q ‖ p)
        }
        try await workshop.train(on: labels, objective: SupervisedFineTuning(), plan: labelPlan)  // and the labels themselves
    }
}

extension LiST {
    /// The teacher's probabilities for the choices of a question.
    private struct SoftAnswer: Sendable {
        let problem: Problem
        let probe: LabelProbe
        /// q: the probability of each choice, sharpened.
        let chances: [Double]
    }

    /// Soft answers to new questions; the teacher is the last student, tuned on the labels.
    private func softAnswers(taughtBy labels: [TrainingExample], in workshop: Workshop) async throws -> [SoftAnswer] {
        let problems = try await workshop.problems(settings.questions)
            .filter { 2...settings.choices ~= workshop.choices(in: $0.question).count }
        if problems.isEmpty { throw WorkshopError.noChoices(task: workshop.task.slug) }
        let teacher = try await workshop.copy(of: .generationStart)
        try await workshop.train(teacher, on: labels, objective: SupervisedFineTuning(), plan: labelPlan)
        let probes = problems.map { LabelProbe(asking: $0.question, labels: workshop.choices(in: $0.question)) }
        return zip(zip(problems, probes), try await workshop.read(probes, by: teacher)).compactMap { asked, chances in
            guard let powers = chances?.map({ pow($0, settings.sharpness) }) else { return nil }
            let sum = powers.reduce(0, +)
            return SoftAnswer(problem: asked.0, probe: asked.1, chances: powers.map { $0 / sum })
        }
    }

    /// By how much a step on these labels would lower the loss of each soft answer: max(0, η⟨∇L_meta, ∇ℓ⟩) to first order.
    private func weights(of batch: [SoftAnswer], on labels: [TrainingExample], in workshop: Workshop) async throws -> [Double] {
        if batch.isEmpty { return [] }
        let before = try await losses(of: batch, in: workshop)
        let after = try await workshop.afterTrial(on: labels, objective: SupervisedFineTuning(), rate: settings.trialRate) {
            try await losses(of: batch, in: workshop)
        }
        let weight_N = zip(before, after).map { max(0, $0 - $1) }
        let said = batch.map { answer in
            (answer.problem, answer.probe.labels[answer.chances.indices.max { answer.chances[$0] < answer.chances[$1] } ?? 0])
        }
        let isRight = try await workshop.verdicts(on: said).map { $0.isCorrect ? 1.0 : 0 }
        let (precision, sum) = (isRight.reduce(0, +) / Double(batch.count), weight_N.reduce(0, +))
        await workshop.record("soft_labels/precision", precision)
        await workshop.record(
            "soft_labels/weighted_precision", sum == 0 ? precision : zip(weight_N, isRight).reduce(0) { $0 + $1.0 * $1.1 } / sum)
        return weight_N
    }

    /// ℓ = −Σ q log p of each soft answer, p being the student's probabilities.
    private func losses(of batch: [SoftAnswer], in workshop: Workshop) async throws -> [Double] {
        zip(batch, try await workshop.read(batch.map(\.probe), by: workshop.policy)).map { answer, said in
            zip(answer.chances, said ?? []).reduce(0) { $0 - $1.0 * log(max($1.1, .leastNormalMagnitude)) }
        }
    }
}

/// Thirty labels alone, and with soft answers that count alike or by trials.
struct LiSTStudy: Study {
    private static let tuning = BaselineTuning.rate("all alike", among: [1e-4, 3e-4, 1e-3], by: "held-out greedy")

    var card: StudyCard {
        StudyCard(
            of: LiST.self,
            claim: [
                .clause("With a few labels, soft answers to unlabelled questions make a model more accurate.", by: "soft answers teach"),
                .clause("Trial steps give right soft answers more weight, which helps.", by: "trials weigh well", "right ones count more"),
            ],
            planned: [
                "Self-training adds a few points, wrong pseudo-labels get less weight, and an adapter is within 2 points of all weights."
            ],
            departures: ["All weights learn; no arm trains an adapter."],
            units: ["soft_labels/precision": .share], quantity: StudyQuantity("greedy", title: "accuracy on sealed questions"),
            curves: [StudyQuantity("soft_labels/weighted_precision", title: "right soft answers, as weighed")],
            notes: [
                "The task is to recognise one of twelve misspelled names, which the base has never seen. Every arm learns the same 30 "
                    + "labels in one generation, and samples nothing."
            ], seeds: 4, draw: 4, pilot: StudyPilot(.partly, shows: 0.014, isOtherDesign: true)
        ).comparing("list", with: "labels", "all alike").addingSeeds(upTo: 12).tuned(by: Self.tuning)
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("soft answers teach", "list", over: "labels", on: "greedy", weight: .core),
            .exceeds("trials weigh well", "list", over: "all alike", on: "greedy", weight: .core),
            .exceedsWithin(
                "right ones count more", "list", "soft_labels/weighted_precision", over: "soft_labels/precision", weight: .required),
            .learns("list", on: "greedy"),
            .baselineLearns("labels", on: "greedy"),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] { try Self.tuning.arms(of: card, scale, from: arms(_:learningRate:)) }

    private func arms(_ scale: StudyScale, learningRate: Float) throws -> [StudyArm] {
        let course = StudyCourse(
            NoisyNameTask(), generations: 1, evaluation: EvaluationSettings(problems: scale.pick(400, quick: 10), samplesPerProblem: 2),
            curve: EvaluationSettings(problems: scale.pick(300, quick: 6), samplesPerProblem: 2))
        let own = LiST.Settings().with {
            $0.questions = scale.pick(640, quick: 32)
            $0.choices = 12
            $0.epochs = scale.pick(60, quick: 1)
            $0.learningRate = learningRate
        }
        func arm(_ name: String, _ summary: String, _ settings: LiST.Settings) throws -> StudyArm {
            try .training(name, summary, LiST.self, settings, along: course, budget: .own(because: "it samples nothing")) {
                // Every draw has nearly the same sealed names, so these cannot choose the rate.
                $1["held-out greedy"] = $1.series["greedy"]?.values.last
                $1.addMean(of: "soft_labels/precision")
                $1.addMean(of: "soft_labels/weighted_precision")
            }
        }
        return [
            .base(along: course), try arm("labels", "learns 30 labels", own.with { $0.questions = 0 }),
            try arm("all alike", "and soft answers, all alike", own.with { $0.warmUp = 1 }),
            try arm("list", "and soft answers, as trials weigh them", own),
        ]
    }
}

extension LiST: Studied {
    public static var study: any Study { LiSTStudy() }
}
