package import Autodidact
import Backends
package import Foundation
package import LanguageModel
package import Remote
package import Reports
package import RunStore
import Texts

/// Weights that the run store has, in the model that they belong to.
package struct StoredWeights: IncumbentWeights {
    /// The model; it has the run's weights where the run trained all of them.
    package let opened: OpenedModel
    /// What the run trained beside the model; nil where it trained all weights.
    package let adapter: LowRankAdapter?
    private let baseModel: String

    /// Reads the model, and the run's weights against it.
    ///
    /// - Parameter use: What the model is wanted for where the run trained an adapter; all weights of a run take its model's place.
    package init(of run: RunOverview, in store: RunStore, on shelf: ModelShelf, weights use: WeightUse = .changing) throws {
        baseModel = run.manifest.modelSource?.repository ?? run.manifest.model
        let weights = try SafetensorsFile(data: Data(try store.weights(of: run.id)), name: "the weights of run \(run.id)")
        opened = try OpenedModel(run.manifest.exactModel, on: shelf, weights: LowRankAdapter.isWritten(in: weights) ? use : .changing)
        let transformer = opened.directory.transformer
        adapter = try SnapshotForm.adapter(in: weights, of: transformer)
        if adapter == nil { try transformer.load(SafetensorsCollection(weights), name: weights.name) }
    }

    package var isAdapter: Bool { adapter != nil }

    package var base: OpenedModel? { opened }

    package func readAdapter() -> LowRankAdapter? { adapter }

    package func saveAdapter(to folder: URL) throws { try adapter?.save(to: folder, baseModel: baseModel) }

    /// Writes the model into a new folder, an adapter merged into it, with the base's own template and settings.
    package func saveModel(to folder: URL) throws {
        adapter?.merge(into: opened.directory.transformer)
        try opened.directory.save(to: folder)
    }
}

/// The weights of a run's incumbent, wherever they were kept.
package protocol IncumbentWeights {
    /// Whether they are those of an adapter.
    var isAdapter: Bool { get }
    /// Writes the adapter into a new folder, for PEFT.
    func saveAdapter(to folder: URL) throws
    /// The model that they belong to, which holds them unless they are an adapter; nil if it was not read.
    var base: OpenedModel? { get }
    /// The adapter, fitted to `base`; nil if they are none, or `base` was not read.
    func readAdapter() throws -> LowRankAdapter?
}

/// The adapter of a run's incumbent as the service that trained it has handed it out.
package struct FetchedWeights: IncumbentWeights {
    /// A folder of PEFT's, there for as long as the weights are worked with.
    private let adapter: URL
    /// The base model, where it is needed.
    package let base: OpenedModel?

    /// Does some work with the adapter of a run, which is fetched for as long.
    ///
    /// - Parameter isMerged: Whether a model is to be written, for which the base model is read.
    package static func with<Result>(
        _ run: RunOverview, in store: RunStore, from source: TrainingSource, merged isMerged: Bool,
        notify: @escaping @Sendable (String) -> Void,
        _ work: (FetchedWeights) async throws -> Result
    ) async throws -> Result {
        let base = isMerged ? try base(of: source) : nil
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-adapter-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        // What is left in the system's folder for such things is no reason to fail.
        defer { try? FileManager.default.removeItem(at: folder) }
        try await TrainedAdapter.fetch(
            try store.incumbent(of: run.id), from: source.address, key: source.key, to: folder,
            pacing: source.settings.pacing(at: .service, tell: notify), keepsAdapters: source.settings.keepsAdapters)
        return try await work(FetchedWeights(adapter: folder, base: base))
    }

    /// The base model, from the directory that has its tokenizer.
    private static func base(of source: TrainingSource) throws(BadInput) -> OpenedModel {
        let named = source.settings.tokenizer
        let merging = "the adapter is merged into \(source.address.baseModel.shown), "
        let remedy = "; name its directory with --set backend.tokenizer=DIR, or take the adapter alone: --adapter DIR"
        guard let folder = named.isEmpty ? LocalText.folder(of: source.address) : URL(fileURLWithPath: named) else {
            throw BadInput(merging + "which is not known to be on this machine" + remedy)
        }
        do { return try OpenedModel(ModelShelf.Place(name: folder.path, folder: folder)) } catch {
            throw BadInput(merging + "which cannot be read: \(error)" + remedy)
        }
    }

    package var isAdapter: Bool { true }

    package func saveAdapter(to folder: URL) throws { try FileManager.default.copyItem(at: adapter, to: folder) }

    package func readAdapter() throws -> LowRankAdapter? {
        try base.map { try LowRankAdapter(directory: adapter, of: $0.directory.transformer) }
    }
}

/// What a run's records say of the weights of its incumbent.
package struct WeightsRecord {
    private let dossier: RunDossier
    private let lineage: RunHistory

    package init(of run: RunOverview, in store: RunStore) throws {
        lineage = try store.lineage(of: run.id)
        dossier = RunDossier(
            manifest: run.manifest, baseline: try store.baseline(of: run.id), generations: try store.generations(of: run.id),
            lineage: lineage, summary: run.state == .finished ? try store.summary(of: run.id) : nil, spent: run.spent)
    }

    /// Whether they are what the run began with.
    package var isBase: Bool { lineage.incumbent == 0 }

    /// Says in a folder with weights what they are and where they came from.
    ///
    /// - Parameter section: Markdown that follows the run's own card.
    package func describe(_ kind: RunCard.Kind, in folder: URL, adding section: String? = nil) throws {
        let card = RunCard(dossier, of: kind).text + (section.map { "\n\($0)\n" } ?? "")
        let disk = SystemDisk()
        try disk.writeAtomically(Data(card.utf8), to: folder.appendingPathComponent(ModelCardFile.fileName))
        try disk.writeAtomically(Data((try jsonText(lineage) + "\n").utf8), to: folder.appendingPathComponent(Self.lineageFile))
    }

    private static let lineageFile = "autodidact-lineage.json"
}

/// The service that trained a run, and how it is asked for what the run learned.
package struct TrainingSource: Sendable {
    package let address: ServiceAddress
    package let key: Secret?
    /// Among them where the base model lies, or its tokenizer.
    package let settings: BackendSettings

    package init(address: ServiceAddress, key: Secret?, settings: BackendSettings) {
        (self.address, self.key, self.settings) = (address, key, settings)
    }
}
