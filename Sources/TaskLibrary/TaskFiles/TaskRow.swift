import Autodidact
import Texts

/// A problem as a row of a file states it.
struct TaskRow: Sendable, Hashable {
    /// What the policy sees: the prompt, with its choices where there are any, or the tests that a program must pass.
    let prompt: String
    /// The messages of which `prompt` is the transcript; nil if it is the user's only message.
    let conversation: AskedConversation?
    /// Facts about the reading that the user should know.
    private(set) var remarks: Set<RowRemark>
    /// What the verifier compares with: in a rule's canonical form, as tests in a reference, or as it was written for an executable.
    let answer: String
    /// A response that must be right, where it is not the answer itself; nil where the row states none.
    let solution: String?
    /// From 1 up.
    let level: Int
    /// The model whose majority vote the answer is; nil where it is not known to be one.
    let votedBy: String?
    /// The text that the answer was found in, where it is a number and the text says more, such as `about 5`; nil elsewhere.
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
        remarks = row.conversation.remarks
        if calls != nil { remarks.insert(.calls) }
        if calls == nil, reading.verifier is AnswerVerifier, case .array(let texts)? = try row.answer()?.value, texts.count > 1 {
            remarks.insert(.alternatives)
        }
        textOfNumber = calls == nil ? try (reading.verifier as? AnswerVerifier)?.textOfNumber(in: row) : nil
        level = try Self.level(in: members, fields: reading.fields)
        let field = reading.fields.answer ?? RowFields.defaultAnswer
        votedBy = field == RowFields.defaultAnswer ? VoteCount.voter(in: members) : nil
    }
}

/// What a verifier reads in a row: the prompt, what responses are judged by, and one that must be right where the row states it apart.
public typealias RowContent = (prompt: String, reference: String, solution: String?)

/// A row for a verifier to read: its prompt and choices are known, and all that it has.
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

    /// The field of the answer and what it holds; nil where there is none.
    func answer() throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        try TaskRow.answer(in: members, fields: fields, reply: reply)
    }

    /// What responses are judged by: in the field that was named, in one of the verifier's own, or where other answers are.
    func reference(named own: String) throws(TaskFileFault) -> (field: String, value: JSONNode) {
        if let field = fields.answer { return (field, try TaskRow.value(at: field, in: members, option: "--answer-field")) }
        if let stated = try StatedAnswer.itself(in: members, named: [own]) { return stated }
        throw .missing(field: own, option: "--answer-field", known: members.keys.sorted())
    }

    /// A response that the row says is right; nil where it states none.
    ///
    /// - Parameter isValue: Whether a JSON value that is no text is one, too.
    func solution(isValue: Bool = false) throws(TaskFileFault) -> String? {
        guard let (field, value) = try StatedAnswer.response(in: members, reply: reply) else { return nil }
        if isValue, case .object = value { return value.text }
        if isValue, case .array = value { return value.text }
        guard case .string(let text) = value else { throw .wrongType(field: field, found: value.name, expected: "a response as text") }
        if text.withoutOuterSpace.isEmpty { throw .blank(field: field) }
        return fields.isFlat == true ? text : TemplatedText.withoutEnd(text)
    }
}

/// How the rows of a file are read: what was said of them, and what they tell together that one alone leaves open.
struct RowReading: Sendable {
    /// The names that were given.
    let fields: RowFields
    /// How they are judged.
    let verifier: any RowVerifier
    /// Whether choices are what tells the verifier, so that each row must have some.
    let requiresChoices: Bool
    private let names: ColumnNames
    let numbers: NumberStyle
    private(set) var census = ChoiceCensus()

