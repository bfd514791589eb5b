package import Autodidact
import Backends
package import Foundation
package import LanguageModel
import Remote
package import Reports
package import RunStore
package import TaskLibrary
package import Tensors
import Texts

/// The weights of a stored run's incumbent, loaded with their base model.
package struct StoredWeights: IncumbentWeights {
    /// The model; it has the run's weights if the run trained all of them.
    package let opened: OpenedModel
    /// The run's adapter; nil if it trained all weights, or a router.
    package let adapter: LowRankAdapter?
    /// The run's adapters with their router, if it trained one.
    let router: RoutedAdapters?
    private let baseModel: String

    /// The error for a use of a run that needs fixed weights, if that run trained a router.
    static func refusal(ofRouter runID: String) -> BadInput {
        BadInput(
            "run \(runID) weights its adapters by the prompt, which no single adapter or model can hold; use it with apply or serve, "
                + "or train without recipe.router")
    }

    /// Reads the model, and the run's weights against it.
    ///
    /// - Parameters:
    ///   - companion: The companion whose weights are read in place of the incumbent's; a peer's are read against its own model.
    ///   - use: The use of the model's weights; fully trained ones are frozen only if 8 bits or the precision need that.
    ///   - acceptsRouter: Whether the caller uses `router`; otherwise a run that trained one is refused.
    package init(
        of run: RunOverview, companion: Companion? = nil, in store: RunStore, on shelf: ModelShelf, weights use: WeightUse = .changing,
        precision: Precision = .exact, acceptsRouter: Bool = false
    ) throws {
        try run.manifest.checkHasWeights()
        if try run.manifest.modelPlugin() != nil { throw PluginModel.refusal(of: "the result of run \(run.id)") }
        let owner = try run.manifest.owning(companion)
        baseModel = owner.modelSource?.repository ?? owner.model
        let bytes = try companion.map { try store.snapshot(of: $0).weights } ?? store.weights(of: run.id)
        let weights = try SafetensorsFile(data: Data(bytes), name: "the weights of run \(run.id)")
        let place = try shelf.place(owner.exactModel)
        if RoutedAdapters.isWritten(in: weights) {
            guard acceptsRouter else { throw Self.refusal(ofRouter: run.id) }
            let model = try OpenedModel(place, weights: use, precision: precision)
            let unrounded = try use == .frozenIn8Bits ? OpenedModel(place, weights: .frozen) : model
            router = try RoutedAdapters(weights, of: unrounded.directory.transformer)
            opened = model
            adapter = nil
            return
        }
        router = nil
        switch (LowRankAdapter.isWritten(in: weights), use) {
        case (true, _) where DeviceSnapshot.isWritten(in: weights):
            try DeviceSnapshot.checkBase(of: weights, is: try DeviceSnapshot.filesHash(of: place.folder, from: place.snapshot))
            let model = try OpenedModel(place, weights: use, precision: precision)
            opened = model
            adapter = try LowRankAdapter(weights, architecture: model.directory.transformer.architecture)
        case (true, .frozenIn8Bits):
            // The adapter names the hash of unrounded weights, so those are read first, and released.
            adapter = try SnapshotForm.adapter(in: weights, of: try OpenedModel(place, weights: .frozen).directory.transformer)
            opened = try OpenedModel(place, weights: use, precision: precision)
        case (true, _):
            opened = try OpenedModel(place, weights: use, precision: precision)
            adapter = try SnapshotForm.adapter(in: weights, of: opened.directory.transformer)
        case (false, _) where use == .frozenIn8Bits || precision != .exact:
            (opened, adapter) = (try OpenedModel(place, holding: weights, as: use, precision: precision), nil)
        case (false, _):
            (opened, adapter) = (try OpenedModel(place), nil)
            try opened.directory.transformer.load(SafetensorsCollection(weights), name: weights.name)
        }
    }

    package var isAdapter: Bool { adapter != nil }

    /// Returns the encoder that prompts the model as its run did, in the run's format unless another is named.
    package func conversation(asIn manifest: RunManifest, format: String? = nil) throws -> ConversationEncoder {
        try opened.conversation(format ?? RecordedAsking(of: manifest).format).asked(asIn: manifest)
    }

    package var base: OpenedModel? { opened }

    package func readAdapter() -> LowRankAdapter? { adapter }

    package func saveAdapter(to folder: URL) throws { try adapter?.save(to: folder, baseModel: baseModel) }

    /// Writes the model into a new folder, an adapter merged into it, with the base's own template and settings.
    package func saveModel(to folder: URL) throws {
        adapter?.merge(into: opened.directory.transformer)
        try opened.directory.save(to: folder)
    }
}

