import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Remote
import Reports
import RunStore
import Tensors

/// A model that is ready to be served: a named model, or the incumbent of a run.
struct ServedModel {
    let directory: ModelDirectory
    var conversation: ConversationEncoder
    let adapter: LowRankAdapter?
    /// The adapters that answer in place of `adapter`, if its run trained a router.
    let router: RoutedAdapters?
    /// The adapters that requests may choose.
    let namedAdapters: [AdapterLibrary.Entry]
    var facts: ServedFacts
    /// The folder that its files came from.
    let origin: URL
    /// The name under which a run opens it; nil if no folder holds it exactly as it is served.
    let trainedAs: String?
    /// Writes it to a folder, with its adapter merged.
    let save: @Sendable (URL) throws -> Void

    /// The precision of its answers.
    var computed: PrecisionInForce { PrecisionInForce(directory) }

    /// An engine that answers with it.
    func engine(_ limits: EmbeddedEngine.Limits, cores: Cores, weights: String? = nil) -> EmbeddedEngine {
        EmbeddedEngine(
            directory, conversation: conversation, adapter: adapter, weights: weights ?? facts.fingerprint, limits: limits, cores: cores
        ).routing(by: router)
    }

    /// Opens a local model with an optional adapter for all requests, or named ones; of a run that wrote notes, its model.
    ///
    /// An adapter is not merged, so that the weights are exactly those that were measured.
    init(_ model: ResolvedModel, _ options: ResolvedModel.Options, named: [NamedAdapter] = [], environment: RunEnvironment) throws {
        let place = try model.localPlace()
        let policy = try model.localPolicy(options, environment: environment)
        let adapterFolder = options.adapter.map { URL(fileURLWithPath: $0).standardizedFileURL }
        facts = try ServedFacts(of: model, adapter: options.adapter, environment: environment)
        directory = policy.model
        conversation = policy.conversation
        adapter = policy.adapter
        router = policy.router
        namedAdapters = try AdapterLibrary.Entry.all(named, of: try OpenedModel(place, policy.model), format: options.conversation)
        origin = place.folder
        guard case .stored(let run, let store)? = model.result, !run.manifest.hasNotes else {
            trainedAs = adapterFolder == nil ? place.exactName : nil
            save = { folder in
                let fresh = try OpenedModel(place).directory
                if let adapterFolder { try LowRankAdapter(directory: adapterFolder, of: fresh.transformer).merge(into: fresh.transformer) }
                try fresh.save(to: folder)
                if let adapterFolder { try ChatTemplate.load(from: adapterFolder)?.save(to: folder) }
            }
            return
        }
        trainedAs = nil
        save = { try StoredWeights(of: run, in: store, on: try environment.shelf()).saveModel(to: $0) }
        if let note = computed.note(answeringFor: run.manifest) { facts.notes.append(note) }
    }

    /// Returns the hash of the weights, as runs record it.
    func weightsHash(cores: Cores) async -> String {
        await EmbeddedPolicy(directory, name: facts.name, conversation: conversation, adapter: adapter, cores: cores).weightsHash
    }
}
