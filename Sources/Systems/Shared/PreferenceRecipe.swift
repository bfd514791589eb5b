public import Autodidact

/// A recipe of the DPO family: it pairs better responses with worse ones, and learns their order against a reference policy.
///
/// A recipe defines how pairs are made; `PreferencePair(bestAndWorstOf:rewards:)` is the usual way.
public protocol PreferenceRecipe: ShapedRecipe where Settings: SamplingSettings & FineTuningSettings {
    /// The kind of workshop that the recipe gets.
    associatedtype WorkshopView: PracticeWorkshop = Workshop
    /// The type of the loss on pairs.
    associatedtype PairObjective: Objective = Pairwise

    var settings: Settings { get }

    /// The loss on a pair.
    var objective: PairObjective { get }

    /// The reference policy; by default, the policy at the start of the generation.
    var reference: ReferencePoint { get }

    /// The most pairs that a generation learns from; one of each problem by default.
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

/// The source of the judged responses that a recipe learns from, for recipes that offer a choice.
public enum ResponseOrigin: String, Sendable, Hashable, Codable, CaseIterable {
    /// It samples them, and the verifier judges.
    case sampled
    /// A user's preferences.
    case given
}

extension SamplingSettings {
    /// Refuses changes to the sampling settings if `setting` turns sampling off.
    func checkSampling(where setting: String, is origin: ResponseOrigin) throws(SettingsError) {
        if origin == .sampled { return }
        try refuseChanges(of: "samplesPerProblem", "temperature", because: "with \(setting)=given nothing is sampled")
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
    /// Training on at most this many pairs, which a reference scores once.
    static func pairs(_ count: Int, by plan: TrainingPlan) -> Self { .reference(scoring: 2 * count) + .training(2 * count, by: plan) }
}

extension PreferenceRecipe where WorkshopView == Workshop {
    public func improve(in workshop: Workshop) async throws { try await prefer(in: workshop) }
}

extension PreferenceRecipe where Self: SelfTaughtRecipe, WorkshopView == BlindWorkshop {
    public func improve(in workshop: BlindWorkshop) async throws { try await prefer(in: workshop) }
}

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

/// A preference recipe that first fine-tunes the base on a few right answers, and then trains on pairs that the policy ranks itself.
///
/// The labels have their own generation, the first, so that the gains of later ones are measured separately. After it no
/// verdict can be reached: `pairs` gets a `BlindWorkshop`.
public protocol SeededPreferenceRecipe: PreferenceRecipe where Settings: SeededSettings, WorkshopView == BlindWorkshop {}

extension SeededPreferenceRecipe {
    public var taskNeeds: [TaskNeed] { [.answers] }

    public func remedy(without need: TaskNeed) -> String? { "state solutions in some rows, or take ssr-zero, which needs none" }

    /// The plan by which the labels are learned.
    private var labelPlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.labelEpochs, sequencesPerStep: settings.sequencesPerStep, warmUpSteps: settings.warmUpSteps,
            optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    public var budget: GenerationBudget { GenerationBudget(problems: settings.labels) + .training(settings.labels, by: labelPlan) }

    /// A later generation also begins with the base if the gate has refused all earlier ones.
    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget { number == 1 ? budget : budget + pairBudget }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        guard try await workshop.isBase(.generationStart) else { return try await prefer(in: workshop.blind) }
        let labels = try await workshop.givenAnswers(to: try await workshop.problems(settings.labels))
        try await workshop.train(on: labels, objective: SupervisedFineTuning(), plan: labelPlan)   // M₀ → M₁
    }
}
