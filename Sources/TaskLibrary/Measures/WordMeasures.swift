/// Comparisons of one response's words with those of its references.
enum WordMeasures {
    private static let articles: Set<Substring> = ["a", "an", "the"]

    /// The F1 of the longest common subsequence with the best reference, 0…1; for ASCII it equals rouge-score's without stemming.
    static func rougeL(of response: String, references: [String]) -> Double {
        let words = IndexedText.words(in: response)
        return references.map { TokenF1.value(words, IndexedText.words(in: $0)) }.max() ?? 0
    }

    /// The words of an answer as SQuAD compares them: in lower case, without punctuation and English articles.
    ///
    /// Unlike in SQuAD's script, punctuation and symbols beyond ASCII are removed too, and an answer never loses all of its words.
    static func answerWords(in text: String) -> [Substring] {
        let words = IndexedText.words(in: text.filter { !$0.isPunctuation && !$0.isSymbol })
        if words.isEmpty { return text.split(whereSeparator: \.isWhitespace) }
        let content = words.filter { !articles.contains($0) }
        return content.isEmpty ? words : content
    }

    /// The words of an answer as in `answerWords`, and the signs and letters that change its meaning, as in `1.5`, `-5`, `C++`, `type A`.
    static func exactWords(in text: String) -> [Substring] {
        let characters = Array(unwrapped(text))
        var tokens: [Substring] = []
        var run = ""
        for (index, character) in characters.enumerated() {
            if !character.isPunctuation && !character.isSymbol {
                run.append(character)
            } else if let sign = sign(at: index, in: characters) {
                tokens += IndexedText.words(in: run) + [Substring(sign)]
                run = ""
            }
        }
        tokens += IndexedText.words(in: run)
        if tokens.isEmpty { return text.split(whereSeparator: \.isWhitespace) }
        // An article precedes a word; elsewhere `a` is a letter.
        let kept = tokens.indices.filter { index in
            !articles.contains(tokens[index])
                || tokens.dropFirst(index + 1).first?.contains { $0.isLetter || $0.isNumber || $0.isCurrencySymbol } != true
        }
        return kept.map { tokens[$0] }
    }

    /// A text without a final full stop, and without the quotes or marks of emphasis around it.
    private static func unwrapped(_ text: String) -> Substring {
        var bare = text[...]
        if bare.last == "." { bare.removeLast() }
        while bare.count > 2, let first = bare.first, first == bare.last, "*_`\"'".contains(first) { bare = bare.dropFirst().dropLast() }
        return bare
    }

    /// The usual spelling of a punctuation mark or symbol; nil if it does not change the meaning at its place.
    private static func sign(at index: Int, in characters: [Character]) -> String? {
        let character = characters[index]
        let before: Character = index > 0 ? characters[index - 1] : " "
        let after: Character = index + 1 < characters.count ? characters[index + 1] : " "
        let followsWord = before.isLetter || before.isNumber
        if "-‐‑‒–−".contains(character) {
            let isSign = (isDigit(after) || after.isCurrencySymbol || after == ".") && !followsWord
            let isGrade = before.isUppercase && after.isWhitespace
            return isSign || isGrade || isDigit(before) && isDigit(after) ? "-" : nil
        }
        if isDigit(before) && isDigit(after) {
            let groupsThousands = character == "," && characters[(index + 1)...].prefix(while: isDigit).count == 3
            return groupsThousands ? nil : String(character)
        }
        if character == "." { return isDigit(after) && !followsWord ? "." : nil }
        return character.isSymbol && character != "`" && character != "´" || "#%‰*@′″".contains(character) ? String(character) : nil
    }

    /// SQuAD's F1 of words with the best reference, 0…1; "no answer" shares no words with an answer.
    static func wordF1(of response: String, references: [String], split: (String) -> [Substring] = { answerWords(in: $0) }) -> Double {
        let words = split(response)
        let refusal = split(PassageVerifier.noAnswer)
        let comparable = references.map(split).filter { ($0 == refusal) == (words == refusal) }
        return comparable.map { MatchCounts(words, expected: $0).f1 }.max() ?? 0
    }

    /// Whether a response has a number, or a capitalised word within a sentence, that none of the sources has.
    static func invents(_ response: String, sources: [String]) -> Bool {
        let source = sources.joined(separator: "\n")
        guard numbers(in: response).isSubset(of: numbers(in: source)) else { return true }
        let known = Set(IndexedText.words(in: source))
        let text = IndexedText(response)
        let words = text.wordRanges
        for (previous, word) in zip(words, words.dropFirst()) where word.count > 1 && text.scalars[word.lowerBound].properties.isUppercase {
            let beginsSentence = text.text(in: previous.upperBound..<word.lowerBound).contains { $0.isNewline || ".!?:…".contains($0) }
            if !beginsSentence && !known.contains(Substring(text.text(in: word).lowercased())) { return true }
        }
        return false
    }

    /// The numbers in digits, so that `1,200` equals `1200` and `07` equals `7`.
    private static func numbers(in text: String) -> Set<String> {
        var numbers: Set<String> = []
        for run in text.split(whereSeparator: { !isDigit($0) && $0 != "." && $0 != "," }) {
            guard let first = run.firstIndex(where: isDigit), let last = run.lastIndex(where: isDigit) else { continue }
            if let number = ExactNumber(run[first...last]) {
                numbers.insert(number.text)
            } else {
                for part in run.split(whereSeparator: { !isDigit($0) }) { numbers.insert(ExactNumber(part)?.text ?? String(part)) }
            }
        }
        return numbers
    }

    private static func isDigit(_ character: Character) -> Bool { character.unicodeScalars.first?.properties.numericType == .decimal }
}
