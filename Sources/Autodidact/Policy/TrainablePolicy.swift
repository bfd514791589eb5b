/// A policy that can be trained.
///
/// Gradients accumulate across calls until `optimizerStep` applies and clears them.
///
/// ```swift
/// let before = try await policy.snapshot()
/// let batch = TrainingBatch(examples.map(\.sequence))
/// let step = OptimizerParameters(learningRate: 1e-5)
/// let report = try await policy.learn(from: batch, objective: SupervisedFineTuning(), parameters: step)
/// print(report.objective.loss, report.optimizer.gradientNorm)
/// try await policy.restore(before)  // undoes the step, bit for bit
/// ```
public protocol TrainablePolicy: Policy {
    /// Evaluates the objective at the current logprobs and adds its gradient.
    ///
    /// The gradient with respect to the weights is carried by dLoss/dlogprob for each token alone, so every objective runs on every
    /// backend. All sequences of a batch are given to the objective at once: groups and pairs must not be split over batches.
    func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) async throws -> ObjectiveReport

    /// Applies the accumulated gradients and clears them.
    func optimizerStep(_ parameters: OptimizerParameters) async throws -> OptimizerReport

    /// Accumulates the objective's gradient at the current logprobs, then takes one optimiser step.
    ///
    /// Equivalent to `accumulateGradients` followed by `optimizerStep`, but a remote backend may need only one pass instead of two.
    func learn(
        from batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport)

    /// The complete training state: weights, optimiser moments and step count.
    func snapshot() async throws -> PolicySnapshot

    /// A frozen copy of the current policy, for use as the KL reference or as the incumbent.
    func frozen() async throws -> any Policy

    /// An independently trainable copy of the current policy with a fresh optimiser, for example to initialise a critic.
    func copy() async throws -> any TrainablePolicy

    /// Restores a snapshot of this policy or of one with the same shape, and clears accumulated gradients.
    func restore(_ snapshot: PolicySnapshot) async throws

    /// The backend's own metrics since the last call, keyed by the names in `docs/reference/metrics.md`.
    ///
    /// The loop records them with each generation; they affect no decision.
    func takeReadings() async -> [String: Double]
}

extension TrainablePolicy {
    /// None.
    public func takeReadings() async -> [String: Double] { [:] }

    /// Accumulates the gradients, then takes the step.
    ///
    /// - Throws: Any error of `accumulateGradients` or `optimizerStep`.
    public func learn(
        from batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport) {
        let report = try await accumulateGradients(batch, objective: objective)
        return (report, try await optimizerStep(parameters))
    }
}

/// The hyperparameters of one optimiser step (AdamW, arXiv:1711.05101).
public struct OptimizerParameters: Sendable, Hashable, Codable {
    /// The step size.
    public var learningRate: Float
    /// Decay of the first moment, 0 ≤ β₁ < 1.
    public var beta1: Float
    /// Decay of the second moment, 0 ≤ β₂ < 1.
    public var beta2: Float
    /// Added to the root of the second moment.
    public var epsilon: Float
    /// Decoupled weight decay, applied to matrices only.
    public var weightDecay: Float
    /// Gradients are clipped to this global L2 norm; infinity disables clipping.
    public var maximumGradientNorm: Float
    /// The optimiser of a local adapter, which comes from the run's settings and is not encoded.
    package var kind = OptimizerKind.adamW

    private enum CodingKeys: CodingKey {
        case learningRate, beta1, beta2, epsilon, weightDecay, maximumGradientNorm
    }

    /// Parameters with the usual defaults.
    public init(
        learningRate: Float, beta1: Float = 0.9, beta2: Float = 0.95, epsilon: Float = 1e-8, weightDecay: Float = 0,
        maximumGradientNorm: Float = 1
    ) {
        self.learningRate = learningRate
        self.beta1 = beta1
        self.beta2 = beta2
        self.epsilon = epsilon
        self.weightDecay = weightDecay
        self.maximumGradientNorm = maximumGradientNorm
    }
}

/// The result of an optimiser step.
public struct OptimizerReport: Sendable, Hashable, Codable {
    /// The global L2 norm of the gradient before clipping.
    public let gradientNorm: Double
    /// False if the step was skipped because the gradient was not finite.
    public let applied: Bool

    /// A report of one step.
    public init(gradientNorm: Double, applied: Bool) {
        self.gradientNorm = gradientNorm
        self.applied = applied
    }
}

/// The training state of a policy as opaque bytes, with a digest that identifies its weights.
public struct PolicySnapshot: Sendable, Hashable {
    /// The weights in the backend's checkpoint format (safetensors on the embedded engine).
    public let weights: [UInt8]
    /// The optimiser's moments and step count.
    public let optimizer: [UInt8]
    /// SHA-256 of `weights`, in lower-case hexadecimal.
    public let weightsHash: String

    /// Creates a snapshot and computes the hash of its weights.
    public init(weights: [UInt8], optimizer: [UInt8]) {
        self.weights = weights
        self.optimizer = optimizer
        weightsHash = ContentHash.hexadecimal(of: weights)
    }
}
