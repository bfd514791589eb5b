package import Autodidact
import Foundation
import LanguageModel
package import Remote
import RunStore
import Tensors

extension RunManifest {
    /// The device of the worker that computed the run; nil for the engine and for remote models.
    package var device: Device? { versions[Self.deviceKey].flatMap { Device(rawValue: $0) } }
}

extension RunEnvironment {
    /// The device of the worker that `device` asks for; nil for the engine.
    package var workerDevice: Device? { device?.ofWorker }

    /// The environment in which a run is resumed or continued; nil changes nothing.
    package func continuing(_ run: RunManifest?) throws(BadInput) -> RunEnvironment {
        guard let run else { return self }
        return try continuing("run \(run.runID)", begunOn: run.device)
    }

    /// The environment in which work continues: on its own device, unless another is named.
    ///
    /// - Parameter recorded: The device of the work's worker; nil if it had none.
    /// - Throws: `BadInput` for a change between the engine and a worker, which keep their optimisers in different forms.
    package func continuing(_ subject: String, begunOn recorded: Device?) throws(BadInput) -> RunEnvironment {
        var environment = self
        environment.device = device ?? recorded
        guard (environment.workerDevice == nil) != (recorded == nil) else { return environment }
        let origin = recorded.map { "with PyTorch on \($0.rawValue)" } ?? "without PyTorch"
        throw BadInput("\(subject) began \(origin), and must continue so; leave --device out, or export its model and start from that")
    }
}

extension ResolvedModel {
    /// The device of the worker that answers for a local model: the one that is asked for, or else that of its run; nil for the engine.
    package func workerDevice(asked: Device?) -> Device? {
        guard case .here = base else { return nil }
        return (asked ?? run?.manifest.device)?.ofWorker
    }

    /// Opens a local model on a worker, as `localPolicy` does in the engine.
    package func opened(on device: Device, _ options: Options, environment: RunEnvironment) async throws -> OpenedOnDevice {
        if options.weights == .frozenIn8Bits { throw BadInput("--weights 8bit is for the engine; leave it out, or add --device cpu") }
        let (model, asked) = (try WorkerModel(try localPlace()), try prompting(options))
        if let penalty = try card(under: options)?.frequencyPenalty, penalty != 0 {
            environment.notify("note: the model was tested with a frequency penalty, which --device \(device.rawValue) does not apply")
        }
        if case .stored(let run, let store)? = result, !run.manifest.hasNotes {
            if options.adapter != nil { throw BadInput("--adapter needs the model that it belongs to, and '\(run.id)' is a run") }
            if run.manifest.device == nil {
                // Only the engine can tell whether one of its own adapters belongs to these weights.
                _ = try StoredWeights(of: run, companion: options.critic, in: store, on: try environment.shelf(), weights: .frozen)
            }
            let tested = Precision(try ResolvedSettings(of: run.manifest).run.precision)
            let bytes = try options.critic.map { try store.snapshot(of: $0).weights } ?? store.weights(of: run.id)
            do {
                return try await model.policy(
                    on: device, holding: bytes, of: run.manifest, format: asked.format, rounds: (options.precision ?? tested) != .exact,
                    environment: environment)
            } catch DeviceError.refused(_, let reason) where device == run.manifest.device && model.configuration != nil {
                throw DeviceError.refused(device, reason: "\(reason); the run was trained there, but --device cpu answers without PyTorch")
            }
        }
        let folder = options.adapter.map { URL(fileURLWithPath: $0).standardizedFileURL }
        let format = ConversationFormat.name(asked.format, endsLines: options.jobInstruction != nil)
        var conversation = try model.conversation(format, adapterFolder: folder)
        if let instruction = asked.instruction ?? options.jobInstruction { conversation = conversation.instructed(instruction) }
        let precision = try options.precision ?? Precision(testedWithAdapter: options.adapter)
        return try await model.policy(
            on: device, adapterFolder: folder, asked: conversation, rounds: precision != .exact, environment: environment)
    }
}