extension RunManifest {
    /// Refuses a run that wrote notes.
    package func checkHasWeights() throws(BadInput) {
        if hasNotes { throw BadInput("run \(runID) wrote notes and trained no weights; export them with --notes FILE") }
    }
}

/// The weights of a run's incumbent, from the store, a training service or a worker.
package protocol IncumbentWeights {
    /// Whether they are those of an adapter.
    var isAdapter: Bool { get }
    /// Writes the adapter into a new folder, for PEFT.
    func saveAdapter(to folder: URL) async throws
    /// The model that they belong to, which holds them unless they are an adapter; nil if it was not read.
    var base: OpenedModel? { get }
    /// The adapter, fitted to `base`; nil if they are none, or `base` was not read.
    func readAdapter() throws -> LowRankAdapter?
}

/// The provenance of a run's incumbent.
package struct WeightsRecord {
    private let dossier: RunDossier
    private let lineage: RunHistory
    /// The files of a continued result, whose rows the run rehearsed.
    private let earlierFiles: [String]

    package init(of run: RunOverview, in store: RunStore) throws {
        let job = try run.manifest.parentRun == nil ? nil : store.job(of: run.manifest)
        earlierFiles = Set((job?.rows ?? []).compactMap(\.file)).sorted()
        lineage = try store.lineage(of: run.id)
        dossier = RunDossier(
            manifest: run.manifest, baseline: try store.baseline(of: run.id), generations: try store.generations(of: run.id),
            lineage: lineage, summary: run.state == .finished ? try store.summary(of: run.id) : nil, spent: run.spent)
    }

    /// Whether the incumbent is the run's base.
    package var isBase: Bool { lineage.incumbent == 0 }

    /// Writes the model card and the lineage into a folder of weights.
    ///
    /// - Parameters:
    ///   - job: The job of the improvement that the run is a stage of.
    ///   - section: Markdown that follows the run's own card.
    package func describe(
        _ kind: RunCard.Kind, in folder: URL, job: Job.Header? = nil, testedBy finalTest: ImprovementResult? = nil,
        adding section: String? = nil
    ) throws {
        var runCard = RunCard(dossier, of: kind)
        runCard.finalTest = finalTest
        runCard.job = job?.cardSection
        runCard.earlierFiles = earlierFiles
        let card = runCard.text + (section.map { "\n\($0)\n" } ?? "")
        let disk = SystemDisk()
        try disk.writeAtomically(Data(card.utf8), to: folder.appendingPathComponent(ModelCardFile.fileName))
        try disk.writeAtomically(Data((try jsonText(lineage) + "\n").utf8), to: folder.appendingPathComponent(Self.lineageFile))
    }

    /// Writes the model card of one of the run's companions into a folder with its weights, and the file that states its role.
    package func describe(_ companion: Companion, as kind: RunCard.Kind, in folder: URL) throws {
        if let card = PeerCard(companion, in: dossier, owner: try dossier.manifest.owning(companion), of: kind) {
            try SystemDisk().writeAtomically(Data(card.text.utf8), to: folder.appendingPathComponent(ModelCardFile.fileName))
            return try CompanionFile.write(companion, in: folder)
        }
        let (manifest, record) = (dossier.manifest, dossier.generations[companion.generation - 1])
        let figures = record.metrics.filter { $0.key.hasPrefix("critic/") }.sorted { $0.key < $1.key }
        let question = companion.rating.map { $0.probe(of: "RESPONSE", to: Question(asking: "PROMPT")) }
        let paragraphs = [
            "# The \(companion.role) of run \(manifest.runID)",
            "Generation \(companion.generation) of `\(manifest.recipe)` trained it from `\(manifest.model)` on task `\(manifest.task)`. "
                + "The gate has not tested it; `eval` with `--solver rerank --critic DIR` measures it on held-out problems.",
            question.map {
                "It rates a response by the probabilities of the answers \($0.labels.joined(separator: ", ")) to this question:\n\n"
                    + "```text\n\($0.prompt)```"
            },
            figures.isEmpty ? nil : figures.map { "- `\($0.key)`: \(Figures.plain($0.value))" }.joined(separator: "\n"),
        ]
        let card = paragraphs.compactMap(\.self).joined(separator: "\n\n") + "\n"
        try SystemDisk().writeAtomically(Data(card.utf8), to: folder.appendingPathComponent(ModelCardFile.fileName))
        try CompanionFile.write(companion, in: folder)
    }

    static let lineageFile = "autodidact-lineage.json"
}