    /// - Parameters:
    ///   - verifier: How rows are judged; nil where their shape tells.
    ///   - runner: Where programs run, if it tells that they are asked for.
    /// - Throws: `noRule` where it does not, `unclearPlaces` where answers are places that may begin at 0 or at 1, `unclearNumber`.
    init(
        of file: RowFile, fields: RowFields, verifier: (any RowVerifier)?, runner: (() -> any ProgramRunner)? = nil
    ) throws(TaskFileFault) {
        (self.fields, numbers) = (fields, file.numbers)
        let names = ColumnNames(fields)
        self.names = names
        if let verifier {
            (self.verifier, requiresChoices) = (verifier, false)
        } else {
            // What cannot be read is told when its turn comes.
            let rows = file.rows.lazy.compactMap { row in (try? Self.members(of: row)).map { Self.said(in: $0, names: names) } }
            let callsTools = rows.prefix(100).contains { row in
                guard let (field, value) = try? TaskRow.prompt(in: row, fields: fields),
                    let conversation = try? RowConversation(value, field: field, in: row),
                    let answer = try? TaskRow.answer(in: row, fields: fields, reply: conversation.reply.map { (field, $0) })
                else { return false }
                let offersTools = conversation.asked.tools != nil
                return (offersTools || conversation.reply != nil)
                    && ToolCall.response(stated: answer.value, offersTools: offersTools) != nil
            }
            let rule: AnswerRule?
            (rule, requiresChoices) = callsTools ? (nil, false) : try AnswerRule.implied(by: rows, fields: fields)
            if callsTools {
                self.verifier = ToolCallVerifier()
            } else if let rule {
                self.verifier = AnswerVerifier(rule)
            } else if let runner {
                self.verifier = PythonTestsVerifier(runner())
            } else {
                throw .needsVerifier(PythonTestsVerifier.card.names.joined())
            }
        }
        try checkNumbers(of: file)
        guard self.verifier.readsChoices else { return }
        var field: String?
        for row in file.rows {
            guard let (members, answer) = answered(row),
                let choices = (try? TaskRow.choices(in: members, fields: fields, verifier: self.verifier)) ?? nil
            else { continue }
            census.count(answer.value, among: choices)
            field = field ?? answer.field
        }
        if census.isUnclear, let example = census.example {
            throw .unclearPlaces(field: field ?? RowFields.defaultAnswer, value: example, layout: file.layout)
        }
    }

    /// What a row has, and its answer; nil where they cannot be read, which is told when the row's turn comes.
    private func answered(_ row: RowFile.Row) -> (members: [String: JSONNode], answer: (field: String, value: JSONNode))? {
        guard let members = (try? Self.members(of: row)).map({ Self.said(in: $0, names: names) }),
            let answer = (try? TaskRow.answer(in: members, fields: fields, reply: nil)) ?? nil
        else { return nil }
        return (members, answer)
    }

    /// Refuses answers such as `1.250` in a table that does not tell how it writes decimals.
    private func checkNumbers(of file: RowFile) throws(TaskFileFault) {
        guard case .delimited(let separator) = file.layout, numbers.isUnclear,
            [.number, .math].contains((verifier as? AnswerVerifier)?.rule)
        else { return }
        for row in file.rows {
            guard let (_, answer) = answered(row), case .string(let text) = answer.value, let meanings = numbers.meanings(of: text) else {
                continue
            }
            throw .unclearNumber(field: answer.field, value: text, meanings: meanings, separator: separator)
        }
    }

    /// What a row has, as it is written.
    static func members(of row: RowFile.Row) throws(TaskFileFault) -> [String: JSONNode] {
        guard row.json.count <= TaskRows.mostBytesOfLine else {
            throw .lineTooLong(bytes: row.json.count, limit: TaskRows.mostBytesOfLine)
        }
        if let text = String(validating: row.json, as: UTF8.self) { return try TaskRow.members(of: text) }
        var (decoder, bytes, valid) = (UTF8(), row.json.makeIterator(), 0)
        while case .scalarValue(let scalar) = decoder.decode(&bytes) { valid += UTF8.width(scalar) }
        throw .notUTF8(byte: row.indent + valid + 1)
    }

    /// What a row says by what it has: a field that is null is not there, 4.0 is 4, and `Question` is `question`.
    static func said(in members: [String: JSONNode], names: ColumnNames) -> [String: JSONNode] {
        var said: [String: JSONNode] = [:]
        for (name, value) in members where value != .null {
            let common = names.common(name)
            said[members[common] == nil ? common : name] = value.withSpelledTurns.withWholeNumbers
        }
        // ARC, OpenBookQA and CommonsenseQA as their authors publish them: the question holds its text and its choices.
        if case .object(let question)? = said["question"], let stem = question["stem"], let choices = question["choices"] {
            said["question"] = stem
            said[RowFields.defaultChoices] = said[RowFields.defaultChoices] ?? choices
        }
        return said
    }

    /// A row of the file as a task's, or its fault.
    func row(_ found: RowFile.Row) -> Result<TaskRow, TaskFileFault> {
        do {
            return .success(try read(try Self.members(of: found)) { members throws(TaskFileFault) in try TaskRow(members, as: self) })
        } catch {
            return .failure(error)
        }
    }

