import Autodidact
import Texts

/// The content of a row of preferences.
struct PreferenceRow: Sendable, Hashable {
    let conversation: RowConversation
    private(set) var chosen: String?
    private(set) var rejected: String?
    let doubt: Float

    /// The fields that hold responses.
    static let responses = Set(["completion"] + pairNames.flatMap { [$0.chosen, $0.rejected] })

    /// The names under which data sets and OpenAI's fine-tuning have the better and the worse response.
    static let pairNames: [(chosen: String, rejected: String)] = [
        ("chosen", "rejected"), ("preferred_output", "non_preferred_output"), ("chosen_response", "rejected_response"),
        ("response_chosen", "response_rejected"), ("chosen_answer", "rejected_answer"), ("preferred_response", "rejected_response"),
        ("preferred", "dispreferred"),
    ]

    /// The row that an object's members state; `hasDecimalCommas` says how a table writes its numbers.
    init(_ members: [String: JSONNode], hasDecimalCommas: Bool = false, isFlat: Bool = false) throws(TaskFileFault) {
        var said: [String: JSONNode] = [:]
        for (name, value) in members where value != .null {
            let plain = name.withoutOuterSpace.lowercased()
            said[members[plain] == nil ? plain : name] = value.withSpelledTurns
        }
        // OpenAI's fine-tuning has the conversation and its tools within `input`.
        if said["prompt"] == nil, case .object(let input)? = said["input"], let messages = input["messages"] {
            (said["prompt"], said["tools"], said["input"]) = (messages, input["tools"] ?? said["tools"], nil)
        }
        let found = Self.pairNames.first { said["completion"] == nil && said[$0.chosen] != nil && said[$0.rejected] != nil }
        let names = found ?? Self.pairNames[0]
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
        if said[names.chosen] == nil && said[names.rejected] == nil && said["completion"] != nil {
            let response = try written("completion")
            guard let prompt = response.prompt == nil ? try stated() : response.prompt else { throw noPrompt }
            conversation = prompt
            let isGood = try said["label"].map { label throws(TaskFileFault) in try Self.label(label) } ?? true
            (chosen, rejected) = isGood ? (response.text, nil) : (nil, response.text)
            return
        }
        var (first, second) = (try written(names.chosen), try written(names.rejected))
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
        default: throw .wrongType(field: "label", found: value.name, expected: "true if the completion is good, else false")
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

/// A response as a row writes it, with the prompt if the same field holds that too.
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

    /// The conversation of a prompt, also of one that ends in an empty turn of the assistant.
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

    /// Removes the common beginning of two texts and returns it as their prompt; the last space stays with the responses, as in TRL.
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

    /// The conversation as messages; nil for any other value.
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
