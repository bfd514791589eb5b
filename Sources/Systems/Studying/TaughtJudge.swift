public import Autodidact
import Randomness

/// Teaches the policy itself to predict whether it is right, from verified responses to training problems: the judges of studies.
struct TaughtJudge: Recipe {
    static let card = RecipeCard(
        slug: "taught-judge", name: "Taught judge", family: "Controls",
        paper: "Language Models (Mostly) Know What They Know (Kadavath et al.)", arxiv: "2207.05221",
        summary: "fine-tune the policy on whether its responses are right", needs: [.logprobs, .training, .snapshots], judges: [.itself])

    /// The subject that it learns to judge.
    enum Subject: String, Sendable, Hashable, Codable, CaseIterable {
        /// A response: P(True).
        case response
        /// A response, after others to the same question were shown.
        case responseAmongOthers = "response-among-others"
        /// A question, before any response: P(IK), "I know".
        case question
    }

    struct Settings: RecipeSettings {
        @Setting("what it learns to judge: response, response-among-others or question") var subject = Subject.response
        @Setting("problems whose verified responses teach it", 1...CountLimits.items) var problems = 1024
        @Setting("responses to each of them", 1...CountLimits.samples) var samplesPerProblem = 12
        @Setting("right and as many wrong responses of each that teach; all teach to judge a question", 1...CountLimits.samples)
        var contrasts = 4
        @Setting(.epochs) var epochs = 8
        @Setting(.constantLearningRate) var learningRate: Float = 1e-3
    }

    let settings: Settings

    init(settings: Settings) { self.settings = settings }

    /// The settings that studies use to teach on this many problems.
    ///
    /// A question takes fewer passes to learn than a response; a response among others takes as many tokens in fewer passes.
    init(of subject: Subject, problems: Int, _ scale: StudyScale) {
        var settings = Settings()
        (settings.subject, settings.problems) = (subject, scale.pick(problems, quick: 16))
        settings.epochs = scale.pick(subject == .response ? 8 : 3, quick: 1)
        self.settings = settings
    }

    var budget: GenerationBudget {
        let examples = settings.subject == .question ? 2 : 2 * min(settings.contrasts, settings.samplesPerProblem / 2)
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + .training(settings.problems * examples, by: plan)
    }

    private var plan: TrainingPlan {
        TrainingPlan(epochs: settings.epochs, sequencesPerStep: 64, optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    func improve(in workshop: Workshop) async throws {
        let groups_P = try await workshop.rollouts(
            on: try await workshop.problems(settings.problems), samplesPerProblem: settings.samplesPerProblem,
            options: workshop.sampling(temperature: 1))
        try await workshop.train(
            on: try groups_P.flatMap { try examples(from: $0, in: workshop) }, objective: SupervisedFineTuning(), plan: plan)
    }

    /// Corrects a probability that was learned on balanced classes for another share of right responses, by Bayes' rule.
    static func probability(_ said: Double, whereShare share: Double) -> Double {
        let (right, wrong) = (said * share, (1 - said) * (1 - share))
        return right + wrong == 0 ? said : right / (right + wrong)
    }

    /// The training examples made from the responses to one problem.
    func examples(from group: [Episode], in workshop: Workshop) throws -> [TrainingExample] {
        if settings.subject == .question {
            guard let first = group.first, let share = successRate(of: group.map(\.verdict)) else { return [] }
            return try settings.subject.probe(about: first, among: group)
                .trainingExamples(probability: share, about: first.problem.question, for: workshop.policy)
        }
        let taught = CriticExamples.contrasts(in: [group], perProblem: settings.contrasts, key: workshop.seed("contrasts"))
        return try taught.map { episode in
            try settings.subject.probe(about: episode, among: group)
                .trainingExample(episode.verdict.isCorrect ? 0 : 1, about: episode.problem.question, for: workshop.policy)
        }
    }
}

extension TaughtJudge.Subject {
    /// How many other responses are shown beside the one that is judged (paper: several).
    private static let companions = 3

    /// The question about a response of a group, whose first label is yes.
    func probe(about episode: Episode, among group: [Episode]) -> LabelProbe {
        let (question, response) = (episode.problem.question, episode.canonicalResponse)
        switch self {
        case .response: return .isCorrect(response, to: question)
        case .responseAmongOthers:
            var seen: Set = [response]
            let others = group.map(\.canonicalResponse).filter { seen.insert($0).inserted }.prefix(Self.companions)
            let ideas = others.map { $0 + "\n" }.joined(separator: "or\n")
            return LabelProbe(
                prompt: FeedbackPrompts.yesNo(prompt: question.lines + "Ideas:\n\(ideas)Answer:\n", response: response), labels: labels)
        case .question: return LabelProbe(prompt: question.lines + "Can you answer this? Answer yes or no.\n", labels: labels)
        }
    }

    private var labels: [String] { [FeedbackPrompts.yesNoAnswers.yes, FeedbackPrompts.yesNoAnswers.no] }
}

extension Question {
    /// The prompt as whole lines.
    fileprivate var lines: String { prompt.hasSuffix("\n") ? prompt : prompt + "\n" }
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
