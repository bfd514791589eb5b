import Foundation

/// A word, number or sign of a text.
///
/// In Chinese, Japanese, Korean and the scripts of South-East Asia each character is a word, so that no dictionary is needed to split them.
struct Token: Sendable {
    enum Kind: Sendable { case word, number, sign }

    /// How firmly the text states a token.
    enum Standing: Sendable {
        case asserted
        /// In a reason, a check or an explanation.
        case aside
        /// In a question, a condition, a guess or a courtesy.
        case unasserted
        /// Rejected afterwards, as by `No, that is wrong`.
        case withdrawn
    }

    let kind: Kind
    /// The token in lowercase, with ASCII for full-width forms and for digits of any script.
    let text: String
    /// Its scalars in the text.
    let range: Range<Int>
    let isCapital: Bool
    /// Whether white space or the start of the text precedes it.
    let isSpaced: Bool
    let isBold: Bool
    var role: WordRole = []
    /// Whether it is a later word of an entry of the lexicon.
    var continuesEntry = false
    var standing = Standing.asserted
    var isBracketed = false
    var clause = 0
    var sentence = 0

    /// Whether it is a word or number without a role in the lexicon.
    ///
    /// A capital letter other than `I` may name a choice, so it is content. So is `negative`, which is more often a label than a sign.
    var isContent: Bool { kind != .sign && (role.isSubset(of: .minus) || isCapital && text.utf8.count == 1 && text != "i") }

    /// Whether it is a verb such as `would`, which may make a conditional sentence counterfactual.
    var isCounterfactual: Bool { Lexicon.counterfactual.contains(text) }

    /// Whether it is a character of a script that does not separate words.
    var isUnspacedScript: Bool { kind == .word && text.unicodeScalars.first?.isUnspacedScript == true }

    /// Whether it is a word of a script with capital letters.
    var isCased: Bool { kind == .word && text.unicodeScalars.first?.properties.isCased == true }

    /// The text without accents and the Arabic article.
    var key: String { Self.folded(text) }

    /// The start of the key, which most inflected forms of a word share.
    var stem: String {
        guard kind == .word else { return text }
        let key = key
        return String((key.count > 3 && key.hasSuffix("s") ? key.dropLast() : key[...]).prefix(5))
    }

    func has(_ roles: WordRole) -> Bool { !role.isDisjoint(with: roles) }

    /// Whether it is one of these signs.
    func isSign(_ signs: String) -> Bool { kind == .sign && text.unicodeScalars.first.map(signs.unicodeScalars.contains) == true }

    /// Lowercase text without accents, optional vowel signs and a leading Arabic article.
    static func folded(_ text: String) -> String {
        if text.utf8.allSatisfy({ $0 < 0x80 }) { return text }
        var scalars = text.decomposedStringWithCanonicalMapping.unicodeScalars.filter {
            !(0x300...0x36F ~= $0.value || 0x64B...0x655 ~= $0.value || 0x5B0...0x5C7 ~= $0.value)
        }
        let articles = ["ال", "بال", "وال"].map(\.unicodeScalars)
        if let article = articles.first(where: { scalars.starts(with: $0) }), scalars.count > article.count + 1 {
            scalars.removeFirst(article.count)
        }
        return String(scalars).replacing("ß", with: "ss").replacing("ø", with: "o").replacing("ς", with: "σ")
    }

    /// TeX commands that only set the type.
    private static let typesetting: Set<String> = [
        "text", "textbf", "textit", "textrm", "mathbf", "mathrm", "mathit", "mbox", "left", "right", "boxed", "displaystyle", "quad",
    ]

