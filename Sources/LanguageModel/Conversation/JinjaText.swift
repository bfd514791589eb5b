/// A template in a form in which templates that always write the same look the same.
///
/// White space is removed if it has no effect: inside tags, and around them if Jinja, as transformers sets it up (`trim_blocks`,
/// `lstrip_blocks`), takes it away. Inside quotes it stays, and a line break and its escape `\n` count as one. Comments go.
struct JinjaText {
    /// The form; nil if a tag does not end.
    static func normalized(_ template: String) -> String? {
        var text = Array(template.unicodeScalars)
        if text.last == "\n" { text.removeLast() }  // Jinja drops one line break at the end
        var output = String.UnicodeScalarView()
        var index = 0
        var plain = String.UnicodeScalarView()
        var previous: Tag?
        while index < text.count {
            guard text[index] == "{", index + 1 < text.count, let close = closings[text[index + 1]] else {
                plain.append(text[index])
                index += 1
                continue
            }
            guard let tag = Tag(text, at: index, close: close) else { return nil }
            output.append(contentsOf: visible(plain, after: previous, before: tag))
            output.append(contentsOf: tag.body)
            (plain, previous, index) = ("".unicodeScalars, tag, tag.end)
        }
        output.append(contentsOf: visible(plain, after: previous, before: nil))
        return String(output)
    }

    private static let closings: [Unicode.Scalar: Unicode.Scalar] = ["{": "}", "%": "%", "#": "#"]

    private struct Tag {
        let isBlock: Bool
        let trimsBefore: Bool
        let trimsAfter: Bool
        let body: String.UnicodeScalarView
        let end: Int

        init?(_ text: [Unicode.Scalar], at start: Int, close: Unicode.Scalar) {
            isBlock = close != "}"
            trimsBefore = start + 2 < text.count && text[start + 2] == "-"
            var body = String.UnicodeScalarView()
            var index = start + (trimsBefore ? 3 : 2)
            var quote: Unicode.Scalar?
            while true {
                guard index + 1 < text.count else { return nil }
                let scalar = text[index]
                if let open = quote {
                    if scalar == "\\" {
                        body.append(contentsOf: text[index + 1] == "n" ? ["\n"] : [scalar, text[index + 1]])
                        index += 2
                        continue
                    }
                    if scalar == open { quote = nil }
                    body.append(scalar)
                } else if scalar == close, text[index + 1] == "}" {
                    break
                } else if close != "#", scalar == "'" || scalar == "\"" {
                    quote = scalar
                    body.append(scalar)
                } else if !scalar.properties.isWhitespace {
                    body.append(scalar)
                }
                index += 1
            }
            trimsAfter = text[index - 1] == "-" && index - 1 > start + 1
            if trimsAfter, body.last == "-" { body.removeLast() }
            end = index + 2
            let (opening, closing): (String, String) = close == "}" ? ("{{", "}}") : ("{%", "%}")
            self.body = close == "#" ? "".unicodeScalars : (opening + String(body) + closing).unicodeScalars
        }
    }

    /// The part of the text between two tags that is output.
    private static func visible(_ text: String.UnicodeScalarView, after: Tag?, before: Tag?) -> String.UnicodeScalarView {
        var rest = text[...]
        if let after {
            if after.trimsAfter {
                rest = rest.drop { $0.properties.isWhitespace }
            } else if after.isBlock, rest.first == "\n" {
                rest.removeFirst()
            }
        }
        if let before {
            if before.trimsBefore {
                while let last = rest.last, last.properties.isWhitespace { rest.removeLast() }
            } else if before.isBlock {
                let kept = rest.reversed().drop { $0 == " " || $0 == "\t" }
                // Only if nothing else precedes the tag in its line.
                if kept.first == "\n" || kept.isEmpty && (after == nil || after?.isBlock == true && text.first == "\n") {
                    rest = rest.prefix(kept.count)
                }
            }
        }
        return String.UnicodeScalarView(rest)
    }
}

/// Which ends of a text are trimmed.
enum TrimmedEnds: Hashable, Sendable {
    case start, end, both
}

extension String {
    /// This text without `scalar` at its ends.
    func trimming(_ scalar: Unicode.Scalar, at ends: TrimmedEnds) -> String {
        trimming(at: ends) { $0 == scalar }
    }

    /// This text without the white space that Python's `strip` removes.
    func trimmingSpace() -> String {
        trimming(at: .both) { $0.properties.isWhitespace || 0x1C...0x1F ~= $0.value }
    }

    // Scalar by scalar: "\r\n" is one character to Swift.
    private func trimming(at ends: TrimmedEnds, _ isTrimmed: (Unicode.Scalar) -> Bool) -> String {
        var rest = unicodeScalars[...]
        if ends != .end { rest = rest.drop(while: isTrimmed) }
        if ends != .start {
            while let last = rest.last, isTrimmed(last) { rest.removeLast() }
        }
        return String(rest)
    }
}

// Byte by byte, as Python compares: to Swift a mark and a combining character after it are not the mark any more.
extension String {
    /// Whether this text begins with `other`.
    func begins(with other: String) -> Bool { utf8.starts(with: other.utf8) }

    /// Whether this text ends in `other`.
    func ends(in other: String) -> Bool { utf8.count >= other.utf8.count && utf8.suffix(other.utf8.count).elementsEqual(other.utf8) }

    /// This text without so many bytes at its ends; they must be whole characters.
    func dropping(bytesAtStart start: Int, atEnd end: Int = 0) -> String {
        String(decoding: utf8.dropFirst(start).dropLast(end), as: UTF8.self)
    }

    /// The stretches between occurrences of `separator`; one if there is none.
    func pieces(between separator: String) -> [String] {
        let (text, separator) = (Array(utf8), Array(separator.utf8))
        var pieces: [String] = []
        var (start, index) = (0, 0)
        while index + separator.count <= text.count {
            if text[index...].starts(with: separator) {
                pieces.append(String(decoding: text[start..<index], as: UTF8.self))
                index += separator.count
                start = index
            } else {
                index += 1
            }
        }
        return pieces + [String(decoding: text[start...], as: UTF8.self)]
    }
}
