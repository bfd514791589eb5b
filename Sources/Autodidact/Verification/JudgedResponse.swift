/// A response prepared for judging: its text without the model's reasoning, and the part that it tags as its answer.
///
/// Every verifier starts here, so reasoning never counts as an answer, and a response that ends inside its reasoning is wrong:
///
/// ```swift
/// func verdict(on response: String) -> Verdict {
///     guard let said = JudgedResponse(response) else { return JudgedResponse.unfinished }
///     return said.answer == "42" ? .correct : .wrong("the answer is 42")
/// }
/// ```
///
/// Reasoning is delimited by marks: `<think>`, `<thinking>`, `<thought>`, `<reasoning>`, `<scratchpad>`, `<reflection>` and variants with a
/// vendor prefix or bars (`<seed:think>`, `<|begin_of_thought|>`, `<｜end▁of▁thinking｜>`), `[THINK]`, `◁think▷`, and the channels of
/// gpt-oss, Gemma and Kimi. Chat templates often open the block in the prompt, so all text before an unmatched closing mark is
/// reasoning. A mark inside quotes or a code block is ordinary content. Parsing takes linear time.
public struct JudgedResponse: Sendable, Hashable {
    /// The text after the last reasoning block, or before it if nothing follows; the whole response if it has no reasoning.
    public let text: String
    /// The content of the last `<answer>…</answer>`, or of a tag such as `<response>` around all of the text; nil if there is none.
    public let tagged: String?

    /// The part that states the answer.
    public var answer: String { tagged ?? text }

    /// The verdict on a response that ends inside its reasoning, regardless of the content.
    public static let unfinished = Verdict.wrong("the response ends within its thoughts, before an answer")

    /// Parses a response; nil if it ends inside its reasoning.
    public init?(_ response: String) {
        var bytes = Array(response.utf8)
        if let end = Self.endOfSpokenThoughts(in: bytes) {
            guard end < bytes.count else { return nil }
            bytes.removeFirst(end)
            let close = Array("[END FINAL RESPONSE]".utf8)
            if let last = bytes.lastIndex(of: close[0]), bytes[last...].starts(with: close) { bytes.removeSubrange(last...) }
        } else if !bytes.contains(where: { $0 == UInt8(ascii: "<") || $0 == UInt8(ascii: "[") || $0 == ResponseMark.triangle[0] }) {
            (text, tagged) = (response, nil)
            return
        }
        var reader = MarkReader(bytes)
        reader.read()
        guard let part = reader.lastPart else { return nil }
        tagged = part.tagged.map { String(decoding: bytes[$0], as: UTF8.self) }
        text = part.text == 0..<response.utf8.count ? response : String(decoding: bytes[part.text], as: UTF8.self)
    }

    /// The mark with which a prompt ends if it opens a reasoning block, such as a template's `<think>`; otherwise nil.
    static func openThoughts(atEndOf prompt: String) -> String? {
        let prompt = prompt.withoutOuterSpace
        guard let last = prompt.last, ">]▷".contains(last), let start = prompt.lastIndex(where: { "<[◁".contains($0) }) else { return nil }
        let mark = String(prompt[start...])
        return JudgedResponse(mark + "that") == nil ? mark : nil
    }

    /// The response without its reasoning and outer white space; nil if nothing is left.
    public static func said(in response: String) -> String? {
        let text = (JudgedResponse(response)?.text ?? "").withoutOuterSpace
        return text.isEmpty ? nil : text
    }

    /// The end of reasoning that is delimited by plain words: Granite's, Apriel's, and gpt-oss's channels decoded without special tokens.
    ///
    /// Returns the end of the response if the reasoning is unfinished, and nil if there is none.
    private static func endOfSpokenThoughts(in response: [UInt8]) -> Int? {
        let start = response.firstIndex { !$0.isSpace } ?? 0
        func begins(_ words: String) -> Bool { response[start...].starts(with: words.utf8) }
        func end(_ words: String) -> Int {
            let words = Array(words.utf8)
            let places = stride(from: response.count - words.count, through: start, by: -1)
            return places.first { response[$0...].starts(with: words) }.map { $0 + words.count } ?? response.count
        }
        if begins("Here is my thought process:") { return end("Here is my response:") }
        if begins("Here's my thought process:") { return end("Here's my response:") }
        if begins("Here are my reasoning steps:") { return end("[BEGIN FINAL RESPONSE]") }
        // 'analysisThe user asks…assistantfinalOslo'; in ordinary prose no capital follows the word directly.
        let next = start + "analysis".utf8.count
        guard begins("analysis"), next < response.count, 0x41...0x5A ~= response[next] else { return nil }
        return end("assistantfinal")
    }
}

