import Autodidact
import Composition
import Foundation
import Improvement
import Reports
import RunStore
import TaskLibrary
import TestSupport
import Testing

@Suite("An improvement at a training service")
struct ServiceImprovementTests {
    private static let seedling = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../Models/seedling").standardized

    /// Writes the built-in model's tokenizer with the characters of `BigramTable` as its vocabulary; it drops all others.
    private static func writeTokenizer(to folder: URL) throws {
        func object(_ name: String) throws -> [String: Any] {
            try #require(try JSONSerialization.jsonObject(with: Data(contentsOf: seedling.appendingPathComponent(name))) as? [String: Any])
        }
        var (tokenizer, config) = (try object("tokenizer.json"), try object("config.json"))
        var model = try #require(tokenizer["model"] as? [String: Any]), added = try #require(tokenizer["added_tokens"] as? [[String: Any]])
        let known = BigramTable.characters.map { String($0) } + ["<|endoftext|>"]
        model["vocab"] = Dictionary(uniqueKeysWithValues: zip(known, 0...))
        model["merges"] = [String]()
        added[0]["id"] = Int(BigramTable.end)
        tokenizer.merge(["model": model, "added_tokens": added]) { $1 }
        config.merge(["eos_token_id": Int(BigramTable.end), "pad_token_id": Int(BigramTable.end)]) { $1 }
        for (name, content) in ["tokenizer.json": tokenizer, "config.json": config] {
            try JSONSerialization.data(withJSONObject: content).write(to: folder.appendingPathComponent(name))
        }
    }

    @Test("trains its stages there, and answers a file from there", arguments: [JobKind.labels, .shortAnswers])
    func stages(kind: JobKind) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Self.writeTokenizer(to: folder)
        let (file, output) = (folder.appendingPathComponent("rows.csv"), folder.appendingPathComponent("answered.csv"))
        let rows = (0..<160).map { "\($0)\(["B,c", "C,d", "D,b"][$0 % 3])\n" }
        try Data(("text,answer\n" + rows.joined()).utf8).write(to: file)

        var traits = FakeTraits.plain
        traits.looks = 0
        let (service, store) = (FakeService(traits), try RunStore(folder: folder.appendingPathComponent("store")))
        let result = try await FakeTinkerServer(service: service, faults: FaultPlan()).serving { url in
            // The limit is never reached: the stage ends after its planned steps.
            var request = ImprovementRequest(file: file.path, seconds: 86_400, model: "tinker+\(url)/\(FakeService.baseModel)")
            request.kind = kind
            request.settings = ["backend.tokenizer=\(folder.path)", "recipe.learningRate=0.1"]
            let result = try await request.run(in: store)
            _ = try await ApplyRequest(run: "last", file: file.path, output: output.path).run(in: store)
            return result
        }
        #expect(result.stages.map(\.recipe) == ["sft"] && result.headline.hasPrefix("Better"), "\(result.text())")
        #expect(result.after.accuracy.value == 1 && result.before.accuracy.value < 0.6)
        let answered = try String(contentsOf: output, encoding: .utf8).split(whereSeparator: \.isNewline).dropFirst()
        #expect(answered.count == 160 && answered.map { $0.split(separator: ",") }.allSatisfy { $0[1] == $0[2] })
    }
}
