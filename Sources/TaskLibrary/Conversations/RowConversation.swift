import Autodidact
import ImageFiles
import Synchronization
import Texts

/// The conversation of a row, in any common form: a text, OpenAI's messages, ShareGPT's turns, Alpaca's history, or templated text.
struct RowConversation: Sendable, Hashable {
    /// The messages up to the answer, with the row's tools and template arguments.
    private(set) var asked = AskedConversation([])
    /// The assistant's turn that ends the row, with its calls in the tagged form; nil if there is none.
    private(set) var reply: String?
    /// Facts about the reading that the user should know.
    private(set) var remarks: Set<RowRemark> = []

    /// The conversation in a field of a row, completed by the row's `system`, `history`, `tools` and `chat_template_kwargs`.
    ///
    /// - Parameters:
    ///   - mayEndInReply: Whether a list of messages may end in the answer; by default the field's name decides.
    ///   - readsSystem: Whether a field `system` counts; `--prompt-field` is the way to leave it out.
    ///   - isFlat: Whether the row becomes one user's message, as in the releases before conversations; their runs resume that way.
    init(
        _ value: JSONNode, field: String, in members: [String: JSONNode], mayEndInReply: Bool? = nil, readsSystem: Bool = true,
        isFlat: Bool = false
    ) throws(TaskFileFault) {
        var mayEnd = mayEndInReply ?? RowFields.mayEndInReply(field)
        switch value {
        case .string(let text):
            if !isFlat, let turns = TemplatedText.turns(in: text) {
                (asked.turns, mayEnd) = (turns, true)
                remarks.insert(.templated)
            } else {
                asked.turns = (isFlat ? [] : try history(in: members)) + [ConversationTurn(.user, text)]
            }
        case .array(let messages):
            for message in mayEnd && !isFlat ? weighted(messages) : messages[...] { asked.turns.append(try turn(message, field: field)) }
        default: throw .wrongType(field: field, found: value.name, expected: "text, or a list of messages")
        }
        let roles = asked.turns.map(\.speaker.rawValue)
        if mayEnd { takeReply(withCalls: !isFlat) }
        guard let last = asked.turns.last, [.user, .tool].contains(last.speaker), asked.turns.contains(where: { $0.speaker == .user })
        else {
            throw .turns(field: field, roles: roles)
        }
        if last.speaker == .user && last.text.withoutOuterSpace.isEmpty { throw .blank(field: field) }
        if isFlat {
            guard asked.turns.count == (asked.turns[0].speaker == .system ? 2 : 1) else { throw .turns(field: field, roles: roles) }
            (asked, remarks) = (AskedConversation([ConversationTurn(.user, asked.transcript)]), [])
            return
        }
        try complete(from: members, hasMessages: value.isList, readsSystem: readsSystem)
        noteUnread(in: members, hasMessages: value.isList)
        if asked.turns.contains(where: { TemplatedText.spellsMark($0.text) }) { remarks.insert(.specialTokens) }
    }

    /// The reply that an assistant's messages make, with its calls in the tagged form; nil if they say nothing.
    static func reply(in messages: [JSONNode], field: String, isFlat: Bool = false) throws(TaskFileFault) -> String? {
        let question = JSONNode.object(["role": .string("user"), "content": .string("?")])
        return try RowConversation(.array([question] + messages), field: field, in: [:], mayEndInReply: true, isFlat: isFlat).reply
    }

    /// The last text of a user.
    var question: String {
        get { asked.turns.last { $0.speaker == .user }?.text ?? "" }
        set { if let place = asked.turns.lastIndex(where: { $0.speaker == .user }) { asked.turns[place].text = newValue } }
    }

