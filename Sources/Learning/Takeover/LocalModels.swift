import Autodidact
import Composition
import Foundation
import Improvement
import RunStore
import Serving
import Synchronization
import Texts

/// The models that a store's servers have had in front of a fallback, and the cascade that serves one of them.
final class LocalModels: Sendable {
    /// The state that outlasts a server.
    struct Record: Sendable, Codable {
        /// The names of the results that servers were started with, by their identifiers.
        var given: [String: String] = [:]
        /// The identifier of the last of them.
        var start: String?
        /// The time before which calls are not learned, because the traffic has changed since.
        var notBefore = 0.0
        /// The share of unsure requests that is no reason to hurry the next round.
        var usualUnsureShare = Record.lowUnsureShare

        static let lowUnsureShare = 0.1
    }

    /// The model that is served, or is about to be.
    struct Current: Sendable {
        let identifier: String
        /// Nil if the fallback answers everything.
        var model: LocalModel?
        var isOpening = false
    }

    let cascade: Cascade
    /// The identifier of the state without a local model.
    let first: String
    let host: ProgramHost
    private let folder: URL
    private let waiting: Int
    private let state: Mutex<(current: Current, record: Record, sure: Double?)>

    /// The promise of a server that starts from nothing, unless another is asked for.
    static let defaultSure = 0.95

    /// - Parameter sure: The promise that the owner asks for; nil for that of the model that is served first.
    init(in store: URL, fallback: String, sure: Double?, waiting: Int, host: ProgramHost) throws {
        let folder = Self.folder(in: store)
        let history = Self.historyFile(in: folder)
        let record = Self.recordFile(in: folder)
        let first = "none-" + Topic.digest([fallback]).prefix(10)
        cascade = Cascade(history: history.exists ? try history.read() : CascadeHistory(), tell: host.environment.notify)
        state = Mutex((Current(identifier: first), record.exists ? try record.read() : Record(), sure))
        self.first = first
        self.folder = folder
        self.waiting = waiting
        self.host = host
    }

    /// Whether a server has learned in front of a fallback in this store.
    static func hasServed(in store: URL) -> Bool { historyFile(in: folder(in: store)).exists }

    var current: Current { state.withLock { $0.current } }
    var record: Record { state.withLock { $0.record } }
    /// The share of the sure answers that each served model must be certified for.
    var sure: Double { state.withLock { $0.sure ?? Self.defaultSure } }

    /// Serves the model of the store's last server, unless the owner has brought another result, which then replaces it.
    func restore(from store: UseStore, given: LocalModel?, at time: Double) async throws {
        let last = try store.serving(first: first, at: time)
        if let given, case let identifier = given.model.identifier, identifier != record.start {
            try change { $0.given[identifier] = given.model.exactName }
            if last.weights != identifier {
                try store.replace(last, by: identifier, reason: "the server was started with \(given.model.exactName)", at: time)
            }
            try change { $0 = Record(given: $0.given, start: identifier) }
        }
        let identifier = try store.serving(first: first, at: time).weights
        let model = identifier == given?.model.identifier ? given : try await open(identifier)
        state.withLock { state in
            state.current = Current(identifier: identifier, isOpening: true)
            state.sure = state.sure ?? model?.model.accuracy
        }
        try install(model, as: identifier)
    }

    /// Routes new requests to a model as soon as it is open, and to the fallback until then.
    func serve(_ identifier: String) {
        state.withLock { state in
            state.current = Current(identifier: identifier, isOpening: true)
            cascade.serve(nil)
        }
        Task {
            do { try install(try await open(identifier), as: identifier) } catch {
                host.environment.notify("warning: the fallback answers everything, since \(identifier) failed: \(errorMessage(for: error))")
                state.withLock { if $0.current.identifier == identifier { $0.current.isOpening = false } }
            }
        }
    }

    /// Moves the export of a round into the store; it may be called again after a crash.
    func add(_ export: URL, as identifier: String, origin: LocalModel.Scope?) throws {
        try self.origin(of: identifier).write(origin.map { [$0] } ?? [])
        let place = folder.appendingPathComponent(identifier)
        if !SystemDisk().exists(place) { try FileManager.default.moveItem(at: export, to: place) }
    }

    func change(_ change: (inout Record) -> Void) throws {
        var changed = record
        change(&changed)
        try Self.recordFile(in: folder).write(changed)
        state.withLock { $0.record = changed }
    }

    func saveHistory() throws { try Self.historyFile(in: folder).write(cascade.history) }

    /// Saves the history whenever it has changed, until the task is cancelled.
    func keepHistory() async throws {
        var saved = cascade.history
        while true {
            try await Task.sleep(for: .seconds(2))
            guard case let history = cascade.history, history != saved else { continue }
            saved = history
            do { try saveHistory() } catch { host.environment.notify("the traffic could not be stored: \(errorMessage(for: error))") }
        }
    }

    private func open(_ identifier: String) async throws -> LocalModel? {
        if identifier == first { return nil }
        if let name = record.given[identifier] { return try await LocalModel(named: name, host: host) }
        let origin = try origin(of: identifier).read().first
        return try await LocalModel(named: folder.appendingPathComponent(identifier).path, origin: origin, host: host)
    }

    /// Serves an open model, unless another has been asked for meanwhile, or it promises too little.
    private func install(_ opened: LocalModel?, as identifier: String) throws {
        let model = opened.flatMap { $0.model.accuracy >= sure ? $0 : nil }
        if opened != nil && model == nil {
            host.environment.notify("note: the local model is certified for less than --sure, so the fallback answers until a new one is")
        }
        let served = try model?.served(as: identifier, waiting: waiting, host: host)
        state.withLock { state in
            guard state.current.identifier == identifier else { return }
            state.current = Current(identifier: identifier, model: model)
            cascade.serve(served)
        }
    }

    private static func folder(in store: URL) -> URL {
        store.appendingPathComponent(ServedFolders.folderName).appendingPathComponent("fallback")
    }

    private static func historyFile(in folder: URL) -> NoteFile<CascadeHistory> { NoteFile(folder.appendingPathComponent("traffic.json")) }

    private static func recordFile(in folder: URL) -> NoteFile<Record> { NoteFile(folder.appendingPathComponent("models.json")) }

    /// The file with a learned model's origin, which is an empty list if it has none.
    private func origin(of identifier: String) -> NoteFile<[LocalModel.Scope]> {
        NoteFile(folder.appendingPathComponent(identifier + ".json"))
    }
}
