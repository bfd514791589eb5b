import Synchronization
import Tensors
import Texts

/// One shard of a sampling call: a cache with slots and the rows that are being continued; a queue fills free slots.
struct SamplingShard {
    private let job: SamplingJob
    private let queue: ContinuationQueue
    private let pool: BufferPool
    private var passes: CachedPasses
    /// The passes without the adapter, over the same slots; nil if nothing is mixed.
    private var basePasses: CachedPasses?
    private let workers: WorkerGroup?
    private var freeSlots: [Int]
    private var active: [Row] = []

    /// A continuation in progress.
    struct Row {
        let entry: ContinuationQueue.Entry
        let slot: Int
        var sequence = SampledSequence()
        var isFinished = false
        /// Its row in the last pass, shared by all samples of its prompt that had drawn the same tokens; nil after the prefill.
        var passRow: Int?
        /// Its tokens as the drafter reads them; nil if nothing is drafted.
        var text: Drafter.Text?

        var lastToken: Int32 { sequence.tokens[sequence.tokens.count - 1] }

        /// The position of its last token.
        func lastPosition(_ job: SamplingJob) -> Int { job.requests[entry.request].prompt.count + sequence.tokens.count - 1 }

        /// The tokens to try after its last one, in a pass of so many sequences.
        mutating func draft(_ job: SamplingJob, among sequences: Int) -> [Int32] {
            guard text != nil else { return [] }
            let room = min(job.maximumTokens, job.transformer.architecture.contextLength - job.requests[entry.request].prompt.count)
            // The last token of a sequence never passes through the model.
            let limit = room - sequence.tokens.count - 1
            let forced = job.forcedTokens(after: sequence.tokens)
            return text?.draft(forced: forced, limit: limit, among: sequences) ?? []
        }

        /// Takes the next token, and ends if it is the last.
        mutating func take(_ drawn: DrawnToken, _ job: SamplingJob) {
            text?.append(drawn.token)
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
            } else if length >= job.maximumTokens || job.endsLoops && sequence.tokens.endsInLoop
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
        passes = CachedPasses(
            job.transformer, adapter: job.adapter, slots: slots, capacity: job.capacity, prefixes: job.prefixes, pool: pool)
        basePasses = job.base.map {
            CachedPasses(job.transformer, adapter: nil, slots: slots, capacity: job.capacity, prefixes: $0.prefixes, pool: pool)
        }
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
            active.removeAll { [job, passes, basePasses, workers] row in
                guard row.isFinished else { return false }
                job.count(endAfter: row.sequence.tokens.count)
                finish(row.entry, row.sequence)
                let prompt = job.requests[row.entry.request].prompt
                passes.keep(prompt, sampled: row.sequence.tokens, slot: row.slot, workers: workers)
                basePasses?.keep(prompt, sampled: row.sequence.tokens, slot: row.slot, workers: workers)
                freeSlots.append(row.slot)
                return true
            }
        }
    }

    /// Fills free slots: each prompt is read once, its keys and values go to the slots of all its samples, and the first token of each is
    /// drawn.
    private mutating func prefill(_ entries: ArraySlice<ContinuationQueue.Entry>) {
        var (prompts, places, rows) = ([CachedPasses.Prompt](), [Int](), [Row]())
        for entry in entries {
            guard let slot = freeSlots.popLast() else { preconditionFailure("more continuations than free slots") }
            if rows.last?.entry.request != entry.request {
                prompts.append(.init(key: ScopedTokens(job.requests[entry.request].prompt[...]), slots: []))
            }
            prompts[prompts.count - 1].slots.append(slot)
            places.append(prompts.count - 1)
            let text = job.drafter?.text(after: job.requests[entry.request].prompt, rule: job.rule(of: entry))
            rows.append(Row(entry: entry, slot: slot, text: text))
        }
        var sources = passes.prefill(prompts, workers: workers).map { (logits: $0.logits, row: $0.row) }
        let basePrefills = basePasses?.prefill(prompts, workers: workers)
        guard !Cancellation.isCancelled else { return }
        if let basePrefills, let guidance = job.base?.guidance {
            // The two prefix caches differ, so a prompt may be in another pass and row of each.
            let tape = Tape(pool: pool, workers: workers)
            sources = zip(basePrefills, sources).map { base, own in
                (guidance.logits(base: tape.rows([base.row], of: base.logits), adapted: tape.rows([own.row], of: own.logits), on: tape), 0)
            }
        }
        active += rows
        draw(Array(active.indices.suffix(rows.count)), from: places.map { sources[$0] })
    }

    /// Continues every active row by one token, and by as much of its draft as turns out right.
    private mutating func decode() {
        let pass = nextPass()
        var logits = passes.advance(pass, workers: workers)
        let baseLogits = basePasses?.advance(pass, workers: workers)
        guard !Cancellation.isCancelled else { return }
        if let baseLogits, let guidance = job.base?.guidance {
            logits = guidance.logits(base: baseLogits, adapted: logits, on: Tape(pool: pool, workers: workers))
        }
        var drawing = active.indices.compactMap { member in active[member].passRow.map { (member: member, row: $0) } }
        while !drawing.isEmpty {
            for (member, row) in drawing { active[member].passRow = row }
            draw(drawing.map(\.member), from: drawing.map { (logits, $0.row) })
            drawing = drawing.filter { !active[$0.member].isFinished && pass.isDrafted(active[$0.member].lastToken, after: $0.row) }
                .map { ($0.member, $0.row + 1) }
        }
    }

    /// Gives each active row its first row of the next pass; samples that are equal so far pass through the model as one.
    private mutating func nextPass() -> DecodeRows {
        let histories = active.map { History(request: $0.entry.request, passRow: $0.passRow, token: $0.lastToken) }
        let distinct = Set(histories).count
        var known = [History: Range<Int>](minimumCapacity: active.count)
        var pass = DecodeRows()
        var lastRequest: Int?
        for (member, history) in histories.enumerated() {
            let slot = active[member].slot
            if let rows = known[history] {
                pass.copy(rows, to: slot)
            } else {
                let draft = active[member].draft(job, among: distinct)
                let sharesPrompt = history.request == lastRequest && job.transformer.reusesPositions
                known[history] = pass.append(
                    history.token, draft: draft, at: active[member].lastPosition(job), slot: slot,
                    sharing: sharesPrompt ? job.requests[history.request].prompt.count : 0)
                lastRequest = history.request
            }
            active[member].passRow = known[history]?.lowerBound
        }
        return pass
    }

    /// Draws the next tokens of some active rows, each from a row of logits.
    private mutating func draw(_ members: [Int], from sources: [(logits: Tensor, row: Int)]) {
        let draws = zip(members, sources).map { member, source in
            let entry = active[member].entry
            let tokens = active[member].sequence.tokens
            return TokenDraw(
                from: source.logits, row: source.row, rule: job.rule(of: entry), key: job.requests[entry.request].keys[entry.member],
                counter: tokens.count, allowed: job.nextTokens.isEmpty ? nil : job.nextTokens[tokens])
        }
        let tokens = Tape(pool: pool, workers: workers).mapRows(draws.count) { [pool] in draws[$0].token(pool: pool) }
        for (member, token) in zip(members, tokens) { active[member].take(token, job) }
        job.count(tokensOf: members.count)
    }
}

