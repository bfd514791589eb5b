import Composition
import TaskLibrary

// The division of the time limit among training, gates and the final test.
extension StagePlanner {
    /// The seconds for all further stages, and for their gates.
    typealias RemainingTime = (training: Double, evaluation: Double)

    /// The held-out rows on which confidence is calibrated, if the time allows.
    static let calibrationRows = 300
    /// The fewest optimiser steps that are worth a stage.
    static let fewestSteps = 20.0
    /// The shares of the time limit for the final test with calibration and baselines, and for all gates together.
    private static let testShare = 0.11, gatesShare = 0.07
    /// Seconds for snapshots, the store and the report.
    private static let overhead = 2.0

    /// The seconds that are kept back for the final test.
    var testSeconds: Double {
        let needed = Double(testRows) * (costs.answer + costs.baseAnswer) + Double(min(heldOut, Self.calibrationRows)) * costs.answer
        return min(Self.testShare * limit, 1.5 * needed + 1)
    }

    /// The least time limit for one short stage and the smallest evaluations, if preparation has taken `spent` seconds.
    func leastLimit(spent: Double) -> Double {
        let gate = firstGateSeconds, test = 16 * (costs.answer + costs.baseAnswer)
        return max((gate + test) / 0.2, spent + fewestStepsSeconds + gate + test + Self.overhead)
    }

    /// Divides the seconds that the final test does not need; the gates get the rest of their share, but at most a fifth.
    func remainingTime(after stages: Stages, left: Double, gateSpent: Double) -> RemainingTime {
        let evaluationShare: Double = (hasSlowGates ? 2 : 1) * Self.gatesShare + Self.testShare
        let unspent = max(0, evaluationShare * limit - testSeconds - gateSpent)
        let available = max(0, left - testSeconds - Self.overhead)
        let reserved: Double = awaitsSelfTeaching(after: stages) ? min(laterGateSeconds(), available / 3) : 0
        let evaluation = max(min(unspent, available / 5), reserved)
        return (training: available - evaluation, evaluation: evaluation)
    }

    /// Whether a stage with this share leaves too little to run or to evaluate another, so that it may as well take all the time.
    func isLastStage(taking share: Double, of time: RemainingTime, after stages: Stages) -> Bool {
        let ownGate = max(share * time.evaluation, stages.isEmpty ? firstGateSeconds : laterGateSeconds())
        let leavesGate = time.evaluation - ownGate >= laterGateSeconds()
        return (1 - share) * time.training < leastStageSeconds || !leavesGate && !triesResults(after: stages)
    }

    /// The fewest seconds of training that are worth a further stage.
    var leastStageSeconds: Double { max(fewestStepsSeconds, 0.08 * limit) }

    /// The seconds of a later gate's first look, at which candidate and incumbent may both have to answer.
    func laterGateSeconds(samples: Int = 1) -> Double { 32 * (costs.answer + (choosesByValidation ? 0 : Double(samples) * costs.sample)) }

    /// Whether rows are so slow, as episodes are, that the usual share of the gates could leave none for self-teaching.
    var hasSlowGates: Bool {
        choosesByValidation && (hasUnsolvedRows || isScreened) && 1.5 * (firstGateSeconds + laterGateSeconds()) > Self.gatesShare * limit
    }

    /// The share of the time for a round of self-teaching; it has no checkpoints, and starts again if it is killed.
    func roundShare(of seconds: Double) -> Double { min(1, max(900, limit / 3) / max(seconds, 1e-9)) }

    /// The share of the time for the given answers.
    func fineTuningShare(of seconds: Double) -> Double { max(usualFineTuningShare(of: seconds), leastFirstShare(of: seconds)) }

    private func usualFineTuningShare(of seconds: Double) -> Double {
        // DPO follows, and gets two thirds.
        if kind == .preferences { return 0.33 }
        // Worked solutions and the practice of them get equal time.
        if isOpenEnded && kind.traits.isDerivedInSteps { return 0.5 }
        guard practises || learnsFromOtherRows else { return 1 }
        // After about three passes over the given answers, other rows teach more. Without such rows the stage is not cut short.
        let rows = learnsFromOtherRows ? 3 * Double(given + alternatives) : 1.5 * Double(fineTuningSteps * defaults.batch)
        return min(1, max(searches ? 0.2 : 0.35, rows * costs.training / max(seconds, 1e-9)))
    }

    /// The share of the time for the first 40 steps on the given answers; all of it if they take over half.
    ///
    /// After fewer steps, or in less time, self-teaching has been refused and left a weak model
    /// (docs/background/measuring-self-teaching.md).
    private func leastFirstShare(of seconds: Double) -> Double {
        guard choosesByValidation, !continues else { return 0 }
        // Neither given preferences nor the search for equations need right samples from the model.
        if kind == .preferences || searches && kind.traits.search == .byEnumeration { return 0 }
        let share = self.seconds(ofSteps: min(40, fineTuningSteps)) / max(seconds, 1e-9)
        return share > 0.5 ? 1 : share
    }

    private var fewestStepsSeconds: Double { Self.fewestSteps * Double(defaults.batch) * costs.training }

    /// The seconds of the first gate's first look, which no budget can shorten; a choice by validation samples nothing.
    private var firstGateSeconds: Double {
        16 * (costs.answer + costs.baseAnswer + (choosesByValidation ? 0 : costs.sample + costs.baseAnswer))
    }

    /// Whether these stages may have been cut short for a first round of self-teaching, whose gate may then exceed the gates' share.
    private func awaitsSelfTeaching(after stages: Stages) -> Bool {
        choosesByValidation && (hasUnsolvedRows || ranksDrafts || isScreened) && !stages.isEmpty && !stages.hasSelfTaught
    }
}
