import Foundation
import Texts

/// The comparison of questions without regard to case, punctuation and spacing, in any script.
///
/// Stores keep digests of `comparable`, so a change of its rules needs a migration.
package enum Wording {
    /// Returns the form in which questions are compared.
    ///
    /// Punctuation stays if it changes a number or a formula: `1.5` is not `15`, and `2-3` is not `2+3` or `23`.
    package static func comparable(_ question: String) -> String {
        let scalars = Array(folded(question).unicodeScalars)
        let isFormula = scalars.indices.contains { "+*/=^<>".unicodeScalars.contains(scalars[$0]) || isMinus(at: $0, in: scalars) }
        var (kept, hasGap) = (String.UnicodeScalarView(), false)
        for (place, scalar) in scalars.enumerated() {
            let isKept =
                switch scalar.properties.generalCategory {
                case .dashPunctuation: isMinus(at: place, in: scalars)
                case .openPunctuation, .closePunctuation: isFormula
                case .otherPunctuation: isPartOfNumber(at: place, in: scalars) || "*#%&@/\\".unicodeScalars.contains(scalar)
                case .initialPunctuation, .finalPunctuation, .connectorPunctuation, .control: false
                default: !scalar.properties.isWhitespace
                }
            // Two numbers stay two.
            if isKept, hasGap, isDigit(kept.last), isDigit(scalar) { kept.append(" ") }
            if isKept { kept.append(scalar.properties.generalCategory == .dashPunctuation ? "-" : scalar) }
            hasGap = !isKept
        }
        return kept.isEmpty ? question.collapsingSpace : String(kept)
    }

    /// Returns the text in small letters and in composed form, with full-width characters as ordinary ones and without invisible ones.
    package static func folded(_ text: String) -> String {
        if text.utf8.allSatisfy({ (1..<0x80).contains($0) }) { return text.lowercased() }
        var scalars = String.UnicodeScalarView()
        // Capitals first, so that ß meets SS, ς meets Σ, and ı meets I.
        for scalar in text.decomposedStringWithCanonicalMapping.uppercased().unicodeScalars {
            let isDotOfCapitalI = scalar == "\u{307}" && scalars.last == "i"
            if isDotOfCapitalI || scalar == "\0" || scalar.properties.isDefaultIgnorableCodePoint { continue }
            let narrow = (0xFF00...0xFFEF).contains(scalar.value) ? String(scalar).decomposedStringWithCompatibilityMapping : String(scalar)
            scalars += narrow.lowercased().unicodeScalars
        }
        return String(scalars).precomposedStringWithCanonicalMapping
    }

    /// Returns the folded words and numbers of a text, without apostrophes; in scripts without spaces each character is a word.
    package static func words(of text: String) -> [String] {
        var (words, word) = ([String](), "")
        for character in folded(text) where !"'’".contains(character) {
            let isAlone = character.unicodeScalars.first.map(isUnspaced) ?? false
            if isAlone || !character.isLetter && !character.isNumber {
                words += [word, isAlone && character.isLetter ? String(character) : ""].filter { !$0.isEmpty }
                word = ""
            } else {
                word.append(character)
            }
        }
        return word.isEmpty ? words : words + [word]
    }

    /// Whether the scalar is Chinese, Japanese, Thai or Lao.
    package static func isUnspaced(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value > 0xE00 && (scalar.properties.isIdeographic || 0x3040...0x30FF ~= scalar.value || scalar.value <= 0xEFF)
    }

    private static func isDigit(_ scalar: Unicode.Scalar?) -> Bool { scalar?.properties.numericType == .decimal }

    /// Whether a mark is a decimal point or the like: between digits, or the point of `.5`.
    private static func isPartOfNumber(at place: Int, in scalars: [Unicode.Scalar]) -> Bool {
        guard isDigit(scalars.dropFirst(place + 1).first) else { return false }
        let before = scalars.prefix(place).last
        return isDigit(before) || scalars[place] == "." && before?.properties.isWhitespace ?? true
    }

    /// Whether the scalar is a dash before a number, a bracket or a single letter, and does not end a word.
    private static func isMinus(at place: Int, in scalars: [Unicode.Scalar]) -> Bool {
        guard scalars[place].properties.generalCategory == .dashPunctuation else { return false }
        let after = Array(scalars.dropFirst(place + 1).drop { $0 == " " }.prefix(2))
        let lettersBefore = scalars.prefix(place).suffix(2).count(where: \.properties.isAlphabetic)
        let isVariable = after.first?.isASCII == true && after.map(\.properties.isAlphabetic).drop { $0 }.count == after.count - 1
        return lettersBefore < 2 && (isDigit(after.first) || after.first == "(" || isVariable)
    }
}
