import Autodidact
import Randomness

/// A role that `Teacher` can teach, with the way in which its training examples are made from judged responses.
public enum TaughtRole: String, Sendable, Hashable, Codable, CaseIterable {
    /// Answering the bare question.
    case answer
    /// Answering again after a neutral request: a wrong attempt is corrected, a right one repeated.
    case revise
    /// Answering again after being told that the attempt is wrong.
    case retry
    /// Answering again after the verifier's description of the fault.
    case repair
    /// Saying whether a response is right: P(True).
    case judge
    /// The same after other responses to the question were shown.
    case judgeAmongOthers = "judge-among-others"
    /// Saying whether it can answer a question, before any response: P(IK).
    case predict
    /// Answering after similar questions with their answers.
    case readCases = "read-cases"

    var followsAttempt: Bool { self == .revise || self == .retry || self == .repair }

    var isAnswering: Bool { self == .answer || followsAttempt }

    /// Whether its examples show the model's own responses.
    var needsAttempts: Bool { self != .answer && self != .readCases }
}

extension TaughtRole {
    /// Pairs of right responses to a problem, one to the bare question and one in this role; empty if no response was right.
    func answers(from group: [Episode], as settings: Teacher.Settings, for policy: any Policy, key: SeedTree) throws -> [SpanSample] {
        let (right, wrong) = (group.filter(\.verdict.isCorrect), group.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect })
        guard let problem = right.first?.problem else { return [] }
        var generator = key(named: problem.id).generator
        return try (0..<settings.pairsPerProblem).flatMap { pair in
            let answer = right[generator.index(below: right.count)]
            let isKept = self == .revise && !pair.isMultiple(of: 2)
            let attempts = self == .answer ? [] : isKept ? [answer] : wrong
            guard !attempts.isEmpty else { return [SpanSample(answer), SpanSample(right[generator.index(below: right.count)])] }
            let shown = settings.attempts == 1 ? 1 : 1 + generator.index(below: settings.attempts)
            let context = try (0..<shown).flatMap { _ in
                let attempt = attempts[generator.index(below: attempts.count)]
                return try remarked(attempt, mayCut: settings.cutsAttempts, for: policy, using: &generator)
            }
            return [SpanSample(answer), SpanSample(answer, after: context)]
        }
    }

    /// The tokens of an attempt and of the remark on it, which is the one that solvers make.
    private func remarked(_ attempt: Episode, mayCut: Bool, for policy: any Policy, using generator: inout KeyedGenerator) throws
        -> [TokenID]
    {
        var (tokens, isClosed) = (attempt.turns[1].tokens, attempt.stopReason == .endOfText)
        if mayCut, tokens.count > 1, generator.index(below: 2) == 0 {
            (tokens, isClosed) = (Array(tokens.prefix(1 + generator.index(below: tokens.count - 1))), false)
        }
        let remark =
            self == .revise ? FeedbackPrompts.revision : FeedbackPrompts.correction(of: self == .repair ? attempt.verdict.feedback : "")
        return tokens + (try policy.followUp(to: remark, isClosed: isClosed))
    }
}

extension SpanSample {
    /// A response to learn, with the context between the question and it.
    fileprivate init(_ answer: Episode, after context: [TokenID] = []) {
        self.init(
            question: answer.problem.question, spans: [Span(answer.turns[0]), Span(.context, context), Span(answer.turns[1], as: .repair)])
    }
}

extension TaughtRole {
    /// The examples of a judging role that the responses to one problem give.
    func judgements(from group: [Episode], contrasts: Int, in workshop: Workshop) throws -> [TrainingExample] {
        if self == .predict {
            guard let first = group.first, let share = successRate(of: group.map(\.verdict)) else { return [] }
            return try probe(about: first, among: group)
                .trainingExamples(probability: share, about: first.problem.question, for: workshop.policy)
        }
        return try CriticExamples.contrasts(in: [group], perProblem: contrasts, key: workshop.seed("contrasts")).map { episode in
            try probe(about: episode, among: group)
                .trainingExample(episode.verdict.isCorrect ? 0 : 1, about: episode.problem.question, for: workshop.policy)
        }
    }

    /// The same examples, each preceded by the cases that a memory finds for it.
    static func reminded(_ examples: [TrainingExample], by cases: [TrainingExample], for policy: any Policy) throws -> [TrainingExample] {
        let memory = CaseMemory(cases.map { CaseMemory.Case(question: $0.question.prompt, answer: policy.decode($0.sequence.targets)) })
        return try examples.map { example in
            let context = try memory.prompt(
                for: example.question.prompt, by: policy, showing: 4, within: policy.contextLength / 2 - example.sequence.targets.count)
            return TrainingExample(
                question: example.question, sequence: TrainingSequence(context: context, targets: example.sequence.targets))
        }
    }
}

extension TaughtRole {
    /// How many other responses are shown beside the one that is judged (arXiv:2207.05221: several).
    private static let otherResponses = 3

    /// The question of a judging role about a response of a group; its first label is yes.
    func probe(about episode: Episode, among group: [Episode]) -> LabelProbe {
        let (question, response) = (episode.problem.question, episode.canonicalResponse)
        let lines = question.prompt.hasSuffix("\n") ? question.prompt : question.prompt + "\n"
        let labels = [FeedbackPrompts.yesNoAnswers.yes, FeedbackPrompts.yesNoAnswers.no]
        switch self {
        case .judge: return .isCorrect(response, to: question)
        case .judgeAmongOthers:
            var seen: Set = [response]
            let others = group.map(\.canonicalResponse).filter { seen.insert($0).inserted }.prefix(Self.otherResponses)
            let ideas = others.map { $0 + "\n" }.joined(separator: "or\n")
            return LabelProbe(
                prompt: FeedbackPrompts.yesNo(prompt: lines + "Ideas:\n\(ideas)Answer:\n", response: response), labels: labels)
        case .predict: return LabelProbe(prompt: lines + "Can you answer this? Answer yes or no.\n", labels: labels)
        case .answer, .revise, .retry, .repair, .readCases: preconditionFailure("the role '\(rawValue)' judges nothing")
        }
    }
}
