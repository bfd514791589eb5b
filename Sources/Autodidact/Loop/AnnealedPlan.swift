import Texts

/// A warm-up, stable, decay schedule for the learning rate, with a linear decay to zero (arXiv:2405.18392).
///
/// The start of the decay can be chosen while training is under way, so the schedule fits a time limit on a machine of any speed.
public struct AnnealedPlan: Sendable, Hashable {
    /// The total number of batches.
    public var steps: Int
    /// The last steps, over which the rate falls; 0 means `decayShare` of all.
    public var decaySteps: Int
    /// The step after which training ends although the rate has not reached zero; 0 means never.
    public var stopAfter: Int
    /// The first steps, over which the rate rises.
    public var warmUpSteps: Int
    /// The maximum number of sequences in one optimiser step; a larger batch takes several steps at the same rate.
    public var sequencesPerStep: Int
    /// The rate between warm-up and decay.
    public var learningRate: Float

    /// The share of the steps over which the rate falls unless `decaySteps` is set.
    public static let decayShare = 0.7

    /// A plan; `steps` and `sequencesPerStep` must be positive.
    public init(steps: Int, decaySteps: Int = 0, stopAfter: Int = 0, warmUpSteps: Int = 0, sequencesPerStep: Int, learningRate: Float) {
        precondition(steps > 0 && sequencesPerStep > 0, "a training plan needs positive counts")
        (self.steps, self.decaySteps, self.stopAfter, self.warmUpSteps) = (steps, decaySteps, stopAfter, warmUpSteps)
        (self.sequencesPerStep, self.learningRate) = (sequencesPerStep, learningRate)
    }

    /// The learning rate of a step, counted from 0.
    public func rate(atStep step: Int) -> Float {
        let decay = decaySteps > 0 ? decaySteps : Int((Self.decayShare * Double(steps)).rounded(.up))
        return learningRate * min(1, Float(step + 1) / Float(warmUpSteps + 1)) * min(1, Float(steps - step) / Float(decay))
    }
}

extension Workshop {
    /// Fine-tunes on a sequence of batches; `batch` creates each one and may use the current policy.
    ///
    /// Under a time budget the plan is shortened to fit, and recorded as the settings `recipe.steps`, `recipe.decaySteps` and
    /// `recipe.stopAfter`, which the recipe must have. Examples that do not fit into the context are left out and counted.
    ///
    /// - Parameter isOffline: Whether the batches do not depend on the policy. Under a time budget such training also ends once its loss
    ///   has vanished, and saves checkpoints from which it continues to the same weights.
    /// - Throws: `WorkshopError`, `CancellationError`, or the errors of the policy and of `batch`.
    nonisolated(nonsending) public func fineTune(
        by plan: AnnealedPlan, isOffline: Bool = false, batch: nonisolated(nonsending) (_ step: Int) async throws -> [TrainingExample]
    ) async throws {
        try await fineTune(by: plan, objective: SupervisedFineTuning(), isOffline: isOffline, batch: batch)
    }

    /// The same with another loss than that of imitation.
    nonisolated(nonsending) package func fineTune(
        by plan: AnnealedPlan, objective: any Objective, isOffline: Bool = false,
        batch: nonisolated(nonsending) (_ step: Int) async throws -> [TrainingExample]
    ) async throws {
        var (pacing, step) = (AnnealedPacing(plan, budget: timeBudget), 0)
        if isOffline, let resumed = timeBudget?.resumed {
            // Recreate and discard the batches already trained on, to bring their source to the same position.
            for done in 0..<resumed.progress.step { _ = try await batch(done) }
            try await learner.restore(resumed.snapshot)
            step = resumed.progress.step
        }
        // Begun after restoring, or the earlier steps would count towards the pace that the remaining time is estimated from.
        let work = LongWork("training", of: 1_000, isCountedBelow: false)
        defer { work.end() }
        while pacing.allows(step: step) {
            work.reach(Int(Double(work.total * step) / pacing.expectedSteps))
            let losses = try await learn(try await batch(step), by: objective, at: step, of: pacing.plan)
            step += 1
            guard isOffline, let timeBudget else { continue }
            pacing.losses += losses
            if pacing.isCheckpointDue {
                let progress = TimeBudget.Progress(step: step, seconds: timeBudget.elapsed, counts: timeBudget.counts)
                try timeBudget.save(TimeBudget.Checkpoint(progress: progress, snapshot: try await learner.snapshot()))
                pacing.lastCheckpoint = timeBudget.elapsed
            }
        }
    }

