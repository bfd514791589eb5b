import Autodidact
import Randomness
import TaskLibrary

/// Teaches the policy to answer again after an attempt and a remark on it, from its own verified responses: the second attempts of studies.
///
/// Each pair of examples has a right response to the bare question, and one after an attempt. A remark that claims a mistake follows wrong
/// attempts; the neutral request follows wrong ones and right ones in turn, and the right ones are to be repeated.
struct TaughtRetry: Recipe {
    static let card = RecipeCard(
        slug: "taught-retry", name: "Taught retry", family: "Controls",
        paper: "Generating Sequences by Learning to Self-Correct (Welleck, Lu, West, Brahman, Shen, Khashabi, Choi)", arxiv: "2211.00053",
        summary: "fine-tune the policy on right responses after attempts", needs: [.training, .snapshots])

    /// The kind of remark that follows an attempt.
    enum Remark: String, Sendable, Hashable, Codable, CaseIterable {
        /// No remark: both examples answer the bare question, as a control with equally many examples.
        case none
        /// The neutral request to look again.
        case request
        /// That it is wrong.
        case refusal
        /// The verifier's description of the fault.
        case fault
    }

    struct Settings: RecipeSettings {
        @Setting("the remark after an attempt: none, request, refusal or fault") var remark = Remark.fault
        @Setting("whether every second attempt is cut off at a random place") var cutsAttempts = false
        @Setting("most attempts shown before an answer, each with its remark", 1...CountLimits.samples) var attempts = 1
        @Setting(.problems) var problems = 900
        @Setting(.group) var samplesPerProblem = 8
        @Setting("pairs of training examples for each solved problem", 1...CountLimits.samples) var pairsPerProblem = 2
        @Setting(.epochs) var epochs = 2
        @Setting(.constantLearningRate) var learningRate: Float = 5e-4

        func validateTogether() throws(SettingsError) {
            guard attempts > 1, remark == .none || remark == .request else { return }
            throw .conflict(
                key: "attempts", value: "\(attempts)", allowed: "1, as only what is called wrong is shown with others", other: "remark",
                otherValue: remark.rawValue)
        }
    }

    let settings: Settings

    init(settings: Settings) { self.settings = settings }

    var budget: GenerationBudget {
        .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + .training(2 * settings.problems * settings.pairsPerProblem, by: plan)
    }

    private var plan: TrainingPlan {
        .forTeaching(epochs: settings.epochs, learningRate: settings.learningRate)
    }

    func improve(in workshop: Workshop) async throws {
        let groups_P = try await workshop.rollouts(
            on: try await workshop.problems(settings.problems), samplesPerProblem: settings.samplesPerProblem,
            options: workshop.sampling(temperature: 1))
        let samples = try groups_P.flatMap { try examples(from: $0, for: workshop.policy, key: workshop.seed("retry")) }
        try await workshop.train(on: samples.map { TrainingExample($0) }, objective: SupervisedFineTuning(), plan: plan)
    }

    /// The training examples of a problem; empty if no attempt was right.
    func examples(from group: [Episode], for policy: any Policy, key: SeedTree) throws -> [SpanSample] {
        let (right, wrong) = (group.filter(\.verdict.isCorrect), group.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect })
        guard let problem = right.first?.problem else { return [] }
        var generator = key(named: problem.id).generator
        return try (0..<settings.pairsPerProblem).flatMap { pair in
            let answer = right[generator.index(below: right.count)]
            let isKept = settings.remark == .request && !pair.isMultiple(of: 2)
            let attempts = settings.remark == .none ? [] : isKept ? [answer] : wrong
            guard !attempts.isEmpty else {
                return [SpanSample(answer), SpanSample(right[generator.index(below: right.count)])]
            }
            let shown = settings.attempts == 1 ? 1 : 1 + generator.index(below: settings.attempts)
            let context = try (0..<shown).flatMap { _ in
                try remarked(attempts[generator.index(below: attempts.count)], for: policy, using: &generator)
            }
            return [SpanSample(answer), SpanSample(answer, after: context)]
        }
    }

    /// The tokens of an attempt and the remark on it.
    private func remarked(_ attempt: Episode, for policy: any Policy, using generator: inout KeyedGenerator) throws -> [TokenID] {
        var tokens = attempt.turns[1].tokens
        var isClosed = attempt.stopReason == .endOfText
        if settings.cutsAttempts, tokens.count > 1, generator.index(below: 2) == 0 {
            (tokens, isClosed) = (Array(tokens.prefix(1 + generator.index(below: tokens.count - 1))), false)
        }
        return tokens + (try policy.followUp(to: settings.remark.text(on: attempt), isClosed: isClosed))
    }
}

