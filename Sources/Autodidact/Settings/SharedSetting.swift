/// The help text and range of a setting that many recipes share.
///
/// ```swift
/// struct Settings: RecipeSettings {
///     @Setting(.samplesPerProblem, paper: "16") var samplesPerProblem = 8
///     @Setting(.temperature, paper: "0.7") var temperature: Float = 1
///     @Setting("weight of the bonus", 0...10) var bonus = 0.5  // one of its own
///     init() {}
/// }
/// ```
public struct SharedSetting<Value: Comparable & Numeric & Sendable>: Sendable {
    let help: String
    let range: ClosedRange<Value>

    /// Creates a shared setting with its help text and allowed range.
    public init(_ help: String, _ range: ClosedRange<Value>) { (self.help, self.range) = (help, range) }
}

extension Setting {
    /// A setting that many recipes have.
    ///
    /// - Parameter paper: The value that the paper has, or why it is not known.
    public init(wrappedValue: Value, _ shared: SharedSetting<Value>, paper: String? = nil) where Value: Comparable & Numeric {
        self.init(wrappedValue: wrappedValue, shared.help + (paper.map { " (paper: \($0))" } ?? ""), shared.range)
    }
}

extension SharedSetting where Value == Int {
    /// Problems whose responses a generation learns from.
    public static var problems: Self { Self("problems drawn in a generation", 1...CountLimits.items) }
    /// Independent responses.
    public static var samplesPerProblem: Self { Self("responses to each problem", 1...CountLimits.samples) }
    /// Responses that are compared with each other.
    public static var group: Self { Self("responses to each problem, which are compared with each other", 2...CountLimits.samples) }
    /// Room for a response.
    public static var maximumTokens: Self {
        Self("token limit of a response; 0 = as many as the task's longest answer needs", 0...CountLimits.repetitions)
    }
    /// The limit of a selection for each problem.
    public static var keptPerProblem: Self { Self("maximum number of distinct responses trained on per problem", 1...CountLimits.samples) }
    /// Passes over the training examples.
    public static var epochs: Self { Self("passes over the training examples", 1...100) }
    /// The size of a batch.
    public static var sequencesPerStep: Self { Self("sequences of one optimiser step", 1...CountLimits.items) }
    /// The ramp of the learning rate.
    public static var warmUpSteps: Self { Self("optimiser steps of linear warm-up in each generation", 0...CountLimits.repetitions) }
    /// Rounds of sampling and learning.
    public static var steps: Self { Self("rollout batches in a generation", 1...CountLimits.repetitions) }
    /// The size of a rollout batch.
    public static var problemsPerStep: Self { Self("problems of a rollout batch", 1...CountLimits.repetitions) }
    /// How often a rollout batch is learned from.
    public static var updatesPerStep: Self { Self("optimiser steps on each rollout batch", 1...100) }
}

extension SharedSetting where Value == Float {
    /// The sampling temperature for training data.
    public static var temperature: Self { Self("sampling temperature", 0.01...10) }
    /// The learning rate of fine-tuning.
    public static var learningRate: Self { Self("learning rate after warm-up", 1e-9...1) }
    /// The learning rate of reinforcement learning.
    public static var constantLearningRate: Self { Self("constant learning rate", 1e-9...1) }
}

extension SharedSetting where Value == Double {
    /// The plateau of an infinite schedule (arXiv:2403.08763, §4.3), for runs that continue on other data or for an unknown time.
    public static var plateau: Self {
        Self("share of the learning rate that the first generation falls to and all later ones keep; 1 = a warm-up in each", 0.001...1)
    }
    /// The pull towards a reference policy in preference learning.
    public static var beta: Self { Self("β, how strongly the policy is held to its reference", 1e-4...1000) }
    /// The weight of the KL penalty in reinforcement learning.
    public static var klCoefficient: Self { Self("weight of the KL to the reference; 0 = no reference is made", 0...1000) }
}
