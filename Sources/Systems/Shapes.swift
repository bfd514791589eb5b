// What recipes of one kind share. A recipe that fits none of these shapes conforms to `Recipe` alone and writes its generation out.

public import Autodidact

// MARK: - Settings

/// Settings of a recipe that answers many problems at once.
public protocol SamplingSettings: RecipeSettings {
    var problems: Int { get set }
    var samplesPerProblem: Int { get set }
    var temperature: Float { get }
    /// 0 means as many as the task's longest answer needs.
    var maximumTokens: Int { get }
    /// The most responses that are learned from of a problem; all unless a recipe has the setting.
    var keptPerProblem: Int { get }
}

/// The same of a recipe that speaks of questions, as it sees no right answers.
public protocol QuestionSettings: SamplingSettings {
    var questions: Int { get set }
    var samplesPerQuestion: Int { get set }
}

/// Settings of a recipe that learns in passes over what it kept.
public protocol FineTuningSettings: RecipeSettings {
    /// 1 unless a recipe has the setting.
    var epochs: Int { get }
    var sequencesPerStep: Int { get }
    var warmUpSteps: Int { get }
    var learningRate: Float { get }
    /// Below 1 for a schedule without end; 1 unless a recipe has the setting.
    var plateau: Double { get }
}

/// Settings of a recipe that updates the policy after each small batch of responses.
public protocol ReinforcementSettings: RecipeSettings {
    var steps: Int { get set }
    var problemsPerStep: Int { get set }
    var samplesPerProblem: Int { get set }
    var temperature: Float { get }
    /// 0 means as many as the task's longest answer needs.
    var maximumTokens: Int { get }
    var updatesPerStep: Int { get }
    var learningRate: Float { get }
}

extension SamplingSettings {
    public var maximumTokens: Int { 0 }
    public var keptPerProblem: Int { samplesPerProblem }
}

extension QuestionSettings {
    public var problems: Int {
        get { questions }
        set { questions = newValue }
    }
    public var samplesPerProblem: Int {
        get { samplesPerQuestion }
        set { samplesPerQuestion = newValue }
    }
}

extension FineTuningSettings {
    public var epochs: Int { 1 }
    public var plateau: Double { 1 }

    /// The plan of one generation: the rate falls to its plateau in the first, and later ones go on there without a warm-up.
    public func plan(ofGeneration number: Int) -> TrainingPlan {
        if plateau == 1 { return plan }
        let isFirst = number == 1
        return TrainingPlan(
            epochs: epochs, sequencesPerStep: sequencesPerStep,
            schedule: isFirst ? .cosine(warmUp: warmUpSteps, floor: plateau) : .constant,
            optimizer: OptimizerParameters(learningRate: isFirst ? learningRate : learningRate * Float(plateau)))
    }

    /// The plan that they describe.
    public var plan: TrainingPlan {
        TrainingPlan(
            epochs: epochs, sequencesPerStep: sequencesPerStep, warmUpSteps: warmUpSteps,
            optimizer: OptimizerParameters(learningRate: learningRate))
    }
}

extension ReinforcementSettings {
    public var updatesPerStep: Int { 1 }

    /// What a generation takes if every response is learned from in every update.
    var budget: GenerationBudget {
        .rollouts(problems: steps * problemsPerStep, samples: samplesPerProblem)
            + GenerationBudget(
                trainedSequences: steps * problemsPerStep * samplesPerProblem * updatesPerStep, optimizerSteps: steps * updatesPerStep)
    }
}

/// A recipe whose shape states what it spends.
public protocol ShapedRecipe: Recipe {
    /// What it spends beyond its shape's sampling and training, on judges or critics; nothing unless told otherwise.
    var extraBudget: GenerationBudget { get }
}

extension ShapedRecipe {
    public var extraBudget: GenerationBudget { GenerationBudget() }
}

// MARK: - Workshops

/// A workshop as a shape sees it: `Workshop`, whose responses have verdicts, or `BlindWorkshop`, whose responses have none.
public protocol PracticeWorkshop: Sendable {
    /// `Episode` or `Attempt`.
    associatedtype Response: Sendable

    /// The same workshop without verdicts: what trains, scores and records is there.
    nonisolated var blind: BlindWorkshop { get }

    /// Responses to new problems, in the order of the problems.
    func practise(problems: Int, samplesPerProblem: Int, options: SamplingOptions) async throws -> [[Response]]
}

extension PracticeWorkshop {
    /// Responses to all problems of a generation.
    func practise(_ settings: some SamplingSettings) async throws -> [[Response]] {
        let options = blind.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        return try await practise(problems: settings.problems, samplesPerProblem: settings.samplesPerProblem, options: options)
    }

