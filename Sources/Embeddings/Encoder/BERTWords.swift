import Foundation
import Texts

/// BERT's normalisation of a text and its division into words: `BertNormalizer` and `BertPreTokenizer` of the `tokenizers` library.
struct BERTWords: Sendable {
    private let cleans: Bool
    private let isolatesIdeographs: Bool
    private let stripsAccents: Bool
    private let lowercases: Bool

    /// The library's ranges of CJK ideographs, which leave out the start of extension E.
    private static let ideographs: [ClosedRange<UInt32>] = [
        0x4E00...0x9FFF, 0x3400...0x4DBF, 0x20000...0x2A6DF, 0x2A700...0x2B81F, 0x2B920...0x2CEAF, 0xF900...0xFAFF, 0x2F800...0x2FA1F,
    ]

    /// Reads a normalizer called `BertNormalizer`.
    init(json: JSONValue) {
        cleans = json["clean_text"]?.bool ?? true
        isolatesIdeographs = json["handle_chinese_chars"]?.bool ?? true
        lowercases = json["lowercase"]?.bool ?? true
        stripsAccents = json["strip_accents"]?.bool ?? lowercases
    }

    /// Returns the normalised words of a text; each punctuation mark is one.
    func words(of text: String) -> [[Unicode.Scalar]] {
        var (words, word): ([[Unicode.Scalar]], [Unicode.Scalar]) = ([], [])
        for scalar in normalized(text) {
            let isPunctuation = Self.isPunctuation(scalar)
            guard isPunctuation || scalar.properties.isWhitespace else {
                word.append(scalar)
                continue
            }
            if !word.isEmpty { words.append(word) }
            if isPunctuation { words.append([scalar]) }
            word = []
        }
        return word.isEmpty ? words : words + [word]
    }

    private func normalized(_ text: String) -> String.UnicodeScalarView {
        var scalars = String.UnicodeScalarView()
        for scalar in text.unicodeScalars where !(cleans && Self.isControl(scalar)) {
            let isIsolated = isolatesIdeographs && !scalar.isASCII && Self.ideographs.contains { $0.contains(scalar.value) }
            if isIsolated { scalars.append(contentsOf: [" ", scalar, " "]) } else { scalars.append(scalar) }
        }
        if stripsAccents, !scalars.allSatisfy(\.isASCII) {
            scalars = String(scalars).decomposedStringWithCanonicalMapping.unicodeScalars.filter { Self.category($0) != .nonspacingMark }
        }
        return lowercases ? String(scalars).lowercased().unicodeScalars : scalars
    }

    private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch category(scalar) {
        case .control: !["\t", "\n", "\r"].contains(scalar)
        case .format, .privateUse: true
        default: scalar == "\u{FFFD}"
        }
    }

    private static func isPunctuation(_ scalar: Unicode.Scalar) -> Bool {
        switch category(scalar) {
        case .connectorPunctuation, .dashPunctuation, .openPunctuation, .closePunctuation, .initialPunctuation, .finalPunctuation,
            .otherPunctuation:
            true
        case .mathSymbol, .currencySymbol, .modifierSymbol: scalar.isASCII
        default: false
        }
    }

    /// The general category in Unicode 8, the version of the library's tables; later characters have none.
    private static func category(_ scalar: Unicode.Scalar) -> Unicode.GeneralCategory {
        switch scalar.value {
        // These have changed their category since.
        case 0x166D, 0x111C9: .otherPunctuation
        case 0x1734, 0x1171E: .nonspacingMark
        case 0x1885, 0x1886: .otherLetter
        case 0xA9BD: .spacingMark
        default: scalar.isASCII || (scalar.properties.age?.major ?? .max) <= 8 ? scalar.properties.generalCategory : .unassigned
        }
    }
}