extension TrainingPlan {
    /// The plan by which studies fine-tune the policy on its own responses.
    static func forTeaching(epochs: Int, learningRate: Float) -> TrainingPlan {
        TrainingPlan(epochs: epochs, sequencesPerStep: 64, warmUpSteps: 3, optimizer: OptimizerParameters(learningRate: learningRate))
    }
}

extension TaughtRetry.Remark {
    /// The text that the policy reads after an attempt; solvers use the same.
    fileprivate func text(on attempt: Episode) -> String {
        switch self {
        case .none, .request: FeedbackPrompts.revision
        case .refusal: FeedbackPrompts.correction(of: "")
        case .fault: FeedbackPrompts.correction(of: attempt.verdict.feedback)
        }
    }
}

extension SpanSample {
    /// A response to learn, with the context between the question and it.
    fileprivate init(_ answer: Episode, after context: [TokenID] = []) {
        self.init(
            question: answer.problem.question, spans: [Span(answer.turns[0]), Span(.context, context), Span(answer.turns[1], as: .repair)])
    }
}

extension StudyBench {
    /// A way of answering on sealed problems, beside plain samples at equal tokens: the same problems for every arm and seed, with other
    /// draws for each seed.
    ///
    /// - Parameter samples: The budget of a question, in responses of the greatest length.
    func measure(
        _ solver: any Solver, samples: Int, on family: any TaskFamily, levels: [Int], problems count: Int
    ) async throws -> SolverMeasurement {
        let settings = EvaluationSettings(problems: count, sealedProblems: count)
        let evaluator = Evaluator(
            family: family, levels: levels, settings: settings, draw: draw, meter: meter, events: { [events] in events(.loop($0)) })
        let problems = try problems(count, of: family, levels: levels)
        let measurement = try await evaluator.measure(solver, samples: samples, by: policy, on: problems, stream: "seed \(seed)")
        self.count(evaluated: Int((measurement.solver.tokens + measurement.vote.tokens) * Double(count)))
        return measurement
    }
}

extension StudyArm {
    /// A model that was taught to answer countdown again, and then answers in a way that may ask the rules of the game.
    ///
    /// - Parameters:
    ///   - samples: The budget of a question, in responses of the greatest length.
    ///   - figures: The study's own measurements, in addition to the common ones.
    static func retrying(
        _ name: String, _ summary: String, taught teaching: TaughtRetry.Settings, samples: Int, problems count: Int,
        by solver: @escaping @Sendable (_ rules: ResponseCheck<FromQuestion>) -> any Solver,
        figures: @escaping @Sendable (SolverMeasurement) -> Measurements
    ) throws -> StudyArm {
        try teaching.validate()
        let settings = text(of: teaching, in: TaughtRetry.self).merging(["problems": "\(count)", "budget": "\(samples)"]) { $1 }
        return StudyArm(name, summary, settings: settings) { bench in
            let (family, levels) = (CountdownFamily(), [1, 2])
            try await bench.train(TaughtRetry(settings: teaching), on: family, levels: levels, generations: 1)
            guard let rules = family.questionCheck else { preconditionFailure("countdown shows its rules") }
            let found = try await bench.measure(solver(rules), samples: samples, on: family, levels: levels, problems: count)
            var measurements = figures(found)
            measurements["solved in 500 tokens"] = found.share { $0.tokens <= 500 }
            measurements["solved"] = found.solver.meanShare
            measurements.rest(onProblems: count)
            return measurements
        }
    }
}

extension Solution {
    /// How many responses were written.
    var attempts: Int { trace.count { if case .drafted = $0 { true } else { false } } }
}

extension SolverMeasurement {
    /// The share of problems that were solved in a way that can be seen in the solution; a search ends with the first that is right.
    func share(_ isCounted: (Solution) -> Bool) -> Double {
        Double(zip(solutions, solver.share_P).count { $1 == 1 && isCounted($0) }) / Double(max(1, solutions.count))
    }
}
