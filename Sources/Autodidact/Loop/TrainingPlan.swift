/// The epochs, batch size and learning-rate schedule for training on a set of examples.
public struct TrainingPlan: Sendable, Hashable, Codable {
    /// Passes over all examples, each in a new random order.
    public let epochs: Int
    /// The maximum number of sequences in one optimiser step; the steps of an epoch are as even as possible.
    public let sequencesPerStep: Int
    /// The number of initial steps over which the learning rate rises linearly.
    public let warmUpSteps: Int
    /// The schedule applied on top of the warm-up; constant by default.
    public let schedule: RateSchedule
    /// The steps of the schedule taken in earlier training, so that an infinite schedule resumes after them.
    public let stepsBefore: Int
    /// The optimiser, with the full learning rate.
    public let optimizer: OptimizerParameters

    /// A plan; all counts must be positive, `warmUpSteps` and `stepsBefore` may be 0.
    public init(
        epochs: Int = 1, sequencesPerStep: Int, warmUpSteps: Int = 0, schedule: RateSchedule = .constant, stepsBefore: Int = 0,
        optimizer: OptimizerParameters
    ) {
        precondition(epochs > 0 && sequencesPerStep > 0 && min(warmUpSteps, stepsBefore) >= 0, "a training plan needs positive counts")
        self.epochs = epochs
        self.sequencesPerStep = sequencesPerStep
        self.warmUpSteps = warmUpSteps
        self.schedule = schedule
        self.stepsBefore = stepsBefore
        self.optimizer = optimizer
    }

    /// The number of optimiser steps in one epoch.
    public func stepsPerEpoch(examples: Int) -> Int {
        (examples + sequencesPerStep - 1) / sequencesPerStep
    }

    /// The optimiser's parameters at a step, counted from 0 over all epochs; `total` is how many there are, for schedules that end.
    public func optimizer(atStep step: Int, of total: Int = 0) -> OptimizerParameters {
        var parameters = optimizer
        if step < warmUpSteps { parameters.learningRate *= Float(step + 1) / Float(warmUpSteps + 1) }
        parameters.learningRate *= Float(schedule.factor(step: stepsBefore + step + 1, of: stepsBefore + total))
        return parameters
    }

    /// The index ranges of one epoch's batches over `units` indivisible groups of examples; their sizes differ by at most 1.
    func batches(examples: Int, units: Int) -> [Range<Int>] {
        let steps = min(stepsPerEpoch(examples: examples), units)
        return (0..<steps).map { $0 * units / steps..<($0 + 1) * units / steps }
    }
}
