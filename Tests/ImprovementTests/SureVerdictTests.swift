import Autodidact
import Reports
import Testing

@Suite("The sentences on --sure")
struct SureVerdictTests {
    @Test("say why answers that would pass a test of their own are not certified")
    func hindsight() {
        func samples(isRight: (Int) -> Bool) -> [LearnThenTest.Sample] {
            (0..<181).map { LearnThenTest.Sample(confidence: 1 - Double($0) / 200, isRight: isRight($0)) }
        }
        let test = samples { (row: Int) in row < 81 ? ![10, 30, 50].contains(row) : row.isMultiple(of: 2) }
        let outcome = LearnThenTest(accuracy: 0.9).outcome(validation: samples { _ in true }, test: test)
        let verdict = ImprovementResult.verdict(on: ImprovementResult.Sure(outcome, accuracy: 0.9, n: 181), isAgreement: false)
        #expect(verdict.contains("could not show 90.0 % at the confidence that the held-out rows had chosen"), "\(verdict)")
        #expect(verdict.contains("In hindsight, of its 81 most confident test answers, 96.3 % are right"), "\(verdict)")
    }
}
