import BigInt

/// The rules that use a question to judge its mathematical answer.
package enum MathPrompt {
    private static let orderings = [
        "in order", "order the", "order these", "order from", "increasing order", "decreasing order", "ascending order", "descending order",
        "alphabetical order", "numerical order", "correct order", "arrange", "respectively", "least to", "greatest to", "smallest to",
        "largest to", "sequence", " terms of",
    ]

    /// Whether the order of several values is part of the answer.
    package static func asksForOrder(_ prompt: String) -> Bool {
        let text = prompt.lowercased()
        return orderings.contains { text.contains($0) }
    }

    /// The result of an equation whose left side the question gives, or names as its derivative: `(x+1)^2 = x^2 + 2x + 1`, `f'(x) = 2x`.
    ///
    /// For `x = 3, y = -1` it is the pair, if the reference is one. Nil otherwise, and if the reference itself is an equation.
    package static func result(of answer: MathAnswer, besides reference: MathAnswer, in prompt: String) -> MathAnswer? {
        if let pair = pair(in: answer.text, besides: reference, in: prompt) { return pair }
        let sides = answer.text.split(separator: "=", omittingEmptySubsequences: false)
        guard sides.count > 1, !reference.text.contains("=") else { return nil }
        let left = plain(String(sides[0]))
        if answer.isChain { return MathAnswer(sides[sides.count - 1]) }
        let isDerivative = left.wholeMatch(of: /[A-Za-z]'+(?:\([^()=]*\))?|\\d?frac\{d.*/) != nil
        let asked = plain(prompt)
        let asksForOne = ["derivative", "differentiate", "'"].contains { asked.lowercased().contains($0) }
        // If the question has an equation with this left side, the whole equation is the answer.
        guard isDerivative && asksForOne || left.count > 2 && asked.contains(left) && !asked.contains(left + "=") else { return nil }
        return MathAnswer(sides[sides.count - 1])
    }

    /// The values of two letters in their order, which is that of the alphabet unless the question gives another.
    private static func pair(in answer: String, besides reference: MathAnswer, in prompt: String) -> MathAnswer? {
        guard reference.text.first == "(", reference.text.last == ")", reference.text.count(where: { $0 == "," }) == 1,
            let found = answer.wholeMatch(
                of: /([A-Za-z]) ?= ?([^=,;]+?)(?: ?[,;]| and| und| et| y|\\text\{ ?and ?\}) ?(?:and )?([A-Za-z]) ?= ?([^=,;]+)/)
        else { return nil }
        // For other variables, such as width and height, only the question can give the order.
        guard plain(prompt).contains("(\(found.1),\(found.3))") || found.1 == "x" && found.3 == "y" && !plain(prompt).contains("(y,x)")
        else {
            return nil
        }
        return MathAnswer("(\(found.2), \(found.4))")
    }

    /// A text without white space, its signs as LaTeX has them.
    private static func plain(_ text: String) -> String {
        [("²", "^2"), ("³", "^3"), ("−", "-"), ("\\,", ""), ("\\!", "")].reduce(text) { $0.replacing($1.0, with: $1.1) }
            .filter { !$0.isWhitespace }
    }

    /// Whether an answer of the right value only repeats the question, and is not in its simplest form.
    ///
    /// `17 * 23` boxed again is right by value and answers nothing.
    package static func states(_ answer: MathAnswer, insteadOf reference: MathAnswer, in prompt: String) -> Bool {
        guard !answer.isWritten(as: reference), !answer.isSimple(like: reference) else { return false }
        let (piece, whole) = (letters(of: answer.text), letters(of: prompt))
        guard piece.count >= 3 else { return false }
        /// Whether a position is inside a number or word.
        func goesOn(at place: Int) -> Bool {
            place > 0 && place < whole.count && !whole[place].isApart && isPart(whole[place - 1].byte) && isPart(whole[place].byte)
        }
        return whole.indices.contains { start in
            let end = start + piece.count
            guard end <= whole.count, whole[start].byte == piece[0].byte, !goesOn(at: start), !goesOn(at: end) else { return false }
            return zip(whole[start..<end], piece).allSatisfy { $0.byte == $1.byte }
        }
    }

    /// Spellings that say the same.
    private static let spellings = [
        ("\\dfrac", "\\frac"), ("\\tfrac", "\\frac"), ("\\left", ""), ("\\right", ""), ("\\,", ""), ("\\!", ""), ("\\ ", ""),
    ]

    /// The significant bytes, each with whether a space or dollar sign precedes it.
    private static func letters(of text: String) -> [(byte: UInt8, isApart: Bool)] {
        let text = spellings.reduce(text) { $0.replacing($1.0, with: $1.1) }
        var (letters, isApart): ([(byte: UInt8, isApart: Bool)], Bool) = ([], false)
        for byte in text.utf8 {
            if " \t\n\r$".utf8.contains(byte) {
                isApart = true
            } else {
                letters.append((byte, isApart))
                isApart = false
            }
        }
        return letters
    }

    private static func isPart(_ byte: UInt8) -> Bool {
        byte.isDecimalDigit || UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte | 0x20 || byte == UInt8(ascii: ".") || byte >= 0x80
    }
}

extension MathAnswer {
    /// Whether it is written as plainly as the reference: a whole number or lowest fraction, a decimal beside a decimal, a word.
    fileprivate func isSimple(like reference: MathAnswer) -> Bool {
        switch (value, reference.value) {
        case (.number(let number)?, .number(let other)?):
            guard number.writing.isLiteral, other.writing.isLiteral else { return false }
            if number.writing.places != nil { return other.writing.places != nil }
            return isLowest && !(number.unit == .percent) == !(other.unit == .percent)
        case (.number?, _), (.named?, _), (.equation?, _): return false
        default: return true
        }
    }

    /// Whether a number is written with the digits of its lowest terms.
    private var isLowest: Bool {
        guard case .number(let number)? = value, let rational = number.form.rational else { return false }
        let digits = text.split { !$0.isNumber }.joined(separator: "/").filter { $0 != "," }
        return [rational.numerator.magnitude.description, rational.magnitude.text].contains(digits)
    }
}
