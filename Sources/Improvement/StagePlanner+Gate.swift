import Autodidact
import Composition
import Reports
import Systems
import TaskLibrary

// The settings of a stage's gate.
extension StagePlanner {
    /// The share of the gates' time for the trial of bare results, and the gain that it needs, since it decides how all the rest is spent.
    private static let trialGate = (share: 0.3, gain: "0.05")
    /// The gain that a gate demands if a tie is not enough.
    static let anyGain = "0.0001"
    /// The recipes that run in rounds until the gate refuses one.
    private static let roundRecipes = [HardEM.card, RankedDrafts.card, OnlineRFT.card, PseudoLabels.card, GRPO.card, Practice.card]

    /// Adds the gate's settings to a plan whose seconds are set.
    func setGate(of plan: inout StagePlan, after stages: Stages) {
        plan.settings["gate.confidence"] = Self.confidence(after: earlier + stages)
        plan.settings["evaluation.problems"] = "\(heldOut)"
        // After a short training the greedy answers may be right while nearly all samples at temperature 1 are still wrong.
        if !stages.hasKeptAny { plan.settings["evaluation.temperature"] = "0.2" }
        // The first gain is large and the base slow. Later gains are small, and several samples measure them more precisely.
        let samplesOnce = stages.isEmpty || kind == .preferences || plan.evaluation < 2 * laterGateSeconds(samples: 4)
        plan.settings["evaluation.samplesPerProblem"] = samplesOnce ? "1" : "4"
        guard choosesByValidation else { return }
        plan.settings.merge(TrainingDefaults.choice) { $1 }
        if endsLoops { plan.settings[PenaltyChoice.settingKey] = "\(PenaltyChoice.candidate)" }
        // Exact matches must not overrule the primary measure.
        plan.settings["gate.greedyLevel"] = "0"
        plan.settings["gate.minimumImprovement"] = leastGain(of: plan, after: stages)
    }

    /// The share of the gates' remaining time for a stage with this share of the training time.
    func gateShare(ofStageWith share: Double, after stages: Stages) -> Double {
        choosesByValidation && triesResults(after: stages) ? max(share, Self.trialGate.share) : share
    }

    /// The gate's confidence after these stages; nil for the default.
    ///
    /// The k-th attempt since the last promotion is tested at a k²-th of the level, so all attempts together stay within 5 %.
    static func confidence(after stages: Stages) -> String? {
        let attempt = Double(1 + stages.reversed().prefix { !$0.isPromoted }.count { $0.hasFinalist != false })
        return attempt > 1 ? "\(1 - (1 - GateSettings().confidence) / (attempt * attempt))" : nil
    }

    /// The gain on validation rows that a stage must show; nil if a tie is enough.
    private func leastGain(of plan: StagePlan, after stages: Stages) -> String? {
        if triesResults(after: stages) { return Self.trialGate.gain }
        // A slow gate reads few rows, and a tie there would often discard the first round's gain.
        if hasSlowGates && !stages.hasSelfTaught { return nil }
        // A tie speaks for the user's answers, but self-teaching has to gain, or it would never end.
        return Self.roundRecipes.contains { $0.slug == plan.recipe } ? Self.anyGain : nil
    }
}
