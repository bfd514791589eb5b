package import Autodidact
import Texts

/// A verifier for rows that needs only the response and the row's answer.
package protocol ReferenceVerifier: Verifier, RowVerifier {
    init()
    /// Judges a response that has no reasoning or outer white space.
    func verdict(onAnswer answer: String, reference: String) -> Verdict
}

extension ReferenceVerifier {
    /// The verifier of the card's name.
    package init(named name: String, with means: VerifierMeans) { self.init() }

    /// The verdict; wrong if the response ends within its reasoning.
    package func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let said = JudgedResponse(response) else { return JudgedResponse.unfinished }
        return verdict(onAnswer: said.answer.withoutOuterSpace, reference: problem.reference)
    }

    /// The answer as the row spells it, or else its first reference.
    package func solution(to problem: Problem, stated: String?) -> String? { stated ?? RightAnswers.all(in: problem.reference)[0] }

    /// Nil: answers are compared.
    package func blank(for problem: Problem) -> String? { nil }

    /// A wrong verdict with partial credit, which stays below that of a right response even if the measure sees no difference.
    func partly(_ score: Double, _ feedback: String) -> Verdict { .wrong(score: min(score, 0.99), feedback: feedback) }
}
