/// The last number that a text states.
///
/// It stands where the text's last digit stands. Where that digit belongs to something else than a plain number (a date, a ratio, a range,
/// `x2`, `2^5`, one side of `17 + 25`), no number is stated: a guess could take a wrong answer for a right one. Currency signs,
/// `\boxed{…}`, Markdown and units around a number are left out of account.
enum LastNumber: Sendable, Hashable {
    /// The text has no digit, or none that is stated.
    case none
    /// What stands around the last digit is not a plain number.
    case unclear(String)
    /// The number, and the power of ten that a word behind it says: 6 in `1.2 million`.
    case number(ExactNumber, power: Int)

    /// The most characters of a number.
    private static let longestWord = 64
    /// How much is looked at around the last digit.
    private static let room = (before: 240, after: 48)

    /// The last number of a text.
    ///
    /// - Parameter readsCommas: Whether `3,5` is a number, and not two.
    init(in text: String, readsCommas: Bool = true) {
        let all = text.unicodeScalars
        guard let place = all.lastIndex(where: { $0.isNumeral }) else {
            self = .none
            return
        }
        let scalars = PlainNumbers(all[...place].suffix(Self.room.before) + all[all.index(after: place)...].prefix(Self.room.after)).text
        guard let last = scalars.lastIndex(where: { $0.properties.numericType == .decimal }) else {
            self = .none
            return
        }
        var start = last
        while start > 0 && last - start < Self.longestWord && Self.belongs(scalars, at: start - 1) { start -= 1 }
        let written = String(String.UnicodeScalarView(scalars[start...last]))
        let rest = scalars[(last + 1)...]
        let plain = readsCommas ? Self.pointed(written, before: rest) : written
        guard let number = Self.signed(plain, after: scalars[..<start]), Self.ends(rest) else {
            self = .unclear(written)
            return
        }
        self = .number(number, power: Self.power(in: rest))
    }

    /// The same with the power in the number, unless the question itself counts in that, as `How many million?` does.
    func counted(in question: String) -> LastNumber {
        guard case .number(let number, let power) = self, power > 0 else { return self }
        let asked = question.lowercased().split { !$0.isLetter }
        if asked.contains(where: { Lexicon.power(of: String($0)) == power }) { return .number(number, power: 0) }
        return ExactNumber("\(number.text)e\(power)").map { .number($0, power: 0) } ?? .unclear(number.text)
    }

    /// The power of ten that the first word behind a number says; 0 where it says none.
    private static func power(in rest: ArraySlice<Unicode.Scalar>) -> Int {
        let words = rest.drop { $0 == " " || $0 == "-" }
        let word = String(String.UnicodeScalarView(words.prefix { $0.properties.isAlphabetic || $0.properties.isDiacritic && !$0.isASCII }))
        // `300 K` is a temperature.
        if word.lowercased() == "k" && (word == "K" || words.startIndex > rest.startIndex) { return 0 }
        // Chinese, Japanese and Korean set no space behind it.
        let isEastern = word.unicodeScalars.first.map { $0.value >= 0x1100 } ?? false
        return Lexicon.power(of: isEastern ? String(word.prefix(1)) : word.lowercased()) ?? 0
    }

    /// A number with the decimal comma that most of Europe writes as one with a point, where its commas set no groups apart: `3,5`.
    ///
    /// So are points left out that do, which only the sign of money behind it tells: `1.500 €`.
    private static func pointed(_ written: String, before rest: ArraySlice<Unicode.Scalar>) -> String {
        let sides = written.split(separator: ",", omittingEmptySubsequences: false)
        if sides.count == 2, sides.allSatisfy({ !$0.isEmpty && $0.utf8.allSatisfy(\.isDecimalDigit) }),
            sides[0] == "0" || sides[1].count != 3
        {
            return sides.joined(separator: ".")
        }
        let next = rest.drop { $0 == " " }.prefix(4)
        let isMoney = next.first == "€" || String(String.UnicodeScalarView(next)).lowercased().hasPrefix("eur")
        return isMoney && written.pointedGroups == 2 ? written.replacing(".", with: "") : written
    }

    /// Whether a character before the last digit is part of the same word.
    private static func belongs(_ scalars: [Unicode.Scalar], at place: Int) -> Bool {
        let scalar = scalars[place]
        if scalar == "+" || scalar == "-" {
            // The sign of an exponent, as in 6e-3.
            guard place >= 2, scalars[place - 1] == "e" || scalars[place - 1] == "E", scalars[place + 1].isDigit else { return false }
            return scalars[place - 2].isDigit || scalars[place - 2] == "."
        }
        return scalar.isDigit || scalar.isLetter || ".,/^\\".unicodeScalars.contains(scalar)
            // Around a word it is Markdown, within one it is part of a name.
            || scalar == "_" && place > 0 && (scalars[place - 1].isDigit || scalars[place - 1].isLetter)
    }

