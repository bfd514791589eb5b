import Autodidact

extension StudyBench {
    /// Attempts at temperature 1 on sealed problems, beside new samples at equal tokens; all figures are shares.
    ///
    /// They are `first`, `last`, `gain` (last − first), `fixed`, `broken`, `new samples`, `lead` (last − new samples), and the mean rewards
    /// `first score` and `last score`.
    func measureAttempts(at task: AttemptsTask, levels: [Int], problems count: Int, samples: Int, into measurements: inout Measurements)
        async throws
    {
        let settings = EvaluationSettings(problems: count, samplesPerProblem: samples)
        let evaluator = Evaluator(
            family: ScoredAttempts(base: task), levels: levels, settings: settings, draw: draw, meter: meter)
        let evaluation = try await evaluator.evaluate(
            SampledOnly(wrapped: policy), on: try problems(count, of: task, levels: levels), split: .sealed, weightsHash: "")
        let result = try await evaluator.addingNewSamples(to: evaluation, by: policy).result
        guard let course = result.attempts?.sampled, let control = course.newSamples else { throw ComparisonError.nothingJudged }
        let (first, last) = (course.turns[0].accuracy.value, course.turns[task.count - 1].accuracy.value)
        measurements.rest(onProblems: count)
        (measurements["first"], measurements["last"], measurements["gain"]) = (first, last, last - first)
        measurements.keep(result.sampledScores, behind: "last")
        measurements["fixed"] = Double(course.turns.reduce(0) { $0 + $1.fixed }) / Double(course.episodes)
        measurements["broken"] = Double(course.turns.reduce(0) { $0 + $1.broken }) / Double(course.episodes)
        (measurements["new samples"], measurements["lead"]) = (control.accuracy.value, control.difference.value)
        for measure in result.measures ?? [] { measurements[measure.name] = measure.mean.value }
    }
}

/// Attempts whose measures are the rewards of the first and the last.
private struct ScoredAttempts: WrappingTask {
    let base: any TaskFamily

    var measures: [EpisodeMeasure] {
        [
            EpisodeMeasure("first score", isProtected: false) { $0.judgedAttempts.first?.verdict.reward },
            EpisodeMeasure("last score", isProtected: false) { $0.verdict.reward },
        ]
    }
}

/// A policy of which an evaluation draws no greedy episodes, to save their time.
private struct SampledOnly: ForwardingPolicy {
    let wrapped: any Policy
    let drawsGreedily = false

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await wrapped.sample(requests, options: options)
    }

    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] { try await wrapped.logprobs(of: sequences) }
}
