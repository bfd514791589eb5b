package import Autodidact
import Texts

extension ImprovementResult {
    /// The outcome of `--sure`, which seeks a confidence threshold above which answers reach a requested accuracy.
    public struct Sure: Sendable, Hashable, Codable {
        /// The requested accuracy of the answers that are marked as sure.
        public let accuracy: Double
        /// Whether the test showed, with 95 % confidence, that a threshold reaches `accuracy`; if not, no answer is marked as sure.
        public let isCertified: Bool
        /// The counts for the test rows that pass the threshold.
        ///
        /// If no threshold was certified, they are the counts for the most confident rows, which came closest to `accuracy`.
        public let passed: Tally
        /// The total number of test rows that were answered.
        public let n: Int
        /// The estimated number of additional test rows needed to certify a threshold.
        ///
        /// Nil if a threshold was certified, or if the model makes too many errors for more rows to help.
        public let rowsLacking: Int?

        package init(_ outcome: LearnThenTest.Outcome, accuracy: Double, n: Int) {
            self.accuracy = accuracy
            self.n = n
            switch outcome {
            case .certified(let selection), .tooFewRows(let selection, _), .tooManyErrors(let selection):
                passed = Tally(right: selection.right, n: selection.count)
            }
            isCertified = if case .certified = outcome { true } else { false }
            rowsLacking = if case .tooFewRows(_, let lacking) = outcome { lacking } else { nil }
        }
    }

    /// The sentences on `--sure`; nil without it.
    var sureVerdict: String? { sure.map { Self.verdict(on: $0, isAgreement: isAgreement == true) } }

    /// The sentences on an outcome of `--sure`.
    package static func verdict(on sure: Sure, isAgreement: Bool) -> String {
        let are = isAgreement ? "agree with the given answers" : "are right"
        let promised = Figures.percent(sure.accuracy)
        let seen = Figures.percent(Double(sure.passed.right) / Double(max(1, sure.passed.n)))
        if sure.isCertified {
            return
                "It is sure of \(Figures.percent(Double(sure.passed.n) / Double(sure.n))) of the test rows, and \(seen) of those \(are). "
                + "With 95 % confidence, at least \(promised) of its sure answers to such rows \(are)."
        }
        if sure.passed.n == 0 { return "No answer counts as sure: each test row is unlike the training rows, or its response was cut off." }
        let evidence = "of its \(sure.passed.n) most confident test answers, \(seen) \(are)"
        if let lacking = sure.rowsLacking {
            return "No answer counts as sure: the test could not show \(promised) at the confidence that the held-out rows had chosen. "
                + "In hindsight, \(evidence), but a cut that is chosen on the test proves nothing. Use --test with about "
                + "\(counted(sure.n + lacking, "row")) in all, which is \(lacking) more than now, or ask for less."
        }
        return "No answer counts as sure: even \(evidence), so more test rows would hardly show \(promised). Some given answers may be "
            + "wrong; correct them, train for longer, or ask for less."
    }
}
