import Autodidact
import Composition
import Foundation
import Predictors
import RunStore
import TaskLibrary
import Testing
import Texts

@testable import Improvement

@Suite("The formats and further columns of apply")
struct AppliedTableTests {
    private let scratch: Scratch
    private let store: RunStore

    init() throws {
        scratch = try Scratch()
        store = try scratch.store()
    }

    /// Trains the linear model on words, on a Parquet file that names its labels.
    private func train(on name: String) async throws {
        let file = URL(fileURLWithPath: #filePath).appending(path: "../../TaskLibraryTests/Tables/Fixtures/\(name)").standardized
        var request = ImprovementRequest(file: file.path, seconds: 600)
        request.by = .encoder
        request.embeddings = "words"
        _ = try await request.run(in: store, environment: NoteLog().environment())
    }

    /// The output's rows, each with the texts of its cells by their columns.
    private func applied(to file: String, output: String) async throws -> [[String: String]] {
        _ = try await ApplyRequest(run: "last", file: file, output: scratch.path(output)).run(in: store)
        var stream = try RowStream(table: scratch.path(output))
        return try stream.next(.max).map { Dictionary(uniqueKeysWithValues: $0.fields.map { ($0.name, RowOutput.cell(json: $0.json)) }) }
    }

    private func files(beginningWith name: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: scratch.folder.path).filter { $0.hasPrefix(name) || $0.hasPrefix("." + name) }
    }

    @Test("every format has the rows, the numbers of the labels, and their names")
    func labels() async throws {
        try await train(on: "named-labels.parquet")
        let file = try scratch.write("new.csv", ["code,text", "007,parcel number 500", "=1+1,password number 501"])
        for name in ["a.jsonl", "b.xlsx", "c.parquet", "d.csv"] {
            let rows = try await applied(to: file, output: name)
            #expect(rows.map { $0["code"] } == ["007", "=1+1"], "\(name)")
            #expect(rows.map { $0["response"] } == ["1", "2"], "\(name)")
            #expect(rows.map { $0["response_name"] } == ["delivery", name == "d.csv" ? "'=account" : "=account"], "\(name)")
            #expect(try files(beginningWith: name) == [name])
        }

        let long = try scratch.write("long.csv", ["text,notes", "parcel,short", "parcel," + String(repeating: "x", count: 40_000)])
        let message = await refusal { _ = try await applied(to: long, output: "long.xlsx") }
        #expect(message.contains("long.csv:3: 'notes' has 40000 characters") && message.contains(".parquet"))
        #expect(try files(beginningWith: "long.xlsx").isEmpty)
    }

    @Test("tags come with their names and words, and an unfinished output keeps its columns")
    func tags() async throws {
        try await train(on: "named-tags.parquet")
        let file = try scratch.write("new.jsonl", Array(repeating: #"{"text": "Ida Lund went to Ulm 7"}"#, count: 2))
        let entities = try JSONNode.read(#"[{"text": "Ida Lund", "type": "PER"}, {"text": "Ulm", "type": "LOC"}]"#)
        for name in ["a.jsonl", "b.xlsx", "c.parquet", "d.csv"] {
            let row = try await applied(to: file, output: name)[0]
            #expect(row["response"] == "[1, 2, 3, 3, 0, 3]", "\(name)")
            #expect(try JSONNode.read(row["response_entities"] ?? "") == entities, "\(name)")
            #expect(row["response_names"]?.contains(#""I-PER""#) == true, "\(name)")
            #expect((row["response_parsed"] != nil) == ["a.jsonl", "c.parquet"].contains(name))
        }
        #expect(try scratch.text("a.jsonl").contains(#""response_parsed": [1, 2, 3, 3, 0, 3]"#))

        // The state of an interrupted call of a release without the further columns.
        let weights = try #require(try store.winner(named: "last")).opened(in8Bits: false, environment: RunEnvironment()).identity
        let key = [ContentHash.hexadecimal(of: try scratch.text("new.jsonl")), weights, ""].joined(separator: " ")
        let earlier = try scratch.write("e.csv.partial", ["text,response,confidence", "first,kept,"])
        var state = PartialOutput.State(key: key, rows: 1, bytes: UInt64(try Data(contentsOf: URL(fileURLWithPath: earlier)).count))
        state.mayHaveDetails = nil
        try JSONEncoder().encode(state).write(to: URL(fileURLWithPath: earlier + ".json"))
        let resumed = try await applied(to: file, output: "e.csv")
        #expect(resumed.map { $0["response"] } == ["kept", "[1, 2, 3, 3, 0, 3]"])
        #expect(try !scratch.text("e.csv").contains("PER"))

        // An interrupted table continues from its JSON lines.
        var partial = try PartialOutput(URL(fileURLWithPath: scratch.path("f.xlsx")), key: key, header: "")
        let line = #"{"text": "first", "response": "kept", "confidence": null, "response_names": null, "response_entities": null}"#
        try partial.append([line + "\n"], unanswered: 0)
        #expect(try await applied(to: file, output: "f.xlsx").map { $0["response"] } == ["kept", "[1, 2, 3, 3, 0, 3]"])
    }
}
