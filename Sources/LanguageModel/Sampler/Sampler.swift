import Synchronization
public import Tensors
import Texts

/// A sampler that continues prompts in batches on several cores.
///
/// Each core continues a shard of them; of a large model, whose weights come from memory, all cores continue one shard together. Within
/// one, samples of one prompt share its prefill, finished ones leave the batch at once and waiting ones take their slots. A continuation is
/// a function of weights, prompt, rule and key alone: on machines with our product kernels bit for bit, regardless of the rest of its
/// batch and of earlier calls. There a prefix cache keeps keys and values between calls, so that a prompt is only read from the first token
/// in which it differs from earlier prompts and their continuations.
public final class Sampler: Sendable {
    /// The model that is sampled from.
    public let transformer: Transformer
    /// The adapter through which it is sampled, if any.
    public let adapter: LowRankAdapter?
    /// How many cores to use.
    public let cores: Cores
    /// Whether the cores continue one batch together, or one each.
    let isTogether: Bool
    /// The keys and values of earlier prompts and continuations.
    package let prefixes: PrefixCache
    /// The mix with the model without its adapter; nil if nothing is mixed.
    private let base: GuidedBase?
    /// Nil if nothing is drafted.
    private let drafter: Drafter?
    /// Whether a continuation that repeats itself is cut off, as at the limit of tokens.
    private let endsLoops: Bool
    private let pools: [BufferPool]

    /// The number of shards if a product's bits depend on its batch.
    static let shards = 8

    /// A sampler of a model, or of a model with an adapter.
    public convenience init(_ transformer: Transformer, adapter: LowRankAdapter? = nil, cores: Cores = .all) {
        self.init(transformer, adapter: adapter, cores: cores, drafter: Drafter.suiting(transformer))
    }

    /// A sampler with this drafter, or without drafts.
    package convenience init(
        _ transformer: Transformer, adapter: LowRankAdapter?, cores: Cores, drafter: Drafter?, endsLoops: Bool = false
    ) {
        self.init(
            transformer, adapter: adapter, cores: cores, isTogether: transformer.sharesWeights, drafter: drafter, endsLoops: endsLoops)
    }

    /// A sampler whose cores work together or apart, regardless of the model's size, and whose prefix cache may have another bound.
    ///
    /// - Parameter weight: That of the adapter against the model without it (`AdapterGuidance`).
    package init(
        _ transformer: Transformer, adapter: LowRankAdapter?, cores: Cores, isTogether: Bool, prefixCacheBytes: Int? = nil,
        guidance weight: Float = 1, drafter: Drafter? = nil, endsLoops: Bool = false
    ) {
        let adapter = weight == 0 ? nil : adapter
        precondition(
            adapter.map { $0.architecture == transformer.architecture } ?? true, "the adapter belongs to a model of other sizes")
        self.transformer = transformer
        self.adapter = adapter
        self.cores = cores
        self.isTogether = isTogether
        self.drafter = drafter
        self.endsLoops = endsLoops
        pools = (0..<max(Self.shards, cores.count)).map { _ in BufferPool() }
        let bounds = [false, true].map { prefixCacheBytes ?? Self.prefixCacheBytes(weights: transformer.parameters.count, forEpisodes: $0) }
        prefixes = PrefixCache(transformer, adapter: adapter, bytes: bounds[0], forEpisodes: bounds[1])
        base = AdapterGuidance(weight: weight).map {
            GuidedBase(guidance: $0, prefixes: PrefixCache(transformer, adapter: nil, bytes: bounds[0], forEpisodes: bounds[1]))
        }
    }

    /// A sampler of the mix of this model without and with its adapter (`AdapterGuidance`), on the same weights.
    package func guided(weight: Float) -> Sampler {
        weight == 1
            ? self : Sampler(transformer, adapter: adapter, cores: cores, isTogether: isTogether, guidance: weight, drafter: drafter)
    }

    /// The most bytes that the prefix cache takes for a model of so many weights: one for each, but 64 to 512 MiB.
    ///
    /// Episodes of several turns get four times as much.
    public static func prefixCacheBytes(weights: Int, forEpisodes: Bool = false) -> Int {
        min(max(weights, 64 << 20), 512 << 20) * (forEpisodes ? 4 : 1)
    }

    /// Frees the prefix cache and forgets earlier answers, for instance before training.
    ///
    /// After a change of weights, the next call frees the cache by itself.
    public func clearPrefixCache() {
        prefixes.removeAll()
        base?.prefixes.removeAll()
        drafter?.forgetAnswers()
    }

    /// Continues each request's prompt once for each of its keys, by at most `maximumTokens`, until a stop token is drawn or
    /// `stopTest`, given all tokens of a continuation so far, says that it is over.
    public func sample(
        _ requests: [ContinuationRequest], rule: DrawRule, maximumTokens: Int, stopTokens: Set<Int32>,
        stopTest: (@Sendable ([Int32]) -> Bool)? = nil
    ) -> [[SampledSequence]] {
        sample(
            requests, rule: rule, maximumTokens: maximumTokens, stopTokens: stopTokens, stopTest: stopTest, allowed: [], lastIsGreedy: false
        )
    }

