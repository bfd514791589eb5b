public import Autodidact
import Texts

/// A file of preferences in one of TRL's forms: `prompt`, `chosen` and `rejected`, or `prompt`, `completion` and `label`.
///
/// Each may be a text or a list of messages. `chosen` and `rejected` may be whole conversations, or texts that begin with the prompt, so
/// that it is said nowhere else; texts such as `Human: … Assistant: …` are conversations, too. Without a `label` a completion is good. The
/// text of a prompt decides its split as in task files. Rows that answer a conversation of several turns are left out: published files
/// have many of them.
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
    private(set) var lines: [Int] = []
    /// Rows that state again what an earlier one does; they are left out.
    public private(set) var repetitions: [(line: Int, earlier: Int)]
    /// Rows that cannot be used, and why; they are left out.
    public private(set) var omissions: [(line: Int, fault: TaskFileFault)] = []
    /// The code page that was guessed, where the file is in no form of Unicode.
    public let encodingGuess: EncodingGuess?
    private var faults: [(line: Int, fault: TaskFileFault)]

    /// The preferences that a file states.
    ///
    /// - Parameter name: The file as messages should name it.
    /// - Throws: `TaskFileError` with the first fault.
    public init(_ bytes: [UInt8], named name: String) throws(TaskFileError) {
        let (file, faults) = try Self.examine(bytes, named: name)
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
    ) throws(TaskFileError) -> (file: PreferenceFile, faults: [TaskFileError]) {
        let rows: RowFile
        do {
            rows = try RowFile(bytes, named: name, columns: ColumnNames(whole: PreferenceRow.responses))
        } catch {
            throw error.fault == .noRows ? TaskFileError(file: name, fault: .preference(.noRows)) : error
        }
        let file = try PreferenceFile(rows)
        return (file, file.faults.map { TaskFileError(file: name, line: $0.line, unit: rows.unit, fault: $0.fault) })
    }

    private init(_ rows: RowFile) throws(TaskFileError) {
        (file, contentHash, unit, encodingGuess) = (rows.name, rows.contentHash, rows.unit, rows.encodingGuess)
        (repetitions, faults) = (rows.repetitions, rows.faults)
        var known: [GivenPreference.ID: (line: Int, doubt: Float)] = [:]
        for found in rows.rows {
            do throws(TaskFileFault) {
                let row = try PreferenceRow(try RowReading.members(of: found), hasDecimalCommas: rows.numbers.hasDecimalCommas)
                let preference = GivenPreference(
                    question: JSONLTask.question(row.prompt, in: rows.name), chosen: row.chosen, rejected: row.rejected, doubt: row.doubt)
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
        omit()
    }

    /// Leaves out rows of several turns, and others that published files have where they are few; none where nothing else is there.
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
    let prompt: String
    private(set) var chosen: String?
    private(set) var rejected: String?
    let doubt: Float

    /// The fields that hold responses.
    static let responses: Set<String> = ["chosen", "rejected", "completion"]

    /// The row that an object's members state; `hasDecimalCommas` says how a table writes its numbers.
    init(_ members: [String: JSONNode], hasDecimalCommas: Bool = false) throws(TaskFileFault) {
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
        if said["chosen"] == nil && said["rejected"] == nil && said["completion"] != nil {
            let response = try Written(try value("completion"), field: "completion")
            if response.prompt == nil { try Self.findPrompt(in: &said) }
            prompt = if let stated = response.prompt { stated } else { try Written.prompt(try value("prompt"), field: "prompt") }
            let isGood = try said["label"].map { label throws(TaskFileFault) in try Self.label(label) } ?? true
            (chosen, rejected) = isGood ? (response.text, nil) : (nil, response.text)
            return
        }
        var (first, second) = (
            try Written(try value("chosen"), field: "chosen"), try Written(try value("rejected"), field: "rejected")
        )
        if let one = first.prompt, let other = second.prompt, one != other { throw .preference(.twoPrompts) }
        if first.prompt == nil && second.prompt == nil { try Self.findPrompt(in: &said) }
        if let stated = first.prompt ?? second.prompt {
            prompt = stated
        } else if let stated = said["prompt"] {
            prompt = try Written.prompt(stated, field: "prompt")
        } else if first.isMessage || second.isMessage {
            prompt = try Written.prompt(try value("prompt"), field: "prompt")
        } else {
            prompt = try Written.cutBeginning(of: &first, &second)
        }
        if first.text.withoutOuterSpace == second.text.withoutOuterSpace { throw .preference(.equalResponses) }
        (chosen, rejected) = (first.text, second.text)
    }

    /// Puts the prompt of rows that call it `question` or `instruction` where others have it.
    private static func findPrompt(in said: inout [String: JSONNode]) throws(TaskFileFault) {
        guard said["prompt"] == nil, let other = try OtherPrompt.find(in: said) else { return }
        said["prompt"] = try OtherPrompt.instructed(other.value, in: said)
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
    let prompt: String?
    /// Whether it is a message and no plain text.
    let isMessage: Bool

    /// The response in a field: a text, or the assistant's message that ends a list.
    init(_ value: JSONNode, field: String) throws(TaskFileFault) {
        let value = Dialogue.messages(in: value) ?? value
        switch value {
        case .string(let plain): (text, prompt, isMessage) = (plain, nil, false)
        case .array(let messages):
            guard case .object(let last)? = messages.last, last["role"] == .string("assistant"), case .string(let said)? = last["content"]
            else { throw .preference(.noResponse(field: field)) }
            let before = messages.dropLast()
            prompt = before.isEmpty ? nil : try TaskRow.text(of: .array(Array(before)), field: field).prompt
            (text, isMessage) = (said, true)
        default: throw .wrongType(field: field, found: value.name, expected: "text, or a list of messages")
        }
        if text.withoutOuterSpace.isEmpty { throw .blank(field: field) }
    }

    /// The text of a prompt, also of one that ends where the assistant is to speak.
    static func prompt(_ value: JSONNode, field: String) throws(TaskFileFault) -> String {
        guard case .array(var messages)? = Dialogue.messages(in: value) else { return try TaskRow.text(of: value, field: field).prompt }
        if case .object(let last)? = messages.last, last["content"] == .string("") { messages.removeLast() }
        return try TaskRow.text(of: .array(messages), field: field).prompt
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
