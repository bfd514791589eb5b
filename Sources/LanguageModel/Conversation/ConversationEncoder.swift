import Texts

/// An encoder of conversations: messages to tokens and back, in one chat format and with one tokenizer.
public struct ConversationEncoder: Sendable {
    /// How messages are laid out.
    public let format: ConversationFormat
    /// The tokenizer.
    public let tokenizer: BPETokenizer
    /// The token that ends a turn, on which generation stops; nil if turns have no marks.
    public let endOfTurn: Int32?
    /// The system message of every conversation that has none of its own; nil for the format's default.
    public internal(set) var instruction: String?
    /// Whether a system message is a turn of its own; otherwise it precedes the user's next text, with a blank line.
    public internal(set) var hasSystemTurn = false
    /// The syntax in which the model's own template writes tool calls; nil if it writes none that is known.
    let ownToolCallSyntax: ToolCallSyntax?
    var toolLayout = ToolLayoutCache()

    /// An encoder; every mark of the format must be an added token of the tokenizer.
    /// - Throws: `ConversationError.missingMark`, `.unfitMark`.
    public init(_ format: ConversationFormat, tokenizer: BPETokenizer) throws(ConversationError) {
        for mark in format.marks {
            guard let token = tokenizer.addedTokens.first(where: { $0.content.utf8.elementsEqual(mark.utf8) }) else {
                throw .missingMark(mark, format: format.name)
            }
            // Such a token would change the adjacent text, or not be found in the template's own text.
            guard !token.isSingleWord, !token.takesSpaceBefore, !token.takesSpaceAfter else {
                throw .unfitMark(mark, format: format.name)
            }
        }
        self.format = format
        self.tokenizer = tokenizer
        (hasSystemTurn, ownToolCallSyntax) = (format.takesSystemMessages, ToolCallSyntax(of: format))
        if case .template(let layout) = format.layout {
            endOfTurn = Self.endOfTurn(under: layout, tokenizer)
        } else {
            endOfTurn = format.endOfTurn.flatMap { tokenizer.id(ofToken: $0) }
        }
    }

    /// An encoder of plain text.
    public init(plain tokenizer: BPETokenizer) {
        (format, self.tokenizer, endOfTurn, ownToolCallSyntax) = (.plain, tokenizer, nil, nil)
    }

    /// The tokens of messages.
    ///
    /// - Parameter opensReply: Whether the assistant's turn is opened at the end.
    /// - Precondition: A model's own template does not refuse the messages; if it may, use `prompt(of:)`, which throws.
    public func tokens(of messages: [Message], opensReply: Bool) -> [Int32] {
        if case .template(let layout) = format.layout {
            return tokenizer.encode(layout.partsTaken(of: prepared(messages), opensReply: opensReply))
        }
        let parts = format.turns(of: prepared(messages), from: 0).flatMap(\.parts) + [.template(opensReply ? format.replyOpening : "")]
        return beginning + tokenizer.encode(parts, isContinuation: !beginning.isEmpty)
    }

    /// The tokens before the first turn.
    var beginning: [Int32] {
        // Templates write their own beginning; without one the tokenizer's files define it.
        format.layout == .plain ? tokenizer.framing.before : []
    }
}

extension ConversationEncoder {
    /// The message in the tokens between two turns of the assistant, which hold the end of the first turn if it was cut off, the other
    /// side's turn, and the opening of the next.
    ///
    /// - Throws: `ConversationError.unexpectedTokens`.
    public func observation(in tokens: [Int32]) throws(ConversationError) -> String {
        let mark: String
        switch format.layout {
        case .plain: return format.endsLines ? tokenizer.decode(tokens).trimming("\n", at: .both) : tokenizer.decode(tokens)
        case .template(let layout): return try observation(in: tokens, under: layout)
        case .chatML: mark = ChatMLLayout.start
        case .headers: mark = HeaderLayout.start
        }
        let start = tokenizer.id(ofToken: mark)
        guard let first = tokens.firstIndex(where: { $0 == start }) else {
            throw .unexpectedTokens(at: 0, format: format.name, reason: "there is no turn between two assistant turns")
        }
        let turns = try turns(in: Array(tokens[first...]))
        guard turns.count == 2, let said = turns.first, let next = turns.last, next.messages.first?.role == .assistant, !next.isClosed
        else {
            throw .unexpectedTokens(at: first, format: format.name, reason: "exactly one turn is expected between two assistant turns")
        }
        return said.messages.map(\.content).joined(separator: "\n")
    }
}

extension ConversationEncoder {
    /// The tokens of messages with the assistant's turn opened: the prompt that a model continues.
    ///
    /// - Throws: `ConversationError.refusedByTemplate`, `.unusableTemplate`; never with a format by name.
    public func prompt(of messages: [Message]) throws(ConversationError) -> [Int32] {
        guard case .template(let layout) = format.layout else { return tokens(of: messages, opensReply: true) }
        return tokenizer.encode(try layout.parts(of: prepared(messages), opensReply: true))
    }

