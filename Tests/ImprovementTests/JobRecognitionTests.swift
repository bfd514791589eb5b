import Autodidact
import Composition
import Foundation
import Randomness
import Reports
import TaskLibrary
import Testing

@testable import Improvement

@Suite("The job that rows are taken for")
struct JobRecognitionTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// A file of 80 rows, the job that it is, and its row number 7.
    struct Shape: Sendable, CustomTestStringConvertible {
        let testDescription: String
        var header: String?
        let row: @Sendable (Int) -> String
        let kind: JobKind
        let prompt: String
        let response: String?

        var lines: [String] { [header].compactMap(\.self) + (0..<80).map(row) }
    }

    static let shapes: [Shape] = [
        Shape(
            testDescription: "text and category", header: "text,category", row: { "m\($0),k\($0 % 3)" }, kind: .labels, prompt: "m7",
            response: "k1"),
        Shape(
            testDescription: "a title, capitals, semicolons and an id", header: "Export of May\nID;Message;Label",
            row: { "\($0);m\($0);\($0 % 2)" },
            kind: .labels, prompt: "m7", response: "1"),
        Shape(
            testDescription: "unknown names", header: "Art,Nachricht", row: { "k\($0 % 2),Nachricht Nummer \($0)" }, kind: .labels,
            prompt: "Nachricht Nummer 7", response: "k1"),
        Shape(
            testDescription: "subject and body", header: "subject,body,intent", row: { "s\($0),b\($0),k\($0 % 2)" }, kind: .labels,
            prompt: "subject: s7\nbody: b7", response: "k1"),
        Shape(
            testDescription: "a label's number beside its name",
            row: { #"{"text":"m\#($0)","label":\#($0 % 2),"label_text":"k\#($0 % 2)"}"# },
            kind: .labels, prompt: "m7", response: "k1"),
        Shape(
            testDescription: "a label in two spellings", header: "text,label",
            row: { "m\($0),\($0 == 7 ? "SPAM" : $0 % 2 == 0 ? "ham" : "Spam")" },
            kind: .labels, prompt: "m7", response: "Spam"),
        Shape(
            testDescription: "short answers beside a category", row: { #"{"question":"q\#($0)","answer":"town \#($0)","category":"geo"}"# },
            kind: .shortAnswers, prompt: "q7", response: "town 7"),
        Shape(
            testDescription: "alternatives", row: { #"{"question":"q\#($0)","answers":["a\#($0)","b\#($0)"]}"# }, kind: .shortAnswers,
            prompt: "q7",
            response: "a7"),
        Shape(
            testDescription: "objects, some empty",
            row: { #"{"text":"m\#($0)","fields":\#($0 % 2 == 0 ? "{}" : #"{"z":"é","a":[1,2],"n":null}"#)}"# },
            kind: .objects, prompt: "m7", response: #"{"z": "é", "a": [1, 2]}"#),
        Shape(
            testDescription: "objects with a value", row: { #"{"question":"q\#($0)","answer":{"value":"\#($0)","unit":"kg"}}"# },
            kind: .objects,
            prompt: "q7", response: #"{"value": "7", "unit": "kg"}"#),
        Shape(
            testDescription: "many numbered classes", header: "text,target", row: { "m\($0),\($0 % 20)" }, kind: .labels, prompt: "m7",
            response: "7"),
        Shape(
            testDescription: "objects in cells", header: "input,output", row: { #"m\#($0),"{""n"":\#($0)}""# }, kind: .objects,
            prompt: "m7",
            response: #"{"n": 7}"#),
        Shape(
            testDescription: "numbers", row: { #"{"prompt":"\#($0)+1","answer":\#($0 + 1)}"# }, kind: .numbers, prompt: "7+1", response: "8"
        ),
        Shape(
            testDescription: "worked solutions",
            row: { #"{"question":"q\#($0)","answer":"It is <<1*\#($0)=\#($0)>>\#($0).\n#### \#($0)"}"# },
            kind: .numbers, prompt: "q7", response: "It is 7.\n#### 7"),
        Shape(
            testDescription: "a column of solutions", header: "question,solution,answer", row: { "q\($0),Count them.,\($0)" },
            kind: .numbers,
            prompt: "q7", response: "Count them.\n#### 7"),
        Shape(
            testDescription: "mathematics", row: { #"{"problem":"q\#($0)","solution":"So $\\boxed{x^{\#($0)}}$."}"# }, kind: .math,
            prompt: "q7",
            response: #"So $\boxed{x^{7}}$."#),
        Shape(
            testDescription: "choices", row: { #"{"question":"q\#($0)","choices":["x","y","z"],"answer":\#($0 % 3)}"# }, kind: .choices,
            prompt: "q7\n", response: "B"),
        Shape(
            testDescription: "programs", row: { #"{"prompt":"q\#($0)","entry_point":"f","tests":"assert f() == \#($0)"}"# },
            kind: .programs,
            prompt: "q7", response: nil),
        Shape(
            testDescription: "sentences", header: "input,output",
            row: { "m\($0),Bus \($0) is late again." },
            kind: .text, prompt: "m7", response: "Bus 7 is late again."),
        Shape(
            testDescription: "a script without spaces", header: "input,output",
            row: { "m\($0),第\($0)路公共汽车又晚点了" },
            kind: .text, prompt: "m7", response: "第7路公共汽车又晚点了"),
        Shape(
            testDescription: "labels in a cell", header: "text,label",
            row: { "m\($0)," + ["a", "b|c", "c", "c|a"][$0 % 4] },
            kind: .labelSets, prompt: "m7", response: "c|a"),
        Shape(
            testDescription: "paths in a hierarchy", header: "text,label",
            row: { "m\($0)," + ["a", "a|x", "b|y", "b|z"][$0 % 4] },
            kind: .labels, prompt: "m7", response: "b|z"),
        Shape(
            testDescription: "lists of labels",
            row: { #"{"text":"m\#($0)","labels":["z","k\#($0 % 3)"]}"# },
            kind: .labelSets, prompt: "m7", response: #"["z", "k1"]"#),
        Shape(
            testDescription: "columns of flags", header: "text,late,rude",
            row: { "m\($0),\($0 % 2),\($0 / 40)" },
            kind: .labelSets, prompt: "m7", response: #"{"late": 1, "rude": 0}"#),
        Shape(
            testDescription: "scores", header: "text,score",
            row: { "m\($0),\($0).50" },
            kind: .scores, prompt: "m7", response: "7.50"),
        Shape(
            testDescription: "stars", header: "text,rating",
            row: { "m\($0),\($0 % 5 + 1)" },
            kind: .labels, prompt: "m7", response: "3"),
        Shape(
            testDescription: "tokens and tags",
            row: { #"{"tokens":["to","t\#($0)"],"tags":["O","B-LOC"]}"# },
            kind: .entities, prompt: "to t7", response: #"["O", "B-LOC"]"#),
        Shape(
            testDescription: "equations", header: "question,equation,answer",
            row: { "q\($0),\($0) + 2,\($0 + 2)" },
            kind: .calculations, prompt: "q7", response: "7 + 2"),
        Shape(
            testDescription: "restored accents", header: "input,output",
            row: { "cafe \($0),Café \($0)" },
            kind: .exact, prompt: "cafe 7", response: "Café 7"),
        Shape(
            testDescription: "telephone numbers", header: "text,answer",
            row: { "m\($0),+3312345\($0)" },
            kind: .exact, prompt: "m7", response: "+33123457"),
        Shape(
            testDescription: "conversations",
            row: {
                #"{"messages":[{"role":"system","content":"Sort."},{"role":"user","content":"m\#($0)"},"#
                    + #"{"role":"assistant","content":"k\#($0 % 2)"}]}"#
            },
            kind: .labels, prompt: "m7", response: "k1"),
    ]

    @Test("is told by the columns and the answers", arguments: shapes)
    func kind(of shape: Shape) async throws {
        let job = try await scratch.job(shape.header == nil ? "rows.jsonl" : "rows.csv", shape.lines).job
        #expect(job.header.kind == shape.kind && job.rows.count == 80)
        let row = try #require(job.rows.first { shape.kind == .choices ? $0.prompt.hasPrefix(shape.prompt) : $0.prompt == shape.prompt })
        #expect(row.response == shape.response && row.reference != nil)
        #expect(try Job(file: try job.file(), named: "task.job") == job)
        // The responses that are learned are right ones.
        guard shape.kind != .programs else { return }
        try await ProgramHost.with(.sandbox, in: RunEnvironment()) { host in
            let task = try JobTask(job, programs: host)
            for problem in task.problems {
                #expect(await task.verifier.verdict(on: task.knownTurns(for: problem)[0], for: problem).isCorrect)
            }
        }
    }

    @Test("a system message of all rows, the user's instruction and a short list of labels make the system turn")
    func instruction() async throws {
        let prepared = try await scratch.job("rows.jsonl", try #require(Self.shapes.last).lines) { $0.instruction = "Be brief." }
        #expect(prepared.instruction == "Sort.\n\nBe brief.\n\nAnswer with one of: k0, k1.")
    }

    @Test("rows without an answer are kept apart, and twins never lie in two splits")
    func splits() async throws {
        let rows = (0..<200).flatMap { ["m \($0),k\($0 % 2)", "M \($0)!,k\($0 == 9 ? 0 : $0 % 2)", "other \($0),"] }
        let prepared = try await scratch.job("rows.csv", ["text,label"] + rows) {
            $0.test = try scratch.write("test.csv", ["Text,Label"] + (190..<220).map { "m \($0)?,k\($0 % 2)" })
        }
        let job = prepared.job, numbers = Split.allCases.map { Set(job.answered($0).map { $0.prompt.filter(\.isNumber) }) }
        #expect(numbers.map(\.count) == [152, 38, 30] && Set(numbers.joined()).count == 220)
        #expect(job.rows.count { $0.reference == nil && $0.split == .train } == 200)
        #expect(prepared.notes.contains { $0.hasPrefix("10 test rows equal") })
        #expect(prepared.contradictions.map(\.prompt) == ["M 9!"])
    }

    @Test(
        "labels that the test lacks are noted as possible misspellings",
        arguments: [
            (["odd one,qeustion"], "the label 'qeustion', so the result says nothing about it; check the spelling"),
            (["odd one,qeustion", "other two,zeta"], "2 labels, such as 'qeustion', so the result says nothing about them; check"),
        ])
    func untestedLabels(rare: [String], note: String) async throws {
        let rows: [String] = (0..<200).map { "m \($0),k\($0 % 2)" }
        let notes = try await scratch.job("rows.csv", ["text,label"] + rows + rare).notes
        #expect(notes.contains { $0.hasPrefix("the test has no row for " + note) }, "\(notes)")
    }

    @Test("queries and results are checked on a database that cannot be changed")
    func queries() async throws {
        let rows =
            (0..<20).map { #"{"question":"q\#($0)","query":"select name from city where people = \#(10 * $0)"}"# }
            + (20..<99).map { #"{"question":"q\#($0)","result":[["c\#($0)", \#(10 * $0)]]}"# } + [#"{"question":"none","result":[]}"#]
        let path = try scratch.database(), before = FileManager.default.contents(atPath: path)
        let prepared = try await scratch.job("rows.jsonl", rows) { $0.database = path }
        #expect(prepared.instruction.hasSuffix("city(name, people)") && prepared.notes.contains { $0.contains("rows.jsonl:100") })
        // All queries are left to learn from.
        #expect(prepared.job.answered(.train).count { $0.response != nil } == 20)
        try await ProgramHost.with(.sandbox, in: RunEnvironment()) { host in
            let task = try JobTask(prepared.job, programs: host), problem = try #require(task.problems.first { $0.prompt == "q40" })
            var verdicts: [Bool] = []
            for response in ["SELECT * FROM city WHERE name = 'c40'", "SELECT * FROM city", "DELETE FROM city RETURNING *"] {
                verdicts.append(await task.verifier.verdict(on: response, for: problem).isCorrect)
            }
            #expect(verdicts == [true, false, false])
        }
        #expect(FileManager.default.contents(atPath: path) == before)
        #expect(await refusal { _ = try await scratch.job("rows.jsonl", rows.prefix(20).map(\.self)) }.contains("--database"))
    }

    @Test(
        "a query is found in the usual places of an answer",
        arguments: [
            #"{"question":"qN","answer":"SQL"}"#, #"{"prompt":"qN","completion":"SQL"}"#,
            #"{"messages":[{"role":"user","content":"qN"},{"role":"assistant","content":"SQL"}]}"#,
        ])
    func queryColumns(row: String) async throws {
        let rows = (0..<50).map { row.replacing("N", with: "\($0)").replacing("SQL", with: "select name from city limit \($0 + 1)") }
        let job = try await scratch.job("rows.jsonl", rows) { $0.database = try scratch.database() }.job
        #expect(job.rows.first { $0.prompt == "q7" }?.response == "select name from city limit 8")
    }

    @Test("a folder's test file without answers gives way to its validation file", arguments: ["", "-1"])
    func unansweredTest(label: String) async throws {
        try scratch.write("test.csv", ["text,label"] + (100..<120).map { "m\($0),\(label)" })
        try scratch.write("validation.csv", ["text,label"] + (200..<230).map { "m\($0),k\($0 % 2)" })
        let prepared = try await scratch.job("train.csv", ["text,label"] + (0..<80).map { "m\($0),k\($0 % 2)" }) {
            $0.file = scratch.folder.path
        }
        #expect(prepared.files.test == scratch.path("validation.csv") && prepared.job.answered(.sealed).count == 30)
        #expect(prepared.notes.contains { $0.hasSuffix("test.csv has no answers to test on, and is not used") })
    }

    @Test("preferences are ranked, and only their training pairs are handed to the recipe")
    func preferences() async throws {
        let prepared = try await scratch.job("rows.jsonl", (0..<300).map { #"{"prompt":"q\#($0)","chosen":"yes","rejected":"no"}"# })
        let pairs = try PreferenceFile(try #require(prepared.preferences), named: "pairs")
        #expect(prepared.job.header.responseSpace == .ranking && pairs.preferences.count == pairs.count(.train))
        #expect(pairs.count(.train) == prepared.job.answered(.train).count)
    }

    @Test("a folder names its train and test files")
    func folder() async throws {
        try scratch.write("my_test.csv", ["text,label"] + (100..<120).map { "m\($0),k\($0 % 2)" })
        let prepared = try await scratch.job("my_train.csv", Self.shapes[0].lines.map { $0.replacing("category", with: "label") }) {
            $0.file = scratch.folder.path
        }
        #expect(prepared.files.test == scratch.path("my_test.csv") && prepared.job.answered(.sealed).count == 20)
    }

    @Test(
        "bad input gets its cause and a remedy",
        arguments: [
            (["text,label"] + (0..<20).map { "m\($0),k\($0 % 2)" }, ["20 different rows", "at least 40"]),
            (
                ["text,intent,category"] + (0..<80).map { "m\($0),k\($0 % 2),c\($0 % 3)" },
                ["'category' (c0, c1, c2) or 'intent' (k0, k1)", "--answer-field"]
            ),
            (["text,label"] + (0..<80).map { "m\($0)," }, ["no row has an answer"]),
            (["text,label"] + (0..<80).map { "m\($0),same" }, ["every answer is 'same'"]),
            (["text,label", "a,b,c"] + (0..<80).map { "m\($0),k\($0 % 2)" }, ["rows.csv:2", "3 cells"]),
        ] as [([String], [String])])
    func badInput(lines: [String], expected: [String]) async {
        let message = await refusal { _ = try await scratch.job("rows.csv", lines) }
        #expect(expected.allSatisfy(message.contains), "\(message)")
    }

    @Test(
        "times need a unit",
        arguments: [("90s", 90), ("20m", 1_200), ("1h30m", 5_400), ("1.5 hours", 5_400), ("20", nil), ("m", nil)] as [(String, Double?)])
    func times(text: String, seconds: Double?) { #expect(ImprovementRequest.seconds(in: text) == seconds) }
}
