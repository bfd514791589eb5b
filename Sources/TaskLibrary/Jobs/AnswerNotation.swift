import Texts

/// Tests of the notation of one answer, which parse it, since brackets, carets and backslashes also occur in other texts.
enum AnswerNotation {
    /// Whether a text is in brackets or in a block of JSON.
    static func looksLikeJSON(_ text: String) -> Bool {
        text.hasPrefix("{") && text.hasSuffix("}") || text.hasPrefix("[") && text.hasSuffix("]") || text.hasPrefix("```json")
    }

    /// Whether a text is a list or an object, as JSON or Python writes it; a label such as `[BUG]` is not.
    static func isJSON(_ text: String) -> Bool { text.hasPrefix("```json") || JSONNode.string(text).spelled != .string(text) }

    /// Whether one pair of brackets encloses the whole text, as in `[a, b]` but not in `[a], [b]`.
    static func isEnclosed(_ text: String) -> Bool { looksLikeJSON(text) && !text.dropLast().contains { $0 == text.last } }

    /// The text after the last `####`; nil if there is none, or if the signs belong to a mask such as `#### #### 1234` or `####.00`.
    static func markedResult(in text: String) -> String? {
        let marks = text.ranges(of: "####")
        guard let mark = marks.last else { return nil }
        let result = String(text[mark.upperBound...]).withoutOuterSpace
        if result.isEmpty { return nil }
        if text.contains(where: \.isNewline) { return result }
        let before: Character? = text[..<mark.lowerBound].last
        let isJoined = text[mark.upperBound] == "." || text[mark.upperBound] == "-" || before == "-"
        return marks.count > 1 || result.contains("#") || isJoined ? nil : result
    }

    /// Whether a text is a spreadsheet's formula: it has an absolute cell, or begins with `=` and names a cell, a column or a function.
    static func isSpreadsheetFormula(_ text: String) -> Bool {
        guard text.hasPrefix("=") || text.hasPrefix("{=") else { return !text.contains(" ") && text.contains(/\$[A-Z]{1,3}\$\d/) }
        return !text.contains(/\\[a-z]{2,}/) && text.contains(/[A-Za-z]\$?\d|[A-Z]{2}\(|[A-Z]:\$?[A-Z]|\[@|[RC]\[/)
    }

    /// Whether a text has a caret, or a backslash before a word.
    static func looksLikeFormula(_ text: String) -> Bool { text.contains(/\\[a-z]{2,}|\^/) }

    /// Whether such a text is mathematics, and not a pattern, a path or a revision such as `HEAD^2`.
    static func isFormula(_ text: String) -> Bool {
        guard looksLikeFormula(text), !text.contains(/^[A-Za-z]:\\|^\\\\|(?:^|[\[(|\/])\^|(?:^|[^\\A-Za-z])[A-Za-z]{4,}\^/) else {
            return false
        }
        if isSpreadsheetFormula(text) { return false }
        return text.contains(/\\(?:[dt]?frac|sqrt|binom|text|begin|math[a-z]+)\s*[{\d]|\$.+\$/)
            || MathAnswer(reference: text)?.isReadable == true
    }

    /// Whether the signs of a text carry its meaning, as in patterns, paths and addresses.
    static func isSymbolic(_ text: String) -> Bool {
        looksLikeJSON(text) || isSpreadsheetFormula(text) || text.contains(/[\\^]|###|\.\*|\*\.|[\])][*+?{]|:\/\/|^[.~]*\/\w/)
    }
}