    /// The tokens of a question with the assistant's turn opened.
    public func prompt(for question: String) -> [Int32] {
        guard case .template(let layout) = format.layout else { return tokens(of: [Message(.user, question)], opensReply: true) }
        return tokenizer.encode(layout.parts(ofQuestion: question, asked: prepared))
    }

    /// The tokens between an answer of the assistant and its next: the end of the turn if it was cut off, a user's turn that says the
    /// text, and the opening of the next answer.
    ///
    /// - Parameter isClosed: Whether the answer ended in the token that ends a turn.
    public func followUp(to text: String, isClosed: Bool) -> [Int32] {
        if case .template(let layout) = format.layout {
            return tokens(behindAnswer: layout.parts(ofFollowUp: text, asked: prepared), isClosed: isClosed)
        }
        var dialogue = Dialogue(self)
        dialogue.openReply()
        let end = isClosed ? [endOfTurn].compactMap(\.self) : []
        let said = dialogue.tokens.count + end.count
        dialogue.reply(end)
        dialogue.add([Message(.user, text)])
        dialogue.openReply()
        return Array(dialogue.tokens[said...])
    }

    /// The tokens of a template's output after an answer, without the mark that ends it if that was sampled.
    func tokens(behindAnswer parts: [TextPart], isClosed: Bool) -> [Int32] {
        let tokens = tokenizer.encode(parts, isContinuation: true)
        guard isClosed, let mark = Self.placeOfMark(in: tokens, of: tokenizer) else { return tokens }
        return Array(tokens[(mark + 1)...])
    }

    /// The token that ends a turn under a template: the mark that it writes after an answer, at the end of a conversation or else before
    /// the next turn; nil if there is none, and only the model's files define the end of a text.
    static func endOfTurn(under layout: TemplateLayout, _ tokenizer: BPETokenizer) -> Int32? {
        for parts in [layout.endOfAnswer, layout.parts(ofFollowUp: "And then?")] {
            let tokens = tokenizer.encode(parts, isContinuation: true)
            if let place = placeOfMark(in: tokens, of: tokenizer) { return tokens[place] }
        }
        return nil
    }

    /// The first token, if it is a mark; white space may precede it.
    private static func placeOfMark(in tokens: [Int32], of tokenizer: BPETokenizer) -> Int? {
        let place = tokens.firstIndex { id in tokenizer.addedTokens.contains { $0.id == id } }
        guard let place, tokenizer.decode(tokens[..<place]).unicodeScalars.allSatisfy(\.properties.isWhitespace) else { return nil }
        return place
    }

    /// The message in the tokens between two answers under a template: the part that differs from the output for another text.
    func observation(in tokens: [Int32], under layout: TemplateLayout) throws(ConversationError) -> String {
        let other = "another text"
        let spelled = tokenizer.decode(tokens, skipSpecial: false)
        for isClosed in [true, false] {
            let frame = tokenizer.decode(followUp(to: other, isClosed: isClosed), skipSpecial: false).pieces(between: other)
            guard frame.count == 2, spelled.utf8.count >= frame[0].utf8.count + frame[1].utf8.count, spelled.begins(with: frame[0]),
                spelled.ends(in: frame[1])
            else { continue }
            return spelled.dropping(bytesAtStart: frame[0].utf8.count, atEnd: frame[1].utf8.count)
        }
        throw .unexpectedTokens(at: 0, format: format.name, reason: "exactly one turn is expected between two assistant turns")
    }
}

/// A turn that was read from tokens.
public struct ParsedTurn: Hashable, Sendable {
    /// The messages in it: one, or several answers of tools that share a turn.
    public let messages: [Message]
    /// Its tokens from the mark that begins it to the separator after the mark that ends it.
    public let tokens: Range<Int>
    /// The tokens that hold any of the content.
    public let content: Range<Int>
    /// Whether the turn was ended; only the last may be open.
    public let isClosed: Bool
}

