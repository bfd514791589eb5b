import Autodidact
import TaskLibrary
import Testing

@Suite("Programs that were written with earlier names")
struct EarlierNamesTests {
    @Test("find them as they were")
    func names() throws {
        let program: any Program = EarlierProgram()
        try program.run()
    }
}

/// Through it a deprecated function is called without a warning.
private protocol Program {
    func run() throws
}

private struct EarlierProgram: Program {
    @available(*, deprecated)
    func run() throws {
        let texts: [(text: String, verifier: OwnVerifier?)] = [
            ("exact", .rule(.exact)), ("answer", .rule(.stated)), ("python-tests", .pythonTests), ("sql", .sql),
            ("json-schema", .jsonSchema), ("regex", .regex(pattern: nil)), (#"regex:\d+/\d+"#, .regex(pattern: #"\d+/\d+"#)),
            ("./check.py", .command(path: "./check.py")), ("judge:seedling", .judge(model: "seedling")), ("judge:", nil), ("Exact", nil),
        ]
        for (text, verifier) in texts {
            #expect(OwnVerifier(text) == verifier)
            #expect(verifier.map { $0.description == text } ?? true)
        }
        #expect(OwnVerifier.names.contains("number") && OwnVerifier.pythonTests.nameOfSolution == "solution")
        #expect(OwnVerifier.regex(pattern: "a").insteadOfAnswers != nil && OwnVerifier.regex(pattern: nil).insteadOfAnswers == nil)

        let row = Array(#"{"prompt": "2+2=", "answer": 4}"#.utf8)
        let task = try JSONLTask(row, file: "my.jsonl", judge: OwnJudge(.number))
        #expect(task.judge.name == .rule(.number) && task.problems.map(\.problem.reference) == ["4"])
        #expect(try JSONLTask.examine(row, file: "my.jsonl", judge: OwnJudge(pattern: "4")).task.judge.name == .regex(pattern: "4"))
        let judge = OwnJudge(asking: "m", by: TaskRubric(path: "/r", text: "Short."), AnswerVerifier(.exact))
        #expect(judge.name == .judge(model: "m") && judge.rubric?.text == "Short." && judge.verifier is AnswerVerifier)
        #expect(throws: OwnTaskError(file: "f", fault: .noRows)) { try JSONLTask([], file: "f", judge: OwnJudge(.exact)) }
        #expect(OwnTaskFault.unread(field: "choices", verifier: .sql) == .unread(field: "choices", verifier: "sql"))
        let faults: [OwnTaskFault] = [
            .parquet, .wholeJSON(.array), .wholeJSON(.brokenObjects), .unread(field: "a", verifier: .sql),
            .unread(field: "a", verifier: .rule(.number)), .unread(field: "a", verifier: "regex"),
            .unread(field: "a", verifier: .jsonSchema),
        ]
        #expect(faults.map(branch) == [1, 2, 3, 4, 5, 6, nil])
    }

    /// The number of the pattern that a fault matches.
    @available(*, deprecated)
    private func branch(of fault: OwnTaskFault) -> Int? {
        switch fault {
        case .parquet: return 1
        case .wholeJSON(.array): return 2
        case .wholeJSON: return 3
        case .unread(_, .sql): return 4
        case .unread(field: "a", verifier: .rule(.number)): return 5
        case .unread(_, "regex"): return 6
        default: return nil
        }
    }

    @Test("names of the modules that TaskLibrary exports can be qualified by it")
    func qualified() throws {
        let file = try TaskLibrary.RowFile(Array("prompt,answer\na,b\n".utf8), named: "rows.csv")
        #expect(file.unit == TaskLibrary.RowUnit.line && TaskLibrary.AnswerRule(rawValue: "answer") == .stated)
    }
}
