import Foundation
import TaskLibrary
import Testing

@testable import Composition

extension CommandLineTests {
    @Suite("--tools")
    struct ToolsTests {
        @Test("a task is played with documents, and faults of the option are named")
        func builtIns() async throws {
            try await Workplace.with { place in
                let files = FileManager.default
                for name in ["docs/old", "empty"] {
                    try files.createDirectory(at: place.folder.appendingPathComponent(name), withIntermediateDirectories: true)
                }
                try "The key is 7.".write(to: place.folder.appendingPathComponent("docs/old/key.md"), atomically: true, encoding: .utf16)
                try SumsFile.write(in: place, named: "docs/scan.pdf", ["%PDF"])
                try SumsFile.write(in: place, named: "facts.tsv", ["key\tis\t7"])
                try SumsFile.write(in: place, named: "rows.jsonl", (0..<200).map { #"{"prompt": "\#($0)+1=", "answer": "\#($0 + 1)"}"# })
                let folder = try DocumentFolder(place.folder.path + "/docs", named: "docs")
                #expect(folder.passages.map(\.source) == ["old/key.md"] && folder.passages.map(\.text) == ["The key is 7."])

                let models = Program.root.appendingPathComponent("Models").path
                func evaluate(_ tools: String...) async throws -> Program.Outcome {
                    let arguments =
                        ["eval", "--model", "seedling", "--models", models, "--conversation", "lines", "--task", "rows.jsonl"]
                        + ["--verifier", "number", "--problems", "2", "--k", "1", "--json"]
                    return try await Program.run(arguments + tools.flatMap { ["--tools", $0] }, in: place.folder)
                }
                let played = try await evaluate("search:docs")
                #expect(played.code == 0 && played.errors.contains("skipped 1 file: scan.pdf"), "\(played)")
                for (tools, words) in [
                    ("pyhton", "did you mean 'python'"), ("search", "write search:DIR"), ("search:empty", "has no text"),
                    ("graph:rows.jsonl", "rows.jsonl:1: field 'subject'"), ("exit 4", "ended with code 4"),
                ] {
                    let outcome = try await evaluate(tools)
                    #expect(outcome.failed(2, naming: words), "\(outcome)")
                }
                #expect(try await evaluate("search:docs/old", "search:facts.tsv").failed(2, naming: "two tools have the name 'search'"))
            }
        }
    }
}
