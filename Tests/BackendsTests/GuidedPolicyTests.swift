import Autodidact
import Backends
import Foundation
import LanguageModel
import Randomness
import Tensors
import TestSupport
import Testing

@Suite("The mix of an adapter with its base")
struct GuidedPolicyTests {
    /// A policy whose adapter has learned enough to differ from the base.
    private static func tuned(cores: Int = 2) async throws -> EmbeddedPolicy {
        let model = try TinyModel.make()
        let adapter = LowRankAdapter(model.transformer.architecture, AdapterConfiguration(rank: 4, alpha: 8))
        adapter.initialize(SeedTree(root: 1))
        let policy = EmbeddedPolicy(model, name: "tiny", adapter: adapter, cores: Cores(cores))
        let batch = TrainingBatch([TrainingSequence(context: policy.encode("3+4"), targets: policy.encode("=7 and so on"))])
        for _ in 0..<3 {
            _ = try await policy.accumulateGradients(batch, objective: SupervisedFineTuning())
            _ = await policy.optimizerStep(OptimizerParameters(learningRate: 0.03))
        }
        return policy
    }

    /// More samples than a batch has rows, of prompts that share more than a page of the prefix cache.
    private static func samples(of policy: any Policy) async throws -> [[Completion]] {
        let requests = try (0..<12).map {
            SamplingRequest(
                prompt: try policy.encode(String(repeating: "ab", count: 18) + "\($0)"), count: 9, key: SeedTree(root: 4)("r", $0))
        }
        return try await policy.sample(requests, options: SamplingOptions(maximumTokens: 5))
    }

    @Test("keeps the laws of policies", arguments: [0, 0.5, 1, 2] as [Float])
    func laws(weight: Float) async throws {
        let policy = try GuidedPolicy(try await Self.tuned(), weight: weight)
        #expect(try await PolicyLaws.violations(of: policy, prompts: ["countdown 3 4 -> 7\n", "3+4=7", "héllo → 🌍"]) == [])
    }

    @Test("is the base at 0 and the adapter at 1, bit for bit")
    func ends() async throws {
        let tuned = try await Self.tuned(), base = EmbeddedPolicy(tuned.model, name: "base")
        let (ofBase, ofTuned) = (try await Self.samples(of: base), try await Self.samples(of: tuned))
        #expect(ofBase != ofTuned)
        #expect(try await Self.samples(of: try GuidedPolicy(tuned, weight: 0)) == ofBase)
        #expect(try await Self.samples(of: try GuidedPolicy(tuned, weight: 1)) == ofTuned)
    }

    @Test("gives each token the renormalised geometric mix of the two distributions", arguments: [0.5, 2] as [Float])
    func formula(weight: Float) async throws {
        let tuned = try await Self.tuned()
        let sequences = (0..<288).map { ScoredSequence(context: tuned.encode("3+4"), targets: tuned.encode("=") + [TokenID($0)]) }
        func last(_ policy: any Policy) async throws -> [Double] { try await policy.logprobs(of: sequences).map { Double($0.values[1]) } }
        let (base, adapted) = (try await last(EmbeddedPolicy(tuned.model, name: "base")), try await last(tuned))
        let mixed = zip(base, adapted).map { Double(1 - weight) * $0 + Double(weight) * $1 }
        let total = log(mixed.reduce(0) { $0 + exp($1) })
        let found = try await last(try GuidedPolicy(tuned, weight: weight))
        #expect(zip(found, mixed).allSatisfy { abs($0 - ($1 - total)) < 1e-4 })
        #expect(zip(found, adapted).contains { abs($0 - $1) > 0.05 })
    }

    @Test("samples the same on any number of cores, and from warm prefix caches")
    func coresAndCaches() async throws {
        let policy = try GuidedPolicy(try await Self.tuned(), weight: 1.5), cold = try await Self.samples(of: policy)
        #expect(try await Self.samples(of: policy) == cold)
        #expect(try await Self.samples(of: try GuidedPolicy(try await Self.tuned(cores: 1), weight: 1.5)) == cold)
    }

    @Test("samples the same if the cores continue one batch together, as for a large model")
    func together() async throws {
        let tuned = try await Self.tuned()
        let requests = (0..<20).map { ContinuationRequest(prompt: tuned.encode("3+\($0)"), keys: Array(1...8)) }
        let sampled = [false, true].map { isTogether in
            Sampler(tuned.model.transformer, adapter: tuned.adapter, cores: Cores(2), isTogether: isTogether, guidance: 2)
                .sample(requests, rule: DrawRule(temperature: 1, topK: 0, topP: 1), maximumTokens: 4, stopTokens: [0])
        }
        #expect(sampled[0] == sampled[1])
    }

    @Test("refuses a model without an adapter, and a weight out of range")
    func refusals() async throws {
        let tuned = try await Self.tuned()
        #expect(throws: GuidanceError.noAdapter(model: "base")) { try GuidedPolicy(EmbeddedPolicy(tuned.model, name: "base"), weight: 2) }
        for weight: Float in [-1, 11, .nan, .infinity] { #expect(throws: GuidanceError.self) { try GuidedPolicy(tuned, weight: weight) } }
    }
}