    /// The same with constrained decoding, or with a greedy continuation beside the samples.
    ///
    /// - Parameters:
    ///   - allowed: The only continuations that may be drawn; empty allows all. Each token is drawn among those that continue one.
    ///   - lastIsGreedy: Whether the last continuation of each request is the greedy one, which then shares the prefill of the others.
    package func sample(
        _ requests: [ContinuationRequest], rule: DrawRule, maximumTokens: Int, stopTokens: Set<Int32>,
        stopTest: (@Sendable ([Int32]) -> Bool)?, allowed: [[Int32]], lastIsGreedy: Bool
    ) -> [[SampledSequence]] {
        for request in requests {
            precondition(
                !request.prompt.isEmpty && request.prompt.count < transformer.architecture.contextLength,
                "a prompt of \(request.prompt.count) tokens for a context of \(transformer.architecture.contextLength)")
        }
        let entries = requests.indices.flatMap { request in requests[request].keys.indices.map { (request: request, member: $0) } }
        let results = Mutex(requests.map { [SampledSequence](repeating: SampledSequence(), count: $0.keys.count) })
        let longest = requests.map(\.prompt.count).max() ?? 0
        let job = SamplingJob(
            transformer: transformer, adapter: adapter, requests: requests, rule: rule, maximumTokens: maximumTokens,
            capacity: min(transformer.architecture.contextLength, longest + maximumTokens), stopTokens: stopTokens, stopTest: stopTest,
            nextTokens: Self.nextTokens(of: allowed), lastIsGreedy: lastIsGreedy,
            prefixes: prefixes, base: base, work: WorkBoard.current?.underWay, drafter: drafter, endsLoops: endsLoops)
        prefixes.beginRound(awaiting: requests.map(\.prompt))
        base?.prefixes.beginRound(awaiting: requests.map(\.prompt))
        transformer.prepare(cores: cores, forBackward: false)
        if isTogether {
            let lengths = entries.map { requests[$0.request].prompt.count }
            let most = transformer.rowsTogether(prompts: lengths, capacity: job.capacity, caches: job.caches, cores: cores)
            // As many in the last batch as in the first, if they end together.
            let batches = max(1, (entries.count + most - 1) / most), rows = (entries.count + batches - 1) / batches
            let queue = ContinuationQueue(entries[...])
            WorkerGroup.with(cores) { workers in
                var shard = SamplingShard(job, queue: queue, rows: rows, pool: pools[0], workers: workers)
                shard.run { entry, sequence in results.withLock { $0[entry.request][entry.member] = sequence } }
            }
            return results.withLock { $0 }
        }
        let queues = queues(entries)
        cores.forEach(queues.count) { index in
            // Shards that share a queue share its rows.
            let rows = min(
                transformer.rowsTogether(bytesOfRow: job.bytesOfRow),
                MatrixProduct.usesKernels ? (entries.count + queues.count - 1) / queues.count : Int.max)
            var shard = SamplingShard(job, queue: queues[index], rows: rows, pool: pools[index])
            shard.run { entry, sequence in
                results.withLock { $0[entry.request][entry.member] = sequence }
            }
        }
        return results.withLock { $0 }
    }

    /// For each proper prefix of the allowed continuations, the tokens that may follow it, in rising order.
    static func nextTokens(of allowed: [[Int32]]) -> [[Int32]: [Int32]] {
        var next: [[Int32]: Set<Int32>] = [:]
        for tokens in allowed {
            for (place, token) in tokens.enumerated() { next[Array(tokens[..<place]), default: []].insert(token) }
        }
        return next.mapValues { $0.sorted() }
    }

    /// The queue of each shard.
    ///
    /// If a row's bits do not depend on its batch, each core has one shard and all draw from one queue, so that batches are wide and
    /// no core waits; otherwise the split must not depend on cores.
    private func queues(_ entries: [ContinuationQueue.Entry]) -> [ContinuationQueue] {
        if MatrixProduct.usesKernels {
            return Array(repeating: ContinuationQueue(entries[...]), count: min(cores.count, entries.count))
        }
        let size = max(1, (entries.count + Self.shards - 1) / Self.shards)
        return stride(from: 0, to: entries.count, by: size).map { ContinuationQueue(entries[$0..<min($0 + size, entries.count)]) }
    }
}

/// A prompt to be continued once for each key.
public struct ContinuationRequest: Sendable, Hashable {
    /// At least one token.
    public let prompt: [Int32]
    /// The random stream of each continuation.
    public let keys: [UInt64]

    /// A prompt and the streams of its continuations.
    public init(prompt: [Int32], keys: [UInt64]) {
        self.prompt = prompt
        self.keys = keys
    }
}

/// The reason why a continuation ended.
public enum ContinuationEnd: Sendable, Hashable {
    /// A stop token was drawn; it is the last token.
    case stopToken
    /// The stop test said so.
    case stopTest
    /// The limit of tokens or of the context was reached.
    case length
}

/// A sampled continuation.
public struct SampledSequence: Sendable, Hashable {
    /// The sampled tokens.
    public internal(set) var tokens: [Int32] = []
    /// [T], nats, under the model's own distribution.
    public internal(set) var logprobs: [Float] = []
    /// [T], nats, under the distribution that was drawn from; zeros if greedy.
    public internal(set) var drawnLogprobs: [Float] = []
    /// Why it ended.
    public internal(set) var end = ContinuationEnd.length
}
