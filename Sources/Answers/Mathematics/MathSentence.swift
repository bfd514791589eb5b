import Texts

/// The mathematical answer that a line states among its words.
///
/// The first of these that is there decides:
///
/// 1. several equations for one letter at the end: `x = 1 or x = -3`;
/// 2. the text before `, which is …` or after a colon, if it is an answer as a whole;
/// 3. the text after the last `so`, `therefore` and the like, as a whole or as below;
/// 4. the only formula, if it ends the line or no number is beside it, or the one that another `gives`; the result after the last `=`; the
///    only number.
///
/// A line that rejects its own candidate states nothing: `It could be 45, but that is wrong.`
enum MathSentence {
    /// The sentences of a line that state something, up to a check of the answer.
    static func sentences(of line: String, to question: String) -> [String] {
        let passage = Passage(line, answering: Passage(question))
        return passage.sentences.filter { passage.tokens[$0.tokens].contains { $0.standing == .asserted || $0.standing == .withdrawn } }
            .map { passage.text(of: $0.tokens) }
    }

    /// A text without the definition of a variable at its end: `x² + C, where C is a constant`.
    static func withoutLegend(_ text: String) -> String {
        guard text.contains(", where ") else { return text }
        return text.firstMatch(of: #/, where [$(\\]*[A-Za-z][$)\\]* (?:is|denotes|represents|stands) /#).map {
            String(text[..<$0.range.lowerBound])
        }
            ?? text
    }

