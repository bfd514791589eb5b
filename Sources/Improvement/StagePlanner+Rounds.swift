import Autodidact
import Composition
import Reports
import Systems

// Early stopping on the given answers, so that self-teaching starts from their best model, and is measured against it.
extension StagePlanner {
    /// The held-out rows that a gate must be able to read, and the share of the gates' remaining time that it may take for them.
    private static let roundGate = (rows: 100, share: 1.0 / 3)

    /// Limits the first stage to the steps of a first round, if the time allows a second round.
    func shortenToFirstRound(_ plan: inout StagePlan, within time: RemainingTime) {
        guard allowsRounds(within: time), seconds(ofSteps: 2 * firstRoundSteps) <= plan.training else { return }
        setSteps(of: &plan, to: firstRoundSteps)
    }

    /// The round that doubles the steps so far; nil once the gate has refused one, or if the given answers have had their share of the time.
    func furtherFineTuning(after stages: Stages, within time: RemainingTime) -> StagePlan? {
        guard allowsRounds(within: time), !stages.isEmpty, stages.runs(of: SFT.self).count(where: \.isPromoted) == stages.count else {
            return nil
        }
        let spent: Double = stages.map(\.seconds).reduce(0, +), whole = spent + time.training
        let steps = firstRoundSteps << (stages.count - 1)
        var plan = fineTuning()
        plan.training = fineTuningShare(of: whole) * whole - spent
        plan.evaluation = Self.roundGate.share * time.evaluation
        guard seconds(ofSteps: steps) <= plan.training else { return nil }
        setGate(of: &plan, after: stages)
        plan.settings["gate.minimumImprovement"] = Self.anyGain
        adjustFineTuning(&plan, isFirstStage: false)
        setSteps(of: &plan, to: steps)
        return plan
    }

    private var firstRoundSteps: Int { fineTuningSteps(forFewRows: 40) }

    /// Whether a new adapter will teach itself, and a gate can compare two rounds on enough rows.
    private func allowsRounds(within time: RemainingTime) -> Bool {
        guard choosesByValidation, trainsAdapter, learnsFromOtherRows, !continues, !isScreened else { return false }
        return 2 * Double(min(heldOut, Self.roundGate.rows)) * costs.answer <= Self.roundGate.share * time.evaluation
    }

    private func seconds(ofSteps steps: Int) -> Double { Double(steps) * costs.step(rows: defaults.batch) }

    /// Lets a plan train on as many rows as so many steps on whole batches would.
    private func setSteps(of plan: inout StagePlan, to steps: Int) {
        let batch: Int = plan.settings["recipe.sequencesPerStep"].flatMap { Int($0) } ?? defaults.batch
        plan.settings["recipe.steps"] = "\(min(CountLimits.items, steps * defaults.batch / batch))"
    }
}
