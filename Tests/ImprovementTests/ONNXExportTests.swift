import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary
import Testing

@testable import Improvement

@Suite("Exporting a predictor as ONNX")
struct ONNXExportTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func improved(sure: Double? = nil) async throws -> RunStore {
        let store = try scratch.store()
        let rows = (0..<600).map { (row: Int) -> String in row % 2 == 0 ? "late parcel \(row),delivery" : "paid twice \(row),billing" }
        var request = ImprovementRequest(file: try scratch.write("rows.csv", ["text,label"] + rows), seconds: 600)
        (request.by, request.embeddings, request.sure) = (.encoder, "words", sure)
        _ = try await request.run(in: store, environment: NoteLog().environment())
        return store
    }

    private func exists(_ name: String) -> Bool { FileManager.default.fileExists(atPath: scratch.path(name)) }

    private func url(_ name: String) -> URL { URL(fileURLWithPath: scratch.path(name)) }

    /// The contents of all files below a folder, by their relative paths.
    private func files(in folder: String) throws -> [String: Data] {
        let names = try FileManager.default.subpathsOfDirectory(atPath: scratch.path(folder)).filter { !exists("\(folder)/\($0)/") }
        return Dictionary(uniqueKeysWithValues: try names.map { ($0, try Data(contentsOf: url("\(folder)/\($0)"))) })
    }

    @Test("it is written alone or beside the model, never over a folder, and says that no answer is sure")
    func folders() async throws {
        let store = try await improved(sure: 0.8)
        let notes = NoteLog()
        var request = ExportRequest(run: "last")
        request.onnx = scratch.path("alone")
        let alone = try await request.run(in: store, environment: notes.environment())
        #expect(alone.onnx == request.onnx && alone.model == nil && alone.winner == "linear model on words")
        #expect(alone.text.contains("as ONNX") && notes.mention("marks no answer as sure"))
        #expect(["predictor.py", "autodidact-onnx.json", "requirements.txt", "README.md"].allSatisfy { exists("alone/" + $0) })

        request.model = scratch.path("model")
        await #expect(throws: BadInput.self) { try await request.run(in: store) }
        #expect(!exists("model"))
        request.onnx = scratch.path("beside")
        let both = try await request.run(in: store)
        #expect(both.onnx == request.onnx && both.model == request.model && exists("model/predictor") && exists("beside/predictor.py"))
    }

    @Test("an opened model writes the same files as the command, also if its own files are gone, and blames a faulty folder")
    func fromMemory() async throws {
        let store = try await improved()
        var request = ExportRequest(run: "last")
        (request.model, request.onnx) = (scratch.path("model"), scratch.path("command"))
        _ = try await request.run(in: store)
        let stored = try await ImprovedModel(named: "last", in: store)
        let loaded = try await ImprovedModel(contentsOf: url("model"))
        try FileManager.default.removeItem(at: url("model"))
        for (name, model) in [("stored", stored), ("loaded", loaded)] {
            try await model.exportONNX(to: url(name))
            #expect(try files(in: name) == files(in: "command"))
        }
        let errors = [
            await #expect(throws: ModelError.self) { try await loaded.exportONNX(to: url("loaded")) },
            await #expect(throws: ModelError.self) { try await loaded.exportONNX(to: url("absent/graphs")) },
            await #expect(throws: ModelError.self) { try await stored.export(to: url("absent/model")) },
        ]
        for error in errors {
            #expect(error?.property == "folder")
            #expect(error?.description.hasPrefix("`folder`: ") == true)
        }
    }

    @Test("an export to ONNX is named as such where an ordinary export is needed")
    func mistaken() async throws {
        var request = ExportRequest(run: "last")
        request.onnx = scratch.path("graphs")
        _ = try await request.run(in: try await improved())
        let rows = try scratch.write("new.csv", ["text", "parcel"])
        let applied = await #expect(throws: JobError.self) {
            try await ApplyRequest(run: scratch.path("graphs"), file: rows, output: scratch.path("out.csv")).run()
        }
        let opened = await #expect(throws: ModelError.self) { try await ImprovedModel(contentsOf: url("graphs")) }
        #expect([applied?.description, opened?.description].allSatisfy { $0?.contains("is an export to ONNX") == true })
    }

    @Test("a result without a predictor, a companion, and the model's own path are refused")
    func refusals() throws {
        let lack = #expect(throws: BadInput.self) { _ = try ONNXOutput(scratch.path("graphs"), of: nil, named: "last") }
        #expect(lack?.description.contains("--by predictor") == true && !exists(".graphs.partial"))
        var request = ExportRequest(run: "last")
        (request.onnx, request.model) = ("graphs", "graphs")
        #expect(throws: BadInput.self) { try request.validate() }
        (request.model, request.role) = ("model", "critic")
        #expect(throws: BadInput.self) { try request.validate() }
    }
}
