// The optimiser steps of a generation, and the copies of the policy that objectives refer to.

import Randomness
import Texts

extension Workshop {
    /// One optimiser step on all of `examples` together.
    ///
    /// A gradient that is not finite is not applied; three in a row end the generation. Every example must fit into the learner's context,
    /// as what was sampled does; `train` leaves out what does not.
    /// - Parameter critic: Who learns in the policy's place; its figures are recorded under `critic/`.
    /// - Throws: `WorkshopError`, `CancellationError`, or what the policy throws.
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
        batch.sharesPrefixes = sharesPrefixes
        let (report, outcome) = try await student.learn(from: batch, objective: objective, parameters: optimizer)
        meter.charge(.train)
        if critic == nil {
            try count(report, outcome, sequences: examples.count, learningRate: optimizer.learningRate)
        } else {
            try tally.addCritic(report, outcome, sequences: examples.count)
        }
        return report
    }

    /// Passes over all examples in steps, as planned; each epoch in an order of its own.
    ///
    /// Examples of one group stay in one step where the objective compares them. What does not fit into the learner's context is left out,
    /// a group that is compared as a whole, and counted as `lessons/too_long`; where nothing is left, nothing is learned.
    /// - Parameter critic: Who learns in the policy's place.
    /// - Throws: `WorkshopError`, `CancellationError`, or what the policy throws.
    public func train(
        _ critic: Critic? = nil, on examples: [TrainingExample], objective: any Objective, plan: TrainingPlan
    ) async throws {
        try await train(critic, on: examples, comparingGroups: objective.comparesGroups, plan: plan) { _ in objective }
    }

    /// The same with an objective that is made for each step, from its examples and the policy as it then is.
    ///
    /// - Throws: Also what `objective` throws.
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

    /// Brings policy and optimiser to where the schedule's training starts; called after sampling and before the first step.
    ///
    /// - Throws: What the policy throws.
    public func begin(_ schedule: RoundSchedule) async throws {
        precondition(tally.steps == 0, "a schedule decides where training starts, and it has started")
        guard schedule.start == .restart || schedule.optimizer == .reset else { return }
        let weights = schedule.start == .restart ? base : start
        let optimizer = schedule.optimizer == .reset ? base.optimizer : start.optimizer
        try await learner.restore(PolicySnapshot(weights: weights.weights, optimizer: optimizer))
        standing = (weights.weightsHash, 0)
        meter.charge(.train)
    }

    /// A copy of the policy that does not learn, as it was at a point.
    ///
    /// - Throws: What the policy throws.
    public func reference(_ point: ReferencePoint) async throws -> any Policy {
        if let known = references[point] { return known }
        let reference = try await at(point) { try await learner.frozen() }
        references[point] = reference
        tally.addCopy(isCritic: false)
        return reference
    }

    /// A second policy that learns on its own, as the first was at a point: a critic in the making.
    ///
    /// - Throws: What the policy throws.
    public func copy(of point: ReferencePoint) async throws -> Critic {
        let copy = Critic(try await at(point) { try await learner.copy() })
        tally.addCopy(isCritic: true)
        return copy
    }

    /// Takes something from the policy as it was at a point, and leaves it where it is.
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
    /// - Throws: `CancellationError`, or what the reference throws.
    public func scored(_ examples: [TrainingExample], by reference: any Policy) async throws -> [TrainingExample] {
        let sequences = examples.map { ScoredSequence($0.sequence) }
        return zip(examples, try await logprobs(of: sequences, under: reference, chargedTo: .train)).map { $0.referenced($1) }
    }

    /// What is found where the policy has made one plain gradient step on these examples; then it is as it was.
    ///
    /// For methods that weigh lessons by what they would do. The step is θ − rate·∇L, without momentum and without clipping.
    /// - Throws: `WorkshopError`, `CancellationError`, or what the policy or `find` throw.
    public func afterTrial<Finding: Sendable>(
        on examples: [TrainingExample], objective: any Objective, rate: Float, find: @Sendable () async throws -> Finding
    ) async throws -> Finding {
        try Task.checkCancellation()
        for example in examples { try heldOut.check(example) }
        let now = try await learner.snapshot()
        // Beside so large an ε the second moment counts for nothing: AdamW is then gradient descent at the rate over ε.
        let plain = OptimizerParameters(
            learningRate: rate * Self.plainEpsilon, beta1: 0, beta2: 0, epsilon: Self.plainEpsilon, maximumGradientNorm: .infinity)
        let batch = TrainingBatch(examples.map(\.sequence))
        tally.addTrial(try await learner.learn(from: batch, objective: objective, parameters: plain).objective, sequences: examples.count)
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

    /// The examples of each group, in the order of their first ones.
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

    /// Fisher and Yates, written out so that the order does not depend on the standard library's version.
    private func permutation(of count: Int, key: SeedTree) -> [Int] {
        var generator = key.generator
        var order = Array(0..<count)
        for last in stride(from: count - 1, to: 0, by: -1) {
            order.swapAt(last, generator.index(below: last + 1))
        }
        return order
    }
}
