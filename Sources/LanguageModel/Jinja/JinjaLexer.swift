/// A token of a template: literal text, or a part of a tag.
struct JinjaToken: Sendable {
    enum Kind: Hashable, Sendable {
        case text(TracedText)
        case tagBegin, tagEnd, outputBegin, outputEnd
        case name(String)
        case string(TracedText)
        case integer(Int)
        case number(Double)
        case symbol(String)
        case end
    }

    let kind: Kind
    let line: Int
}

/// Splits a template into tokens, with white space as transformers sets Jinja up: `trim_blocks` and `lstrip_blocks`.
struct JinjaLexer {
    private let text: [UInt32]
    private var position = 0
    private var line = 1
    private var tokens: [JinjaToken] = []
    /// Whether the last token ended a line, or nothing was read.
    private var isLineStart = true
    private var openBrackets: [UInt32] = []

    static func tokens(of template: String) throws(JinjaFault) -> [JinjaToken] {
        var lexer = JinjaLexer(template)
        while lexer.position < lexer.text.count { try lexer.readTextAndTag() }
        lexer.add(.end)
        return lexer.tokens
    }

    private init(_ template: String) {
        // All line breaks become one kind, and one at the end goes.
        var text: [UInt32] = []
        var isAfterReturn = false
        for scalar in template.unicodeScalars {
            if scalar == "\n", isAfterReturn {
                isAfterReturn = false
                continue
            }
            isAfterReturn = scalar == "\r"
            text.append(isAfterReturn ? 0x0A : scalar.value)
        }
        if text.last == 0x0A { text.removeLast() }
        self.text = text
    }

    private mutating func add(_ kind: JinjaToken.Kind) { tokens.append(JinjaToken(kind: kind, line: line)) }

    private func failure(_ reason: String) -> JinjaFault { JinjaFault(kind: .unreadable, line: line, reason: reason) }

    private func isNext(_ word: StaticString, at offset: Int = 0) -> Bool {
        let word = word.description.unicodeScalars
        return position + offset + word.count <= text.count && zip(text[(position + offset)...], word).allSatisfy { $0 == $1.value }
    }

    /// Moves on, counting lines.
    private mutating func skip(_ count: Int) {
        for index in position..<(position + count) where text[index] == 0x0A { line += 1 }
        position += count
        if count > 0 { isLineStart = text[position - 1] == 0x0A }
    }

    private mutating func skipSpace() {
        var end = position
        while end < text.count, TracedText.isSpace(text[end]) { end += 1 }
        skip(end - position)
    }

    /// Reads the text up to the next tag, and that tag.
    private mutating func readTextAndTag() throws(JinjaFault) {
        let start = position, startsLine = isLineStart
        var end = start
        let openings: [UInt32] = ["{", "%", "#"].map { (mark: Unicode.Scalar) in mark.value }
        while end < text.count, !(text[end] == openings[0] && end + 1 < text.count && openings.contains(text[end + 1])) { end += 1 }
        guard end < text.count else {
            add(.text(TracedText(Array(text[start...]))))
            return skip(text.count - start)
        }
        let kind = Unicode.Scalar(text[end + 1]), sign = end + 2 < text.count ? Unicode.Scalar(text[end + 2]) : nil
        var kept = end
        if sign == "-" {
            while kept > start, TracedText.isSpace(text[kept - 1]) { kept -= 1 }
        } else if sign != "+", kind != "{" {
            // White space between the start of the line and the tag goes.
            var first = end
            while first > start, text[first - 1] != 0x0A, TracedText.isSpace(text[first - 1]) { first -= 1 }
            if first > start ? text[first - 1] == 0x0A : startsLine { kept = first }
        }
        if kept > start { add(.text(TracedText(Array(text[start..<kept])))) }
        skip(end - start + (sign == "-" || sign == "+" ? 3 : 2))
        switch kind {
        case "#": try skipComment()
        case "%":
            if try !readRaw() { try readTag(.tagBegin, .tagEnd, closing: "%}") }
        default: try readTag(.outputBegin, .outputEnd, closing: "}}")
        }
    }

