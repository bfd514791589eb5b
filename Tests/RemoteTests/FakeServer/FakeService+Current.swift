import Autodidact
import Foundation
import Texts

@testable import Remote

/// The services that read protobuf. They convert it and compute like any other.
extension FakeService {
    func answerCurrent(_ path: String, _ body: Data, _ head: RequestHeaders, _ state: inout State) throws -> Reply {
        if path == "client/config" { return try .fake(["pjwt_auth_enabled": true]) }
        if path == "auth/token" {
            state.tokens += 1
            return .fake(200, ["jwt": "jwt-\(state.tokens)"])
        }
        guard head.token?.matches("jwt-\(state.tokens)") == true else { throw FakeRefusal(status: 401, detail: "invalid_token") }
        guard (head.contentType == RequestHeaders.protobuf) == (path == ForwardBackward.path) else {
            throw FakeRefusal(status: 415, detail: "Unsupported Media Type")
        }
        switch path {
        case Forward.path, UnloadModel.path: throw FakeRefusal(status: 404, detail: "Not Found")
        case "sessions/session_1/finish":
            (state.models, state.isSessionKnown) = ([:], false)
            return Reply(status: 200, body: Data("null".utf8))
        case SessionHeartbeat.path where !state.isSessionKnown: throw FakeRefusal(status: 410, detail: "Session has finished")
        case ForwardBackward.path: return try pass(ProtobufMessage([UInt8](body)[...], name: "request"), &state)
        case LoadWeights.path:
            let request: CreateModelFromWeights = try read(body)
            state.modelCount += 1
            let id = "model_\(state.modelCount)"
            state.models[id] = FakeModel()
            _ = try load(LoadWeights(modelID: id, path: request.path, optimizer: request.optimizer, seqID: 1), &state)
            return try .fake(issue(.fake(200, ["type": "load_weights", "model_id": id]), &state))
        case SaveWeightsForSampler.path:
            let request: OpenSampler = try read(body)
            let id = "session_1:sample:\(request.samplerSeqID)"
            state.pushed[id] = try model(request.modelID, &state).state
            return try .fake(issue(.fake(200, ["sampling_session_id": id]), &state))
        case Sample.path:
            var request: Sample = try read(body)
            guard let id = request.samplingSessionID, request.seqID != nil else { throw FakeRefusal(status: 422, detail: "no session") }
            request.modelPath = id
            return try sample(request, &state)
        case RetrieveFuture.path: return try result(try answer(path, body, &state), accepting: head.accept)
        default: return try answer(path, body, &state)
        }
    }

    func answerTransitional(_ path: String, _ body: Data, _ head: RequestHeaders, _ state: inout State) throws -> Reply {
        switch path {
        case "client/config": return try .fake(["pjwt_auth_enabled": false])
        case Forward.path: throw FakeRefusal(status: 404, detail: "Not Found")
        case ForwardBackward.path:
            guard head.contentType == RequestHeaders.protobuf else { throw FakeRefusal(status: 415, detail: "Unsupported Media Type") }
            return try pass(ProtobufMessage([UInt8](body)[...], name: "request"), &state)
        case LoadWeights.path where !String(decoding: body, as: UTF8.self).contains("model_id"):
            return Reply(status: 422, body: Data(#"{"detail":[{"type":"missing","loc":["body","model_id"],"msg":"Field required"}]}"#.utf8))
        case UnloadModel.path:
            let request: UnloadModel = try read(body)
            state.freeSlots.append(state.models[request.modelID]?.contributions ?? [])
            return try unload(request, &state)
        case CreateModel.path:
            let reply = try answer(path, body, &state)
            let inherited = state.freeSlots.popLast() ?? []
            state.models["model_\(state.modelCount)"]?.contributions = inherited
            return reply
        case RetrieveFuture.path: return try result(try answer(path, body, &state), accepting: RequestHeaders.protobuf)
        default: return try answer(path, body, &state)
        }
    }

    private func pass(_ message: ProtobufMessage, _ state: inout State) throws -> Reply {
        let data = try message.messages(3, name: "data").map { datum in
            let tokens = try datum.messages(1, name: "chunk").flatMap { try $0.message(1, name: "text").packed(1, of: TokenID.self) }
            let entries = try datum.messages(2, name: "inputs")
            func tensor(_ name: String) throws -> ProtobufMessage? { try entries.first { $0.text(1) == name }?.message(2, name: name) }
            func floats(_ name: String) throws -> TensorData<Float>? {
                try tensor(name).map { TensorData(try $0.packed(1, of: UInt32.self).map(Float.init(bitPattern:))) }
            }
            let targets = try tensor("target_tokens")?.packed(1, of: Int64.self).map { TokenID($0) } ?? []
            let inputs = try Datum.LossInputs(
                targetTokens: TensorData(targets), weights: floats("weights"), logprobs: floats("logprobs"),
                advantages: floats("advantages"))
            return Datum(modelInput: ModelInput(tokens), lossInputs: inputs)
        }
        guard let loss = LossName(rawValue: message.text(4)) else { throw FakeRefusal(status: 422, detail: "no such loss") }
        let (model, input, number) = (message.text(1), PassInput(data: data, lossName: loss), message.integer(2))
        if message.integer(6) == 1 { return try forward(Forward(modelID: model, input: input, seqID: number), &state) }
        let request = ForwardBackward(modelID: model, input: input, seqID: number)
        return try forwardBackward(request, try JSONEncoder().encode(request), &state)
    }

    /// The results of passes and samples exist only as protobuf.
    private func result(_ reply: Reply, accepting type: String) throws -> Reply {
        func packed(_ values: [Float?]?) -> [UInt8] { ProtobufWriter.packed((values ?? []).map { ($0 ?? .nan).bitPattern }) }
        var message = ProtobufWriter()
        if let pass = try? JSONDecoder().decode(PassOutcome.self, from: reply.body) {
            let offsets = pass.outputs.reduce(into: [Int64(0)]) { $0.append($0[$0.count - 1] + Int64(4 * $1.logprobs.data.count)) }
            var tensor = ProtobufWriter()
            tensor.add(1, bytes: packed(pass.outputs.flatMap(\.logprobs.data)))
            tensor.add(2, bytes: ProtobufWriter.packed(offsets))
            tensor.add(3, integer: 1)
            message.add(2) { record in
                record.add(2) { entry in
                    entry.add(1, text: "logprobs")
                    entry.add(2, bytes: tensor.bytes)
                }
            }
        } else if let samples = try? JSONDecoder().decode(Sample.Outcome.self, from: reply.body) {
            for sequence in samples.sequences {
                message.add(1) { entry in
                    entry.add(1, integer: sequence.stopReason == "length" ? 1 : 0)
                    entry.add(2, bytes: ProtobufWriter.packed(sequence.tokens))
                    entry.add(3, bytes: packed(sequence.logprobs))
                }
            }
            message.add(2, bytes: packed(samples.promptLogprobs))
        } else {
            return reply
        }
        guard type == RequestHeaders.protobuf else { throw FakeRefusal(status: 406, detail: "Not Acceptable") }
        return Reply(status: 200, body: Data(message.bytes), headers: ["content-type": RequestHeaders.protobuf])
    }
}
