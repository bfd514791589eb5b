import Autodidact

/// A final answer as it was written, and what it says where that can be read.
///
/// LaTeX as it stands in answers of MATH, or plain text: numbers, fractions, roots, powers, π, e, i, letters, functions, units, money,
/// percentages, degrees, tuples, vectors, matrices, sets, intervals, inequalities, equations, ± and letters of multiple choice. The parser
/// reads all of a text or nothing of it.
struct MathAnswer: Sendable {
    /// As it was written, without what surrounds it.
    let text: String
    /// What it says; nil where that cannot be read.
    let value: MathValue?
    private let tokens: [MathToken]?

    /// Reads a text; nil where nothing stands in it.
    init?(_ written: some StringProtocol) {
        let text = MathText.cleaned(written)
        guard !text.isEmpty else { return nil }
        self.text = text
        do {
            let tokens = try MathLexer.tokens(of: text)
            guard !tokens.isEmpty else { return nil }
            self.tokens = tokens
            var reader = MathReader()
            do {
                value = try reader.value(of: try MathParser.answer(of: tokens))
            } catch {
                value = nil
            }
        } catch {
            (tokens, value) = (nil, nil)
        }
    }

    /// Whether what it says is known; else it is only compared as text.
    var isReadable: Bool { value != nil }

    /// Whether both are written alike, but for spaces and spellings of the same sign.
    func isWritten(as other: MathAnswer) -> Bool {
        guard let tokens, let others = other.tokens else { return text == other.text }
        return tokens.map(\.text) == others.map(\.text)
    }

    /// Whether it is proven to say what the reference says.
    ///
    /// Written alike, or with the same value; what cannot be read on either side only counts where it is written alike.
    ///
    /// - Throws: `tooMuchWork` where that could not be found out.
    func agrees(with reference: MathAnswer, listsAreOrdered: Bool = false) throws(MathFault) -> Bool {
        if isWritten(as: reference) { return true }
        guard let value, let expected = reference.value else { return false }
        var comparison = MathComparison(listsAreOrdered: listsAreOrdered)
        do {
            return try comparison.agrees(value, with: expected)
        } catch {
            // Beyond the sizes that are looked at nothing is proven.
            if error == .tooMuchWork { throw error }
            return false
        }
    }

    /// What a row's answer states; nil where nothing stands in it.
    init?(reference written: String) {
        guard let text = MathReference.text(of: written) else { return nil }
        self.init(text)
    }

    /// Whether it is a calculation of several steps, which ends in its result: `2\pi r = 2\pi(7) = 14\pi`.
    var isChain: Bool {
        text.count { $0 == "=" } > 1 && !text.contains { ",;<>!≤≥≠".contains($0) }
            && !text.contains(#/(?:\b(?:or|and|oder|und|ou|et)\b|\\text|\\quad|\\le|\\ge|\\ne)/#)
    }

    /// One text for answers of one value, where it can be read: for votes and records.
    var canonical: String { value.map { MathText.cleaned($0.text) } ?? text }
}

/// The answer of a row, as rule `math` keeps it.
enum MathReference {
    /// The content of the last box, or of the line behind `####`, where a whole solution is given; the answer of a sentence that states
    /// one; else the text itself, cleaned.
    ///
    /// Nil where nothing is left, or what could not stand in a box: braces that do not match, a mark of thoughts. A reference is its own
    /// reference.
    static func text(of written: String) -> String? {
        if 1...15 ~= written.utf8.count, written.utf8.allSatisfy(\.isDecimalDigit) { return written }
        guard let said = JudgedResponse(written)?.answer else { return nil }
        var text = MathText.cleaned(said)
        // A box in a box, and so on; each step leaves less.
        while let content = marked(in: text), !content.isEmpty { text = MathText.cleaned(content) }
        // `It is 115.` is a response that is right, and no text to be compared with.
        if said.withoutOuterSpace.last == ".", text.contains(" "), MathAnswer(text)?.isReadable == false,
            let answer = MathResponse.answer(stated: said)?.value, answer.isReadable
        {
            text = answer.text
        }
        let box = "\\boxed{\(text)}"
        guard MathAnswer(text) != nil, marked(in: box) == text, JudgedResponse(box)?.answer == box else { return nil }
        return text
    }

    /// The content of the last box, or of the line after `####`.
    private static func marked(in text: String) -> String? {
        let bytes = Array(text.utf8)[...]
        return MarkedAnswer.box(in: bytes) ?? MarkedAnswer.hashed(in: bytes)
    }
}

/// What a question says about its answer.
enum MathPrompt {
    private static let orderings = [
        "in order", "order the", "order these", "order from", "increasing order", "decreasing order", "ascending order", "descending order",
        "alphabetical order", "numerical order", "correct order", "arrange", "respectively", "least to", "greatest to", "smallest to",
        "largest to", "sequence", " terms of",
    ]

    /// Whether the order of several values is part of the answer.
    static func asksForOrder(_ prompt: String) -> Bool {
        let text = prompt.lowercased()
        return orderings.contains { text.contains($0) }
    }

