public import Autodidact
import Randomness

/// Fine-tuning for roles that a model lacks, such as answering again after feedback or judging its own responses.
///
/// The right answers come from the model's own verified samples, from the task, or from another model. All roles are learned in one
/// training, because a later one displaces an earlier one. On attempts with the model's own feedback, `revise` teaches the critique too.
public struct Teacher: Recipe {
    public static let card = RecipeCard(
        slug: "teach", name: "Teacher", family: "Baselines",
        paper: "Generating Sequences by Learning to Self-Correct (Welleck, Lu, West, Brahman, Shen, Khashabi, Choi)", arxiv: "2211.00053",
        summary: "learn to answer, retry, judge or use examples, from verified answers of its own or of --teacher",
        needs: [.training, .snapshots], interaction: .any)

    public static let departures = [
        "One model answers and corrects; the paper trains a separate corrector.",
        "Judging follows arXiv:2207.05221, with the words yes and no in place of a head.",
        "The gate tests the first answer alone, so it may refuse a model that has only learned another role.",
    ]

    public static let metrics = [
        MetricCard(
            "teacher/correct", "share", "right answers of the teacher; near 0 there is nothing to learn from it",
            healthy: "above the model's own accuracy",
            remedy: "near 0 there is nothing to learn: a stronger teacher, or more `--maximum-tokens`")
    ]

    public static let teacherAssignment: String? = "source=teacher"

    /// The origin of the right answers.
    public enum Source: String, Sendable, Hashable, Codable, CaseIterable {
        /// The model's own verified samples.
        case own
        /// The answers that the task states.
        case given
        /// The verified answers of the run's teacher.
        case teacher
    }

