import RowFiles
import Testing

@testable import Documents

@Suite("Exports of labelling and chatbot tools")
struct ToolExportTests {
    private func task(_ text: String, _ annotations: String...) -> String {
        #"{"id": 1, "data": {"text": "\#(text)"}, "annotations": [\#(annotations.joined(separator: ","))], "created_at": "2025-01-01"}"#
    }

    private func choice(_ names: String, _ marks: String = "") -> String {
        #"{\#(marks) "result": [{"from_name": "topic", "to_name": "text", "type": "choices", "value": {"choices": [\#(names)]}}]}"#
    }

    @Test("Label Studio's choices are labels, unless an annotation was skipped or another is the ground truth")
    func choices() throws {
        let tasks = [
            task("a", choice(#""x""#)), task("b", choice(#""x""#, #""was_cancelled": true,"#)),
            task("c", choice(#""x""#), choice(#""y""#, #""ground_truth": true,"#)),
        ]
        #expect(try rows("[\(tasks.joined(separator: ","))]") == ["id=1 text=a topic=x", "id=1 text=b", "id=1 text=c topic=y"])
        #expect(try rows("[\(tasks[0]), \(task("d", choice(#""x", "y""#)))]") == ["id=1 text=a topic=[x]", "id=1 text=d topic=[x,y]"])
    }

    @Test("Label Studio's regions are entities, in JSON and in JSON-MIN")
    func regions() throws {
        let region = #"{"start": 3, "end": 6, "text": "Ulm", "labels": ["LOC"]}"#
        let marked = #"{"result": [{"from_name": "label", "type": "labels", "value": \#(region)}]}"#
        let expected = "id=1 label=[{end:6,label:LOC,start:3,text:Ulm}] text=in Ulm"
        #expect(try rows("[\(task("in Ulm", marked)), \(task("no", #"{"result": []}"#))]") == [expected, "id=1 label=[] text=no"])
        #expect(try rows(#"[{"id": 1, "text": "in Ulm", "label": [\#(region)], "annotation_id": 4, "lead_time": 2.5}]"#) == [expected])
    }

    @Test("Prodigy's accepted spans and options are the answers, and ignored tasks are left out")
    func prodigy() throws {
        func tasks(_ fields: String...) -> String { fields.map { #"{"_input_hash": 1, "_task_hash": 2, \#($0)}"# }.joined(separator: "\n") }
        let spans = tasks(
            #""text": "in Ulm", "spans": [{"start": 3, "end": 6, "token_start": 1, "label": "LOC"}], "answer": "accept""#,
            #""text": "no", "answer": "accept""#, #""text": "bad", "spans": [], "answer": "reject""#)
        #expect(try rows(spans) == ["entities=[{end:6,label:LOC,start:3}] text=in Ulm", "entities=[] text=no"])
        let options = #""options": [{"id": 0, "text": "up"}, {"id": 1, "text": "down"}], "answer": "accept""#
        #expect(
            try rows(tasks(#""text": "a", "accept": [1], \#(options)"#, #""text": "b", "accept": [0], \#(options)"#)) == [
                "label=down text=a", "label=up text=b",
            ])
        let binary = tasks(#""text": "a", "answer": "accept""#, #""text": "b", "answer": "ignore""#, #""text": "c", "answer": "reject""#)
        #expect(try rows(binary) == ["answer=accept text=a", "answer=reject text=c"])
    }

    @Test("Rasa's examples lose their markup, in YAML and in Markdown")
    func rasa() throws {
        let yaml = """
            version: "3.1"
            nlu:
            - intent: travel
              examples: |
                - to [Köln](city) now
                - to [NY]{"entity": "city", "value": "New York"}
            - synonym: city
              examples: |
                - town
            - intent: greet
              examples:
              - text: |
                  hi [sic]
            """
        let expected = [
            "intent=travel spans=[{end:7,label:city,start:3,text:Köln}] text=to Köln now",
            "intent=travel spans=[{end:5,label:city,start:3,text:NY}] text=to NY", "intent=greet spans=[] text=hi [sic]",
        ]
        #expect(try rows(yaml) == expected)
        #expect(try table(yaml)?.file.rows.map(\.number) == [5, 6, 12])
        let markdown =
            "## intent:travel\n- to [Köln](city) now <!-- a -->\n* to [NY](city:New York)\n"
            + "## synonym:city\n- town\n## intent:greet\n- hi [sic]"
        #expect(try rows(markdown) == expected)
    }

    @Test(
        "the intents of Watson, Alexa and Dialogflow give their names to their examples",
        arguments: [
            (
                #"{"intents": [{"intent": "go", "examples": [{"text": "to Ulm"}, {"text": "away"}]}], "entities": []}"#,
                "intent=go text=to Ulm"
            ),
            (
                #"{"model": {"language": {"intents": [{"name": "go", "slots": [], "samples": ["to Ulm", "away"]}]}}}"#,
                "label=go text=to Ulm"
            ),
            (
                #"{"intents": [{"name": "agent/intents/1", "displayName": "go", "trainingPhrases": [{"type": "EXAMPLE", "parts": "#
                    + #"[{"text": "to "}, {"text": "Ulm", "entityType": "@city", "alias": "city"}]}, {"parts": [{"text": "away"}]}]}]}"#,
                "label=go spans=[{end:6,label:city,start:3,text:Ulm}] text=to Ulm"
            ),
        ])
    func intents(json: String, first: String) throws {
        let found = try rows(json)
        #expect(found.count == 2 && found.first == first, "\(found)")
    }
}
