import Composition
import Foundation
import Improvement
import Testing

@Suite("Documents that a model answers")
struct AppliedDocumentTests {
    @Test("a document is converted, unless its records have the prompt's column")
    func rows() async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        let environment = RunEnvironment(modelsFolder: Scratch.models) { _ in }
        let lines = (0..<120).map { $0 % 2 == 0 ? "__label__cold snow, ice \($0)" : "__label__warm sun, sand \($0)" }
        var improvement = ImprovementRequest(file: try scratch.write("days.train", lines), seconds: 600)
        improvement.by = .encoder
        improvement.embeddings = "words"
        _ = try await improvement.run(in: store, environment: environment)

        let files = [
            ("new.yaml", "- text: snow, ice\n- text: sun, sand", "text"),
            ("tasks.json", #"[{"data": {"text": "snow, ice"}}, {"data": {"text": "sun, sand"}}]"#, "text"),
            (
                "own.jsonl",
                ["snow, ice", "sun, sand"].map { #"{"_task_hash":1,"text":"\#($0)","answer":"ignore"}"# }.joined(separator: "\n"),
                "_task_hash"
            ),
        ]
        for (name, text, column) in files {
            let request = ApplyRequest(run: "last", file: try scratch.write(name, [text]), output: scratch.path(name + ".out.jsonl"))
            _ = try await request.run(in: store, environment: environment)
            let written = try scratch.text(name + ".out.jsonl").split(separator: "\n")
            #expect(
                written.map { $0.contains("cold") } == [true, false] && written.allSatisfy { $0.hasPrefix("{\"\(column)\"") }, "\(written)")
        }
    }
}
