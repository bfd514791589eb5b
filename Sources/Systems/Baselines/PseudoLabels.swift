public import Autodidact
import Foundation
import Randomness
import TaskLibrary

/// Self-training on rows without an answer: the policy labels them, and learns its most confident labels beside the given answers.
///
/// If the task has a fixed set of labels, a linear classifier on words is trained on the given answers as a second view, and a label's
/// confidence is the product of both probabilities. The two err differently, so the policy learns more than it knew (co-training).
/// Otherwise the label is the majority of the policy's responses, and its confidence is the majority's share.
public struct PseudoLabels: Recipe {
    public static let card = RecipeCard(
        slug: "pseudo-labels", name: "Pseudo-labels", family: "Baselines",
        paper: "Revisiting Self-Training for Neural Sequence Generation (He et al.)", arxiv: "1909.13788",
        summary: "label rows that have no answer, and learn the confident labels beside the given answers",
        needs: [.training, .snapshots], feedback: .labels)

    public static let departures = [
        "Rows are labelled batch by batch by the policy as it then is, and only confident labels are kept; the paper labels all at once.",
        "No noise is added. With a fixed set of labels, a linear classifier on words is a second view in its place.",
        "If the task has no rows without an answer, training problems stand in for them, with their answers hidden.",
    ]

    public static let metrics = [
        MetricCard(
            "labels/kept", "0…1", "share of the labelled rows whose label was confident enough to learn",
            healthy: "near `recipe.keptShare`",
            remedy: "far below it, the responses to a row disagree: teach more given answers first")
    ]

    public struct Settings: AnnealedSettings {
        @Setting(.steps) public var steps = 40
        @Setting(.problemsPerStep) public var problemsPerStep = 96
        @Setting("responses to each row, the greedy one among them", 2...CountLimits.samples) public var samplesPerProblem = 4
        @Setting("share of the rows of each label that is kept, the most confident first", 0.01...1) public var keptShare = 0.6
        @Setting(.replayedPerStep) public var replayedPerStep = 16
        @Setting(.sequencesPerStep) public var sequencesPerStep = 8
        @Setting(.learningRate) public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 1
        @Setting(.decaySteps) public var decaySteps = 0
        @Setting(.stopAfter) public var stopAfter = 0

        public init() {}

        public static var run: RunSettings { RunSettings(safety: .withoutCollapseAlarms) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { settings.replayedPerStep > 0 ? [.answers] : [] }

    public func remedy(without need: TaskNeed) -> String? { "set recipe.replayedPerStep=0" }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        waiving(.answers, by: "recipe.replayedPerStep", "0", on: family, levels: levels)
    }

    public var budget: GenerationBudget {
        let rows = settings.mostSteps * settings.problemsPerStep
        return GenerationBudget(problems: rows + Workshop.mostReplayed, continuations: rows * settings.samplesPerProblem)
            + settings.training(sequencesPerBatch: settings.problemsPerStep + settings.replayedPerStep)
    }

    /// A row with the response that becomes its label.
    private struct Label {
        let example: TrainingExample
        let confidence: Double
        /// The labels among which confidences are ranked, so that hard classes get their share too.
        let group: String
    }

    public func improve(in workshop: Workshop) async throws {
        var given = try await workshop.replayedProblems(if: settings.replayedPerStep > 0)
        var unlabelled = await workshop.unlabelledProblems()
        let secondView = try await SecondView(in: workshop)
        var confidences: [String: [Double]] = [:]
        try await workshop.fineTune(by: settings.plan) { step in
            let questions = try await workshop.questions(unlabelled.next(settings.problemsPerStep), orElse: settings.problemsPerStep)
            let groups = try await workshop.unjudgedResponses(
                to: questions, count: settings.samplesPerProblem, key: workshop.seed("label", step))
            let labels = try zip(questions, groups).compactMap { try label(of: $0, among: $1, secondView: secondView, in: workshop) }
            for label in labels { confidences[label.group, default: []].append(label.confidence) }
            let kept = labels.filter { label in
                let all = confidences[label.group, default: []]
                return Double(all.count { $0 > label.confidence }) < settings.keptShare * Double(all.count)
            }
            await workshop.record("labels/kept", Double(kept.count) / Double(questions.count))
            let replayed = try await workshop.givenAnswers(to: given.next(settings.replayedPerStep))
            return (kept.map(\.example) + replayed).shuffled(by: workshop.seed("batch", step))
        }
    }

    private func label(of question: Question, among completions: [Completion], secondView: SecondView?, in workshop: Workshop) throws
        -> Label?
    {
        let policy = workshop.policy, ended = completions.filter { $0.stopReason != .length }
        let answers = ended.map { workshop.answer(in: policy.response(in: $0.tokens, to: question), to: question) }
        let second = secondView?.probabilities(of: question)
        let confidences = zip(ended, answers).map { completion, answer -> Double in
            let own = exp(completion.logprobs.sum)
            if let second { return own * second[policy.decode(completion.tokens), default: 0] }
            let votes = answers.count { $0 != nil && $0 == answer }
            // The probability only breaks ties between equal votes.
            return 2 * votes > completions.count ? Double(votes) + own / 2 : 0
        }
        guard let best = confidences.indices.max(by: { confidences[$0] < confidences[$1] }), confidences[best] > 0 else { return nil }
        let turns = [Turn.environment(try policy.prompt(asking: question)), .policy(ended[best])]
        return Label(
            example: TrainingExample(SpanSample(question: question, spans: turns.map { Span($0) })), confidence: confidences[best],
            group: second == nil ? "" : answers[best] ?? "")
    }
}

extension Workshop {
    /// The questions of problems without an answer; if there are none, those of `count` training problems.
    func questions(_ unlabelled: [Problem], orElse count: Int) throws -> [Question] {
        try (unlabelled.isEmpty ? problems(count) : unlabelled).map(\.question)
    }
}

/// A linear classifier on words, trained on a task's given labels.
private struct SecondView {
    private let labels: [String]
    private let classifier: WordClassifier

    /// Nil if the task has no fixed set of labels.
    init?(in workshop: Workshop) async throws {
        guard case .labels(let labels) = workshop.responseSpace else { return nil }
        let places = Dictionary(zip(labels, 0...)) { first, _ in first }
        let rows = await workshop.givenResponses(Workshop.mostReplayed).compactMap { row in places[row.response].map { (row.prompt, $0) } }
        if rows.isEmpty { return nil }
        (self.labels, classifier) = (labels, WordClassifier(texts: rows.map(\.0), classes: rows.map(\.1), classCount: labels.count))
    }

    func probabilities(of question: Question) -> [String: Double] {
        Dictionary(zip(labels, classifier.probabilities(of: question.prompt))) { first, _ in first }
    }
}
