import Autodidact
import Foundation
import TestSupport
import Texts

@testable import Remote

/// The protobuf results of a Tinker service: the logprobs of a forward or backward pass, and sampled sequences.
let protobufTargets = [
    FuzzTarget(
        "tinker-pass", words: ["logprobs", "loss:sum"], places: [serviceURL],
        corpus: { [passResult(as: .float32), passResult(as: .bfloat16)] },
        run: { input in
            let values = try result(PassOutcome.self, in: input).outputs.flatMap(\.logprobs.data)
            try require(values.count <= input.bytes.count / 2, "\(values.count) logprobs from \(input.bytes.count) bytes")
            try requireFinite(values)
        }),
    FuzzTarget(
        "tinker-sample", places: [serviceURL],
        corpus: { [sampleResult(hasLogprobs: true), sampleResult(hasLogprobs: false)] },
        run: { input in
            let outcome = try result(Sample.Outcome.self, in: input)
            for sequence in outcome.sequences {
                try require(["stop", "length"].contains(sequence.stopReason), "the stop reason '\(sequence.stopReason)'")
                try requireFinite(sequence.logprobs ?? [])
            }
            try requireFinite(outcome.promptLogprobs ?? [])
        }),
]

/// Only named in errors: no request is sent.
private let serviceURL = "http://127.0.0.1:1"

/// Reads an input as a connection reads the body of a protobuf reply.
private func result<Outcome: Decodable>(_ type: Outcome.Type, in input: FuzzInput) throws -> Outcome {
    let reply = Reply(status: 200, body: Data(input.bytes), headers: ["content-type": RequestHeaders.protobuf])
    let connection = TinkerConnection(to: serviceURL, over: Answering(reply: reply), pacing: Pacing(clock: ManualClock()))
    return try connection.read(type, from: reply, of: RetrieveFuture.path)
}

private func requireFinite(_ logprobs: [Float?]) throws {
    try require(logprobs.allSatisfy { $0?.isFinite ?? true }, "a logprob that is not finite")
}

private func packed(_ values: [Float]) -> [UInt8] { ProtobufWriter.packed(values.map(\.bitPattern)) }

/// A `ForwardBackwardOutput` with one metric and two records, each of a sequence of two values and one of three.
private func passResult(as element: ProtobufElement) -> FuzzInput {
    let values: [Float] = [-0.5, -2, 0, -.infinity, -7.25]
    let width: Int64 = element == .float32 ? 4 : 2
    let bytes = element == .float32 ? packed(values) : ProtobufWriter.packed(values.map { UInt16($0.bitPattern >> 16) })
    let offsets: [Int64] = [0, 2 * width, 5 * width]
    var output = ProtobufWriter()
    for _ in 0..<2 {
        output.add(2) { record in
            record.add(2) { entry in
                entry.add(1, text: "logprobs")
                entry.add(2) { tensor in
                    tensor.add(1, bytes: bytes)
                    tensor.add(2, bytes: ProtobufWriter.packed(offsets))
                    tensor.add(3, integer: element.rawValue)
                }
            }
        }
    }
    // The metric's value is a double, of wire type 1, which the writer does not have.
    var metric = ProtobufWriter()
    metric.add(1, text: "loss:sum")
    output.add(3, bytes: metric.bytes + ProtobufWriter.varint(2 << 3 | 1) + ProtobufWriter.packed([Double(1.5).bitPattern]))
    return FuzzInput("pass.blob", output.bytes)
}

/// A `SampleResponse` with a sequence for each stop reason.
private func sampleResult(hasLogprobs: Bool) -> FuzzInput {
    let tokens: [TokenID] = [7, 300, 70_000]
    var response = ProtobufWriter()
    for reason in 0...1 {
        response.add(1) { sequence in
            sequence.add(1, integer: reason)
            sequence.add(2, bytes: ProtobufWriter.packed(tokens))
            if hasLogprobs { sequence.add(3, bytes: packed([-0.25, -3, -1.5])) }
        }
    }
    if hasLogprobs { response.add(2, bytes: packed([.nan, -4])) }
    return FuzzInput("sample.blob", response.bytes)
}
