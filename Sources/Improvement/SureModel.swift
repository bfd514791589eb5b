package import Autodidact
package import Composition
import Predictors
import Remote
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
    private let answering: @Sendable ([AskedConversation?]) async throws -> [RowAnswer?]

    /// Opens an improvement, its run or its export.
    ///
    /// - Throws: `BadInput` if it has no certified threshold.
    package init(named result: String, host: ProgramHost) async throws {
        let environment = host.environment
        func certified(_ rule: SureRule?) throws(BadInput) -> SureRule {
            guard let rule else {
                throw BadInput("--fallback: '\(result.shown)' has no threshold for sure answers; name the result of 'improve --sure 95%'")
            }
            guard rule.threshold != nil else {
                throw BadInput("--fallback: '\(result.shown)' is sure of no answer; its report says why, so improve it again")
            }
            if let warning = rule.warning { environment.notify(warning) }
            return rule
        }
        if let winner = try environment.winner(named: result, prefersRuns: true) {
            rule = try certified(winner.card.predictorSure)
            let predictor = try winner.predictor(cores: environment.cores)
            name = predictor.name
            exactName = winner.name
            card = winner.card
            answering = { try await predictor.rowAnswers(to: $0) }
        } else {
            let source = try await AnswerSource(named: result, environment: environment)
            rule = try certified(source.card?.sure)
            guard let card = source.card else { preconditionFailure("a rule comes from a card") }
            let policy = try await MeasuredPolicy(source.model, ResolvedModel.Options(), settings: BackendSettings(), host: host).policy
            let answerer = try await Answerer(source, policy: policy, solver: nil, scoresLabels: false, host: host)
            name = "language model"
            exactName = source.model.result?.name ?? result
            self.card = card
            answering = { try await answerer.answers(to: $0) }
        }
    }

    /// The rows of its job; none for an export.
    package func rows(in environment: RunEnvironment) throws -> [Job.Row] {
        guard !exactName.hasPrefix("/"), let improvement = card.improvement, let store = try environment.openStore() else { return [] }
        return try ImprovementFolder(named: improvement, in: store).rows()
    }

    /// The answer to each question; that to one which is novel or too long for the model is empty, and not sure.
    package func answers(to questions: [AskedConversation]) async throws -> [(response: String, confidence: Double?, isSure: Bool)] {
        zip(questions, try await answering(questions.map { rule.admits($0) ? $0 : nil })).map { question, answer in
            let isSure = answer.map { rule.isSure(of: $0, to: question) } ?? false
            return (card.job.restoringNulls(in: answer?.response ?? ""), answer?.confidence, isSure)
        }
    }
}
