import Foundation
import Randomness
import Synchronization
import Tensors
import Testing

@testable import LanguageModel

@Suite("Sampler, scorer and trainer agree at either precision, on any cores")
struct PrecisionAgreementTests {
    private static let rule = DrawRule(temperature: 1, topK: 0, topP: 1)
    /// They share prefixes, and cross panels, tiles and a window.
    private static let requests = [70, 33, 1].map { length in
        ContinuationRequest(prompt: ToyTransformer.tokens(length, SeedTree(root: 9)) + [Int32(length % 37)], keys: [1, 2])
    }

    @Test("bit for bit, with an adapter", .enabled(if: MatrixProduct.usesKernels), arguments: ToyFamily.allCases, Precision.allCases)
    func agreement(family: ToyFamily, precision: Precision) throws {
        Self.expectAgreement(try ToyTransformer.frozen(family, precision: precision))
    }

    @Test("with weights of fewer bits, too", .enabled(if: MatrixProduct.usesKernels), arguments: [FrozenForm.bfloat16, .int8])
    func agreement(form: FrozenForm) throws {
        Self.expectAgreement(try ToyTransformer.frozen(.llama3, precision: .fastest, form: form, width: 264))
    }

    @Test("with keys and values in 8 bits, too", .enabled(if: MatrixProduct.usesKernels), arguments: ToyFamily.allCases)
    func agreementInBytes(family: ToyFamily) throws {
        let halves = try ToyTransformer.frozen(family, precision: .fastest)
        let bytes = Transformer(approximating: halves, quantizesCache: true, screenTolerance: nil)
        #expect(halves.cacheFormat == .float16 && bytes.cacheFormat == .int8)
        Self.expectAgreement(bytes)
    }

    private static func expectAgreement(_ transformer: Transformer) {
        let adapter = ToyAdapter.make(transformer)
        func sampled(_ requests: [ContinuationRequest], cores: Int) -> [[SampledSequence]] {
            Sampler(transformer, adapter: adapter, cores: Cores(cores), isTogether: cores > 1)
                .sample(requests, rule: Self.rule, maximumTokens: 5, stopTokens: [])
        }
        let samples = sampled(Self.requests, cores: 1), expected = samples.joined().map(\.logprobs)
        let sequences = zip(Self.requests, samples).flatMap { request, own in
            own.map { ScoringSequence(context: request.prompt, targets: $0.tokens) }
        }
        for cores in [1, 2, 32] {
            #expect(sampled(Self.requests, cores: cores) == samples)
            #expect(sampled([ContinuationRequest(prompt: Self.requests[0].prompt, keys: [2])], cores: cores) == [[samples[0][1]]])
            #expect(Self.scores(of: sequences, by: transformer, adapter: adapter, cores: cores).isIdentical(to: expected))
            let trainer = Trainer(transformer, adapter: adapter, cores: Cores(cores))
            #expect(trainer.accumulateApart(sequences) { $1 }.isIdentical(to: expected))
            guard trainer.canSharePrefixes(of: sequences) else { continue }
            #expect(trainer.accumulateSharingPrefixes(sequences, isSeparable: true) { $1 }.isIdentical(to: expected))
        }
    }

    /// The logprobs of one prefix tree, each of whose passes the cores share.
    private static func scores(of sequences: [ScoringSequence], by transformer: Transformer, adapter: LowRankAdapter, cores: Int)
        -> [[Float]]
    {
        let results = Mutex(sequences.map { $0.targets.map { _ in Float.nan } }), tree = PrefixTree.shards(of: sequences, limit: 1)[0]
        WorkerGroup.with(Cores(cores)) { workers in
            tree.score(by: transformer, adapter: adapter, pool: BufferPool(), workers: workers) { targets, logprobs, _ in
                results.withLock { for (target, logprob) in zip(targets, logprobs) { $0[target.member][target.offset] = logprob } }
            }
        }
        return results.withLock { $0 }
    }

    @Test("the fastest precision halves the caches, and changes logprobs and gradients a little")
    func halves() throws {
        let models = try [Precision.exact, .fastest].map { try ToyTransformer.frozen(.qwen3, precision: $0) }
        #expect(models[0].cacheBytes(ofRow: 64) == 2 * models[1].cacheBytes(ofRow: 64))
        let results = models.map { transformer in
            let trainer = Trainer(transformer, adapter: ToyAdapter.make(transformer), cores: Cores(1))
            let logprobs = trainer.accumulateApart(ToyTransformer.sequences()) { $1.map { $0.map { _ in 1 } } }
            return [logprobs.flatMap(\.self), trainer.lanes[0].completed().floats]
        }
        for (exact, fastest) in zip(results[0], results[1]) {
            let error = zip(exact, fastest).reduce(0) { $0 + ($1.0 - $1.1) * ($1.0 - $1.1) } / exact.reduce(0) { $0 + $1 * $1 }
            #expect(error > 0 && error.squareRoot() < 0.1, "\(error.squareRoot())")
        }
    }

    @Test("rounded keys are rounded again after they were forgotten, and pass their gradient on unchanged")
    func straightThrough() {
        let tape = Tape(recording: true), x = Tensor([1.0001, -0.1, 7e4, 3], shape: [2, 2], requiresGradient: true)
        let unrotated = tape.rotate(x.allColumns, positions: [0, 1], table: RotaryTable(withoutRotation: 2, headWidth: 2))
        let rounded = tape.rounded(unrotated, to: .float16, headWidth: 2)
        tape.forget(rounded)
        #expect(rounded.values == [1, -0.0999755859375, 65504, 3])
        tape.backward(from: rounded, seed: [0.1, 2, 3, 4])
        #expect(x.gradientValues == [0.1, 2, 3, 4])
    }
}

extension ToyTransformer {
    /// A family's decoder with frozen weights and 160 positions.
    static func frozen(_ family: ToyFamily, precision: Precision, form: FrozenForm = .float32, width: Int = 20) throws -> Transformer {
        let live = make(width: width, contextLength: 160, family: family)
        let frozen = Transformer(live.architecture, frozen: form, precision: precision)
        try frozen.load(SafetensorsCollection(SafetensorsFile(data: SafetensorsWriter.data(tensors: live.namedArrays))), name: "toy")
        return frozen
    }
}
