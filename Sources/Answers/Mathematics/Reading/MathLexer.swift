/// A lexer of LaTeX or plain mathematical text, which gives all spellings of a symbol the same token.
struct MathLexer {
    let scalars: [Unicode.Scalar]
    var position = 0
    var tokens: [MathToken] = []
    /// Whether runs of letters are words, as in `\text{…}`.
    let isText: Bool
    /// Brackets that are open, in which a comma separates.
    var brackets = 0
    var isApart = false
    /// Whether a TeX command that takes one digit directly precedes.
    var takesDigit = false
    private let isCurrency: Bool
    private let depth: Int

    /// The longest text that is read, in Unicode scalars.
    static let longestText = 2_000

    /// The tokens of a text.
    static func tokens(of text: some StringProtocol) throws(MathFault) -> [MathToken] {
        let scalars = Array(text.unicodeScalars.prefix(longestText + 1))
        guard scalars.count <= longestText else { throw .tooLarge }
        var lexer = MathLexer(scalars, isText: false, depth: 0)
        try lexer.run()
        return lexer.tokens
    }

    init(_ scalars: [Unicode.Scalar], isText: Bool, depth: Int) {
        (self.scalars, self.isText, self.depth) = (scalars, isText, depth)
        // An odd number of dollar signs cannot all delimit mathematics.
        let dollars = scalars.indices.filter { scalars[$0] == "$" && ($0 == 0 || scalars[$0 - 1] != "\\") }.count
        isCurrency = !dollars.isMultiple(of: 2)
    }

    subscript(offset: Int) -> Unicode.Scalar? {
        scalars.indices.contains(position + offset) ? scalars[position + offset] : nil
    }

    mutating func emit(_ kind: MathToken.Kind) {
        tokens.append(MathToken(kind: kind, isApart: isApart))
        (isApart, takesDigit) = (false, false)
    }

    mutating func mark(_ name: String) { emit(.mark(name)) }

    private mutating func run() throws(MathFault) {
        while let scalar = self[0] {
            if scalar.properties.isWhitespace || scalar == "~" {
                isApart = true
                position += 1
            } else if scalar == "\\" {
                try command()
            } else if "0"..."9" ~= scalar || scalar == "." && (self[1].map { "0"..."9" ~= $0 } ?? false) {
                try number()
            } else if "a"..."z" ~= scalar || "A"..."Z" ~= scalar {
                letters()
            } else {
                sign(scalar)
            }
        }
    }

    private mutating func sign(_ scalar: Unicode.Scalar) {
        position += 1
        switch scalar {
        case "$":
            // A delimiter of mathematics, or of money before a number.
            if isCurrency && tokens.isEmpty { mark("dollar") }
        case ".":
            if self[0] == "." && self[1] == "." {
                position += 2
                mark("...")
            } else if !isEnd {
                mark(".")
            }
        case "(", "[":
            brackets += 1
            mark(String(scalar))
        case ")", "]":
            brackets -= 1
            mark(String(scalar))
        case "*" where self[0] == "*" && !isText:
            // Markdown at the ends, a power between.
            position += 1
            if !tokens.isEmpty && position < scalars.count { mark("^") }
        case "<" where self[0] == "=", ">" where self[0] == "=", "!" where self[0] == "=":
            position += 1
            mark(scalar == "<" ? "≤" : scalar == ">" ? "≥" : "≠")
        default:
            guard let names = MathSpelling.signs[scalar] else {
                mark(String(scalar))
                return
            }
            for name in names { if let digits = WrittenNumber(digits: name) { emit(.number(digits)) } else { nameToken(name) } }
        }
    }

    /// Whether only text that may follow the final full stop remains.
    private var isEnd: Bool {
        scalars[position...].allSatisfy { $0.properties.isWhitespace || "$.}*".unicodeScalars.contains($0) }
    }

    /// A command or sign by its one name: a letter for Greek ones.
    mutating func nameToken(_ name: String) {
        if MathSpelling.letters.contains(name) { emit(.letter(name)) } else { mark(name) }
    }

