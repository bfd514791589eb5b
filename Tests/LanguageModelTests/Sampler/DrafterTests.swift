import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("Speculative decoding", .enabled(if: MatrixProduct.usesKernels))
struct DrafterTests {
    private static let greedy = DrawRule(temperature: 0, topK: 0, topP: 1)
    private static let prompt = ToyTransformer.tokens(9, SeedTree(root: 4))

    /// Forces a fixed sequence of tokens.
    private struct Dictation: ForcingGuide {
        var forcedTokens: [Int32]

        func admits(_ token: Int32) -> Bool { token == forcedTokens.first }

        mutating func take(_ token: Int32) -> Bool {
            forcedTokens.removeFirst()
            return !forcedTokens.isEmpty
        }
    }

    /// A sampler that tries even unlikely drafts, so that many are wrong.
    private static func eager(_ transformer: Transformer, adapter: LowRankAdapter? = nil, guidance: Float = 1) -> Sampler {
        Sampler(transformer, adapter: adapter, cores: Cores(2), isTogether: true, guidance: guidance, drafter: Drafter(fixedRows: 1000))
    }

    private static func batch() -> ContinuousBatch {
        ContinuousBatch(
            ToyTransformer.make(), adapter: nil, rows: 2, capacity: 64, cores: Cores(1), isTogether: false, drafter: Drafter(fixedRows: 6))
    }

    /// The tokens of each step that a sequence takes.
    private static func steps(of entry: BatchEntry, in batch: ContinuousBatch) -> [[Int32]] {
        batch.join(entry, id: 0)
        var steps: [[Int32]] = []
        while batch.freeRows < 2 { steps.append(batch.step().compactMap { $0.drawn?.chosen.token }) }
        return steps
    }

    @Test("drafts change no bit of a sample, in any family that has them", arguments: ToyFamily.withoutStates, Precision.allCases)
    func sameSamples(family: ToyFamily, precision: Precision) throws {
        let transformer = try ToyTransformer.frozen(family, precision: precision)
        let adapter = ToyAdapter.make(transformer)
        let plain = Sampler(transformer, adapter: adapter, cores: Cores(1))
        let eager = Self.eager(transformer, adapter: adapter)
        let requests = [1, 30].map { ContinuationRequest(prompt: ToyTransformer.tokens($0, SeedTree(root: 8)), keys: [1, 2, 3]) }
        for rule in [Self.greedy, DrawRule(temperature: 0.3, topK: 0, topP: 1), Self.greedy] {
            let expected = plain.sample(requests, rule: rule, maximumTokens: 12, stopTokens: [0])
            #expect(eager.sample(requests, rule: rule, maximumTokens: 12, stopTokens: [0]) == expected)
        }
        #expect(eager.prefixes.statistics.computed > plain.prefixes.statistics.computed)
    }

    @Test(
        "a draft ends with the context, a stop test or the limit of tokens, also under guidance", arguments: [1, 2, 30], [Float(1), 1.5])
    func ends(maximumTokens: Int, guidance: Float) {
        let transformer = ToyTransformer.make()
        let adapter = ToyAdapter.make(transformer)
        func samples(by sampler: Sampler) -> [[SampledSequence]] {
            sampler.sample(SamplerLogprobTests.requests, rule: Self.greedy, maximumTokens: maximumTokens, stopTokens: []) {
                $0.count == 7 && $0[0] % 2 == 0
            }
        }
        let expected = samples(by: Sampler(transformer, adapter: adapter, cores: Cores(1)).guided(weight: guidance))
        let eager = Self.eager(transformer, adapter: adapter, guidance: guidance)
        #expect(samples(by: eager) == expected && samples(by: eager) == expected)
    }

    @Test("the forced tokens of allowed continuations change no sample")
    func allowed() {
        let transformer = ToyTransformer.make()
        let allowed: [[Int32]] = [[3, 4, 5, 6, 7], [3, 4, 5, 8, 9, 10], [11, 12], [13]]
        let samples = [Sampler(transformer, cores: Cores(1)), Self.eager(transformer)].map {
            $0.sample(
                SamplerLogprobTests.requests, rule: SamplerLogprobTests.rules[2], maximumTokens: 9, stopTokens: [], stopTest: nil,
                allowed: allowed, lastIsGreedy: true)
        }
        #expect(samples[0] == samples[1] && samples[0].joined().contains { $0.tokens.count > 4 })
    }

    @Test("the tokens that a guide forces take one step")
    func forced() {
        let entry = BatchEntry(
            prompt: Self.prompt, key: 1, rule: Self.greedy, maximumTokens: 20, stopTokens: [],
            guide: Dictation(forcedTokens: [5, 9, 2, 7, 3]))
        #expect(Self.steps(of: entry, in: Self.batch()) == [[5], [9, 2, 7, 3]])
    }

    @Test("an earlier answer shortens a later one, but only within its scope")
    func earlierAnswers() {
        let batch = Self.batch()
        func steps(of user: UInt8) -> [[Int32]] {
            var entry = BatchEntry(prompt: Self.prompt, key: 1, rule: SamplerLogprobTests.rules[2], maximumTokens: 24, stopTokens: [])
            entry.scopes = [PrefixScope([user], from: 3)]
            return Self.steps(of: entry, in: batch)
        }
        let first = steps(of: 1)
        let repeated = [steps(of: 1), steps(of: 1)]
        let foreign = steps(of: 2)
        #expect(Array(repeated[1].joined()) == Array(first.joined()))
        #expect(first.count > 18 && repeated[1].count < 8 && foreign.count > 18)
    }

    @Test("a repetition of the prompt is drafted, unless so many sequences share the pass that it would not pay")
    func repetition() {
        var text = Drafter(fixedRows: 6).text(after: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 0], rule: Self.greedy)
        for token in [1, 2, 3] as [Int32] { text.append(token) }
        let drafts = [1, 64].map { text.draft(limit: 2, among: $0) }
        #expect(drafts == [[4, 5], []])
    }

    @Test("the more sequences share a pass, the shorter is the longest draft")
    func longest() {
        var text = Drafter(fixedRows: 6).text(after: [0], rule: Self.greedy)
        let lengths = [1, 32, 500].map { text.draft(forced: Array(1...40), limit: 40, among: $0).count }
        #expect(lengths == [16, 4, 1])
    }

    @Test("equal samples in one step do not make a guess look reliable")
    func equalSamples() {
        let drafter = Drafter(fixedRows: 6)
        var samples = Array(repeating: drafter.text(after: [0], rule: Self.greedy), count: 8)
        for token in 1...40 as ClosedRange<Int32> {
            for member in samples.indices { _ = samples[member].draft(limit: 4, among: 8) }
            for member in samples.indices { samples[member].append(token) }
        }
        var later = drafter.text(after: [0, 1, 2], rule: Self.greedy)
        let drafts = [1, 8].map { later.draft(limit: 1, among: $0) }
        #expect(drafts == [[3], []])
    }
}
