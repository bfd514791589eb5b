package import Autodidact
import Texts

extension JobColumns {
    /// A log's request as a model reads it that has learned a log; nil if it is of another job, or no whole conversation.
    func question(in call: LogRecord) -> AskedConversation? {
        (try? LoggedCall.conversation(in: call)).flatMap { question(inLogged: $0, format: call.format) }
    }

    /// A request as a model reads it that has learned a log; nil if it lacks the log's template.
    fileprivate func question(inLogged request: AskedConversation, format: RequestedFormat) -> AskedConversation? {
        guard var question = template?.filling(of: request, format: format) else { return nil }
        // The model has the shared system message as its instruction.
        if question.turns[0].speaker == .system && question.turns[0].text.withoutOuterSpace == system { question.turns.removeFirst() }
        return question
    }
}

// A job in front of the model whose answers it has learned.
extension Job.Header {
    /// A client's request as the model has learned to read it; nil if it is a request of another job.
    ///
    /// - Parameter instruction: The model's whole system message, which begins with the user's own.
    package func question(in inquiry: Inquiry, instruction: String) -> AskedConversation? {
        let request = inquiry.conversation
        if request.hasImages != hasImages { return nil }
        if columns.template != nil { return columns.question(inLogged: request, format: RequestedFormat(schema: inquiry.format)) }
        let system = request.turns.filter { $0.speaker == .system }.map(\.text.withoutOuterSpace).joined(separator: "\n\n")
        guard system.isEmpty || (instruction + "\n\n").hasPrefix(system + "\n\n"), request.tools == nil || kind == .toolCalls else {
            return nil
        }
        var question = request
        question.turns = request.dialogueTurns
        return question
    }

    /// Whether an earlier release has learned this job from a log, and takes requests with another instruction or schema for its own.
    package var admitsOtherInstructions: Bool {
        columns.template?.admitsOtherInstructions(answersInJSON: kind == .objects || ModelAnswers(labels).areObjects) == true
    }

    /// Whether another model's reply is right if a response is the given answer; false if that response is no answer of this job.
    package func agrees(_ response: String, with reply: String, to question: AskedConversation, by verifier: any RowVerifier) async -> Bool
    {
        if ModelAnswers.value(of: response.withoutOuterSpace) == ModelAnswers.value(of: reply.withoutOuterSpace) { return true }
        var plain = self
        plain.columns = JobColumns(prompt: ["prompt"])
        plain.columns.answer = "answer"
        let members: [String: JSONNode] = ["prompt": .string(question.transcript), "answer": .string(response)]
        let reader = JobRowReader(header: plain, verifier: verifier, hasDatabase: false)
        let fields = JobFields(members)
        guard let file = try? RowFile(Array(JSONNode.object(members).text.utf8), named: name),
            let row = try? reader.row(file.rows[0], fields, as: reader.reading(of: file, first: [fields])), row.reference != nil
        else { return false }
        let job = Job(header: plain, rows: [row])
        return await JobTask(job, verifier: verifier).verifier.verdict(on: reply, for: job.problem(of: row)).isCorrect
    }
}
