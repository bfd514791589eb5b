/// The last number that a text states.
///
/// It is the number around the text's last digit. If that digit belongs to something other than a plain number (a date, a ratio, a range,
/// `x2`, `2^5`, one side of `17 + 25`), no number is stated: a guess could accept a wrong answer. Currency signs, `\boxed{…}`, Markdown and
/// units around a number are ignored.
package enum LastNumber: Sendable, Hashable {
    /// The text has no digit, or none that is stated.
    case none
    /// The last digit is not part of a plain number.
    case unclear(String)
    /// The number, and the power of ten of a word after it: 6 in `1.2 million`.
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

    /// The same with the power multiplied in, unless the question asks in that unit, as `How many million?` does.
    func counted(in question: String) -> LastNumber {
        guard case .number(let number, let power) = self, power > 0 else { return self }
        let asked = question.lowercased().split { !$0.isLetter }
        if asked.contains(where: { Lexicon.power(of: String($0)) == power }) { return .number(number, power: 0) }
        return ExactNumber("\(number.text)e\(power)").map { .number($0, power: 0) } ?? .unclear(number.text)
    }

    /// The power of ten of the first word after a number; 0 if it has none.
    private static func power(in rest: ArraySlice<Unicode.Scalar>) -> Int {
        let words = rest.drop { $0 == " " || $0 == "-" }
        let word = String(String.UnicodeScalarView(words.prefix { $0.properties.isAlphabetic || $0.properties.isDiacritic && !$0.isASCII }))
        // `300 K` is a temperature.
        if word.lowercased() == "k" && (word == "K" || words.startIndex > rest.startIndex) { return 0 }
        // Chinese, Japanese and Korean have no space after it.
        let isEastern = word.unicodeScalars.first.map { $0.value >= 0x1100 } ?? false
        return Lexicon.power(of: isEastern ? String(word.prefix(1)) : word.lowercased()) ?? 0
    }

    /// Replaces a decimal comma by a point, if it cannot be a thousands separator: `3,5`.
    ///
    /// A point that separates thousands is removed if a currency after the number reveals that: `1.500 €`.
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
            guard place >= 2, scalars[place - 1] == "e" || scalars[place - 1] == "E", scalars[place + 1].isASCIIDigit else { return false }
            return scalars[place - 2].isASCIIDigit || scalars[place - 2] == "."
        }
        return scalar.isASCIIDigit || scalar.isASCIILetter || ".,/^\\".unicodeScalars.contains(scalar)
            // Around a word it is Markdown, within one it is part of a name.
            || scalar == "_" && place > 0 && (scalars[place - 1].isASCIIDigit || scalars[place - 1].isASCIILetter)
    }

    /// The number with its sign, if it has one; nil if the preceding text makes it part of something larger.
    private static func signed(_ written: String, after context: ArraySlice<Unicode.Scalar>) -> ExactNumber? {
        var before = context
        while let scalar = before.last, "$€£¥".unicodeScalars.contains(scalar) { before.removeLast() }
        guard let last = before.last else { return ExactNumber(written) }
        if last == "-" || last == "+" {
            before.removeLast()
            guard !isOperand(before.last), !isOperation(before.trimmed(while: isSpace)), isWrapped(before) else { return nil }
            return ExactNumber((last == "+" ? "" : "-") + written)
        }
        if last == ":" && before.dropLast().last?.isASCIIDigit == true { return nil }
        let apart = before.trimmed(while: isSpace)
        if let whole = mixed(written, after: apart) { return signed(whole.written, after: whole.context) }
        let words = Passage(String(apart.suffix(24))).tokens
        if words.last?.has(.minus) == true {
            return words.dropLast().last.map { $0.kind == .number || $0.isSign(")") } == true ? nil : ExactNumber("-" + written)
        }
        guard !isClosing(last), apart.last?.isASCIIDigit != true, isWrapped(before), !isOperation(apart) else { return nil }
        return ExactNumber(written)
    }

    /// Converts a mixed number such as `5 1/2` to one fraction; nil if the text is not one.
    private static func mixed(
        _ written: String, after context: ArraySlice<Unicode.Scalar>
    ) -> (written: String, context: ArraySlice<Unicode.Scalar>)? {
        let sides = written.split(separator: "/", omittingEmptySubsequences: false).compactMap { Int($0) }
        let rest = context.trimmed(while: \.isASCIIDigit)
        guard sides.count == 2, written.allSatisfy({ $0 == "/" || $0.isNumber }), 0 < sides[0], sides[0] < sides[1],
            rest.count < context.count,
            let whole = Int(String(String.UnicodeScalarView(context[rest.endIndex...]))),
            rest.last.map({ !".,/^_".unicodeScalars.contains($0) }) ?? true
        else { return nil }
        let (product, isLarge) = whole.multipliedReportingOverflow(by: sides[1])
        return isLarge || product > 1 << 53 ? nil : ("\(product + sides[0])/\(sides[1])", rest)
    }

    /// Whether a text ends in an operator between two numbers, or in a detached sign that does not begin a line.
    private static func isOperation(_ before: ArraySlice<Unicode.Scalar>) -> Bool {
        guard let last = before.last, "+-*/×·÷^±".unicodeScalars.contains(last) else { return false }
        let operand = before.trimmed { $0 == last }.trimmed(while: isSpace)
        if last == "*" { return operand.last?.isASCIIDigit == true || isClosing(operand.last) }
        guard let scalar = operand.last else { return false }
        return !scalar.properties.isWhitespace
    }

    /// Whether braces around the number, if any, only set it off.
    private static func isWrapped(_ before: ArraySlice<Unicode.Scalar>) -> Bool {
        guard before.last == "{" else { return true }
        let outer = before.dropLast()
        if let scalar = outer.last, isClosing(scalar) || scalar == "^" || scalar == "_" { return false }
        let name = outer.reversed().prefix { $0.isASCIILetter }
        return name.isEmpty || ["boxed", "fbox"].contains(String(String.UnicodeScalarView(name.reversed())))
    }

    /// Whether the following text leaves the number's value unchanged, as units and closing marks do.
    private static func ends(_ rest: ArraySlice<Unicode.Scalar>) -> Bool {
        guard let next = rest.first else { return true }
        return next != "^" && (next.properties.numericType == nil || Lexicon.power(of: String(next)) != nil)
    }

    private static func isOperand(_ scalar: Unicode.Scalar?) -> Bool {
        scalar.map { $0.isASCIIDigit || $0.isASCIILetter || isClosing($0) } ?? false
    }

    private static func isClosing(_ scalar: Unicode.Scalar?) -> Bool { scalar == ")" || scalar == "}" }

    private static func isSpace(_ scalar: Unicode.Scalar) -> Bool { scalar == " " || scalar == "\t" }
}

extension Unicode.Scalar {
    /// Whether it is an ASCII digit.
    var isASCIIDigit: Bool { "0"..."9" ~= self }

    /// Whether it is an ASCII letter.
    var isASCIILetter: Bool { "a"..."z" ~= self || "A"..."Z" ~= self }
}

extension ArraySlice {
    /// Without the elements at the end that fulfil the condition.
    func trimmed(while condition: (Element) -> Bool) -> ArraySlice {
        self[startIndex..<(lastIndex { !condition($0) }.map { $0 + 1 } ?? startIndex)]
    }
}

extension String {
    /// The number of digit groups if the text is a whole number with points between them, such as `12.000`; otherwise 0.
    package var pointedGroups: Int {
        let groups = utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard groups.count > 1, 1...3 ~= groups[0].count, groups[0].first != UInt8(ascii: "0") else { return 0 }
        return groups.dropFirst().allSatisfy { $0.count == 3 } && groups.joined().allSatisfy(\.isDecimalDigit) ? groups.count : 0
    }
}