    private mutating func skipComment() throws(JinjaFault) {
        let start = position
        while !isNext("#}") {
            guard position < text.count else { throw failure("a comment does not end in #}") }
            skip(1)
        }
        let sign = position > start ? text[position - 1] : 0
        skip(2)
        trim(after: sign)
    }

    /// Strips the white space after a tag, as the sign before its closing delimiter asks.
    private mutating func trim(after sign: UInt32) {
        if sign == 0x2D { skipSpace() } else if sign != 0x2B, position < text.count, text[position] == 0x0A { skip(1) }
    }

    /// `{% raw %}…{% endraw %}`, of which the beginning was read; false if it is another tag.
    private mutating func readRaw() throws(JinjaFault) -> Bool {
        let begin = self
        skipSpace()
        guard isNext("raw") else {
            self = begin
            return false
        }
        skip(3)
        skipSpace()
        guard isNext("%}") || isNext("-%}") else {
            self = begin
            return false
        }
        if isNext("-") {
            skip(3)
            skipSpace()
        } else {
            skip(2)
        }
        let start = position, startsLine = isLineStart
        while position < text.count {
            let end = position
            if isNext("{%") {
                skip(2)
                let sign = position < text.count ? text[position] : 0
                if sign == 0x2D || sign == 0x2B { skip(1) }
                skipSpace()
                if isNext("endraw") {
                    skip(6)
                    skipSpace()
                    let last = position < text.count ? text[position] : 0
                    if last == 0x2D || last == 0x2B { skip(1) }
                    guard isNext("%}") else { throw failure("{% endraw does not end in %}") }
                    skip(2)
                    trim(after: last)
                    var kept = end
                    if sign == 0x2D {
                        while kept > start, TracedText.isSpace(text[kept - 1]) { kept -= 1 }
                    } else if sign != 0x2B {
                        var first = end
                        while first > start, text[first - 1] != 0x0A, TracedText.isSpace(text[first - 1]) { first -= 1 }
                        if first > start ? text[first - 1] == 0x0A : startsLine { kept = first }
                    }
                    if kept > start { add(.text(TracedText(Array(text[start..<kept])))) }
                    return true
                }
            } else {
                skip(1)
            }
        }
        throw failure("{% raw %} has no {% endraw %}")
    }

    private mutating func readTag(_ begin: JinjaToken.Kind, _ end: JinjaToken.Kind, closing: StaticString) throws(JinjaFault) {
        add(begin)
        while true {
            skipSpace()
            guard position < text.count else { throw failure("a tag does not end in \(closing)") }
            if openBrackets.isEmpty {
                let sign = text[position]
                if isNext(closing) {
                    add(end)
                    skip(2)
                    if end == .tagEnd { trim(after: 0) }
                    return
                }
                if sign == 0x2D || sign == 0x2B && end == .tagEnd, isNext(closing, at: 1) {
                    add(end)
                    skip(3)
                    return trim(after: sign)
                }
            }
            try readWord()
        }
    }

    private static let symbols: [StaticString] = [
        "//", "**", "==", "!=", ">=", "<=", "+", "-", "/", "*", "%", "~", "[", "]", "(", ")", "{", "}", ">", "<", "=", ".", ":", "|", ",",
    ]

