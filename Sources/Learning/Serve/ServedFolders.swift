import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import RunStore
import Synchronization

/// The model folders of all weights that a server has served, and the switch that routes requests to one of them.
final class ServedFolders: Sendable {
    /// Creates an engine for a model whose weights have this hash.
    typealias Engine = @Sendable (_ model: ServedModel, _ weights: String) throws -> EmbeddedEngine

    static let folderName = "served"

    private let folder: URL
    private let environment: RunEnvironment
    private let conversation: String?
    private let makeEngine: Engine
    /// The model that was served first, with the hash of its weights.
    private let first: (model: ServedModel, weights: String)
    private let state = Mutex<(engine: EngineSwitch?, weights: String)>((nil, ""))
    /// The reasons for which the chat format has refused lessons; each is reported once.
    private let refusals = Mutex<Set<String>>([])

    init(
        in store: URL, first: (model: ServedModel, weights: String), conversation: String?, environment: RunEnvironment,
        makeEngine: @escaping Engine
    ) {
        folder = store.appendingPathComponent(Self.folderName)
        self.first = first
        self.conversation = conversation
        self.environment = environment
        self.makeEngine = makeEngine
    }

    /// The name under which a run opens the model that is served now.
    var current: String {
        get throws {
            let weights = state.withLock { $0.weights }, place = place(of: weights)
            if weights == first.weights {
                if let name = first.model.trainedAs { return name }
                if !isThere(place) { try write(to: place, from: first.model.origin, first.model.save) }
            }
            // Without the digests, a round would hold out rows that the first model was trained on.
            if try environment.result(named: place.path) == nil { try first.model.facts.result?.describe(in: place, card: nil) }
            return place.path
        }
    }

    /// Whether the model's chat format takes a lesson's conversation, and its context has room for the answer too.
    ///
    /// An imported entry has never been served, and one that does not fit would make every run fail.
    func fits(_ lesson: ConversationLesson) -> Bool {
        var whole = lesson.conversation
        guard let engine = state.withLock({ $0.engine }) else { preconditionFailure("the engine is attached before the first round") }
        guard let last = whole.turns.indices.last else { return false }
        whole.turns[last].text += " " + lesson.answer
        do {
            return try engine.prompt(of: whole).count < first.model.directory.transformer.architecture.contextLength
        } catch {
            let reason = errorMessage(for: error)
            if refusals.withLock({ $0.insert(reason).inserted }) {
                environment.notify("note: lessons that the model's chat format refuses are not learned: \(reason)")
            }
            return false
        }
    }

    /// Returns the model whose weights have this hash.
    func model(of weights: String) throws -> ServedModel {
        if weights == first.weights { return first.model }
        let options = ResolvedModel.Options(conversation: conversation ?? ConversationFormat.automatic)
        var model = try ServedModel(try environment.resolveFetched(place(of: weights).path), options, environment: environment)
        model.facts.name = first.model.facts.name
        model.facts.longName = first.model.facts.longName
        model.conversation = model.conversation.instructed(first.model.conversation.instruction ?? "")
        return model
    }

    /// Returns an engine for the model whose weights have this hash.
    func engine(over model: ServedModel, _ weights: String) throws -> EmbeddedEngine { try makeEngine(model, weights) }

    /// Sets the switch that `serve` changes, and the hash of the weights behind it.
    func attach(_ engine: EngineSwitch, serving weights: String) { state.withLock { $0 = (engine, weights) } }

    /// Routes new requests to these weights.
    func serve(_ weights: String) throws {
        let next = try engine(over: try model(of: weights), weights)
        state.withLock { state in
            state.engine?.replace(by: next)
            state.weights = weights
        }
    }

    /// Writes the incumbent of a run into a folder, for `serve`.
    ///
    /// - Parameter recordsRows: Whether the folder gets the digests of the run's rows; lessons alone keep their splits without them.
    func add(_ run: RunOverview, from store: RunStore, recordsRows: Bool) throws {
        let place = place(of: run.weightsHash)
        if isThere(place) { return }
        let stored = try StoredWeights(of: run, in: store, on: try environment.shelf())
        try write(to: place, from: stored.opened.place.folder) { part in
            try stored.saveModel(to: part)
            if recordsRows { try TrainedResult.stored(run, store).describe(in: part, card: nil) }
        }
    }

    /// Writes a model to a temporary folder and renames that.
    private func write(to place: URL, from origin: URL, _ write: (URL) throws -> Void) throws {
        let disk = SystemDisk(), part = folder.appendingPathComponent(".\(place.lastPathComponent)")
        try disk.createDirectory(folder)
        if disk.exists(part) { try disk.remove(part) }
        try write(part)
        // The card lists the model's tasks, which later runs protect.
        let card = origin.appendingPathComponent(ModelCardFile.fileName)
        if disk.exists(card) { try disk.writeAtomically(try disk.read(card), to: part.appendingPathComponent(ModelCardFile.fileName)) }
        try FileManager.default.moveItem(at: part, to: place)
    }

    private func isThere(_ place: URL) -> Bool { FileManager.default.fileExists(atPath: place.path) }

    private func place(of weights: String) -> URL { folder.appendingPathComponent(String(weights.prefix(16))) }
}