    /// Reads the content of braces as a text of its own, of words if `isText`.
    mutating func inner(isText: Bool) throws(MathFault) -> [MathToken] {
        guard depth < 4 else { throw .tooLarge }
        while self[0]?.properties.isWhitespace == true { position += 1 }
        guard self[0] == "{" else { throw .unreadable }
        let start = position + 1
        var open = 0
        repeat {
            if self[0] == "\\" { position += 1 } else if self[0] == "{" { open += 1 } else if self[0] == "}" { open -= 1 }
            position += 1
        } while open > 0 && position < scalars.count
        guard open == 0 else { throw .unreadable }
        var lexer = MathLexer(Array(scalars[start..<(position - 1)]), isText: isText, depth: depth + 1)
        lexer.brackets = brackets
        try lexer.run()
        return lexer.tokens
    }
}

extension MathLexer {
    /// The most digits of a number.
    private static let mostDigits = 1_000

    /// Reads a number: digits, groups of three after commas, a point, and a decimal exponent after `E`.
    mutating func number() throws(MathFault) {
        var whole = digits()
        // After these commands TeX takes one digit at a time.
        if whole.count > 1, takesDigit || isSecondOfFraction {
            for digit in whole { WrittenNumber(digits: String(digit)).map { emit(.number($0)) } }
            return
        }
        if whole.count <= 3 && !whole.isEmpty { while let group = group(after: whole) { whole += group } }
        guard whole.utf8.count <= Self.mostDigits else { throw .tooLarge }
        guard self[0] == ".", let next = self[1], "0"..."9" ~= next || next == "\\" else {
            guard let number = WrittenNumber(digits: whole) else { throw .unreadable }
            emit(.number(number))
            try exponent(ofWhole: true)
            return
        }
        position += 1
        let fraction = digits()
        guard fraction.utf8.count <= Self.mostDigits else { throw .tooLarge }
        let period = try period()
        if period.isEmpty && fraction.isEmpty { throw .unreadable }
        if fraction.isEmpty && whole.isEmpty && period.isEmpty { throw .unreadable }
        guard let number = WrittenNumber(whole: whole.isEmpty ? "0" : whole, fraction: fraction, period: period) else { throw .unreadable }
        emit(.number(number))
        try exponent(ofWhole: false)
    }

    /// Whether a fraction's first argument is the digit before, as in `\frac1{20}`.
    private var isSecondOfFraction: Bool {
        guard tokens.count >= 2, tokens[tokens.count - 2].isMark("frac"), tokens[tokens.count - 1].number != nil else { return false }
        return true
    }

    mutating func digits() -> String {
        let start = position
        while let scalar = self[0], "0"..."9" ~= scalar { position += 1 }
        return String(String.UnicodeScalarView(scalars[start..<position]))
    }

    /// Reads a group of three digits after a comma; within brackets only if it begins with a zero, and so cannot be an element.
    private mutating func group(after whole: String) -> String? {
        let start = position
        var isExplicit = false
        for spelling in ["{,}\\!", "{,}", ",\\!", "\\!", "\\,", ","] where scalars[position...].starts(with: spelling.unicodeScalars) {
            (position, isExplicit) = (position + spelling.unicodeScalars.count, spelling != ",")
            break
        }
        while isExplicit && self[0] == " " { position += 1 }
        guard position > start else { return nil }
        let group = digits()
        guard group.count == 3, isExplicit || brackets == 0 || group.hasPrefix("0"), isExplicit || !whole.hasPrefix("0") else {
            position = start
            return nil
        }
        return group
    }

    /// The digits that repeat, as in `0.1\overline{6}`.
    private mutating func period() throws(MathFault) -> String {
        for command in ["\\overline", "\\bar"] where scalars[position...].starts(with: command.unicodeScalars) {
            position += command.unicodeScalars.count
            let inner = try inner(isText: false)
            guard inner.count == 1, let digits = inner[0].number?.digits, digits.count <= 40 else { throw .unreadable }
            return digits
        }
        return ""
    }

    /// Applies `E5`; a small `e` after a whole number may be the constant and is not read.
    private mutating func exponent(ofWhole isWhole: Bool) throws(MathFault) {
        guard let mark = self[0], mark == "E" || mark == "e" else { return }
        let hasSign = self[1] == "-" || self[1] == "+"
        guard let first = self[hasSign ? 2 : 1], "0"..."9" ~= first else { return }
        if mark == "e" && isWhole { throw .unreadable }
        let isNegative = self[1] == "-"
        position += hasSign ? 2 : 1
        guard let size = Int(digits()), size <= 300, let written = tokens.popLast()?.number else { throw .tooLarge }
        let scale = Rational(10).power(isNegative ? -size : size)
        emit(.number(WrittenNumber(written.value * scale)))
    }
}

