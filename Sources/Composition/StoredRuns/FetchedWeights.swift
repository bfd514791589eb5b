package import Autodidact
package import Foundation
package import LanguageModel
package import Remote
package import RunStore
import Texts

/// The adapter of a run's incumbent, downloaded from the service that trained it.
package struct FetchedWeights: IncumbentWeights {
    /// A temporary folder in PEFT's format.
    private let adapter: URL
    /// The base model, if it is needed.
    package let base: OpenedModel?

    /// Downloads the adapter of a run for the duration of `work`.
    ///
    /// - Parameter isMerged: Whether a model is to be written, for which the base model is read.
    package static func with<Result>(
        _ run: RunOverview, companion: Companion? = nil, in store: RunStore, from source: TrainingSource, merged isMerged: Bool,
        notify: @escaping @Sendable (String) -> Void,
        _ work: (FetchedWeights) async throws -> Result
    ) async throws -> Result {
        let base = isMerged ? try base(of: source) : nil
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-adapter-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        // A leftover in the temporary directory is no reason to fail.
        defer { try? FileManager.default.removeItem(at: folder) }
        try await TrainedAdapter.fetch(
            try companion.map(store.snapshot) ?? store.incumbent(of: run.id), from: source.address, key: source.key, to: folder,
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

/// The service that trained a run, with the key and settings for downloading its weights.
package struct TrainingSource: Sendable {
    package let address: ServiceAddress
    package let key: Secret?
    /// They include the folder of the base model or its tokenizer.
    package let settings: BackendSettings

    package init(address: ServiceAddress, key: Secret?, settings: BackendSettings) {
        (self.address, self.key, self.settings) = (address, key, settings)
    }
}
