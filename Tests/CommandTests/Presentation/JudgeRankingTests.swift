import Autodidact
import TaskLibrary
import Testing

@testable import AutodidactCLI
@testable import Composition

@Suite("How well a judge ranks, as check tells it")
struct JudgeRankingTests {
    /// Judges by what it is shown.
    private struct Judge: Verifier {
        let version = "judge/test"
        let accepts: @Sendable (_ response: String, Problem) -> Bool?

        func verdict(on response: String, for problem: Problem) async -> Verdict {
            accepts(response, problem).map { $0 ? .correct : .wrong("no") } ?? .unscorable(reason: "out of reach")
        }
    }

    private func ranking(
        _ rows: [String] = (0..<90).map { #"{"prompt": "What comes after \#($0)?", "answer": "\#($0 + 1)"}"# },
        by accepts: @escaping @Sendable (String, Problem) -> Bool?
    ) async throws -> JudgeRanking? {
        let task = try JSONLTask(
            Array(rows.joined(separator: "\n").utf8), file: "numbers.jsonl",
            verifier: JudgeRowVerifier(model: "m", rubric: nil, Judge(accepts: accepts)))
        return await JudgeRanking(of: task)
    }

    @Test("one that knows right from wrong is told from one that accepts all")
    func knowing() async throws {
        let knowing = try #require(try await ranking { JudgeReference($1.reference)?.answer == $0 })
        #expect(knowing.pairs == 45 && knowing.rightFirst.value == 1 && knowing.rightFirst.low < 1)
        #expect(knowing.acceptedRight == 1 && knowing.acceptedWrong == 0 && !knowing.row[1].contains("do not train"))
        let kind = try #require(try await ranking { _, _ in true })
        #expect(kind.rightFirst.value == 0.5 && kind.acceptedWrong == 1 && kind.row[1].contains("do not train on it"), "\(kind)")
    }

    @Test("where some rows state no answer the judge sees none, and rows that all have one answer, or no verdicts, tell nothing")
    func blind() async throws {
        let rows = (0..<20).map { #"{"prompt": "\#($0)?"\#($0 < 10 ? #", "answer": "\#($0)", "rubric": "r""# : "")}"# }
        let ranking = try await ranking(rows) { _, problem in
            JudgeReference(problem.reference) == JudgeReference(rubric: "r")
        }
        #expect(ranking?.acceptedRight == 1 && ranking?.pairs == 10)
        #expect(
            try await self.ranking((0..<20).map { #"{"prompt": "\#($0)?", "answer": "Yes\#($0 % 2 == 0 ? "." : "")"}"# }) { _, _ in true }
                == nil)
        #expect(try await self.ranking { _, _ in nil } == nil)
    }
}