    /// A line without a trailing condition or reason, and without dollar signs of money, which would begin formulas.
    private static func statement(of line: String) -> String {
        let plain = line.replacing(/\\?\$([0-9][0-9,]*(?:\.[0-9]+)?)(?=[\s.,;:!]|$)/) { $0.output.1 }
        let said = withoutLegend(plain.contains("$") ? line : plain)
        let reason = said.firstMatch(
            of: #/,? (?:when|if|because|since|whenever|as \$[a-z]|as [a-z] (?:→|->)) |, (?:which is|and (?:it|this|that)) /#)
        // `1/4, or 0.25` says one thing twice.
        if let twice = said.firstMatch(of: #/, or (?:about |approximately )?[0-9.]+%?[.\s]*$/#),
            said[..<twice.range.lowerBound].contains(where: \.isNumber)
        {
            return String(said[..<twice.range.lowerBound])
        }
        // `Since it leaves 2 when divided by 4, the last digit is 9.`
        guard let reason, case let place = reason.range.lowerBound, said[..<place].contains(where: \.isNumber),
            reason.output.hasPrefix(",") || !said[place...].contains(", ") && !said[place...].contains("=")
        else {
            return said
        }
        return String(said[..<place])
    }

    /// The answer; nil if the line states none that can be separated from its other words.
    static func answer(in line: String, to question: String = "") -> MathAnswer? {
        let line = statement(of: line)
        guard let answer = stated(in: line, to: question) else { return nil }
        let sides = answer.text.split(separator: "=", omittingEmptySubsequences: false)
        // Of `the angle is $4k = 80$` the last side is meant.
        let isSaid =
            sides.count == 2 && sides[0].count { !$0.isWhitespace } > 1 && line.contains(#/ (?:is|are|equals|ist|est|es) \$[^$]*=/#)
        return isSaid || answer.isChain ? MathAnswer(sides[sides.count - 1]) ?? answer : answer
    }

    private static func stated(in line: String, to question: String) -> MathAnswer? {
        let response = Passage(line), words = response.words(in: response.tokens.indices)
        if words.last(where: { $0.kind == .number })?.standing == .withdrawn { return nil }
        if let values = values(endOf: line) { return MathAnswer(values).flatMap { $0.isReadable ? $0 : nil } }
        if let whole = wholes(in: line).lazy.compactMap({ MathAnswer($0) }).first(where: \.isReadable) { return whole }
        if let word = words.last(where: { $0.has(.conclusion) }) {
            let conclusion = String(String.UnicodeScalarView(response.scalars[word.range.upperBound...]))
            let isBare = words.allSatisfy {
                $0.range.lowerBound < word.range.upperBound || $0.kind == .number || $0.text.count == 1 || $0.has([.or, .and])
            }
            // `so x ≥ 3`; of `so 48 + 24 = 72` only the result is meant.
            if isBare, !conclusion.contains("="), let whole = MathAnswer(conclusion), whole.isReadable { return whole }
            if let answer = answer(inClause: conclusion, to: question) { return answer }
        }
        // Of `The solution is x > 4` the number alone is not meant.
        let relation = answer(behindVerbOf: line)
        if let relation, relation.text.contains(/[<>≤≥∞]|=.*=|^[(\[].*,.*[)\]]$/) { return relation }
        if let answer = answer(inClause: line, to: question) { return answer }
        if words.contains(where: { $0.has([.negation, .doubt]) }) { return nil }
        return relation ?? newFormula(in: line, besides: question)
            ?? number(in: line, to: question)
    }

    /// The complement of a sentence's verb: `12π cm²` of `The area is 12π cm²`.
    static func answer(behindVerbOf line: String) -> MathAnswer? {
        let response = Passage(line)
        for word in response.tokens.filter({ $0.has(.copula) || ["have", "as"].contains($0.text) }).suffix(Passage.reach).reversed() {
            let said = String(String.UnicodeScalarView(response.scalars[word.range.upperBound...]))
                .replacing(/^\s*(?:at )?(?:an? |the )?(?:point )?/, with: "").replacing(#/,? and /#, with: ", ")
            if let answer = MathAnswer(said), answer.isReadable { return answer }
        }
        return nil
    }

    /// The only formula of a line that is not in the question.
    private static func newFormula(in line: String, besides question: String) -> MathAnswer? {
        let asked = question.filter { !$0.isWhitespace }
        let new = MathText.segments(of: line[...]).pieces.filter { !asked.contains($0.filter { !$0.isWhitespace }) }
        return new.count == 1 ? MathAnswer(new[0]).flatMap { $0.isReadable ? $0 : nil } : nil
    }

    /// The number that a line of words states, as under rule `number`; nil if it has formulas.
    private static func number(in line: String, to question: String) -> MathAnswer? {
        guard !line.contains(where: { "$\\^_√π²³".contains($0) }),
            case .number(let number, _) = StatedNumber.find(in: line, to: question).value
        else {
            return nil
        }
        return MathAnswer(number.text)
    }

    /// The parts that may be an answer as a whole: `x = 11/4` of `x = 11/4, which is 2.75`, and `(-∞, 3)` of `In interval notation: (-∞,
    /// 3)`.
    private static func wholes(in line: String) -> [Substring] {
        let before = line.firstMatch(of: #/, (?:which|was|ce qui|lo que) /#).map { line[..<$0.range.lowerBound] }
        let behind = line.ranges(of: ": ").last.map { line[$0.upperBound...] }
        return [before, behind].compactMap { $0 }
    }

    private static func answer(inClause clause: String, to question: String) -> MathAnswer? {
        // `The value of $x$ is 8` has no formula.
        let clause = clause.replacing(/\$([A-Za-z])\$/) { $0.output.1 }
        let (pieces, endsLine) = MathText.segments(of: clause[...])
        if pieces.count == 1 && isValue(in: clause, endsLine: endsLine) {
            // `It has 9 sides, each with an angle of $40^\circ$`, as the question says.
            let isGiven = question.contains("$" + pieces[0] + "$") && clause.contains(#/[0-9][^$]*\$/#)
            return isGiven ? number(in: String(parts(of: clause)[0]), to: question) : MathAnswer(pieces[0])
        }
        if endsLine, pieces.count > 1 {
            if pieces[pieces.count - 1].contains("=") { return MathAnswer(pieces[pieces.count - 1]) }
            let between = parts(of: clause).suffix(3).first ?? ""
            return Passage(between).tokens.contains { $0.has(.copula) } ? MathAnswer(pieces[pieces.count - 1]) : nil
        }
        guard pieces.isEmpty else { return nil }
        // A calculation in words ends in its result: `So 48 + 24 = 72 clips.`
        let result = clause.lastIndex(of: "=").map { String(clause[clause.index(after: $0)...]) }
        if let answer = result.flatMap({ MathAnswer($0) }), answer.isReadable { return answer }
        let said = result ?? clause, passage = Passage(said)
        if let index = passage.tokens.lastIndex(where: { $0.kind == .number }),
            passage.denies(index..<(index + 1)) || passage.tokens[index].standing == .unasserted
        {
            return nil
        }
        let numbers = said.replacing(/[0-9]+ [0-9]+\/[0-9]+/, with: "1").split { !($0.isASCII && $0.isNumber || ".,/".contains($0)) }
        // A comma that does not separate thousands separates values here.
        guard numbers.count(where: { $0.contains(where: \.isNumber) }) == 1, !said.contains(where: { "π√".contains($0) }),
            case .number(let number, _) = LastNumber(in: said, readsCommas: false).counted(in: "")
        else { return nil }
        return MathAnswer(number.text)
    }

    /// Whether the only formula of a clause is its answer: it ends the line, or no number is beside it.
    ///
    /// One that rounds it may: `$\sqrt{2}$, which is about 1.41`.
    private static func isValue(in clause: String, endsLine: Bool) -> Bool {
        let parts = parts(of: clause)
        guard parts.count == 3 else { return endsLine }
        let before = Passage(parts[0]).tokens
        if before.last?.has(.negation) == true { return false }
        if endsLine { return true }
        let behind = Passage(parts[2]).tokens.prefix { !["about", "approximately", "roughly"].contains($0.text) }
        return parts[1].contains { $0.isNumber || $0 == "\\" } && !(before + behind).contains { $0.kind == .number }
            && !before.contains { $0.has(.doubt) }
    }

    /// Words and formulas in turn.
    private static func parts(of clause: String) -> [Substring] {
        clause.replacing("\\(", with: "$").replacing("\\)", with: "$").split(separator: "$", omittingEmptySubsequences: false)
    }

    // MARK: Several values

    /// The same for a bare formula, whose words may be typeset and whose variables may be numbered; nil if it is not such a list.
    static func solutions(in formula: String) -> String? {
        guard formula.utf8.count(where: { $0 == UInt8(ascii: "=") }) > 1 else { return nil }
        let plain = formula.replacing(/\\(?:text|textrm|mathrm|mbox)\{([^{}]*)\}/) { " \($0.output.1) " }
            .replacing(/\\(?:quad|qquad|,|;|:| )/, with: " ")
        guard plain.firstMatch(of: /^[\s$]*[A-Za-z](?:_\{?[0-9]\}?)?\s*=/) != nil else { return nil }
        return values(endOf: plain)
    }

    /// The equations for one letter at the end of a line, with `or` between them; nil if there are not two.
    private static func values(endOf line: String) -> String? {
        var plain = line.replacing("$", with: "").replacing("\\(", with: "").replacing("\\)", with: "").replacing("**", with: "")
        if plain.last == "。" { plain.removeLast() }
        let sides = plain.split(separator: "=", omittingEmptySubsequences: false)
        guard sides.count > 2, let letter = letter(endOf: sides[sides.count - 2])?.name else { return nil }
        var (values, index) = ([String(sides[sides.count - 1])], sides.count - 2)
        while index > 0, letter == self.letter(endOf: sides[index - 1])?.name, let value = joinedValue(in: sides[index]) {
            values.insert(value, at: 0)
            index -= 1
        }
        return values.count > 1 ? values.map { "\(letter) = \($0.withoutOuterSpace)" }.joined(separator: " or ") : nil
    }

    /// The variable at the end of an equation's left side, and its position: `x` and `x_1`, but not `2x`.
    private static func letter(endOf side: Substring) -> (name: Substring, start: Substring.Index)? {
        let end = side.suffix(12)
        guard let found = end.firstMatch(of: /(?:^|[^A-Za-z0-9\\])([A-Za-z])(?:_?\{?[0-9]\}?)?\s*$/) else { return nil }
        return (found.1, found.1.startIndex)
    }

    /// The value between two such equations, as in `1 or x`.
    private static func joinedValue(in side: Substring) -> String? {
        guard let start = letter(endOf: side)?.start else { return nil }
        let value = String(side[..<start]).withoutOuterSpace
        if value.last == "," || value.last == ";" { return String(value.dropLast()) }
        guard let space = value.lastIndex(of: " "), Passage(value[space...]).tokens.first?.has([.or, .and]) == true else { return nil }
        return String(value[..<space]).withoutOuterSpace
    }
}
