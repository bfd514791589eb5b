import Autodidact
import Texts

/// A row that is read for its prompt, to get an answer by vote.
public struct PromptRow: Sendable {
    /// The line of the file, or the row's number if rows are numbered by position.
    public let line: Int
    /// The text that the policy sees: the prompt, with any choices.
    public let prompt: String
    /// The messages of which `prompt` is the transcript; nil if it is the user's only message.
    let conversation: AskedConversation?
    /// The answer that the row states already, in its rule's canonical form; nil if it states none.
    public let answer: String?
    /// As the row was written.
    private let members: [String: JSONNode]
    private let choices: ChoiceList?
    private let verifier: AnswerVerifier
    private let reading: RowReading

    /// Reads a row for a rule; `written` are its fields as written, and `members` their normalised form.
    init(
        line: Int, written: [String: JSONNode], members: [String: JSONNode], as reading: RowReading, by verifier: AnswerVerifier
    ) throws(TaskFileFault) {
        let row = try WrittenRow(members, as: reading)
        _ = try TaskRow.level(in: members, fields: reading.fields)
        if let stated = try row.answer(), !stated.value.isNothing {
            answer = try verifier.reference(stated, among: row.choices, to: row.prompt, as: reading)
        } else {
            answer = nil
            if let taken = [VoteCount.agreementField, VoteCount.votersField, VoteCount.voterField].first(where: { members[$0] != nil }) {
                throw .taken(field: taken)
            }
        }
        (self.line, self.members, choices, self.verifier, self.reading) = (line, written, row.choices, verifier, reading)
        let shown = row.choices?.question(row.prompt) ?? row.prompt
        conversation = try row.conversation(showing: shown) { $0.choices?.question($0.prompt) ?? $0.prompt }
        prompt = conversation?.transcript ?? shown
    }

    /// The answer that a response votes for; nil if it states none, or one that the row cannot have, such as a letter without a choice.
    public func vote(of response: String) -> String? { verifier.rule.answer(in: response, to: prompt).flatMap(accepted) }

    /// Whether a vote found the answer that the row states; nil if it states none.
    public func isRight(_ count: VoteCount) -> Bool? {
        guard let answer else { return nil }
        let problem = Problem(task: "", canonical: prompt, prompt: prompt, reference: answer, level: 1)
        // A formula is an answer only if it is marked as one.
        let response = verifier.rule == .math ? "\\boxed{\(count.answer)}" : count.answer
        return verifier.verdict(on: response, for: problem).isCorrect
    }

    /// The row as a line of JSON, with its answer and how it was found.
    public func answered(_ count: VoteCount, by voter: String) -> String {
        var members = members
        members[RowFields.defaultAnswer] = .string(count.answer)
        members[VoteCount.agreementField] = .number("\(count.agreement)")
        members[VoteCount.votersField] = .number("\(count.voters)")
        members[VoteCount.voterField] = .string(voter)
        return JSONNode.object(members).text
    }

    /// Any valid answer for the row, to check a file before its vote; nil if every letter is ambiguous with a choice's text.
    var anyAnswer: String? {
        let letters = (UInt8(ascii: "A")...UInt8(ascii: "Z")).map { String(UnicodeScalar($0)) }
        return (choices == nil ? ["0"] + letters : letters).lazy.compactMap(accepted).first
    }

    /// The answer as the row would be read with it; nil if it would be refused.
    private func accepted(_ answer: String) -> String? {
        // A fault of the answer is an abstention.
        try? verifier.reference((field: RowFields.defaultAnswer, value: .string(answer)), among: choices, to: prompt, as: reading)
    }
}
