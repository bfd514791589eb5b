import Autodidact
public import Composition
import Foundation
public import Reports
public import RunStore
import Texts

extension ImprovedModel {
    /// Opens the winner of an improvement in a store, or the model of a run that has learned rows.
    ///
    /// ```swift
    /// let model = try await ImprovedModel(named: "last", in: store)
    /// print(model.name, model.result?.headline ?? "untested")
    /// ```
    ///
    /// - Parameter name: An id, a prefix of one, or `last`.
    public init(named name: String, in store: RunStore, environment: RunEnvironment = RunEnvironment()) async throws {
        self = try await ModelError.catching(as: .invalidModel, property: "name") {
            try await Self.open(name, in: store, environment: environment.with(store), keeping: nil)
        }
    }

    /// The final test of its improvement, with scores, intervals and baselines; nil if it is untested, or was opened from an export.
    public var result: ImprovementResult? { (origin as? StoredModel)?.result }

    /// - Parameter scratch: The temporary folder that holds the store; nil if the store is the user's.
    static func open(_ name: String, in store: RunStore, environment: RunEnvironment, keeping scratch: ScratchFolder?) async throws
        -> ImprovedModel
    {
        var origin = StoredModel(store: store, environment: environment, scratch: scratch)
        switch try store.entry(named: name) {
        case .run(let run): origin.id = run.id
        case .improvement(let improvement, _): (origin.id, origin.result) = (improvement.id, improvement.result)
        }
        let source = try await AnswerSource(named: origin.id, environment: environment)
        guard let card = source.card else { throw BadInput("run \(origin.id) has learned a built-in task; open it with ModelRequest") }
        if source.languageModel?.base.url != nil {
            throw BadInput("the model of \(origin.id) is remote; answer with ApplyRequest, or serve it")
        }
        let answerer = try await ProgramHost.with(source.confinement, in: environment) { try await Answerer(source, host: $0) }
        if let warning = answerer.columns.sure?.warning { environment.notify(warning) }
        return ImprovedModel(answerer.model, named: answerer.name, card: card, rule: answerer.columns.sure, origin: origin)
    }
}

/// An improvement or a run in a store.
private struct StoredModel: ModelOrigin {
    var id = ""
    var result: ImprovementResult?
    let store: RunStore
    let environment: RunEnvironment
    /// Keeps a temporary store until the model is released.
    let scratch: ScratchFolder?

    func export(to folder: URL) async throws {
        var request = ExportRequest(run: id)
        request.model = folder.path
        do { _ = try await request.run(in: store, environment: environment) } catch let error as BadInput {
            throw ModelError(.invalidArgument, error.description.replacing("--model: ", with: ""), property: "folder")
        }
    }
}

/// A temporary folder that only its owner can read, and that is removed when this object is released.
final class ScratchFolder: Sendable {
    let url = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-\(UUID().uuidString)")
    private let notify: @Sendable (String) -> Void

    init(notify: @escaping @Sendable (String) -> Void) throws {
        self.notify = notify
        try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    }

    deinit {
        do { try FileManager.default.removeItem(at: url) } catch {
            notify("warning: the temporary folder \(url.path) could not be removed: \(errorMessage(for: error))")
        }
    }
}
