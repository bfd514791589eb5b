/// A small base model that can be trained from scratch.
public enum BaseModel: String, Sendable, CaseIterable, Codable {
    /// The embedded model.
    case seedling
    /// `seedling`, which also learns to find the first wrong line of a solution.
    case sapling

    /// The optimiser steps that it is trained for by default.
    public var steps: Int { plan.steps }

    /// The default seed of its weights and demonstrations.
    package var seed: UInt64 { plan.seed }

    /// Its architecture, data and schedule.
    var plan: PretrainingPlan {
        switch self {
        case .seedling: PretrainingPlan()
        case .sapling: .sapling
        }
    }
}

extension PretrainingPlan {
    /// As large as `seedling`, and taught the same and to check solutions line by line.
    fileprivate static var sapling: PretrainingPlan {
        var plan = PretrainingPlan()
        // Solutions of two, three and four lines in equal numbers.
        plan.mixture += [
            Share(.lines, task: "arithmetic", level: 1, weight: 6), Share(.lines, task: "countdown", level: 1, weight: 6),
            Share(.lines, task: "countdown", level: 2, weight: 12),
            Share(.lines, task: "arithmetic", level: 2, weight: 6), Share(.lines, task: "countdown", level: 3, weight: 6),
        ]
        // As many demonstrations of the other forms as `seedling` gets.
        plan.steps = 9000
        return plan
    }
}
