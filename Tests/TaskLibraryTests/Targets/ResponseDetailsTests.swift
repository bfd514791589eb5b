import Autodidact
import Testing

@testable import TaskLibrary

@Suite("The columns that restate a response")
struct ResponseDetailsTests {
    private static let prompt = "Zoë Lund left Köln"

    /// The texts of the cells of a response, by their names, for a job with these answers to one prompt.
    private func cells(of response: String?, kind: JobKind, answers: [String], hasCodec: Bool = true) -> [String: String?] {
        let rows: [Job.Row] = answers.map { Job.Row(line: 1, prompt: Self.prompt, reference: $0, response: $0) }
        var job = Job(header: Job.Header(name: "rows", kind: kind, columns: JobColumns(prompt: ["text"])), rows: rows)
        job.header.codec = hasCodec ? AnswerCodec(job) : nil
        job.header.tagSpelling = TagSpelling(answers.compactMap { EntityAnswer($0)?.tags })
        let cells = ResponseDetails(of: job.header, parses: true).cells(of: response, to: rows[0].asked)
        return Dictionary(uniqueKeysWithValues: cells.map { ($0.name, $0.text) })
    }

    @Test(
        "entities get their words in every notation",
        arguments: [
            (JobKind.entities, #"["B-PER", "I-PER", "O", "B-LOC"]"#), (.entities, "B-PER E-PER O S-LOC"),
            (.entities, "PER-B PER-I O LOC-B"),
            (.objects, #"[[0, 8, "PER"], [14, 18, "LOC"]]"#), (.objects, #"[[0, 9, "PER"], [15, 20, "LOC"]]"#),
            (.objects, #"{"entities": [{"start": 0, "end": 8, "label": "PER"}, {"start": 14, "end": 18, "label": "LOC"}]}"#),
            (.entities, #"[{"word": "Zoë Lund", "label": "PER"}, {"word": "Köln", "label": "LOC"}]"#),
        ])
    func entities(kind: JobKind, answer: String) {
        let expected = #"[{"text": "Zoë Lund", "type": "PER"}, {"text": "Köln", "type": "LOC"}]"#
        #expect(cells(of: answer, kind: kind, answers: [answer])["response_entities"] == expected)
    }

    @Test("tags that do not fit the text give no entities, which differs from an empty list", arguments: [true, false])
    func misfits(hasCodec: Bool) {
        func entities(_ response: String?) -> String? {
            cells(of: response, kind: .entities, answers: ["B-PER I-PER O B-LOC"], hasCodec: hasCodec)[
                "response_entities", default: "absent"]
        }
        #expect(entities("O O O B-LOC") == #"[{"text": "Köln", "type": "LOC"}]"#)
        #expect(entities("O O O O") == "[]")
        #expect(entities("O B-LOC") == nil && entities("O O O O B-LOC") == nil && entities(nil) == nil)
    }

    @Test("offsets beyond the text give no entities")
    func outside() {
        let found = cells(of: #"[[14, 99, "LOC"]]"#, kind: .objects, answers: [#"[[14, 18, "LOC"]]"#])
        #expect(found["response_entities", default: "absent"] == nil)
    }

    @Test(
        "lists and objects are parsed in every notation",
        arguments: [
            (JobKind.labelSets, "bug|ui", #"["bug", "ui"]"#), (.labelSets, "['bug', 'ui']", #"["bug","ui"]"#), (.labelSets, "[]", "[]"),
            (.labelSets, "0,1,1", "[0, 1, 1]"), (.entities, "O O O B-LOC", #"["O", "O", "O", "B-LOC"]"#),
            (.objects, "{\n\"b\": 1.50, \"a\": null\n}", #"{"b": 1.50, "a": null}"#), (.objects, "```json\n{\"a\": 1}\n```", #"{"a":1}"#),
        ])
    func parsed(kind: JobKind, response: String, expected: String) {
        #expect(cells(of: response, kind: kind, answers: [response])["response_parsed"] == expected)
    }

    @Test("other jobs get no further column", arguments: [JobKind.labels, .text, .scores])
    func others(kind: JobKind) { #expect(cells(of: "[1]", kind: kind, answers: ["1"], hasCodec: false).isEmpty) }
}
