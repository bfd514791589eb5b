import Autodidact
package import Composition
package import Foundation
import Remote
import Reports
import RunStore
import TaskLibrary
import Tensors
import Texts

/// The work of one `Model` of the Python package: it trains or opens an `ImprovedModel`, and keeps it loaded for later requests.
///
/// Requests and replies are lines of JSON, described by `PythonRequest` and `PythonReply`.
package actor PythonSession {
    private let environment: RunEnvironment
    private let write: @Sendable (Data) -> Void
    private var model: ImprovedModel?

    /// - Parameter write: Sends a line, which ends in a line break.
    package init(environment: RunEnvironment, write: @escaping @Sendable (Data) -> Void) {
        self.environment = environment
        self.write = write
    }

    /// Handles requests in their order; at their end it cancels the work that is left, since Python has gone.
    package func handle(_ lines: AsyncStream<String>) async {
        let decoder = JSONDecoder()
        var work: Task<Void, Never>?
        for await line in lines {
            let request = Result { try decoder.decode(PythonRequest.self, from: Data(line.utf8)) }
            if case .success(.stop) = request {
                work?.cancel()
                continue
            }
            await work?.value
            work = Task {
                do { try send(try await reply(to: try request.get())) } catch { sendKnown(PythonReply(error)) }
            }
        }
        work?.cancel()
        await work?.value
    }

    private func reply(to request: PythonRequest) async throws -> PythonReply {
        switch request {
        case .improve(let arguments, let store, let cores):
            return keep(try await improve(arguments, store: store, in: try environment(on: cores, device: arguments.device)))
        case .load(let path, let store, let cores, let device):
            return keep(try await load(path, store: store, in: try environment(on: cores, device: device)))
        case .answerTexts(let texts):
            let model = try loaded()
            try model.checkReadsOneText(remedy: "give a frame or dictionaries with these columns", property: "rows")
            return .answers(list: try await model.answers(to: texts).map { $0.map(PythonReply.Answer.init) })
        case .answerRows(let rows):
            return .answers(list: try await loaded().answers(toJSONRows: rows).map { $0.map(PythonReply.Answer.init) })
        case .export(let folder):
            try await loaded().export(to: URL(fileURLWithPath: folder))
            return .exported
        case .exportONNX(let folder):
            try await exportONNX(to: URL(fileURLWithPath: folder))
            return .exported
        case .stop:
            preconditionFailure("a stop is handled when it arrives")
        }
    }

    private func improve(_ arguments: PythonArguments, store: String, in environment: RunEnvironment) async throws -> ImprovedModel {
        let request = try arguments.request()
        let input = ImprovedModel.Training.Input(wording: LibraryWording(language: .python, files: arguments.files ?? [:]))
        let training = ImprovedModel.Training(request, on: input, environment: environment) {
            try RunStore(folder: OutputPath.madeFolder(store, for: "--store", on: environment.world.disk))
        }
        for await event in training {
            switch event {
            case .began: sendKnown(.began(seconds: request.seconds))
            case .message(let text): sendKnown(.message(text: text))
            case .trial(let trial): sendKnown(.trial(name: trial.name, score: trial.text))
            case .stage(let stage): sendKnown(.trial(name: stage.recipe, score: stage.course))
            }
        }
        return try await training.model
    }

    private func load(_ path: String, store: String?, in given: RunEnvironment) async throws -> ImprovedModel {
        var environment = given
        environment.notify = { [self] in sendKnown(.message(text: $0)) }
        do {
            guard let store else {
                let url = URL(fileURLWithPath: path)
                if RunStore.isTaken(url) || url.lastPathComponent == "last" && !FileManager.default.fileExists(atPath: path) {
                    throw ModelError(.invalidModel, #"`path` is no export; for a result in a store, write load("last", store=FOLDER)"#)
                }
                if environment.workerDevice != nil { return try await ImprovedModel.open(exportAt: url, environment: environment) }
                return try await ImprovedModel(contentsOf: url, cores: environment.cores)
            }
            let folder = URL(fileURLWithPath: store)
            guard RunStore.isTaken(folder) else {
                throw ModelError(.invalidArgument, "`store`: there is no run store in '\(store.shown)'", property: "store")
            }
            return try await ImprovedModel(named: path, in: try RunStore(folder: folder), environment: environment)
        } catch let error as ModelError where error.code == .invalidModel {
            guard error.description.hasPrefix("--device") else { throw ModelError(error.code, error.description, property: "path") }
            let said = LibraryWording(language: .python, files: [:]).message(error.description)
            throw ModelError(.invalidArgument, said.text, property: "device")
        }
    }

    private func exportONNX(to folder: URL) async throws {
        let model = try loaded()
        do { try await model.exportONNX(to: folder) } catch let error as ModelError where error.code == .invalidModel {
            throw ModelError(.invalidArgument, error.description, property: "onnx")
        }
        guard model.certifiedAccuracy != nil else { return }
        sendKnown(.message(text: "note: the ONNX export marks no answer as sure; for the promise of `sure`, export without `onnx`"))
    }

    private func environment(on cores: Int?, device: String?) throws(ModelError) -> RunEnvironment {
        var limited = environment
        limited.device = try PythonArguments.device(named: device)
        guard let cores else { return limited }
        guard cores >= 1 else { throw PythonArguments.refusal(of: "cores", "\(cores)", allowed: "whole numbers from 1") }
        limited.cores = Cores(min(cores, environment.cores.count))
        return limited
    }

    private func keep(_ opened: ImprovedModel) -> PythonReply {
        model = opened
        return .model(description: PythonReply.Model(opened))
    }

    private func loaded() throws(ModelError) -> ImprovedModel {
        guard let model else { throw ModelError(.invalidModel, "no model has been trained or loaded") }
        return model
    }

    private nonisolated func send(_ reply: PythonReply) throws { write(try JSONEncoder().encode(reply) + [UInt8(ascii: "\n")]) }

    /// Sends a reply that has only texts and finite numbers, so that it can always be encoded.
    private nonisolated func sendKnown(_ reply: PythonReply) {
        do { try send(reply) } catch { preconditionFailure("a reply cannot be encoded: \(error)") }
    }
}
