import Autodidact

// The choices of questions from files: the letters that a prompt shows, or the labels that the rows share.

extension RowVerifier {
    /// The letters of the choices that a question shows; empty unless the verifier reads choices.
    func letters(shownIn question: Question) -> [String] {
        readsChoices ? ShownChoices(in: question.prompt).labels.map { String($0) } : []
    }

    /// The sorted labels of some rows, each as its first row spells it; empty unless their answers form a fixed set.
    ///
    /// Under `label` they do if there are at most 1,000. Under `exact` and `answer` there may be 100, with five rows for each on average.
    func labels(among rows: [(problem: Problem, stated: String?)]) -> [String] {
        let isText = [.exact, .stated].contains((self as? AnswerVerifier)?.rule)
        guard isText || self is LabelVerifier else { return [] }
        let most = isText ? min(100, rows.count / 5) : CountLimits.samples
        var spellings: [String: String] = [:]
        for (problem, stated) in rows where spellings[problem.reference] == nil {
            spellings[problem.reference] = solution(to: problem, stated: stated)
            if spellings.count > most { return [] }
        }
        let labels = Set(spellings.values).sorted()
        return labels.count > 1 ? labels : []
    }
}
