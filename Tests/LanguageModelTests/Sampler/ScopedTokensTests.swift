import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("Scopes partition the prefix cache", .enabled(if: MatrixProduct.usesKernels))
struct ScopedTokensTests {
    private static let rule = DrawRule(temperature: 1, topK: 0, topP: 1)
    private static let transformer = ToyTransformer.make(contextLength: 160)
    private static let drawn = 4

    private struct Request {
        var tokens: [Int32]
        var scopes: [PrefixScope] = []

        /// The number of leading tokens that two sequences may share, by the definition.
        func shared(with other: Request) -> Int {
            (0..<min(tokens.count, other.tokens.count)).prefix { position in
                tokens[position] == other.tokens[position]
                    && scopes.filter { $0.start <= position } == other.scopes.filter { $0.start <= position }
            }.count
        }
    }

    private static func batch(isTogether: Bool = true) -> ContinuousBatch {
        ContinuousBatch(transformer, adapter: nil, rows: 6, capacity: 160, cores: Cores(isTogether ? 1 : 2), isTogether: isTogether)
    }

    /// Runs requests that join in one step to their ends.
    private static func run(_ requests: [Request], in batch: ContinuousBatch) -> [(cached: Int, answer: [BatchToken])] {
        for (id, request) in requests.enumerated() {
            var entry = BatchEntry(prompt: request.tokens, key: 1, rule: rule, maximumTokens: drawn, stopTokens: [], alternatives: 2)
            entry.scopes = request.scopes
            batch.join(entry, id: id)
        }
        let outcomes = (0..<drawn).flatMap { _ in batch.step() }
        return requests.indices.map { id in
            let own = outcomes.filter { $0.id == id }
            return (own.compactMap(\.cachedTokens).reduce(0, +), own.compactMap(\.drawn))
        }
    }

    /// A request that repeats, cuts or continues an earlier one, under the same scopes or others.
    private static func request(after known: [Request], _ seed: SeedTree) -> Request {
        var generator = seed.generator
        var request = known[generator.index(below: known.count)]
        let kept = [request.tokens.count, generator.index(below: request.tokens.count) + 1][generator.index(below: 2)]
        let tail = ToyTransformer.tokens([0, 0, 3, 30][generator.index(below: 4)], vocabulary: 2, seed("tail"))
        request.tokens = Array((request.tokens.prefix(kept) + tail).prefix(100))
        guard generator.index(below: 2) == 0 else { return request }
        let count = request.tokens.count, starts = [0, 5, 31, 32, 33, count - 1, count, count + 1, 500]
        let application = PrefixScope([UInt8(generator.index(below: 2))], from: 0)
        let user = PrefixScope([UInt8(generator.index(below: 3))], from: starts[generator.index(below: starts.count)])
        request.scopes = [[], [user], [application], [application, user], [application, user]][generator.index(below: 5)]
        return request
    }

    @Test("a request reuses only tokens that were sent in its scopes, and its answer keeps every bit", arguments: [false, true], 0..<3)
    func law(isTogether: Bool, seed: UInt64) {
        let batch = Self.batch(isTogether: isTogether), root = SeedTree(root: seed)
        var (known, reused) = ([Request(tokens: ToyTransformer.tokens(40, vocabulary: 2, root))], 0)
        for step in 0..<30 {
            var requests: [Request] = []
            for place in 0...step % 6 { requests.append(Self.request(after: known.suffix(8) + requests, root("step", 6 * step + place))) }
            let results = Self.run(requests, in: batch), earlier = known.dropFirst()
            for (place, (request, result)) in zip(requests, results).enumerated() {
                let others = earlier + requests.indices.filter { $0 != place }.map { requests[$0] }
                #expect(result.cached <= others.map(request.shared).max() ?? 0)
                #expect(result.answer == Self.run([Request(tokens: request.tokens)], in: Self.batch())[0].answer)
                // The budget decides about sequences without a scope; all others are kept.
                let kept = earlier.filter { $0.scopes.first?.start == 0 }.map(request.shared).max() ?? 0
                #expect(result.cached >= min(kept, request.tokens.count - 1))
                reused += result.cached
                known.append(Request(tokens: request.tokens + result.answer.dropLast().map(\.chosen.token), scopes: request.scopes))
            }
        }
        #expect(reused > 500)
    }

    @Test("requests that arrive together share a system prompt, and whole prompts only within a scope")
    func together() {
        let tokens = ToyTransformer.tokens(50, SeedTree(root: 1))
        let requests = [(0, 0), (0, 1), (1, 0), (0, 0)].map { (application: UInt8, user: UInt8) in
            Request(tokens: tokens, scopes: [PrefixScope([application], from: 0), PrefixScope([user], from: 37)])
        }
        #expect(Self.run(requests, in: Self.batch()).map(\.cached) == [0, 37, 0, 50])
    }

    @Test("a scope that begins at the end of a prompt covers the answer")
    func answers() {
        let batch = Self.batch(), prompt = ToyTransformer.tokens(9, SeedTree(root: 1))
        let users = [[1], [2]].map { [PrefixScope($0, from: prompt.count)] }
        let next = prompt + Self.run([Request(tokens: prompt, scopes: users[0])], in: batch)[0].answer.map(\.chosen.token)
        let counts = [users[1], [], users[0]].map { Self.run([Request(tokens: next, scopes: $0)], in: batch)[0].cached }
        #expect(counts == [prompt.count, prompt.count, next.count - 1])
    }

    @Test("sequences with a scope neither need nor fill the budget of a small model, and their number does not grow the cache")
    func budget() {
        let pageBytes = Self.transformer.cacheBytes(ofRow: 32), prefixes = PrefixCache(Self.transformer, adapter: nil, bytes: 2 * pageBytes)
        var passes = CachedPasses(Self.transformer, adapter: nil, slots: 1, capacity: 160, prefixes: prefixes, pool: BufferPool())
        func isKept(_ number: Int, scopes: [PrefixScope] = []) -> Bool {
            let key = ScopedTokens(([Int32(number)] + ToyTransformer.tokens(64, SeedTree(root: 1)))[...], scopes: scopes)
            prefixes.beginRound()
            _ = passes.prefill([.init(key: key, slots: [0])], workers: nil)
            var rows = DecodeRows()
            rows.append(1, at: 65, slot: 0)
            for _ in 0..<8 { _ = passes.advance(rows, scoped: scopes.count, workers: nil) }
            return prefixes.prefix(of: key).count == 64
        }
        #expect(isKept(0) && !isKept(1))
        for user: UInt8 in 0..<60 {
            for _ in 0..<2 { #expect(isKept(2, scopes: [PrefixScope([user], from: 0)])) }
        }
        #expect(!isKept(3) && prefixes.bytes == 2 * pageBytes)
    }
}
