import Autodidact
import Testing

@testable import TaskLibrary

@Suite("Verifiers of texts, sets, scores, entities, passages and calculations")
struct ReferenceVerifierTests {
    /// Expects the rewards of responses to a row with this JSON as its answer, and that the row's own solution is right.
    private func expect(_ verifier: any RowVerifier, _ answer: String, _ rewards: [String: Double]) async throws {
        let task = try JSONLTask(Array(#"{"prompt": "Say it.", "answer": \#(answer)}"#.utf8), file: "rows.jsonl", verifier: verifier)
        let problem = task.problems[0].problem
        var all = rewards
        let solution = try #require(task.solution(to: problem))
        all[solution] = 1
        all["<think>" + solution] = 0
        for (response, reward) in all {
            let verdict = await task.verifier.verdict(on: response, for: problem)
            let given = try #require(verdict.reward)
            let isRight = reward == 1
            #expect(abs(given - reward) < 0.001, "\(response)")
            #expect(verdict.isCorrect == isRight, "\(response)")
        }
    }

    @Test("a text may equal any reference, and other texts earn less")
    func texts() async throws {
        try await expect(TextVerifier(), #"["ab", "c d"]"#, ["c\n d": 1, "cd": 0.99, "ax": 0.25, "": 0])
    }

    @Test("accents, capitals, signs and zeros count in a verbatim answer")
    func verbatim() async throws {
        try await expect(VerbatimVerifier(), #""Bé""#, ["Be\u{301}\n": 1, "Be": 0.25, "bé": 0.25])
        try await expect(VerbatimVerifier(), #""+4""#, ["4": 0.556])
        try await expect(VerbatimVerifier(), #""2.50""#, ["2.5": 0.689])
    }

    @Test("the order and notation of labels do not count", arguments: [#"["b", "a"]"#, #""b; a""#, #"{"a": 1, "b": 1, "c": 0}"#])
    func sets(answer: String) async throws {
        try await expect(LabelSetVerifier(), answer, ["A, b": 1, #"["a", "b"]"#: 1, "a|c": 0.5, "[]": 0])
    }

    @Test("a closer score earns more")
    func scores() async throws { try await expect(ScoreVerifier(), "2.5", ["2.50": 1, "3.5": 0.5, "5.5": 0.25, "high": 0]) }

    @Test("an entity needs its type and its whole extent")
    func entities() async throws {
        try await expect(EntityVerifier(), #"[[0, 3, "a"], [4, 6, "b"]]"#, [#"[[4,6,"b"],[0,3,"a"]]"#: 1, #"[[0,3,"a"],[4,6,"a"]]"#: 0.5])
        try await expect(EntityVerifier(), #"["B-a", "I-a", "B-a"]"#, ["B-a L-a U-a": 1, "B-a O B-a": 0.5, "B-a I-a B-a O": 0.5])
        try await expect(EntityVerifier(), "[]", ["O": 0, "[": 0])
    }

    @Test("an answer to an unanswerable question is wrong")
    func passages() async throws {
        try await expect(PassageVerifier(), #"{"text": []}"#, ["No answer.": 1, "Ida": 0, "no boat": 0])
        try await expect(PassageVerifier(), #"{"text": ["the old mill", "Ida's"]}"#, ["Old mill.": 1, "Idas": 1, "a new mill": 0.5])
    }

    @Test("an expression is computed exactly, and the row's value may be rounded")
    func calculations() async throws {
        let values = ["x = ( 9 - 2 ) * 3": "21", "0.1 + 0.2": "0.3", "1 - 7 / 2 = 4": "-2.5"]
        for (expression, value) in values { #expect(CalculationVerifier.value(of: expression) == value) }
        for text in ["1 / 0", "2 +", "2 * x = 6", ""] { #expect(CalculationVerifier.value(of: text) == nil) }
        let responses: [String?] = ["2 * 3\n", "The answer is 6.", "6 / ( 6 - 6 )", "6 +"].map { CalculationVerifier.response(for: $0) }
        #expect(responses == ["6", "6", nil, nil])
        try await expect(CalculationVerifier(), "0.67", ["2 / 3": 1, "0.671": 0, "3 / 2": 0])
        try await expect(CalculationVerifier(), "6", ["2 * 3": 1, "The answer is 6.": 1, "2 + 3 = 6": 0, "19 / 3": 0])
    }

    @Test("the positions and the length of a multi-hot vector count")
    func vectors() async throws {
        try await expect(LabelSetVerifier(), "[0, 1]", ["[1, 0]": 0, "[1, 1]": 0.667, "[false, true]": 1, "[0, 1, 0]": 0.5])
        try await expect(LabelSetVerifier(), #""0,1,0""#, ["1,0,0": 0, "[0, 1, 0]": 1])
    }

    @Test("unreadable rows among multi-hot vectors are reported with their lines, and the others stay vectors")
    func unreadableAmongVectors() throws {
        let rows = """
            {"prompt": "a", "answer": [0, 1]}
            {"prompt": "b", "answer": [1, 0]}
            {"prompt": "c", "answer": [1, ?]}
            {"answer": [1, 1]}
            {"prompt": "e"}
            """
        let (task, faults) = try JSONLTask.examine(RowFile(Array(rows.utf8), named: "rows.jsonl"), verifier: LabelSetVerifier())
        let lines: [Int] = faults.compactMap(\.line)
        let references: [String] = task.problems.map { $0.problem.reference.replacing(" ", with: "") }
        #expect(lines == [3, 4, 5])
        #expect(references == ["[0,1]", "[1,0]"])
    }

    @Test("an object may have the flags that a column may have")
    func flags() async throws { try await expect(LabelSetVerifier(), #"{"a": "WAHR", "b": "x", "c": "no"}"#, ["a, b": 1]) }

    @Test("an expression may call integer functions")
    func integerFunctions() {
        let values = ["GCD(140,210)=70": "70", "LCM[4, 6, 9] / 2": "18", "mod(ceil(45 / 2), 4)": "3", "1 + floor((2 - 9) / 2)": "-3"]
        for (expression, value) in values { #expect(CalculationVerifier.value(of: expression) == value) }
        for text in ["mod(5, 0)", "gcd(4, 0.5)", "gcd(4, 6", "floor()", "lcm(99999999999, 99999999998)"] {
            #expect(CalculationVerifier.response(for: text) == nil)
        }
    }

    @Test("a task file says that null members are not learned")
    func nullMembers() throws {
        let row = #"{"prompt": "Say it.", "answer": [{"a": 1, "b": null}]}"#
        let task = try JSONLTask(Array(row.utf8), file: "rows.jsonl", verifier: JSONValueVerifier())
        #expect(task.remarks.contains { $0.contains("null members") })
    }
}
