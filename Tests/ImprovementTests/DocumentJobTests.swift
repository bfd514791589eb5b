import Autodidact
import Composition
import Foundation
import TaskLibrary
import Testing

@testable import Improvement

@Suite("Jobs from documents and folders")
struct DocumentJobTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func paragraph(_ number: Int, question: String? = nil) -> String {
        let question = question ?? "\"What does shed \(number) hold?\""
        let answers = #"[{"text": "\#(100 + number) crates", "answer_start": 9}]"#
        return #"{"context": "It holds \#(100 + number) crates.", "qas": [{"question": \#(question), "answers": \#(answers)}]}"#
    }

    private func squad(_ paragraphs: [String]) -> [String] {
        [#"{"data": ["# + paragraphs.map { #"{"title": "Sheds", "paragraphs": [\#($0)]}"# }.joined(separator: ",") + "]}"]
    }

    @Test("each question of SQuAD's JSON is a row with its passage")
    func passages() async throws {
        let job = try await scratch.job("sheds.json", squad((0..<60).map { paragraph($0) })).job
        #expect(job.header.kind == .passages && job.rows.count == 60)
        #expect(job.rows[7].prompt == "It holds 107 crates.\n\nWhat does shed 7 hold?" && job.rows[7].response == "107 crates")
    }

    @Test("a faulty record is named by its path")
    func path() async throws {
        let paragraphs = (0..<60).map { paragraph($0, question: $0 == 5 ? #""\ud800""# : nil) }
        let error = await #expect(throws: TaskFileError.self) { try await scratch.job("sheds.json", squad(paragraphs)) }
        #expect(error.map { "\($0)" }?.contains("sheds.json, row 6 at data[5].paragraphs[0].qas[0]: ") == true)
    }

    @Test("a folder for each label is a job of labels")
    func folder() async throws {
        for label in ["even", "odd"] {
            try FileManager.default.createDirectory(atPath: scratch.path("mail/\(label)"), withIntermediateDirectories: true)
        }
        for number in 0..<60 { try scratch.write("mail/\(number % 2 == 0 ? "even" : "odd")/\(number).txt", ["m\(number)"]) }
        let job = try await scratch.job("unused", []) { $0.file = scratch.path("mail") }.job
        #expect(job.header.labels == ["even", "odd"] && job.rows.first { $0.prompt == "m7" }?.response == "odd")
    }

    @Test("a command that takes plain task files takes YAML too")
    func yaml() async throws {
        let path = try scratch.write("sums.yaml", (0..<60).map { "- prompt: \($0) + 1\n  answer: \($0 + 1)" })
        let findings = try await CheckRequest(task: TaskRequest(path, verifier: "number")).run()
        #expect(findings.problems == 60)
    }
}