    /// Responses to the problems of one batch.
    func practise(_ settings: some ReinforcementSettings) async throws -> [[Response]] {
        let options = blind.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        return try await practise(problems: settings.problemsPerStep, samplesPerProblem: settings.samplesPerProblem, options: options)
    }
}

extension Workshop: PracticeWorkshop {
    public func practise(problems: Int, samplesPerProblem: Int, options: SamplingOptions) async throws -> [[Episode]] {
        try await rollouts(on: try self.problems(problems), samplesPerProblem: samplesPerProblem, options: options)
    }
}

extension BlindWorkshop: PracticeWorkshop {
    public var blind: BlindWorkshop { self }

    public func practise(problems: Int, samplesPerProblem: Int, options: SamplingOptions) async throws -> [[Attempt]] {
        try await attempts(on: try await questions(problems), samplesPerQuestion: samplesPerProblem, options: options)
    }
}

// MARK: - Imitation

/// Answers problems, keeps what is worth imitating, and learns that in passes.
///
/// A recipe says what is kept. One that claims to need no verifier is a `SelfTaughtRecipe` too, and takes its lessons from `Attempt`s in a
/// `BlindWorkshop`: the compiler finds out by the signature of `lessons`.
public protocol ImitationRecipe: ShapedRecipe where Settings: SamplingSettings & FineTuningSettings {
    /// What the recipe sees.
    associatedtype WorkshopView: PracticeWorkshop = Workshop

    var settings: Settings { get }

    /// What is learned from the responses to each problem.
    func lessons(from groups_P: [[WorkshopView.Response]], in workshop: WorkshopView) async throws -> [TrainingExample]

    /// The most that a generation learns from; as much as may be kept of its pool unless told otherwise.
    func mostLessons(ofGeneration number: Int) -> Int

    /// How a generation's training follows on those before; it goes on from the incumbent unless told otherwise.
    var schedule: RoundSchedule { get }
}

extension ImitationRecipe {
    public var schedule: RoundSchedule { RoundSchedule() }

    public func mostLessons(ofGeneration number: Int) -> Int {
        (1 + pool.earlier(before: number).count) * settings.problems * min(settings.keptPerProblem, settings.samplesPerProblem)
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + .training(mostLessons(ofGeneration: number), by: settings.plan) + extraBudget
    }

    // swift-format-ignore
    private func imitate(in workshop: WorkshopView) async throws {
        let groups_P = try await workshop.practise(settings)                                      // y_1…y_K ~ π(·|x), x ~ D
        let lessons = try await lessons(from: groups_P, in: workshop)                             // { y : worth imitating }
        try await workshop.blind.begin(schedule)
        try await workshop.blind.train(                                                           // θ ← θ + η ∇ Σ log π(y|x)
            on: lessons, objective: SupervisedFineTuning(), plan: settings.plan(ofGeneration: workshop.blind.generation))
    }
}

extension ImitationRecipe where WorkshopView == Workshop {
    public func improve(in workshop: Workshop) async throws { try await imitate(in: workshop) }
}

extension ImitationRecipe where Self: SelfTaughtRecipe, WorkshopView == BlindWorkshop {
    public func improve(in workshop: BlindWorkshop) async throws { try await imitate(in: workshop) }
}

// MARK: - Reinforcement

/// Samples a batch of groups, weighs their tokens, updates the policy, and does so again: policy gradients.
///
/// A recipe says what each response is worth, and how the policy moves (`objective`).
public protocol ReinforcementRecipe: ShapedRecipe where Settings: ReinforcementSettings {
    /// What the recipe sees.
    associatedtype WorkshopView: PracticeWorkshop = Workshop

    var settings: Settings { get }

    /// The loss on the examples.
    var objective: any Objective { get }

    /// Whom the objective's penalty holds the policy to; nil where it has none.
    var reference: ReferencePoint? { get }

    /// The responses of a batch with what the objective reads, such as advantages.
    func examples(from groups_P: [[WorkshopView.Response]], step: Int, in workshop: WorkshopView) async throws -> [TrainingExample]
}

extension ReinforcementRecipe {
    public var reference: ReferencePoint? { nil }

    /// As if every response were learned from.
    public var budget: GenerationBudget {
        settings.budget + .reference(scoring: reference == nil ? 0 : settings.budget.episodes) + extraBudget
    }

    private func reinforce(in workshop: WorkshopView) async throws {
        try await workshop.reinforce(settings, objective: objective, reference: reference) {
            try await examples(from: $0, step: $1, in: workshop)
        }
    }
}

