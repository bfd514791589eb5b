public import Autodidact

// The ways in which studies use `Teacher`, and the figures that need logprobs.

extension Teacher {
    /// Fine-tuning on the given answers to this many training problems, by a plan of the study's own.
    init(answers count: Int, by plan: TrainingPlan) {
        self.init(settings: Settings().with { ($0.source, $0.problems) = (.given, count) })
        self.plan = plan
    }

    /// A judging role, taught on this many problems.
    ///
    /// A question takes fewer passes to learn than a response; a response among others takes as many tokens in fewer passes.
    init(judging role: TaughtRole, problems: Int, _ scale: StudyScale) {
        self.init(
            settings: Settings().with {
                ($0.roles, $0.problems, $0.samplesPerProblem) = ([role], scale.pick(problems, quick: 16), 12)
                ($0.epochs, $0.learningRate, $0.warmUpSteps) = (scale.pick(role == .judge ? 8 : 3, quick: 1), 1e-3, 0)
            })
    }
}

extension StudyBench {
    /// Fine-tunes the policy on right answers to training problems of a task, as an arm's training data.
    ///
    /// - Throws: Any error from training.
    func teach(_ family: any TaskFamily, levels: [Int] = [], answers count: Int, by plan: TrainingPlan) async throws {
        try await train(Teacher(answers: count, by: plan), on: family, levels: levels, generations: 1)
    }

    /// The policy's mean negative logprob of right answers to sealed single-turn problems, in nats a token; all arms use the same ones.
    ///
    /// - Throws: `LoopError.noProblems`, or any error from the policy.
    func surprise(at family: any TaskFamily, problems count: Int) async throws -> Double {
        let answers = try problems(count, of: family).compactMap { problem in
            try family.knownTurns(for: problem).first.map {
                ScoredSequence(
                    context: try policy.prompt(asking: problem.question), targets: try policy.turn(saying: $0, to: problem.question))
            }
        }
        let tokens = answers.reduce(0) { $0 + $1.targets.count }
        self.count(evaluated: tokens)
        return try await logprobs(of: answers).reduce(0) { $0 - $1.sum } / Double(max(1, tokens))
    }
}

extension StudyBench: LogprobSource {
    /// The logprobs of given tokens, for figures that an arm measures; under the bench's policy if none is named.
    public func logprobs(of sequences: [ScoredSequence], under other: (any Policy)? = nil) async throws -> [Logprobs<FullVocabulary>] {
        let sequencesPerCall = 512
        var logprobs: [Logprobs<FullVocabulary>] = []
        for first in stride(from: 0, to: sequences.count, by: sequencesPerCall) {
            try Task.checkCancellation()
            logprobs += try await (other ?? policy).logprobs(of: Array(sequences[first...].prefix(sequencesPerCall)))
        }
        meter.charge(.evaluate)
        return logprobs
    }

    /// Counts nothing: a sequence that is too long has no figure.
    public func countTooLong(_ count: Int, as kind: TooLong) {}
}