    /// Puts images in the places of their placeholders if there is one for each, and else before the user's first text.
    mutating func show(_ images: [ImageID]) {
        let users = asked.turns.indices.filter { asked.turns[$0].speaker == .user }
        let pieces = users.map { asked.turns[$0].text.split(separator: JobColumns.imagePlaceholder, omittingEmptySubsequences: false) }
        guard pieces.joined().count - pieces.count == images.count else {
            asked.turns[users[0]].text = images.map(\.mark).joined() + asked.turns[users[0]].text
            return
        }
        var rest = images[...]
        for (place, texts) in zip(users, pieces) {
            asked.turns[place].text = texts.dropFirst().reduce(String(texts[0])) { $0 + rest.removeFirst().mark + $1 }
        }
    }

    /// Leaves out the first message if it is this system message.
    mutating func drop(system: String) {
        if asked.turns[0].speaker == .system && asked.turns[0].text.withoutOuterSpace == system { asked.turns.removeFirst() }
    }

    /// Whether the value of a field `history`, `tools` or `functions` is read as a part of a conversation.
    static func reads(_ value: JSONNode, in field: String) -> Bool {
        if ["", "[]"].contains(value.anything.withoutOuterSpace) { return true }
        guard field == "history" else { return tools(value) != nil }
        guard case .array(let entries) = value.spelled else { return false }
        return entries.allSatisfy { $0.isMessage || $0.exchange != nil }
    }

    /// The messages without the last exchanges if their answers have the `weight` 0, with which OpenAI's files exclude them from training.
    private mutating func weighted(_ messages: [JSONNode]) -> ArraySlice<JSONNode> {
        func isAnswer(_ message: JSONNode) -> Bool {
            Self.speaker(of: (message[["role"]] ?? message[["from"]])?.anything ?? "") == .assistant
        }
        func counts(_ message: JSONNode) -> Bool {
            isAnswer(message) && (message[["weight"]] ?? message[["loss_weight"]]).flatMap { Double($0.anything) } != 0
        }
        guard let last = messages.last, isAnswer(last), !counts(last) else { return messages[...] }
        remarks.insert(.unweighted)
        if let answer = messages.lastIndex(where: counts) { return messages[...answer] }
        return messages[...(messages.lastIndex { !isAnswer($0) } ?? 0)]
    }

    /// Takes the assistant's last turns off as the reply; some files have its words and its calls in two.
    private mutating func takeReply(withCalls: Bool) {
        let start = (asked.turns.lastIndex { $0.speaker != .assistant } ?? -1) + 1, turns = asked.turns[start...]
        let words = turns.map(\.text).filter { !$0.withoutOuterSpace.isEmpty }.joined(separator: "\n")
        let text = ToolCall.text(words, calling: withCalls ? turns.flatMap(\.calls) : [])
        reply = text.isEmpty ? nil : text
        asked.turns.removeSubrange(start...)
    }

    private mutating func complete(from members: [String: JSONNode], hasMessages: Bool, readsSystem: Bool) throws(TaskFileFault) {
        for field in ["system", "system_prompt", "system_message"] {
            guard let value = members[field] else { continue }
            // Beside a prompt, a column of that name may hold anything.
            guard let text = try? Self.text(of: value, by: .system, field: field) else {
                remarks.insert(.unread(field))
                continue
            }
            if text.withoutOuterSpace.isEmpty { continue }
            if asked.turns[0].speaker != .system && readsSystem {
                asked.turns.insert(ConversationTurn(.system, text), at: 0)
            } else if asked.turns[0].text.withoutOuterSpace != text.withoutOuterSpace {
                remarks.insert(.unread(field))
            }
        }
        for field in ["tools", "functions"] {
            guard let value = members[field], asked.tools == nil, !["", "[]"].contains(value.anything.withoutOuterSpace) else { continue }
            asked.tools = Self.tools(value)
            // Beside a plain prompt, a column of that name may hold anything.
            guard asked.tools == nil else { continue }
            remarks.insert(.unread(field))
            guard hasMessages else { continue }
            throw .wrongType(field: field, found: value.name, expected: "a list of functions, each an object with a 'name'")
        }
        if let value = members["chat_template_kwargs"]?.spelled, value != .object([:]) {
            guard case .object = value else { throw .wrongType(field: "chat_template_kwargs", found: value.name, expected: "an object") }
            asked.arguments = value.text
        }
    }

