import Autodidact
import Testing

@testable import Reports

@Suite("The table of eval for a job with measures")
struct EvaluationTextTests {
    private let before = SampleRun.evaluation(skill: 0.2, split: .heldOut, hash: "a")
    private let after = SampleRun.evaluation(skill: 0.5, split: .heldOut, hash: "b", seed: 4)

    private func measure(_ key: String, isCompared: Bool = false) -> MeasuredValue {
        var measure = MeasuredValue(
            key: key, name: key, text: "61.3", value: Estimate(0.613, low: 0.6, high: 0.63),
            difference: isCompared ? Estimate(0.02, low: 0.01, high: 0.03) : nil, pValue: isCompared ? 0.01 : nil)
        measure.intervalText = "[60.0, 63.0]"
        measure.differenceText = isCompared ? "+2.0 [1.0, 3.0]" : nil
        return measure
    }

    /// The first cell of each line below the title and the head of the table.
    private func labels(of text: String) -> [String] {
        text.split(separator: "\n").dropFirst(2).map { String($0.dropFirst(2).split(separator: "  ")[0]) }
    }

    private func single(_ key: String, primary: String?, isPredictor: Bool) -> String {
        EvaluationText(task: "rows.csv", noun: .testRow, primaryMeasure: primary)
            .text(of: .init(name: "new", result: after, measures: [measure(key)], isPredictor: isPredictor), color: .none)
    }

    private func compared(_ key: String, primary: String?) throws -> String {
        EvaluationText(task: "rows.csv", noun: .testRow, primaryMeasure: primary).text(
            of: .init(name: "new", result: after, measures: [measure(key)], isPredictor: true),
            against: .init(name: "old", result: before, measures: [measure(key, isCompared: true)], isPredictor: true),
            comparison: try PairedComparison.between(incumbent: before, candidate: after), color: .none)
    }

    @Test("a predictor has one table that begins with the primary measure, without samples and tokens")
    func predictor() {
        #expect(labels(of: single("macroF1", primary: nil, isPredictor: true)) == ["accuracy", "macroF1"])
        #expect(labels(of: single("entityF1", primary: "entityF1", isPredictor: true)) == ["entityF1", "accuracy"])
        let scores = single("spearman", primary: "spearman", isPredictor: true)
        #expect(scores == "new on rows.csv\n  200 test rows\n  spearman       61.3  [60.0, 63.0]")
    }

    @Test("beside the samples of a language model, the measures are marked as greedy")
    func sampled() {
        let text = single("chrF", primary: "chrF", isPredictor: false)
        #expect(labels(of: text).dropLast() == ["chrF, greedy", "accuracy, sampled", "solved in 8 tries", "accuracy, greedy"])
        #expect(text.hasSuffix("for each sample, 0 unscorable"))
    }

    @Test("a comparison names the measure of each difference, in the order of the table")
    func comparison() throws {
        let differences = ["difference in accuracy", "answers", "difference in macroF1", "brackets"]
        #expect(labels(of: try compared("macroF1", primary: nil)) == ["accuracy", "macroF1"] + differences)
        let scores = try compared("spearman", primary: "spearman")
        #expect(labels(of: scores) == ["spearman", "difference in spearman", "brackets"])
        #expect(scores.contains("difference in spearman  +2.0 [1.0, 3.0], beyond the noise"))
    }
}
