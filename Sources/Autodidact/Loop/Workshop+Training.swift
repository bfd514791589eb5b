// The optimiser steps of a generation, and the copies of the policy that objectives refer to.

import Randomness
import Texts

extension Workshop {
    /// One optimiser step on all of `examples` together.
    ///
    /// A non-finite gradient is not applied; three in a row end the generation. Every example must fit into the learner's context, which
    /// sampled episodes do; `train` skips those that do not.
    /// - Parameter critic: A critic to train instead of the policy; its metrics are recorded under `critic/`.
    /// - Throws: `WorkshopError`, `CancellationError`, or any error of the policy.
    public func step(
        _ critic: Critic? = nil, on examples: [TrainingExample], objective: any Objective, optimizer: OptimizerParameters
    ) async throws {
        _ = try await update(critic, on: examples, objective: objective, optimizer: optimizer)
    }

    /// The same, returning the objective's report.
    func update(
        _ critic: Critic?, on examples: [TrainingExample], objective: any Objective, optimizer: OptimizerParameters
    ) async throws -> ObjectiveReport {
        precondition(!examples.isEmpty, "a step needs at least one example")
        try Task.checkCancellation()
        for example in examples {
            try heldOut.check(example)
            try check(example, carries: objective.requirements)
        }
        let student = critic?.learner ?? learner
        let work = LongWork("an optimiser step", of: examples.count, "sequences")
        defer { work.end() }
        var batch = TrainingBatch(examples.map(\.sequence))
        batch.settings = trainingSettings
        var optimizer = optimizer
        optimizer.kind = trainingSettings.optimizer
        if family.harness?.agent != nil { batch = batch.weighingSequencesAlike(under: objective) }
        let (report, outcome) = try await student.learn(fromEpisodes: batch, objective: objective, parameters: optimizer)
        meter.charge(.train)
        if critic == nil {
            try count(report, outcome, sequences: examples.count, learningRate: optimizer.learningRate)
        } else {
            try tally.addCritic(report, outcome, sequences: examples.count)
        }
        return report
    }

    /// Trains on all examples according to the plan, reshuffling them for each epoch.
    ///
    /// If the objective compares examples within groups, each group stays in one step. Examples (or whole compared groups) that do not fit
    /// into the learner's context are skipped and counted as `lessons/too_long`; if none remain, no step is taken.
    /// - Parameter critic: A critic to train instead of the policy.
    /// - Throws: `WorkshopError`, `CancellationError`, or any error of the policy.
    public func train(
        _ critic: Critic? = nil, on examples: [TrainingExample], objective: any Objective, plan: TrainingPlan
    ) async throws {
        try await train(critic, on: examples, comparingGroups: objective.comparesGroups, plan: plan) { _ in objective }
    }

    /// Trains with an objective that is created for each step, from its examples and the current policy.
    ///
    /// - Throws: Also any error of `objective`.
    public func train(
        _ critic: Critic? = nil, on examples: [TrainingExample], comparingGroups: Bool = false, plan: TrainingPlan,
        objective: @Sendable ([TrainingExample]) async throws -> any Objective
    ) async throws {
        let shuffle = seed("shuffle", trainings)
        trainings += 1
        var step = 0
        let wholes = comparingGroups ? groups(of: examples) : examples.map { [$0] }
        let fits = await readable(wholes.map { $0.map(\.neededContext).max() ?? 0 }, by: critic?.learner ?? learner, as: .lessons)
        let units = zip(wholes, fits).filter(\.1).map(\.0)
        let count = units.reduce(0) { $0 + $1.count }
        let work = LongWork("training", of: plan.epochs * count, "sequences")
        defer { work.end() }
        let batches = plan.batches(examples: count, units: units.count)
        for epoch in 0..<plan.epochs {
            let order = permutation(of: units.count, key: shuffle("epoch", epoch))
            for batch in batches {
                let chosen = order[batch].flatMap { units[$0] }
                let optimizer = plan.optimizer(atStep: step, of: plan.epochs * batches.count)
                try await self.step(critic, on: chosen, objective: try await objective(chosen), optimizer: optimizer)
                step += 1
                work.advance(by: chosen.count)
            }
        }
    }