    /// Trains on one batch, and returns the loss of each optimiser step.
    private func learn(_ batch: [TrainingExample], by objective: any Objective, at step: Int, of plan: AnnealedPlan) async throws
        -> [Double]
    {
        let fits = await readable(batch.map(\.neededContext), by: learner, as: .lessons)
        let examples = zip(batch, fits).filter(\.1).map(\.0)
        let optimizer = OptimizerParameters(learningRate: plan.rate(atStep: step))
        var losses: [Double] = []
        for part in TrainingPlan(sequencesPerStep: plan.sequencesPerStep, optimizer: optimizer).batches(
            examples: examples.count, units: examples.count)
        {
            // Hide the progress of each short step, which would distract from that of the whole training.
            let report = try await WorkBoard.$current.withValue(nil) {
                try await update(nil, on: Array(examples[part]), objective: objective, optimizer: optimizer)
            }
            losses.append(report.loss)
        }
        return losses
    }
}

/// A controller that fits an annealed plan to a time budget during training.
///
/// The rate stays constant until three tenths of the steps that the measured pace allows are taken. Then the number of steps is fixed and
/// the decay begins. If the machine slows down after that, the decay is cut off.
struct AnnealedPacing {
    private(set) var plan: AnnealedPlan
    /// The steps that training is expected to take.
    private(set) var expectedSteps: Double
    /// The losses of the optimiser steps so far, if they may end the training.
    var losses: [Double] = []
    /// The budget's time at the last checkpoint.
    var lastCheckpoint: Double
    private let budget: TimeBudget?
    /// The budget's time before the first step.
    private let began: Double
    private var isFixed: Bool

    /// The share of its time by which a decay may overrun before it is cut off.
    private static let overrun = 0.04
    /// Training has converged if the mean loss over `steps` steps is below `loss` nats per token.
    private static let convergence = (steps: 40, loss: 0.002)

    init(_ plan: AnnealedPlan, budget: TimeBudget?) {
        (self.plan, self.budget, lastCheckpoint) = (plan, budget, budget?.elapsed ?? 0)
        let counts = budget?.counts ?? [:]
        (began, isFixed) = (budget?.resumed == nil ? lastCheckpoint : 0, budget == nil || counts["recipe.steps"] != nil)
        if budget != nil {
            (self.plan.steps, self.plan.decaySteps) = (counts["recipe.steps"] ?? plan.steps, counts["recipe.decaySteps"] ?? 1)
        }
        expectedSteps = Double(self.plan.steps)
    }

    /// Whether a twentieth of the time has passed since the last checkpoint, but at least 20 seconds and at most 5 minutes.
    var isCheckpointDue: Bool { budget.map { $0.elapsed - lastCheckpoint >= min(300, max(20, $0.training / 20)) } ?? false }

    /// Whether the step, counted from 0, is to be taken; the plan may be shortened first.
    mutating func allows(step: Int) -> Bool {
        if let budget, step > 0, step < plan.steps { shorten(at: step, within: budget) }
        return step < plan.steps && (plan.stopAfter == 0 || step < plan.stopAfter)
    }

    private mutating func shorten(at step: Int, within budget: TimeBudget) {
        let elapsed = budget.elapsed, pace = max((elapsed - began) / Double(step), 1e-9), left = budget.training - elapsed
        let recent = losses.suffix(Self.convergence.steps)
        let hasConverged = recent.count == Self.convergence.steps && recent.reduce(0, +) < Self.convergence.loss * Double(recent.count)
        if isFixed {
            guard hasConverged || pace > left + Self.overrun * budget.training else { return }
            plan.stopAfter = step
            return budget.fix("recipe.stopAfter", at: step)
        }
        expectedSteps =
            hasConverged ? Double(step) : max(Double(step), min(Double(plan.steps), Double(step) + (left / pace).rounded(.down)))
        guard Double(step) >= (1 - AnnealedPlan.decayShare) * expectedSteps else { return }
        (plan.steps, plan.decaySteps, isFixed) = (Int(expectedSteps), max(1, Int(expectedSteps) - step), true)
        budget.fix("recipe.steps", at: plan.steps)
        budget.fix("recipe.decaySteps", at: plan.decaySteps)
    }
}
