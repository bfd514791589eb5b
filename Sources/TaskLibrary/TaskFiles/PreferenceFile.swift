public import Autodidact
import Texts

/// A file of preferences in one of TRL's forms: `prompt`, `chosen` and `rejected`, or `prompt`, `completion` and `label`.
///
/// Each may be a text or a list of messages. `chosen` and `rejected` may be whole conversations, or texts that begin with the prompt, so
/// that it is said nowhere else; texts such as `Human: … Assistant: …` are conversations, too. Without a `label` a completion is good. The
/// text of a prompt decides its split as in task files, and conversations with several turns and tools are read as there.
///
/// ```swift
/// let row = #"{"prompt": "What color is the sky?", "chosen": "It is blue.", "rejected": "It is green."}"#
/// let file = try PreferenceFile(Array(row.utf8), named: "mine.jsonl")
/// print(file.preferences[0].chosen ?? "")  // It is blue.
/// ```
public struct PreferenceFile: Sendable {
    /// The file as it was named.
    public let file: String
    /// SHA-256 of its bytes.
    public let contentHash: String
    /// What rows are numbered by.
    public let unit: RowUnit
    /// What the rows state, each once, in the order of the file.
    public private(set) var preferences: [GivenPreference] = []
    /// The row of each of `preferences`.
    package private(set) var lines: [Int] = []
    /// Rows that state again what an earlier one does; they are left out.
    public private(set) var repetitions: [(line: Int, earlier: Int)]
    /// Rows that cannot be used, and why; they are left out.
    public private(set) var omissions: [(line: Int, fault: TaskFileFault)] = []
    /// The code page that was guessed, where the file is in no form of Unicode.
    public let encodingGuess: EncodingGuess?
    /// Facts about the reading of the rows that the user should know, each a sentence without its full stop.
    public private(set) var remarks: [String] = []
    private var faults: [(line: Int, fault: TaskFileFault)]

    /// The preferences that a file states.
    ///
    /// - Parameter name: The file as messages should name it.
    /// - Throws: `TaskFileError` with the first fault.
    public init(_ bytes: [UInt8], named name: String) throws(TaskFileError) { try self.init(bytes, named: name, isFlat: false) }

    /// The same; `isFlat` makes one user's message of each prompt, as `RowFields.isFlat` does.
    package init(_ bytes: [UInt8], named name: String, isFlat: Bool) throws(TaskFileError) {
        let (file, faults) = try Self.examine(bytes, named: name, isFlat: isFlat)
        if let first = faults.first {
            throw TaskFileError(file: name, line: first.line, unit: first.unit, fault: first.fault, others: faults.count - 1)
        }
        self = file
    }

    /// The preferences that the good rows of a file state, with the faults of the others.
    ///
    /// - Throws: `TaskFileError` where the file as a whole cannot be read.
    public static func examine(
        _ bytes: [UInt8], named name: String
    ) throws(TaskFileError) -> (file: PreferenceFile, faults: [TaskFileError]) { try examine(bytes, named: name, isFlat: false) }

    private static func examine(
        _ bytes: [UInt8], named name: String, isFlat: Bool
    ) throws(TaskFileError) -> (file: PreferenceFile, faults: [TaskFileError]) {
        let rows: RowFile
        do {
            rows = try RowFile(bytes, named: name, columns: ColumnNames(whole: PreferenceRow.responses))
        } catch {
            throw error.fault == .noRows ? TaskFileError(file: name, fault: .preference(.noRows)) : error
        }
        let file = try PreferenceFile(rows, isFlat: isFlat)
        return (file, file.faults.map { TaskFileError(file: name, line: $0.line, unit: rows.unit, fault: $0.fault) })
    }

