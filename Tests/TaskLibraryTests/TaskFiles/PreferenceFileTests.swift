import Autodidact
import Foundation
import Testing

@testable import TaskLibrary

@Suite("Files of preferences")
struct PreferenceFileTests {
    private static func read(_ lines: String..., name: String = "pairs.jsonl") throws(TaskFileError) -> PreferenceFile {
        try PreferenceFile(Array(lines.joined(separator: "\n").utf8), named: name)
    }

    /// Prompt, chosen and rejected response of each preference.
    private static func said(_ file: PreferenceFile) -> [[String?]] {
        file.preferences.map { [$0.question.prompt, $0.chosen, $0.rejected] }
    }

    private static let question = #"{"role": "user", "content": "What color is the sky?"}"#
    private static let blue = #"{"role": "assistant", "content": "It is blue."}"#
    private static let green = #"{"role": "assistant", "content": "It is green."}"#
    private static let sky = ["What color is the sky?", "It is blue.", "It is green."]

    /// Rows that prefer the same, in all forms.
    static let pairs: [(form: String, text: String)] = [
        ("preference", #"{"prompt": "What color is the sky?", "chosen": "It is blue.", "rejected": "It is green."}"#),
        ("preference, conversational", #"{"prompt": [\#(question)], "chosen": [\#(blue)], "rejected": [\#(green)]}"#),
        ("implicit prompt, conversational", #"{"chosen": [\#(question), \#(blue)], "rejected": [\#(question), \#(green)]}"#),
        (
            "UltraFeedback",
            #"{"prompt": "What color is the sky?", "prompt_id": "f0", "messages": [\#(question), \#(blue)], "score_chosen": 8.5, "#
                + #""chosen": [\#(question), \#(blue)], "rejected": [\#(question), \#(green)], "score_rejected": 2.0}"#
        ),
        (
            "hh-rlhf",
            #"{"chosen": "\n\nHuman: What color is the sky?\n\nAssistant: It is blue.", "#
                + #""rejected": "\n\nHuman: What color is the sky?\n\nAssistant: It is green."}"#
        ),
        (
            "Orca DPO", #"{"system": "", "question": "What color is the sky?", "chosen": "It is blue.", "rejected": "It is green."}"#
        ),
        (
            "Alpaca DPO",
            #"{"instruction": "What color is the sky?", "input": "", "chosen": "It is blue.", "rejected": "It is green."}"#
        ),
        ("a table", "prompt,chosen,rejected\nWhat color is the sky?,It is blue.,It is green.\n"),
        ("a table that pandas wrote", ",Chosen,Rejected,Prompt\n0,It is blue.,It is green.,What color is the sky?\n"),
        ("columns", #"{"prompt": ["What color is the sky?"], "chosen": ["It is blue."], "rejected": ["It is green."]}"#),
        ("a list under a name", #"{"train": [{"chosen": [\#(question), \#(blue)], "rejected": [\#(question), \#(green)]}]}"#),
    ]

    @Test("say the same in each of TRL's forms, and in what carries them", arguments: pairs.indices)
    func forms(index: Int) throws {
        let (form, text) = Self.pairs[index]
        let file = try Self.read(text)
        #expect(Self.said(file) == [Self.sky], "\(form)")
        #expect(file.preferences == (try Self.read(Self.pairs[0].text)).preferences && file.preferences[0].doubt == 0, "\(form)")
        let wide = text.utf16.flatMap { [UInt8(truncatingIfNeeded: $0), UInt8(truncatingIfNeeded: $0 >> 8)] }
        #expect(Self.said(try PreferenceFile([0xFF, 0xFE] + wide, named: "pairs")) == [Self.sky], "\(form) in UTF-16")
    }

    @Test("may be compressed")
    func gzip() throws {
        let packed = try #require(
            Data(
                base64Encoded: "H4sIAAAAAAACA6tWKijKzy0oUbJSUArPSCxRSM7PyS9SyCxWKMlIVSjOrrRX0lFQ"
                    + "Ss7IL07NA6nxLAHJJeWUpuqBJIpSs1KTS1JTEFLpRampeXpKtVwAyKJl1loAAAA="))
        #expect(Self.said(try PreferenceFile(Array(packed), named: "pairs.jsonl.gz")) == [Self.sky])
    }

    @Test("texts that begin with their prompt are cut where a word ends, as TRL does")
    func beginnings() throws {
        let file = try Self.read(
            #"{"chosen": "The sky is blue.", "rejected": "The sky is black."}"#, #"{"chosen": "1+1=\n2", "rejected": "1+1=\n3"}"#)
        #expect(Self.said(file) == [["The sky is", " blue.", " black."], ["1+1=\n", "2", "3"]])
    }

    static let singles: [(row: String, chosen: String?, rejected: String?)] = [
        (#"{"prompt": "What color is the sky?", "completion": "It is blue.", "label": true}"#, "It is blue.", nil),
        (#"{"prompt": [\#(question)], "completion": [\#(green)], "label": false}"#, nil, "It is green."),
        (#"{"prompt": [\#(question)], "completion": [\#(blue)]}"#, "It is blue.", nil),
        ("prompt,completion,label\nWhat color is the sky?,It is green.,False", nil, "It is green."),
        ("Prompt;Completion;Label\nWhat color is the sky?;It is blue.;1", "It is blue.", nil),
    ]

    @Test("a completion is good or bad as its label says, and good without one", arguments: singles.indices)
    func unpaired(index: Int) throws {
        let (row, chosen, rejected) = Self.singles[index]
        #expect(Self.said(try Self.read(row)) == [[Self.sky[0], chosen, rejected]])
    }

    @Test("a system's message stands before the user's, and a prompt has the id and split that it has in a task file")
    func prompts() throws {
        let system = #"{"role": "system", "content": "Be short."}"#
        let talked = try Self.read(#"{"prompt": [\#(system), \#(Self.question)], "chosen": [\#(Self.blue)], "rejected": [\#(Self.green)]}"#)
        #expect(talked.preferences.map(\.question.prompt) == ["Be short.\n\nWhat color is the sky?"])
        let prompts = (0..<60).map { "What is \($0) + 17?" }
        let rows = prompts.map { #"{"prompt": "\#($0)", "answer": "1", "chosen": "a", "rejected": "b"}"# }.joined(separator: "\n")
        let task = try JSONLTask(Array(rows.utf8), file: "rows.jsonl", verifier: AnswerVerifier(.exact))
        let file = try Self.read(rows)
        #expect(file.preferences.map(\.question.id) == task.problems.map(\.problem.id))
        #expect(file.preferences.map(\.question.split) == task.problems.map(\.problem.split))
        #expect(file.count(.train) == task.count(.train) && file.count(.train) < 60)
    }

    @Test("rows may say how likely they are wrong")
    func doubt() throws {
        #expect(try Self.read(#"{"prompt": "p", "chosen": "a", "rejected": "b", "doubt": 0.25}"#).preferences.map(\.doubt) == [0.25])
        #expect(try Self.read("prompt;completion;doubt\np;a;0,125").preferences.map(\.doubt) == [0.125])
    }

    @Test("what is said again counts once")
    func repetitions() throws {
        let row = Self.pairs[0].text
        let file = try Self.read(row, row, Self.pairs[1].text, #"{"prompt": "p", "completion": "a"}"#)
        #expect(file.preferences.count == 2 && file.repetitions.map(\.line) == [2, 3] && file.repetitions.map(\.earlier) == [1, 1])
    }

    @Test("conversations of several turns are read, but not for runs of earlier releases; a few rows without a choice are left out")
    func omissions() throws {
        let long =
            #"{"chosen": [\#(Self.question), \#(Self.blue), \#(Self.question), \#(Self.blue)], "#
            + #""rejected": [\#(Self.question), \#(Self.blue), \#(Self.question), \#(Self.green)]}"#
        let told =
            #"{"chosen": "\n\nHuman: a\n\nAssistant: b\n\nHuman: c\n\nAssistant: d", "#
            + #""rejected": "\n\nHuman: a\n\nAssistant: b\n\nHuman: c\n\nAssistant: e"}"#
        let file = try Self.read(long, told, Self.pairs[0].text)
        #expect(file.preferences.map(\.question.conversation?.turns.count) == [3, 3, nil] && file.omissions.isEmpty)
        #expect(file.preferences[1].chosen == "d" && file.preferences[1].question.conversation?.turns.map(\.text) == ["a", "b", "c"])
        let flat = try PreferenceFile(Array([long, told, Self.pairs[0].text].joined(separator: "\n").utf8), named: "p.jsonl", isFlat: true)
        #expect(flat.preferences.count == 1 && flat.omissions.map(\.line) == [1, 2])

        let equal = #"{"prompt": "p", "chosen": "a", "rejected": "a "}"#, empty = #"{"prompt": "q", "chosen": "", "rejected": "a"}"#
        let rows = (0..<100).map { #"{"prompt": "\#($0)", "chosen": "a", "rejected": "b"}"# }.joined(separator: "\n")
        #expect(try Self.read(equal, empty, rows).omissions.map(\.line) == [1, 2])
        #expect(throws: TaskFileError.self) { try Self.read(equal, empty, Self.pairs[0].text) }
    }

    static let faults: [(row: String, words: [String])] = [
        ("", ["pairs.jsonl: has no rows", "'chosen' and 'rejected'"]),
        (
            #"{"prompt": "p", "chosen": "a", "rejected": "a"}"#,
            ["pairs.jsonl:1: ", "'chosen' and 'rejected' hold the same", "leave the row out"]
        ),
        (#"{"prompt": "p", "chosen": "a"}"#, ["pairs.jsonl:1: field 'rejected' is missing", "chosen, prompt", "'completion' and 'label'"]),
        (#"{"question": "p", "answer": "a"}"#, ["field 'chosen' is missing", "answer, question"]),
        (#"{"completion": "a", "label": true}"#, ["field 'prompt' is missing"]),
        (#"{"prompt": "p", "completion": "a", "label": "maybe"}"#, ["field 'label'", "'maybe'", "true if the completion is good"]),
        (#"{"prompt": "p", "completion": "a", "doubt": 0.5}"#, ["field 'doubt'", "0.5", "below 0.5"]),
        (#"{"prompt": "p", "completion": 4}"#, ["field 'completion'", "the number 4", "text, or a list of messages"]),
        (#"{"prompt": "p", "completion": " "}"#, ["field 'completion' is empty"]),
        (#"{"prompt": "p", "completion": [\#(question)]}"#, ["field 'completion' does not end in an assistant's message"]),
        (#"{"chosen": "1+1=\n", "rejected": "1+1=\n3"}"#, ["field 'chosen' is empty"]),
        (#"{"chosen": "blue", "rejected": "green"}"#, ["do not begin with the same prompt", "'prompt'"]),
        (
            #"{"chosen": [\#(question), \#(blue)], "rejected": [{"role": "user", "content": "And at night?"}, \#(green)]}"#,
            ["answer different prompts", "'completion' and 'label'"]
        ),
        (
            #"{"prompt": "p", "completion": "a"}"# + "\n" + #"{"prompt": "p", "completion": "a", "doubt": 0.1}"#,
            ["pairs.jsonl:2", "line 1"]
        ),
        (#"[{"prompt": "p", "completion": "a"}, {"completion": "a"}]"#, ["pairs.jsonl, row 2: field 'prompt'"]),
        (#"{"prompt": "p""#, ["pairs.jsonl:1: column", "is not JSON"]),
    ]

    @Test("a fault names file, line, field and remedy", arguments: faults.indices)
    func refused(index: Int) {
        let (row, words) = Self.faults[index]
        let error = #expect(throws: TaskFileError.self) { try Self.read(row) }
        for word in words { #expect(error.map { "\($0)".contains(word) } == true, "\(String(describing: error)) lacks \(word)") }
    }

    @Test("all faults can be listed, with what is good beside them")
    func examined() throws {
        let text = ["{}", Self.pairs[0].text, #"{"prompt": "p", "chosen": "a"}"#].joined(separator: "\n")
        let (file, faults) = try PreferenceFile.examine(Array(text.utf8), named: "pairs.jsonl")
        #expect(file.preferences.count == 1 && faults.map(\.line) == [1, 3])
    }
}
