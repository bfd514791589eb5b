package import Autodidact
import Foundation
import Randomness
package import TaskLibrary
import Texts

/// A language model, ready to answer questions as its evaluation did.
package struct TextAnswerer: Answering {
    /// The responses that the model was held to.
    package var space: ResponseSpace
    /// The most tokens of a response, with the one that ends it.
    package var maximumTokens: Int
    /// The line break with which the prompts of the run ended, if any.
    package var promptEnding: String
    package var calibration: Calibration?
    /// The labels whose probabilities are computed too.
    package var scoredLabels: [String] = []
    /// The solver with its task; nil for the most probable response.
    package var solving: (plan: SolvingPlan, family: (any TaskFamily)?)?
    /// Whether the model writes an arithmetic expression, whose value is the response.
    package let writesExpressions: Bool
    private let policy: any Policy
    private let shape: ResponseShape?
    private let isFlat: Bool

    /// A model that answers as its card says; the card is nil if it has learned no file.
    ///
    /// - Parameter isFlat: Whether the model got each row as one user's message, as in releases before conversations.
    package init(_ policy: any Policy, card: JobCard?, kind: JobKind, isFlat: Bool) throws {
        self.policy = policy
        self.isFlat = isFlat
        shape = card?.job.shape
        space = card?.job.responseSpace ?? .open
        maximumTokens = (card?.maximumTokens ?? min(JSONLTask.defaultMaximumTokens, policy.contextLength / 2)) + 1
        calibration = card?.calibration
        writesExpressions = kind == .calculations
        let endsLines = try isFlat && space != .ranking && policy.hasPlainPrompts()
        promptEnding = card?.promptEnding ?? (endsLines ? "\n" : "")
    }

    /// Whether responses are free text, which the token limit can cut; a model that learned preferences writes freely too.
    package var writesFreely: Bool { space == .open || space == .ranking }

    /// Whether the answers have a form that a response may lack.
    package var hasForm: Bool { shape != nil || writesExpressions }

    package func answers(to conversations: [AskedConversation]) async throws -> [ModelAnswer?] {
        let all = conversations.map(question)
        let prompts: [[TokenID]] = try all.map { try policy.prompt(asking: $0) }
        let fitting = all.indices.filter { prompts[$0].count + maximumTokens <= policy.contextLength }
        let questions = fitting.map { all[$0] }
        var found = try await answers(to: questions, prompts: fitting.map { prompts[$0] })
        if !scoredLabels.isEmpty {
            let scored = try await policy.probabilities(ofLabels: scoredLabels, for: questions)
            for (index, probabilities) in scored.enumerated() { found[index]?.probabilities = probabilities }
        }
        let byPlace = Dictionary(uniqueKeysWithValues: zip(fitting, found))
        return all.indices.map { byPlace[$0] ?? nil }
    }

    /// A conversation in the form in which the model has learned its rows.
    private func question(_ conversation: AskedConversation) -> Question {
        var asked = isFlat ? AskedConversation([ConversationTurn(.user, conversation.transcript)]) : conversation
        let last = asked.turns.count - 1
        if !asked.turns[last].text.hasSuffix("\n") { asked.turns[last].text += promptEnding }
        return asked.unlessPlain.map(Question.init(asking:)) ?? Question(asking: asked.turns[0].text)
    }

    private func answers(to questions: [Question], prompts: [[TokenID]]) async throws -> [ModelAnswer?] {
        let options = SamplingOptions.greedy(maximumTokens: maximumTokens)
        let key = SeedTree(root: 0)
        let decoding = Decoding(writesFreely ? .open : space, shape: shape)
        guard let (plan, family) = solving else {
            let requests = prompts.map { SamplingRequest(prompt: $0, count: 1, key: key) }
            return zip(questions, try await decoding.completions(of: requests, asking: [], options: options, by: policy)).map {
                answer(policy.response(in: $1[0].tokens, to: $0), of: $1[0], logprob: $1[0].logprobs.sum)
            }
        }
        var means = plan.means(policy, options: options, key: key) { response, question in
            guard let family else { return JudgedResponse.said(in: response) }
            return family.answer(in: response, to: question)
        }
        means.decoding = decoding
        return try await plan.solver.solutions(to: questions, with: means).map { solution in
            let logprob: Double? = solution.confidence.map { log($0) }
            return answer(solution.response, of: solution.completion, logprob: logprob)
        }
    }

    /// The answer that a response gives; nil if the completion is missing.
    private func answer(_ response: String, of completion: Completion, logprob: Double?) -> ModelAnswer? {
        guard completion.missing == nil else { return nil }
        let text = response.withoutOuterSpace
        var answer = ModelAnswer(response: text, isTruncated: completion.stopReason == .length)
        if let logprob {
            answer.probability = exp(logprob)
            let tokens = solving == nil ? completion.tokens.count : 1
            answer.confidence = calibration?.confidence(ofLogprob: logprob, tokens: tokens, isTruncated: answer.isTruncated)
        }
        if writesExpressions {
            let value = answer.isTruncated ? nil : CalculationVerifier.response(for: text)
            answer.expression = text
            answer.response = value ?? ""
            answer.isMalformed = value == nil
        } else if let shape {
            answer.response = answer.isTruncated ? shape.closing(text) : text
            answer.isMalformed = !shape.admits(answer.response)
        }
        return answer
    }
}

extension Policy {
    /// Whether a prompt ends with the user's own text, so that a response would run into it.
    package func hasPlainPrompts() throws -> Bool { try prompt(for: "1").last == encode("1").last }

    /// The probabilities of the labels for each question; nil if its prompt leaves no room for the longest label.
    package func probabilities(ofLabels labels: [String], for questions: [Question]) async throws -> [[Double]?] {
        let questionsAtOnce = 128
        let prompts: [[TokenID]] = try questions.map { try prompt(asking: $0) }
        let lengths: [Int] = try labels.map { try turn(saying: $0).count }
        let room = contextLength - (lengths.max() ?? 0)
        let fitting: [Int] = prompts.indices.filter { prompts[$0].count <= room }
        var found = [[Double]?](repeating: nil, count: prompts.count)
        for start in stride(from: 0, to: fitting.count, by: questionsAtOnce) {
            try Task.checkCancellation()
            let block = Array(fitting[start...].prefix(questionsAtOnce))
            let scored = try await Decoding.probabilities(of: labels, after: block.map { prompts[$0] }, by: self)
            for (index, probabilities) in zip(block, scored) { found[index] = probabilities }
        }
        return found
    }
}
