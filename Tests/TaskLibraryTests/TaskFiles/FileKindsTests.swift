import Autodidact
import Foundation
import Testing
import Texts

@testable import Answers
@testable import TaskLibrary

/// Kinds of rows and responses that whole published files have, each by its smallest case.
@Suite("Files and responses as they are published")
struct FileKindsTests {
    private func task(_ text: String, verifier: (any RowVerifier)? = nil) throws(TaskFileError) -> JSONLTask {
        try JSONLTask(Array(text.utf8), file: "f", verifier: verifier)
    }

    /// What the verifier says of a response to the first problem of a file.
    private func verdict(_ response: String, _ rows: String, _ verifier: (any RowVerifier)? = nil) async throws -> Verdict {
        let task = try task(rows, verifier: verifier)
        return await task.verifier.verdict(on: response, for: try #require(task.problems.first?.problem))
    }

    @Test(
        "what looks like a label within the text of a choice is none",
        arguments: [
            #"["sin(x - 1)", "sin(x - 2)"], "answer": 0"#, #"["1500 A.", "6000 A.", "2121 A.", "4242 A."], "answer": "A""#,
            #"["see (1)", "see (2)", "see (3)"], "answer": "A""#,
        ])
    func labels(choices: String) async throws {
        let row = #"{"question": "Which?", "choices": \#(choices)}"#
        for response in ["A", "The answer is A.", "(A)"] { #expect(try await verdict(response, row) == .correct, "\(response)") }
        #expect(try await verdict("B", row) != .correct)
    }

    @Test(
        "a choice that is a question can be answered with its text",
        arguments: ["The correct answer is (C) How much soil?", "**C. How much soil?**", #"\boxed{(C) How much soil?}"#, "How much soil?"])
    func questions(response: String) async throws {
        let row = #"{"question": "What?", "choices": ["How much water?", "How much light?", "How much soil?", "Which seed?"], "answer": 2}"#
        #expect(try await verdict(response, row).reward == 1)
        #expect(try await verdict("Is it A or B?", row) != .correct)
    }

    @Test(
        "an answer in words is found where it is announced",
        arguments: [
            ("We count. So the answer is No.", true), ("No", true), ("**Answer:** No", true), (#"So \boxed{No}."#, true),
            ("So the answer is Yes.", false), ("I say No, since it turns.", false), ("", false),
        ])
    func stated(response: String, isRight: Bool) async throws {
        let verdict = try await verdict(response, #"{"input": "Do you return?", "target": "No"}"#)
        #expect((verdict == .correct) == isRight)
    }

    @Test("a heading of Markdown is no mark of an answer", arguments: [AnswerRule.number, .math])
    func headings(rule: AnswerRule) async throws {
        let row = #"{"prompt": "10 + 2", "answer": "12"}"#
        for response in [
            "#### 1. Compute\n10\n\n#### 2. Add\n10 + 2 = 12\n\nThe answer is 12.", "#### Answer: 12", "It is so.\n#### 12",
            "#### 12\n\nShall I explain it?",
        ] { #expect(try await verdict(response, row, AnswerVerifier(rule)) == .correct, "\(response)") }
        #expect(try await verdict("12\n#### 13", row, AnswerVerifier(rule)) != .correct)
    }

    @Test("a table without names is advised those that fit it", arguments: [",", "\t"])
    func names(separator: String) {
        func likely(_ cells: String...) -> [String] {
            guard
                case .noHeader(let names, _)? =
                    (#expect(throws: TaskFileError.self) {
                        try RowFile(Array((cells.joined(separator: separator) + "\n").utf8), named: "f")
                    })?.fault
            else { return [] }
            return names
        }
        #expect(likely("What is the degree of 2?", "0", "4", "2", "6", "B\nWhich?") == ["question", "A", "B", "C", "D", "answer"])
        #expect(likely("What is 2 + 2?", "4", "x") == ["prompt", "answer", "column3"])
        #expect(likely("Capital of Peru", "Lima") == ["prompt", "answer"])
    }

    @Test(
        "columns of a quiz are its choices",
        arguments: [
            ("question,option_a,option_b,option_c,answer\nWhich?,w,x,y,B", "B"),
            ("question,Option 1,Option 2,Option 3,answer\nWhich?,w,x,y,2", "B"),
            ("question,choice1,choice2,answer\nWhich?,w,x,x", "B"), ("question,A),B),answer\nWhich?,w,x,B", "B"),
            ("question,Answer 1,Answer 2,Correct\nWhich?,w,x,B", "B"), ("question,choices,answer\nWhich?,\"A) w\nB) x\",B", "B"),
        ])
    func columns(table: String, letter: String) throws {
        let problem = try #require(try task(table, verifier: AnswerVerifier(.choice)).problems.first?.problem)
        #expect(problem.reference == letter && problem.prompt.hasPrefix("Which?\nA. w\nB. x\n"), "\(problem)")
    }

    @Test("a quiz without names of columns is read where every record is one, as MMLU's are")
    func quiz() throws {
        let rows = "What is the degree of 2?,0,4,2,6,B\n\"Statement 1, or 2?\",\"True, True\",\"False, False\",Both,None,D\n"
        let problems = try task(rows).problems
        #expect(problems.map(\.line) == [1, 2] && problems.map(\.problem.reference) == ["B", "D"])
        #expect(problems[0].problem.prompt.hasPrefix("What is the degree of 2?\nA. 0\nB. 4\n"))
        #expect(throws: TaskFileError.self) { try task(rows + "And this?,1,2\n") }
    }

    @Test("a question may hold its text and its choices, as ARC's authors publish them")
    func stems() throws {
        let row = #"""
            {"id": "M1", "question": {"stem": "Which shines?", "choices": [{"text": "sun", "label": "1"}, {"text": "pea", "label": "2"}]},
            "answerKey": "2"}
            """#.replacing("\n", with: " ")
        let problem = try #require(try task(row + "\n" + row.replacing("shines", with: "rolls")).problems.first?.problem)
        #expect(problem.reference == "B" && problem.prompt.hasPrefix("Which shines?\nA. sun\nB. pea\n"), "\(problem)")
    }

    @Test("rows may lie under several names, one within the other")
    func nested() throws {
        let rows = #"[{"prompt": "1+1", "answer": "2"}, {"prompt": "1+2", "answer": "3"}]"#
        for text in [#"{"data": {"train": \#(rows)}}"#, #"{"version": "1.1", "data": {"name": "sums", "rows": \#(rows)}}"#] {
            #expect(try task(text, verifier: AnswerVerifier(.number)).problems.count == 2, "\(text)")
        }
        let several = #expect(throws: TaskFileError.self) { try task(#"{"data": {"a": \#(rows), "b": \#(rows)}}"#) }
        #expect(several?.fault == .severalLists(names: ["data.a", "data.b"]))
    }

    @Test("quotes around a cell may enclose others that are not doubled")
    func quotes() throws {
        let table = "prompt,answer\n\"say \"hi\" 1+1=?\",2\n\"Yes\" or \"no\",3\n"
        #expect(
            try task(table, verifier: AnswerVerifier(.number)).problems.map(\.problem.prompt) == ["say \"hi\" 1+1=?", "\"Yes\" or \"no\""])
    }

    @Test("Japanese in two bytes a character, none of ASCII, is told from Chinese, and what to do with it")
    func japanese() {
        // 'りんごが二十個あります。' in EUC-JP.
        let text: [UInt8] = [
            0xA4, 0xEA, 0xA4, 0xF3, 0xA4, 0xB4, 0xA4, 0xAC, 0xC6, 0xF3, 0xBD, 0xBD, 0xB8, 0xC4, 0xA4, 0xA2, 0xA4, 0xEA, 0xA4, 0xDE, 0xA4,
            0xB9, 0xA1, 0xA3,
        ]
        #expect(throws: TaskFileError(file: "f", fault: .encoding(name: "EUC-JP"))) {
            try RowFile(Array("prompt,answer\n".utf8) + text + Array(",1\n".utf8), named: "f")
        }
    }

    @Test("UTF-32 is read, with a mark and without", arguments: [true, false], [true, false])
    func utf32(isLittle: Bool, hasMark: Bool) throws {
        let text = (hasMark ? "\u{FEFF}" : "") + "prompt,answer\nWie viel ist 1+1, Jürgen?,2\n".replacing(", J", with: " J")
        let bytes = text.unicodeScalars.flatMap { scalar in
            let bytes = (0..<4).map { UInt8(truncatingIfNeeded: scalar.value >> (8 * $0)) }
            return isLittle ? bytes : bytes.reversed()
        }
        #expect(try JSONLTask(bytes, file: "f", verifier: AnswerVerifier(.number)).problems[0].problem.prompt == "Wie viel ist 1+1 Jürgen?")
    }

    @Test("lines of code may end as Windows ends them")
    func lineEnds() {
        let (_, blocks) = FencedBlock.all(in: "```python\r\ndef f():\r\n    pass\r\n```\r\n")
        #expect(blocks == [FencedBlock(language: "python", text: "def f():\n    pass")])
    }

    @Test("which code page a file was taken for is told with words of it")
    func codes() throws {
        func guess(_ word: [UInt8]) throws -> String? {
            let bytes = Array("prompt,answer\n1 ".utf8) + word + Array(",1\n".utf8)
            return try JSONLTask(bytes, file: "f", verifier: AnswerVerifier(.number)).encodingGuess.map { "\($0)" }
        }
        // 'Ayşe elması' in Turkish.
        let turkish = Array("Ay".utf8) + [0xFE] + Array("e elmas".utf8) + [0xFD]
        #expect(try guess(turkish) == "Windows-1254, as in 'prompt,answer 1 Ayşe elması,1'; if that is wrong, save it as UTF-8")
        #expect(try guess([0xFC, 0x62, 0x65, 0x72])?.hasPrefix("Windows-1252, as in 'prompt,answer 1 über,1'") == true)
        #expect(try guess(Array("über".utf8)) == nil)
    }

    @Test("few rows that contradict each other are left out with their twins, more are faults")
    func omissions() throws {
        let rows = (0..<120).map { #"{"prompt": "p\#($0)", "answer": "\#($0)"}"# }
        func text(_ more: Int) -> String { (rows + (0..<more).map { #"{"prompt": "p\#($0)", "answer": "x"}"# }).joined(separator: "\n") }
        let task = try task(text(2), verifier: AnswerVerifier(.exact))
        #expect(task.omissions.map(\.line) == [121, 122] && task.problems.count == 118 && task.places.count == 118)
        #expect(!task.problems.contains { ["p0", "p1"].contains($0.problem.prompt) })
        #expect(throws: TaskFileError.self) { try self.task(text(3), verifier: AnswerVerifier(.exact)) }
    }

    @Test("tests that need a module or a type of the solution")
    func tests() throws {
        let module = try ProgramRow([
            "test_list": .array([.string("assert size((1, 2)) == sys.getsizeof((1, 2))")]),
            "code": .string("import sys\r\ndef size(t):\r\n  return sys.getsizeof(t)"),
        ])
        #expect(module.tests.setup == "import sys")
        let type: [String: JSONNode] = [
            "test_list": .array([.string("assert longest([Pair(5, 24)], 1) == 1")]),
            "code": .string("class Pair(object):\n  pass\ndef longest(a, n):\n  return n"),
        ]
        #expect(throws: TaskFileFault.testsNeedTypes(names: ["Pair"])) { try ProgramRow(type) }
    }
}
