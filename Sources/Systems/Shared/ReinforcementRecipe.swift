public import Autodidact

/// Settings of a recipe that updates the policy after each small batch of responses.
public protocol ReinforcementSettings: RecipeSettings {
    var steps: Int { get set }
    var problemsPerStep: Int { get set }
    var samplesPerProblem: Int { get set }
    var temperature: Float { get }
    /// 0 means as many as the task's longest answer needs.
    var maximumTokens: Int { get }
    var updatesPerStep: Int { get }
    /// The parts into which the groups of a batch are divided, each with an optimiser step of its own.
    var miniBatches: Int { get }
    var learningRate: Float { get }
}

extension ReinforcementSettings {
    public var updatesPerStep: Int { 1 }

    public var miniBatches: Int { 1 }

    /// A generation's budget if every response is used in every update.
    package var budget: GenerationBudget {
        .rollouts(problems: steps * problemsPerStep, samples: samplesPerProblem)
            + GenerationBudget(
                trainedSequences: steps * problemsPerStep * samplesPerProblem * updatesPerStep,
                optimizerSteps: steps * updatesPerStep * min(miniBatches, problemsPerStep))
    }
}

/// A policy-gradient recipe: it repeatedly samples a batch of groups, weighs their tokens and updates the policy.
///
/// A conforming type defines the advantage of each response, and the `objective`.
public protocol ReinforcementRecipe: ShapedRecipe where Settings: ReinforcementSettings {
    /// The kind of workshop that the recipe gets.
    associatedtype WorkshopView: PracticeWorkshop = Workshop

    var settings: Settings { get }

    /// The loss on the examples.
    var objective: any Objective { get }

    /// The reference policy of the objective's penalty; nil if it has no penalty.
    var reference: ReferencePoint? { get }

    /// The responses of a batch with the objective's inputs, such as advantages.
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
    /// - Parameter examples: Makes training examples from the responses of a step.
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
            for part in repeatElement(TrainingExample.divided(batch, into: settings.miniBatches), count: settings.updatesPerStep).joined() {
                try await blind.step(                                                             // θ ← θ − η ∇L
                    on: part, objective: objective, optimizer: OptimizerParameters(learningRate: settings.learningRate))
            }
        }
    }
}

extension TrainingExample {
    /// The examples in at most so many parts, with about equally many whole groups in each.
    fileprivate static func divided(_ batch: [TrainingExample], into parts: Int) -> [[TrainingExample]] {
        let groups = Set(batch.map(\.sequence.group)).sorted()
        let part = Dictionary(uniqueKeysWithValues: groups.enumerated().map { ($1, $0 * parts / groups.count) })
        return Dictionary(grouping: batch) { part[$0.sequence.group, default: 0] }.sorted { $0.key < $1.key }.map(\.value)
    }

    /// Responses with advantages (r − mean r) / std r within their group; responses without a reward are left out.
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