extension ConversationEncoder {
    /// The turns that tokens consist of.
    ///
    /// Text that the template adds to a message is removed if it is unambiguous: dates before the system message, the
    /// frames of tools' answers. White space that a template trimmed is not brought back. Plain text has no marks: it is read as one
    /// message of a user.
    /// - Throws: `ConversationError.unexpectedTokens`, always under a model's own template.
    public func turns(in tokens: [Int32]) throws(ConversationError) -> [ParsedTurn] {
        switch format.layout {
        case .template:
            throw .unexpectedTokens(at: 0, format: format.name, reason: "the output of a model's own template cannot be split into turns")
        case .plain:
            let start = tokens.starts(with: beginning) ? beginning.count : 0
            let message = Message(.user, tokenizer.decode(tokens[start...], skipSpecial: false))
            return [ParsedTurn(messages: [message], tokens: 0..<tokens.count, content: start..<tokens.count, isClosed: false)]
        case .chatML(let layout):
            return try turns(in: tokens, start: ChatMLLayout.start, endOfHeader: nil, breaks: "\n") { role, content in
                if layout.groupsToolAnswers, role == "user", let answers = Self.toolAnswers(content) {
                    return answers.map { Message(.tool, $0) }
                }
                return Message.Role(rawValue: role).map { [Message($0, content)] }
            }
        case .headers(let layout):
            return try turns(in: tokens, start: HeaderLayout.start, endOfHeader: HeaderLayout.endOfHeader, breaks: "\n\n") {
                role, content in
                guard let named = Message.Role.allCases.first(where: { layout.name(of: $0) == role }) else { return nil }
                if named == .tool, layout.date != nil { return [Message(.tool, Self.unquoted(content) ?? content)] }
                if named == .system, let preamble = layout.preamble, content.begins(with: preamble) {
                    return [Message(.system, content.dropping(bytesAtStart: preamble.utf8.count))]
                }
                return [Message(named, content)]
            }
        }
    }

    private func turns(
        in tokens: [Int32], start: String, endOfHeader: String?, breaks: String, messages: (String, String) -> [Message]?
    ) throws(ConversationError) -> [ParsedTurn] {
        let startID = tokenizer.id(ofToken: start)
        let headerID = endOfHeader.flatMap { tokenizer.id(ofToken: $0) }
        let marks: Set<Int32?> = [startID, headerID, endOfTurn]
        func failure(_ index: Int, _ reason: String) -> ConversationError {
            .unexpectedTokens(at: index, format: format.name, reason: reason)
        }
        func text(_ range: Range<Int>) -> String { tokenizer.decode(tokens[range], skipSpecial: false) }

        var turns: [ParsedTurn] = []
        var index = tokens.first.flatMap { id in HeaderLayout.beginning == tokenizer.spelling(of: id) ? 1 : nil } ?? 0
        while index < tokens.count {
            let first = index
            guard tokens[first] == startID else { throw failure(first, "a turn must begin with \(start)") }
            let header = try headerID.map { (mark) throws(ConversationError) in
                guard let end = tokens[first...].firstIndex(of: mark) else { throw failure(first, "its header does not end") }
                return end
            }
            let bodyStart = (header ?? first) + 1
            let end = tokens[bodyStart...].firstIndex { marks.contains($0) } ?? tokens.count
            guard end == tokens.count || tokens[end] == endOfTurn else { throw failure(end, "the turn before it was not ended") }
            let body = text(bodyStart..<end).unicodeScalars
            let role: String
            let frame: Int
            if let header {
                guard body.starts(with: breaks.unicodeScalars) else { throw failure(bodyStart, "two line breaks must follow a header") }
                (role, frame) = (text((first + 1)..<header), breaks.unicodeScalars.count)
            } else {
                guard body.contains("\n") else { throw failure(first, "its role does not end in a line break") }
                role = String(String.UnicodeScalarView(body.prefix { $0 != "\n" }))
                frame = role.unicodeScalars.count + 1
            }
            let content = String(String.UnicodeScalarView(body.dropFirst(frame)))
            guard let said = messages(role, content) else { throw failure(first, "“\(role)” is not a role") }
            // Only after a known role, which is short: the search decodes the same prefix repeatedly.
            let contentStart = firstToken(in: bodyStart..<end, afterScalars: frame, of: tokens)
            index = end == tokens.count ? end : end + 1
            let following = tokens[index...].firstIndex { marks.contains($0) } ?? tokens.count
            if text(index..<following) == format.afterTurn { index = following }
            turns.append(
                ParsedTurn(messages: said, tokens: first..<index, content: contentStart..<end, isClosed: end < tokens.count))
        }
        return turns
    }

    /// The first token of `range` that holds anything after so many scalars of its text.
    private func firstToken(in range: Range<Int>, afterScalars count: Int, of tokens: [Int32]) -> Int {
        for index in range {
            let length = tokenizer.decode(tokens[range.lowerBound...index], skipSpecial: false).unicodeScalars.count
            if length > count { return index }
            if length == count { return index + 1 }
        }
        return range.upperBound
    }

    /// The tool results, if a text consists of nothing else.
    private static func toolAnswers(_ content: String) -> [String]? {
        let (opening, closing) = ("<tool_response>\n", "\n</tool_response>")
        let frame = (start: opening.utf8.count, end: closing.utf8.count)
        guard content.begins(with: opening), content.ends(in: closing), content.utf8.count >= frame.start + frame.end else { return nil }
        return content.dropping(bytesAtStart: frame.start, atEnd: frame.end).pieces(between: closing + "\n" + opening)
    }

    private static func unquoted(_ text: String) -> String? {
        (try? JSONValue.read(Array(text.utf8)))?.string  // invalid JSON stays as it is
    }
}
