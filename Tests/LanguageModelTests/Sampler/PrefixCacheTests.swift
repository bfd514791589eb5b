import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("Keys and values are kept for prompts that begin alike", .enabled(if: MatrixProduct.usesKernels))
struct PrefixCacheTests {
    private static let rule = DrawRule(temperature: 1, topK: 0, topP: 1)
    private static let transformer = ToyTransformer.make(contextLength: 160)
    private static let pageBytes = transformer.cacheBytes(ofRow: 32)

    /// Random tokens, of which the first is `name`.
    private static func tokens(_ count: Int, _ name: Int) -> [Int32] {
        [Int32(name)] + ToyTransformer.tokens(count - 1, SeedTree(root: 8)("tokens", name))
    }

    private static func sampler(
        _ transformer: Transformer = transformer, adapter: LowRankAdapter? = nil, cores: Int = 1, isTogether: Bool = false,
        bytes: Int? = nil
    ) -> Sampler {
        Sampler(transformer, adapter: adapter, cores: Cores(cores), isTogether: isTogether, prefixCacheBytes: bytes)
    }

    @discardableResult
    private static func sample(_ prompts: [[Int32]], by sampler: Sampler, tokens: Int = 7) -> [SampledSequence] {
        let requests = prompts.enumerated().map { ContinuationRequest(prompt: $1, keys: [UInt64($0)]) }
        return sampler.sample(requests, rule: rule, maximumTokens: tokens, stopTokens: []).map { $0[0] }
    }

    /// Plays episodes of four turns at once; returns their whole sequences, and all completions.
    private static func play(by sampler: Sampler, episodes: Int = 5) -> (sequences: [[Int32]], completions: [SampledSequence]) {
        var (sequences, completions) = ((0..<episodes).map { _ in [Int32]() }, [SampledSequence]())
        for turn in 0..<4 {
            let prompts = sequences.enumerated().map { $1 + tokens(1 + ($0 * 11 + turn * 25) % 30, $0) }
            let sampled = sample(prompts, by: sampler)
            sequences = zip(prompts, sampled).map { $0 + $1.tokens }
            completions += sampled
        }
        return (sequences, completions)
    }

    @Test(
        "an episode of several turns reads each token once, with the same results", arguments: ToyFamily.withoutStates, Precision.allCases)
    func episodes(family: ToyFamily, precision: Precision) throws {
        let transformer = try ToyTransformer.frozen(family, precision: precision), adapter = ToyAdapter.make(transformer)
        let plain = Self.sampler(transformer, adapter: adapter, bytes: 0), expected = Self.play(by: plain)
        let once = expected.sequences.reduce(0) { $0 + $1.count - 1 }
        #expect(plain.prefixes.statistics.computed > 2 * once && plain.prefixes.statistics.reused == 0)
        for isTogether in [false, true] {
            let sampler = Self.sampler(transformer, adapter: adapter, cores: 2, isTogether: isTogether)
            #expect(Self.play(by: sampler).completions == expected.completions)
            #expect(sampler.prefixes.statistics.computed == once)
        }
    }

    @Test("a model with recurrent states keeps nothing between calls, and shares an instruction within one")
    func recurrent() {
        let sampler = Self.sampler(ToyTransformer.make(family: .qwen35))
        for _ in 0..<2 { Self.sample((1...4).map { Self.tokens(40, 0) + Self.tokens(6, $0) }, by: sampler, tokens: 1) }
        #expect(sampler.prefixes.statistics.computed == 2 * (40 + 4 * 6) && sampler.prefixes.bytes == 0)
    }

    @Test("an instruction is read once, within a call and over calls", arguments: [ToyFamily.qwen3, .gemma3], [5, 32, 45])
    func instruction(family: ToyFamily, length: Int) {
        let sampler = Self.sampler(ToyTransformer.make(family: family))
        for call in 0..<3 { Self.sample((0..<4).map { Self.tokens(length, 0) + Self.tokens(6, 4 * call + $0) }, by: sampler, tokens: 1) }
        #expect(sampler.prefixes.statistics.computed == length + 12 * 6)
    }

