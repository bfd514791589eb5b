import Autodidact
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Remote

/// The files in `CommandTests/Fixtures/8d4967c9` have the formats of that commit; they are never edited.
@Suite("Files of remote models that a release wrote")
struct GoldenRemoteTests {
    private static let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../CommandTests/Fixtures/8d4967c9").standardized

    @Test("a paid answer is found by its request, and new answers join the file")
    func paidAnswers() throws {
        let url = "http://127.0.0.1:36751/v1"
        func request(_ question: String, seed: Int) -> EndpointRequest {
            let prompt = EndpointRequest.Prompt.messages([ChatMessage(role: .user, content: question)])
            return EndpointRequest(model: "shop-model", prompt: prompt, maximumTokens: 9, seed: seed)
        }
        let stored = try String(contentsOf: Self.fixtures.appendingPathComponent("paid-answers.jsonl"), encoding: .utf8)
        let added = Recorder<String>()
        let answers = KeptAnswers(stored.split(separator: "\n")) { added.record($0) }
        let answer = try #require(answers.answer(to: request("parcel 163", seed: 572_100_410), at: url))
        #expect(answer.choices == [EndpointChoice(index: 0, text: "no idea", finishReason: "stop")])
        #expect(answer.usage?.promptTokens == 11 && answer.usage?.completionTokens == 3)

        answers.keep(answer, to: request("parcel 1", seed: 1), at: url)
        let extended = ([stored] + added.values).joined(separator: "\n")
        let reopened = KeptAnswers(extended.split(separator: "\n")) { _ in }
        #expect(reopened.count == 3)
    }

    /// The snapshot is written if it is missing, and then has to be committed.
    @Test("the snapshot of a model at a training service is restored, and training continues from it")
    func serviceSnapshot() async throws {
        let world = FakeWorld()
        let original = try await world.policy()
        try await step(original)
        let present = try await original.snapshot()
        let stored = try storedSnapshot(orWriting: present)
        let state = try RemoteState(stored, url: "")
        #expect(state.isWhole && state.weights.lineage.steps == 1 && state.weights.baseModel == FakeService.baseModel)

        try await step(original)
        let sequences = [ScoredSequence(context: [1], targets: [12, 3])]
        let expected = try await original.logprobs(of: sequences)

        // The service gets the checkpoint of the first step under the path that the stored snapshot names.
        let presentPath = try RemoteState(present, url: "").place.path
        world.service.state.withLock { service in
            let checkpoint = service.saved[presentPath]
            service.saved[state.place.path] = checkpoint
        }
        let resumed = try await world.reopened().policy()
        try await resumed.restore(stored)
        #expect(try await resumed.snapshot().weightsHash == stored.weightsHash)
        try await step(resumed)
        #expect(try await resumed.logprobs(of: sequences) == expected)
    }

    private func step(_ policy: any TrainablePolicy) async throws {
        let batch = TrainingBatch([TrainingSequence(context: [1], targets: [12, 3])])
        _ = try await policy.accumulateGradients(batch, objective: SupervisedFineTuning())
        _ = try await policy.optimizerStep(OptimizerParameters(learningRate: 0.1))
    }

    private func storedSnapshot(orWriting present: PolicySnapshot) throws -> PolicySnapshot {
        let weights = Self.fixtures.appendingPathComponent("service-weights.json")
        let optimizer = Self.fixtures.appendingPathComponent("service-optimizer.json")
        if !FileManager.default.fileExists(atPath: weights.path) {
            Issue.record("service-weights.json and service-optimizer.json were missing and have been written; commit them")
            try Data(present.weights).write(to: weights)
            try Data(present.optimizer).write(to: optimizer)
        }
        return PolicySnapshot(weights: [UInt8](try Data(contentsOf: weights)), optimizer: [UInt8](try Data(contentsOf: optimizer)))
    }
}