extension PracticeWorkshop {
    /// Samples a batch, weighs its tokens, updates the policy, and does so again.
    ///
    /// - Parameter examples: What is learned from the responses of a step.
    // swift-format-ignore
    func reinforce(
        _ settings: some ReinforcementSettings, objective: any Objective, reference: ReferencePoint?,
        examples: ([[Response]], _ step: Int) async throws -> [TrainingExample]
    ) async throws {
        let anchor = if let reference { try await blind.reference(reference) } else { nil as (any Policy)? }   // π_ref
        for step in 0..<settings.steps {
            guard blind.hasTime(afterSteps: step) else { return }
            let groups_P = try await practise(settings)                                           // y_1…y_G ~ π(·|x), x ~ D
            var batch = try await examples(groups_P, step)                                        // A_1…A_G
            if batch.isEmpty { continue }
            if let anchor { batch = try await blind.scored(batch, by: anchor) }
            for _ in 0..<settings.updatesPerStep {
                try await blind.step(                                                             // θ ← θ − η ∇L
                    on: batch, objective: objective, optimizer: OptimizerParameters(learningRate: settings.learningRate))
            }
        }
    }
}

extension TrainingExample {
    /// Responses with advantages (r − mean r) / std r within their group; what has no reward teaches nothing.
    static func compared(_ groups_P: [[Attempt]], by reward_PG: [[Double?]]) -> [TrainingExample] {
        zip(groups_P, reward_PG).enumerated().flatMap { group, judged in
            zip(judged.0, zip(judged.1, groupNormalized(judged.1))).filter { $1.0 != nil }
                .map { TrainingExample($0, advantage: Float($1.1), group: group) }
        }
    }

    static func compared(_ groups_P: [[Episode]], by reward_PG: [[Double?]]) -> [TrainingExample] {
        compared(groups_P.map { $0.map(\.attempt) }, by: reward_PG)
    }
}

extension ReinforcementRecipe where WorkshopView == Workshop {
    public func improve(in workshop: Workshop) async throws { try await reinforce(in: workshop) }
}

extension ReinforcementRecipe where Self: SelfTaughtRecipe, WorkshopView == BlindWorkshop {
    public func improve(in workshop: BlindWorkshop) async throws { try await reinforce(in: workshop) }
}

// MARK: - Preferences

/// Answers problems, pairs better responses with worse ones, and learns the order of each pair against a reference: the DPO family.
///
/// A recipe says how pairs are made; `PreferencePair(bestAndWorstOf:rewards:)` is the usual way.
public protocol PreferenceRecipe: ShapedRecipe where Settings: SamplingSettings & FineTuningSettings {
    /// What the recipe sees.
    associatedtype WorkshopView: PracticeWorkshop = Workshop
    /// What reads the pairs.
    associatedtype PairObjective: Objective = Pairwise

    var settings: Settings { get }

    /// The loss on a pair.
    var objective: PairObjective { get }

    /// Whom the policy is held to; the policy as it began the generation unless told otherwise.
    var reference: ReferencePoint { get }

    /// The most pairs that a generation learns from; one of each problem unless told otherwise.
    var mostPairs: Int { get }

    /// The pairs that are learned from.
    func pairs(from groups_P: [[WorkshopView.Response]], in workshop: WorkshopView) async throws -> [PreferencePair]
}

extension PreferenceRecipe {
    public static var preferences: PreferenceSource? { .own }

    public var reference: ReferencePoint { .generationStart }

    public var mostPairs: Int { settings.problems }

    public var budget: GenerationBudget { pairBudget }

    /// As if as many pairs were found as may be.
    var pairBudget: GenerationBudget {
        .rollouts(problems: settings.problems, samples: settings.samplesPerProblem) + .pairs(mostPairs, by: settings.plan) + extraBudget
    }

    // swift-format-ignore
    func prefer(in workshop: WorkshopView) async throws {
        let groups_P = try await workshop.practise(settings)                                      // y_1…y_K ~ π(·|x), x ~ D
        let pairs = try await pairs(from: groups_P, in: workshop)                                 // y_w ≻ y_l
        try await workshop.blind.learn(
            pairs, objective: objective, reference: reference, plan: settings.plan(ofGeneration: workshop.blind.generation))
    }
}

/// Where a recipe has the responses from whose worth it learns, if it leaves the choice.
public enum ResponseOrigin: String, Sendable, Hashable, Codable, CaseIterable {
    /// It samples them, and the verifier judges.
    case sampled
    /// A user's preferences.
    case given
}