    private init(_ rows: RowFile, isFlat: Bool) throws(TaskFileError) {
        (file, contentHash, unit, encodingGuess) = (rows.name, rows.contentHash, rows.unit, rows.encodingGuess)
        (repetitions, faults) = (rows.repetitions, rows.faults)
        var known: [GivenPreference.ID: (line: Int, doubt: Float)] = [:]
        var noted = RowRemarks()
        for found in rows.rows {
            do throws(TaskFileFault) {
                let row = try PreferenceRow(
                    try RowReading.members(of: found), hasDecimalCommas: rows.numbers.hasDecimalCommas, isFlat: isFlat)
                let calls = [row.chosen, row.rejected].contains { $0?.contains(ToolCall.opening) == true }
                noted.add(row.conversation.remarks.union(calls ? [.preferredCalls] : []), line: found.number)
                let preference = GivenPreference(
                    question: JSONLTask.question(row.conversation.asked, in: rows.name), chosen: row.chosen, rejected: row.rejected,
                    doubt: row.doubt)
                if let earlier = known[preference.id] {
                    guard earlier.doubt == row.doubt else { throw TaskFileFault.preference(.otherDoubt(line: earlier.line, unit: unit)) }
                    repetitions.append((found.number, earlier.line))
                } else {
                    known[preference.id] = (found.number, row.doubt)
                    preferences.append(preference)
                    lines.append(found.number)
                }
            } catch {
                faults.append(error.placed(in: found, unit: unit))
            }
            if preferences.count > TaskRows.mostRows { throw TaskFileError(file: file, fault: .tooManyRows(limit: TaskRows.mostRows)) }
        }
        faults.sort { $0.line < $1.line }
        repetitions.sort { $0.line < $1.line }
        remarks = noted.sentences(unit: unit)
        omit()
    }

    /// Leaves out rows whose turns are out of order, and a few that published files have; none if nothing else is there.
    private mutating func omit() {
        if preferences.isEmpty { return }
        let few = faults.filter(\.fault.isRareInPreferences)
        let mayOmit = TaskRows.mayOmit(few.count, besides: preferences.count)
        func isOmitted(_ fault: TaskFileFault) -> Bool {
            if case .turns = fault { true } else { mayOmit && fault.isRareInPreferences }
        }
        omissions = faults.filter { isOmitted($0.fault) }
        faults.removeAll { isOmitted($0.fault) }
    }

    /// How many preferences of a form a split has.
    public func count(_ split: Split, as form: PreferenceForm = .responses) -> Int {
        preferences.count { $0.question.split == split && ($0.isPair || form == .responses) }
    }
}

/// What only rows of preferences can have wrong.
public enum PreferenceFault: Sendable, Hashable, CustomStringConvertible {
    /// There is no row.
    case noRows
    /// A field is not there.
    case missing(field: String, known: [String])
    /// A field holds messages that do not end in an assistant's.
    case noResponse(field: String)
    /// `chosen` and `rejected` answer different prompts.
    case twoPrompts
    /// `chosen` and `rejected` are texts without a prompt, and do not begin alike.
    case noBeginning
    /// `chosen` and `rejected` say the same.
    case equalResponses
    /// The row says what an earlier one does, with another doubt.
    case otherDoubt(line: Int, unit: RowUnit)

    /// What is wrong, and what can be done.
    public var description: String {
        switch self {
        case .noRows: "has no rows; each must have \(Self.forms)"
        case .missing(let field, let known):
            "field '\(field)' is missing; the row has " + (known.isEmpty ? "no fields" : known.prefix(12).joined(separator: ", ").shown)
                + ", and needs \(Self.forms)"
        case .noResponse(let field): "field '\(field)' does not end in an assistant's message with a text as content; add the response"
        case .twoPrompts: "fields 'chosen' and 'rejected' answer different prompts; make them a row each, with 'completion' and 'label'"
        case .noBeginning: "fields 'chosen' and 'rejected' do not begin with the same prompt; state it in a field 'prompt'"
        case .equalResponses: "fields 'chosen' and 'rejected' hold the same response; leave the row out"
        case .otherDoubt(let line, let unit): "the row repeats \(unit) \(line) with another 'doubt'; leave one of them out"
        }
    }

    private static let forms = "'prompt', 'chosen' and 'rejected', or 'prompt', 'completion' and 'label'"
}

extension TaskFileFault {
    /// Whether published files have a few such rows: responses that are empty, or the same twice.
    fileprivate var isRareInPreferences: Bool {
        switch self {
        case .blank(let field): PreferenceRow.responses.contains(field)
        case .preference(.equalResponses), .preference(.twoPrompts): true
        default: false
        }
    }
}