/// A tag or special token that delimits a part of a response, such as `<think>` or `</answer>`.
struct ResponseMark {
    enum Subject { case thoughts, answer, wrapper }

    let subject: Subject
    let isEnd: Bool
    let range: Range<Int>

    /// The opening delimiter of Kimi's marks, `◁`; `▷` closes them.
    static let triangle = Array("◁".utf8)
    private static let closingTriangle = Array("▷".utf8)
    private static let longest = 48

    private static let subjects: [Substring: Subject] = [
        "think": .thoughts, "thinking": .thoughts, "thought": .thoughts, "thoughts": .thoughts, "reasoning": .thoughts,
        "scratchpad": .thoughts, "reflection": .thoughts, "monologue": .thoughts, "answer": .answer, "response": .wrapper,
        "solution": .wrapper, "output": .wrapper, "conclusion": .wrapper,
    ]
    /// Apertus's marks and GLM's, whose words are too common alone.
    private static let phrases: [[Substring]: (Subject, isEnd: Bool)] = [
        ["start", "working", "out"]: (.thoughts, false), ["end", "working", "out"]: (.thoughts, true),
        ["inner", "prefix"]: (.thoughts, false), ["inner", "suffix"]: (.thoughts, true), ["begin", "of", "box"]: (.answer, false),
        ["end", "of", "box"]: (.answer, true),
    ]
    /// Channel headers, and whether each ends the reasoning.
    private static let channels: [Substring: Bool] = ["analysis": false, "commentary": false, "thought": false, "final": true]

    /// Parses the mark that starts at an offset; nil if there is none.
    init?(in bytes: [UInt8], at place: Int) {
        guard let (name, end) = Self.name(in: bytes, at: place) else { return nil }
        let words = name.lowercased().split { !("a"..."z" ~= $0) }
        guard let last = words.last, words.count <= 5 else { return nil }
        if bytes[place] == UInt8(ascii: "[") {
            // A word in brackets is text; Magistral writes its marks in capitals.
            guard name == "THINK" || name == "/THINK" else { return nil }
        } else if ["channel|", "|content|", "unused95"].contains(name) {
            self.init(subject: .thoughts, isEnd: true, range: place..<end)  // Gemma's, Solar's and MedGemma's
            return
        } else if name == "unused94" {
            self.init(subject: .thoughts, isEnd: false, range: place..<end)
            return
        } else if words.count == 1, ["channel", "open", "close"].contains(last), name.hasPrefix("|") {
            guard let (named, next) = Self.word(in: bytes, after: end) else { return nil }
            if last == "channel" {
                guard let isFinal = Self.channels[named] else { return nil }
                self.init(subject: .thoughts, isEnd: isFinal, range: place..<Self.end(of: "<|message|>", in: bytes, after: next))
            } else {
                guard let subject = Self.subjects[named] else { return nil }
                self.init(subject: subject, isEnd: last == "close", range: place..<Self.end(of: "<|sep|>", in: bytes, after: next))
            }
            return
        } else if let (subject, isEnd) = Self.phrases[words] {
            self.init(subject: subject, isEnd: isEnd, range: place..<end)
            return
        }
        // In `begin_of_thought`, `START_THINKING` and `think:start`, the subject is the last word apart from a trailing position word.
        let named = ["start", "end", "process"].contains(last) ? words.dropLast().last : last
        guard let subject = named.flatMap({ Self.subjects[$0] }) else { return nil }
        self.init(subject: subject, isEnd: name.contains("/") || words.contains("end"), range: place..<end)
    }

    /// The name between a mark's delimiters and the mark's end offset; nil if this is not a mark.
    private static func name(in bytes: [UInt8], at place: Int) -> (String, end: Int)? {
        let isTriangle = bytes[place] == triangle[0]
        if isTriangle && !bytes[place...].starts(with: triangle) { return nil }
        let start = place + (isTriangle ? triangle.count : 1)
        let closing = isTriangle ? closingTriangle : [bytes[place] == UInt8(ascii: "<") ? UInt8(ascii: ">") : UInt8(ascii: "]")]
        var close = start
        while close < min(bytes.count, start + longest) {
            let byte = bytes[close]
            if byte == closing[0], bytes[close...].starts(with: closing) {
                return (String(decoding: bytes[start..<close], as: UTF8.self), close + closing.count)
            }
            if byte == bytes[place] && !isTriangle || byte <= 0x20 { return nil }
            close += 1
        }
        return nil
    }

