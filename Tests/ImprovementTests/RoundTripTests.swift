import Autodidact
import Composition
import Foundation
import Predictors
import Randomness
import RunStore
import TaskLibrary
import Testing
import Texts

@testable import Improvement

@Suite("The round trip of answers in generated files")
struct RoundTripTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// Expects that each row is learned with its right response, which passes the verifier and comes back from its target.
    private func expectRoundTrip(of rows: [GeneratedRows.Row], kind: JobKind) async throws {
        var request = ImprovementRequest(file: try scratch.write("rows.jsonl", rows.map(\.line)))
        if kind == .queries { request.database = try scratch.database() }
        try await ProgramHost.with(.sandbox, in: RunEnvironment()) { [request] host in
            let prepared = try await PreparedJob(request, host: host)
            let job = try Job(file: try prepared.job.file(), named: "task.job")
            try #require(job.header.kind == kind)
            let missing = rows.count - job.rows.count
            try #require(missing == 0 || prepared.notes.contains { $0.hasPrefix("\(missing) near duplicate") }, "\(prepared.notes)")
            let wrong = job.rows.first { $0.response?.withoutOuterSpace != rows[$0.line - 1].response }
            #expect(wrong == nil)
            // Programs need a sandbox, and have their own tests.
            if kind == .programs { return }
            let task = try JobTask(job, programs: host)
            #expect(try await task.trySolutions(files: prepared.files) == nil)
            #expect(try await RoundTrip(of: task).notes(place: prepared.files.place(of:)) == [])
            guard let codec = job.header.codec else {
                #expect(![JobKind.labels, .labelSets, .scores, .entities, .passages].contains(kind))
                return
            }
            for problem in task.problems where problem.split != .sealed {
                let row = try #require(task.row(of: problem))
                let response = codec.response(for: try #require(codec.target(of: row)), to: row.prompt)
                let verdict = await task.verifier.verdict(on: response, for: problem)
                try #require(verdict.isCorrect, "\(response) for \(row)")
            }
        }
    }

    @Test("every kind of job learns what its cells mean", arguments: JobKind.allCases, 0..<4)
    func kinds(kind: JobKind, style: Int) async throws {
        var source = GeneratedRows(seed: style)
        try await expectRoundTrip(of: source.rows(of: kind, style: style, count: kind == .preferences ? 200 : 60), kind: kind)
    }

    @Test("offsets name the entities in the text as the file has it, however they are counted", arguments: 0..<12)
    func offsets(style: Int) async throws {
        var source = GeneratedRows(seed: style)
        let rows = source.rowsWithOffsets(style: style)
        try await expectRoundTrip(of: rows, kind: .objects)
        let job = try await scratch.job("rows.jsonl", rows.map(\.line)).job
        let codec = try #require(job.header.codec)
        for row in job.rows {
            guard case .spans(let spans)? = codec.target(of: row) else { throw JobError("line \(row.line) has no spans") }
            let scalars = Array(codec.texts(in: row.prompt)[0].unicodeScalars)
            let marked: [String] = spans.map { String(String.UnicodeScalarView(scalars[$0.range])) }
            try #require(marked.count == 2 && GeneratedRows.names.contains(marked[0]) && GeneratedRows.cities.contains(marked[1]))
        }
    }

    /// Trains the linear model on some lines.
    private func improve(_ lines: [String]) async throws -> RunStore {
        var request = ImprovementRequest(file: try scratch.write("rows.jsonl", lines), seconds: 600)
        request.by = .encoder
        request.embeddings = "words"
        let store = try scratch.store()
        _ = try await request.run(in: store, environment: NoteLog().environment())
        return store
    }

    /// The responses that `apply` writes.
    private func responses(of model: String, to lines: [String], in store: RunStore) async throws -> [String] {
        let output = "\(UUID().uuidString).jsonl"
        let request = ApplyRequest(run: model, file: try scratch.write("new.jsonl", lines), output: scratch.path(output))
        _ = try await request.run(in: store, environment: NoteLog().environment())
        return try scratch.text(output).split(whereSeparator: \.isNewline).map { line in
            guard case .string(let response)? = try JSONNode.read(String(line))[["response"]] else { return "" }
            return response
        }
    }

    @Test("apply, a served predictor and its export count offsets in the user's text", arguments: [0, 1])
    func applied(style: Int) async throws {
        var source = GeneratedRows(seed: style)
        let store = try await improve(source.rowsWithOffsets(style: style, count: 120).map(\.line))
        let rows = source.rowsWithOffsets(style: style, count: 30)
        let expected: [String] = rows.map(\.response)
        #expect(try await responses(of: "last", to: rows.map(\.line), in: store) == expected)

        var export = ExportRequest(run: "last")
        export.model = scratch.path("exported")
        _ = try await export.run(in: store, environment: NoteLog().environment())
        #expect(try await responses(of: scratch.path("exported"), to: rows.map(\.line), in: store) == expected)

        let winner = try #require(try store.winner(named: "last"))
        let policy = PredictorPolicy(try winner.predictor(cores: RunEnvironment().cores), header: winner.header)
        let requests = try rows.map { row -> SamplingRequest in
            guard case .string(let text)? = try JSONNode.read(row.line)[["text"]] else { throw JobError("a row has no text") }
            let prompt = policy.prompt(of: AskedConversation([ConversationTurn(.user, text)]))
            return SamplingRequest(prompt: prompt, count: 1, key: SeedTree(root: 0))
        }
        let served = try await policy.sample(requests, options: SamplingOptions.greedy(maximumTokens: 1))
        #expect(served.map { policy.decode($0[0].tokens) } == expected)
    }

    @Test("a file with one row of tokens gets one row of tags", arguments: ["tokens", "words"])
    func oneRow(column: String) async throws {
        var source = GeneratedRows(seed: 0)
        let rows = source.rows(of: .entities, style: 0, count: 80)
        let store = try await improve(rows.map { $0.line.replacing("\"tokens\"", with: column.jsonLiteral) })
        let tokens = #"["Today", " ", "Mira Falk", "Lund", "to", "Oslo", "7"]"#
        let files: [[String]] = [
            [#"{"\#(column)": \#(tokens)}"#], [#"{"\#(column)": \#(tokens), "tags": \#(rows[0].response)}"#],
            [#"{"id": 1, "\#(column)": \#(tokens), "spans": [{"text": "Oslo"}]}"#], ["{", #""\#(column)": \#(tokens)"#, "}"],
            ["Today O", "🚢 O", "Zoë B-PER", "Lund I-PER", "to O", "Oslo B-LOC", "7 O"],
        ]
        for lines in files { #expect(try await responses(of: "last", to: lines, in: store) == [rows[0].response], "\(lines)") }
    }

    @Test("check and improve count the rows that fail, and show the first")
    func failures() async throws {
        let lines = (1...60).map { line -> String in
            let answer = line == 9 ? #"["Ida", "Eve"]"# : line % 20 == 0 ? #"["Al", "Ida"]"# : #"["Ida", "Al"]"#
            return #"{"text": "Ida met Al on day \#(line).", "entities": {"people": \#(answer)}}"#
        }
        let notes = try await scratch.job("rows.jsonl", lines).notes
        let remarks = try await CheckRequest(task: TaskRequest(scratch.path("rows.jsonl"))).run().remarks
        for said in [notes, remarks] {
            #expect(said.contains { $0.contains("neither learn nor give 1 answer") && $0.contains("rows.jsonl:9)") }, "\(said)")
            #expect(said.contains { $0.contains("cannot write 3 answers as given") && $0.contains("rows.jsonl:20)") }, "\(said)")
        }
    }
}