    /// Remarks on the fields that other tools would show to a model, and that this conversation lacks.
    private mutating func noteUnread(in members: [String: JSONNode], hasMessages: Bool) {
        for (field, value) in members where Self.textFields.contains(field) || hasMessages && Self.requestFields.contains(field) {
            let text = value.anything.withoutOuterSpace
            if ["", "[]", "{}"].contains(text) || field == "tool_choice" && text == "auto" { continue }
            if !asked.turns.contains(where: { $0.text.contains(text.prefix { !$0.isNewline }.prefix(20)) }) {
                remarks.insert(.unread(field))
            }
        }
    }

    private static let textFields: Set = ["instruction", "instructions", "input", "images", "image"]
    private static let requestFields: Set = [
        "history", "audios", "videos", "documents", "tool_calls", "tool_choice", "response_format",
    ]

    /// The definitions of tools as chat templates get them; nil if the value is not a list of functions.
    private static func tools(_ value: JSONNode) -> String? {
        if let last = lastTools.withLock({ $0 }), last.value == value { return last.definitions }
        let definitions = definitions(of: value)
        lastTools.withLock { $0 = (value, definitions) }
        return definitions
    }

    /// The tools that were read last: most files repeat the same in every row.
    private static let lastTools = Mutex<(value: JSONNode, definitions: String?)?>(nil)

    private static func definitions(of value: JSONNode) -> String? {
        let written = if case .string(let text) = value, (try? JSONNode.read(text)) != nil { text } else { value.spelled.text }
        guard let parts = JSONNode.parts(of: written.withoutOuterSpace) else { return nil }
        var definitions: [String] = []
        for tool in parts.first?.name == nil ? parts.map(\.text) : [written.withoutOuterSpace] {
            let function = JSONNode.parts(of: tool)?.first { $0.name == "function" }?.text ?? tool
            guard case .string? = (try? JSONNode.read(function))?[["name"]] else { return nil }
            definitions.append(AskedConversation.toolDefinition(ofFunction: function))
        }
        return JSONNode.spaced("[" + definitions.joined(separator: ", ") + "]")
    }

    /// The earlier turns of a row in Alpaca's form: pairs of a question and its answer, or messages.
    private mutating func history(in members: [String: JSONNode]) throws(TaskFileFault) -> [ConversationTurn] {
        guard let value = members["history"] else { return [] }
        guard Self.reads(value, in: "history") else {
            remarks.insert(.unread("history"))
            return []
        }
        guard case .array(let entries) = value.spelled else { return [] }
        var turns: [ConversationTurn] = []
        for entry in entries {
            if let exchange = entry.exchange { turns += exchange } else { turns.append(try turn(entry, field: "history")) }
        }
        return turns
    }
}

// MARK: - Messages

extension RowConversation {
    private static let speakers: [String: ConversationTurn.Speaker] = [
        "system": .system, "developer": .system, "user": .user, "human": .user, "assistant": .assistant, "gpt": .assistant,
        "model": .assistant, "bot": .assistant, "chatgpt": .assistant, "function_call": .assistant, "tool": .tool, "function": .tool,
        "observation": .tool, "ipython": .tool, "function_response": .tool, "chatbot": .assistant, "ai": .assistant,
    ]

    /// Members of a message that are not meant for the model.
    private static let annotations: Set = ["type", "annotations", "weight", "loss_weight"]

    /// The speaker that a role names in any of the forms; nil if it names none.
    static func speaker(of role: String) -> ConversationTurn.Speaker? { speakers[role.lowercased()] }

