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

    private static let asciiCategories = (0..<0x80).map { (code: UInt8) in Unicode.Scalar(code).properties.generalCategory }

    /// Reads a normalizer called `BertNormalizer`.
    init(json: JSONValue) {
        cleans = json["clean_text"]?.bool ?? true
        isolatesIdeographs = json["handle_chinese_chars"]?.bool ?? true
        lowercases = json["lowercase"]?.bool ?? true
        stripsAccents = json["strip_accents"]?.bool ?? lowercases
    }

    /// Returns the normalised words of a text; each punctuation mark is one.
    func words(of text: String) -> [ArraySlice<Unicode.Scalar>] {
        let scalars = text.utf8.allSatisfy { $0 < 0x80 } ? normalized(ascii: text) : Array(normalized(text))
        var words: [ArraySlice<Unicode.Scalar>] = []
        var start = 0
        for (index, scalar) in scalars.enumerated() {
            let isPunctuation = Self.isPunctuation(scalar)
            guard isPunctuation || Self.isSpace(scalar) else { continue }
            if start < index { words.append(scalars[start..<index]) }
            if isPunctuation { words.append(scalars[index...index]) }
            start = index + 1
        }
        if start < scalars.count { words.append(scalars[start...]) }
        return words
    }

    /// The same as `normalized`, without the steps that only other characters need.
    private func normalized(ascii text: String) -> [Unicode.Scalar] {
        var scalars: [Unicode.Scalar] = []
        scalars.reserveCapacity(text.utf8.count)
        for byte in text.utf8 where !(cleans && Self.isControl(Unicode.Scalar(byte))) {
            let isLowered = lowercases && byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z")
            scalars.append(Unicode.Scalar(isLowered ? byte | 0x20 : byte))
        }
        return scalars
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

    private static func isSpace(_ scalar: Unicode.Scalar) -> Bool {
        scalar.isASCII ? scalar == " " || (0x09...0x0D).contains(scalar.value) : scalar.properties.isWhitespace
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
        case 0..<0x80: asciiCategories[Int(scalar.value)]
        // These have changed their category since.
        case 0x166D, 0x111C9: .otherPunctuation
        case 0x1734, 0x1171E: .nonspacingMark
        case 0x1885, 0x1886: .otherLetter
        case 0xA9BD: .spacingMark
        default: (scalar.properties.age?.major ?? .max) <= 8 ? scalar.properties.generalCategory : .unassigned
        }
    }
}
