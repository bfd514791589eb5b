extension String {
    /// This text as a message shows it: on one line, without terminal control characters, and of bounded length, its ends kept.
    ///
    /// For any text that an untrusted file can put into a message.
    package var shown: String {
        let most = 240
        let ends = utf8.count <= most ? nil : (start: unicodeScalars.prefix(2 * most / 3), end: unicodeScalars.suffix(most / 3))
        var result = String.UnicodeScalarView()
        func append(_ scalars: some Sequence<Unicode.Scalar>) {
            result.append(contentsOf: scalars.map { $0.isForTerminals ? "\u{FFFD}" : $0 })
        }
        guard let ends, unicodeScalars.count > most else {
            append(unicodeScalars)
            return String(result)
        }
        append(ends.start)
        append(" … ".unicodeScalars)
        append(ends.end)
        return String(result)
    }
}

extension StringProtocol {
    /// The text without white space at either end.
    package var withoutOuterSpace: String {
        let isContent = { (character: Character) in !character.isWhitespace }
        guard let first = firstIndex(where: isContent), let last = lastIndex(where: isContent) else { return "" }
        return String(self[first...last])
    }

    /// The text without white space at either end, and one space for every other run of it.
    package var collapsingSpace: String {
        // Bytes are much faster than characters, and give the same result for ASCII.
        var bytes: [UInt8] = []
        for byte in String(self).utf8 {
            guard byte < 0x80 else { return split(whereSeparator: \.isWhitespace).joined(separator: " ") }
            if byte != 0x20, !(9...13 ~= byte) { bytes.append(byte) } else if bytes.last ?? 0x20 != 0x20 { bytes.append(0x20) }
        }
        return String(decoding: bytes.dropLast(bytes.last == 0x20 ? 1 : 0), as: UTF8.self)
    }
}

extension Unicode.Scalar {
    /// Whether it is not text but moves, hides or turns text: control characters, line separators, changes of the writing direction.
    package var isForTerminals: Bool {
        switch properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator: true
        default: properties.isBidiControl
        }
    }
}

extension String {
    /// This text as a shell reads it back as one word: quoted if it holds anything but plain characters.
    package var shellWord: String {
        let plain = "-_./:@%+=,"
        let isPlain =
            !isEmpty
            && unicodeScalars.allSatisfy {
                $0.isASCII && ($0.properties.isAlphabetic || "0"..."9" ~= $0 || plain.unicodeScalars.contains($0))
            }
        return isPlain ? self : "'" + replacing("'", with: "'\\''") + "'"
    }
}

/// How a text in UTF-16 begins, as some editors, shells and spreadsheets save one: it distinguishes the text from one in UTF-8.
///
/// That is a mark of its byte order, or a character of ASCII, whose other byte is zero.
package struct UTF16Beginning {
    private let isLittle: Bool
    private let mark: Int

    /// The beginning of these bytes; nil if they are not UTF-16.
    package init?(of bytes: some Collection<UInt8>) {
        let start = Array(bytes.prefix(2))
        guard start.count == 2 else { return nil }
        if start == [0xFF, 0xFE] || start == [0xFE, 0xFF] {
            (isLittle, mark) = (start[0] == 0xFF, 2)
        } else if (start[0] == 0) != (start[1] == 0) {
            (isLittle, mark) = (start[1] == 0, 0)
        } else {
            return nil
        }
    }

    /// The text of the same bytes without its mark; nil if it holds an invalid character.
    ///
    /// A last byte without another is passed over, as of a line end that a program of bytes has added.
    package func text(of bytes: some RandomAccessCollection<UInt8>) -> String? {
        let content = bytes.dropFirst(mark)
        let units = (0..<content.count / 2).lazy.map { place -> UInt16 in
            let index = content.index(content.startIndex, offsetBy: 2 * place)
            let (one, two) = (UInt16(content[index]), UInt16(content[content.index(after: index)]))
            return isLittle ? one | two << 8 : one << 8 | two
        }
        return String(validating: units, as: UTF16.self)
    }
}
