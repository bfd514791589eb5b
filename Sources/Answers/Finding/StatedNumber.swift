import Texts

/// The number that a response states as its answer.
///
/// If a marked answer begins with a number, that number is the answer. Otherwise the verifier takes the last sentence that asserts a
/// number. From that sentence it takes the last number, preferring numbers that are not in the question. It skips a number that only names
/// something, as in `step 3`. If a total is followed by the parts that add up to it, the verifier takes the total. A bound such as
/// `at most 42` is an answer only if the question asks for a bound, as `How many can she buy?` does.
///
/// The verifier reads these notations:
///
/// - Decimals, fractions and mixed numbers: `0.75`, `3/4`, `\frac{1}{2}`, `2 1/2`.
/// - Scientific notation: `6e-3`, `6 × 10^3`.
/// - Grouped digits: `1,234,567`, `1.234.567,5`, `12,34,567`, `12 500`, `1'234`.
/// - A decimal comma: `3,5` is 3.5. A single point is a decimal point, as in `1.234`, but the amount `1.234 €` is read as 1234.
/// - Words for large numbers: `1.2 million` is 1,200,000. If the question asks how many millions, it is 1.2.
/// - Numbers in words, if the response has no digits. A number in words also counts if it is not in the question, and all the response's
///   numbers in digits are quoted from the question.
///
/// Currency signs, percent signs and units are ignored, including a unit's exponent: `24 m²` is 24.
///
/// The following do not count as a number, either in a marked answer or in prose:
///
/// - Dates, times, ranges (`3 to 5`) and alternatives (`3 or 5`).
/// - Unfinished calculations, such as `17 + 25` and `2^5`.
/// - A number that is combined with an operator, a root, a variable or a LaTeX command other than a unit: `42\pi`, `√42`, `42x`,
///   `42 times 2`, `42 and a half`. Operators that are written as words are recognised mainly in English.
///
/// A row's answer may be a whole correct response instead of a bare number. The verifier then finds the number in it by the same rules.
package enum StatedNumber {
    /// The number of a text without thoughts, and the layer that found it.
    package static func find(in text: String, to question: String = "") -> (value: LastNumber, layer: AnswerLayer) {
        if text.utf8.count <= 40, let number = ExactNumber(text), !text.utf8.contains(UInt8(ascii: ",")) {
            return (.number(number, power: 0), .marked)
        }
        for mark in MarkedAnswer.all(in: text) {
            let number = marked(mark.content, to: question)
            guard let number else {
                if mark.form == .announcement && !mark.content.isEmpty { continue }
                return (.none, .marked)
            }
            // In a box, `42!` is a factorial.
            if mark.form == .box, mark.content.hasSuffix("!"), mark.content.dropLast().last?.isNumber == true {
                return (.unclear(mark.content), .marked)
            }
            if let rival = mark.rival.flatMap({ marked($0, to: question) }), rival != number { return (.none, .marked) }
            return (number.counted(in: question), .marked)
        }
        let prose = reading(text, to: question, isMarked: false)
        let words = prose.response.words(in: prose.response.tokens.indices)
        // A number alone, perhaps with its unit.
        let isBare = words.count <= 2 && words.first?.kind == .number && prose.response.sentences.count == 1
        return (prose.number().counted(in: question), isBare ? .marked : .prose)
    }

    /// The number of a row's answer that is written in words or as a whole response; nil if it is ambiguous.
    package static func reference(_ text: String, to question: String) -> ExactNumber? {
        var (stated, layer) = find(in: text, to: question)
        if layer == .marked, case .number(let number, _) = stated { return number }
        let line = inDigits(text).split(whereSeparator: \.isNewline).last { $0.contains(where: \.isNumber) } ?? ""
        let numbers = line.split { !$0.isNumber && !".,/".contains($0) }.count { $0.contains(where: \.isNumber) }
        let isSum = !line.contains(", ") && (line.contains("=") || line.contains(" is "))
        // A row with `at least 5` means the number, although in a response it would be a bound.
        if stated == .none && numbers == 1 && text.contains(where: \.isNumber) { stated = LastNumber(in: text).counted(in: question) }
        guard numbers == 1 || isSum || layer == .marked, case .number(let number, _) = stated else { return nil }
        return number
    }

    /// The number in marked text; nil if it has no digit.
    private static func marked(_ content: String, to question: String) -> LastNumber? {
        let bare = content.withoutOuterSpace
        if 1...15 ~= bare.utf8.count, bare.utf8.allSatisfy(\.isDecimalDigit), let number = ExactNumber(bare) {
            return .number(number, power: 0)
        }
        let prose = reading(content, to: question, isMarked: true)
        let all = prose.response.tokens.indices
        guard prose.response.tokens.contains(where: { $0.kind == .number }) else { return nil }
        return prose.number(in: all, isMarked: true) ?? LastNumber.none
    }

    /// A text and its question in digits; a new number in words counts beside digits if these only repeat the question.
    private static func reading(_ text: String, to question: String, isMarked: Bool) -> ProseAnswer {
        let said = inDigits(text)
        let asked = inDigits(question)
        let prose = ProseAnswer(said, to: asked)
        let beginsMark = isMarked && prose.response.tokens.first(where: { $0.kind != .sign })?.kind == .number
        guard !beginsMark, prose.hasNewNumberOnlyInWords, let spelled = SpelledNumber.inDigits(said) else { return prose }
        return ProseAnswer(spelled, to: SpelledNumber.inDigits(asked) ?? asked)
    }

    /// The text with each number in one notation.
    ///
    /// Numbers in words are left as they are if there are digits.
    private static func inDigits(_ text: String) -> String {
        let scalars = text.unicodeScalars.suffix(Passage.longest)
        if scalars.contains(where: \.isNumeral) { return String(PlainNumbers(scalars).text[...]) }
        let bare = StatedText.plain(text).flatMap(SpelledNumber.value)
        return bare.map { "\($0)" } ?? SpelledNumber.inDigits(text) ?? text
    }
}

