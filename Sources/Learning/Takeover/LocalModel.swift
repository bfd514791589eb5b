import Autodidact
import Composition
import Improvement
import Serving
import TaskLibrary
import Texts

/// A model with a certified threshold, in front of a fallback.
struct LocalModel: Sendable {
    /// The requests that belong to a job.
    struct Scope: Sendable, Codable {
        let job: Job.Header
        let instruction: String

        init(_ card: JobCard) {
            job = card.job
            instruction = card.instruction
        }

        /// A request without the job's constant text; nil if it is of another job.
        func question(in request: Inquiry) -> AskedConversation? { job.question(in: request, instruction: instruction) }
    }

    let model: SureModel
    /// The job of the result whose rows it has learned too, and in whose form it reads requests; nil if it has learned only calls.
    let origin: Scope?

    /// Opens an improvement, its run or its export.
    ///
    /// - Throws: `BadInput` if it has no certified threshold, or if its answers cannot be audited.
    init(named result: String, origin: Scope? = nil, host: ProgramHost) async throws {
        model = try await SureModel(named: result, host: host)
        self.origin = origin
        let job = model.card.job
        guard job.isComparable else {
            throw BadInput(
                "--fallback audits answers by comparing them with the API's, and verifier \(job.verifierName.shown) cannot "
                    + "compare two answers by itself; use the column 'sure' of 'autodidact apply'")
        }
    }

    /// A request as the model reads it; nil if it is of another job.
    func question(in request: Inquiry) -> AskedConversation? {
        // The origin has checked the response format, which the rounds that continue it do not record.
        let own: Inquiry? = if let origin { origin.question(in: request).map { Inquiry($0) } } else { request }
        return own.flatMap(Scope(model.card).question)
    }

    /// The response to each request; nil if it is not sure.
    func sureResponses(to requests: [Inquiry]) async throws -> [String?] {
        let questions = requests.map(question)
        var answers = try await model.answers(to: questions.compactMap(\.self)).makeIterator()
        return questions.map { $0 == nil ? nil : answers.next().flatMap { $0.isSure ? $0.response : nil } }
    }

    /// The model for a server that queues at most `waiting` questions.
    func served(as identifier: String, waiting: Int, host: ProgramHost) throws -> Cascade.Model {
        let job = model.card.job
        let verifier = try host.verifier(of: job.kind, database: nil)
        let answers = ServedPredictor(labels: [], waiting: waiting, limit: (origin?.job ?? job).columns.template?.limit) {
            try await model.answers(to: $0)
        }
        if job.isLog != true {
            host.environment.notify("note: the promise is about your own answers and not the fallback's, so no answer is audited")
        }
        if (origin?.job ?? job).admitsOtherInstructions {
            host.environment.notify(
                "warning: an earlier release made this model, so a request with an added instruction or another schema may count as "
                    + "sure; improve again on the log without --from, or with --learn roll back until no model is left")
        }
        return Cascade.Model(identifier: identifier, accuracy: model.accuracy, isAudited: job.isLog == true, answers: answers) {
            question(in: $0)
        } agrees: { response, reply, question in
            await job.agrees(response, with: reply, to: question, by: verifier)
        }
    }
}

extension Job.Header {
    /// Whether two answers can be compared without a database, tests or the user's own verifier.
    var isComparable: Bool { verifier == nil && !kind.traits.isExecuted && !kind.traits.isGraded && kind != .preferences }
}
