import Autodidact
import Testing
import Texts

@testable import TaskLibrary

@Suite("Layers of the answer finder")
struct AnswerLayerTests {
    private func task(_ answers: [JSONNode], verifier: AnswerVerifier) throws -> JSONLTask {
        let rows = answers.enumerated().map { JSONNode.object(["prompt": .string("Solve task \($0 + 100)."), "answer": $1]).text }
        return try JSONLTask(Array(rows.joined(separator: "\n").utf8), file: "f.jsonl", verifier: verifier)
    }

    @Test(
        "a verdict records its layer, and a verifier that requires marks refuses prose",
        arguments: [
            (AnswerRule.number, "12", "The answer is 12 eggs.", "She is left with 12 eggs."), (.number, "12", "12", "So 3 * 4 = 12."),
            (.math, "1/2", "\\boxed{0.5}", "So the share is $\\frac12$."), (.choice, "B", "Answer: (B)", "I would go with B."),
            (.stated, "Oslo", "{\"answer\": \"Oslo\"}", "It is Oslo."),
        ])
    func layers(rule: AnswerRule, answer: String, marked: String, prose: String) throws {
        let (both, strict) = (AnswerVerifier(rule), AnswerVerifier(rule, requiresMark: true))
        let task = try task([.string(answer)], verifier: strict), problem = task.problems[0].problem
        let verdicts = [marked, prose].map { both.verdict(on: $0, for: problem) }
        #expect(verdicts.map(\.isCorrect) == [true, true] && verdicts.map(AnswerVerifier.layer) == [.marked, .prose])
        #expect([marked, prose].map { strict.verdict(on: $0, for: problem).reward } == [1, 0])
        #expect(strict.verdict(on: try #require(task.solution(to: problem)), for: problem) == .correct)
    }

    @Test("the suffix is part of the name and the version")
    func names() throws {
        let verifier = try #require(AnswerVerifier(name: "number:marked"))
        #expect(verifier.name == "number:marked" && verifier.version == "number:marked/5")
        #expect(VerifierName("math:marked")?.kind == AnswerVerifier.self)
        #expect(VerifierName("exact:marked")?.description == nil && VerifierName("number:prose")?.description == nil)
    }

    @Test("a longer label of the same file is another label")
    func labelsOfFile() async throws {
        for (answers, isAccepted) in [(["Guinea"], true), (["Guinea", "Equatorial Guinea"], false)] {
            let task = try task(answers.map(JSONNode.string), verifier: AnswerVerifier(.stated))
            #expect(await task.verifier.verdict(on: "It is Equatorial Guinea.", for: task.problems[0].problem).isCorrect == isAccepted)
        }
    }

    @Test(
        "the answer of another row is a second candidate, also if the lexicon knows it",
        arguments: [
            (["statement", "question"], "It is a statement.", "question, statement"),
            (["Paris", "London"], "It is Paris.", "London Paris"),
            (["rule", "example"], "It is a rule.", "rule\nexample"), (["true", "false"], "It is true.", "false, true"),
        ])
    func listedLabels(answers: [String], right: String, wrong: String) async throws {
        let task = try task(answers.map(JSONNode.string), verifier: AnswerVerifier(.stated)), problem = task.problems[0].problem
        #expect(await task.verifier.verdict(on: right, for: problem).isCorrect)
        #expect(await !task.verifier.verdict(on: wrong, for: problem).isCorrect)
    }

    @Test("objects and labels are compared by value")
    func values() async throws {
        let verifiers: [String: any RowVerifier] = [
            "answer": AnswerVerifier(.stated), "json": JSONValueVerifier(), "label": LabelVerifier(),
        ]
        for labelled in try ResponseVerdictTests.Labelled.read("values") {
            let verifier = try #require(verifiers[labelled.verifier])
            #expect(try await labelled.isAccepted(by: verifier) == labelled.isRight, "\(labelled.verifier): \(labelled.response)")
        }
    }
}
