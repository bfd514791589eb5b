import Autodidact
import Foundation
import Texts

// Passes and samples in the protobuf forms of the Tinker SDK 0.43. Field numbers are those of its `tinker_public.proto`.

/// A result that a service sends as protobuf if the request accepts that.
protocol ProtobufResult {
    init(_ message: ProtobufMessage) throws(ProtobufError)
}

/// The element types of tensors, as the schema numbers them.
enum ProtobufElement: Int {
    case float32 = 1
    case int64 = 2
    case bfloat16 = 4
}

extension Forward {
    /// The current API has one path for both passes.
    static func path(in dialect: Dialect) -> String { dialect.usesProtobuf ? ForwardBackward.path : path }

    func protobuf() throws(TinkerError) -> Data? { try input.protobuf(modelID: modelID, seqID: seqID, isForwardOnly: true) }
}

extension ForwardBackward {
    func protobuf() throws(TinkerError) -> Data? { try input.protobuf(modelID: modelID, seqID: seqID, isForwardOnly: false) }
}

extension PassInput {
    /// A `ForwardBackwardRequest`.
    fileprivate func protobuf(modelID: String, seqID: Int, isForwardOnly: Bool) throws(TinkerError) -> Data {
        var request = ProtobufWriter()
        request.add(1, text: modelID)
        request.add(2, integer: seqID)
        for datum in data { request.add(3, bytes: try datum.protobuf()) }
        request.add(4, text: lossName.rawValue)
        request.add(6, integer: isForwardOnly ? 1 : 0)
        return Data(request.bytes)
    }
}

extension Datum {
    fileprivate func protobuf() throws(TinkerError) -> [UInt8] {
        var datum = ProtobufWriter()
        for chunk in modelInput.chunks {
            datum.add(1) { $0.add(1) { $0.add(1, bytes: ProtobufWriter.packed(chunk.tokens)) } }
        }
        let targets = lossInputs.targetTokens.data
        var tensors = [("target_tokens", ProtobufElement.int64, targets.count, ProtobufWriter.packed(targets.map { Int64($0) }))]
        for (name, tensor) in [("advantages", lossInputs.advantages), ("logprobs", lossInputs.logprobs), ("weights", lossInputs.weights)] {
            guard let values = tensor?.data else { continue }
            guard values.allSatisfy(\.isFinite) else { throw .request("a request cannot be encoded: a number in '\(name)' is not finite") }
            tensors.append((name, .float32, values.count, ProtobufWriter.packed(values.map(\.bitPattern))))
        }
        for (name, element, count, bytes) in tensors.sorted(by: { $0.0 < $1.0 }) {
            datum.add(2) { entry in
                entry.add(1, text: name)
                entry.add(2) { tensor in
                    tensor.add(1, bytes: bytes)
                    tensor.add(3, integer: element.rawValue)
                    tensor.add(4, bytes: ProtobufWriter.varint(count))
                }
            }
        }
        return datum.bytes
    }
}

extension PassOutcome: ProtobufResult {
    /// Reads a `ForwardBackwardOutput`, whose records each hold the logprobs of several sequences.
    init(_ message: ProtobufMessage) throws(ProtobufError) {
        var outputs: [Sequence] = []
        for record in try message.messages(2, name: "loss_fn_outputs") {
            guard let entry = try record.messages(2, name: record.name).last(where: { $0.text(1) == "logprobs" }) else {
                throw ProtobufError(field: "loss_fn_outputs.logprobs", reason: "it is missing")
            }
            outputs += try Self.sequences(in: try entry.message(2, name: "loss_fn_outputs.logprobs"))
        }
        var metrics: [String: Double] = [:]
        for entry in try message.messages(3, name: "metrics") {
            metrics[entry.text(1)] = Double(bitPattern: try entry.packed(2, of: UInt64.self).first ?? 0)
        }
        self.init(outputs: outputs, metrics: metrics)
    }

    /// Splits a `BatchedTensor` at its offsets, which count bytes.
    private static func sequences(in tensor: ProtobufMessage) throws(ProtobufError) -> [Sequence] {
        let values: [Float?], width: Int64
        switch ProtobufElement(rawValue: tensor.integer(3)) {
        case .float32: (values, width) = (try tensor.floats(1), 4)
        case .bfloat16: (values, width) = (try tensor.packed(1, of: UInt16.self).map { Float(bitPattern: UInt32($0) << 16).ifFinite }, 2)
        case .int64, nil: throw ProtobufError(field: tensor.name, reason: "its dtype \(tensor.integer(3)) is neither float32 nor bfloat16")
        }
        let offsets = try tensor.packed(2, of: Int64.self)
        var sequences: [Sequence] = []
        for (start, end) in zip(offsets, offsets.dropFirst()) {
            guard 0 <= start, start <= end, end / width <= values.count, start.isMultiple(of: width), end.isMultiple(of: width) else {
                throw ProtobufError(field: tensor.name, reason: "the offsets \(start) and \(end) do not fit its \(values.count) values")
            }
            sequences.append(Sequence(logprobs: Sequence.Values(data: Array(values[Int(start / width)..<Int(end / width)]))))
        }
        return sequences
    }
}

extension Sample.Outcome: ProtobufResult {
    /// Reads a `SampleResponse`.
    init(_ message: ProtobufMessage) throws(ProtobufError) {
        var sequences: [Sequence] = []
        for sequence in try message.messages(1, name: "sequences") {
            guard let reason = [0: "stop", 1: "length"][sequence.integer(1)] else {
                throw ProtobufError(field: "sequences.stop_reason", reason: "\(sequence.integer(1)) is neither stop nor length")
            }
            let (tokens, logprobs) = (try sequence.packed(2, of: TokenID.self), try sequence.floats(3))
            sequences.append(Sequence(tokens: tokens, logprobs: logprobs.isEmpty && !tokens.isEmpty ? nil : logprobs, stopReason: reason))
        }
        let prompt = try message.floats(2)
        self.init(sequences: sequences, promptLogprobs: prompt.isEmpty ? nil : prompt)
    }
}

extension ProtobufMessage {
    /// A field of bytes that holds float32 values; nil stands for a value that is not finite, like null in JSON.
    fileprivate func floats(_ number: Int) throws(ProtobufError) -> [Float?] {
        try packed(number, of: UInt32.self).map { Float(bitPattern: $0).ifFinite }
    }
}

extension Float {
    fileprivate var ifFinite: Float? { isFinite ? self : nil }
}
