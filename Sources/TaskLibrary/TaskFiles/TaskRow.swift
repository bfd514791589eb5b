import Autodidact
import Texts

/// A problem as a row of a file states it.
struct TaskRow: Sendable, Hashable {
    /// The text that the policy sees: the prompt, with any choices or with the tests that a program must pass.
    let prompt: String
    /// The messages of which `prompt` is the transcript; nil if it is the user's only message.
    let conversation: AskedConversation?
    /// Facts about the reading that the user should know.
    private(set) var remarks: Set<RowRemark>
    /// The verifier's reference: in a rule's canonical form, as tests, or as it was written for an executable.
    let answer: String
    /// A response that must be right, if it differs from the answer; nil if the row states none.
    let solution: String?
    /// Texts that may be worked solutions; one is learned in place of the bare answer if the verifier accepts it.
    let workedSolutions: [String]
    /// From 1 up.
    let level: Int
    /// The model whose majority vote the answer is; nil if it is not known to be one.
    let votedBy: String?
    /// Whether a model wrote the problem.
    let isWritten: Bool
    /// The text in which the answer was found, if it is a number among other words, such as `about 5`; otherwise nil.
    let textOfNumber: String?

    /// The row that an object's members state.
    init(_ members: [String: JSONNode], as reading: RowReading) throws(TaskFileFault) {
        let row = try WrittenRow(members, as: reading), calls = try row.calls()
        let content: RowContent =
            if let calls { (row.prompt, ToolCallVerifier.canonicalCalls(in: calls) ?? calls, calls) } else {
                try reading.verifier.read(row)
            }
        // A verifier may add to the prompt, such as choices or tests; that goes into the user's last message.
        conversation = try row.conversation(showing: content.prompt) { question throws(TaskFileFault) in
            try reading.verifier.read(question).prompt
        }
        (prompt, answer, solution) = (conversation?.transcript ?? content.prompt, content.reference, content.solution)
        let worked: [String] = calls == nil ? try row.workedSolutions() : []
        workedSolutions = worked
        remarks = row.conversation.remarks
        if try row.isContradicted(by: worked, content: content) { remarks.insert(.contradictingSolution) }
        if calls != nil { remarks.insert(.calls) }
        if calls == nil, reading.verifier is AnswerVerifier, case .array(let texts)? = try row.answer()?.value, texts.count > 1 {
            remarks.insert(.alternatives)
        }
        if reading.verifier is JudgeRowVerifier, let stated = try row.answer(), let texts = JudgeRowVerifier.alternatives(in: stated),
            texts.count > 1
        {
            remarks.insert(.alternatives)
        }
        if calls == nil, reading.verifier is JSONValueVerifier, try row.answer()?.value.hasNullMember == true {
            remarks.insert(.nullMembers)
        }
        if reading.verifier is PassageVerifier, JobFields(members).isImpossible == true, let stated = try row.answer(),
            PassageVerifier.hasAnswer(stated.value)
        {
            remarks.insert(.overruled)
        }
        textOfNumber = calls == nil ? try (reading.verifier as? AnswerVerifier)?.textOfNumber(in: row) : nil
        level = try Self.level(in: members, fields: reading.fields)
        isWritten = members.isWrittenByModel
        let field = reading.fields.answer ?? RowFields.defaultAnswer
        votedBy = field == RowFields.defaultAnswer ? VoteCount.voter(in: members) : nil
    }
}

extension TaskRow {
    private static let highestLevel = 1_000

    /// The prompt's field and its value.
    static func prompt(
        in members: [String: JSONNode], fields: RowFields
    ) throws(TaskFileFault) -> (field: String, value: JSONNode) {
        if let field = fields.prompt { return (field, try value(at: field, in: members, option: "--prompt-field")) }
        if members["prompt"] != nil && members["messages"] != nil { throw .twoPrompts }
        if let messages = members["messages"] { return ("messages", messages) }
        let field = RowFields.defaultPrompt
        if members[field] == nil, let other = try OtherPrompt.find(in: members) { return other }
        let prompt = try value(at: field, in: members, option: "--prompt-field")
        return (field, fields.isFlat == true ? try OtherPrompt.instructed(prompt, in: members) : prompt)
    }

