import Foundation

@testable import Remote

extension FakeService {
    func save(_ request: SaveWeights, _ state: inout State) throws -> Reply {
        let path = "tinker://\(request.modelID)/weights/\(request.name)"
        guard state.saved[path] == nil else { throw FakeRefusal(status: 409, detail: "Checkpoint '\(request.name)' already exists") }
        state.saved[path] = try model(request.modelID, &state).state
        return try .fake(issue(try .fake(SaveWeights.Outcome(path: path)), &state))
    }

    func push(_ request: SaveWeightsForSampler, _ state: inout State) throws -> Reply {
        let path = "tinker://\(request.modelID)/sampler_weights/\(request.name)"
        guard state.pushed[path] == nil else { throw FakeRefusal(status: 409, detail: "Checkpoint '\(request.name)' already exists") }
        let weights = try model(request.modelID, &state).state
        // The probe's own push is not the one that goes stale.
        if request.name != "probe", state.firstPush == nil { state.firstPush = weights }
        state.pushed[path] = traits.servesFirstPush && request.name != "probe" ? state.firstPush : weights
        return try .fake(issue(try .fake(SaveWeightsForSampler.Outcome(path: path)), &state))
    }

    func load(_ request: LoadWeights, _ state: inout State) throws -> Reply {
        guard traits.loadsInPlace || state.models[request.modelID]?.requests == 0 else {
            throw FakeRefusal(status: 400, detail: "LoadWeights is not permitted with seq_id \(request.seqID)")
        }
        guard let saved = state.saved[request.path] else { throw FakeRefusal(status: 404, detail: "Checkpoint not found") }
        _ = try model(request.modelID, &state)
        state.models[request.modelID]?.state = saved
        if !request.optimizer && traits.loadsWeightsAlone {
            state.models[request.modelID]?.state.optimizer = FakeModel.State().optimizer
        }
        return try .fake(issue(.fake(200, ["type": "load_weights"]), &state))
    }

    func saveExternal(_ request: SaveWeightsExternal, _ state: inout State) throws -> Reply {
        _ = try model(request.modelID, &state)
        let path = "tinker://\(request.modelID)/external_weights/\(request.name)"
        return try .fake(issue(try .fake(SaveWeightsExternal.Outcome(path: path)), &state))
    }

    /// What lies at a path of its files, or leads to them.
    func file(_ path: String, _ state: State) throws -> Reply {
        if let name = path.wholeMatch(of: /files\/(.+)/)?.1, let content = state.files[String(name)] {
            return Reply(status: 200, body: content)
        }
        if let match = path.wholeMatch(of: /training_runs\/([^\/]+)\/checkpoints\/(.+)\/archive/),
            state.pushed["tinker://\(match.1)/\(match.2)"] != nil
        {
            return Reply(status: 302, body: Data(), location: "/api/v1/files/archive")
        }
        if path.hasPrefix("training_runs/"), path.hasSuffix("/external_weights_urls") {
            let places = state.files.keys.map { ($0, "http://127.0.0.1:8000/api/v1/files/\($0)") }
            return try .fake(ExternalWeightsURLs(urls: Dictionary(uniqueKeysWithValues: places)))
        }
        throw FakeRefusal(status: 404, detail: "Not Found")
    }
}