    @Test("prompts of more tokens than one pass takes share their prefixes across passes")
    func severalPasses() {
        let prompts = (0..<24).map { Self.tokens(32, $0 % 2) + Self.tokens(100, $0) }, sampler = Self.sampler()
        let alone = Self.sampler(bytes: 0), sampled = Self.sample(prompts, by: sampler, tokens: 1)
        #expect(sampler.prefixes.statistics.computed == 2 * 32 + 24 * 100 && sampled == Self.sample(prompts, by: alone, tokens: 1))
    }

    @Test("the cache grows for a prompt that continues a sequence, and not for one that only begins as it did")
    func growth() {
        let prefixes = PrefixCache(Self.transformer, adapter: nil, bytes: 2 * Self.pageBytes, forEpisodes: 8 * Self.pageBytes)
        let pool = BufferPool(), cache = KVCache(Self.transformer.cacheLayout, slots: 1, capacity: 160, pool: pool)
        func pages(after tokens: [Int32]) -> Int {
            prefixes.beginRound(awaiting: [tokens])
            prefixes.keep(ScopedTokens(tokens[...]), from: cache, slot: 0, on: Tape(pool: pool, workers: nil))
            return prefixes.bytes / Self.pageBytes
        }
        let first = Self.tokens(40, 0)
        #expect(pages(after: first) == 2)
        #expect(pages(after: first.prefix(36) + [first[36] ^ 1] + Self.tokens(90, 1)) == 2)
        #expect(pages(after: first + Self.tokens(90, 1)) == 5)
    }

    @Test("a cache that is too small keeps its bound and its results, and serves some episodes", arguments: [1, 3, 6])
    func bound(pages: Int) {
        let sampler = Self.sampler(cores: 2, bytes: pages * Self.pageBytes + 1)
        #expect(Self.play(by: sampler).completions == Self.play(by: Self.sampler(bytes: 0)).completions)
        #expect((1...pages * Self.pageBytes).contains(sampler.prefixes.bytes) && sampler.prefixes.statistics.reused > 0)
    }

    @Test("a small model whose sequences are never continued soon copies few of them")
    func admission() {
        let sampler = Self.sampler(bytes: 4 * Self.pageBytes)
        func prompts(_ names: Range<Int>) -> [[Int32]] { names.map { Self.tokens(20, $0) } }
        Self.sample(prompts(0..<4), by: sampler, tokens: 1)
        #expect(sampler.prefixes.bytes == 4 * Self.pageBytes)
        sampler.clearPrefixCache()
        #expect(sampler.prefixes.bytes == 0)
        Self.sample(prompts(4..<8), by: sampler, tokens: 1)
        #expect(sampler.prefixes.bytes == 0)
        // Computed tokens fill the budget again.
        Self.sample((0..<16).map { Self.tokens(150, $0) }, by: sampler, tokens: 1)
        #expect(sampler.prefixes.bytes > 0)
    }

    @Test("a change of the model's or the adapter's weights empties it", arguments: [false, true])
    func changedWeights(ofAdapter: Bool) {
        let transformer = ToyTransformer.make(), adapter = ToyAdapter.make(transformer)
        let sampler = Self.sampler(transformer, adapter: adapter), prompts = [Self.tokens(40, 1)]
        let before = Self.sample(prompts, by: sampler), parameters = ofAdapter ? adapter.parameters : transformer.parameters
        parameters.storage.write(parameters.storage.floats.map { $0 * 0.9 })
        parameters.didChange()
        let after = Self.sample(prompts, by: sampler)
        #expect(after != before && after == Self.sample(prompts, by: Self.sampler(transformer, adapter: adapter)))
        #expect(sampler.prefixes.statistics.reused == 0)
    }