    public struct Settings: RecipeSettings {
        @Setting("roles to learn: answer, revise, retry, repair, judge, judge-among-others, predict, read-cases")
        public var roles = [TaughtRole.answer]
        @Setting("origin of right answers: own, given, or teacher, which --teacher sets") public var source = Source.own
        @Setting(.problems) public var problems = 900
        @Setting("own responses to each problem", 1...CountLimits.samples) public var samplesPerProblem = 8
        @Setting("responses of the teacher to each problem", 1...CountLimits.samples) public var teacherSamples = 2
        @Setting("pairs of training examples for each solved problem and answering role", 1...CountLimits.samples)
        public var pairsPerProblem = 2
        @Setting("most attempts shown before an answer, each with its remark", 1...CountLimits.samples) public var attempts = 1
        @Setting("whether every second attempt that is shown is cut off at a random place") public var cutsAttempts = false
        @Setting("right and as many wrong responses of each problem that teach a judge", 1...CountLimits.samples) public var contrasts = 4
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.constantLearningRate) public var learningRate: Float = 5e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 1, safety: .withoutCollapseAlarms) }

        public func validateTogether() throws(SettingsError) {
            try CountLimits.check(roles.count, key: "roles", from: 1, upTo: TaughtRole.allCases.count)
            if source == .given, let role = roles.first(where: \.needsAttempts) {
                throw .conflict(key: "roles", value: role.rawValue, allowed: "answer, read-cases", other: "source", otherValue: "given")
            }
            if source != .teacher { try refuseChanges(of: "teacherSamples", because: "no teacher is asked") }
            if !samplesItself { try refuseChanges(of: "samplesPerProblem", because: "no role needs the model's own attempts") }
            if source == .given || !roles.contains(where: \.isAnswering) {
                try refuseChanges(of: "pairsPerProblem", because: "no role draws pairs of answers")
            }
            if !roles.contains(where: \.followsAttempt) {
                try refuseChanges(of: "attempts", "cutsAttempts", because: "no role is shown an attempt")
            }
            if !roles.contains(.judge) && !roles.contains(.judgeAmongOthers) {
                try refuseChanges(of: "contrasts", because: "no role judges responses")
            }
        }

        fileprivate var samplesItself: Bool { source == .own || roles.contains(where: \.needsAttempts) }
    }

    let settings: Settings
    /// The schedule of the training.
    var plan: TrainingPlan
    /// The problem that `read-cases` shows before the one at an index; nil to show further training problems.
    var related: (@Sendable (_ problem: Problem, _ index: Int) -> Problem)?

    public init(settings: Settings) { self.init(settings: settings, schedule: .constant) }

    init(settings: Settings, schedule: RateSchedule) {
        self.settings = settings
        plan = TrainingPlan(
            epochs: settings.epochs, sequencesPerStep: settings.sequencesPerStep, warmUpSteps: settings.warmUpSteps, schedule: schedule,
            optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    public var asksTeacher: Bool { settings.source == .teacher }

    public var taskNeeds: [TaskNeed] { settings.source == .given ? [.answers] : [] }

    public func remedy(without need: TaskNeed) -> String? { "set recipe.source=own, or name a model with --teacher" }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        let attempts = family.layer(AttemptsTask.self)
        if attempts?.feedback.takesTurn == true, !settings.roles.contains(where: { $0 == .retry || $0 == .repair }) {
            do { try settings.refuseChanges(of: "attempts", "cutsAttempts", because: "a critique follows one whole attempt") } catch {
                throw error.inGroup("recipe.")
            }
        }
        guard attempts == nil, family.card.maximumTurns > 1, asksTeacher || settings.roles != [.answer] else { return }
        throw .noEffect(
            key: asksTeacher ? "recipe.source" : "recipe.roles",
            because: "in an environment only the role 'answer' is taught, from own or given episodes")
    }

    public var budget: GenerationBudget {
        let problems = settings.problems * (settings.roles.contains(.readCases) && related == nil ? 2 : 1)
        let asked = settings.problems * (settings.roles.contains(.readCases) ? 2 : 1)
        let examples = settings.roles.reduce(0) { $0 + settings.problems * mostExamples(of: $1) }
        return .training(examples, by: plan)
            + GenerationBudget(
                problems: problems, episodes: settings.samplesItself ? asked * settings.samplesPerProblem : 0,
                continuations: asksTeacher ? asked * settings.teacherSamples : 0)
    }

    private func mostExamples(of role: TaughtRole) -> Int {
        switch role {
        case .answer where settings.source == .given: 1
        case .answer, .revise, .retry, .repair: 2 * settings.pairsPerProblem
        case .judge, .judgeAmongOthers: 2 * settings.contrasts
        case .predict, .readCases: 2
        }
    }

    public func improve(in workshop: Workshop) async throws {
        try checkSettings(on: workshop.family, levels: workshop.levels)
        let problems = try await workshop.problems(settings.problems)
        let groups_P = try await episodes(on: problems, in: workshop)
        var examples: [TrainingExample] = []
        for (number, role) in settings.roles.enumerated() {
            switch role {
            case .answer where settings.source == .given: examples += try await workshop.givenAnswers(to: problems)
            case .revise where workshop.attempts?.feedback.takesTurn == true:
                examples += try groups_P.flatMap {
                    try TaughtCritiques.samples(
                        from: $0.all, count: settings.pairsPerProblem, for: workshop.policy, key: workshop.seed("critiques"))
                }.map { TrainingExample($0) }
            case .answer, .revise, .retry, .repair:
                let key = settings.roles.count == 1 ? workshop.seed("retry") : workshop.seed("retry", number)
                examples += try groups_P.flatMap { try role.answers(from: $0.all, as: settings, for: workshop.policy, key: key) }
                    .map { TrainingExample($0) }
            case .judge, .judgeAmongOthers, .predict:
                examples += try groups_P.flatMap {
                    try role.judgements(from: role == .predict ? $0.own : $0.all, contrasts: settings.contrasts, in: workshop)
                }
            case .readCases:
                let others =
                    if let related { problems.enumerated().map { related($1, $0) } } else {
                        try await workshop.problems(settings.problems).filter { other in !problems.contains { $0.id == other.id } }
                    }
                let answers = try await rightAnswers(to: problems, among: groups_P, in: workshop)
                let cases = try await rightAnswers(to: others, among: try await episodes(on: others, in: workshop), in: workshop)
                examples += answers + (try TaughtRole.reminded(answers, by: cases, for: workshop.policy))
            }
        }
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: plan)
    }

    /// The model's own episodes on a problem, and the same with the teacher's right ones.
    private typealias Group = (own: [Episode], all: [Episode])

    private func episodes(on problems: [Problem], in workshop: Workshop) async throws -> [Group] {
        let (options, none) = (workshop.sampling(temperature: 1), problems.map { _ in [Episode]() })
        let own =
            if !settings.samplesItself { none } else if workshop.attempts != nil {
                try await workshop.firstAttempts(on: problems, samplesPerProblem: settings.samplesPerProblem, options: options)
            } else { try await workshop.rollouts(on: problems, samplesPerProblem: settings.samplesPerProblem, options: options) }
        let taught =
            asksTeacher
            ? try await workshop.teacherAnswers(to: problems, samplesPerProblem: settings.teacherSamples, options: options) : none
        return zip(own, taught).map { ($0, $0 + $1) }
    }

    /// One right answer to each problem that has one.
    private func rightAnswers(to problems: [Problem], among groups_P: [Group], in workshop: Workshop) async throws -> [TrainingExample] {
        if settings.source == .given { return try await workshop.givenAnswers(to: problems) }
        return groups_P.compactMap { $0.all.first(where: \.verdict.isCorrect).map { TrainingExample($0) } }
    }
}
