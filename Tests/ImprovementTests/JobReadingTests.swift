import Autodidact
import Composition
import Randomness
import TaskLibrary
import Testing

@testable import Improvement

@Suite("The answers and the splits of a job")
struct JobReadingTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private static let labelled: [String] = ["text,label"] + (0..<80).map { "m\($0),k\($0 % 2)" }

    @Test("texts for one prompt are references, and are learned in turn")
    func references() async throws {
        let rows: [String] = (0..<100).map { #"{"input":"m\#($0 / 2)","output":"Bus \#($0) is late again."}"# }
        let tested: [String] = (0..<12).map { #"{"input":"t\#($0)","references":["one","two"]}"# }
        let prepared = try await scratch.job("rows.jsonl", rows) { $0.test = try scratch.write("test.jsonl", tested) }
        let job = prepared.job
        #expect(job.rows.count == 62 && prepared.contradictions.isEmpty)
        #expect(job.answered(.sealed).first?.reference == TextVerifier.reference(["one", "two"]))
        var cycle = try #require(ReferenceCycle(JobTask(job, verifier: TextVerifier())))
        let problems = cycle.draw(2, from: [job.problem(of: job.rows[0])], key: SeedTree(root: 1))
        let responses = cycle.next(for: problems)
        #expect(responses == ["Bus 0 is late again.", "Bus 1 is late again."])
    }

    @Test("a column of references is named as left out unless it gives alternatives", arguments: [true, false])
    func unreadReferences(listsAnswer: Bool) async throws {
        let first = listsAnswer ? "Bus N is late again." : "timetable"
        let row = #"{"input":"mN","output":"Bus N is late again.","references":["\#(first)","Bus N is delayed."]}"#
        let job = try await scratch.job("rows.jsonl", (0..<60).map { row.replacing("N", with: "\($0)") }).job
        #expect(job.header.kind == .text)
        #expect(job.summary().hasSuffix(" Columns left out: 'references'.") == !listsAnswer)
    }

    @Test("the earlier turns of training chats are learned, unless their weight is 0")
    func chats() async throws {
        let chat = """
            {"messages":[{"role":"user","content":"bus N"},{"role":"assistant","content":"What?","weight":0},\
            {"role":"user","content":"When?"},{"role":"assistant","tool_calls":[{"name":"find","arguments":{"bus":N}}]},\
            {"role":"tool","content":"late"},{"role":"assistant","content":"Bus N is late again."}]}
            """
        let job = try await scratch.job("rows.jsonl", (0..<60).map { chat.replacing("N", with: "\($0)") }).job
        let calls = job.rows.filter { $0.response?.contains("find") == true }
        #expect(job.header.kind == .text && job.rows.count == 96 && calls.count == 36)
        #expect(Set(calls.map(\.line)).isDisjoint(with: job.rows.filter { $0.split != .train }.map(\.line)))

        let lines: [String] = (0..<60).map { chat.replacing("N", with: "\($0)") }
        let notes = try await scratch.job("rows.jsonl", lines).notes
        #expect(notes.contains { $0.contains("earlier calls are not tested") && $0.hasSuffix("add --kind tool-calls") })
        let calling = try await scratch.job("rows.jsonl", lines) { $0.kind = .toolCalls }.job
        let measured = calling.rows.filter { $0.split != .train }
        #expect(measured.count == 24 && measured.allSatisfy { $0.reference?.contains("find") == true })
        #expect(calling.answered(.train).count == 72)
        #expect(Set(measured.map(\.line)).isDisjoint(with: calling.answered(.train).map(\.line)))
    }

    @Test("of replies that are marked good or bad, the good ones are the answers")
    func markedReplies() async throws {
        let rows: [String] = (0..<100).map {
            #"{"messages":[{"role":"user","content":"m\#($0)"},{"role":"assistant","content":"r\#($0)"}],"label":\#($0 < 50)}"#
        }
        let job = try await scratch.job("rows.jsonl", rows).job
        let good: [String] = (0..<50).map { "r\($0)" }
        #expect(job.rows.compactMap(\.response) == good)
    }

    @Test("unanswerable questions are taught, and a passage stays in one split")
    func passages() async throws {
        let rows = (0..<120).map { index -> String in
            let texts = index % 3 == 0 ? "" : #""Ada""#
            return #"{"context":"Ada drives bus \#(index / 3).","question":"q\#(index)","answers":{"text":[\#(texts)]}}"#
        }
        let job = try await scratch.job("rows.jsonl", rows).job
        #expect(job.header.kind == .passages && job.rows[0].response == PassageVerifier.noAnswer && job.rows[1].response == "Ada")
        for index in job.rows.indices { #expect(job.rows[index].split == job.rows[index - index % 3].split) }
    }

    @Test("a label with enough rows has its share of each split, and those of single rows have theirs together")
    func rareLabels() async throws {
        let common: [String] = (0..<240).map { "m\($0),usual" }
        let rare: [String] = (0..<150).map { "r\($0),rare\($0 % 15)" }
        let single: [String] = (0..<10).map { "s\($0),single\($0)" }
        let job = try await scratch.job("rows.csv", ["text,label"] + common + rare + single).job
        let labels = [Split.train, .heldOut, .sealed].map { Set(job.answered($0).compactMap(\.response)) }
        let usual = job.answered(.sealed).count { $0.response == "usual" }
        #expect(labels.map { $0.count { !$0.hasPrefix("single") } } == [16, 16, 16])
        #expect(labels[2].count { $0.hasPrefix("single") } <= 3 && job.answered(.sealed).count == 50)
        #expect(usual >= 30 && usual <= 32)
    }

    @Test("a column of splits is honoured")
    func statedSplits() async throws {
        let names = ["train", "train", "dev", "Test"]
        let splits: [Split] = [.train, .train, .heldOut, .sealed]
        let rows: [String] = (0..<80).map { "m\($0),k\($0 % 3),\(names[$0 % 4])" }
        let job = try await scratch.job("rows.csv", ["text,label,split"] + rows).job
        let expected: [Split] = (0..<80).map { splits[$0 % 4] }
        #expect(job.rows.map(\.split) == expected)
    }

    @Test("of equal prompts the last counts, unless three agree", arguments: zip(["01", "001", "010", "0001"], ["k1", "k1", "k0", "k0"]))
    func equalRows(given: String, counting: String) async throws {
        let rows: [String] = given.map { "same,k\($0)" }
        let job = try await scratch.job("rows.csv", Self.labelled + rows).job
        #expect(job.rows.filter { $0.prompt == "same" }.compactMap(\.response) == [counting])
    }

    @Test("a tick is 1 and an empty cell 0, and a row without a tick has no answer")
    func ticks() async throws {
        let cells = ["x,", ",X", "✓,1", ","]
        let rows: [String] = (0..<80).map { "m\($0),\(cells[$0 % 4])" }
        let prepared = try await scratch.job("rows.csv", ["text,a,b"] + rows)
        let expected: [String?] = [#"{"a": 1, "b": 0}"#, #"{"a": 0, "b": 1}"#, #"{"a": 1, "b": 1}"#, nil]
        #expect(prepared.job.header.kind == .labelSets)
        #expect(prepared.job.rows.prefix(4).map(\.response) == expected)
        #expect(prepared.notes.contains { $0.hasSuffix("write 0 in one of them") })
        #expect(prepared.notes.contains { $0.hasPrefix("60 answers learned with 1 and 0") })
    }

    @Test("missing scores are left out with a note", arguments: ["#N/A", "#DIV/0!", "NaN", "-"])
    func missingScores(mark: String) async throws {
        let rows: [String] = (0..<80).map { $0 < 20 ? "m\($0),\(mark)" : "m\($0),\($0).5" }
        let prepared = try await scratch.job("rows.csv", ["text,score"] + rows)
        #expect(prepared.job.header.kind == .scores && prepared.job.rows.count == 60)
        #expect(prepared.notes.contains { $0.hasPrefix("20 rows left out whose answer marks a missing value, such as '\(mark)'") })
    }

    @Test("'none' may be a label, and a spreadsheet's error may not")
    func missingLabels() async throws {
        let job = try await scratch.job("rows.csv", Self.labelled + ["odd,none", "lost,#N/A"]).job
        #expect(job.header.labels == ["k0", "k1", "none"])
    }

    @Test("a few words among calculations are left out with a note")
    func wordsAmongNumbers() async throws {
        let rows: [String] = (0..<80).map { $0 < 6 ? "q\($0),,Ada" : "q\($0),\($0)+2,\($0 + 2) (°C)" }
        let prepared = try await scratch.job("rows.csv", ["question,equation,answer"] + rows)
        #expect(prepared.job.header.kind == .calculations && prepared.job.rows.count == 74)
        #expect(prepared.notes.contains { $0.hasPrefix("6 rows left out that cannot be used") })
    }

    @Test("a label that only the test's sets have is named")
    func newLabelInSets() async throws {
        let rows: [String] = (0..<60).map { #"{"text":"m\#($0)","labels":["z","k\#($0 % 3)"]}"# }
        let tested: [String] = (0..<12).map { #"{"text":"t\#($0)","labels":["z","k\#($0 % 4)"]}"# }
        let prepared = try await scratch.job("rows.jsonl", rows) { $0.test = try scratch.write("test.jsonl", tested) }
        #expect(prepared.notes.contains { $0.hasPrefix("the test rows have 1 label that") && $0.hasSuffix("'k3'") })
    }

    @Test("queries without a database are learned as text, with the option that the refusal names")
    func queriesAsText() async throws {
        let rows: [String] = (0..<60).map { #"{"text":"Q: bus \#($0)\nA: SELECT \#($0) FROM bus"}"# }
        let message = await refusal { _ = try await scratch.job("rows.jsonl", rows) }
        let job = try await scratch.job("rows.jsonl", rows) { $0.kind = .exact }.job
        #expect(message.hasSuffix("add --kind exact"))
        #expect(job.rows[7].response == "SELECT 7 FROM bus")
    }

    @Test("a full stop makes no other label, and the user is told")
    func fullStop() async throws {
        let prepared = try await scratch.job("rows.csv", Self.labelled + ["odd,k1."])
        #expect(prepared.job.header.labels == ["k0", "k1"] && prepared.job.header.codec?.names == ["k0", "k1"])
        #expect(prepared.notes.contains { $0.hasSuffix("'k1.' is 'k1'") })
    }

    @Test("vectors of two flags differ by position", arguments: ["labels", "output"], [true, false])
    func vectors(column: String, namesKind: Bool) async throws {
        let cells = ["[0, 1]", "[1, 0]"]
        let rows: [String] = (0..<60).map { #"{"text":"m\#($0)","\#(column)":\#(cells[$0 % 2])}"# }
        let job = try await scratch.job("rows.jsonl", rows) { $0.kind = namesKind ? JobKind.labelSets : nil }.job
        let kind: JobKind = namesKind || column == "labels" ? .labelSets : .objects
        let codec = try #require(job.header.codec)
        #expect(job.header.kind == kind)
        #expect(job.rows[0].reference != job.rows[1].reference)
        #expect(codec.target(of: job.rows[0]) == Target.labels([1]))
    }

    @Test("among lists of other lengths, 0 and 1 are the ids of labels")
    func labelIDs() async throws {
        let cells = ["[0, 1]", "[1, 0]", "[2]"]
        let rows: [String] = (0..<60).map { #"{"text":"m\#($0)","labels":\#(cells[$0 % 3])}"# }
        let job = try await scratch.job("rows.jsonl", rows).job
        #expect(job.rows[0].reference == job.rows[1].reference)
    }

    @Test("null members are learned, or a note says that they are not", arguments: [JobKind.objects, .entities])
    func nullMembers(kind: JobKind) async throws {
        let rows: [String] = (0..<60).map { #"{"text":"to m\#($0)","fields":{"to":"m\#($0)","by":null}}"# }
        let prepared = try await scratch.job("rows.jsonl", rows) { $0.kind = kind }
        let isNoted = prepared.notes.contains { $0.hasPrefix("60 answers learned without null members") }
        let expected: String = kind == .objects ? #"{"to": "m7"}"# : #"{"to": "m7", "by": null}"#
        #expect(prepared.job.rows[7].response == expected)
        #expect(isNoted == (kind == .objects))
    }

    @Test("an answer that ends in a stray mark of reasoning is noted with its line", arguments: [JobKind.text, .toolCalls])
    func strayMark(kind: JobKind) async throws {
        var rows: [String] = (0..<60).map { #"{"input":"m\#($0)","output":"Bus \#($0) is late again."}"# }
        rows[6] = #"{"input":"m6","output":"Bus 6 is late again.\n</think>"}"#
        let prepared = try await scratch.job("rows.jsonl", rows) { $0.kind = kind }
        let verifier: any RowVerifier = kind == .text ? TextVerifier() : ToolCallVerifier()
        let note: String = try await JobTask(prepared.job, verifier: verifier).trySolutions(files: prepared.files) ?? ""
        #expect(note.hasPrefix("1 faulty answer kept ("))
        #expect(note.contains("rows.jsonl:7: a mark such as"))
    }

    @Test("an answer that its verifier rejects is noted with its line, and right ones are not")
    func rejectedAnswer() async throws {
        let prepared = try await scratch.job("rows.csv", Self.labelled)
        var job = prepared.job
        let clean = try await JobTask(job, verifier: LabelVerifier()).trySolutions(files: prepared.files)
        #expect(clean == nil)
        job.rows[3].response = "other"
        let note: String = try await JobTask(job, verifier: LabelVerifier()).trySolutions(files: prepared.files) ?? ""
        #expect(note.contains("rows.csv:5: verifier label rejects it"))
    }

    @Test("units, steps, remainders and proportions become one expression, and each loss has its cause")
    func schoolEquations() async throws {
        let cases: [(cells: String, learned: String?)] = [
            ("7 (crate)*13 (jar/crate) = 91 (jar),91", "7*13"), ("$7 x 13,91", "7 * 13"), ("31+6=37; 37*2=74,74", "(31+6)*2"),
            ("93/11=8 r5,8", "floor(93/11)"), ("93/11=8 r5,9", "ceil(93/11)"), ("93/11=8 r5,5", "mod(93, 11)"), ("88/11=8 r0,8", "88/11"),
            ("11:13=33:39,39", "13*33/11"), ("96/11=8 r8,8", nil), ("3y+1=40,13", nil), ("31+6,38", nil),
        ]
        let odd: [String] = cases.indices.map { "odd\($0),\(cases[$0].cells)" }
        let plain: [String] = (0..<60).map { "q\($0),\($0)*1,\($0)" }
        let prepared = try await scratch.job("rows.csv", ["question,equation,answer"] + odd + plain)
        for (row, expected) in zip(prepared.job.rows, cases) { #expect(row.response == expected.learned) }
        for start in ["8 equations rewritten", "2 equations left out that cannot", "1 equation left out whose value"] {
            #expect(prepared.notes.contains { $0.hasPrefix(start) })
        }
    }

    @Test("check takes a small file that improve takes, although its rows imply a verifier")
    func smallFile() async throws {
        let numbers: [Int] = (0..<80).filter { JSONLTask.question("q\($0)", in: "rows.jsonl").split != .heldOut }
        let rows: [String] = numbers.map { #"{"prompt":"q\#($0)","answer":"It is \#($0).\n#### \#($0)"}"# }
        let file = try scratch.write("rows.jsonl", rows)
        let findings = try await CheckRequest(task: TaskRequest(file)).run()
        let advised = try await scratch.job("rows.jsonl", rows) { $0.kind = .numbers }.job
        let named = try await CheckRequest(task: TaskRequest(file, verifier: "number")).run()
        #expect(findings.refusal == nil)
        #expect(findings.splits[Split.heldOut.rawValue] == advised.answered(.heldOut).count)
        #expect(named.refusal != nil)
    }
}
