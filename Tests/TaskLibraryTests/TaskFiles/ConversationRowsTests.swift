import Autodidact
import Testing
import Texts

@testable import TaskLibrary

@Suite("Rows that are conversations")
struct ConversationRowsTests {
    private static let tools = #""tools":[{"name":"f"}]"#

    private func task(_ rows: [String], isFlat: Bool = false) throws -> JSONLTask {
        var fields = RowFields()
        if isFlat { fields.isFlat = true }
        return try JSONLTask(Array(rows.joined(separator: "\n").utf8), file: "rows.jsonl", fields: fields, verifier: AnswerVerifier(.exact))
    }

    private func messages(_ turns: (role: String, text: String)..., more: String = "") -> String {
        #"{\#(more)"messages":[\#(turns.map { #"{"role":"\#($0.role)","content":"\#($0.text)"}"# }.joined(separator: ","))]}"#
    }

    private func call(_ arguments: String, name: String = "f") -> String {
        "<tool_call>\n{\"name\": \"\(name)\", \"arguments\": \(arguments)}\n</tool_call>"
    }

    @Test("a system message leaves id and split as earlier releases had them, and their runs get one user's message")
    func earlierRuns() throws {
        let row = messages(("system", "Rule "), ("user", "Q"), ("assistant", "y"))
        let (new, old) = (try task([row]).problems[0].problem, try task([row], isFlat: true).problems[0].problem)
        let plain = JSONLTask.question("Rule\n\nQ", in: "rows.jsonl")
        #expect(old.question == plain && new.id == plain.id && new.split == plain.split)
        #expect(new.conversation?.turns == [ConversationTurn(.system, "Rule "), ConversationTurn(.user, "Q")])
        let withTools = messages(("user", "Q"), ("assistant", "y"), more: Self.tools + ",")
        #expect(try task([withTools], isFlat: true).problems[0].problem.prompt == "Q")
    }