    private mutating func readWord() throws(JinjaFault) {
        let first = TracedText.scalar(text[position])
        if first == "'" || first == "\"" { return try readString(quote: first.value) }
        if "0"..."9" ~= first { return try readNumber() }
        if first == "_" || first.properties.isXIDStart {
            var end = position
            while end < text.count, text[end] == 0x5F || TracedText.scalar(text[end]).properties.isXIDContinue { end += 1 }
            add(.name(TracedText(Array(text[position..<end])).string))
            return skip(end - position)
        }
        guard let symbol = Self.symbols.first(where: { isNext($0) })?.description else {
            throw failure("unexpected character “\(first)” in a tag")
        }
        switch first {
        case "(", "[", "{": openBrackets.append(first == "(" ? 0x29 : first.value + 2)
        case ")", "]", "}":
            guard openBrackets.popLast() == first.value else { throw failure("unmatched “\(first)”") }
        default: break
        }
        add(.symbol(symbol))
        skip(symbol.unicodeScalars.count)
    }

    private mutating func readNumber() throws(JinjaFault) {
        var end = position
        func isDigit(_ index: Int) -> Bool { index < text.count && 0x30...0x39 ~= text[index] }
        func readDigits() { while isDigit(end) || end < text.count && text[end] == 0x5F && isDigit(end + 1) { end += 1 } }
        readDigits()
        var isWhole = true
        if end + 1 < text.count, text[end] == 0x2E, isDigit(end + 1) {
            end += 1
            readDigits()
            isWhole = false
        }
        if end < text.count, text[end] | 0x20 == 0x65 {
            let hasSign = end + 1 < text.count && (text[end + 1] == 0x2B || text[end + 1] == 0x2D)
            if isDigit(end + (hasSign ? 2 : 1)) {
                end += hasSign ? 2 : 1
                readDigits()
                isWhole = false
            }
        }
        let written = TracedText(Array(text[position..<end].filter { $0 != 0x5F })).string
        let isPlain = written == "0" || !written.hasPrefix("0") || !isWhole
        if end < text.count, TracedText.scalar(text[end]).properties.isXIDStart || !isPlain {
            throw failure("the number beginning with \(written) is not supported; only plain decimal numbers are")
        }
        if isWhole {
            guard let integer = Int(written) else { throw failure("the number \(written) is too large") }
            add(.integer(integer))
        } else {
            add(.number(Double(written) ?? .nan))
        }
        skip(end - position)
    }

    private mutating func readString(quote: UInt32) throws(JinjaFault) {
        let begin = line
        var string = TracedText()
        skip(1)
        while position < text.count, text[position] != quote {
            if text[position] == 0x5C {
                try readEscape(into: &string)
            } else {
                string.append(text[position])
                skip(1)
            }
        }
        guard position < text.count else { throw JinjaFault(kind: .unreadable, line: begin, reason: "unterminated string") }
        skip(1)
        tokens.append(JinjaToken(kind: .string(string), line: begin))
    }

    private static let escapes: [Unicode.Scalar: UInt32] = [
        "n": 0x0A, "t": 0x09, "r": 0x0D, "\\": 0x5C, "'": 0x27, "\"": 0x22, "a": 0x07, "b": 0x08, "f": 0x0C, "v": 0x0B,
    ]

    /// An escape as in Python's strings.
    private mutating func readEscape(into string: inout TracedText) throws(JinjaFault) {
        guard position + 1 < text.count else { throw failure("unterminated string") }
        let kind = TracedText.scalar(text[position + 1])
        skip(2)
        if let value = Self.escapes[kind] { return string.append(value) }
        let digits = ["x": 2, "u": 4, "U": 8][kind] ?? 0
        switch kind {
        case "\n": return
        case "x", "u", "U":
            let code = position + digits <= text.count ? TracedText(Array(text[position..<(position + digits)])).string : ""
            guard let value = UInt32(code, radix: 16), let scalar = Unicode.Scalar(value) else {
                throw failure("the escape \\\(kind)\(code) names no character")
            }
            string.append(scalar.value)
            skip(digits)
        case "0"..."9", "N": throw failure("the escape \\\(kind) is not supported")
        default:
            guard kind.isASCII else { throw failure("the escape \\\(kind) is not supported") }
            string.append(0x5C)
            string.append(kind.value)
        }
    }
}
