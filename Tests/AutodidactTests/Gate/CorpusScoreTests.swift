import Autodidact
import Foundation
import Testing

@Suite("The gate on a task's own measure")
struct CorpusScoreTests {
    /// An evaluation without an exact match, whose score is the mean of these values.
    private func evaluation(_ values: [Double]) -> EvaluationResult {
        var result = Evaluations.make(correct: values.map { _ in 0 }, samples: 1, temperature: 0)
        result.corpusScore = CorpusScore("chrF", of: values.map { [$0] }) { $0.joined().reduce(0, +) / Double($0.count) }
        return result
    }

    @Test("the pseudo-values of a mean are its terms, and are stored")
    func pseudoValues() throws {
        let values = (0..<70).map { Double($0) / 70 }
        let data = try JSONEncoder().encode(evaluation(values).with(skills: []))
        let score = try #require(try JSONDecoder().decode(EvaluationResult.self, from: data).corpusScore)
        let errors = zip(score.pseudoValues, values).map { abs($0 - $1) }
        #expect(errors.count == 70 && errors.allSatisfy { $0 < 1e-9 })
    }

    @Test("the measure chooses, and stricter settings and safety checks still refuse")
    func choice() throws {
        let low = evaluation([0.2, 0.2, 0.2, 0.2])
        // Pseudo-values have no bounds.
        let high = evaluation([3, -2.2, 0.2, 0.2])
        let gate = Gate(settings: GateSettings(confidence: 0.5))
        let kept = try gate.decide(incumbent: low, candidate: high, look: 1)
        #expect(kept.outcome == .promoted && kept.reason.contains("chrF 20.0 → 30.0"))
        #expect(try gate.decide(incumbent: high, candidate: low, look: 1).outcome == .rolledBack)
        for settings in [GateSettings(), GateSettings(confidence: 0.5, minimumImprovement: 0.2)] {
            #expect(try Gate(settings: settings).decide(incumbent: low, candidate: high, look: 1).outcome == .rolledBack)
        }
        let alarm = GateCheck(stage: .safety, name: "alarm", isPassed: false, finding: "")
        #expect(try gate.decide(incumbent: low, candidate: high, concerns: [alarm], look: 1).outcome == .rolledBack)
    }
}
