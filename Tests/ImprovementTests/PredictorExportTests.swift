import Autodidact
import Composition
import Foundation
import Predictors
import Reports
import RunStore
import Testing

@testable import Improvement

@Suite("The files of an exported predictor")
struct PredictorExportTests {
    private let scratch: Scratch
    private let environment = RunEnvironment(modelsFolder: Scratch.models)

    private static let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
    private static let member = "predictor/encoder-e05661426e15"

    init() throws { scratch = try Scratch() }

    /// The export of an improvement whose predictor is a model on words, or has been replaced by a stored encoder.
    private func export(of fixture: String? = "sentence-encoder") async throws -> URL {
        let store = try scratch.store()
        var request = ImprovementRequest(file: try scratch.signs(), seconds: 600)
        request.by = .encoder
        request.embeddings = "words"
        _ = try await request.run(in: store, environment: environment)
        let winner = try #require(try store.winner(named: "last"))
        if let fixture {
            try FileManager.default.removeItem(at: winner.folder)
            try FileManager.default.copyItem(
                at: Self.tests.appending(path: "ImprovementTests/Fixtures/format-6/\(fixture)"), to: winner.folder)
        }
        let folder = scratch.folder.appending(path: "out")
        try winner.export(try winner.predictor(cores: environment.cores), to: folder)
        return folder
    }

    private func answers(of export: URL) async throws -> [ModelAnswer] {
        let winner = try #require(try environment.winner(named: export.path))
        return try await winner.predictor(cores: environment.cores).predictions(for: ["u m q y y", "a x e"])
    }

    private func textFiles(in export: URL) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: export.path).filter { path in
            [".json", ".md", ".sha256", "SHA256SUMS"].contains { path.hasSuffix($0) }
        }
    }

    @Test("each file that decides an answer is named if it is changed or missing")
    func changes() async throws {
        let export = try await export()
        let unchecked = ["README.md", "autodidact-rows.json", ExportChecksums.fileName]
        let paths = try textFiles(in: export).filter { !unchecked.contains($0) }
        let expected = ["config.json", "1_Pooling/config.json", "modules.json", "tokenizer.json"].map { "\(Self.member)/\($0)" }
        #expect(Set(paths).isSuperset(of: expected + ["autodidact-job.json", "predictor/autodidact-predictor.json"]))
        for path in paths {
            let file = export.appending(path: path)
            let original = try Data(contentsOf: file)
            try (original + Data(" ".utf8)).write(to: file)
            let changed = await refusal { _ = try await answers(of: export) }
            #expect(changed.contains("\(file.lastPathComponent) has changed since the export"), "\(path): \(changed)")
            try FileManager.default.removeItem(at: file)
            let missing = await refusal { _ = try await answers(of: export) }
            #expect(missing.contains("\(file.lastPathComponent): there is no such file"), "\(path): \(missing)")
            try original.write(to: file)
        }
    }

    @Test("an edit is accepted once the list of checksums is deleted, and a damaged list is refused")
    func list() async throws {
        let export = try await export()
        let before = try await answers(of: export)
        let pooling = #"{"pooling_mode": "cls"}"#
        try Data(pooling.utf8).write(to: export.appending(path: Self.member + "/1_Pooling/config.json"))
        let list = export.appending(path: ExportChecksums.fileName)
        for content in ["", "abc  autodidact-job.json\n"] {
            try Data(content.utf8).write(to: list)
            #expect(await refusal { _ = try await answers(of: export) }.contains("\(ExportChecksums.fileName) is damaged"))
        }
        try FileManager.default.removeItem(at: list)
        #expect(try await answers(of: export) != before)
    }

    @Test("a copy with the line ends of Windows and a further file answers the same")
    func windows() async throws {
        let export = try await export()
        let before = try await answers(of: export)
        for file in try textFiles(in: export).map({ export.appending(path: $0) }) {
            let bytes: [UInt8] = try Data(contentsOf: file).flatMap { (byte: UInt8) -> [UInt8] in byte == 0x0A ? [0x0D, 0x0A] : [byte] }
            try Data(bytes).write(to: file)
        }
        try Data().write(to: export.appending(path: Self.member + "/desktop.ini"))
        #expect(try await answers(of: export) == before)
    }

    @Test(
        "the card names the class that loads each encoder",
        arguments: [("sentence-encoder", "SentenceTransformer"), ("passage-encoder", "AutoModelForQuestionAnswering")])
    func card(fixture: String, loader: String) async throws {
        _ = try await export(of: fixture)
        let card = try scratch.text("out/README.md")
        #expect(card.contains("- `predictor/encoder-") && card.contains("with `\(loader)`") && card.contains("untrained head"), "\(card)")
    }

    @Test("the card limits its figures to the whole predictor, and names a template only if one was removed")
    func caveat() async throws {
        _ = try await export()
        let card = try scratch.text("out/README.md")
        #expect(card.contains("hold only for the whole predictor as Autodidact runs it") && !card.contains("columns.template"), "\(card)")
        #expect(Winner.caveat(removesTemplate: true).hasSuffix("see `job.columns.template` in `autodidact-job.json`."))
    }

    @Test("the card of a model on words does not mention Python")
    func words() async throws {
        _ = try await export(of: nil)
        #expect(try !scratch.text("out/README.md").contains("Python"))
    }

    @Test(
        "a damaged encoder that the user names is refused before anything is stored, although words suffice",
        arguments: ["model.safetensors", "tokenizer.json"], [true, false])
    func damagedEncoder(file: String, isAlone: Bool) async throws {
        let folder = scratch.folder.appending(path: "encoder")
        try FileManager.default.copyItem(at: Self.tests.appending(path: "ParityTests/Fixtures/encoders/wordpiece"), to: folder)
        var checked = environment
        try checked.checkEncoderFolder(named: folder.path)
        try Data("broken".utf8).write(to: folder.appending(path: file))
        #expect(throws: BadInput.self) { try checked.checkEncoderFolder(named: folder.path) }

        let store = try scratch.store()
        var request = ImprovementRequest(file: try scratch.signs(), seconds: 600, model: isAlone ? nil : "seedling")
        if isAlone { request.by = .encoder } else { request.admitsPredictors = true }
        request.embeddings = folder.path
        let message = await refusal { _ = try await request.run(in: store, environment: environment) }
        #expect(message.hasPrefix("--embeddings: ") && message.contains(file), "\(message)")
        #expect(try ImprovementFolder.all(in: store).isEmpty)
    }

    @Test("the weights of an encoder that has been checked are not read again")
    func checkedEncoder() async throws {
        let folder = scratch.folder.appending(path: "encoder")
        try FileManager.default.copyItem(at: Self.tests.appending(path: "ParityTests/Fixtures/encoders/wordpiece"), to: folder)
        var checked = environment
        try checked.checkEncoderFolder(named: folder.path)
        try FileManager.default.removeItem(at: folder.appending(path: "model.safetensors"))
        // No model can learn these labels, so the search goes on to the encoder.
        let rows = (0..<100).map { (row: Int) -> String in "row \(row),\(row * row % 7 < 2 ? "ex" : "why")" }
        var request = ImprovementRequest(file: try scratch.write("rows.csv", ["text,label"] + rows), seconds: 600)
        request.by = .encoder
        request.embeddings = folder.path
        let result = try await request.run(in: try scratch.store(), environment: checked)
        #expect(result.trials?.contains { $0.name == "frozen encoder encoder" } == true, "\(result.text())")
    }
}
