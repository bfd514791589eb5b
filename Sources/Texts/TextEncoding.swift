/// The decoder of all text files from users: UTF-8, UTF-16, UTF-32 or a code page, detected from the bytes.
package enum TextEncoding {
    /// The text of a whole document, such as settings or a rubric, with line feeds as line ends and without byte order marks.
    package static func text(of bytes: some Sequence<UInt8>) throws(TextFault) -> String {
        let decoded = withoutInnerMarks(try decoded(Array(bytes)).text)
        var (text, previous) = ([UInt8](), UInt8(0))
        for byte in decoded {
            if byte != 0x0A || previous != 0x0D { text.append(byte == 0x0D ? 0x0A : byte) }
            previous = byte
        }
        guard let valid = String(validating: text, as: UTF8.self) else { throw .encoding(name: "UTF-8") }
        return valid
    }

    /// UTF-8 without the byte order marks that joined files leave: at the start of a line, and after a closing bracket.
    ///
    /// - Parameter previous: The byte before the text, if it is a chunk of a longer one.
    package static func withoutInnerMarks(_ text: ArraySlice<UInt8>, after previous: UInt8? = nil) -> ArraySlice<UInt8> {
        var (kept, start, place) = ([UInt8](), text.startIndex, text.startIndex)
        while let found = text[place...].firstIndex(of: 0xEF) {
            place = found + 1
            let before = found == text.startIndex ? previous : found == start ? nil : text[found - 1]
            guard text[found...].starts(with: [0xEF, 0xBB, 0xBF]), before.map("\n\r}]".utf8.contains) ?? true else { continue }
            kept += text[start..<found]
            (start, place) = (found + 3, found + 3)
        }
        if start == text.startIndex { return text }
        kept += text[start...]
        return kept[...]
    }

    /// The text in UTF-8, without its leading byte order mark.
    ///
    /// Bytes that are not UTF-8 are left in a text that otherwise is: they are faults of their lines.
    ///
    /// - Returns: Also which code page was guessed, if the text is in no Unicode encoding.
    /// - Throws: `encoding` if the code page is not supported, `binary` if the bytes are not text.
    package static func decoded(_ bytes: [UInt8]) throws(TextFault) -> (text: ArraySlice<UInt8>, codePage: String?) {
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return try content(of: bytes.dropFirst(3)) }
        if let text = utf32(bytes) { return (Array(text.utf8)[...], nil) }
        if let beginning = UTF16Beginning(of: bytes) {
            guard let text = beginning.text(of: bytes), !text.utf8.contains(0) else { throw .binary }
            return (Array(text.utf8)[...], nil)
        }
        return try content(of: bytes[...])
    }

    /// The text of bytes in UTF-32, without its mark; nil if they are not UTF-32.
    private static func utf32(_ bytes: [UInt8]) -> String? {
        // A text of rows begins with a character of ASCII.
        let zeros = bytes.prefix(4).map { $0 == 0 }
        let hasMark = bytes.starts(with: [0xFF, 0xFE, 0, 0]) || bytes.starts(with: [0, 0, 0xFE, 0xFF])
        guard bytes.count >= 4, hasMark || zeros == [false, true, true, true] || zeros == [true, true, true, false] else { return nil }
        let isLittle = bytes[0] != 0
        var text = ""
        for start in stride(from: hasMark ? 4 : 0, to: bytes.count - 3, by: 4) {
            let unit = (0..<4).reduce(UInt32(0)) { $0 << 8 | UInt32(bytes[start + (isLittle ? 3 - $1 : $1)]) }
            guard unit > 0, let scalar = Unicode.Scalar(unit) else { return nil }
            text.unicodeScalars.append(scalar)
        }
        return text
    }

    private static func content(of bytes: ArraySlice<UInt8>) throws(TextFault) -> (text: ArraySlice<UInt8>, codePage: String?) {
        if bytes.prefix(1 << 12).contains(0) { throw .binary }
        if isUTF8(bytes) || isMostlyUTF8(bytes) { return (bytes, nil) }
        guard let page = CodePage.likeliest(for: bytes) else { return (bytes, nil) }
        guard let text = page.utf8(bytes) else { throw .encoding(name: page.name) }
        return (text[...], page.name)
    }

    /// Whether all is UTF-8, looked at in parts, since each is copied for that.
    private static func isUTF8(_ bytes: ArraySlice<UInt8>) -> Bool {
        var start = bytes.startIndex
        while start < bytes.endIndex {
            var end = min(start + (1 << 24), bytes.endIndex)
            // Not within a character.
            while end < bytes.endIndex, end > start + 1, bytes[end] & 0xC0 == 0x80 { end -= 1 }
            if String(validating: bytes[start..<end], as: UTF8.self) == nil { return false }
            start = end
        }
        return true
    }

    /// Whether more characters beyond ASCII are UTF-8 than bytes are not: such bytes are damage.
    private static func isMostlyUTF8(_ bytes: ArraySlice<UInt8>) -> Bool {
        let (characters, others) = counts(in: bytes)
        return characters > others
    }

    /// The number of valid UTF-8 characters beyond ASCII, and the number of bytes that belong to no character.
    package static func counts(in bytes: ArraySlice<UInt8>) -> (characters: Int, others: Int) {
        var (place, characters, others) = (bytes.startIndex, 0, 0)
        while let start = bytes[place...].firstIndex(where: { $0 >= 0x80 }) {
            var parser = UTF8.ForwardParser()
            var rest = bytes[start...].makeIterator()
            if case .valid(let character) = parser.parseScalar(from: &rest) {
                characters += 1
                place = start + character.count
            } else {
                others += 1
                place = start + 1
            }
        }
        return (characters, others)
    }
}

/// Why bytes are not read as text.
package enum TextFault: Error, Hashable, CustomStringConvertible {
    case binary
    /// The text is damaged, or in an unsupported code page; this one fits best.
    case encoding(name: String)

    package var description: String {
        switch self {
        case .binary: "it is not text, or is damaged; save it as UTF-8"
        case .encoding(let name): "it is damaged or in an unsupported encoding, perhaps \(name); save it as UTF-8"
        }
    }
}

extension String {
    /// The text without byte order marks at its start.
    package var withoutByteOrderMark: String { utf8.first == 0xEF ? String(unicodeScalars.drop { $0 == "\u{FEFF}" }) : self }
}