    /// The value of a field, or at the end of a path of fields.
    static func value(at field: String, in members: [String: JSONNode], option: String) throws(TaskFileFault) -> JSONNode {
        let path = field.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        guard let value = members[field] ?? JSONNode.object(members)[path], value != .null else {
            throw .missing(field: field, option: option, known: members.keys.sorted())
        }
        return value
    }

    /// The answer's field and its value: the field that the user named, else one that is inferred from the row; nil if there is none.
    static func answer(
        in members: [String: JSONNode], fields: RowFields, reply: (field: String, text: String)?
    ) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        let stated = try writtenAnswer(in: members, fields: fields, reply: reply)
        guard fields.isFlat != true, let stated, case .string(let text) = stated.value else { return stated }
        return (stated.field, .string(TemplatedText.withoutEnd(text)))
    }

    private static func writtenAnswer(
        in members: [String: JSONNode], fields: RowFields, reply: (field: String, text: String)?
    ) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        if let named = fields.answer { return (named, try value(at: named, in: members, option: "--answer-field")) }
        if let stated = try StatedAnswer.itself(in: members) ?? OtherPrompt.answer(in: members) { return stated }
        if let response = try StatedAnswer.response(in: members, reply: reply) { return response }
        // A null answer counts as missing, and is reported by its field's name.
        return members[RowFields.defaultAnswer].map { (RowFields.defaultAnswer, $0) }
    }

    /// The choices of a row; nil if it has none, or if the verifier reads none and no field is clearly for choices.
    static func choices(
        in members: [String: JSONNode], fields: RowFields, verifier: any RowVerifier
    ) throws(TaskFileFault) -> ChoiceList? {
        let field = fields.choices ?? RowFields.defaultChoices
        let trustsNumbers = fields.trustsChoiceNumbers == true
        if fields.choices != nil || members[field] != nil {
            let choices = try ChoiceList(
                try value(at: field, in: members, option: "--choices-field"), field: field, trustsNumbers: trustsNumbers)
            if !verifier.readsChoices { throw .unread(field: field, verifier: verifier.name) }
            return choices
        }
        guard verifier.readsChoices, let other = OtherPrompt.choices(in: members, mayCountFromZero: !trustsNumbers) else { return nil }
        // Under other names such a field may hold anything.
        return try? ChoiceList(other.value, field: other.field, mayBeShown: true, trustsNumbers: trustsNumbers)
    }

    /// The level of a row: a whole number, as such, as text, or as in `Level 3`; 1 if it states none, as in `Level ?`.
    static func level(in members: [String: JSONNode], fields: RowFields) throws(TaskFileFault) -> Int {
        let field = fields.level ?? RowFields.defaultLevel
        if fields.level == nil && members[field] == nil { return 1 }
        let value = try value(at: field, in: members, option: "--level-field")
        let written = value.anything.withoutOuterSpace
        // Unless the user named the field, a word such as `hard` is ignored.
        if case .string = value, ["", "?", "Level ?"].contains(written) || fields.level == nil && !written.contains(where: \.isNumber) {
            return 1
        }
        let number = written.hasPrefix("Level ") ? String(written.dropFirst("Level ".count)) : written
        let digits = number.hasSuffix(".") ? number : number.withoutZeros
        guard digits.first != "+", let level = Int(digits), 1...highestLevel ~= level else {
            throw .wrongType(field: field, found: value.name, expected: "a whole number from 1 to \(highestLevel); else rename the field")
        }
        return level
    }
}

extension JSONNode {
    /// The answer for an executable or a model: any value, lists and objects as JSON.
    var anything: String {
        if case .string(let plain) = self { plain } else { text }
    }
}

extension String {
    /// The digits of a whole number whose point is followed by zeros alone; those of any other as they are.
    var withoutZeros: String {
        guard let point = utf8.firstIndex(of: UInt8(ascii: ".")), utf8[point...].dropFirst().allSatisfy({ $0 == UInt8(ascii: "0") }) else {
            return self
        }
        return String(self[..<point])
    }
}
