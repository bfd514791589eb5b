import Synchronization
import Tensors

/// A prefix cache: the keys and values of earlier sequences, for prompts that begin as they did.
///
/// Pages of 32 positions hang in a radix tree (arXiv:2312.07104), and match to the token. They are copied from and to the slots of a
/// `KVCache`, so attention reads contiguous memory and pages need no reference counts. A page never changes, and no lock is held while one
/// is copied. A position's keys and values have the same bits in any batch, so the cache changes no result.
///
/// - Eviction: the least recently used page goes first, but none that the current round has used. Turns of more episodes than fit then
///   find the pages of some, whereas plain LRU would evict each just before its use.
/// - Size: once a prompt continues an earlier sequence, as the turn of an episode does, the cache may grow to a second, larger bound.
/// - Admission: for a small model, copying a page is not cheap beside computing it. Copies are therefore paid from a budget, which
///   computed tokens fill slowly and reused ones fast. It never limits a large model.
/// - Scopes: two sequences share a position only if their tokens and scopes are equal up to it (`ScopedTokens`). A sequence with a scope
///   neither fills nor needs the budget, whose state would tell one client whether the prompts of others repeat. All scopes share the
///   capacity, so evictions show how much others send, but nothing of its content.
package final class PrefixCache: Sendable {
    /// Counts of tokens since the cache was made.
    package struct Statistics: Sendable, Hashable {
        /// The tokens that passed through the model, in prefill and decode passes.
        package var computed = 0
        /// The tokens of prompts that were copied from the cache instead.
        package var reused = 0
    }

    /// The keys and values of a prefix.
    struct Prefix {
        /// How many positions.
        var count = 0
        fileprivate var pages: [KVCache] = []

        /// The copies that put it into a slot.
        func copies(to cache: KVCache, slot: Int) -> [KVCache.Copy] {
            zip(stride(from: 0, to: count, by: pageSize), pages).map { start, page in
                (min(pageSize, count - start), page.region(slot: 0), cache.region(slot: slot, start: start))
            }
        }
    }

    private struct State {
        var tree = PageTree<KVCache>()
        /// The versions of the parameters that the pages were computed with.
        var versions: [Int] = []
        /// Pages that are being filled.
        var reserved = 0
        /// The most pages.
        var capacity: Int
        /// The bytes that may still be copied into the cache.
        var budget: Int
        var statistics = Statistics()
    }

    /// The positions of a page.
    static let pageSize = PageTree<KVCache>.pageSize
    /// For each token, the weights of the model that add a byte to the budget.
    ///
    /// At 100 GFLOP/s and 3 GB/s into new memory, copies take 2 % of the time of computed tokens, and a quarter of that which reuse saves.
    private static let weightsPerByte = (computed: 1024, reused: 64)

    private let parameters: [Parameters]
    private let layout: KVCache.Layout
    private let pageBytes: Int
    /// The most pages once sequences are continued.
    private let capacityForEpisodes: Int
    /// Hands the memory of an evicted page to the next.
    private let pool = BufferPool()
    private let state: Mutex<State>

    /// An empty cache of at most so many bytes, or `more` for episodes; it stays empty unless the model can reuse positions.
    init(_ transformer: Transformer, adapter: LowRankAdapter?, bytes: Int, forEpisodes more: Int? = nil) {
        parameters = [transformer.parameters] + (adapter.map { [$0.parameters] } ?? [])
        layout = transformer.cacheLayout
        pageBytes = layout.bytes(ofSlot: Self.pageSize)
        let pages = [bytes, more ?? bytes].map { [pageBytes] in transformer.reusesPositions ? $0 / max(pageBytes, 1) : 0 }
        capacityForEpisodes = pages[1]
        // A small model would spend a tenth of its first calls on filling the whole cache.
        state = Mutex(State(capacity: pages[0], budget: min(pages[0] * pageBytes, max(transformer.parameters.count, 2 << 20))))
    }

    /// The tokens that were computed and reused so far.
    package var statistics: Statistics { state.withLock { $0.statistics } }

    /// The bytes of the pages that it holds.
    package var bytes: Int { state.withLock { $0.tree.count } * pageBytes }

    /// Begins a sampling call or a step of a batch; empties the cache if the weights have changed.
    ///
    /// - Parameter prompts: Prompts that are still to be read, whose pages this round must not evict.
    func beginRound(awaiting prompts: [[Int32]] = []) {
        let versions = parameters.map(\.currentVersion)
        state.withLock { state in
            if state.versions != versions { empty(&state) }
            state.versions = versions
            state.tree.beginRound()
            for prompt in prompts { _ = state.tree.match(ScopedTokens(prompt[...])) }
            if state.capacity < capacityForEpisodes && prompts.contains(where: { state.tree.isContinued(by: ScopedTokens($0[...])) }) {
                state.budget += (capacityForEpisodes - state.capacity) * pageBytes
                state.capacity = capacityForEpisodes
            }
        }
    }

    /// Frees all pages.
    func removeAll() { state.withLock { empty(&$0) } }

    /// The longest prefix of a prompt that it holds, without the last token, whose logits are needed.
    func prefix(of prompt: ScopedTokens) -> Prefix {
        let (count, pages) = state.withLock { $0.tree.match(prompt.dropLast()) }
        return Prefix(count: count, pages: pages)
    }

    /// Keeps a sequence whose keys and values are in a slot, or as many of its first pages as room and budget allow.
    func keep(_ tokens: ScopedTokens, from cache: KVCache, slot: Int, on tape: Tape) {
        let admitted = state.withLock { admit(tokens, &$0) }
        guard !admitted.isEmpty else { return }
        let pages = admitted.map { _ in KVCache(layout, slots: 1, capacity: Self.pageSize, pool: pool) }
        tape.copy(
            zip(admitted, pages).map { index, page in
                let start = index * Self.pageSize
                return (min(Self.pageSize, tokens.count - start), cache.region(slot: slot, start: start), page.region(slot: 0))
            })
        state.withLock { state in
            state.reserved -= pages.count
            state.tree.insert(pages, from: admitted.lowerBound, of: tokens)
        }
    }

    /// Counts a part of a pass: the tokens that it computed, and the length of the cached prefix if it read a prompt.
    func count(computed: Int, reused: Int = 0, isScoped: Bool) {
        // The first few tokens of a chat template match in any case, and say nothing about reuse.
        let earning = reused >= Self.pageSize / 2 ? reused : 0, weights = parameters[0].count
        let earned = computed * weights / Self.weightsPerByte.computed + earning * weights / Self.weightsPerByte.reused
        state.withLock { state in
            state.statistics.computed += computed
            state.statistics.reused += reused
            if !isScoped { state.budget = min(state.budget + earned, state.capacity * pageBytes) }
        }
    }

    /// Reserves room for the missing pages of a sequence, and returns their indices in it.
    private func admit(_ tokens: ScopedTokens, _ state: inout State) -> Range<Int> {
        let held = state.tree.match(tokens).count, first = held / Self.pageSize
        let price = tokens.isScoped ? 0 : pageBytes
        var end = first
        while max(held, end * Self.pageSize) < tokens.count && state.budget >= price {
            guard state.tree.count + state.reserved < state.capacity || state.tree.evict() else { break }
            state.budget -= price
            state.reserved += 1
            end += 1
        }
        return first..<end
    }

    private func empty(_ state: inout State) {
        state.tree = PageTree()
        pool.drain()
    }
}