/// What a row of preferences states.
struct PreferenceRow: Sendable, Hashable {
    let conversation: RowConversation
    private(set) var chosen: String?
    private(set) var rejected: String?
    let doubt: Float

    /// The fields that hold responses.
    static let responses: Set<String> = ["chosen", "rejected", "completion"]

    /// The row that an object's members state; `hasDecimalCommas` says how a table writes its numbers.
    init(_ members: [String: JSONNode], hasDecimalCommas: Bool = false, isFlat: Bool = false) throws(TaskFileFault) {
        var said: [String: JSONNode] = [:]
        for (name, value) in members where value != .null {
            let plain = name.withoutOuterSpace.lowercased()
            said[members[plain] == nil ? plain : name] = value.withSpelledTurns
        }
        func value(_ field: String) throws(TaskFileFault) -> JSONNode {
            guard let value = said[field] else { throw .preference(.missing(field: field, known: members.keys.sorted())) }
            return value
        }
        doubt = try said["doubt"].map { value throws(TaskFileFault) in try Self.doubt(value, hasDecimalCommas) } ?? 0
        func written(_ field: String) throws(TaskFileFault) -> Written {
            try Written(try value(field), field: field, in: said, isFlat: isFlat)
        }
        /// The prompt in a field of its own, which may also be called `question` or `instruction`.
        func stated() throws(TaskFileFault) -> RowConversation? {
            if let prompt = said["prompt"] { return try Written.prompt(prompt, field: "prompt", in: said, isFlat: isFlat) }
            guard let other = try OtherPrompt.find(in: said) else { return nil }
            let prompt = isFlat ? try OtherPrompt.instructed(other.value, in: said) : other.value
            return try Written.prompt(prompt, field: "prompt", in: said, isFlat: isFlat)
        }
        let noPrompt = TaskFileFault.preference(.missing(field: "prompt", known: members.keys.sorted()))
        if said["chosen"] == nil && said["rejected"] == nil && said["completion"] != nil {
            let response = try written("completion")
            guard let prompt = response.prompt == nil ? try stated() : response.prompt else { throw noPrompt }
            conversation = prompt
            let isGood = try said["label"].map { label throws(TaskFileFault) in try Self.label(label) } ?? true
            (chosen, rejected) = isGood ? (response.text, nil) : (nil, response.text)
            return
        }
        var (first, second) = (try written("chosen"), try written("rejected"))
        if let one = first.prompt, let other = second.prompt, one.asked != other.asked { throw .preference(.twoPrompts) }
        if let prompt = first.prompt ?? second.prompt {
            conversation = prompt
        } else if let prompt = try stated() {
            conversation = prompt
        } else if first.isMessage || second.isMessage {
            throw noPrompt
        } else {
            conversation = try RowConversation(
                .string(try Written.cutBeginning(of: &first, &second)), field: "prompt", in: said, isFlat: isFlat)
        }
        if first.text.withoutOuterSpace == second.text.withoutOuterSpace { throw .preference(.equalResponses) }
        (chosen, rejected) = (first.text, second.text)
    }

    /// Whether a label calls a completion good: true or false, which tables write as words or digits.
    private static func label(_ value: JSONNode) throws(TaskFileFault) -> Bool {
        switch value.anything.withoutOuterSpace.lowercased() {
        case "true", "1", "1.0": true
        case "false", "0", "0.0": false
        default: throw .wrongType(field: "label", found: value.name, expected: "true where the completion is good, else false")
        }
    }

    private static func doubt(_ value: JSONNode, _ hasDecimalCommas: Bool) throws(TaskFileFault) -> Float {
        let written = value.anything.withoutOuterSpace
        guard let doubt = Float(hasDecimalCommas ? written.replacing(",", with: ".") : written), (0..<0.5).contains(doubt) else {
            throw .wrongType(
                field: "doubt", found: value.name, expected: "the chance that the row is wrong, from 0 up to below 0.5; else leave it out")
        }
        return doubt
    }
}