    private init(subject: Subject, isEnd: Bool, range: Range<Int>) { (self.subject, self.isEnd, self.range) = (subject, isEnd, range) }

    /// The next word in lower case, and its end offset.
    private static func word(in bytes: [UInt8], after place: Int) -> (Substring, Int)? {
        let start = bytes[place...].prefix(4).firstIndex { !$0.isSpace } ?? place
        let word = bytes[start...].prefix(longest).prefix { 0x61...0x7A ~= $0 | 0x20 }
        return word.isEmpty ? nil : (String(decoding: word, as: UTF8.self).lowercased()[...], word.endIndex)
    }

    /// The offset after a header's terminator if one is near, and otherwise after the header's word.
    private static func end(of sign: String, in bytes: [UInt8], after place: Int) -> Int {
        let sign = Array(sign.utf8)
        let room = bytes[place...].prefix(longest)
        return room.indices.first { bytes[$0...].starts(with: sign) }.map { $0 + sign.count } ?? place
    }
}

/// A single-pass scanner that splits a response at its marks.
private struct MarkReader {
    /// A part outside the reasoning, with the content of its last tag.
    struct Part {
        var text: Range<Int>
        var tagged: Range<Int>?
    }

    private let bytes: [UInt8]
    private var parts: [Part] = []
    private var part = Part(text: 0..<0)
    private var isThinking = false
    private var hasMarks = false
    /// The start of the open tag's content.
    private var tag: Int?
    /// The open code fence, and whether a reasoning mark was opened inside it.
    private var fence: (sign: UInt8, count: Int, thinks: Bool)?
    private var lineStart = 0
    /// The quote character that is open on this line.
    private var quote: UInt8?
    /// The next offset found for each quote character, so that a long line is searched only once.
    private var nextQuote: [UInt8: Int] = [:]

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// The last non-empty part, or the last part if all are empty; nil if the reasoning has not ended.
    var lastPart: Part? {
        if isThinking { return nil }
        return (parts + [part]).last { $0.tagged != nil || !bytes[$0.text].allSatisfy(\.isSpace) } ?? part
    }

    mutating func read() {
        var place = 0
        startLine(at: 0)
        while place < bytes.count {
            let byte = bytes[place]
            if byte == UInt8(ascii: "\n") {
                startLine(at: place + 1)
            } else if byte == UInt8(ascii: "<") || byte == UInt8(ascii: "[") || byte == ResponseMark.triangle[0],
                let mark = ResponseMark(in: bytes, at: place)
            {
                take(mark)
                place = mark.range.upperBound
                continue
            } else if !isThinking {
                noteQuote(byte, at: place)
            }
            place += 1
        }
        endPart(at: bytes.count)
    }

    private mutating func take(_ mark: ResponseMark) {
        if isThinking {
            guard mark.subject == .thoughts, mark.isEnd, !isNamed(mark) else { return }
            (isThinking, hasMarks) = (false, true)
            startPart(at: mark.range.upperBound)
            return
        }
        if isContent(mark) { return }
        switch (mark.subject, mark.isEnd) {
        case (.thoughts, false):
            endPart(at: mark.range.lowerBound)
            parts.append(part)
            isThinking = true
        case (.thoughts, true):
            (parts, hasMarks) = ([], true)
            startPart(at: mark.range.upperBound)
        case (.answer, false): tag = mark.range.upperBound
        case (.answer, true):
            // If the template opened the tag, its content starts with the part.
            if let start = tag ?? (part.tagged == nil ? part.text.lowerBound : nil) { part.tagged = start..<mark.range.lowerBound }
            tag = nil
        case (.wrapper, false):
            if bytes[part.text.lowerBound..<mark.range.lowerBound].allSatisfy(\.isSpace) { tag = mark.range.upperBound }
        case (.wrapper, true):
            if let start = tag { part.tagged = start..<mark.range.lowerBound }
            tag = nil
        }
    }

    private mutating func startPart(at place: Int) {
        // Templates leave a blank line between reasoning and answer; keep the first line's indentation, which may be significant.
        let content = bytes[place...].firstIndex { !$0.isSpace } ?? bytes.count
        let lineBreak = bytes[place..<content].lastIndex(of: UInt8(ascii: "\n"))
        let start = lineBreak.map { $0 + 1 } ?? place
        (part, tag, fence, quote) = (Part(text: start..<start), nil, nil, nil)
    }

    private mutating func endPart(at place: Int) {
        // An unclosed tag extends to the end, because sampling often stops at the closing tag.
        if let tag { part.tagged = tag..<max(tag, place) }
        var end = max(part.text.lowerBound, place)
        while hasMarks, let start = startOfToken(before: end), start >= part.text.lowerBound { end = start }
        part.text = part.text.lowerBound..<end
        tag = nil
    }

