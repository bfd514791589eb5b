import Autodidact
import Foundation
import Testing

@testable import TaskLibrary

@Suite("Measures of jobs")
struct JobMeasureTests {
    /// The values that Tests/Parity/measures.py records.
    private struct Recorded: Decodable {
        struct Row: Decodable {
            let response: String
            let references: [String]
            let chrF: Double
            let rougeL: Double?
        }

        let chrF: Double
        let rows: [Row]
    }

    private func value(_ measure: JobMeasure, _ responses: [String], _ references: [String], prompt: String = "") -> Double {
        measure.value(of: zip(responses, references).map { measure.statistics(of: $0, reference: $1, prompt: prompt) })
    }

    private func isClose(_ first: Double, _ second: Double) -> Bool { abs(first - second) < 1e-9 }

    @Test("chrF is sacrebleu's, and ROUGE-L is rouge-score's")
    func parity() throws {
        let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        let data = try Data(contentsOf: tests.appendingPathComponent("ParityTests/Fixtures/measures/texts.json"))
        let recorded = try JSONDecoder().decode(Recorded.self, from: data)
        let responses = recorded.rows.map(\.response)
        let references = recorded.rows.map { TextVerifier.reference($0.references) }
        #expect(isClose(value(.chrF, responses, references), recorded.chrF))
        for (row, reference) in zip(recorded.rows, references) {
            #expect(isClose(value(.chrF, [row.response], [reference]), row.chrF))
            if let rougeL = row.rougeL { #expect(isClose(value(.rougeL, [row.response], [reference]), rougeL)) }
        }
    }

    @Test("ROUGE-L finds words in any script")
    func scripts() {
        #expect(value(.rougeL, ["渡轮出发"], ["渡轮离开"]) == 0.5)
        #expect(value(.rougeL, ["Паром ушёл"], ["паром стоит"]) == 0.5)
        #expect(value(.rougeL, ["नाव चली"], ["नाव चला"]) == 0.5)
    }

    @Test("a name or number is invented if neither prompt nor reference has it")
    func invented() {
        let responses = ["Today Ida paid 1,200. Then Bo left.", "Ida paid 120.", "She met Eve."]
        let shares: [Double] = responses.map { value(.invented, [$0], ["Bo was paid."], prompt: "ida: 1200") }
        #expect(shares == [0, 1, 1])
    }

    @Test("micro F1 weighs each mention, and macro F1 each label")
    func sets() {
        let references = ["a, b", "a", "a"]
        let measures = JobMeasure.all(for: AnswerCodecTests.job(.labelSets, references).header)
        #expect(isClose(value(measures[0], ["a", "A", "a, unknown"], references), 0.75))
        #expect(isClose(value(measures[0], ["new, a"], ["a, new"]), 1))
        #expect(isClose(value(measures[1], ["a", "A", "a, unknown"], references), 0.5))
    }

    @Test("scores are ranked with ties, and a response without a number is the middle of the range")
    func scores() throws {
        let references = ["1", "2", "2", "5"]
        let responses = ["2", "1", "unsure", "3"]
        let measures = JobMeasure.all(for: AnswerCodecTests.job(.scores, references).header)
        let expected = try #require(spearmanCorrelation([2, 1, 3, 3], [1, 2, 2, 5]))
        #expect(isClose(value(measures[0], responses, references), expected))
        #expect(value(measures[1], responses, references) == 1.25)
        #expect(value(measures[0], ["1", "1", "1", "1"], references) == 0)
    }

    @Test("macro F1 does not depend on the labels that a model knows", arguments: [["a", "b"], ["a", "b", "c", "d"]])
    func unknownLabels(known: [String]) {
        let measure = JobMeasure.all(for: AnswerCodecTests.job(.labels, known).header)[0]
        let rows = zip(["a", "b", "b", "b"], ["a", "b", "c", "d"]).map { measure.statistics(of: $0, reference: $1, prompt: "") }
        #expect(measure.value(of: rows) == 0.375)
    }

    @Test("a job has the measures of its field")
    func catalogue() {
        let cases: [(kind: JobKind, answers: [String], keys: [String], primary: String?)] = [
            (.labels, ["0", "1", "2"], ["macroF1"], nil),
            (.labels, ["high", "low", "medium"], ["macroF1", "spearman", "meanAbsoluteError"], nil),
            (.text, ["b"], ["chrF", "rougeL", "invented"], "chrF"), (.numbers, ["1"], [], nil),
            (.objects, [#"{"a": "text"}"#], ["entityF1"], nil), (.objects, [#"[["text", "a"]]"#], ["entityF1"], "entityF1"),
        ]
        for expected in cases {
            let header = AnswerCodecTests.job(expected.kind, expected.answers).header
            let keys = JobMeasure.all(for: header).map(\.key)
            #expect(keys == expected.keys)
            #expect(JobMeasure.primary(for: header)?.key == expected.primary)
        }
    }

    @Test("a judge carries the claim, and texts are still compared with their references")
    func judged() {
        var header = AnswerCodecTests.job(.text, ["b"]).header
        header.verifier = "judge:model"
        #expect(JobMeasure.primary(for: header)?.key == nil)
        #expect(isClose(value(JobMeasure.all(for: header)[0], ["Gladly."], [JudgeReference(answer: "Gladly.").text]), 1))
    }

    @Test("intervals and p-values are those of the binomial distribution")
    func uncertainty() {
        let before: [[Double]] = (0..<100).map { $0 < 50 ? [1.0] : [0.0] }
        let after: [[Double]] = (0..<100).map { $0 < 53 ? [1.0] : [0.0] }
        let measure = JobMeasure.wordF1
        let estimate = measure.estimate(of: before)
        #expect(abs(estimate.low - 0.4) < 0.025)
        #expect(abs(estimate.high - 0.6) < 0.025)
        let gain = measure.comparison(of: after, with: before)
        #expect(isClose(gain.difference.value, 0.03))
        #expect(abs(gain.pValue - 0.25) < 0.05)
        #expect(measure.comparison(of: before, with: before).pValue == 1)
        #expect(measure.estimate(of: [[1], [1]]).low < 0.2)
    }

    @Test("a list that was cut off keeps its finished items, in validation as in the test")
    func cutList() throws {
        var job = AnswerCodecTests.job(.labelSets, [#"["a", "b", "c"]"#])
        job.header.shape = ResponseShape(job)
        let measure = try #require(JobMeasure.primary(for: job.header))
        let episode = Episode(
            problem: job.problem(of: job.rows[0]), turns: [], response: #"["a", "b"#, stopReason: .length, verdict: .wrong("cut"),
            origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0))
        #expect(isClose(measure.value(of: measure.statistics(ofEpisodes: [episode])), 0.5))
    }
}