extension ProseAnswer {
    /// Whether all numbers in digits are quoted from the prompt, and a number in words is not in it.
    fileprivate var hasNewNumberOnlyInWords: Bool {
        let numbers = response.tokens.indices.filter { response.tokens[$0].kind == .number }
        guard !numbers.isEmpty, numbers.count <= Passage.reach, numbers.allSatisfy(isQuoted) else { return false }
        let given = Set(prompt.tokens.map(\.text))
        return response.tokens.contains { token in
            guard token.kind == .word, !given.contains(token.text), let number = SpelledNumber.value(of: token.text) else { return false }
            return !given.contains("\(number)")
        }
    }

    /// The number of the last sentence that asserts one.
    fileprivate func number() -> LastNumber {
        if response.refuses || response.breaksOff { return .none }
        // A last number that is only a guess does not make an earlier one the answer.
        if let last = response.tokens.last(where: { $0.kind == .number }), last.standing == .unasserted,
            case let sentence = response.sentences[last.sentence], !sentence.isQuestion, candidates(in: sentence.tokens).isEmpty,
            response.tokens[sentence.tokens].dropFirst().contains(where: { $0.has(.doubt) }),
            !response.tokens[sentence.tokens.lowerBound].has([.courtesy, .doubt])
        {
            return .none
        }
        let sentences = response.sentences.filter { !candidates(in: $0.tokens).isEmpty }.suffix(Passage.reach).filter { !isEcho($0) }
        let asserting = sentences.filter { candidates(in: $0.tokens).contains { response.tokens[$0].standing != .aside } }
        // Numbers on lines of their own are a list.
        let last = asserting.suffix(2).map { response.words(in: $0.tokens).map(\.text) }
        if last.count == 2 && last[0] != last[1] && last.allSatisfy({ $0.count == 1 }) { return .none }
        // A later sentence that is not about the question adds a further fact, unless it calculates or concludes.
        var further = asserting.count
        while further > 1, isFurtherFact(asserting[further - 1]) { further -= 1 }
        let answers =
            further < asserting.count
            && (overlap(asserting[further - 1].tokens) > overlap(asserting[further].tokens)
                || repeatsGivens(asserting[asserting.count - 1]))
        let sentence = answers ? asserting[further - 1] : asserting.last ?? sentences.last
        return sentence.flatMap { number(in: $0.tokens, isMarked: false) } ?? .none
    }