/// A response as a row writes it, with the prompt where the same field holds that, too.
private struct Written {
    private(set) var text: String
    let prompt: RowConversation?
    /// Whether it is a message and no plain text.
    let isMessage: Bool

    /// The response in a field: a text, an assistant's message, or the end of a conversation.
    init(_ value: JSONNode, field: String, in members: [String: JSONNode], isFlat: Bool) throws(TaskFileFault) {
        let value = Dialogue.messages(in: value) ?? (value.isMessage ? .array([value]) : value)
        switch value {
        case .string(let plain) where !isFlat && TemplatedText.turns(in: plain)?.contains { $0.speaker == .user } == true:
            prompt = try RowConversation(value, field: field, in: members)
            (text, isMessage) = (prompt?.reply ?? "", true)
        case .string(let plain): (text, prompt, isMessage) = (isFlat ? plain : TemplatedText.withoutEnd(plain), nil, false)
        case .array(let messages):
            guard let last = messages.last, RowConversation.speaker(of: (last[["role"]] ?? last[["from"]])?.anything ?? "") == .assistant
            else { throw .preference(.noResponse(field: field)) }
            prompt = messages.count == 1 ? nil : try RowConversation(value, field: field, in: members, mayEndInReply: true, isFlat: isFlat)
            let reply = prompt == nil ? try RowConversation.reply(in: messages, field: field, isFlat: isFlat) : prompt?.reply
            (text, isMessage) = (reply ?? "", true)
        default: throw .wrongType(field: field, found: value.name, expected: "text, or a list of messages")
        }
        if text.withoutOuterSpace.isEmpty { throw .blank(field: field) }
    }

    /// The conversation of a prompt, also of one that ends where the assistant is to speak.
    static func prompt(
        _ value: JSONNode, field: String, in members: [String: JSONNode], isFlat: Bool
    ) throws(TaskFileFault) -> RowConversation {
        var value = value
        if case .array(var messages)? = Dialogue.messages(in: value) {
            if case .object(let last)? = messages.last, last["content"] == .string("") { messages.removeLast() }
            value = .array(messages)
        }
        return try RowConversation(value, field: field, in: members, isFlat: isFlat)
    }

    /// The words that two texts begin with, which are their prompt; the texts go on with the space before what differs, as TRL has it.
    static func cutBeginning(of first: inout Written, _ second: inout Written) throws(TaskFileFault) -> String {
        let common = zip(first.text, second.text).prefix { $0 == $1 }.count
        let beginning = first.text.prefix(common)
        guard let last = beginning.lastIndex(where: \.isWhitespace) else { throw .preference(.noBeginning) }
        let prompt = beginning[last] == " " ? beginning[..<last] : beginning[...last]
        if prompt.allSatisfy(\.isWhitespace) { throw .preference(.noBeginning) }
        (first.text, second.text) = (String(first.text.dropFirst(prompt.count)), String(second.text.dropFirst(prompt.count)))
        for (written, field) in [(first, "chosen"), (second, "rejected")] where written.text.withoutOuterSpace.isEmpty {
            throw .blank(field: field)
        }
        return String(prompt)
    }
}

/// Texts that spell a conversation, as those of Anthropic's hh-rlhf: paragraphs that begin with `Human:` or `Assistant:`.
private enum Dialogue {
    private static let roles = [("Human:", "user"), ("Assistant:", "assistant")]

    /// The conversation as messages; nil for what is none.
    static func messages(in value: JSONNode) -> JSONNode? {
        guard case .string(let text) = value, text.withoutOuterSpace.hasPrefix(roles[0].0) else { return nil }
        var turns: [(role: String, content: String)] = []
        for paragraph in text.withoutOuterSpace.split(separator: "\n\n", omittingEmptySubsequences: false) {
            if let (mark, role) = roles.first(where: { paragraph.hasPrefix($0.0) }) {
                turns.append((role, String(paragraph.dropFirst(mark.count))))
            } else {
                turns[turns.count - 1].content += "\n\n" + paragraph
            }
        }
        // A text that only begins so is a text.
        guard turns.count > 1 else { return nil }
        return .array(turns.map { .object(["role": .string($0.role), "content": .string($0.content.withoutOuterSpace)]) })
    }
}
