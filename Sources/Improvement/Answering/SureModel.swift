package import Autodidact
package import Composition
import RunStore
package import TaskLibrary
import Texts

/// The winner of an improvement with a certified threshold, which answers as `apply` does and says when it is sure.
package struct SureModel: Sendable {
    /// The predictor's name, or `language model`.
    package let name: String
    /// A name that keeps its meaning: an id in the store, or the absolute path of an export.
    package let exactName: String
    package let card: JobCard
    /// The name under which a server records its answers.
    package var identifier: String { FallbackMarks.localPrefix + Topic.digest([exactName, card.improvement ?? ""]).prefix(10) }
    /// The share of the sure answers that is certified to be right.
    package var accuracy: Double { rule.accuracy }
    private let rule: SureRule
    private let model: any Answering

    /// Opens an improvement, its run or its export.
    ///
    /// - Throws: `BadInput` if it has no certified threshold.
    package init(named result: String, host: ProgramHost) async throws {
        let source = try await AnswerSource(named: result, environment: host.environment)
        let stated = source.languageModel == nil ? source.card?.predictorSure : source.card?.sure
        guard let card = source.card, let rule = stated else {
            throw BadInput("--fallback: '\(result.shown)' has no threshold for sure answers; name the result of 'improve --sure 95%'")
        }
        guard rule.threshold != nil else {
            throw BadInput("--fallback: '\(result.shown)' is sure of no answer; its report says why, so improve it again")
        }
        if let warning = rule.warning { host.environment.notify(warning) }
        let answerer = try await Answerer(source, host: host)
        name = answerer.name
        exactName = source.exactName
        self.card = card
        self.rule = rule
        model = answerer.model
    }

    /// The rows of its job; none for an export.
    package func rows(in environment: RunEnvironment) throws -> [Job.Row] {
        guard !exactName.hasPrefix("/"), let improvement = card.improvement, let store = try environment.openStore() else { return [] }
        return try ImprovementFolder(named: improvement, in: store).rows()
    }

    /// The answer to each question; that to one which is novel or too long for the model is empty, and not sure.
    package func answers(to questions: [AskedConversation]) async throws -> [ModelAnswer] {
        try await model.answers(toPresent: questions.map { rule.admits($0) ? $0 : nil }, markedBy: rule).map { found in
            var answer = found ?? ModelAnswer(response: "")
            answer.response = card.job.restoringNulls(in: answer.response)
            return answer
        }
    }
}
