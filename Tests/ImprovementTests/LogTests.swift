import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Testing
import Texts

@testable import Improvement
@testable import RowFiles
@testable import TaskLibrary

@Suite("Logs of a model's use as rows")
struct LogTests {
    private static let system = #"You sort mail. Name the weather.\nUse one word."#
    private static let count = 200

    private static func text(_ index: Int) -> String { (index % 2 == 0 ? "snow on day " : "heat on day ") + "\(index * 67 % 1_009)" }
    private static func label(_ index: Int) -> String { index % 2 == 0 ? "cold" : "warm" }
    private static func question(_ index: Int) -> String { #"Mail: <m>\#(text(index))</m>\nWeather:"# }

    private static func messages(_ index: Int, system: String = system) -> String {
        #"[{"role": "system", "content": "\#(system)"}, {"role": "user", "content": "\#(question(index))"}]"#
    }

    private static func completion(_ index: Int, finish: String = "stop") -> String {
        #"{"choices": [{"finish_reason": "\#(finish)", "message": {"role": "assistant", "content": "\#(label(index))", "refusal": null}}]}"#
    }

    private static func pair(_ index: Int, system: String = system, response: String? = nil) -> String {
        #"{"request": {"model": "m", "messages": \#(messages(index, system: system))}, "response": \#(response ?? completion(index))}"#
    }

    private static func quoted(_ json: String) -> String { JSONNode.string(json).text }

    private static func span(_ index: Int) -> String {
        func attribute(_ name: String, _ json: String) -> String {
            #"{"key": "gen_ai.\#(name)", "value": {"stringValue": \#(quoted(json))}}"#
        }
        func parts(_ text: String) -> String { #"[{"type": "text", "content": "\#(text)"}]"# }
        let attributes = [
            attribute("system_instructions", parts(system)),
            attribute("input.messages", #"[{"role": "user", "parts": \#(parts(question(index)))}]"#),
            attribute("output.messages", #"[{"role": "assistant", "parts": \#(parts(label(index))), "finish_reason": "stop"}]"#),
        ]
        return #"{"startTimeUnixNano": "\#(1_000 + index)000000000", "attributes": [\#(attributes.joined(separator: ","))]}"#
    }

    /// The lines of a log; those that have times are written newest first.
    private static func lines(in format: String) -> [String] {
        let indices = Array(0..<count)
        switch format {
        case "responses":
            return indices.map { index in
                let item = #"{"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": "\#(label(index))"}]}"#
                return #"{"request": {"model": "m", "instructions": "\#(system)", "input": "\#(question(index))"}, "#
                    + #""response": {"object": "response", "status": "completed", "output": [{"type": "reasoning"}, \#(item)]}}"#
            }
        case "batch":
            return indices.map { #"{"custom_id": "r\#($0)", "method": "POST", "body": {"model": "m", "messages": \#(messages($0))}}"# }
                + indices.reversed().map { #"{"custom_id": "r\#($0)", "response": {"status_code": 200, "body": \#(completion($0))}}"# }
        case "LiteLLM":
            return indices.reversed().map {
                #"{"call_type": "acompletion", "startTime": \#($0).5, "messages": \#(messages($0)), "response": \#(completion($0))}"#
            }
        case "Langfuse":
            return indices.reversed().map { index in
                let output = quoted(#"{"role": "assistant", "content": "\#(label(index))"}"#)
                return
                    #"{"type": "GENERATION", "trace_id": "t", "start_time": "2026-05-29 13:\#(10 + index / 10):1\#(index % 10).963000", "#
                    + #""input": \#(quoted(messages(index))), "output": \#(output)}"#
            }
        case "OpenTelemetry":
            return stride(from: count - 50, through: 0, by: -50).map { first in
                #"{"resourceSpans": [{"scopeSpans": [{"spans": [\#((first..<first + 50).map(span).joined(separator: ","))]}]}]}"#
            }
        default: return indices.map { pair($0) }
        }
    }

    @Test(
        "each format gives the same rows without their template, and the latest are the test",
        arguments: ["pairs", "responses", "batch", "LiteLLM", "Langfuse", "OpenTelemetry"])
    func formats(format: String) async throws {
        let job = try await Scratch().job("log.jsonl", Self.lines(in: format)).job
        #expect(job.header.kind == .labels && job.header.isLog == true)
        let expected = (0..<Self.count).map { "\(Self.text($0)) \(Self.label($0))" }
        #expect(job.rows.map { "\($0.prompt) \($0.response ?? "")" }.sorted() == expected.sorted())
        #expect(Set(job.answered(.sealed).map(\.prompt)) == Set((160..<Self.count).map(Self.text)))
    }

    @Test("failures, cut and withheld answers, other bodies and a half-written line are left out, each with its first line")
    func flaws() async throws {
        let responses = [
            #"{"error": {"message": "busy"}}"#, Self.completion(0, finish: "length"), Self.completion(0, finish: "RECITATION"),
            #""redacted-by-litellm""#, #"{"model": "e", "data": [], "usage": {}}"#,
            #""co... (litellm_truncated skipped 9 chars.) ...ld""#, #"{"role": "assistant", "content": ""}"#,
        ]
        let flawed = responses.enumerated().map { Self.pair(900 + $0, response: $1) }
        let prepared = try await Scratch().job("log.jsonl", flawed + Self.lines(in: "pairs") + [#"{"request": {"mess"#])
        #expect(prepared.job.rows.count == Self.count)
        let notes = prepared.notes.joined(separator: "\n")
        for (line, flaw) in LoggedCall.Flaw.allCases.enumerated() {
            #expect(notes.contains(try Regex("1 \(flaw.rawValue) \\(first \\S+:\(line + 1)\\)")), "\(notes)")
        }
        #expect(notes.contains("1 row left out that cannot be read"))
    }

    private func job(answering answer: (Int) -> String) async throws -> Job {
        try await Scratch().job("log.jsonl", (0..<1_000).map { Self.pair($0, response: Self.quoted(answer($0))) }).job
    }

    @Test("reasoning in the content is not part of the answer")
    func reasoning() async throws {
        let job = try await job { "<think>Mail \($0) is about weather.</think>\n" + Self.label($0) }
        #expect(job.header.kind == .labels)
        #expect(Set(job.rows.map(\.response)) == ["cold", "warm"])
    }

    @Test("amounts keep their spelling, and dates do not become labels")
    func spelling() async throws {
        let amounts = try await job { "$\($0 + 1),200.00" }
        #expect(amounts.header.kind == .exact)
        #expect(amounts.rows.contains { $0.response == "$1,200.00" })
        let dates = try await job { "2024-\(10 + $0 % 3)-\(10 + $0 % 19)" }
        #expect(dates.header.kind == .exact)
    }

    @Test("members that the log's objects always state come back as null")
    func nullMembers() async throws {
        let job = try await job { #"{"weather": "\#(Self.label($0))", "day": \#($0 % 2 == 0 ? "null" : "\($0)")}"# }
        #expect(job.header.restoringNulls(in: #"{"weather": "cold"}"#) == #"{"weather":"cold","day":null}"#)
        #expect(job.header.restoringNulls(in: #"{"day": 3}"#) == #"{"day":3}"#)
    }

    @Test("the largest job is read unless another is named, and a date or retrieved text makes no job")
    func jobs() async throws {
        let scratch = try Scratch()
        let main = (0..<Self.count).map { Self.pair($0, system: Self.system + #"\nToday is 2026-05-29.\nFact number \#($0 % 40)."#) }
        let lines = (300..<400).map { Self.pair($0, system: "Translate it into French.") } + main
        let first = try await scratch.job("log.jsonl", lines)
        #expect(first.job.rows.count == Self.count && first.notes.contains { $0.hasPrefix("the log has 2 jobs (1: 200 calls") })
        let tomorrow = ConversationTurn(.system, "You sort mail. Name the weather.\nUse one word.\nToday is 2026-05-30.\nFact number 77.")
        let request = Inquiry(AskedConversation([tomorrow, ConversationTurn(.user, "Mail: <m>hail</m>\nWeather:")]))
        #expect(first.job.header.question(in: request, instruction: "")?.transcript == "Today is 2026-05-30.\nFact number 77.\n\nhail")
        let second = try await scratch.job("log.jsonl", lines) { $0.job = 2 }
        #expect(second.job.rows.count == 100 && second.job.header.question(in: request, instruction: "") == nil)
        #expect(await refusal { _ = try await scratch.job("log.jsonl", lines) { $0.job = 3 } }.contains("has 2 jobs"))
    }

    @Test("instructions in the users' messages tell jobs apart, and greetings do not")
    func openings() {
        func sizes(_ openings: [String]) -> [Int] {
            let requests = (0..<90).map { AskedConversation([ConversationTurn(.user, openings[$0 % 3] + "text \($0)")]) }
            return LoggedJobs.groups(of: requests, formats: requests.map { _ in .text }).map(\.count)
        }
        #expect(sizes(["Classify: ", "Classify: ", "Summarise: "]) == [60, 30])
        #expect(sizes(["Dear Customer Support Team,\n", "Subject: ", ""]) == [90])
    }

    @Test("frequent prompts of a log are learned, although they recur among the latest calls")
    func repetitions() async throws {
        let lines = (0..<1_000).map { #"{"id": \#($0), "# + Self.pair($0 % Self.count).dropFirst() }
        #expect(try await Scratch().job("log.jsonl", lines).job.answered(.sealed).count == 40)
    }

    @Test("a folder with both files of a batch is read, and one of them alone is refused with the remedy")
    func batchFolder() async throws {
        let scratch = try Scratch()
        let lines = Self.lines(in: "batch")
        let message = await refusal { _ = try await scratch.job("in.jsonl", Array(lines.prefix(Self.count))) }
        #expect(message.contains("only the requests of a batch"))
        let prepared = try await scratch.job("out.jsonl", Array(lines.suffix(Self.count))) { $0.file = scratch.folder.path }
        #expect(prepared.job.rows.count == Self.count)
        #expect(try await CheckRequest(task: TaskRequest(scratch.folder.path)).run().problems == Self.count)
    }

    /// A gzip file with a member for each line.
    private static func gzip(_ lines: [String]) throws -> [UInt8] {
        func little(_ number: Int, _ count: Int) -> [UInt8] { (0..<count).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } }
        return try lines.flatMap { line -> [UInt8] in
            let bytes = Array((line + "\n").utf8)
            let header: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 0, 1]
            let sum = Int(try Zlib.crc32(bytes[...]))
            return Array([header, little(bytes.count, 2), little(~bytes.count, 2), bytes, little(sum, 4), little(bytes.count, 4)].joined())
        }
    }

    @Test("each file of a batch may be gzipped, and a damaged one is named", arguments: [[0], [1], [2], [0, 1, 2]])
    func gzippedBatch(packed: [Int]) async throws {
        let scratch = try Scratch()
        let lines = Self.lines(in: "batch")
        let failure = #"{"id": "batch_req_0", "custom_id": "r0", "response": null, "error": {"code": "batch_expired"}}"#
        let files = [Array(lines.prefix(Self.count)), Array(lines.suffix(Self.count).dropLast()), [failure]]
        for (index, rows) in files.enumerated() {
            let bytes = packed.contains(index) ? try Self.gzip(rows) : Array(rows.joined(separator: "\n").utf8)
            try Data(bytes).write(to: URL(fileURLWithPath: scratch.path("\(index).jsonl" + (packed.contains(index) ? ".gz" : ""))))
        }
        defer { withExtendedLifetime(scratch) {} }
        let check = CheckRequest(task: TaskRequest(scratch.folder.path))
        #expect(try await check.run().problems == Self.count - 1)
        try Data(try Self.gzip([failure]).dropLast(20)).write(to: URL(fileURLWithPath: scratch.path("cut.jsonl.gz")))
        let message = await refusal { _ = try await check.run() }
        #expect(message.contains("cut.jsonl.gz") && message.contains("compress it again"))
    }

    @Test(
        "a file of a batch may have one line, or none",
        arguments: [
            "", "\n", #"{"custom_id": "r0", "response": null, "error": {"code": "batch_expired", "message": "expired"}}"#,
            #"{"custom_id":"r0","error":{"code":"batch_expired"}}"#,
        ])
    func shortBatchFile(errors: String) async throws {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let lines = Self.lines(in: "batch")
        try scratch.write("input.jsonl", Array(lines.prefix(Self.count)))
        try scratch.write("output.jsonl", Array(lines.suffix(Self.count).dropLast()))
        try Data(errors.utf8).write(to: URL(fileURLWithPath: scratch.path("errors.jsonl")))
        #expect(try await CheckRequest(task: TaskRequest(scratch.folder.path)).run().problems == Self.count - 1)
    }

    @Test("a server's journal is a log")
    func journal() async throws {
        let scratch = try Scratch()
        let answers = (0..<Self.count).map { index in
            RecordedAnswer(
                id: "a\(index)", time: Double(index), user: "", question: "Name the weather.\n\n" + Self.text(index),
                responses: [Self.label(index)], weights: "")
        }
        try UseStore(folder: try scratch.store().folder).add(answers)
        let job = try await scratch.job("unused", []) { $0.file = scratch.path("store/use.sqlite") }.job
        #expect(job.header.labels == ["cold", "warm"] && Set(job.rows.map(\.prompt)) == Set((0..<Self.count).map(Self.text)))
    }

    @Test(
        "ordinary rows with the names of a log's fields are no log",
        arguments: [
            #""request": "TEXT", "response": "LABEL""#, #""custom_id": "1", "error": "none", "text": "TEXT", "label": "LABEL""#,
            #""call_type": "billing", "messages": [{"role": "user", "content": "TEXT"}], "label": "LABEL""#,
        ])
    func ordinary(members: String) async throws {
        let lines = (0..<Self.count).map {
            "{" + members.replacing("TEXT", with: Self.text($0)).replacing("LABEL", with: Self.label($0)) + "}"
        }
        let job = try await Scratch().job("rows.jsonl", lines).job
        #expect(job.header.isLog == nil && job.rows.count == Self.count)
    }

    @Test("--sure on a log reports agreement, and marks new rows of the job as sure, also after an export")
    func sure() async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        let environment = NoteLog().environment()
        var request = ImprovementRequest(file: try scratch.write("log.jsonl", Self.lines(in: "pairs")), seconds: 600)
        request.by = .encoder
        request.embeddings = "words"
        request.sure = 0.9
        let result = try await request.run(in: store, environment: environment)
        #expect(result.sure?.isCertified == true && result.sure?.n == 40 && result.isAgreement == true)
        #expect(!result.text().lowercased().contains("accuracy") && result.text().contains("at least 90.0 % of its sure answers"))

        var export = ExportRequest(run: "last")
        export.model = scratch.path("better")
        _ = try await export.run(in: store, environment: environment)
        let usual = Self.pair(1).replacing(Self.text(1), with: "heat on day")
        let novel = Self.pair(1).replacing(Self.text(1), with: "please cancel my heat pump order")
        let long = Self.pair(1).replacing(Self.text(1), with: String(repeating: "heat on day ", count: 30))
        let chat = #"{"messages": [{"role": "system", "content": "Translate it."}, {"role": "user", "content": "heat on day"}]}"#
        let file = try scratch.write("new.jsonl", [usual, novel, long, Self.pair(501, system: "Translate it."), chat])
        for (model, output) in [("last", "a.jsonl"), (scratch.path("better"), "b.jsonl")] {
            _ = try await ApplyRequest(run: model, file: file, output: scratch.path(output)).run(in: store, environment: environment)
            let rows = try scratch.text(output).split(separator: "\n").map { try JSONNode.read(String($0)) }
            #expect(rows.map { $0[["sure"]] } == [.bool(true), .bool(false), .bool(false), .bool(false), .bool(false)])
        }

        request.sure = 0.99
        let lacking = try await request.run(in: store, environment: environment)
        #expect(lacking.sure?.isCertified == false && (259...400).contains(lacking.sure?.rowsLacking ?? 0))
    }

    @Test("a smaller share of the risk needs more evidence")
    func sharedRisk() async throws {
        let scratch = try Scratch()
        var request = ImprovementRequest(file: try scratch.write("log.jsonl", Self.lines(in: "pairs")), seconds: 600)
        request.by = .encoder
        request.embeddings = "words"
        request.sure = 0.9
        // Forty right answers have the chance 0.015 at an accuracy of 90 %.
        request.sureRisk = 0.01
        let result = try await request.run(in: try scratch.store(), environment: NoteLog().environment())
        #expect(result.sure?.isCertified == false && result.sure?.passed.right == 40)
    }

    @Test(
        "an encoder that is named as the model is referred to --embeddings",
        arguments: ["bert", "distilbert", "roberta", "mpnet", "modernbert"])
    func encoderAsModel(type: String) async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        try FileManager.default.createDirectory(atPath: scratch.path("model"), withIntermediateDirectories: true)
        for name in ["config.json", "tokenizer.json", "model.safetensors"] {
            try scratch.write("model/" + name, [#"{"model_type": "\#(type)"}"#])
        }
        let request = ImprovementRequest(file: try scratch.signs(), seconds: 600, model: scratch.path("model"))
        #expect(await refusal { _ = try await request.run(in: store) }.contains("--embeddings"))
    }

    @Test("a language model that is named as the encoder is referred to --model", arguments: ["llama", "qwen3", "qwen3_5"])
    func modelAsEncoder(type: String) async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        try FileManager.default.createDirectory(atPath: scratch.path("model"), withIntermediateDirectories: true)
        for name in ["config.json", "tokenizer.json", "model.safetensors"] {
            try scratch.write("model/" + name, [#"{"model_type": "\#(type)"}"#])
        }
        var request = ImprovementRequest(file: try scratch.signs(), seconds: 600)
        request.embeddings = scratch.path("model")
        let message = await refusal { _ = try await request.run(in: store) }
        #expect(message.contains("holds a language model (\(type)); name it with --model"), "\(message)")
    }

    @Test("--sure takes a share in any usual spelling, and refuses jobs whose answers are not right or wrong")
    func sureOption() async throws {
        #expect(["97%", "97 %", "97", "0.97", "0,97"].allSatisfy { ImprovementRequest.share(in: $0) == 0.97 })
        #expect(ImprovementRequest.share(in: "high") == nil)
        let message = await refusal {
            _ = try await Scratch().job("rows.csv", ["text,score"] + (0..<100).map { "row \($0),\($0 % 7).5" }) {
                $0.kind = .scores
                $0.sure = 0.9
            }
        }
        #expect(message.hasPrefix("--sure: scores"))
    }
}
