import Autodidact
import Foundation
import Improvement
import Testing
import Texts

@testable import Composition
@testable import TaskLibrary

/// The program at commit `32f52530` wrote the files in `Fixtures/32f52530`, and that at `d215eb2e` those in `Fixtures/format-8`;
/// they are never edited.
@Suite("Jobs, predictors and row digests that a release stored")
struct GoldenJobTests {
    private static let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/32f52530")

    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// A job file of format 7.
    private func job(_ name: String) throws -> Job {
        let job = try Job(storedAt: Self.fixtures.appendingPathComponent(name).path)
        #expect(job.header.autodidactJob == 7 && job.rows.count == 60)
        return job
    }

    /// The rows that `apply` writes for some texts; it must give no warning, and cut no text.
    private func answers(of export: String, to texts: [String]) async throws -> [JSONNode] {
        let notes = NoteLog()
        let file = try scratch.write("new.jsonl", texts.map { GeneratedRows.object(["text": $0.jsonLiteral]) })
        let request = ApplyRequest(run: Self.fixtures.appendingPathComponent(export).path, file: file, output: scratch.path("out.jsonl"))
        let summary = try await request.run(environment: notes.environment())
        #expect(summary.truncatedInputs == 0 && !notes.mention("warning"))
        let rows = try scratch.text("out.jsonl").split(separator: "\n").map { try JSONNode.read(String($0)) }
        try #require(rows.count == texts.count)
        return rows
    }

    @Test("each answer of a job comes back from its target", arguments: ["trips.job", "tags.job", "sheets.job"])
    func targets(name: String) throws {
        let job = try job(name)
        let codec = try #require(job.header.codec)
        for row in job.rows {
            let target = try #require(codec.target(of: row))
            #expect(codec.response(for: target, to: row.prompt) == row.response)
        }
    }

    @Test("a job keeps counting bytes from 1, up to an entity's last one")
    func offsets() throws {
        let job = try job("trips.job")
        let row = try #require(job.rows.first { $0.prompt == "Zoë to Köln 0" })
        guard case .spans(let spans)? = job.header.codec?.target(of: row) else { throw JobError("the row has no spans") }
        #expect(row.response == #"[[1, 4, "PER"], [9, 13, "LOC"]]"#)
        #expect(spans.map(\.range) == [0..<3, 7..<11])
    }

    @Test("a job keeps its spelling of tags, so that half a name is no entity")
    func tags() throws {
        let job = try job("tags.job")
        let (row, measure) = (job.rows[0], try #require(JobMeasure.all(for: job.header).first))
        let reference = try #require(row.reference)
        // The entities that are matched, stated and expected.
        let counts = measure.statistics(of: #"["per_b", "o", "o", "loc_b", "o"]"#, reference: reference, prompt: row.prompt)
        #expect(measure.key == "entityF1" && counts == [1, 2, 2])
    }

    @Test("a job of passages keeps telling -5 from 5", arguments: ["-5", "5"])
    func passages(response: String) async throws {
        let job = try job("sheets.job")
        let problem = job.problem(of: try #require(job.rows.first { $0.response == "-5" }))
        let isCorrect = try await ProgramHost.with(.sandbox, in: RunEnvironment()) { host -> Bool in
            await (try JobTask(job, programs: host)).verifier.verdict(on: response, for: problem).isCorrect
        }
        #expect(isCorrect == (response == "-5"))
    }

    @Test("a tagger of format 4 counts bytes in the user's text, and reads a long one whole")
    func tagger() async throws {
        let long = String(repeating: "Al to Oslo 1 ", count: 400) + "Bo to Ulm 2"
        let rows = try await answers(of: "byte-tagger", to: ["Zoë to Köln 70", "  é Ida to Ulm 71\r\n", long])
        #expect(rows[0][["response"]] == .string(#"[[1, 4, "PER"], [9, 13, "LOC"]]"#))
        #expect(rows[1][["response"]] == .string(#"[[6, 8, "PER"], [13, 15, "LOC"]]"#))
        #expect(rows[1][["response_entities"]]?.text == #"[{"text":"Ida","type":"PER"},{"text":"Ulm","type":"LOC"}]"#)
        guard case .string(let last)? = rows[2][["response"]] else { throw JobError("the long row has no response") }
        #expect(last.hasSuffix(#"[5201, 5202, "PER"], [5207, 5209, "LOC"]]"#))
    }

    @Test("an encoder of format 4 gives its answers, and is not sure of another meaning or length")
    func sureEncoder() async throws {
        // All pass the threshold and the check of words. The last is longer than the encoder's window.
        let cases: [(text: String, response: String, confidence: Double, isSure: Bool)] = [
            ("b m n o z", "even", 0.9992, true), ("b p p y", "odd", 0.9306, true), ("b p p p", "odd", 0.9907, false),
            ("a " + String(repeating: "m n o p ", count: 20) + "z", "odd", 0.9694, false),
        ]
        for (row, expected) in zip(try await answers(of: "sure-encoder", to: cases.map { $0.text }), cases) {
            let confidence = try #require(row[["confidence"]].flatMap { Double($0.text) })
            #expect(row[["response"]] == .string(expected.response), "\(expected.text)")
            #expect(row[["sure"]] == .bool(expected.isSure), "\(expected.text)")
            #expect(abs(confidence - expected.confidence) < 3e-4, "\(expected.text)")
        }
    }

    @Test("a job of format 8 and its predictor of format 5 keep tool calls as labels")
    func callLabels() async throws {
        let call = "<tool_call>\n" + #"{"name": "sort", "arguments": {"kind": "cold"}}"# + "\n</tool_call>"
        let folder = Self.fixtures.deletingLastPathComponent().appendingPathComponent("format-8")
        let job = try Job(storedAt: folder.appendingPathComponent("calls.job").path)
        #expect(job.header.autodidactJob == 8 && job.header.codec?.callsTools == true && job.header.codec?.names.contains(call) == true)
        let rows = try await answers(of: "../format-8/call-labels", to: ["Mail: snow on day 5", "Mail: snow in the lobby, please help"])
        #expect(rows[0][["response"]] == .string(call) && rows.map { $0[["sure"]] } == [.bool(true), .bool(false)])
    }

    @Test("row digests of format 2 name the row whose solution ran out of time, and know the split of all others")
    func omittedRow() async throws {
        let lines = (0..<90).map { number -> String in
            let code = "def f(x):\n    " + (number == 7 ? "while True: pass" : "return x + \(number)")
            return #"{"text": "Add \#(number).", "code": \#(code.jsonLiteral), "test_list": ["assert f(1) == \#(number + 1)"]}"#
        }
        let request = TaskRequest(try scratch.write("programs.jsonl", lines))
        let digests = try #require(try RowDigests.load(from: Self.fixtures.appendingPathComponent("omitted-row")))
        let omitted = try #require(digests.omitted)
        let task = try await ProgramHost.with(.sandbox, in: RunEnvironment()) { try await $0.task(request).omitting(omitted) }
        let kept = try #require(task.rows as? JSONLTask).problems
        #expect(digests.format == 2)
        #expect(kept.map { $0.line } == (1...90).filter { $0 != 8 })
        #expect(kept.allSatisfy { digests.rows.split(of: $0.problem.question) == $0.problem.split })
    }
}
