import Autodidact
import Composition
import Foundation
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
