import Autodidact
import Systems
import TaskLibrary

// The choice of the next stage.
extension StagePlanner {
    /// A stage with the share that it asks for of the time that is left.
    typealias Candidate = (plan: StagePlan, share: Double)

    /// The first stage in the order of preference that the gate has not refused, if `seconds` are left for training.
    func candidate(after stages: Stages, seconds: Double) -> Candidate? {
        if hasOnlyQuestions { return votingCandidate(after: stages, seconds: seconds) }
        if isScreened { return screenedCandidate(after: stages, seconds: seconds) }
        if let encoder, kind == .labels, usesPseudoLabels, !stages.hasRefused(ASPL.self) {
            // It learns the given answers too, and the classifier's labels are better than those of the policy that imitates it.
            return stages.runs(of: ASPL.self).isEmpty ? (selfPacedLearning(by: encoder), 1) : nil
        }
        if stages.isEmpty, writesQueries, writingSeconds <= seconds {
            // It learns the given answers too. As a later stage, its gain would be too small for a gate on so few rows.
            return (writing(), min(1, 1.3 * writingSeconds / seconds))
        }
        let hasTriedGivenAnswers = !stages.runs(of: SFT.self).isEmpty || stages.runs(of: SelfInstruct.self).hasKeptAny
        if given > 0 && !hasTriedGivenAnswers { return (fineTuning(), fineTuningShare(of: seconds)) }
        if kind == .preferences { return stages.runs(of: DPO.self).isEmpty ? (preferenceLearning(seconds: seconds), 1) : nil }
        if let round = selfTeachingCandidate(after: stages, seconds: seconds) { return round }
        // If only the given answers have been tried, their refusal may be due to the rate.
        let retriesGivenAnswers = given > 0 && stages.count == 1 && stages.hasRefused(SFT.self)
        return retriesGivenAnswers ? (fineTuning(rate: 0.3), 1) : nil
    }

    /// The next round of self-teaching: one search or store of successes, and then each further method until the gate refuses it.
    private func selfTeachingCandidate(after stages: Stages, seconds: Double) -> Candidate? {
        let share = roundShare(of: seconds), roundSeconds = share * seconds
        if searches && stages.runs(of: HardEM.self).isEmpty { return (solutionSearch(seconds: roundSeconds), share) }
        let knowsTheForm = continues || stages.hasKeptAny
        if knowsTheForm && !stages.hasSelfTaught && storesSuccesses(within: roundSeconds) {
            return (storedSuccesses(seconds: roundSeconds), share)
        }
        if ranksDrafts && knowsTheForm && !stages.hasRefused(RankedDrafts.self) { return (rankedDrafts(seconds: roundSeconds), share) }
        // Rejection sampling and pseudo-labels take turns, and the former leaves half of the time to the latter.
        let mayLabel = usesPseudoLabels && !stages.hasRefused(PseudoLabels.self)
        let isTurnOfLabels = mayLabel && stages.runs(of: OnlineRFT.self).count > stages.runs(of: PseudoLabels.self).count
        if practises && !isTurnOfLabels && !stages.hasRefused(OnlineRFT.self) {
            return (rejectionSampling(seconds: roundSeconds), usesPseudoLabels ? min(share, 0.5) : share)
        }
        if mayLabel { return (pseudoLabels(seconds: roundSeconds), share) }
        return (practises || given == 0) && !stages.hasRefused(GRPO.self) ? (reinforcement(), share) : nil
    }

    /// Whether enough rows have only a result or tests to be worth self-teaching.
    var hasUnsolvedRows: Bool { unsolved >= Job.fewestIncomplete }

    /// Whether the model can learn from its own verified responses.
    var practises: Bool { hasUnsolvedRows || isOpenEnded }

    /// Whether a later stage can learn from the rows that have no given response.
    var learnsFromOtherRows: Bool { hasUnsolvedRows || usesPseudoLabels || ranksDrafts }

    /// Whether rows without an answer get pseudo-labels; a model's most probable texts are the shortest, and its scores the commonest.
    var usesPseudoLabels: Bool { unlabelled >= Job.fewestIncomplete && !kind.traits.isGraded }

    /// Whether solutions are searched for; with fewer results, the stage would mostly repeat the given answers.
    var searches: Bool { isSearchable && choosesByValidation && unsolved >= Job.fewestIncomplete(besides: given) }

    /// Whether the model keeps its right responses and learns them again, which needs time for several passes.
    ///
    /// This was measured only on short rows that a program checks (docs/background/measuring-self-teaching.md).
    private func storesSuccesses(within seconds: Double) -> Bool {
        guard choosesByValidation, trainsAdapter, !isOpenEnded, !isSearchable, given > 0, costs.tokens <= 128 else { return false }
        let sampling: Double = Double(unsolved) * (costs.answer + 3 * costs.sample)
        return unsolved >= Job.fewestIncomplete(besides: given) && sampling + 3 * Double(given + unsolved) * costs.training <= seconds
    }

    /// Whether drafts for the rows without an answer are ranked by their omissions.
    var ranksDrafts: Bool { restatesPrompts && choosesByValidation && unlabelled >= Job.fewestIncomplete(besides: given) }

    /// Whether the job has at most 200 SQL queries to learn from, and a local pretrained model that can write questions for more.
    private var writesQueries: Bool { kind == .queries && !isPlayed && (1...200).contains(given) && !hasUnsolvedRows && trainsAdapter }
}