    /// What `make` makes of a row's members; where a field is missing that is null, that is said.
    func read<Result>(
        _ members: [String: JSONNode], _ make: ([String: JSONNode]) throws(TaskFileFault) -> Result
    ) throws(TaskFileFault) -> Result {
        do {
            return try make(Self.said(in: members, names: names))
        } catch {
            guard case .missing(let field, let option, let known) = error else { throw error }
            let nulls = members.filter { $0.value == .null }.map { "\($0.key) (null)" }
            throw .missing(field: field, option: option, known: (known + nulls).sorted())
        }
    }
}

extension TaskRow {
    private static let highestLevel = 1_000

    /// The fields of a row as they are written.
    ///
    /// What is nearly JSON is read as that, and so are dictionaries as Python prints them, with their names in single quotes.
    static func members(of row: String) throws(TaskFileFault) -> [String: JSONNode] {
        let node: JSONNode
        do {
            node = try JSONNode.read(row, keepsNumbers: true)
        } catch {
            if let corrected = JSONCutter.corrected(row), let read = try? JSONNode.read(corrected, keepsNumbers: true) {
                node = read
            } else if row.withoutOuterSpace.hasPrefix("{'"), let read = PythonLiteral.read(row) {
                node = read
            } else {
                let text = row.withoutOuterSpace
                if text.first != "{" && text.first != "[" {
                    throw .noJSON(line: text, looksLikeCSV: looksLikeCSV(text))
                }
                throw .notJSON(column: error.column, found: error.found, expected: error.expected)
            }
        }
        // A byte order mark begins with this byte, or is escaped.
        let mayHaveMarks = row.utf8.contains { $0 == 0xEF || $0 == UInt8(ascii: "\\") }
        guard case .object(let members) = mayHaveMarks ? node.withoutByteOrderMarks : node else { throw .notAnObject(found: node.name) }
        return JSONNode.keepingOrder(members, written: row)
    }

    /// Whether a line may be a row of a table, with an answer at its end; the comma of a sentence separates nothing.
    private static func looksLikeCSV(_ line: String) -> Bool {
        guard let separator = line.lastIndex(where: { [",", ";", "\t"].contains($0) }), !line.hasPrefix("- ") else { return false }
        let last = line[line.index(after: separator)...]
        return line[separator] == "\t" || last.first != " " || !last.contains { ".?!".contains($0) }
    }

    /// The prompt's field and what it holds.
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

    /// Whether the messages of a field are a whole conversation, so that the assistant's reply may end them.
    static func mayEndInReply(_ field: String) -> Bool {
        ["messages", OtherPrompt.conversations, "conversation"].contains { field == $0 || field.hasSuffix("." + $0) }
    }

    /// The field of the answer and what it holds: that which was named, else that which the row's shape tells; nil where there is none.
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
        // An answer that is null is one that is missing, and is told so by its name.
        return members[RowFields.defaultAnswer].map { (RowFields.defaultAnswer, $0) }
    }

    /// The choices of a row; nil where it has none, or where the verifier asks for none and they need not be any.
    static func choices(
        in members: [String: JSONNode], fields: RowFields, verifier: any RowVerifier
    ) throws(TaskFileFault) -> ChoiceList? {
        let field = fields.choices ?? RowFields.defaultChoices
        if fields.choices != nil || members[field] != nil {
            let choices = try ChoiceList(try value(at: field, in: members, option: "--choices-field"), field: field)
            if !verifier.readsChoices { throw .unread(field: field, verifier: verifier.name) }
            return choices
        }
        guard verifier.readsChoices, let other = OtherPrompt.choices(in: members) else { return nil }
        // What is called so elsewhere may be anything.
        return try? ChoiceList(other.value, field: other.field, mayBeShown: true)
    }

    /// The level of a row: a whole number, as such, as text, or as in `Level 3`; 1 where it states none, as in `Level ?`.
    static func level(in members: [String: JSONNode], fields: RowFields) throws(TaskFileFault) -> Int {
        let field = fields.level ?? RowFields.defaultLevel
        if fields.level == nil && members[field] == nil { return 1 }
        let value = try value(at: field, in: members, option: "--level-field")
        let written = value.anything.withoutOuterSpace
        // Unless it was named, `hard` tells nothing.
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
    /// What the value is called in messages, with the value itself where it is short.
    var name: String {
        switch self {
        case .null: "null"
        case .bool(let value): "\(value)"
        case .number(let digits): "the number \(digits.prefix(40))"
        case .string(let text): text.isEmpty ? "an empty text" : "the text '\(text.prefix(40))'"
        case .array: "a list"
        case .object: "an object"
        }
    }

    /// The answer for an executable or a model: any value, lists and objects as JSON.
    var anything: String {
        if case .string(let plain) = self { plain } else { text }
    }
}

