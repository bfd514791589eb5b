import Autodidact
import Composition
import Foundation
import Remote
import Reports
import RunStore

/// The names and the provenance of a served local model, whether the engine or a worker computes it.
struct ServedFacts {
    /// The default name for clients.
    var name: String
    /// Its full name on the hub; nil for other models, and with an adapter.
    var longName: String?
    /// The `system_fingerprint` of its weights, if known.
    private(set) var fingerprint: String?
    /// Facts about its run that the server's owner should know.
    var notes: [String] = []
    /// The run or the export that records the rows of its weights; nil if there is none.
    let result: TrainedResult?
    /// Whether it was taught the marks of `Retraction`, by its run or by the card in its folder.
    let retracts: Bool

    /// - Parameter adapter: The folder of the adapter that answers all requests; nil if there is none.
    init(of model: ResolvedModel, adapter: String?, environment: RunEnvironment) throws {
        let place = try model.localPlace()
        let folders: [URL] = [adapter.map { URL(fileURLWithPath: $0).standardizedFileURL }, place.folder].compactMap(\.self)
        let statesRetraction = try folders.contains { try ModelCardFile.statesRetraction(in: $0) }
        guard case .stored(let run, let store)? = model.result, !run.manifest.hasNotes else {
            name = URL(fileURLWithPath: adapter ?? place.snapshot?.repository ?? place.name).lastPathComponent
            result = try folders.compactMap { try environment.result(named: $0.path) }.first
            retracts = statesRetraction
            longName = adapter == nil ? place.snapshot?.repository : nil
            return
        }
        let isBase = try store.lineage(of: run.id).baseHash == run.weightsHash
        name = run.id
        result = model.result
        retracts = run.manifest.retracts(isBase: isBase) || statesRetraction
        fingerprint = "fp_" + run.weightsHash.prefix(16)
        if isBase {
            let weights = run.manifest.parentRun.map { "these are the weights of its parent run \($0)" }
            notes = ["no generation of run \(run.id) is promoted; " + (weights ?? "this is model '\(run.manifest.model)' as it was")]
        }
        notes += run.caveats
    }
}
