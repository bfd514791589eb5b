public import Autodidact

/// Group Relative Policy Optimization: a response's advantage is its reward relative to those of its group.
///
/// Each problem is answered several times, so that no value model is needed. The policy is updated with PPO's clipped surrogate; a penalty
/// can keep it near a reference policy.
public struct GRPO: ReinforcementRecipe {
    public static let card = RecipeCard(
        slug: "grpo", name: "GRPO", family: "Baselines",
        paper: "DeepSeekMath: Pushing the Limits of Mathematical Reasoning in Open Language Models (Shao et al.)", arxiv: "2402.03300",
        summary: "policy gradient on rewards relative to the other responses to the same problem",
        needs: [.logprobs, .training, .snapshots], interaction: .any)

    public static let departures = [
        "The reward is the verifier's verdict instead of a reward model's score (outcome supervision, §4.1.2).",
        "The reference is the incumbent that the generation began with; the penalty is off unless asked for (the paper: β = 0.04).",
        "At a temperature other than 1 the ratio is still taken between the models' own distributions, not between the tempered ones.",
        "Groups without variance carry no signal and are dropped, so the loss is the mean over the remaining sequences.",
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting(.steps, paper: "one pass over 144,000 questions") public var steps = 60
        @Setting(.problemsPerStep, paper: "16, as 1,024 responses in groups of 64") public var problemsPerStep = 64
        @Setting(.group, paper: "64") public var samplesPerProblem = 8
        @Setting(.temperature, paper: "not stated") public var temperature: Float = 1
        @Setting(.maximumTokens, paper: "1,024") public var maximumTokens = 0
        @Setting(.updatesPerStep, paper: "1") public var updatesPerStep = 1
        @Setting("optimiser steps among which the groups of a batch are divided; a larger batch is sampled faster (paper: 1)", 1...1000)
        public var miniBatches = 1
        @Setting("how far the ratio may fall below 1 (paper: ε, not stated; PPO 0.2)", 0...1) public var clipLow = 0.2
        @Setting("how far the ratio may rise above 1 (paper: ε, not stated; PPO 0.2)", 0...1000) public var clipHigh = 0.2
        @Setting(.klCoefficient, paper: "0.04") public var klCoefficient = 0.0
        @Setting(.constantLearningRate, paper: "1e-6 on 7 billion parameters") public var learningRate: Float = 1e-4

        public init() {}

        /// Decodes settings of this or an earlier release, which had no `miniBatches`.
        public init(from decoder: any Decoder) throws {
            let container = try decoder.container(keyedBy: CodingKeys.self)
            steps = try container.decode(Int.self, forKey: .steps)
            problemsPerStep = try container.decode(Int.self, forKey: .problemsPerStep)
            samplesPerProblem = try container.decode(Int.self, forKey: .samplesPerProblem)
            temperature = try container.decode(Float.self, forKey: .temperature)
            maximumTokens = try container.decode(Int.self, forKey: .maximumTokens)
            updatesPerStep = try container.decode(Int.self, forKey: .updatesPerStep)
            miniBatches = try container.decodeIfPresent(Int.self, forKey: .miniBatches) ?? miniBatches
            clipLow = try container.decode(Double.self, forKey: .clipLow)
            clipHigh = try container.decode(Double.self, forKey: .clipHigh)
            klCoefficient = try container.decode(Double.self, forKey: .klCoefficient)
            learningRate = try container.decode(Float.self, forKey: .learningRate)
        }

        public func validateTogether() throws(SettingsError) {
            if updatesPerStep > 1 || miniBatches > 1 { return }
            try refuseChanges(of: "clipLow", "clipHigh", because: "with updatesPerStep 1 the ratio is always 1, so nothing is clipped")
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: any Objective {
        GroupRelative(clipLow: settings.clipLow, clipHigh: settings.clipHigh, klCoefficient: settings.klCoefficient)
    }

    public var reference: ReferencePoint? { settings.klCoefficient == 0 ? nil : .generationStart }

    public func examples(from groups_P: [[Episode]], step: Int, in workshop: Workshop) -> [TrainingExample] {
        TrainingExample.varied(groups_P)  // Â_i = (r_i − mean r) / std r
    }
}
