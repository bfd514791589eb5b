package import Tensors

/// A continuation with the places at which it was steered.
package struct SteeredSequence: Sendable, Hashable {
    /// The tokens; `logprobs` are the model's own, and `drawnLogprobs` include the shifts.
    package fileprivate(set) var sampled = SampledSequence()
    /// The entropy before each token without a shift, nats, at `DrawRule.entropyTemperature`.
    package fileprivate(set) var entropies: [Float] = []
    /// The indices of the tokens that were drawn under a shift, rising.
    package fileprivate(set) var shifted: [Int] = []
}

extension DrawRule {
    /// The temperature at which a draw's uncertainty is measured: its own, or 1 if it is greedy.
    package var entropyTemperature: Float { temperature > 0 ? temperature : 1 }
}

extension ModelInspector {
    /// A function that returns a shift [C] of the last hidden state for the next token alone, or nil to draw it as usual.
    ///
    /// It gets the index of the continuation, its state with the entropy of the next token last, and a function that computes the hidden
    /// states of prompt and continuation by one more pass. It is not called for a token that the allowed continuations force.
    package typealias Steering = @Sendable (_ index: Int, SteeredSequence, _ hiddenStates: () -> LastHiddenStates) -> [Float]?

    /// Continues prompts as `Sampler` does, and lets a function shift the last hidden state before each token.
    ///
    /// Without a shift, the continuations equal the sampler's. No keys and values are kept between calls.
    /// - Returns: The continuations of all requests, one after the other.
    package func sample(
        _ requests: [ContinuationRequest], rule: DrawRule, maximumTokens: Int, stopTokens: Set<Int32>,
        stopTest: (@Sendable ([Int32]) -> Bool)? = nil, allowed: [[Int32]] = [], steering: Steering
    ) -> [SteeredSequence] {
        let entries = requests.indices.flatMap { request in requests[request].keys.indices.map { (request: request, member: $0) } }
        guard maximumTokens > 0 else { return entries.map { _ in SteeredSequence() } }
        let capacity = min(transformer.architecture.contextLength, (requests.map(\.prompt.count).max() ?? 0) + maximumTokens)
        let job = SamplingJob(
            transformer: transformer, adapter: adapter, requests: requests, rule: rule, maximumTokens: maximumTokens, capacity: capacity,
            stopTokens: stopTokens, stopTest: stopTest, nextTokens: Sampler.nextTokens(of: allowed), lastIsGreedy: false,
            prefixes: PrefixCache(transformer, adapter: adapter, bytes: 0), base: nil, work: nil)
        transformer.prepare(cores: cores, forBackward: true)
        // The size of a batch does not depend on the cores, since a row's bits may depend on its batch.
        let size = transformer.rowsTogether(capacity: capacity)
        return map((entries.count + size - 1) / size) { index, pool, workers in
            var batch = SteeredBatch(entries[(index * size)...].prefix(size), of: job, by: self, pool: pool, workers: workers)
            return batch.run(steering)
        }.flatMap(\.self)
    }
}

/// Continuations that pass through the model together until all have ended.
private struct SteeredBatch {
    private let job: SamplingJob
    private let model: ModelInspector
    private let pool: BufferPool
    private let workers: WorkerGroup
    /// The index of its first continuation among all.
    private let first: Int
    private var rows: [SamplingShard.Row]
    private var results: [SteeredSequence]

    init(
        _ entries: ArraySlice<ContinuationQueue.Entry>, of job: SamplingJob, by model: ModelInspector, pool: BufferPool,
        workers: WorkerGroup
    ) {
        (self.job, self.model, self.pool, self.workers, first) = (job, model, pool, workers, entries.startIndex)
        rows = entries.enumerated().map { SamplingShard.Row(entry: $1, slot: $0) }
        results = entries.map { _ in SteeredSequence() }
    }

    mutating func run(_ steering: ModelInspector.Steering) -> [SteeredSequence] {
        var passes = CachedPasses(
            job.transformer, adapter: job.adapter, slots: rows.count, capacity: job.capacity, prefixes: job.prefixes, pool: pool)
        var active = Array(rows.indices)
        let prompts = active.map { CachedPasses.Prompt(key: ScopedTokens(prompt(of: $0)[...]), slots: [$0]) }
        var sources = passes.prefill(prompts, workers: workers).map { (logits: $0.logits, row: $0.row) }
        while !Cancellation.isCancelled {
            for (slot, source) in zip(active, sources) { draw(slot, from: source.logits, row: source.row, steering) }
            active.removeAll { rows[$0].isFinished }
            if active.isEmpty { break }
            var pass = DecodeRows()
            for slot in active { pass.append(rows[slot].lastToken, at: rows[slot].lastPosition(job), slot: slot) }
            let logits = passes.advance(pass, workers: workers)
            sources = active.indices.map { (logits, $0) }
        }
        return results
    }

    private mutating func draw(_ slot: Int, from logits: Tensor, row: Int, _ steering: ModelInspector.Steering) {
        let (tape, entry, tokens) = (Tape(pool: pool, workers: workers), rows[slot].entry, rows[slot].sequence.tokens)
        let (own, allowed) = (tape.rows([row], of: logits), job.nextTokens[tokens])
        results[slot].entropies.append(tape.entropy(of: own, temperature: job.rule.entropyTemperature).values[0])
        var (steered, known) = (own, LastHiddenStates?.none)
        func states() -> LastHiddenStates {
            let states = known ?? model.hiddenStates(of: prompt(of: slot) + tokens, pool: pool, workers: workers)
            known = states
            return states
        }
        if allowed?.count != 1, let shift = steering(first + slot, results[slot], states) {
            steered = states().nextLogits(tape, shift: Tensor(shift, shape: [shift.count]))
            results[slot].shifted.append(tokens.count)
        }
        let key = job.requests[entry.request].keys[entry.member]
        let drawn = TokenDraw(from: steered, row: 0, rule: job.rule, key: key, counter: tokens.count, allowed: allowed).token(pool: pool)
        rows[slot].take(drawn, job)
        if steered !== own { rows[slot].sequence.logprobs[tokens.count] = own.logprob(row: 0, of: drawn.token) }
        results[slot].sampled = rows[slot].sequence
    }

    private func prompt(of slot: Int) -> [Int32] { job.requests[rows[slot].entry.request].prompt }
}
