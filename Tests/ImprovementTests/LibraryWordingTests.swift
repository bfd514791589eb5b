import Autodidact
import Composition
import Foundation
import RunStore
import TaskLibrary
import Testing

@testable import Improvement

@Suite("The words of a program for the messages of improve")
struct LibraryWordingTests {
    private let scratch: Scratch
    private let tickets = Self.rows { #"{"text": "\#($0 % 2 == 0 ? "late parcel" : "paid twice") \#($0)", "label": "x\#($0 % 2)"}"# }

    init() throws { scratch = try Scratch() }

    @Test(
        "a message gets the words of a program, and keeps quoted text",
        arguments: [
            ("/t/r.jsonl:17: no answer; name it with --answer-field", "rows[16]: no answer; name it with `fields.answer`"),
            ("give it at least --time 4m, or add --by predictor", "give it at least `seconds: 240`, or add `by` predictor"),
            (
                "the model's label '--time' of /t/r.jsonl needs --maximum-tokens",
                "the model's label '--time' of `rows` needs `maximumTokens`"
            ),
            ("finish it with 'autodidact improve --resume 1'", "finish it with 'autodidact improve --resume 1'"),
        ])
    func wording(message: String, expected: String) {
        #expect(LibraryWording(language: .swift, files: ["/t/r.jsonl": "rows"]).message(message).text == expected)
    }

    @Test(
        "a message for Python names its arguments, and writes advice as code",
        arguments: [
            ("/t/r.jsonl:17: no answer; name it with --answer-field", "rows[16]: no answer; name it with `answer`"),
            ("/t/s.jsonl:1 repeats r.jsonl:3", "test[0] repeats rows[2]"),
            ("r.jsonl lacks rows of data/s.jsonl:4 and of your.jsonl", "rows lacks rows of data/s.jsonl:4 and of your.jsonl"),
            ("give it at least --time 4m, or add --by predictor.", #"give it at least `time="4m"`, or add `by="predictor"`."#),
            ("such as: --prompt-field a,b --answer-field 'Star rating'", #"such as: `prompt=["a", "b"]` `answer="Star rating"`"#),
            (#"add: --prompt-field in/out,rate% --answer-field 'it'\''s'"#, #"add: `prompt=["in/out", "rate%"]` `answer="it's"`"#),
            (
                "the answer could be in column 'a b' (ls --time, 'tis); name it, such as: --answer-field 'a b'",
                #"the answer could be in column 'a b' (ls --time, 'tis); name it, such as: `answer="a b"`"#
            ),
            ("--kind would have no effect; add --unsafe-exec to run it", "`kind` would have no effect; add `unsafe_exec` to run it"),
            ("the label '--time' needs --teacher or --from", "the label '--time' needs --teacher (only on the command line) or `start`"),
            ("--by predictor needs labels; --kind names them", #"`by="predictor"` needs labels; `kind` names them"#),
            ("use --set adapter.rank=16, or not", #"use `settings={"adapter.rank": "16"}`, or not"#),
            ("/t/r.jsonl differs 2 times (/t/r.jsonl:9 and 1)", "rows differs 2 times (rows[8] and rows[0])"),
            ("/t/s.jsonl:9: the prompt is that of line 2, with", "test[8]: the prompt is that of test[1], with"),
            ("own.jsonl:9: the prompt is that of line 2, with", "own.jsonl:9: the prompt is that of line 2, with"),
            ("note: /t/r.jsonl: in 3 rows (first line 2) x", "note: `rows`: in 3 rows (first rows[1]) x"),
            ("whose answer is not found in the text (line 5)", "whose answer is not found in the text (rows[4])"),
            ("/t/r.jsonl:1: ValueError: no (line 4, in reward)", "rows[0]: ValueError: no (line 4, in reward)"),
            ("/t/r.jsonl:1: x; 'autodidact check /t/r.jsonl' tries all of them", "rows[0]: x; correct the solutions or their tests"),
            ("a.csv:1: x; 'autodidact check a.csv' tries all of them", "a.csv:1: x; 'autodidact check a.csv' tries all of them"),
            (
                "r.jsonl:1: no verdict; fix the verifier until 'autodidact check' passes",
                "rows[0]: no verdict; fix the verifier so that it calls a blank response wrong"
            ),
        ])
    func pythonWording(message: String, expected: String) {
        #expect(LibraryWording(language: .python, files: ["/t/r.jsonl": "rows", "/t/s.jsonl": "test"]).message(message).text == expected)
    }

    @Test("Python's errors about a frame give no advice about files, commas or commands")
    func adviceForFrames() async throws {
        let unclear = Self.rows { #"{"a": "w \#($0) foo bar", "b": "z \#($0) baz qux", "c": "x\#($0 % 2)", "d": "y\#($0 / 2 % 2)"}"# }
        let marked = Self.rows { #"{"prompt": "q \#($0)", "completion": "r \#($0)", "label": \#($0 % 2 == 0)}"# }
        let strangers = Self.rows { #"{"messages": [{"role": "alien", "content": "\#($0)"}]}"# }
        let found: [(error: ModelError, part: String, argument: String)] = [
            (try await error([]), "each must have a prompt", "rows"),
            (try await error(unclear), #"the likeliest first; name it, such as: `answer="c"`"#, "answer"),
            (try await error(marked), "write pairs with 'chosen' and 'rejected'", "rows"),
            (try await error(strangers), "rows[0]: field 'messages'", "rows"),
            (try await error(tickets, test: Self.rows { #"{"q": "\#($0)", "label": "x0"}"# }), "these rows the same columns", "test"),
            (try await error(tickets, test: Array(tickets.prefix(2))), "or leave `test` out", "test"),
            (try await error(tickets) { $0.verifier = "number" }, "(and 119 other rows with a fault)", "rows"),
            (try await error(tickets) { $0.verifier = "zork" }, "there is no verifier 'zork'; there are", "verifier"),
            (try await error(tickets) { $0.from = "nowhere" }, "nor an export; `model` names", "start"),
            (try await error(tickets) { $0.model = "nowhere" }, "there is no model 'nowhere'", "model"),
        ]
        for (error, part, argument) in found {
            #expect(error.description.contains(part))
            #expect(error.property == argument, "\(error)")
            #expect(!error.description.contains(/\bfiles?\b|\blines?\b|comma|JSON|autodidact [a-z]|\ --/), "\(error)")
        }
    }

    @Test("a command that converts a file is not advised for rows in memory", arguments: [0, 1, 2])
    func conversion(others: Int) {
        let fault = TaskFileFault.unclearPlaces(field: "answer", value: "1", layout: .lines)
        let error = TaskFileError(file: "/t/r.jsonl", line: 1, fault: fault, others: others)
        let text = LibraryWording(language: .python, files: ["/t/r.jsonl": "rows"]).error(error).description
        #expect(text.hasSuffix("write letters" + ["", " (and 1 other row with a fault)", " (and 2 other rows with a fault)"][others]))
        #expect(LibraryWording(language: .python, files: [:]).error(error).description.contains("convert the file"))
    }

    private static func rows(_ row: (Int) -> String) -> [String] { (0..<120).map(row) }

    /// The error of an improvement on rows that Python has written to temporary files.
    private func error(_ rows: [String], test: [String]? = nil, _ change: (inout ImprovementRequest) -> Void = { _ in }) async throws
        -> ModelError
    {
        var request = ImprovementRequest(file: try scratch.write("rows.jsonl", rows), seconds: 600)
        request.test = try test.map { try scratch.write("test.jsonl", $0) }
        change(&request)
        let wording = LibraryWording(language: .python, files: [request.file: "rows", scratch.path("test.jsonl"): "test"])
        let input = ImprovedModel.Training.Input(wording: wording)
        let training = ImprovedModel.Training(request, on: input, environment: NoteLog().environment()) { [scratch] in try scratch.store() }
        return try #require(await #expect(throws: ModelError.self) { try await training.model })
    }
}