    /// The start of a control token such as `<|return|>` that ends at the given offset.
    private func startOfToken(before end: Int) -> Int? {
        let text = bytes[..<end]
        guard text.suffix(2).elementsEqual("|>".utf8), let start = text.suffix(24).lastIndex(of: UInt8(ascii: "<")) else { return nil }
        return text[start...].starts(with: "<|".utf8) ? start : nil
    }

    private mutating func startLine(at place: Int) {
        (lineStart, quote, nextQuote) = (place, nil, [:])
        if isThinking { return }
        let line = bytes[place...].drop { $0 == 0x20 || $0 == 0x09 }
        guard let sign = line.first, sign == UInt8(ascii: "`") || sign == UInt8(ascii: "~") else { return }
        let count = line.prefix { $0 == sign }.count
        if let open = fence {
            if open.sign == sign && count >= open.count { fence = nil }
        } else if count >= 3 {
            fence = (sign, count, false)
        }
    }

    // MARK: Marks that are content

    /// Whether a mark is inside a quotation or a code block.
    private mutating func isContent(_ mark: ResponseMark) -> Bool {
        if let quote, quoteEnd(quote, after: mark.range.upperBound) != nil { return true }
        guard fence != nil else { return isNamed(mark) }
        guard mark.subject == .thoughts else { return true }
        if !mark.isEnd {
            fence?.thinks = true
            return true
        }
        if fence?.thinks == true {
            fence?.thinks = false
            return true
        }
        // Reasoning that the template opened may leave a code block unclosed; its closing mark is then on a line of its own.
        return !bytes[lineStart..<mark.range.lowerBound].allSatisfy { $0.isSpace || $0 == fence?.sign }
    }

    /// Whether a mark is quoted on its own, as when the reasoning mentions it.
    private func isNamed(_ mark: ResponseMark) -> Bool {
        let (before, after) = (bytes[..<mark.range.lowerBound], bytes[mark.range.upperBound...])
        if let sign = before.last, Self.quotes.contains(sign), after.first == sign { return isOpening(sign, at: before.endIndex - 1) }
        return Self.pairs.contains { before.suffix($0.open.count).elementsEqual($0.open) && after.starts(with: $0.close) }
    }

    private static let quotes: Set<UInt8> = [UInt8(ascii: "\""), UInt8(ascii: "'"), UInt8(ascii: "`")]
    private static let pairs = [("“", "”"), ("‘", "’"), ("«", "»"), ("„", "“"), ("「", "」")]
        .map { (open: Array($0.0.utf8), close: Array($0.1.utf8)) }

    private mutating func noteQuote(_ byte: UInt8, at place: Int) {
        guard Self.quotes.contains(byte) else { return }
        if quote == nil {
            if isOpening(byte, at: place) { quote = byte }
        } else if quote == byte, place == 0 || bytes[place - 1] != UInt8(ascii: "\\"), isClosing(byte, at: place) {
            quote = nil
        }
    }

    /// The offset at which a quotation closes on this line; nil if it does not.
    private mutating func quoteEnd(_ sign: UInt8, after place: Int) -> Int? {
        if let known = nextQuote[sign], known >= place { return known < bytes.count && bytes[known] == sign ? known : nil }
        let rest = bytes[place...]
        let next = rest.firstIndex { $0 == sign || $0 == UInt8(ascii: "\n") } ?? bytes.count
        nextQuote[sign] = next
        return next < bytes.count && bytes[next] == sign ? next : nil
    }

    /// Whether a quote character opens a quotation; an apostrophe or an inch sign does not, but `f"` does.
    private func isOpening(_ sign: UInt8, at place: Int) -> Bool {
        guard sign != UInt8(ascii: "`"), place > 0, bytes[place - 1].isWordByte else { return true }
        return "rbfuRBFU".utf8.contains(bytes[place - 1]) && (place == 1 || !bytes[place - 2].isWordByte)
    }

    private func isClosing(_ sign: UInt8, at place: Int) -> Bool {
        sign != UInt8(ascii: "'") || place + 1 == bytes.count || !bytes[place + 1].isWordByte
    }
}

extension UInt8 {
    /// Whether the byte is white space.
    fileprivate var isSpace: Bool { self == 0x20 || 0x09...0x0D ~= self }

    /// Whether the byte belongs to a letter or a digit.
    fileprivate var isWordByte: Bool { 0x30...0x39 ~= self || 0x61...0x7A ~= self | 0x20 || self >= 0x80 }
}
