/// A text with all notations of numbers normalised to digits, a point, `/` and `e`.
///
/// `\frac{1}{2}` and `½` become `1/2`, `6 × 10^3` becomes `6e3`, spaces and apostrophes between groups of digits are left out, and so
/// are the powers of units, which would be taken for the last number: `24 m²` and `24 \text{ m}^2` state 24.
struct PlainNumbers {
    private let source: [Unicode.Scalar]
    private var place = 0
    private(set) var text: [Unicode.Scalar] = []
    /// For each brace that is open whether it was left out.
    private var braces: [Bool] = []
    /// The end in `text` of a number that has spaces between its groups.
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
            let isMinus = at(1)?.isASCIIDigit == true || text.last?.isASCIIDigit == true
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
        if text.last?.isASCIIDigit == true { text.append(" ") }
        text += Array(number.unicodeScalars)
    }

    private mutating func command() {
        let name = source[(place + 1)...].prefix { $0.isASCIILetter }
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

    /// The integer argument of a fraction: between braces, or one digit.
    private func argument(from start: Int) -> (String, end: Int)? {
        let rest = source[start...].drop { $0 == " " }
        guard rest.first == "{" else {
            return rest.first.flatMap { $0.isASCIIDigit ? (String($0), rest.startIndex + 1) : nil }
        }
        let sign = rest.dropFirst().prefix { $0 == "-" }
        let digits = source[sign.endIndex...].prefix { $0.isASCIIDigit }
        guard !digits.isEmpty, digits.endIndex < source.count, source[digits.endIndex] == "}" else { return nil }
        return (String(String.UnicodeScalarView(sign + digits)), digits.endIndex + 1)
    }

    /// The exponent of `10^n` after a number and a multiplication sign.
    private func powerOfTen(from start: Int) -> (Int, end: Int)? {
        guard text.last(where: { $0 != " " })?.isASCIIDigit == true else { return nil }
        let rest = source[min(start, source.count)...].drop { $0 == " " }
        guard rest.starts(with: ["1", "0"]) else { return nil }
        return exponent(from: rest.startIndex + 2)
    }

    /// The exponent at a position, written as `^3`, `^{-3}` or in superscript digits.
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
        let digits = rest.prefix { $0.isASCIIDigit }
        guard let value = Int(String(String.UnicodeScalarView(digits.prefix(4)))) else { return nil }
        if isBraced && (digits.endIndex == source.count || source[digits.endIndex] != "}") { return nil }
        return (isNegative ? -value : value, digits.endIndex + (isBraced ? 1 : 0))
    }

    /// Whether exactly three digits begin at a position, after another digit.
    private func isGroup(from start: Int) -> Bool {
        guard text.last?.isASCIIDigit == true, start <= source.count else { return false }
        return source[start...].prefix { $0.isASCIIDigit }.count == 3
    }

    /// The same after a space, if the digits before it begin a number, as in `12 500`, and are not a number of their own.
    private func isSpacedGroup(from start: Int) -> Bool {
        guard isGroup(from: start) else { return false }
        if spacedEnd == text.count { return true }
        let digits = text.reversed().prefix { $0.isASCIIDigit }
        let before = text.dropLast(digits.count)
        let isAlone = before.last.map { !$0.isASCIILetter && !".,/^_".unicodeScalars.contains($0) } ?? true
        return digits.count <= 3 && digits.last != "0" && isAlone && before.trimmed(while: { $0 == " " }).last?.isASCIIDigit != true
    }

    /// The end of a unit's exponent at the current position, as in `24 m^2`, `9.8 m/s²` and `5 km2`; nil if there is none.
    private func endOfUnitPower() -> Int? {
        guard "^23⁻".unicodeScalars.contains(source[place]) || Self.raised.contains(source[place]) else { return nil }
        let unit = text.suffix(13).reversed().prefix { $0.isASCIILetter }
        guard !unit.isEmpty, unit.count <= 12 else { return nil }
        let before = text.dropLast(unit.count).last
        let word = String(String.UnicodeScalarView(unit.reversed())).lowercased()
        guard before.map({ $0.isASCIIDigit || " /·".unicodeScalars.contains($0) }) ?? false,
            MathUnit.isKnown(word) || word.hasPrefix("unit")
        else {
            return nil
        }
        if let (_, end) = exponent(from: place) { return end }
        guard source[place] == "2" || source[place] == "3", !(at(1).map { $0.isASCIIDigit || $0.isASCIILetter } ?? false),
            at(1) != "." || at(2)?.isASCIIDigit != true
        else { return nil }
        return place + 1
    }
}