    /// What an equation comes to whose left side the question gives, or names as its derivative: `(x+1)^2 = x^2 + 2x + 1`, `f'(x) = 2x`.
    ///
    /// Of `x = 3, y = -1` that is the pair where the reference is one. Nil for all else, and where the reference itself is an equation.
    static func result(of answer: MathAnswer, besides reference: MathAnswer, in prompt: String) -> MathAnswer? {
        if let pair = pair(in: answer.text, besides: reference, in: prompt) { return pair }
        let sides = answer.text.split(separator: "=", omittingEmptySubsequences: false)
        guard sides.count > 1, !reference.text.contains("=") else { return nil }
        let left = plain(String(sides[0]))
        if answer.isChain { return MathAnswer(sides[sides.count - 1]) }
        let isDerivative = left.wholeMatch(of: /[A-Za-z]'+(?:\([^()=]*\))?|\\d?frac\{d.*/) != nil
        let asked = plain(prompt)
        let asksForOne = ["derivative", "differentiate", "'"].contains { asked.lowercased().contains($0) }
        // What stands in an equation of the question is what is looked for.
        guard isDerivative && asksForOne || left.count > 2 && asked.contains(left) && !asked.contains(left + "=") else { return nil }
        return MathAnswer(sides[sides.count - 1])
    }

    /// The values of two letters in their order, which is that of the alphabet unless the question gives another.
    private static func pair(in answer: String, besides reference: MathAnswer, in prompt: String) -> MathAnswer? {
        guard reference.text.first == "(", reference.text.last == ")", reference.text.count(where: { $0 == "," }) == 1,
            let found = answer.wholeMatch(
                of: /([A-Za-z]) ?= ?([^=,;]+?)(?: ?[,;]| and| und| et| y|\\text\{ ?and ?\}) ?(?:and )?([A-Za-z]) ?= ?([^=,;]+)/)
        else { return nil }
        // Of width and height nothing else tells the order.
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

    /// Whether an answer of the right value only stands in the question, and is not written in the simplest way.
    ///
    /// `17 * 23` boxed again is right by value and answers nothing.
    static func states(_ answer: MathAnswer, insteadOf reference: MathAnswer, in prompt: String) -> Bool {
        guard !answer.isWritten(as: reference), !answer.isSimple(like: reference) else { return false }
        let (piece, whole) = (letters(of: answer.text), letters(of: prompt))
        guard piece.count >= 3 else { return false }
        /// Whether a longer number or word goes on there.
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

    /// The bytes that say something, each with whether a space or dollar sign stands before it.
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
        return [rational.numerator.magnitude.decimal, rational.magnitude.text].contains(digits)
    }
}

/// What surrounds mathematics in text.
enum MathText {
    private static let delimiters = [("$$", "$$"), ("$", "$"), ("\\(", "\\)"), ("\\[", "\\]"), ("**", "**"), ("`", "`")]
        .map { (start: Array($0.0.unicodeScalars), end: Array($0.1.unicodeScalars)) }

    /// The text without white space, delimiters of mathematics, Markdown and the last point around it, and one space for any other.
    ///
    /// Cleaning twice changes nothing. Of scalars, because a character may begin with a space or a sign and hold more.
    static func cleaned(_ written: some StringProtocol) -> String {
        let words = written.unicodeScalars.split { $0.properties.isWhitespace }
        var text = Array(words.joined(separator: [" "]))[...]
        while true {
            let before = text.count
            while let last = text.last, ",; ".unicodeScalars.contains(last) || last == "." && text.dropLast().last != "." {
                text.removeLast()
            }
            while text.first == " " { text.removeFirst() }
            for (start, end) in delimiters where text.count > start.count + end.count {
                guard text.starts(with: start), text.suffix(end.count).elementsEqual(end) else { continue }
                let inner = text.dropFirst(start.count).dropLast(end.count)
                if inner.firstRange(of: start) == nil && inner.last != "\\" { text = inner }
            }
            if text.count == before { return String(String.UnicodeScalarView(text)) }
        }
    }

    /// The pieces of a line that stand between delimiters of mathematics, with whether nothing but punctuation follows the last.
    static func segments(of line: Substring) -> (pieces: [Substring], endsLine: Bool) {
        var (pieces, rest): ([Substring], Substring) = ([], line.replacing("\\(", with: "$").replacing("\\)", with: "$")[...])
        while let start = rest.firstIndex(of: "$") {
            let inner = rest[start...].drop { $0 == "$" }
            guard let end = inner.firstIndex(of: "$") else { return ([], false) }
            pieces.append(inner[..<end])
            rest = inner[end...].drop { $0 == "$" }
        }
        return (pieces, !pieces.isEmpty && rest.allSatisfy { $0.isWhitespace || ".!*".contains($0) })
    }
}

/// Why a mathematical text or comparison came to no result.
enum MathFault: Error, Hashable, Sendable {
    /// The text is none that the parser knows, or has no value (a division by zero), or could mean two things.
    case unreadable
    /// A number, an exponent or a text is beyond what is looked at.
    case tooLarge
    /// The work that a comparison may take is used up.
    case tooMuchWork
}