    private func isFurtherFact(_ sentence: Passage.Sentence) -> Bool {
        let tokens = response.tokens[sentence.tokens]
        guard !tokens.contains(where: { $0.isSign("=") || $0.has([.conclusion, .correction, .answer]) || $0.isBold }),
            2 * overlap(sentence.tokens) <= asked.count
        else { return false }
        // If the prompt gives numbers, a new one may be the result of a further step.
        return prompt.tokens.contains { $0.kind == .number } ? repeatsGivens(sentence) : tokens.count > 6
    }

    private func repeatsGivens(_ sentence: Passage.Sentence) -> Bool { candidates(in: sentence.tokens).allSatisfy(isQuoted) }

    /// Whether the prompt has this number next to the same word.
    private func isQuoted(_ index: Int) -> Bool {
        prompt.tokens.indices.contains { given in
            prompt.tokens[given].text == response.tokens[index].text
                && [-1, 1].contains { prompt[given + $0]?.kind == .word && prompt[given + $0]?.stem == response[index + $0]?.stem }
        }
    }

    /// The numbers in a range, except those in questions and those that only name a step or a list item.
    private func candidates(in range: Range<Int>) -> [Int] {
        range.filter { index in
            let token = response.tokens[index], sentence = response.sentences[min(token.sentence, response.sentences.count - 1)]
            guard token.kind == .number, token.standing != .unasserted else { return false }
            if let name = response[index - 1], name.has(.numbered), !prompt.tokens[question].contains(where: { $0.text == name.text }) {
                return false
            }
            let isFirst = sentence.beginsLine && response.tokens[sentence.tokens].first { $0.kind != .sign }?.range == token.range
            return !(isFirst && response[index + 1]?.isSign(".)") == true && index + 2 < sentence.tokens.upperBound)
        }
    }

    private func value(at index: Int) -> Double? { ExactNumber(response.tokens[index].text).flatMap { Double($0.text) } }