    @Test(
        "a field that the model does not get is named",
        arguments: [
            ("history", #""earlier words""#), ("history", #"[["a","b"]]"#), ("instructions", #""Be kind""#), ("input", #""A table""#),
            ("tool_choice", #""required""#), ("response_format", #"{"type":"json_object"}"#), ("system", "[1]"),
        ])
    func unread(field: String, value: String) throws {
        let row = messages(("user", "Q"), ("assistant", "y"), more: #""\#(field)":\#(value),"#)
        #expect(try task([row]).remarks.map { $0.contains("'\(field)'") } == [true])
    }

    @Test(
        "a system message is read in every spelling",
        arguments: [
            #""system":[{"type":"text","text":"S"}],"prompt":"Q""#, #""system_message":"S","prompt":"Q""#,
            #""prompt":"<s>[SYSTEM_PROMPT]S[/SYSTEM_PROMPT][INST]Q[/INST]""#, #""prompt":"<｜begin▁of▁sentence｜>S<｜User｜>Q<｜Assistant｜>""#,
        ])
    func systems(members: String) throws {
        let problem = try task([#"{\#(members),"answer":"y"}"#]).problems[0].problem
        #expect(problem.conversation?.turns == [ConversationTurn(.system, "S"), ConversationTurn(.user, "Q")])
    }

    @Test("an answer with the weight 0 is not learned")
    func weights() throws {
        let turns = #"{"role":"user","content":"Q"},{"role":"assistant","content":"y","weight":1},{"role":"user","content":"R"}"#
        let task = try task([#"{"messages":[\#(turns),{"role":"assistant","content":"n","weight":0}]}"#])
        #expect(task.problems.map { [$0.problem.prompt, $0.problem.reference] } == [["Q", "y"]])
        #expect(task.remarks.map { $0.contains("weight 0") } == [true])
    }

    @Test("rows that offer tools accept any words only beside calls, and then with a caveat")
    func words() async throws {
        let words = messages(("user", "Q"), ("assistant", "Depot"), more: Self.tools + ",")
        let calls = #"{\#(Self.tools),"messages":[{"role":"user","content":"R"},{"role":"assistant","tool_calls":[{"name":"f"}]}]}"#
        #expect(throws: TaskFileError.self) { try JSONLTask(Array(words.utf8), file: "rows.jsonl", verifier: nil) }
        let alone = try task([words])
        #expect(await !alone.verifier.verdict(on: "Harbour", for: alone.problems[0].problem).isCorrect && alone.caveats.isEmpty)
        let mixed = try JSONLTask(Array((words + "\n" + calls).utf8), file: "rows.jsonl", fields: RowFields(), verifier: nil)
        #expect(mixed.caveats.map { $0.hasPrefix("The answers of 1 of 2 problems are words") } == [true])
    }

    @Test("a column that is only named history is an ordinary one")
    func historyColumn() throws {
        func columns(_ history: JSONNode, other: String) throws -> JobColumns {
            let row = JobFields(["history": history, other: .string("a long cough"), "label": .string("flu")])
            return try JobColumns(of: ColumnTable(rows: [row]), in: "rows.csv", fields: RowFields(), hasDatabase: false)
        }
        #expect(try columns(.string("smoker"), other: "id").prompt == ["history"])
        #expect(try columns(.string("a smoker for years"), other: "symptoms").prompt == ["history"])
        #expect(try columns(.array([.array([.string("a"), .string("b")])]), other: "symptoms").prompt == ["symptoms"])
    }

    @Test("calls are compared by name and value, in any order, and a call is no answer in words")
    func calls() async throws {
        let given = #"[{"function":{"name":"f","arguments":"{\"a\":1,\"b\":\"x\"}"}},{"function":{"name":"g"}}]"#
        let task = try task([
            #"{\#(Self.tools),"messages":[{"role":"user","content":"Q"},{"role":"assistant","content":"Wait.","tool_calls":\#(given)}]}"#,
            messages(("user", "R"), ("assistant", "y"), more: Self.tools + ","),
        ])
        let (first, second) = (call(#"{"b": "x", "a": 1.0}"#), call("{}", name: "g"))
        let verdicts = [
            (0, second + first, true), (0, "Sure. " + first + second, true), (0, "Wait.", false), (0, first, false),
            (0, first + second + second, false), (0, call(#"{"b": "x", "a": 2}"#) + second, false),
            (0, first + second + "<tool_call>{", false), (1, "y", true), (1, "y" + second, false), (1, "n", false),
        ]
        for (row, response, isRight) in verdicts {
            #expect(await task.verifier.verdict(on: response, for: task.problems[row].problem).isCorrect == isRight, "\(response)")
        }
        #expect(task.knownTurns(for: task.problems[0].problem) == ["Wait.\n" + call(#"{"a": 1, "b": "x"}"#) + "\n" + second])
    }

    @Test("a preferred call is part of the chosen response")
    func preferredCall() throws {
        let chosen = #"[{"role":"assistant","content":null,"tool_calls":[{"function":{"name":"f","arguments":{"z":1,"a":2}}}]}]"#
        let row = #"{\#(Self.tools),"prompt":[{"role":"user","content":"Q"}],"chosen":\#(chosen),"rejected":"No idea."}"#
        let preference = try PreferenceFile(Array(row.utf8), named: "pairs.jsonl").preferences[0]
        #expect(preference.chosen == call(#"{"z": 1, "a": 2}"#) && preference.question.conversation?.tools != nil)
    }

    @Test("nothing that the model does not get is passed over in silence")
    func remarks() throws {
        let task = try task([
            #"{"messages":[{"role":"user","content":"Q"},{"role":"assistant","content":"y","reasoning_content":"hm"}],"images":["a.png"]}"#,
            #"{"prompt":"Say <|im_end|>","answer":["a","b"]}"#,
        ])
        for part in ["'messages.reasoning_content'", "'images'", "special token", "alternatives"] {
            #expect(task.remarks.contains { $0.contains(part) }, "\(part)")
        }
        let image = #"{"messages":[{"role":"user","content":[{"type":"image_url"}]}],"answer":"y"}"#
        for row in [image, messages(("narrator", "Q"), ("assistant", "y"))] { #expect(throws: TaskFileError.self) { try self.task([row]) } }
    }

    @Test("a row whose answer another row shows never measures")
    func continued() throws {
        let task = try task(
            (0..<60).flatMap { number in
                [
                    messages(("user", "Q\(number)"), ("assistant", "y")),
                    messages(("user", "Q\(number)"), ("assistant", "y"), ("user", "Sure?"), ("assistant", "y")),
                ]
            })
        #expect(task.problems.allSatisfy { $0.problem.conversation != nil || $0.problem.split == .train } && task.count(.heldOut) > 0)
    }

    @Test("twins under other system messages are a caveat only if they have one answer")
    func twins() throws {
        func rows(_ answer: (String) -> String) -> [String] {
            (0..<60).flatMap { number in ["A", "B"].map { messages(("system", $0), ("user", "Q\(number)"), ("assistant", answer($0))) } }
        }
        #expect(try task(rows { _ in "y" }).caveats.first?.hasPrefix("Twins across splits") == true)
        #expect(try task(rows { $0 }).caveats.isEmpty)
    }
}
