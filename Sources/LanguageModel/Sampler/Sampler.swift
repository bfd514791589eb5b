import Synchronization
public import Tensors
import Texts

/// A sampler that continues prompts in batches on several cores.
///
/// Each core continues a shard of them; of a large model, whose weights come from memory, all cores continue one shard together. Within
/// one, samples of one prompt share its prefill, finished ones leave the batch at once and waiting ones take their slots. A continuation is
/// a function of weights, prompt, rule and key alone: on machines with our product kernels bit for bit, regardless of the rest of its
/// batch.
public final class Sampler: Sendable {
    /// The model that is sampled from.
    public let transformer: Transformer
    /// The adapter through which it is sampled, if any.
    public let adapter: LowRankAdapter?
    /// How many cores to use.
    public let cores: Cores
    /// Whether the cores continue one batch together, or one each.
    let isTogether: Bool
    private let pools: [BufferPool]

    /// The number of shards if a product's bits depend on its batch.
    static let shards = 8

    /// A sampler of a model, or of a model with an adapter.
    public convenience init(_ transformer: Transformer, adapter: LowRankAdapter? = nil, cores: Cores = .all) {
        self.init(transformer, adapter: adapter, cores: cores, isTogether: transformer.sharesWeights)
    }

    /// A sampler whose cores work together or apart, regardless of the model's size.
    package init(_ transformer: Transformer, adapter: LowRankAdapter?, cores: Cores, isTogether: Bool) {
        precondition(
            adapter.map { $0.architecture == transformer.architecture } ?? true, "the adapter belongs to a model of other sizes")
        self.transformer = transformer
        self.adapter = adapter
        self.cores = cores
        self.isTogether = isTogether
        pools = (0..<max(Self.shards, cores.count)).map { _ in BufferPool() }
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
            prefix: transformer.canSharePrefixes(longest: longest) ? Self.commonPrefix(of: requests) : nil,
            work: WorkBoard.current?.underWay)
        transformer.prepare(cores: cores, forBackward: false)
        if isTogether {
            let most = transformer.rowsTogether(capacity: job.capacity, cores: cores)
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
                transformer.rowsTogether(capacity: job.capacity),
                MatrixProduct.usesKernels ? (entries.count + queues.count - 1) / queues.count : Int.max)
            var shard = SamplingShard(job, queue: queues[index], rows: rows, pool: pools[index])
            shard.run { entry, sequence in
                results.withLock { $0[entry.request][entry.member] = sequence }
            }
        }
        return results.withLock { $0 }
    }

    /// For each proper prefix of the allowed continuations, the tokens that may follow it, in rising order.
    private static func nextTokens(of allowed: [[Int32]]) -> [[Int32]: [Int32]] {
        var next: [[Int32]: Set<Int32>] = [:]
        for tokens in allowed {
            for (place, token) in tokens.enumerated() { next[Array(tokens[..<place]), default: []].insert(token) }
        }
        return next.mapValues { $0.sorted() }
    }

    /// The tokens that all prompts begin with, leaving each at least one of its own.
    private static func commonPrefix(of requests: [ContinuationRequest]) -> [Int32] {
        guard requests.count > 1 else { return [] }
        let first = requests[0].prompt
        return Array(first.prefix(requests.map { zip(first, $0.prompt.dropLast()).prefix { $0 == $1 }.count }.min() ?? 0))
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

/// The data that all shards of one sampling call share.
struct SamplingJob: Sendable {
    let transformer: Transformer
    let adapter: LowRankAdapter?
    let requests: [ContinuationRequest]
    let rule: DrawRule
    let maximumTokens: Int
    /// The most positions that a sequence may take.
    let capacity: Int
    let stopTokens: Set<Int32>
    let stopTest: (@Sendable ([Int32]) -> Bool)?
    /// The tokens that may follow each prefix of a continuation; empty if decoding is not constrained.
    let nextTokens: [[Int32]: [Int32]]
    let lastIsGreedy: Bool
    /// The tokens that all prompts begin with, which a shard reads once; nil if the model cannot share prefixes.
    let prefix: [Int32]?
    /// Counts each continuation as a unit, by its tokens; nil if progress is not reported.
    let work: LongWork?

    /// One token's share of the progress of a continuation of maximum length.
    private var partsOfToken: Int { LongWork.partsOfUnit / max(1, maximumTokens) }

    /// Counts a token of each of some continuations.
    func count(tokensOf rows: Int) { work?.advance(byParts: rows * partsOfToken) }

    /// Counts the remaining progress of a continuation that has ended after so many tokens.
    func count(endAfter tokens: Int) { work?.advance(byParts: LongWork.partsOfUnit - tokens * partsOfToken) }
}

/// One shard of a sampling call: a cache with slots and the rows that are being continued; a queue fills free slots.
struct SamplingShard {
    private let job: SamplingJob
    private let queue: ContinuationQueue
    private let pool: BufferPool
    private let passes: CachedPasses
    private let workers: WorkerGroup?
    private var freeSlots: [Int]
    private var active: [Row] = []
    /// The keys and values of the job's prefix in each block, from the first prefill on.
    private var past: [Transformer.KeysAndValues] = []

    /// A continuation in progress.
    private struct Row {
        let entry: ContinuationQueue.Entry
        let slot: Int
        var sequence = SampledSequence()
        var isFinished = false
        /// Its row in the last pass, shared by all samples of its prompt that had drawn the same tokens; nil after the prefill.
        var passRow: Int?

        /// Takes the next token, and ends if it is the last.
        mutating func take(_ drawn: DrawnToken, _ job: SamplingJob) {
            sequence.tokens.append(drawn.token)
            sequence.logprobs.append(drawn.logprob)
            sequence.drawnLogprobs.append(drawn.drawnLogprob)
            let length = sequence.tokens.count
            if job.stopTokens.contains(drawn.token) {
                sequence.end = .stopToken
            } else if let stopTest = job.stopTest, stopTest(sequence.tokens) {
                sequence.end = .stopTest
            } else if !job.nextTokens.isEmpty && job.nextTokens[sequence.tokens] == nil {
                sequence.end = .stopTest
            } else if length >= job.maximumTokens
                || job.requests[entry.request].prompt.count + length >= job.transformer.architecture.contextLength
            {
                sequence.end = .length
            } else {
                return
            }
            isFinished = true
        }
    }

    /// Equal for continuations of one prompt that have drawn the same tokens so far.
    private struct History: Hashable {
        let request: Int
        let passRow: Int?
        let token: Int32
    }

    /// A shard of at most so many rows at a time, which the workers, if any, continue together.
    init(_ job: SamplingJob, queue: ContinuationQueue, rows: Int, pool: BufferPool, workers: WorkerGroup? = nil) {
        self.workers = workers
        self.job = job
        self.queue = queue
        self.pool = pool
        let slots = max(1, min(queue.count, rows))
        passes = CachedPasses(job.transformer, adapter: job.adapter, slots: slots, capacity: job.capacity, pool: pool)
        freeSlots = Array((0..<slots).reversed())
    }

    /// Drains the queue; `finish` is called once for each continuation, unless the computation is cancelled before.
    mutating func run(finish: (ContinuationQueue.Entry, SampledSequence) -> Void) {
        guard job.maximumTokens > 0 else {
            for entry in queue.take(queue.count) { finish(entry, SampledSequence()) }
            return
        }
        while !Cancellation.isCancelled {
            // Few prompts at a time make thin products, so a refill waits until a quarter of the slots is free.
            if active.isEmpty || freeSlots.count * 4 >= passes.slots {
                let entries = queue.take(freeSlots.count)
                if entries.isEmpty && active.isEmpty { return }
                if entries.isEmpty { decode() } else { prefill(entries) }
            } else {
                decode()
            }
            active.removeAll { row in
                guard row.isFinished else { return false }
                job.count(endAfter: row.sequence.tokens.count)
                finish(row.entry, row.sequence)
                freeSlots.append(row.slot)
                return true
            }
        }
    }

    /// Fills free slots: each prompt passes through the model once, its keys and values go to the slots of all its samples, and the
    /// first token of each is drawn.
    private mutating func prefill(_ entries: ArraySlice<ContinuationQueue.Entry>) {
        var prompts: [(request: Int, slots: [Int])] = []
        var rows: [(prompt: Int, row: Row)] = []
        for entry in entries {
            guard let slot = freeSlots.popLast() else { preconditionFailure("more continuations than free slots") }
            if prompts.last?.request != entry.request { prompts.append((entry.request, [])) }
            prompts[prompts.count - 1].slots.append(slot)
            rows.append((prompts.count - 1, Row(entry: entry, slot: slot)))
        }
        // Prompts are read in groups small enough to bound a pass's memory.
        let skipped = job.prefix?.count ?? 0
        let groups = Trainer.groups(Array(prompts.indices), tokens: Self.promptTokens) {
            job.requests[prompts[$0].request].prompt.count - skipped
        }
        if let prefix = job.prefix, !prefix.isEmpty, past.isEmpty { past = passes.keysAndValues(of: prefix, workers: workers) }
        for group in groups where !Cancellation.isCancelled {
            let read = group.map { (Array(job.requests[prompts[$0].request].prompt[skipped...]), prompts[$0].slots) }
            let logits =
                job.prefix == nil ? passes.logits(after: read, workers: workers) : passes.logits(after: read, past: past, workers: workers)
            guard !Cancellation.isCancelled else { return }
            let first = active.count, own = rows.filter { group.contains($0.prompt) }
            active += own.map(\.row)
            draw(Array(first..<active.count), from: logits, at: own.map { $0.prompt - group[0] })
        }
        job.count(tokensOf: rows.count)
    }

    /// Continues every active row by one token; samples that are equal so far pass through the model as one.
    private mutating func decode() {
        var passRows = [History: Int](minimumCapacity: active.count)
        var (tokens, positions, slots, copies) = ([Int32](), [Int32](), [Int](), [(row: Int, slot: Int)]())
        for member in active.indices {
            let row = active[member], last = row.sequence.tokens.count - 1
            let history = History(request: row.entry.request, passRow: row.passRow, token: row.sequence.tokens[last])
            if let known = passRows[history] {
                active[member].passRow = known
                copies.append((known, row.slot))
                continue
            }
            (passRows[history], active[member].passRow) = (tokens.count, tokens.count)
            tokens.append(history.token)
            positions.append(Int32(job.requests[history.request].prompt.count + last))
            slots.append(row.slot)
        }
        let logits = passes.advance(tokens, at: positions, slots: slots, copies: copies, workers: workers)
        guard !Cancellation.isCancelled else { return }
        draw(Array(active.indices), from: logits, at: active.compactMap(\.passRow))
        job.count(tokensOf: active.count)
    }

    /// Draws the next tokens of some active rows, each from a row of logits.
    private mutating func draw(_ members: [Int], from logits: Tensor, at rows: [Int]) {
        let draws = zip(members, rows).map { member, row in
            let (entry, tokens) = (active[member].entry, active[member].sequence.tokens), keys = job.requests[entry.request].keys
            let isGreedy = job.lastIsGreedy && entry.member == keys.count - 1
            return TokenDraw(
                row: row, rule: isGreedy ? DrawRule(temperature: 0, topK: 0, topP: 1) : job.rule, key: keys[entry.member],
                counter: tokens.count, allowed: job.nextTokens.isEmpty ? nil : job.nextTokens[tokens])
        }
        for (member, token) in zip(members, logits.draw(draws, pool: pool, workers: workers)) { active[member].take(token, job) }
    }

    /// Tokens of prompts that pass through the model together, but for one that is longer.
    private static let promptTokens = 2048
}

/// A queue of continuations that wait for a slot in a batch, handed out in order to any shard that asks.
final class ContinuationQueue: Sendable {
    /// One sample of one request.
    typealias Entry = (request: Int, member: Int)

    /// How many there were at first.
    let count: Int
    private let waiting: Mutex<ArraySlice<Entry>>

    init(_ entries: ArraySlice<Entry>) {
        count = entries.count
        waiting = Mutex(entries)
    }

    /// Takes the next ones, at most `limit`; none if the queue is empty.
    func take(_ limit: Int) -> ArraySlice<Entry> {
        waiting.withLock { waiting in
            let next = waiting.prefix(limit)
            waiting = waiting.dropFirst(limit)
            return next
        }
    }
}