/// The part of a guided sampler for the model without its adapter.
struct GuidedBase: Sendable {
    let guidance: AdapterGuidance
    /// Its own prefix cache, since an adapter changes keys and values.
    let prefixes: PrefixCache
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
    let prefixes: PrefixCache
    let base: GuidedBase?
    /// Counts each continuation as a unit, by its tokens; nil if progress is not reported.
    let work: LongWork?
    /// Nil if nothing is drafted.
    var drafter: Drafter?
    var endsLoops = false

    /// The rule by which the tokens of a continuation are drawn.
    func rule(of entry: ContinuationQueue.Entry) -> DrawRule {
        lastIsGreedy && entry.member == requests[entry.request].keys.count - 1 ? DrawRule(temperature: 0, topK: 0, topP: 1) : rule
    }

    /// The tokens that must follow a prefix of an allowed continuation, except one that ends it.
    func forcedTokens(after prefix: [Int32]) -> [Int32] {
        var tokens = prefix
        while let next = nextTokens[tokens], next.count == 1, nextTokens[tokens + next] != nil { tokens += next }
        return Array(tokens.dropFirst(prefix.count))
    }

    /// How many KV caches hold each sequence.
    var caches: Int { base == nil ? 1 : 2 }

    /// The most bytes that a sequence takes in all of them together.
    var bytesOfRow: Int { transformer.cacheBytes(ofRow: capacity, caches: caches) }

    /// One token's share of the progress of a continuation of maximum length.
    private var partsOfToken: Int { LongWork.partsOfUnit / max(1, maximumTokens) }

    /// Counts a token of each of some continuations.
    func count(tokensOf rows: Int) { work?.advance(byParts: rows * partsOfToken) }

    /// Counts the remaining progress of a continuation that has ended after so many tokens.
    func count(endAfter tokens: Int) { work?.advance(byParts: LongWork.partsOfUnit - tokens * partsOfToken) }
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
