import Autodidact
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Remote

/// The bytes in these tests were written by the Tinker SDK 0.43.0.
@Suite("The forms of the current SDK")
struct CurrentDialectTests {
    private func bytes(_ parts: String...) -> [UInt8] {
        let digits = Array(parts.joined())
        return stride(from: 0, to: digits.count, by: 2).compactMap { UInt8(String(digits[$0...$0 + 1]), radix: 16) }
    }

    @Test("a pass is written byte for byte as the SDK writes it")
    func request() throws {
        let inputs = Datum.LossInputs(targetTokens: TensorData([300, 3]), weights: TensorData([1, 1]))
        let input = PassInput(data: [Datum(modelInput: ModelInput([1, 300]), lossInputs: inputs)], lossName: .crossEntropy)
        let expected = bytes(
            "0a09733a747261696e3a3010041a540a0c0a0a0a08010000002c01000012280a0d7461726765745f746f6b656e7312170a102c01000000000000030000",
            "00000000001802220102121a0a0777656967687473120f0a080000803f0000803f1801220102220d63726f73735f656e74726f70793001")
        #expect(try Forward(modelID: "s:train:0", input: input, seqID: 4).protobuf() == Data(expected))
    }

    @Test("results are read in float32 and bfloat16, and cut ones are refused")
    func results() throws {
        let pass = bytes(
            "0a0b41727261795265636f7264123a12360a086c6f6770726f6273122a0a0c000080bf000000bf000000c0121800000000000000000800000000000000",
            "0c0000000000000018011802122a12260a086c6f6770726f6273121a0a04c0bf40c0121000000000000000000400000000000000180418011a130a086c",
            "6f73733a73756d110000000000000440")
        let outcome = try PassOutcome(ProtobufMessage(pass[...], name: "pass"))
        #expect(outcome.outputs.map(\.logprobs.data) == [[-1, -0.5], [-2], [-1.5, -3]] && outcome.metrics == ["loss:sum": 2.5])
        #expect(throws: ProtobufError.self) { try PassOutcome(ProtobufMessage(pass.dropLast(), name: "pass")) }
        let samples = bytes("0a141208070000005d5002001a08000080be000080bf0a08080112040900000012080000c07f000040c02001")
        let sampled = try Sample.Outcome(ProtobufMessage(samples[...], name: "samples"))
        let first = Sample.Outcome.Sequence(tokens: [7, 151_645], logprobs: [-0.25, -1], stopReason: "stop")
        #expect(sampled.sequences == [first, .init(tokens: [9], logprobs: nil, stopReason: "length")])
        #expect(sampled.promptLogprobs == [nil, -3])
    }

    @Test("each service is addressed in its own forms")
    func detection() async throws {
        let cases: [(FakeTraits, Dialect)] = [(.current, .current), (.transitional, .transitional), (.skyRL, .legacy), (.plain, .legacy)]
        for (traits, dialect) in cases {
            #expect(try await Session(at: FakeWorld.address, over: FakeWorld(traits).connection).connection.dialect == dialect)
        }
    }

    @Test("at SkyRL, a restored policy inherits no gradients of a failed step, even if the response to the loading is lost")
    func restoring() async throws {
        let world = FakeWorld(.transitional)
        let policy = try await world.policy(TinkerOptions(clipping: .ifSupported))
        func learn(_ target: TokenID) async throws -> [Float] {
            let batch = TrainingBatch([TrainingSequence(context: [1], targets: [target])])
            _ = try await policy.learn(from: batch, objective: SupervisedFineTuning(), parameters: OptimizerParameters(learningRate: 0.1))
            return try await policy.logprobs(of: [3, 4].map { ScoredSequence(context: [1], targets: [$0]) }).flatMap(\.values)
        }
        let start = try await policy.snapshot()
        let undisturbed = try await learn(3)
        world.faults.plan([Fault(path: OptimStep.path, kind: .status(403))])
        await #expect(throws: TinkerError.self) { try await learn(4) }
        world.faults.plan([Fault(path: LoadWeights.path, kind: .cutAfter)])
        try await policy.restore(start)
        #expect(try await learn(3) == undisturbed)
        #expect(world.service.loadedModels == 1)
    }

    @Test("a policy outlasts an expired token, a lock and a lost result, and its end frees all models")
    func faults() async throws {
        let world = FakeWorld(.current)
        let policy = try await world.policy()
        let scored = [ScoredSequence(context: [1], targets: [12, 3])]
        let before = try await policy.logprobs(of: scored)
        world.service.state.withLock { $0.tokens += 1 }
        world.faults.plan([Fault(path: ForwardBackward.path, kind: .status(409)), Fault(path: RetrieveFuture.path, kind: .status(410))])
        #expect(try await policy.logprobs(of: scored) == before)
        #expect(world.faults.log.count { $0 == "auth/token" } == 1)
        try await policy.close()
        #expect(world.service.loadedModels == 0 && !world.faults.log.contains(UnloadModel.path))
    }
}
