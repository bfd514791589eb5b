/// The statements of a prompt, which a response may use as premises.
///
/// `If the tank held 90 litres, it would last 6 days` is a step of the solution if the prompt has that condition, and else an aside.
struct Givens {
    /// A sentence or clause as a set of content words, and whether it is negated.
    private struct Statement {
        let terms: Set<String>
        let isNegated: Bool

        init(_ tokens: some Collection<Token>) {
            terms = Set(tokens.filter(\.isContent).map(Self.term))
            isNegated = tokens.contains { $0.has(.negation) }
        }

        /// The value of a number, however it is written, and the stem of another word.
        private static func term(_ token: Token) -> String {
            let value = token.kind == .number ? ExactNumber(token.text)?.text : SpelledNumber.value(of: token.text).map { "\($0)" }
            return value ?? token.stem
        }
    }

    private let statements: [Statement]

    init(prompt: Passage?) {
        statements = prompt.map { prompt in prompt.sentences.map { Statement(prompt.tokens[$0.tokens]) } } ?? []
    }

    /// Whether a conditional sentence, given as the words of its clauses, only repeats the prompt before its consequence.
    func includeCondition(of clauses: [[Token]]) -> Bool {
        guard let first = clauses.first, let opening = first.first, Lexicon.conditions.values.contains(opening.text) else { return false }
        let further = clauses.dropFirst().prefix { !$0.contains(where: \.isCounterfactual) }.filter { $0.contains(where: \.isContent) }
        return include(Statement(first)) && further.allSatisfy { include(Statement($0)) }
    }

    /// Whether one sentence of the prompt has all terms of a statement; a single term could match by chance, so it does not count.
    private func include(_ said: Statement) -> Bool {
        said.terms.count > 1 && statements.contains { $0.isNegated == said.isNegated && said.terms.isSubset(of: $0.terms) }
    }
}
