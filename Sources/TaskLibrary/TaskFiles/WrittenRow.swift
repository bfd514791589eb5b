import Autodidact
import Texts

/// A row as input to a verifier: all its fields, with its prompt and choices already found.
public struct WrittenRow: Sendable {
    let members: [String: JSONNode]
    let reading: RowReading
    /// The conversation's transcript.
    private(set) var prompt: String
    let conversation: RowConversation
    let choices: ChoiceList?
    /// The assistant's turn that ends the row's messages, with the field that they are in.
    private let reply: (field: String, text: String)?

    var fields: RowFields { reading.fields }

    init(_ members: [String: JSONNode], as reading: RowReading) throws(TaskFileFault) {
        (self.members, self.reading) = (members, reading)
        let (field, value) = try TaskRow.prompt(in: members, fields: reading.fields)
        conversation = try RowConversation(
            value, field: field, in: members, readsSystem: reading.fields.prompt == nil, isFlat: reading.fields.isFlat == true)
        (prompt, reply) = (conversation.asked.transcript, conversation.reply.map { (field: field, text: $0) })
        choices = try TaskRow.choices(in: members, fields: reading.fields, verifier: reading.verifier)
    }

    /// The conversation in which the model gets the text that a verifier made of the prompt; nil if that is one user's message.
    ///
    /// - Parameter show: Makes the same text of a row whose prompt is the user's last message alone.
    func conversation(showing text: String, _ show: (WrittenRow) throws(TaskFileFault) -> String) throws(TaskFileFault)
        -> AskedConversation?
    {
        guard let asked = conversation.asked.unlessPlain else { return nil }
        if text == prompt { return asked }
        var (row, shown) = (self, conversation)
        row.prompt = conversation.question
        shown.question = try show(row)
        return shown.asked
    }

    /// The row's answer as a response in the tagged form, if it calls tools and rules judge it; nil otherwise.
    func calls() throws(TaskFileFault) -> String? {
        let offersTools = conversation.asked.tools != nil
        guard fields.isFlat != true, reading.verifier.card.judge == .rules, offersTools || reply != nil else { return nil }
        return try answer().flatMap { ToolCall.response(stated: $0.value, offersTools: offersTools) }
    }

    /// The answer's field and its value; nil if there is none.
    func answer() throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        try TaskRow.answer(in: members, fields: fields, reply: reply)
    }

    /// The reference: from the field that the user named, else the verifier's own field, else the usual answer fields.
    func reference(named own: String) throws(TaskFileFault) -> (field: String, value: JSONNode) {
        if let field = fields.answer { return (field, try TaskRow.value(at: field, in: members, option: "--answer-field")) }
        if let stated = try StatedAnswer.itself(in: members, named: [own]) { return stated }
        throw .missing(field: own, option: "--answer-field", known: members.keys.sorted())
    }

    /// The row's correct response; nil if it states none.
    ///
    /// - Parameter isValue: Whether a JSON object or list also counts as a response.
    func solution(isValue: Bool = false) throws(TaskFileFault) -> String? {
        guard let (field, value) = try StatedAnswer.response(in: members, reply: reply) else { return nil }
        if isValue, case .object = value { return value.text }
        if isValue, case .array = value { return value.text }
        guard case .string(let text) = value else { throw .wrongType(field: field, found: value.name, expected: "a response as text") }
        if text.withoutOuterSpace.isEmpty { throw .blank(field: field) }
        return fields.isFlat == true ? text : TemplatedText.withoutEnd(text)
    }

    /// The texts of the row that may be worked solutions, the likeliest first; only the verifier can tell.
    func workedSolutions() throws(TaskFileFault) -> [String] {
        guard reading.verifier is any WorkedSolutionReader else { return [] }
        // A query has a field of its own, beside which the fields of responses may disagree.
        let answer = reading.verifier is SQLVerifier ? nil : try self.answer()
        let names = JobColumns.solutionNames + ["completion"] + OtherPrompt.responses(in: members)
        var texts =
            names.compactMap { name in members[name]?.proseOnly.map { (field: name, text: $0.anything) } } + [reply].compactMap(\.self)
        if reading.verifier is AnswerVerifier {
            if case .string(let text)? = answer?.value, WorkedSolution.isWorked(text) { texts.append((RowFields.defaultAnswer, text)) }
        } else {
            // The other verifiers take the whole field for the answer, and have their own spelling of it.
            texts.removeAll { $0.field == answer?.field }
        }
        return texts.map { WorkedSolution.cleaned(fields.isFlat == true ? $0.text : TemplatedText.withoutEnd($0.text)) }
            .filter { $0.split(maxSplits: 2, whereSeparator: \.isWhitespace).count > 2 }
    }

    /// Whether a worked solution beside a bare answer marks a result, and none leads to that answer.
    func isContradicted(by solutions: [String], content: RowContent) throws(TaskFileFault) -> Bool {
        guard solutions.contains(where: WorkedSolution.isWorked), let verifier = reading.verifier as? AnswerVerifier,
            verifier.rule != .exact, let stated = try answer(), !WorkedSolution.isWorked(stated.value.anything)
        else { return false }
        let problem = Problem(task: "", canonical: "", prompt: content.prompt, reference: content.reference, level: 1)
        return solutions.allSatisfy { verifier.response(reasoning: $0, to: problem) == nil }
    }
}

/// The content of a row for a verifier: the prompt, the reference, and a correct response if the row states one separately.
public typealias RowContent = (prompt: String, reference: String, solution: String?)
