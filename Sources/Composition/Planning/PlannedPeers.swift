import Autodidact
import Backends
import LanguageModel
import Remote

extension RunPeers {
    /// Checks the peers as a run does, without loading large models or contacting services.
    ///
    /// - Parameter isProbed: Whether to measure the speed of local peers.
    /// - Returns: The cost of the run if each local peer were its only model, with the peer's parameters; empty if they are not probed.
    func costs(in run: ComposedRun, isProbed: Bool, environment: RunEnvironment) async throws -> [(cost: RunCost, parameters: Int)] {
        var costs: [(cost: RunCost, parameters: Int)] = []
        for (index, name) in models.enumerated() {
            let settings = try prompting(ofPeer: index, in: run, after: run.parent).settings
            switch name {
            case .here(let place):
                let (model, policy) = try await Self.naming(name) {
                    let model = try OpenedModel(toTry: place, for: settings)
                    let policy = try model.policy(environment.cores, of: settings)
                    try run.check(policy)
                    return (model, policy)
                }
                if let advice = Advice.untaught(task: run.family, model: model.name, taught: model.taughtTasks) {
                    environment.notify("note: the peer " + advice)
                }
                guard isProbed else { continue }
                let speed = try await SpeedProbe(model, as: policy, for: run, cores: environment.cores, clock: environment.world.clock)
                costs.append((RunCost(run, policy: policy, speed: speed), Architecture(model.directory.configuration).parameterCount))
            case .service(let address):
                do { _ = try LocalText.read(for: address, conversation: settings.conversation, settings: run.backend) } catch let
                    error as BadInput
                {
                    environment.notify("note: a run will be refused: \(error)")
                }
                if isProbed {
                    environment.notify("note: the peer '\(name.name)' was not contacted; its work is estimated as if it were local")
                }
            case .endpoint: preconditionFailure("a peer at an endpoint is refused when it is named")
            }
        }
        return costs
    }
}