extension SamplingSettings {
    /// Refuses changes of how responses are sampled where `setting` says that none are.
    func checkSampling(where setting: String, is origin: ResponseOrigin) throws(SettingsError) {
        if origin == .sampled { return }
        try refuseChanges(of: "samplesPerProblem", "temperature", because: "with \(setting) given nothing is sampled")
    }
}

extension BlindWorkshop {
    /// Learns from pairs against a reference; without any, nothing is learned.
    ///
    /// - Parameter critic: Who learns in the policy's place; the figures of the pairs are the policy's alone.
    // swift-format-ignore
    func learn(
        _ pairs: [PreferencePair], by critic: Critic? = nil, objective: any Objective, reference: ReferencePoint, plan: TrainingPlan
    ) async throws {
        if critic == nil {
            await record("pairs/kept", Double(pairs.count))
            await record("pairs/gap", Double(pairs.reduce(0) { $0 + abs($1.firstReward - $1.secondReward) }) / Double(pairs.count))
        }
        if pairs.isEmpty { return }
        let anchor = try await self.reference(reference)                                          // π_ref
        let examples = try await scored(pairs.enumerated().flatMap { $1.examples(group: $0) }, by: anchor)
        try await train(critic, on: examples, objective: objective, plan: plan)                   // θ ← θ − η ∇L(β log-ratios)
    }
}

extension GenerationBudget {
    /// Passes over so many pairs at most, which a reference scores once.
    static func pairs(_ count: Int, by plan: TrainingPlan) -> Self { .reference(scoring: 2 * count) + .training(2 * count, by: plan) }
}

extension PreferenceRecipe where WorkshopView == Workshop {
    public func improve(in workshop: Workshop) async throws { try await prefer(in: workshop) }
}

extension PreferenceRecipe where Self: SelfTaughtRecipe, WorkshopView == BlindWorkshop {
    public func improve(in workshop: BlindWorkshop) async throws { try await prefer(in: workshop) }
}

// MARK: - Preferences after some right answers

/// Settings of a recipe that learns some right answers before it ranks its own.
public protocol SeededSettings: SamplingSettings, FineTuningSettings {
    var labels: Int { get }
    var labelEpochs: Int { get }
}

extension SharedSetting where Value == Int {
    /// Seed data.
    public static var labels: Self { Self("right answers that the base learns before anything else", 1...CountLimits.items) }
    /// Passes over seed data.
    public static var labelEpochs: Self { Self("passes over these answers", 1...100) }
}

/// Teaches the base right answers to a few problems, and from then on pairs that the policy ranks by itself.
///
/// The labels have a generation of their own, the first, so that later ones can tell what they changed from what the base was. After it no
/// verdict can be reached: `pairs` gets a `BlindWorkshop`.
public protocol SeededPreferenceRecipe: PreferenceRecipe where Settings: SeededSettings, WorkshopView == BlindWorkshop {}

extension SeededPreferenceRecipe {
    private var labelPlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.labelEpochs, sequencesPerStep: settings.sequencesPerStep, warmUpSteps: settings.warmUpSteps,
            optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    public var budget: GenerationBudget { GenerationBudget(problems: settings.labels) + .training(settings.labels, by: labelPlan) }

    /// A later generation may begin with the base, too: where the gate has refused the ones before.
    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget { number == 1 ? budget : budget + pairBudget }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        guard try await workshop.isBase(.generationStart) else { return try await prefer(in: workshop.blind) }
        let labels = try await workshop.givenAnswers(to: try await workshop.problems(settings.labels))
        try await workshop.train(on: labels, objective: SupervisedFineTuning(), plan: labelPlan)   // M₀ → M₁
    }
}

// MARK: - Judging

extension BlindWorkshop {
    /// How good a judge finds finished attempts, 0…1, read as the expectation over its scale; nil for what it cannot read or was cut off.
    func scores(of attempts: [Attempt], by judge: any Policy) async throws -> [Double?] {
        let probes = attempts.map { LabelProbe.score(of: $0.canonicalResponse, to: $0.question) }
        return zip(attempts, try await expectedScore(of: probes, by: judge)).map { $0.isComplete ? $1 : nil }
    }
}

extension Array {
    /// What a function says of the members of all groups together, in the shape of the groups.
    func mapTogether<Member, Value>(
        _ transform: ([Member]) async throws -> [Value]
    ) async throws -> [[Value]] where Element == [Member] {
        var values = try await transform(Array<Member>(joined()))[...]
        return map { group in
            defer { values = values.dropFirst(group.count) }
            return [Value](values.prefix(group.count))
        }
    }
}

extension Collection<Double> {
    /// NaN where there are no values.
    var mean: Double { reduce(0, +) / Double(count) }
}
