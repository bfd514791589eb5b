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