    @Test("a cancelled pass leaves nothing in it", arguments: [false, true])
    func cancelled(inPrefill: Bool) {
        let prefixes = PrefixCache(Self.transformer, adapter: nil, bytes: 1 << 20), cancellation = Cancellation()
        var passes = CachedPasses(Self.transformer, adapter: nil, slots: 1, capacity: 64, prefixes: prefixes, pool: BufferPool())
        let prompt = Self.tokens(40, 1)
        if inPrefill { cancellation.cancel() }
        cancellation.heeded {
            _ = passes.prefill([.init(key: ScopedTokens(prompt[...]), slots: [0])], workers: nil)
            cancellation.cancel()
            var rows = DecodeRows()
            rows.append(2, at: 40, slot: 0)
            _ = passes.advance(rows, workers: nil)
        }
        passes.keep(prompt, sampled: [2, 3], slot: 0, workers: nil)
        #expect(prefixes.prefix(of: ScopedTokens((prompt + [2, 3])[...])).count == (inPrefill ? 0 : 32))
    }

    /// Runs sequences that join a batch in one step to their ends; returns the outcomes of each.
    private static func run(_ prompts: [[Int32]], in batch: ContinuousBatch, scored: Set<Int> = []) -> [[BatchOutcome]] {
        for (id, prompt) in prompts.enumerated() {
            batch.join(
                BatchEntry(prompt: prompt, key: 1, rule: rule, maximumTokens: 6, stopTokens: [], scoresPrompt: scored.contains(id)), id: id)
        }
        let outcomes = (0..<6).flatMap { _ in batch.step() }
        return prompts.indices.map { id in outcomes.filter { $0.id == id } }
    }

    private static func batch() -> ContinuousBatch {
        ContinuousBatch(transformer, adapter: nil, rows: 4, capacity: 160, cores: Cores(2), isTogether: true)
    }

    @Test("requests share a system prompt in the step that they join, and a later turn reads only its new tokens")
    func conversations() {
        let batch = Self.batch(), first = (1...3).map { Self.tokens(37, 0) + Self.tokens(5, $0) }
        let replies = Self.run(first, in: batch)
        #expect(replies.map { $0[0].cachedTokens } == [0, 37, 37] && replies[0][1].cachedTokens == nil)
        let second = zip(first, replies).map { $0 + $1.compactMap(\.drawn?.chosen.token) + Self.tokens(4, 9) }
        for (prompt, outcomes) in zip(second, Self.run(second, in: batch)) {
            #expect(outcomes[0].cachedTokens == 37 + 5 + 5)
            #expect(outcomes.map(\.drawn) == Self.run([prompt], in: Self.batch())[0].map(\.drawn))
        }
        #expect(batch.prefixes.statistics.computed == 37 + 3 * (5 + 6 + 4 + 5))
    }

    @Test("a sequence that is taken out of a batch is kept as far as it was read")
    func leaving() {
        let batch = Self.batch(), prompt = Self.tokens(9, 1)
        batch.join(BatchEntry(prompt: prompt, key: 1, rule: Self.rule, maximumTokens: 50, stopTokens: []), id: 7)
        let next = prompt + (0..<3).flatMap { _ in batch.step() }.compactMap(\.drawn?.chosen.token) + [1, 2]
        batch.leave(7)
        let outcomes = Self.run([next], in: batch)[0]
        #expect(outcomes[0].cachedTokens == 11 && outcomes.map(\.drawn) == Self.run([next], in: Self.batch())[0].map(\.drawn))
    }

    @Test("a prompt whose logprobs are wanted is read whole, beside prompts that are not")
    func scoredPrompts() {
        let batch = Self.batch(), prompts = (1...3).map { Self.tokens(37, 0) + Self.tokens(5, $0) }
        let plain = Self.run(prompts, in: batch), mixed = Self.run(prompts, in: batch, scored: [1])
        let expected = Trainer(Self.transformer).logprobs([ScoringSequence(context: [prompts[1][0]], targets: Array(prompts[1][1...]))])
        #expect(mixed.map { $0[0].cachedTokens } == [41, 0, 41] && mixed[1][0].prompt?.map(\.chosen.logprob) == expected[0])
        #expect(mixed.map { $0.map(\.drawn) } == plain.map { $0.map(\.drawn) })
    }
}
