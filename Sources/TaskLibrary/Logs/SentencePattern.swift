import Texts

/// The sentences of a request, and their words without the numbers and dates that change from call to call.
enum SentencePattern {
    private static let calendarWords: Set<String> = {
        let names = """
            january february march april may june july august september october november december \
            monday tuesday wednesday thursday friday saturday sunday am pm
            """.split(separator: " ")
        return Set(names.flatMap { [String($0), String($0.prefix(3))] })
    }()

    /// The lines of a text, divided after each word that ends in one of these ASCII marks.
    static func sentences(in text: String, endingIn marks: String = ".") -> [String] {
        var sentences: [String] = []
        for line in text.utf8.split(separator: UInt8(ascii: "\n")) {
            var words: [String] = []
            for word in line.split(whereSeparator: { $0 <= 0x20 }) {
                words.append(String(decoding: word, as: UTF8.self))
                guard let last = word.last, marks.utf8.contains(last) else { continue }
                sentences.append(words.joined(separator: " "))
                words = []
            }
            if !words.isEmpty { sentences.append(words.joined(separator: " ")) }
        }
        return sentences
    }

    /// Whether a text has a year of this century and another number.
    private static func hasDate(_ text: String) -> Bool {
        let numbers = text.utf8.split { !$0.isDecimalDigit }
        return numbers.count > 1 && numbers.contains { $0.count == 4 && $0.starts(with: "20".utf8) }
    }

    /// The words of a sentence, with `#` for each number, month and weekday.
    ///
    /// A small number beside a date stays, as in "Today is 2026-05-29, so give 1 to 5 stars".
    static func words(of sentence: String) -> [String] {
        let words = sentence.split(whereSeparator: \.isWhitespace)
        let bare = words.map { $0.filter { $0.isLetter || $0.isNumber }.lowercased() }
        func isNumber(_ index: Int) -> Bool { !bare[index].isEmpty && bare[index].utf8.allSatisfy(\.isDecimalDigit) }
        // In any language, the word before a year may be a month.
        let isName = words.indices.map { index in
            let next = index + 1
            return calendarWords.contains(bare[index])
                || next < words.count && isNumber(next) && bare[next].count == 4 && words[next].hasPrefix("20")
        }
        let isDated = hasDate(sentence)
        return words.indices.map { index in
            let word = words[index]
            if isName[index] { return "#" }
            guard word.utf8.contains(where: \.isDecimalDigit) else { return String(word) }
            let isBesideName = isName[max(0, index - 2)..<min(words.count, index + 3)].contains(true)
            let isSmall = isNumber(index) && word.prefix(while: \.isNumber).count == bare[index].count && bare[index].count <= 3
            return isDated && isSmall && !isBesideName ? String(word) : withoutNumbers(word)
        }
    }

    /// A text as it is, or its pattern if it has a date.
    static func withoutDates(_ text: String) -> String { hasDate(text) ? words(of: text).joined(separator: " ") : text }

    /// A word with `#` for each run of digits, and without the endings of ordinals.
    private static func withoutNumbers(_ word: Substring) -> String {
        let parts = word.utf8.split(omittingEmptySubsequences: false, whereSeparator: \.isDecimalDigit)
        let texts = parts.indices.filter { !parts[$0].isEmpty || $0 == 0 || $0 == parts.count - 1 }.map { index in
            let isOrdinal = index > 0 && ["st", "nd", "rd", "th"].contains { parts[index].starts(with: $0.utf8) }
            return String(decoding: parts[index].dropFirst(isOrdinal ? 2 : 0), as: UTF8.self)
        }
        return texts.joined(separator: "#")
    }
}