    private mutating func turn(_ message: JSONNode, field: String) throws(TaskFileFault) -> ConversationTurn {
        let expected = "text, or messages with a role and a text as content"
        guard case .object(let written) = message else { throw .wrongType(field: field, found: "a list", expected: expected) }
        var parts = written.filter { $0.value != .null }
        guard case .string(let role)? = parts.removeValue(forKey: "role") ?? parts.removeValue(forKey: "from") else {
            throw .wrongType(field: field, found: "a list", expected: expected)
        }
        guard let speaker = Self.speaker(of: role) else {
            throw .wrongType(field: field, found: "the role '\(role.prefix(40))'", expected: "the roles system, user, assistant and tool")
        }
        let content = parts.removeValue(forKey: "content") ?? parts.removeValue(forKey: "value") ?? parts.removeValue(forKey: "refusal")
        var turn = try self.turn(of: speaker, content: content ?? .string(""), field: field)
        if role == "function_call" { (turn.calls, turn.text) = (try Self.calls(.string(turn.text), field: field), "") }
        for name in ["tool_calls", "function_call"] where speaker == .assistant {
            if let calls = parts.removeValue(forKey: name) { turn.calls += try Self.calls(calls, field: field) }
        }
        if case .string(let name)? = parts.removeValue(forKey: "name") { turn.name = name }
        if case .string(let id)? = parts.removeValue(forKey: "tool_call_id"), speaker == .tool { turn.callID = id }
        for (name, value) in parts where !Self.annotations.contains(name) && !["", "[]"].contains(value.anything) {
            remarks.insert(.unread("\(field).\(name)"))
        }
        return turn
    }

    /// The turn with a message's content, of which an assistant's parts may be calls or thoughts.
    private mutating func turn(of speaker: ConversationTurn.Speaker, content: JSONNode, field: String) throws(TaskFileFault)
        -> ConversationTurn
    {
        guard speaker == .assistant, case .array(let parts) = content else {
            return ConversationTurn(speaker, try Self.text(of: content, by: speaker, field: field))
        }
        var texts: [JSONNode] = []
        var calls: [ToolCall] = []
        for part in parts {
            let type = part[["type"]]?.anything ?? ""
            switch type {
            case "tool_call": calls += try Self.calls(part[["value"]] ?? part, field: field)
            case "reasoning", "thinking": remarks.insert(.unreadPart(type: type, field: field))
            default: texts.append(part)
            }
        }
        var turn = ConversationTurn(speaker, try Self.text(of: .array(texts), by: speaker, field: field))
        turn.calls = calls
        return turn
    }

    /// The text of a message: itself, its texts on a line each with its images, or a tool's result as JSON.
    private static func text(of content: JSONNode, by speaker: ConversationTurn.Speaker, field: String) throws(TaskFileFault) -> String {
        if case .string(let text) = content { return text }
        if case .array(let parts) = content {
            let read = parts.compactMap { part -> ContentPart? in
                // `RowImages` has put a reference into each part whose image it has read.
                if speaker != .assistant, case .string(let source)? = ImagePart(part)?.source {
                    return ImageID(reference: source).map(ContentPart.image)
                }
                guard case .string(let text)? = part[["text"]] ?? part[["value"]], case .string(let type)? = part[["type"]] else {
                    return nil
                }
                return ["text", "input_text", "output_text"].contains(type) ? .text(text) : nil
            }
            if read.count == parts.count { return String(messageParts: read) }
        }
        guard speaker != .tool else { return JSONNode.spaced(content.text) }
        if content.elements?.contains(where: { ImagePart($0) != nil }) == true {
            let place = speaker == .assistant ? "an assistant's message" : "a message, but only text is read here"
            throw .unreadable(field: field, problem: "there is an image in \(place); remove the image, or leave the row out")
        }
        throw .wrongType(field: field, found: "a list", expected: "text, or messages with a role and a text as content")
    }

