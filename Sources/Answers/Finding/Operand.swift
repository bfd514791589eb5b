extension ProseAnswer {
    /// Whether a number is only a part of an expression with another value: `42\pi`, `√42`, `42 times 2`, `42 and a half`.
    ///
    /// - Parameter number: Its tokens, of which a mixed number has two.
    func isOperand(_ number: Range<Int>) -> Bool {
        let sentence = response.sentences[response.tokens[number.lowerBound].sentence].tokens
        let before = response.tokens[sentence.lowerBound..<number.lowerBound].suffix(8).reversed()
        let after = response.tokens[number.upperBound..<max(number.upperBound, sentence.upperBound)].prefix(8)
        return hasVariable(response.tokens[number.upperBound - 1]) || isApplied(before: Array(before)) || isApplied(after: after)
    }

    /// Whether a number ends in a letter that is not a unit: `42x`, `42π`.
    private func hasVariable(_ number: Token) -> Bool {
        let letters = response.scalars[number.range].drop { !$0.properties.isAlphabetic }
        return letters.count == 1 && "abeijnrxyzαβγθλπφ".unicodeScalars.contains(letters[letters.startIndex])
            || ["pi", "sqrt"].contains(where: String(letters).hasPrefix)
    }

    /// Whether the tokens before a number, the nearest first, apply an operation to it.
    private func isApplied(before tokens: [Token]) -> Bool {
        // A bracket that is set apart begins a comment, unless a symbol precedes it.
        let opened = tokens.drop { $0.isSign("(") }
        guard let nearest = opened.first else { return false }
        if nearest.isSymbol { return true }
        if opened.count < tokens.count && tokens[opened.startIndex - 1].isSpaced { return false }
        if let name = opened.first(where: { !["of", "aus", "de"].contains($0.text) }), Lexicon.prefixOperators.contains(name.text),
            !prompt.tokens[question].contains(where: { $0.text == name.text }) || nearest.text == "of" || opened.count < tokens.count
        {
            return true
        }
        let rest = opened.drop { Lexicon.operatorLinks.contains($0.text) }
        guard let name = rest.first, Lexicon.operators.contains(name.text) else { return false }
        return rest.dropFirst().first { !Lexicon.operatorLinks.contains($0.text) }?.isQuantity == true
    }

    /// Whether the tokens after a number apply an operation to it.
    private func isApplied(after tokens: ArraySlice<Token>) -> Bool {
        let rest = tokens.drop { $0.isSign(")") }
        guard let next = rest.first else { return false }
        let second = rest.dropFirst().first { !$0.isSign("(") }
        if next.isSymbol || next.isSign("+×·÷±*^") || next.isSign("-/") && second?.isQuantity == true { return true }
        if next.isSign("(") && !next.isSpaced && second?.isQuantity == true { return true }
        // `42 dozen` answers `How many dozen?`.
        if Lexicon.postfixOperators.contains(next.text), !prompt.tokens.contains(where: { $0.stem == next.stem }) { return true }
        // A unit may come in between: `42 hours and a half`.
        return continuesCalculation(rest) || next.isContent && next.kind == .word && continuesCalculation(rest.dropFirst())
    }

    /// Whether tokens begin with an operator and its second operand, or with an added fraction.
    private func continuesCalculation(_ tokens: ArraySlice<Token>) -> Bool {
        func isLink(_ token: Token) -> Bool { Lexicon.operatorLinks.contains(token.text) }
        let added = tokens.drop { $0.has([.and, .article]) || $0.text == "с" || SpelledNumber.value(of: $0.text) != nil }
        // In `42 and half of them are red` and `42 third graders` the fraction belongs to other words.
        if let fraction = added.first, Lexicon.fractions.contains(fraction.text), added.dropFirst().first?.text != "of",
            added.count < tokens.count || added.dropFirst().first.map({ $0.isContent || $0.isSign("-") }) != true
        {
            return true
        }
        let rest = tokens.drop(while: isLink)
        guard let name = rest.first, Lexicon.operators.contains(name.text) || name.isSign("+×÷") else { return false }
        let operand = rest.dropFirst().drop { isLink($0) || $0.text == "power" || $0.isSign("(") }
        // `42 over 3 days` is not a quotient.
        if name.text == "over" && operand.dropFirst().first?.kind == .word { return false }
        return operand.first.map { $0.isQuantity || Lexicon.fractions.contains($0.text) } == true
    }
}

extension Token {
    /// Whether it is a root, a constant, or a TeX command that may change a value.
    fileprivate var isSymbol: Bool {
        isSign("√∛∜∞") || text == "π" || text.hasPrefix("\\") && !Lexicon.neutralCommands.contains(String(text.dropFirst()))
    }

    /// Whether it can be an operand: a number in digits or words, a symbol or a variable.
    fileprivate var isQuantity: Bool {
        kind == .number || isSymbol || ["x", "y", "z", "n", "pi", "sqrt"].contains(text) || SpelledNumber.value(of: text) != nil
    }
}
