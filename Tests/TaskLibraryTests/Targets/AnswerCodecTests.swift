import Autodidact
import Foundation
import Testing

@testable import TaskLibrary

@Suite("Answers as targets of a task head")
struct AnswerCodecTests {
    static func job(_ kind: JobKind, _ answers: [String], prompt: String = "a text", columns: [String] = []) -> Job {
        let header = Job.Header(name: "rows", kind: kind, columns: JobColumns(prompt: columns), labels: kind == .labels ? answers : [])
        var job = Job(header: header, rows: answers.map { Job.Row(line: 1, prompt: prompt, reference: $0, response: $0) })
        job.header.codec = AnswerCodec(job)
        return job
    }

    @Test(
        "an end is inclusive if that fits the words, but not if it only fits where a particle follows",
        arguments: [
            ("서울에 부산에 대구 간다", #"[[0, 2, "LOC"], [4, 6, "LOC"], [8, 10, "LOC"]]"#),
            ("NY, LA, DC now", #"[[0, 1, "LOC"], [4, 5, "LOC"], [8, 9, "LOC"]]"#),
        ])
    func inclusiveEnds(prompt: String, answer: String) throws {
        let spans: [Target.Span] = [0..<2, 4..<6, 8..<10].map { Target.Span($0, type: 0) }
        #expect(try targets(of: Self.job(.entities, [answer], prompt: prompt)) == [.spans(spans)])
    }

    /// The targets of a job's rows, each of which must be written back as its row's answer, also by a stored codec.
    private func targets(of job: Job) throws -> [Target] {
        let stored = try Job(file: try job.file(), named: "rows")
        let codec = try #require(stored.header.codec)
        var found: [Target] = []
        for row in job.rows {
            let target = try #require(codec.target(of: row))
            #expect(codec.response(for: target, to: row.prompt) == row.response)
            found.append(target)
        }
        return found
    }

    static let sets: [[String]] = [
        [#"["A", "C"]"#, #"["B"]"#, "[]"], ["a, c", "b", ""], ["a|c", "b, or so", ""], ["[3, 7]", "[5]", "[]"],
        ["[1, 0, 1]", "[0, 1, 0]", "[0, 0, 0]"], ["1, 0, 1", "0, 1, 0", "0, 0, 0"],
        ["[true, false, true]", "[false, true, false]", "[false, false, false]"], ["a|c", "b", "[]"],
        [#"{"z": 1, "y": 0, "x": 1}"#, #"{"z": 0, "y": 1, "x": 0}"#, #"{"z": 0, "y": 0, "x": 0}"#],
    ]

    @Test("sets come back in their notation", arguments: sets)
    func labelSets(answers: [String]) throws {
        let expected: [Target] = [.labels([0, 2]), .labels([1]), .labels([])]
        #expect(try targets(of: Self.job(.labelSets, answers)) == expected)
    }

    @Test("cells admit [] for no label if the file has it, however often", arguments: [1, 5])
    func emptyCells(count: Int) throws {
        let answers: [String] = ["red|tan", "blue"] + [String](repeating: "[]", count: count)
        let shape = try #require(ResponseShape(Self.job(.labelSets, answers)))
        for text in ["[]", "blue|red"] { #expect(shape.admits(text), "\(text)") }
        for text in ["red|[]", #"["red"]"#] { #expect(!shape.admits(text), "\(text)") }
        #expect(shape.closing("red|bl") == "red")
        #expect(shape.closing("[") == "[]")
        #expect(shape.generalised == nil)
        #expect(ResponseShape(Self.job(.labelSets, ["red|tan", "blue"]))?.admits("[]") == false)
    }

    @Test("a stored notation of cells needs no text for the empty set")
    func storedCell() throws {
        let notation = try JSONDecoder().decode(LabelForm.Notation.self, from: Data(#"{"cell":{"separator":"|"}}"#.utf8))
        #expect(notation == LabelForm.Notation.cell(separator: "|", empty: nil))
    }

    @Test("labels and one-hot objects are single labels")
    func labels() throws {
        let expected: [Target] = [.label(0), .label(1)]
        #expect(try targets(of: Self.job(.labels, ["Hot, dry", "wet"])) == expected)
        #expect(try targets(of: Self.job(.objects, [#"{"a": true, "b": false}"#, #"{"a": false, "b": true}"#])) == expected)
    }

    @Test("scores keep their range and decimals, and pairs are read apart")
    func scores() throws {
        let codec = try #require(Self.job(.scores, ["0.25", "4"], columns: ["one", "two"]).header.codec)
        let written: [String] = [-1.0, 1.2345, 9.0].map { codec.response(for: .score($0), to: "") }
        #expect(written == ["0.25", "1.23", "4"])
        #expect(codec.texts(in: "one: a\nb\ntwo: c") == ["a\nb", "c"])
        #expect(codec.texts(in: "two: c") == ["", "c"])
    }

    static let entities: [String] = [
        #"[{"text": "Al", "type": "a"}, {"text": "New Ulm", "type": "b"}]"#,
        #"[{"entity": "a", "value": "Al", "start": 7, "end": 9}, {"entity": "b", "value": "New Ulm", "start": 13, "end": 20}]"#,
        #"[[7, 9, "a"], [13, 20, "b"]]"#, #"[[7, 8, "a"], [13, 19, "b"]]"#, #"[[8, 10, "a"], [14, 21, "b"]]"#,
        #"[[2, 3, "a"], [4, 6, "b"]]"#, #"{"entities": [[7, 9, "a"], [13, 20, "b"]]}"#, #"[["Al", "a"], ["New Ulm", "b"]]"#,
        #"["O", "O", "B-a", "O", "B-b", "I-b"]"#, "O O I-a O I-b I-b", "O O U-a O B-b L-b", "O O a O b b",
        #"{"b": ["New Ulm"], "c": [], "a": ["Al"]}"#, #"{"a": "Al", "b": "New Ulm"}"#,
    ]

    @Test("entities are located at word boundaries and come back in their notation", arguments: entities)
    func located(answer: String) throws {
        let expected = Target.spans([Target.Span(7..<9, type: 0), Target.Span(13..<20, type: 1)])
        #expect(try targets(of: Self.job(.entities, [answer], prompt: "🚢 Also Al in New Ulm")) == [expected])
    }

    @Test("a repeated text is located in order, and a short field leaves a long one its place")
    func repeated() throws {
        let expected = Target.spans([Target.Span(0..<4, type: 1), Target.Span(9..<10, type: 0)])
        for answer in [#"[["2 pm", "time"], ["2", "seats"]]"#, #"{"seats": 2, "time": "2 pm"}"#] {
            #expect(try targets(of: Self.job(.objects, [answer], prompt: "2 pm for 2")) == [expected])
        }
    }

    @Test("an answer is located in its passage, wherever the question stands")
    func passages() throws {
        let span = Target.spans([Target.Span(0..<3, type: 0)])
        for prompt in ["Ida rows.\n\nWho rows?", "Who rows?\n\nIda rows."] {
            let job = Self.job(.shortAnswers, ["Ida"], prompt: prompt)
            #expect(try targets(of: job) == [span])
            #expect(job.header.codec?.texts(in: prompt) == ["Who rows?", "Ida rows."])
        }
        let job = Self.job(.passages, ["Ida", PassageVerifier.noAnswer], prompt: "p: Ida rows.\nq: Who?", columns: ["p", "q"])
        #expect(try targets(of: job) == [span, Target.spans([])])
    }

    @Test("answers that no head can give have no codec")
    func others() {
        #expect(Self.job(.objects, [#"{"mood": "glad"}"#]).header.codec == nil)
        #expect(Self.job(.objects, [#"[{"text": "text", "type": "a", "id": 4}]"#]).header.codec == nil)
        #expect(Self.job(.shortAnswers, ["text"]).header.codec == nil)
        #expect(Self.job(.text, ["a text"]).header.codec == nil)
    }

    @Test("answers that are not in their passages are counted, unless the job is of another kind")
    func objections() {
        func objection(_ kind: JobKind, _ answers: [String]) -> String? {
            AnswerCodec.objection(to: Self.job(kind, answers, prompt: "Ida rows.\n\nWho rows?")) { $0.reference ?? "" }
        }
        let ending = "in 2 rows the answer is not found in the passage (first yes)"
        #expect(objection(.shortAnswers, ["Ida", "Ida", "yes", "maybe"])?.hasSuffix(ending) == true)
        #expect(objection(.passages, ["yes", "maybe"])?.hasSuffix(ending) == true)
        #expect(objection(.shortAnswers, ["Ida", "yes", "maybe"]) == nil)
        #expect(objection(.objects, [#"{"mood": "glad"}"#]) == nil)
        #expect(objection(.passages, ["Ida"]) == nil)
    }

    @Test("a stored codec whose parts do not fit together is refused")
    func inconsistent() throws {
        let cases: [(job: Job, written: String, damaged: String)] = [
            (Self.job(.entities, ["O B-a"]), #""prefixes":["I-","#, #""prefixes":["#),
            (Self.job(.labels, ["a", "b"]), #""keys":["#, #""keys":["c","#),
            (Self.job(.scores, ["1", "2"]), #""decimals":0"#, #""decimals":400"#),
            (Self.job(.shortAnswers, ["Ida"], prompt: "Ida rows.\n\nWho rows?"), "questionLast", "whole"),
        ]
        for fault in cases {
            let codec = try #require(fault.job.header.codec)
            let text = String(decoding: try JSONEncoder().encode(codec), as: UTF8.self).replacing(fault.written, with: fault.damaged)
            #expect(throws: DecodingError.self, "\(text)") { try JSONDecoder().decode(AnswerCodec.self, from: Data(text.utf8)) }
        }
    }

    @Test("a stored notation of vectors needs no spellings")
    func storedVector() throws {
        let notation = try JSONDecoder().decode(LabelForm.Notation.self, from: Data(#"{"vector":{}}"#.utf8))
        #expect(notation == LabelForm.Notation.vector(yes: nil, no: nil, separator: nil))
    }

    @Test("null members of entities come back")
    func nullFields() throws {
        let answers = [#"{"p": ["text"], "q": null}"#, #"{"p": null, "q": "text"}"#]
        #expect(try targets(of: Self.job(.entities, answers)).count == 2)
    }
}