    /// The number that one sentence states.
    ///
    /// Marked text that begins with a number states that one; otherwise the last new number counts.
    fileprivate func number(in range: Range<Int>, isMarked: Bool) -> LastNumber? {
        let tokens = response.tokens, all = Array(candidates(in: range).suffix(Passage.reach))
        var numbers = all
        func prefer(_ condition: (Int) -> Bool) { if numbers.contains(where: condition) { numbers = numbers.filter(condition) } }
        prefer { tokens[$0].standing != .aside }
        prefer { !response.denies($0..<($0 + 1)) || tokens[$0].standing == .withdrawn }
        prefer {
            !tokens[$0].isBracketed
                || response[$0 - 1]?.isSign("=") == true && !response.before($0..<($0 + 1)).contains { $0.has([.remark, .reason]) }
        }
        let turn = range.last { index in
            let beginsClause = response[index - 1].map { $0.kind == .sign || $0.has(.and) } ?? true
            return tokens[index].isSign("=≈") && numbers.contains { $0 > index } || tokens[index].has([.contrast, .correction])
                || tokens[index].has(.conclusion) && beginsClause
        }
        if let turn { prefer { $0 > turn } }
        guard let first = numbers.first else { return nil }
        let beginsMark =
            isMarked && (!isQuoted(first) || numbers.allSatisfy(isQuoted))
            && !tokens[range.lowerBound..<first].contains { $0.kind != .sign }
        // A total that is followed by its parts.
        let parts = numbers.dropFirst().compactMap(value)
        if beginsMark || parts.count > 1 && parts.reduce(0, +) == value(at: first) { numbers = [first] }
        prefer { tokens[$0].isBold }
        prefer { response.after($0..<($0 + 1)).prefix(4).contains { $0.has(.answer) } }
        prefer { !isQuoted($0) }
        let known = Set(prompt.tokens.indices.filter { prompt.tokens[$0].kind == .number }.map { prompt.tokens[$0].text })
        prefer { index in !known.contains(tokens[index].text) && !all.contains { $0 < first && tokens[$0].text == tokens[index].text } }
        prefer { response[$0 - 1].map { !$0.has([.article, .bound]) && $0.text != "than" } ?? true }
        prefer { response[$0 + 1]?.has(.bound) != true }
        prefer { response[$0 + 1].map { $0.isContent && $0.kind == .word && asked.contains($0.stem) } ?? false }
        let index = numbers[numbers.count - 1]
        guard !response.denies(index..<(index + 1)), !isBound(index), !isListed(index, in: range) else { return LastNumber.none }
        let next = tokens[(index + 1)...].first { $0.kind == .number }
        // Stop before the next number, unless it continues this one, as in `2 1/2`, `3:4` and `17 + 25`.
        var last = index
        while let more = [last + 1, last + 2].first(where: { response[$0]?.kind == .number }),
            more == last + 1 || tokens[last + 1].isSign("+-*/×·÷^±") || tokens[last + 1].text == "x"
                || tokens[last + 1].isSign(":") && !tokens[more].isSpaced
        {
            last = more
        }
        let end = (last == index ? next : tokens[(last + 1)...].first { $0.kind == .number })?.range.lowerBound ?? response.scalars.count
        let number = LastNumber(in: String(response.scalars[..<min(end, tokens[last].range.upperBound + 48)].suffix(300)))
        guard case .number = number, isOperand(index..<(last + 1)) else { return number }
        return .unclear(tokens[last].text)
    }

    /// Whether a number is only a bound, `at least 5`, and the prompt does not ask for one.
    private func isBound(_ index: Int) -> Bool {
        let isBound =
            response[index - 1].map { $0.has(.bound) || $0.isSign("<>") && $0.isSpaced && response[index - 2]?.isContent == true } == true
            || response.after(index..<(index + 1)).prefix(3).contains { $0.has(.bound) }
                && !response.after(index..<(index + 1)).contains { $0.kind == .number || $0.text == "than" }
        return isBound && !prompt.tokens[question].contains { $0.has(.bound) || Lexicon.extremes.contains($0.text) }
    }

    /// Whether a number is an item of a list, an alternative or an end of a range.
    private func isListed(_ index: Int, in range: Range<Int>) -> Bool {
        let tokens = response.tokens
        let neighbors = [
            tokens[range.lowerBound..<index].lastIndex { $0.kind == .number },
            tokens[(index + 1)..<range.upperBound].firstIndex { $0.kind == .number },
        ]
        return neighbors.compactMap(\.self).contains { other in
            let (low, high) = (min(index, other), max(index, other)), between = tokens[(low + 1)..<high]
            let digits = [low, high].map { tokens[$0].text.filter { "1"..."9" ~= $0 } }
            if between.contains(where: { $0.has(.or) }) && between.count <= 6 { return digits[0] != digits[1] }
            if between.count == 1 && Lexicon.ranges.contains(tokens[low + 1].text) { return response[low - 1]?.text != "from" }
            let isDate =
                between.count == 1 && tokens[low].text.count <= 2 && tokens[high].text.count == 4 && response[low - 1]?.isCapital == true
            // In `She gave away 8 and 42 are left` the second number begins a clause of its own.
            let isSubject = response[high + 1]?.has(.copula) == true && response.isEnglish || response[low - 1]?.has(.numbered) == true
            return areListed(low..<(low + 1), high..<(high + 1)) && between.contains { $0.has(.and) || $0.isSign(",") } && !isSubject
                && !isDate
        }
    }
}