/// Where a row states its answer when no field is named: our own field and those of TRL, verl and SkyRL.
///
/// A field that holds the answer goes before one that holds a whole response that is right: a row may have both. Of one kind several may
/// be there only where they say the same, since nothing tells which is meant.
enum StatedAnswer {
    /// Our own and TRL's; verl's; SkyRL's.
    private static let answers = [RowFields.defaultAnswer, "ground_truth", "reward_model.ground_truth", "reward_spec.ground_truth"]
    private static let completion = "completion"
    /// TRL's.
    private static let responses = ["solution", completion]

    /// The field that holds the answer itself, which may also have the verifier's own name for it; nil where there is none.
    static func itself(
        in members: [String: JSONNode], named own: [String] = []
    ) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        try only(stated(in: members, by: own + answers))
    }

    /// The field that holds a response that is right, and that as text where it is a message; nil where there is none.
    ///
    /// - Parameter reply: The assistant's turn that ends the row's messages, with the field that they are in.
    static func response(
        in members: [String: JSONNode], reply: (field: String, text: String)?
    ) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        var responses = stated(in: members, by: responses + OtherPrompt.responses(in: members))
        for index in responses.indices where responses[index].field == completion {
            responses[index].value = try said(by: responses[index].value, in: members)
        }
        if let reply { responses.append((reply.field, .string(reply.text))) }
        return try only(responses)
    }

    /// Fields that hold something, with what they hold.
    private static func stated(in members: [String: JSONNode], by fields: [String]) -> [(field: String, value: JSONNode)] {
        fields.compactMap { field in
            let path = field.split(separator: ".").map(String.init)
            guard let value = JSONNode.object(members)[path], value != .null else { return nil }
            return (field, value)
        }
    }

    /// The one thing that all of the fields say; nil where there are none.
    private static func only(_ stated: [(field: String, value: JSONNode)]) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        guard let first = stated.first else { return nil }
        if let other = stated.first(where: { $0.value.plain != first.value.plain }) {
            throw .ambiguousAnswer(fields: [first.field, other.field])
        }
        return first
    }

    /// The text of a completion: itself, or that of the assistant's message in a list.
    ///
    /// Rows of unpaired preferences have the same field, and say beside it whether it is good.
    private static func said(by value: JSONNode, in members: [String: JSONNode]) throws(TaskFileFault) -> JSONNode {
        if let label = members["label"], label != .bool(true) {
            throw .wrongType(
                field: "label", found: label.name, expected: "true, since 'completion' would be the right answer; else leave the row out")
        }
        guard case .array(let messages) = value else { return value }
        guard messages.count == 1, messages[0][["role"]] == .string("assistant"),
            let reply = try RowConversation.reply(in: messages, field: completion)
        else { throw .wrongType(field: completion, found: "a list", expected: "text, or one assistant's message with a text as content") }
        return .string(reply)
    }
}

extension JSONNode {
    /// The value, where texts and numbers that look alike are the same.
    fileprivate var plain: String {
        switch self {
        case .string(let text): text.withoutOuterSpace
        case let other: other.text
        }
    }
}

extension JSONNode {
    /// The value with whole numbers for those that pandas writes with a point.
    fileprivate var withWholeNumbers: JSONNode {
        switch self {
        case .number(let digits): .number(digits.withoutZeros)
        case .array(let elements): .array(elements.map(\.withWholeNumbers))
        case .object(let members): .object(members.mapValues(\.withWholeNumbers))
        case .null, .bool, .string: self
        }
    }
}

extension String {
    /// The digits of a whole number whose point is followed by zeros alone; those of any other as they are.
    fileprivate var withoutZeros: String {
        guard let point = utf8.firstIndex(of: UInt8(ascii: ".")), utf8[point...].dropFirst().allSatisfy({ $0 == UInt8(ascii: "0") }) else {
            return self
        }
        return String(self[..<point])
    }
}
