import Autodidact
import Composition
import Reports
import Systems

// Early stopping on the given answers, so that self-teaching starts from their best model, and is measured against it.
extension StagePlanner {
    /// The held-out rows that a job needs for rounds, and the most that a gate must have time for.
    private static let roundRows = (fewest: 40, read: 100)
    /// The share of the gates' remaining time that the gate of a round may take.
    private static let roundGateShare = 1.0 / 3

    /// Limits the first stage to the steps of a first round, if the time allows a second round.
    func shortenToFirstRound(_ plan: inout StagePlan, within time: RemainingTime) {
        // The margin is for the first gate, and for estimates that are too low.
        let margin = 1.5
        guard allowsRounds(gateSeconds: time.evaluation / margin), seconds(ofSteps: 2 * firstRoundSteps) <= plan.training / margin else {
            return
        }
        setSteps(of: &plan, to: firstRoundSteps)
    }

    /// The round that doubles the steps so far; nil once the gate has refused one, or if the rounds have had their share of the time.
    func furtherFineTuning(after stages: Stages, within time: RemainingTime) -> StagePlan? {
        let areKeptRounds = stages.allSatisfy { $0.recipe == SFT.card.slug && $0.isPromoted }
        guard allowsRounds(gateSeconds: time.evaluation), areKeptRounds, let last = stages.last else { return nil }
        let spent: Double = stages.map(\.seconds).reduce(0, +), whole = spent + time.training
        let steps = firstRoundSteps << (stages.count - 1)
        var plan = fineTuning()
        plan.training = fineTuningShare(of: whole) * whole - spent
        plan.evaluation = Self.roundGateShare * time.evaluation
        guard seconds(ofSteps: steps) <= plan.training else { return nil }
        setGate(of: &plan, after: stages)
        // A model that has nothing right yet may only need more steps.
        if last.scoreAfter > 0 { plan.settings["gate.minimumImprovement"] = Self.anyGain }
        adjustFineTuning(&plan, isFirstStage: false)
        setSteps(of: &plan, to: steps)
        return plan
    }

    private var firstRoundSteps: Int { fineTuningSteps(forFewRows: 40) }

    /// Whether a new adapter will teach itself, and a gate can compare two rounds on enough rows.
    private func allowsRounds(gateSeconds: Double) -> Bool {
        guard choosesByValidation, trainsAdapter, learnsFromOtherRows, !continues, !isScreened, !isContested else { return false }
        let needed: Double = 2 * Double(min(heldOut, Self.roundRows.read)) * costs.answer
        return heldOut >= Self.roundRows.fewest && needed <= Self.roundGateShare * gateSeconds
    }

    /// Lets a plan train on as many rows as so many steps on whole batches would.
    private func setSteps(of plan: inout StagePlan, to steps: Int) {
        let batch: Int = plan.settings["recipe.sequencesPerStep"].flatMap { Int($0) } ?? defaults.batch
        plan.settings["recipe.steps"] = "\(scaledSteps(steps, forBatch: batch))"
    }
}