extension MathLexer {
    /// Reads a run of letters: a function, a unit, a word, or letters that are multiplied.
    mutating func letters() {
        let start = position
        while let scalar = self[0], "a"..."z" ~= scalar || "A"..."Z" ~= scalar { position += 1 }
        let run = String(String.UnicodeScalarView(scalars[start..<position]))
        let small = run.lowercased()
        let follows = tokens.last?.number != nil && !isApart
        if ["a", "p"].contains(small), self[0] == ".", let next = self[1], next == "m" || next == "M" {
            position += self[2] == "." ? 3 : 2
            emit(.word(small + "m"))
        } else if follows && ["st", "nd", "rd", "th"].contains(small) {
            emit(.word("th"))
        } else if let name = MathSpelling.names[run] {
            nameToken(name)
        } else if run.count == 1 {
            // Letters of multiple choice stay letters.
            emit(isText && !("A"..."H" ~= run) ? .word(small) : .letter(run))
        } else if isText || MathSpelling.words.contains(small) || MathUnit.isKnown(small) || run.count > 3 || run == run.uppercased() {
            if !isText, let (name, letter) = callWithoutSpace(run) {
                mark(name)
                emit(.letter(letter))
            } else {
                emit(.word(small))
            }
        } else {
            for letter in run { emit(.letter(String(letter))) }
        }
    }

    /// A function directly followed by one letter, as in `sinx`.
    private func callWithoutSpace(_ run: String) -> (name: String, letter: String)? {
        guard let last = run.last, let name = MathSpelling.names[String(run.dropLast())], MathFunction.names.contains(name) else {
            return nil
        }
        return (name, String(last))
    }

    /// Reads a TeX command with its backslash.
    mutating func command() throws(MathFault) {
        position += 1
        let start = position
        while let scalar = self[0], "a"..."z" ~= scalar || "A"..."Z" ~= scalar { position += 1 }
        guard position > start else { return try escaped() }
        let name = String(String.UnicodeScalarView(scalars[start..<position]))
        if MathSpelling.ignored.contains(name) {
            if name.hasSuffix("quad") { isApart = true }
            // A bracket without a sign, as in `\left.`
            if ["left", "right"].contains(name) && self[0] == "." { position += 1 }
        } else if MathSpelling.textCommands.contains(name) {
            try text()
        } else if name == "begin" || name == "end" {
            let words = try inner(isText: true).compactMap(\.word)
            // The columns of an array are not looked at.
            if name == "begin" && words == ["array"] { _ = try inner(isText: true) }
            mark(name + " " + words.joined())
        } else if name == "mathbb" {
            let letters = try inner(isText: false).map(\.text).joined()
            mark("set " + letters)
        } else if name == "boxed" || name == "fbox" {
            append(try inner(isText: false))
        } else if let known = MathSpelling.commands[name] {
            if known == "lbrace" || known == "rbrace" { brackets += known == "lbrace" ? 1 : -1 }
            nameToken(known)
            takesDigit = known == "frac" || known == "sqrt"
        } else if MathSpelling.letters.contains(name) {
            emit(.letter(name))
        } else {
            mark("\\" + name)
        }
    }

    /// A backslash before a sign.
    private mutating func escaped() throws(MathFault) {
        guard let scalar = self[0] else { throw .unreadable }
        position += 1
        switch scalar {
        case "{", "}":
            brackets += scalar == "{" ? 1 : -1
            mark(scalar == "{" ? "lbrace" : "rbrace")
        case "\\": mark("newline")
        case "%": mark("%")
        case "$": mark("dollar")
        case "|": mark("|")
        case ",", ";", ":", " ": isApart = true
        case "!", "(", ")", "[", "]", "/": break
        default: mark("\\" + String(scalar))
        }
    }

    /// The content of `\text{…}`: nothing, one letter, or words with numbers and signs between them.
    private mutating func text() throws(MathFault) {
        let inner = try inner(isText: true)
        isApart = true
        if inner.count == 1, let word = inner[0].word, word == "e" || word == "i" || word == "x" || word == "y" {
            emit(.letter(word))
        } else {
            append(inner)
            isApart = true
        }
    }

    private mutating func append(_ inner: [MathToken]) {
        for (index, token) in inner.enumerated() {
            isApart = index == 0 ? isApart : token.isApart
            emit(token.kind)
        }
    }
}