    /// Resets policy and optimiser to the schedule's starting point; call it after sampling and before the first step.
    ///
    /// - Throws: Any error of the policy.
    public func begin(_ schedule: RoundSchedule) async throws {
        precondition(tally.steps == 0, "begin(_:) must be called before the first optimiser step")
        guard schedule.start == .restart || schedule.optimizer == .reset else { return }
        let weights = schedule.start == .restart ? base : start
        let optimizer = schedule.optimizer == .reset ? base.optimizer : start.optimizer
        try await learner.restore(PolicySnapshot(weights: weights.weights, optimizer: optimizer))
        standing = (weights.weightsHash, 0)
        meter.charge(.train)
    }

    /// A frozen copy of the policy as it was at a reference point.
    ///
    /// - Throws: Any error of the policy.
    public func reference(_ point: ReferencePoint) async throws -> any Policy {
        if let known = references[point] { return known }
        let reference = try await at(point) { try await learner.frozen() }
        references[point] = reference
        tally.addCopy(isCritic: false)
        return reference
    }

    /// An independently trainable copy of the policy as it was at a reference point, for use as a critic.
    ///
    /// - Throws: Any error of the policy.
    public func copy(of point: ReferencePoint) async throws -> Critic {
        let copy = Critic(try await at(point) { try await learner.copy() })
        tally.addCopy(isCritic: true)
        return copy
    }

    /// Runs `take` with the policy temporarily restored to a reference point.
    private func at<T: Sendable>(_ point: ReferencePoint, take: () async throws -> T) async throws -> T {
        defer { meter.charge(.train) }
        let wanted = try await state(point)
        if tally.steps == standing.steps && wanted.weightsHash == standing.weightsHash { return try await take() }
        let now = try await learner.snapshot()
        try await learner.restore(wanted)
        let taken = try await take()
        try await learner.restore(now)
        return taken
    }

    /// The same examples with the logprobs that a reference policy gives their tokens.
    ///
    /// - Throws: `CancellationError`, or any error of the reference.
    public func scored(_ examples: [TrainingExample], by reference: any Policy) async throws -> [TrainingExample] {
        let sequences = examples.map { ScoredSequence($0.sequence) }
        return zip(examples, try await logprobs(of: sequences, under: reference, chargedTo: .train)).map { $0.referenced($1) }
    }

    /// Runs `find` after one plain gradient step on the examples, then undoes the step.
    ///
    /// For methods that weight examples by their effect. The step is θ − rate·∇L, without momentum and without clipping.
    /// - Throws: `WorkshopError`, `CancellationError`, or any error of the policy or of `find`.
    public func afterTrial<Finding: Sendable>(
        on examples: [TrainingExample], objective: any Objective, rate: Float, find: @Sendable () async throws -> Finding
    ) async throws -> Finding {
        try Task.checkCancellation()
        for example in examples { try heldOut.check(example) }
        let now = try await learner.snapshot()
        // With so large an ε the second moment is negligible, so AdamW becomes gradient descent with step size rate / ε.
        let plain = OptimizerParameters(
            learningRate: rate * Self.plainEpsilon, beta1: 0, beta2: 0, epsilon: Self.plainEpsilon, maximumGradientNorm: .infinity)
        var batch = TrainingBatch(examples.map(\.sequence))
        batch.settings.frozenShare = trainingSettings.frozenShare
        tally.addTrial(
            try await learner.learn(fromEpisodes: batch, objective: objective, parameters: plain).objective, sequences: examples.count)
        meter.charge(.train)
        let finding = try await find()
        try await learner.restore(now)
        meter.charge(.train)
        return finding
    }

    private static var plainEpsilon: Float { 1e4 }

    private func check(_ example: TrainingExample, carries requirements: Set<ObjectiveRequirement>) throws(WorkshopError) {
        for requirement in requirements where !requirement.isMet(by: example.sequence) {
            throw .missingInput(requirement, problem: example.question.id)
        }
    }

    /// The examples by group, with groups in order of first appearance.
    private func groups(of examples: [TrainingExample]) -> [[TrainingExample]] {
        var places: [Int: Int] = [:]
        var groups: [[TrainingExample]] = []
        for example in examples {
            if let place = places[example.sequence.group] {
                groups[place].append(example)
            } else {
                places[example.sequence.group] = groups.count
                groups.append([example])
            }
        }
        return groups
    }

    /// A Fisher–Yates shuffle, written out so that the order does not depend on the standard library's version.
    private func permutation(of count: Int, key: SeedTree) -> [Int] {
        var generator = key.generator
        var order = Array(0..<count)
        for last in stride(from: count - 1, to: 0, by: -1) {
            order.swapAt(last, generator.index(below: last + 1))
        }
        return order
    }
}
