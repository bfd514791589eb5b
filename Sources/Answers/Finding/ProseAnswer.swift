/// The second layer of the answer finder: the answer that a response states in sentences, without marking it.
///
/// Each verifier finds its candidates (numbers, letters, the row's words) in a file of its own. The same rules apply to all of them:
///
/// 1. A candidate counts only if the response asserts it. It does not count in a question or a supposition, or if it is negated or taken
///    back. What follows from a condition of the question is asserted, as in `If the tank held 90 litres, it would last 6 days`.
/// 2. A candidate inside a justification, a check or an explanation counts only if there is no other candidate.
/// 3. Candidates that are joined by `or`, `and` or commas form a list, and none of them counts as the answer.
/// 4. Words and numbers that only repeat the question are not an answer.
/// 5. A response has no answer if it declines to answer or stops in mid-sentence.
struct ProseAnswer {
    let response: Passage
    let prompt: Passage
    /// The tokens of the prompt that ask: its last question, else its first sentence that is more than a heading.
    let question: Range<Int>
    /// The stems of the question's content words.
    let asked: Set<String>

    init(_ response: String, to prompt: String) {
        let prompt = Passage(prompt)
        (self.response, self.prompt) = (Passage(response, answering: prompt), prompt)
        let instruction = prompt.sentences.first { prompt.tokens[$0.tokens].count { $0.kind == .word } >= 3 }
        question = (prompt.sentences.last(where: \.isQuestion) ?? instruction ?? prompt.sentences.first)?.tokens ?? 0..<0
        asked = Set(prompt.tokens[question].filter(\.isContent).map(\.stem))
    }

    /// How many of the question's content words some tokens of the response repeat.
    func overlap(_ range: Range<Int>) -> Int { asked.intersection(response.words(in: range).map(\.stem)).count }

    /// Whether a sentence of at least four words is copied from the prompt.
    func isEcho(_ sentence: Passage.Sentence) -> Bool {
        let words = response.words(in: sentence.tokens).map(\.text)
        return words.count >= 4
            && prompt.sentences.contains { prompt.tokens[$0.tokens].lazy.filter { $0.kind != .sign }.map(\.text).elementsEqual(words) }
    }

    /// Whether two candidates are items of one list: only `or`, `and`, commas and articles are between them.
    func areListed(_ first: Range<Int>, _ second: Range<Int>) -> Bool {
        guard first.upperBound <= second.lowerBound, second.lowerBound - first.upperBound <= 8 else { return false }
        return response.tokens[first.upperBound..<second.lowerBound].allSatisfy {
            $0.has([.or, .and, .article, .option, .doubt]) || $0.isSign(",;/()[]\"'")
        }
    }
}
