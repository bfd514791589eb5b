import Foundation
import Synchronization
import TestSupport

@testable import Remote

/// A training service with a policy small enough to compute everything about it.
final class FakeService: Sendable {
    struct State {
        var models: [String: FakeModel] = [:]
        var modelCount = 0
        var unloaded: [String] = []
        /// The gradients of unloaded models, which new ones inherit at SkyRL 0.5.0.
        var freeSlots: [[FakeModel.Contribution]] = []
        var futures: [String: (reply: Reply, looks: Int)] = [:]
        /// The futures of numbered requests.
        var issued: [Numbered: (future: APIFuture, body: Data)] = [:]
        var saved: [String: FakeModel.State] = [:]
        var pushed: [String: FakeModel.State] = [:]
        var firstPush: FakeModel.State?
        /// What it hands out, by name.
        var files: [String: Data] = [:]
        var isSessionKnown = true
        var heartbeats = 0
        var samples = 0
        /// How many short-lived tokens were issued; only the last is valid.
        var tokens = 0
        var hasSeenDecay = false
    }

    struct Numbered: Hashable {
        let model: String
        let number: Int
    }

    static let baseModel = "letters"
    let traits: FakeTraits
    let contextLength: Int
    let state = Mutex(State())

    init(_ traits: FakeTraits = .plain, contextLength: Int = 64) { (self.traits, self.contextLength) = (traits, contextLength) }

    /// Optimiser steps of the model that was made last.
    var appliedSteps: Int { state.withLock { $0.models["model_\($0.modelCount)"]?.steps ?? 0 } }

    /// Whether any step had weight decay.
    var hasSeenDecay: Bool { state.withLock { $0.hasSeenDecay } }

    /// Models that are loaded.
    var loadedModels: Int { state.withLock { $0.models.count } }

    /// As after a restart: sessions, futures and models are lost, what was saved is there.
    func restart() {
        state.withLock { state in
            state.models = [:]
            state.futures = [:]
            state.issued = [:]
            state.isSessionKnown = false
        }
    }

    /// Answers a request, `body` being nil for GET.
    func answer(_ path: String, _ body: Data?) -> Reply { answer(path, body, RequestHeaders()) }

    func answer(_ path: String, _ body: Data?, _ head: RequestHeaders) -> Reply {
        do {
            return try state.withLock { state in
                switch traits.dialect {
                case .current: try answerCurrent(path, body ?? Data(), head, &state)
                case .transitional: try answerTransitional(path, body ?? Data(), head, &state)
                case .legacy: try answer(path, body ?? Data(), &state)
                }
            }
        } catch let refusal as FakeRefusal {
            return .fake(refusal.status, ["detail": refusal.detail])
        } catch {
            return .fake(422, ["detail": "\(error)"])
        }
    }

    func answer(_ path: String, _ body: Data, _ state: inout State) throws -> Reply {
        switch path {
        case ServerCapabilities.path:
            return try .fake(ServerCapabilities(supportedModels: [.init(modelName: Self.baseModel, maxContextLength: contextLength)]))
        case CreateSession.path:
            state.isSessionKnown = true
            return .fake(200, ["session_id": "session_1", "type": "create_session"])
        case SessionHeartbeat.path:
            guard state.isSessionKnown else { throw FakeRefusal(status: 404, detail: "Session not found") }
            state.heartbeats += 1
            return .fake(200, ["type": "session_heartbeat"])
        case RetrieveFuture.path: return try future(try read(body), &state)
        case WeightsInfo.path:
            let request: WeightsInfo = try read(body)
            guard state.saved[request.tinkerPath] != nil else { throw FakeRefusal(status: 404, detail: "Checkpoint not found") }
            return .fake(200, ["base_model": Self.baseModel])
        case CreateModel.path: return try create(try read(body), &state)
        case UnloadModel.path: return try unload(try read(body), &state)
        case Forward.path: return try forward(try read(body), &state)
        case ForwardBackward.path: return try forwardBackward(try read(body), body, &state)
        case OptimStep.path: return try step(try read(body), body, &state)
        case SaveWeights.path: return try save(try read(body), &state)
        case SaveWeightsForSampler.path: return try push(try read(body), &state)
        case SaveWeightsExternal.path where traits.savesExternal: return try saveExternal(try read(body), &state)
        case LoadWeights.path: return try load(try read(body), &state)
        case Sample.path: return try sample(try read(body), &state)
        default: return try file(path, state)
        }
    }

    func read<Request: Decodable>(_ body: Data) throws -> Request { try JSONDecoder().decode(Request.self, from: body) }

    /// Keeps a result and returns its future.
    func issue(_ outcome: Reply, model: String? = nil, _ state: inout State) -> APIFuture {
        let future = APIFuture(requestID: "\(state.futures.count + 1)", modelID: model)
        state.futures[future.requestID] = (outcome, traits.looks)
        return future
    }

    private func future(_ request: RetrieveFuture, _ state: inout State) throws -> Reply {
        guard var future = state.futures[request.requestID] else { throw FakeRefusal(status: 404, detail: "Future not found") }
        guard future.looks == 0 else {
            future.looks -= 1
            state.futures[request.requestID] = future
            return .fake(408, ["detail": "Timeout waiting for result"])
        }
        return future.reply
    }
}

/// A status other than success.
struct FakeRefusal: Error {
    let status: Int
    let detail: String
}

extension Reply {
    static func fake(_ status: Int, _ fields: [String: String]) -> Reply {
        Reply(status: status, body: (try? JSONEncoder().encode(fields)) ?? Data())
    }

    static func fake(_ value: some Encodable) throws -> Reply { Reply(status: 200, body: try JSONEncoder().encode(value)) }
}