    /// The calls of a message: one or a list, each with `name` and `arguments`, by themselves or within `function`.
    private static func calls(_ value: JSONNode, field: String) throws(TaskFileFault) -> [ToolCall] {
        var value = value
        if case .string(let text) = value { value = JSONNode.keepingArguments(in: text.withoutOuterSpace) ?? value }
        let nodes = if case .array(let nodes) = value { nodes } else { [value] }
        return try nodes.map { node throws(TaskFileFault) in
            let function = node[["function"]] ?? node, given = function[["arguments"]] ?? function[["parameters"]] ?? .null
            let arguments = given == .null || given.anything.withoutOuterSpace.isEmpty ? "{}" : given.anything
            guard case .string(let name)? = function[["name"]], !name.isEmpty, case .object? = try? JSONNode.read(arguments) else {
                throw .wrongType(
                    field: field, found: "a tool call that cannot be read", expected: "calls with a 'name' and a JSON object as 'arguments'"
                )
            }
            let id = if case .string(let id)? = node[["id"]] { id } else { "" }
            return ToolCall(id: id, name: name, arguments: JSONNode.spaced(arguments))
        }
    }
}

extension JSONNode {
    var isList: Bool { if case .array = self { true } else { false } }

    /// The two turns of a pair of a question and its answer; nil for any other value.
    fileprivate var exchange: [ConversationTurn]? {
        guard case .array(let pair) = self, pair.count == 2, case .string(let question) = pair[0], case .string(let answer) = pair[1]
        else { return nil }
        return [ConversationTurn(.user, question), ConversationTurn(.assistant, answer)]
    }

    /// JSON on one line as chat templates write it: a space after each comma and colon, and members in their order.
    ///
    /// - Parameter keepsNulls: Whether members that are null stay.
    static func spaced(_ json: String, keepsNulls: Bool = true) -> String {
        let json = json.withoutOuterSpace
        guard let parts = parts(of: json) else { return (try? read(json, keepsNumbers: true))?.text ?? json }
        guard json.hasPrefix("{") else { return "[" + parts.map { spaced($0.text, keepsNulls: keepsNulls) }.joined(separator: ", ") + "]" }
        let members = parts.filter { keepsNulls || $0.text.withoutOuterSpace != "null" }.map {
            JSONNode.string($0.name ?? "").text + ": " + spaced($0.text, keepsNulls: keepsNulls)
        }
        return "{" + members.joined(separator: ", ") + "}"
    }
}

extension AskedConversation {
    /// The members of a row that is read as this conversation.
    var members: [String: JSONNode] {
        let messages = turns.map { turn in
            let calls = turn.calls.map {
                JSONNode.object(["id": .string($0.id), "name": .string($0.name), "arguments": .string($0.arguments)])
            }
            let parts: [String: JSONNode?] = [
                "role": .string(turn.speaker.rawValue), "content": .string(turn.text), "name": turn.name.map(JSONNode.string),
                "tool_call_id": turn.callID.map(JSONNode.string), "tool_calls": calls.isEmpty ? nil : .array(calls),
            ]
            return JSONNode.object(parts.compactMapValues(\.self))
        }
        let all = ["prompt": .array(messages), "tools": tools.map(JSONNode.string), "chat_template_kwargs": arguments.map(JSONNode.string)]
        return all.compactMapValues(\.self)
    }
}

extension RowFile {
    /// Whether some row has a system message that `RowFields.isFlat` puts before the user's text.
    package func hasSystemMessages(fields: RowFields) -> Bool {
        rows.contains { row in
            // A row that cannot be read was not trained on.
            guard let members = try? RowReading.said(in: row.members(), names: ColumnNames(fields)),
                let (field, value) = try? TaskRow.prompt(in: members, fields: fields)
            else { return false }
            let beside = field == RowFields.defaultPrompt && fields.prompt == nil ? members.filter { $0.key == "system" } : [:]
            return (try? RowConversation(value, field: field, in: beside))?.asked.turns.first?.speaker == .system
        }
    }
}
