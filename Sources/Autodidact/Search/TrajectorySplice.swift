/// A replayed revision trajectory: a failed episode up to its first bad step, a turn that notices the mistake, and the rest of a good
/// episode of the same problem (Agent-R, arXiv:2501.11425, §3.2).
public struct TrajectorySplice: Sendable {
    /// The replayed interaction.
    public let state: InteractionState
    /// Steps of the failed episode in it.
    public let badSteps: Int

    /// Replays the first `badSteps` steps of `bad`, the revision, and then `good` from the step at which it diverges from `bad`.
    ///
    /// The good episode never saw the effects of `bad`'s actions, so only the replay's outcome counts. The replay ends with the good
    /// episode's actions or with the environment's outcome, whichever comes first.
    /// - Throws: The policy's error in encoding observations.
    static func replay(
        bad: InteractionState, badSteps: Int, revision: Turn, good: InteractionState, from start: InteractionState, by policy: any Policy
    ) async throws -> TrajectorySplice? {
        var state = start
        let rest = good.steps.dropFirst(min(bad.stepsShared(with: good), badSteps))
        let turns =
            bad.steps.prefix(badSteps).map { ($0.turn, $0.stopReason) } + [(revision, .endOfText)] + rest.map { ($0.turn, $0.stopReason) }
        for (turn, stopReason) in turns where state.outcome == nil {
            state = try await state.after(turn, stopReason: stopReason, by: policy)
        }
        await state.close()
        return state.outcome == nil ? nil : TrajectorySplice(state: state, badSteps: badSteps)
    }

    /// The sample that teaches recovery: the failed steps are masked, and the revision and the steps after it carry loss.
    public var sample: SpanSample {
        SpanSample(
            question: state.problem.question,
            spans: [Span(state.opening)]
                + state.steps.enumerated().flatMap { index, step in
                    [
                        Span(step.turn, as: index < badSteps ? .wrong : index == badSteps ? .repair : .own),
                        Span(step.reply),
                    ]
                })
    }
}

extension InteractionState {
    /// The sample in which every action of the episode carries loss.
    public var sample: SpanSample {
        SpanSample(question: problem.question, spans: (outcome == nil ? turns : turns.dropLast(steps.isEmpty ? 0 : 1)).map { Span($0) })
    }
}

extension Workshop {
    /// The splice of two episodes of one training problem, replayed; nil if the replay has no outcome.
    ///
    /// - Parameter revision: The policy's text on noticing the mistake; it must be an action without effect.
    /// - Throws: Any error of the policy.
    public func splice(
        _ bad: InteractionState, steps: Int, revision: String, with good: InteractionState
    ) async throws -> TrajectorySplice? {
        let turn = try Turn.written(revision, as: policy, isTrainable: true)
        let start = try await start(bad.problem)
        return try await TrajectorySplice.replay(bad: bad, badSteps: steps, revision: turn, good: good, from: start, by: policy)
    }
}