    /// The number with the sign that may stand before it; nil where what stands before makes it part of something larger.
    private static func signed(_ written: String, after context: ArraySlice<Unicode.Scalar>) -> ExactNumber? {
        var before = context
        while let scalar = before.last, "$€£¥".unicodeScalars.contains(scalar) { before.removeLast() }
        guard let last = before.last else { return ExactNumber(written) }
        if last == "-" || last == "+" {
            before.removeLast()
            guard !isOperand(before.last), !isOperation(before.trimmed(while: isSpace)), isWrapped(before) else { return nil }
            return ExactNumber((last == "+" ? "" : "-") + written)
        }
        if last == ":" && before.dropLast().last?.isDigit == true { return nil }
        let apart = before.trimmed(while: isSpace)
        if let whole = mixed(written, after: apart) { return signed(whole.written, after: whole.context) }
        let words = Passage(String(apart.suffix(24))).tokens
        if words.last?.has(.minus) == true {
            return words.dropLast().last.map { $0.kind == .number || $0.isSign(")") } == true ? nil : ExactNumber("-" + written)
        }
        guard !isClosing(last), apart.last?.isDigit != true, isWrapped(before), !isOperation(apart) else { return nil }
        return ExactNumber(written)
    }

    /// A fraction with the whole number before it, as one fraction: `5 1/2`; nil where it is none.
    private static func mixed(
        _ written: String, after context: ArraySlice<Unicode.Scalar>
    ) -> (written: String, context: ArraySlice<Unicode.Scalar>)? {
        let sides = written.split(separator: "/", omittingEmptySubsequences: false).compactMap { Int($0) }
        let rest = context.trimmed(while: \.isDigit)
        guard sides.count == 2, written.allSatisfy({ $0 == "/" || $0.isNumber }), 0 < sides[0], sides[0] < sides[1],
            rest.count < context.count,
            let whole = Int(String(String.UnicodeScalarView(context[rest.endIndex...]))),
            rest.last.map({ !".,/^_".unicodeScalars.contains($0) }) ?? true
        else { return nil }
        let (product, isLarge) = whole.multipliedReportingOverflow(by: sides[1])
        return isLarge || product > 1 << 53 ? nil : ("\(product + sides[0])/\(sides[1])", rest)
    }

    /// Whether a text ends in an operator between two numbers, or in a sign that stands apart and begins no line.
    private static func isOperation(_ before: ArraySlice<Unicode.Scalar>) -> Bool {
        guard let last = before.last, "+-*/×·÷^±".unicodeScalars.contains(last) else { return false }
        let operand = before.trimmed { $0 == last }.trimmed(while: isSpace)
        if last == "*" { return operand.last?.isDigit == true || isClosing(operand.last) }
        guard let scalar = operand.last else { return false }
        return !scalar.properties.isWhitespace
    }

    /// Whether braces around the number, if any, only set it off.
    private static func isWrapped(_ before: ArraySlice<Unicode.Scalar>) -> Bool {
        guard before.last == "{" else { return true }
        let outer = before.dropLast()
        if let scalar = outer.last, isClosing(scalar) || scalar == "^" || scalar == "_" { return false }
        let name = outer.reversed().prefix { $0.isLetter }
        return name.isEmpty || ["boxed", "fbox"].contains(String(String.UnicodeScalarView(name.reversed())))
    }

    /// Whether what follows leaves the number as it is; units and closing marks do.
    private static func ends(_ rest: ArraySlice<Unicode.Scalar>) -> Bool {
        guard let next = rest.first else { return true }
        return next != "^" && (next.properties.numericType == nil || Lexicon.power(of: String(next)) != nil)
    }

    private static func isOperand(_ scalar: Unicode.Scalar?) -> Bool {
        scalar.map { $0.isDigit || $0.isLetter || isClosing($0) } ?? false
    }

    private static func isClosing(_ scalar: Unicode.Scalar?) -> Bool { scalar == ")" || scalar == "}" }

    private static func isSpace(_ scalar: Unicode.Scalar) -> Bool { scalar == " " || scalar == "\t" }
}

/// A text with the many ways to write a number made one: digits, a point, `/` and `e`.
///
/// `\frac{1}{2}` and `½` become `1/2`, `6 × 10^3` becomes `6e3`, spaces and apostrophes between groups of digits are left out, and so
/// are the powers of units, which would be taken for the last number: `24 m²` and `24 \text{ m}^2` state 24.
struct PlainNumbers {
    private let source: [Unicode.Scalar]
    private var place = 0
    private(set) var text: [Unicode.Scalar] = []
    /// For each brace that is open whether it was left out.
    private var braces: [Bool] = []
    /// Where a number ends in the text that has spaces between its groups.
    private var spacedEnd = 0