    /// The tokens of a text, without Markdown emphasis and TeX typesetting.
    static func all(in source: [Unicode.Scalar]) -> [Token] {
        let scalars = source.map(\.halfWidth)
        var (tokens, place, isSpaced, isBold) = ([Token](), 0, true, false)
        func at(_ index: Int) -> Unicode.Scalar { scalars.indices.contains(index) ? scalars[index] : " " }
        while place < scalars.count {
            let (start, scalar) = (place, scalars[place])
            var kind = Kind.sign
            place += 1
            if scalar != "\n" && scalar.properties.isWhitespace {
                isSpaced = true
                continue
            } else if scalar == "*" && at(place) == "*" {
                (place, isBold) = (place + 1, !isBold)
                continue
            } else if scalar == "\\" {
                while at(place).isASCII && at(place).isWordLetter { place += 1 }
                if place == start + 1 && "()[],;! ".unicodeScalars.contains(at(place)) {
                    place += 1
                    continue
                }
                if place == start + 1 || typesetting.contains(String(scalars[(start + 1)..<place])) { continue }
            } else if "`${}\u{FE0F}".unicodeScalars.contains(scalar) || scalar == "*" && !(at(start - 1) == " " && at(place) == " ") {
                continue
            } else if scalar.isUnspacedScript {
                kind = .word
            } else if scalar.isWordLetter || scalar.isNumeral || scalar == "-" && isSpaced && at(place).isNumeral {
                kind = scalar.isWordLetter ? .word : .number
                place = end(ofWordAt: start, isNumber: kind == .number, at: at)
            }
            let text = String(scalars[start..<place])
            let isCapital = scalar.properties.isUppercase
            tokens.append(
                Token(kind: kind, text: text.lowercased(), range: start..<place, isCapital: isCapital, isSpaced: isSpaced, isBold: isBold))
            isSpaced = scalar == "\n"
            if isSpaced { isBold = false }
        }
        return tokens
    }

    /// The end of a word or number.
    ///
    /// A trailing sign belongs to a word, as in `C++`, `C#` and `A-`.
    private static func end(ofWordAt start: Int, isNumber: Bool, at: (Int) -> Unicode.Scalar) -> Int {
        var end = start + 1
        while true {
            let (last, next) = (at(end - 1), at(end))
            let joinsDigits = last.isNumeral && at(end + 1).isNumeral && ".,/".unicodeScalars.contains(next)
            let isContraction = last == "n" && next == "'" && at(end + 1) == "t"
            let isExponent = isNumber && last == "e" && next == "-" && at(end + 1).isNumeral
            guard next.isWordLetter || next.isNumeral || joinsDigits || isContraction || isExponent else { break }
            end += 1
        }
        var signs = end
        while !isNumber && signs < end + 2 && "+-#".unicodeScalars.contains(at(signs)) { signs += 1 }
        return at(signs).isWordLetter || at(signs).isNumeral ? end : signs
    }
}

extension Unicode.Scalar {
    /// Whether it is a digit of any script, or a fraction in one sign.
    var isNumeral: Bool {
        isASCII ? "0"..."9" ~= self : properties.numericType == .decimal || 0xBC...0xBE ~= value || 0x2150...0x215E ~= value
    }

    /// The ASCII form of a full-width sign, a digit of any script, a minus sign, an apostrophe or Arabic punctuation; otherwise itself.
    var halfWidth: Unicode.Scalar {
        switch value {
        case ..<0x80: self
        case 0xFF01...0xFF5E: Unicode.Scalar(UInt8(value - 0xFEE0))
        case 0x2212, 0xFE63: "-"
        case 0x2019: "'"
        case 0x60C, 0x66C, 0x3001: ","
        case 0x66B: "."
        case 0x61F: "?"
        default: properties.numericType == .decimal ? Unicode.Scalar(0x30 + UInt8(properties.numericValue ?? 0)) : self
        }
    }

    /// Whether it is a letter of Thai, Lao, Burmese, Khmer, Chinese, Japanese or Korean.
    fileprivate var isUnspacedScript: Bool {
        switch value {
        case 0xE00...0xEFF, 0x1000...0x109F, 0x1780...0x17FF, 0x3040...0x9FFF, 0xAC00...0xD7AF, 0x20000...0x3FFFF:
            properties.numericType != .decimal && value != 0x30FB
        default: false
        }
    }

    /// Whether it is a letter or combining mark of a script that separates words.
    fileprivate var isWordLetter: Bool {
        if isASCII { return "a"..."z" ~= self || "A"..."Z" ~= self }
        return !isUnspacedScript && (properties.isAlphabetic || properties.generalCategory == .nonspacingMark && value < 0xFE00)
    }
}

extension String {
    /// The text of some scalars.
    init(_ scalars: ArraySlice<Unicode.Scalar>) { self.init(String.UnicodeScalarView(scalars)) }
}
