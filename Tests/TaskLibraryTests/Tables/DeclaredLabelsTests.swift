import Autodidact
import Testing
import Texts

@testable import RowFiles
@testable import TaskLibrary

@Suite("The names that a Parquet file declares for its labels")
struct DeclaredLabelsTests {
    private func read(_ bytes: [UInt8], answer: String? = nil, options: JobReader.Options = JobReader.Options()) async throws -> JobReader {
        try await JobReader(
            (name: "rows", bytes: bytes), test: nil, foundTests: [], fields: RowFields(answer: answer), kind: nil, hasDatabase: false,
            options: options, verifier: { kind -> any RowVerifier in kind == .entities ? EntityVerifier() : LabelVerifier() })
    }

    private func labels(replacing old: String = "billing", with new: String = "billing") throws -> [UInt8] {
        try TableFixture.bytes("named-labels.parquet").replacing(Array(old.utf8), with: Array(new.utf8))
    }

    @Test("names are found for nested fields, also in a compressed file", arguments: [false, true])
    func names(isCompressed: Bool) throws {
        let file = isCompressed ? try #require(Zlib.deflated(try labels(), as: .gzip)).bytes : try labels()
        let expected = ["label": ["billing", "delivery", "=account"], "origin.channel": ["mail", "chat"], "digit": ["0", "1"]]
        #expect(DeclaredLabels(inFile: file)?.names == expected)
    }

    @Test(
        "each version of datasets declares the names of tags",
        arguments: ["[§]", #"{"feature": §, "_type": "Sequence"}"#, #"{"feature": §, "length": -1, "_type": "List"}"#])
    func lists(feature: String) throws {
        let tags = feature.replacing("§", with: #"{"names": ["O", "B-PER"], "_type": "ClassLabel"}"#)
        #expect(DeclaredLabels(features: try JSONNode.read(#"{"tags": \#(tags)}"#)).names == ["tags": ["O", "B-PER"]])
    }

    @Test("other files declare none", arguments: ["pandas.parquet", "duckdb.parquet", "lines.jsonl.gz", "openpyxl.xlsx"])
    func others(name: String) throws { #expect(DeclaredLabels(inFile: try TableFixture.bytes(name))?.names == [:]) }

    @Test("a job keeps its numbers and its format, and records the names of its answer's column")
    func job() async throws {
        let reader = try await read(try labels())
        var options = JobReader.Options()
        options.readsLabelNames = false
        var unnamed = try await read(try labels(), options: options).job
        #expect(unnamed.header.labelNames == nil && unnamed.header.labels == ["0", "1", "2"])
        unnamed.header.labelNames = ["billing", "delivery", "=account"]
        #expect(try Job(file: reader.job.file(), named: "job") == unnamed)
        #expect(reader.notes.contains { $0.contains("from 0: 'billing', 'delivery', '=account'") })
        #expect(try await read(try labels(), answer: "digit").job.header.labelNames == nil)
    }

    @Test("damaged metadata is noted, and the rows are still read")
    func damage() async throws {
        let reader = try await read(try labels(replacing: #"{"info""#, with: #"?"info""#))
        #expect(reader.job.header.labelNames == nil && reader.notes.contains { $0.contains("metadata of rows is damaged") })
    }

    @Test("a later file without names keeps the learned ones, and one with other names is reported")
    func continued() async throws {
        var options = JobReader.Options()
        options.learned = try await read(try labels()).job.header
        let plain = try await read(try labels(replacing: "huggingface", with: "otherwriter"), options: options)
        #expect(plain.job.header.labelNames?.first == "billing")
        options.isTestOnly = true
        let renamed = try await read(try labels(with: "returns"), options: options)
        #expect(renamed.job.header.labelNames?.first == "billing")
        #expect(renamed.notes.contains { $0.contains("calls label 0 'returns', but the model has learned it as 'billing'") })
    }

    @Test("a later file or a test file that numbers the labels differently is refused")
    func renumbered() async throws {
        let moved = try labels(replacing: "delivery", with: "________").replacing(Array("=account".utf8), with: Array("delivery".utf8))
        var options = JobReader.Options()
        options.learned = try await read(try labels()).job.header
        let later = await #expect(throws: JobError.self) { try await read(moved, options: options) }
        #expect(later?.description.hasPrefix("rows: label 'delivery' has the number 2, but 1 in the model") == true)
        let tested = await #expect(throws: JobError.self) {
            try await JobReader(
                (name: "rows", bytes: try labels()), test: (name: "test", bytes: moved), foundTests: [], fields: RowFields(), kind: nil,
                hasDatabase: false, verifier: { _ in LabelVerifier() })
        }
        #expect(tested?.description.hasPrefix("test: label 'delivery' has the number 2, but 1 in rows") == true)
    }

    @Test("-1 is no label of a file that declares its labels")
    func undeclared() async throws {
        var reader = try await read(try labels())
        var rows = ["-1", "1"].map { Job.Row(line: 1, prompt: "p", reference: $0, response: $0) }
        reader.removeUndeclaredLabel(from: &rows, of: (name: "plain", bytes: Array("text,label".utf8)))
        #expect(rows.map(\.reference) == ["-1", "1"])
        reader.removeUndeclaredLabel(from: &rows, of: (name: "rows", bytes: try labels()))
        #expect(rows.map(\.reference) == [nil, "1"] && rows[0].response == nil)
    }

    @Test("the names of tags decide which tokens form an entity")
    func tags() async throws {
        let reader = try await read(try TableFixture.bytes("named-tags.parquet"))
        #expect(!reader.notes.contains { $0.contains("the tags are numbers") })
        let details = ResponseDetails(of: reader.job.header, parses: false)
        let cells = details.cells(of: "[1, 2, 3, 0]", to: AskedConversation([ConversationTurn(.user, "Ida Lund in Ulm")]))
        #expect(cells.map { $0.name } == ["response_names", "response_entities"])
        #expect(cells[0].text == #"["B-PER", "I-PER", "O", "B-LOC"]"#)
        #expect(cells[1].text == #"[{"text": "Ida Lund", "type": "PER"}, {"text": "Ulm", "type": "LOC"}]"#)
    }
}
