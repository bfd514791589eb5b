import Autodidact
import Testing

@testable import TaskLibrary

/// The task of one row whose answer is this JSON text.
private func task(answer: String, _ verifier: any RowVerifier) throws -> JSONLTask {
    try JSONLTask(Array(#"{"prompt": "p", "answer": \#(answer)}"#.utf8), file: "rows.jsonl", verifier: verifier)
}

@Suite("Verifier label")
struct LabelVerifierTests {
    static let cases: [(answer: String, response: String, isRight: Bool)] = [
        (#""Card  Arrival""#, " card arrival\n", true), (#""card""#, "card arrival", false), (#""card arrival""#, "card", false),
        (#""café""#, "CAFE\u{301}", true), ("1", "1.0", true), (#""1.0""#, "1", true), (#""1.10""#, "1.1", false), ("true", "True", true),
        (#""C""#, "C++", false), (#""C++""#, "C", false), (#""paid?""#, "paid", false), (#""paid?""#, "paid?", true),
        (#""spam""#, "\"Spam\".", true), (#""spam""#, "“spam.”", true), (#""spam""#, "spam..", false), (#""etc.""#, "etc", false),
        (#""spam""#, "<think>ham</think>spam", true), (#""spam""#, "<think>spam", false), (#""spam""#, "", false),
    ]

    @Test("compares the whole response with the label by value", arguments: cases.indices)
    func verdict(index: Int) throws {
        let (answer, response, isRight) = Self.cases[index]
        let problem = try task(answer: answer, LabelVerifier()).problems[0].problem
        #expect((LabelVerifier().verdict(on: response, for: problem) == .correct) == isRight)
    }

    @Test("gives the label as written as the solution, and its key as the answer")
    func solution() throws {
        let task = try task(answer: #""Card Arrival""#, LabelVerifier()), problem = task.problems[0].problem
        #expect(task.solution(to: problem) == "Card Arrival" && task.answer(in: "CARD  arrival", to: problem.question) == "card arrival")
    }

    @Test("refuses a row without one label", arguments: ["null", #"" ""#, #"["a"]"#, "{}"])
    func refused(answer: String) { #expect(throws: TaskFileError.self) { try task(answer: answer, LabelVerifier()) } }
}

@Suite("Verifier json")
struct JSONValueVerifierTests {
    static let cases: [(answer: String, response: String, isRight: Bool)] = [
        (#"{"a": 2, "b": [1]}"#, #"{ "b":[1.0], "a":2e0 }"#, true), (#"{"a": 2}"#, #"{"a": "2"}"#, false),
        (#"{"a": 0.1}"#, #"{"a": 0.10000000000000001}"#, false), (#"{"a": "x"}"#, #"{"a": "X"}"#, false), ("[1, 2]", "[2, 1]", false),
        (#"{"a": 1, "b": null}"#, #"{"a": 1, "c": null}"#, true), ("[null]", "[]", false), ("{}", "{}", true), ("[]", "{}", false),
        (#""{'a': True, 'b': None}""#, #"{"a": true}"#, true), (#"" [1] ""#, "```json\n[1]\n```", true), ("[1]", "It is [1].", true),
        ("[1]", "[1] or [2]", false), ("[1]", #""[1]""#, false), ("[1]", "[1", false), ("[1]", "<think>[1]", false),
    ]

    @Test("compares the response with the answer by value", arguments: cases.indices)
    func verdict(index: Int) throws {
        let (answer, response, isRight) = Self.cases[index]
        let problem = try task(answer: answer, JSONValueVerifier()).problems[0].problem
        #expect((JSONValueVerifier().verdict(on: response, for: problem) == .correct) == isRight)
    }

    @Test("gives the value on one line as the solution, whose answer is the reference")
    func solution() throws {
        let task = try task(answer: #"{"b": [2.50, 3], "a": "Zo\u00eb\n", "c": null}"#, JSONValueVerifier())
        let problem = task.problems[0].problem, solution = try #require(task.solution(to: problem))
        #expect(solution == #"{"a": "Zoë\n", "b": [2.5, 3]}"# && task.answer(in: solution, to: problem.question) == problem.reference)
    }

    @Test("refuses an answer that is no object or list", arguments: ["null", "3", #""text""#, #""{a}""#])
    func refused(answer: String) { #expect(throws: TaskFileError.self) { try task(answer: answer, JSONValueVerifier()) } }
}
