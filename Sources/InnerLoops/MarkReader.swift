/// A single-pass scanner that splits a response at its marks.
struct MarkReader {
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
    var isSpace: Bool { self == 0x20 || 0x09...0x0D ~= self }

    /// Whether the byte belongs to a letter or a digit.
    fileprivate var isWordByte: Bool { 0x30...0x39 ~= self || 0x61...0x7A ~= self | 0x20 || self >= 0x80 }
}