    private static let fractions = ["frac", "dfrac", "tfrac", "cfrac"]
    private static let wrappers = ["text", "textbf", "textit", "textrm", "mathrm", "mathbf", "mathit", "mbox", "operatorname"]
    private static let vulgar: [Unicode.Scalar: String] = [
        "¼": "1/4", "½": "1/2", "¾": "3/4", "⅓": "1/3", "⅔": "2/3", "⅕": "1/5", "⅖": "2/5", "⅗": "3/5", "⅘": "4/5", "⅙": "1/6", "⅚": "5/6",
        "⅛": "1/8", "⅜": "3/8", "⅝": "5/8", "⅞": "7/8",
    ]
    private static let raised = Array("⁰¹²³⁴⁵⁶⁷⁸⁹".unicodeScalars)

    init(_ scalars: some Sequence<Unicode.Scalar>) {
        source = scalars.map(Self.folded)
        while place < source.count { step() }
    }

    /// Digits and signs of full width, thin spaces and the minus sign as ASCII has them; a dash before a digit is a minus.
    private static func folded(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
        switch scalar.value {
        case 0x2007, 0x2009, 0x202F: "\u{A0}"
        // Chinese commas separate numbers and never group digits.
        case 0x3001, 0xFF0C, 0x60C, 0x2019: scalar
        default: scalar.halfWidth
        }
    }

    private func at(_ offset: Int) -> Unicode.Scalar? { place + offset < source.count ? source[place + offset] : nil }

    private mutating func step() {
        let scalar = source[place]
        if scalar == "\\" { return command() }
        if let fraction = Self.vulgar[scalar] {
            append(number: fraction)
        } else if "×·*x".unicodeScalars.contains(scalar), let (exponent, end) = powerOfTen(from: place + 1) {
            text = Array(text[..<(text.lastIndex { $0 != " " }.map { $0 + 1 } ?? 0)]) + Array("e\(exponent)".unicodeScalars)
            place = end - 1
        } else if "\u{A0}'’_".unicodeScalars.contains(scalar), isGroup(from: place + 1) {
            // Between groups of digits.
        } else if scalar == " ", isSpacedGroup(from: place + 1) {
            spacedEnd = text.count + 3
        } else if scalar == "\u{A0}" {
            text.append(" ")
        } else if scalar == "–" {
            let isMinus = at(1)?.isDigit == true || text.last?.isDigit == true
            text.append(isMinus ? "-" : scalar)
        } else if scalar == "{" {
            if at(1) == ",", at(2) == "}" {
                text.append(",")
                place += 2
            } else {
                braces.append(false)
                text.append(scalar)
            }
        } else if scalar == "}" {
            if braces.popLast() != true { text.append(scalar) }
        } else if let end = endOfUnitPower() {
            place = end - 1
        } else {
            text.append(scalar)
        }
        place += 1
    }

    private mutating func append(number: String) {
        if text.last?.isDigit == true { text.append(" ") }
        text += Array(number.unicodeScalars)
    }

    private mutating func command() {
        let name = source[(place + 1)...].prefix { $0.isLetter }
        let word = String(String.UnicodeScalarView(name))
        if Self.fractions.contains(word), let (top, middle) = argument(from: name.endIndex), let (bottom, end) = argument(from: middle) {
            append(number: "\(top)/\(bottom)")
            place = end
        } else if Self.wrappers.contains(word), name.endIndex < source.count, source[name.endIndex] == "{" {
            text.append(" ")
            braces.append(true)
            place = name.endIndex + 1
        } else if word == "times" || word == "cdot" {
            place = name.endIndex
            if let (exponent, end) = powerOfTen(from: place) {
                text = Array(text[..<(text.lastIndex { $0 != " " }.map { $0 + 1 } ?? 0)]) + Array("e\(exponent)".unicodeScalars)
                place = end
            } else {
                text.append("×")
            }
        } else if word == "pm" {
            text.append("±")
            place = name.endIndex
        } else if word.isEmpty {
            let next = at(1)
            // Spaces of TeX; a thin one also sets groups of digits apart.
            if let next, ",;:! ()[]".unicodeScalars.contains(next) {
                if !isGroup(from: place + 2) { text.append(" ") }
            } else if let next {
                text.append(next)
            }
            place += 2
        } else {
            text += source[place..<name.endIndex]
            place = name.endIndex
        }
    }

    /// The whole number that is an argument of a fraction: between braces, or one digit.
    private func argument(from start: Int) -> (String, end: Int)? {
        let rest = source[start...].drop { $0 == " " }
        guard rest.first == "{" else {
            return rest.first.flatMap { $0.isDigit ? (String($0), rest.startIndex + 1) : nil }
        }
        let sign = rest.dropFirst().prefix { $0 == "-" }
        let digits = source[sign.endIndex...].prefix { $0.isDigit }
        guard !digits.isEmpty, digits.endIndex < source.count, source[digits.endIndex] == "}" else { return nil }
        return (String(String.UnicodeScalarView(sign + digits)), digits.endIndex + 1)
    }

