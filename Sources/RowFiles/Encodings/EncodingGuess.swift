package import Texts

/// The code page that was guessed for a file that is not in a Unicode encoding.
public struct EncodingGuess: Sendable, Hashable {
    /// The page's name, such as `Windows-1250`.
    public let name: String
    /// A sample of the decoded text, by which the user can check the guess.
    public let words: String

    /// The first words of a text in UTF-8 that have a letter beyond ASCII.
    init(name: String, text: [UInt8]) {
        let first = text.firstIndex { $0 >= 0x80 } ?? 0
        // Not within a character.
        let end = text[first...].dropFirst(24).firstIndex { $0 & 0xC0 != 0x80 } ?? text.endIndex
        self.name = name
        words = String(decoding: text[max(0, first - 20)..<end], as: UTF8.self).collapsingSpace
    }
}

extension EncodingGuess: CustomStringConvertible {
    /// The guess, and the remedy if it is wrong.
    public var description: String { "\(name), as in '\(words.shown)'; if that is wrong, save it as UTF-8" }
}

extension TextEncoding {
    /// The text of a file of rows in UTF-8 without byte order marks, and the code page if one was guessed.
    package static func utf8(_ bytes: [UInt8]) throws(TaskFileFault) -> (text: ArraySlice<UInt8>, guess: EncodingGuess?) {
        do {
            let (text, page) = try decoded(bytes)
            return (withoutInnerMarks(text), page.map { EncodingGuess(name: $0, text: Array(text)) })
        } catch {
            guard case .encoding(let name) = error else { throw .binary }
            throw .encoding(name: name)
        }
    }
}

extension JSONNode {
    /// The value without the byte order marks that converters leave at the start of its names and strings.
    var withoutByteOrderMarks: JSONNode {
        switch self {
        case .string(let text): .string(text.withoutByteOrderMark)
        case .array(let elements): .array(elements.map(\.withoutByteOrderMarks))
        case .object(let members):
            // A name is kept if the row also has it without the mark.
            .object(
                Dictionary(
                    members.sorted { $0.key < $1.key }.map { name, value in
                        (members[name.withoutByteOrderMark] == nil ? name.withoutByteOrderMark : name, value.withoutByteOrderMarks)
                    }
                ) { first, _ in first })
        default: self
        }
    }
}
