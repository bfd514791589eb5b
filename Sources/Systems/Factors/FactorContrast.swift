package import Autodidact

/// The paired comparison of a level with its control, in accuracy and in changed answers.
///
/// Answers also differ between samples of one prompt, so each side's samples are split into halves A, A′ and B, B′. With D the share of
/// unequal answers between two halves, a problem's excess is (D(A, B) + D(A′, B′) − D(A, A′) − D(B, B′)) / 2. Its expectation is half the
/// squared distance of the two distributions of answers. Swapping A′ and B changes its sign, so the sign-flip test is exact.
package struct FactorContrast: Sendable, Hashable {
    /// A judged response.
    package struct Response: Sendable, Hashable {
        /// The canonical answer; nil if it states none.
        package let answer: String?
        package let isCorrect: Bool
        package let isCutOff: Bool
    }

    package let factor: String
    package let level: String
    /// The name of the level with which it is compared.
    package let control: String
    /// The accuracies of the problems that were judged on both sides, with the level as the candidate.
    package let accuracies: PairedOutcomes
    /// The share of answers that differ between level and control.
    package let changed: Double
    /// [P], −1…1: the share of changed answers beyond the share that differs between samples of one prompt.
    package let excess_P: [Double]
    /// The responses of both sides that were truncated at the token limit.
    package let cutOff: Int

    /// Joins the responses to each problem, which are nil if one had no verdict.
    ///
    /// - Throws: `ComparisonError.nothingJudged`.
    init(factor: String, level: String, control: String, treated_P: [[Response]?], controls_P: [[Response]?]) throws(ComparisonError) {
        let judged = zip(controls_P, treated_P).compactMap { a, b in a.flatMap { a in b.map { (a: a, b: $0) } } }
        guard let half = judged.first.map({ $0.a.count / 2 }) else { throw .nothingJudged }
        func accuracy(_ responses: [Response]) -> Double { Double(responses.count(where: \.isCorrect)) / Double(responses.count) }
        func unequal(_ first: ArraySlice<Response>, _ second: ArraySlice<Response>) -> Double {
            Double(first.reduce(0) { sum, one in sum + second.count { $0.answer != one.answer } }) / Double(half * half)
        }
        let between_P = judged.map { (unequal($0.a[..<half], $0.b[..<half]) + unequal($0.a[half...], $0.b[half...])) / 2 }
        let within_P = judged.map { (unequal($0.a[..<half], $0.a[half...]) + unequal($0.b[..<half], $0.b[half...])) / 2 }
        (self.factor, self.level, self.control) = (factor, level, control)
        accuracies = PairedOutcomes(shares_P: judged.map { (accuracy($0.a), accuracy($0.b)) })
        (changed, excess_P) = (between_P.mean, zip(between_P, within_P).map { $0 - $1 })
        cutOff = judged.reduce(0) { $0 + ($1.a + $1.b).count(where: \.isCutOff) }
    }

    /// The mean of `excess_P`.
    package var excess: Double { excess_P.mean }

    /// The p-value of a test before and after Holm's correction.
    package typealias PValue = (raw: Double, adjusted: Double)

    /// The tests of each contrast, corrected over all of them: two-sided for accuracy, one-sided for changed answers.
    package static func tests(of contrasts: [FactorContrast]) -> [(accuracy: PValue, answers: PValue)] {
        let raw = contrasts.flatMap { [SignFlipTest.pTwoSided($0.accuracies.difference_P), SignFlipTest.pGreater($0.excess_P)] }
        let adjusted = holmAdjusted(raw)
        return contrasts.indices.map { ((raw[2 * $0], adjusted[2 * $0]), (raw[2 * $0 + 1], adjusted[2 * $0 + 1])) }
    }
}
