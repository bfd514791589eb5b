import Autodidact
import Backends
import Composition
import Foundation
import Remote
import Reports
import RunStore
import Tensors

/// A local model that a worker on PyTorch computes for a server.
struct ServedDevice {
    let opened: OpenedOnDevice
    let engine: PolicyEngine
    let facts: ServedFacts

    /// Starts the worker.
    ///
    /// - Throws: `BadInput` for an option that needs the engine, or the errors of `ResolvedModel.opened(on:_:environment:)`.
    init(_ model: ResolvedModel, on device: Device, for request: ServeRequest, environment: RunEnvironment) async throws {
        let options: [(name: String, isGiven: Bool)] = [
            ("--learn", request.learning != nil), ("--adapter NAME=DIR", !request.adapters.isEmpty),
            ("--sequences", request.limits.sequences != nil),
        ]
        if let option = options.first(where: \.isGiven)?.name {
            throw BadInput("\(option) needs the engine, and the model would run on \(device.rawValue); leave it out, or give --device cpu")
        }
        let asked = request.modelOptions(forRun: model.run != nil)
        let opened = try await model.opened(on: device, asked, environment: environment)
        let positions = opened.policy.contextLength
        let context = request.limits.context ?? min(positions, ServeLimits.defaultContext)
        if context > positions { throw BadInput("--context is \(context), but the model has \(positions) positions") }

        facts = try ServedFacts(of: model, adapter: asked.adapter, environment: environment)
        let notify = environment.notify
        self.opened = opened
        engine = PolicyEngine(
            opened.policy, conversation: opened.conversation, weights: facts.fingerprint, context: context, waiting: request.limits.waiting
        ) { notify("warning: a request has failed: \(errorMessage(for: $0))") }
    }

    /// The precision that was asked for.
    var precision: Precision { opened.policy.model.rounds ? .fastest : .exact }
}