    /// The exponent of `10^n` behind a number and a sign of multiplication.
    private func powerOfTen(from start: Int) -> (Int, end: Int)? {
        guard text.last(where: { $0 != " " })?.isDigit == true else { return nil }
        let rest = source[min(start, source.count)...].drop { $0 == " " }
        guard rest.starts(with: ["1", "0"]) else { return nil }
        return exponent(from: rest.startIndex + 2)
    }

    /// The exponent that stands there, as `^3`, `^{-3}` or raised digits.
    private func exponent(from start: Int) -> (Int, end: Int)? {
        guard start < source.count else { return nil }
        if source[start] != "^" {
            let isNegative = source[start] == "⁻"
            let digits = source[(start + (isNegative ? 1 : 0))...].prefix { Self.raised.contains($0) }
            let value = digits.prefix(4).reduce(0) { $0 * 10 + (Self.raised.firstIndex(of: $1) ?? 0) }
            return digits.isEmpty ? nil : (isNegative ? -value : value, digits.endIndex)
        }
        var rest = source[(start + 1)...]
        let isBraced = rest.first == "{"
        if isBraced { rest = rest.dropFirst() }
        let isNegative = rest.first == "-"
        if isNegative { rest = rest.dropFirst() }
        let digits = rest.prefix { $0.isDigit }
        guard let value = Int(String(String.UnicodeScalarView(digits.prefix(4)))) else { return nil }
        if isBraced && (digits.endIndex == source.count || source[digits.endIndex] != "}") { return nil }
        return (isNegative ? -value : value, digits.endIndex + (isBraced ? 1 : 0))
    }

    /// Whether three digits begin there and no more, behind another digit.
    private func isGroup(from start: Int) -> Bool {
        guard text.last?.isDigit == true, start <= source.count else { return false }
        return source[start...].prefix { $0.isDigit }.count == 3
    }

    /// The same behind a space, where the digits before it are the beginning of a number, as in `12 500`, and no number by themselves.
    private func isSpacedGroup(from start: Int) -> Bool {
        guard isGroup(from: start) else { return false }
        if spacedEnd == text.count { return true }
        let digits = text.reversed().prefix { $0.isDigit }
        let before = text.dropLast(digits.count)
        let isAlone = before.last.map { !$0.isLetter && !".,/^_".unicodeScalars.contains($0) } ?? true
        return digits.count <= 3 && digits.last != "0" && isAlone && before.trimmed(while: { $0 == " " }).last?.isDigit != true
    }

    /// Where the power of a unit ends that stands here, as in `24 m^2`, `9.8 m/s²` and `5 km2`; nil where none does.
    private func endOfUnitPower() -> Int? {
        guard "^23⁻".unicodeScalars.contains(source[place]) || Self.raised.contains(source[place]) else { return nil }
        let unit = text.suffix(13).reversed().prefix { $0.isLetter }
        guard !unit.isEmpty, unit.count <= 12 else { return nil }
        let before = text.dropLast(unit.count).last
        let word = String(String.UnicodeScalarView(unit.reversed())).lowercased()
        guard before.map({ $0.isDigit || " /·".unicodeScalars.contains($0) }) ?? false, MathUnit.isKnown(word) || word.hasPrefix("unit")
        else {
            return nil
        }
        if let (_, end) = exponent(from: place) { return end }
        guard source[place] == "2" || source[place] == "3", !(at(1).map { $0.isDigit || $0.isLetter } ?? false),
            at(1) != "." || at(2)?.isDigit != true
        else { return nil }
        return place + 1
    }
}

extension Unicode.Scalar {
    /// Whether it is an ASCII digit.
    fileprivate var isDigit: Bool { "0"..."9" ~= self }

    /// Whether it is an ASCII letter.
    fileprivate var isLetter: Bool { "a"..."z" ~= self || "A"..."Z" ~= self }
}

extension ArraySlice {
    /// Without the elements at the end that fulfil the condition.
    fileprivate func trimmed(while condition: (Element) -> Bool) -> ArraySlice {
        self[startIndex..<(lastIndex { !condition($0) }.map { $0 + 1 } ?? startIndex)]
    }
}

extension String {
    /// The number of digit groups if the text is a whole number with points between them, such as `12.000`; otherwise 0.
    var pointedGroups: Int {
        let groups = utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard groups.count > 1, 1...3 ~= groups[0].count, groups[0].first != UInt8(ascii: "0") else { return 0 }
        return groups.dropFirst().allSatisfy { $0.count == 3 } && groups.joined().allSatisfy(\.isDecimalDigit) ? groups.count : 0
    }
}
