public import Autodidact
import Randomness
import Texts

/// The settings of the first generation of a judge that gives reasons, in which it imitates right judgements.
public struct JudgeSeedSettings: FineTuningSettings {
    /// The author of the reasons.
    public enum Source: String, Sendable, Hashable, Codable, CaseIterable {
        /// The model itself, or the verifier if none of the model's judgements of a case is right.
        case own
        /// The verifier, whose message on each response serves as the reason.
        case verifier
        /// The run's teacher; a case that it never judges correctly is left out.
        case teacher
    }

    @Setting("most cases whose right judgements the first generation imitates; 0 = no such generation", 0...CountLimits.items)
    public var cases = 600
    @Setting("author of their reasons: own (the verifier if the model fails), verifier, or teacher, which --teacher sets")
    public var source = Source.own
    @Setting("judgements that are sampled for each case", 1...CountLimits.samples) public var samples = 3
    @Setting(.epochs) public var epochs = 2
    @Setting(.sequencesPerStep) public var sequencesPerStep = 16
    @Setting(.learningRate) public var learningRate: Float = 3e-4
    @Setting(.warmUpSteps) public var warmUpSteps = 5

    /// The defaults.
    public init() {}

    /// Refuses settings that would have no effect.
    public func validateTogether() throws(SettingsError) {
        if cases == 0 {
            try refuseChanges(
                of: "source", "samples", "epochs", "sequencesPerStep", "learningRate", "warmUpSteps", because: "there are no seed cases")
        }
        if source == .verifier { try refuseChanges(of: "samples", because: "no judgement is sampled") }
    }

    /// Whether a generation imitates seed judgements, and does nothing else.
    func fill(generation number: Int) -> Bool { cases > 0 && number == 1 }
}

/// A source of one right judgement with reasons for each case, by rejection sampling.
struct JudgeSeeds: Sendable {
    let settings: JudgeSeedSettings
    /// Whether a case is left out if all of the model's own judgements of it are right.
    var dropsEasyCases = false
    /// Whether the model is asked once more, with the truth as a hint, if none of its judgements is right.
    var hints = false

    /// The figures that it records.
    static let metrics = [
        MetricCard("seeds/kept", "judgements", "right judgements that the first generation imitates", healthy: "hundreds"),
        MetricCard(
            "seeds/sampled", "share", "those whose reasons a model wrote; the others repeat the verifier's message", healthy: "above 0",
            remedy: "a larger model, or `--teacher`"),
    ]

    /// The budget for sampling, and for training on this many examples a case.
    func budget(examplesPerCase: Int = 1) -> GenerationBudget {
        let (cases, samples) = (settings.cases, settings.cases * settings.samples)
        let sampling =
            switch settings.source {
            case .own: GenerationBudget(episodes: samples, continuations: hints ? cases : 0)
            case .verifier: GenerationBudget()
            case .teacher: GenerationBudget(continuations: samples)
            }
        return sampling + GenerationBudget(problems: cases) + .training(cases * examplesPerCase, by: settings.plan)
    }

    /// Fine-tunes the policy on the seed judgements, and on any further examples for the same cases.
    func teach(in workshop: Workshop, adding further: ([JudgingCase]) throws -> [TrainingExample] = { _ in [] }) async throws {
        _ = try workshop.judging
        let problems = try await workshop.problems(settings.cases).distinct
        let (sampled, unsolved) = try await sampled(for: problems, in: workshop)
        let written = try unsolved.compactMap { try JudgingCase($0)?.seedExample(for: workshop.policy) }
        let count = sampled.count + written.count
        await workshop.record("seeds/kept", Double(count))
        if count > 0 { await workshop.record("seeds/sampled", Double(sampled.count) / Double(count)) }
        let examples = sampled + written + (try further(problems.compactMap(JudgingCase.init)))
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// The judgements that a model got right, and the cases that are left to the verifier.
    private func sampled(for problems: [Problem], in workshop: Workshop) async throws -> (right: [TrainingExample], unsolved: [Problem]) {
        let options = workshop.sampling(temperature: 1)
        func isRight(_ episode: Episode) -> Bool { episode.verdict.isCorrect && episode.isComplete }
        switch settings.source {
        case .verifier: return ([], problems)
        case .teacher:
            let groups_P = try await workshop.teacherAnswers(to: problems, samplesPerProblem: settings.samples, options: options)
            return (groups_P.compactMap(\.first).map { TrainingExample($0) }, [])
        case .own:
            let groups_P = try await workshop.rollouts(on: problems, samplesPerProblem: settings.samples, options: options)
                .filter { !dropsEasyCases || !$0.allSatisfy(isRight) }
            let unsolved = groups_P.filter { !$0.contains(where: isRight) }.map { $0[0].problem }
            let hinted = hints ? try await hinted(unsolved, options: options, in: workshop) : []
            let solved = Set(hinted.map(\.question.id))
            return (
                groups_P.compactMap { $0.first(where: isRight) }.map { TrainingExample($0) } + hinted,
                unsolved.filter { !solved.contains($0.id) }
            )
        }
    }

    /// The right judgements that the model writes after a hint, each as the answer to the prompt without the hint.
    private func hinted(_ problems: [Problem], options: SamplingOptions, in workshop: Workshop) async throws -> [TrainingExample] {
        let policy = workshop.policy, cases = problems.compactMap(JudgingCase.init)
        let replies = try await workshop.replies(
            to: cases.map { try (policy.prompt(for: $0.problem.prompt + $0.hint), 1) }, options: options, key: workshop.seed("hints"))
        return try zip(cases, replies).compactMap { asked, replies in
            guard let reply = replies.first, asked.verdict(on: policy.decode(reply.tokens)).isCorrect else { return nil }
            let question = asked.problem.question
            return TrainingExample(
                question: question, sequence: TrainingSequence(context: try policy.prompt(asking: question), targets: reply.tokens))
        }
    }
}

extension KnownResponse {
    /// The verifier's message in one line, or a word for its verdict if it gave none.
    var fault: String {
        let message = feedback.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return isCorrect ? "no fault" : message.isEmpty ? "a fault" : message
    }
}

extension JudgingCase {
    /// The right reply after the verifier's message on each response, which loses words at its end until the reasons fit.
    ///
    /// - Parameter length: The number of tokens of a text.
    func reasonedReply(length: (String) throws -> Int) rethrows -> String {
        var words_R = responses.map { $0.fault.split(separator: " ").prefix(question.reasonTokens) }
        while !words_R.contains(where: \.isEmpty) {
            let labels = responses.count == 1 ? [""] : ["A: ", "B: "]
            let reasons = zip(labels, words_R).map { $0 + $1.joined(separator: " ") }.joined(separator: "\n")
            if try length(reasons) <= question.reasonTokens { return question.reply(giving: truth, after: reasons) }
            words_R[words_R[0].count >= words_R[words_R.count - 1].count ? 0 : words_R.count - 1].removeLast()
        }
        return rightReply
    }

    /// The reasoned reply as an example; nil if rounding makes two scores equal, so that the reply is wrong.
    func seedExample(for policy: any Policy) throws -> TrainingExample? {
        let reply = try reasonedReply { try policy.encode($0).count }
        return verdict(on: reply).isCorrect ? try TrainingExample(answering: problem.question, with: reply, for: policy) : nil
    }

    /// The line that tells a judge the truth.
    fileprivate var hint: String {
        question.comparesTwo ? "Hint: \(truth[0] > truth[1] ? "A" : "B") is better.\n" : "Hint: the right judgement is \(rightReply).\n"
    }
}
