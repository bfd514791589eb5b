import Tensors

/// The part of a continuous batch that one core works on.
struct BatchLane {
    private var passes: CachedPasses
    private let pool: BufferPool
    private let drafter: Drafter?
    private var freeSlots: [Int]
    private var joining: [Row] = []
    private var active: [Row] = []

    /// Positions of a prompt whose logits are held at once.
    private static let positionsAtOnce = 128

    /// A sequence in progress.
    private struct Row {
        let id: Int
        let entry: BatchEntry
        /// Its partitions of the prefix cache, as they were when it joined.
        let scopes: [PrefixScope]
        /// The key of its prompt in the prefix cache.
        let prompt: ScopedTokens
        let slot: Int
        /// The tokens that were drawn.
        var tokens: [Int32] = []
        /// The constraint on the next token, in its current state.
        var guide: (any TokenGuide)?
        /// Its tokens, if they are penalised.
        var penalized: PenalizedTokens?
        private(set) var hasEnded = false
        /// Its tokens as the drafter reads them; nil if nothing is drafted.
        private var text: Drafter.Text?

        init(id: Int, entry: BatchEntry, slot: Int, drafter: Drafter?) {
            (self.id, self.entry, self.slot, scopes, guide) = (id, entry, slot, entry.allScopes, entry.guide)
            prompt = ScopedTokens(entry.prompt[...], scopes: scopes)
            penalized = PenalizedTokens(entry.penalties, prompt: entry.prompt)
            text = drafter?.text(after: entry.prompt, scopes: scopes, rule: entry.rule)
        }

        /// Adds its last token and its draft to a pass of so many sequences, and returns their rows.
        mutating func join(_ pass: inout DecodeRows, among sequences: Int) -> Range<Int> {
            let last = tokens.count - 1
            let draft = draft(among: sequences)
            return pass.append(tokens[last], draft: draft, at: entry.prompt.count + last, slot: slot)
        }

        private mutating func draft(among sequences: Int) -> [Int32] {
            guard text != nil else { return [] }
            let forced = (guide as? any ForcingGuide)?.forcedTokens ?? []
            // The last token of a sequence never passes through the model.
            let limit = entry.maximumTokens - tokens.count - 1
            return text?.draft(forced: forced, limit: limit, among: sequences) ?? []
        }

        /// Draws its next token from a row of logits; nil if its constraint allows none.
        func draw(from logits: Tensor, at row: Int, pool: BufferPool) -> BatchToken? {
            let open = penalized.map { (logits: $0.logits(from: logits, row: row), row: 0) } ?? (logits: logits, row: row)
            let first = open.logits.draw(row: open.row, rule: entry.rule, key: entry.key, counter: tokens.count, pool: pool)
            var token = first.token
            if let guide, !guide.admits(token) {
                let admitted = guide.admitted(insteadOf: token, from: open.logits, row: open.row) { logits, number in
                    // A counter that no position of a sequence uses.
                    logits.draw(row: 0, rule: entry.rule, key: entry.key, counter: tokens.count + number << 32, pool: pool)
                }
                guard let admitted else { return nil }
                token = admitted
            }
            // Its logprob is the model's own, whichever distribution it was drawn from.
            let logprob = penalized == nil && token == first.token ? first.logprob : logits.logprob(row: row, of: token)
            return BatchToken(
                chosen: RankedToken(token: token, logprob: logprob), alternatives: logits.mostProbable(entry.alternatives, row: row))
        }

        /// Takes the next token; without one the text is cut here.
        mutating func take(_ drawn: BatchToken?) -> BatchOutcome {
            guard let token = drawn?.chosen.token else {
                hasEnded = true
                return BatchOutcome(id: id, end: .length)
            }
            var outcome = BatchOutcome(id: id, drawn: drawn)
            penalized?.append(token)
            text?.append(token)
            tokens.append(token)
            if entry.stopTokens.contains(token) {
                outcome.end = .stopToken
            } else if guide?.take(token) == false {
                outcome.end = .stopTest
            } else if tokens.count >= entry.maximumTokens {
                outcome.end = .length
            }
            hasEnded = outcome.end != nil
            return outcome
        }
    }

    init(_ transformer: Transformer, adapter: LowRankAdapter?, rows: Int, capacity: Int, prefixes: PrefixCache, drafter: Drafter?) {
        let pool = BufferPool()
        self.pool = pool
        self.drafter = drafter
        passes = CachedPasses(transformer, adapter: adapter, slots: rows, capacity: capacity, prefixes: prefixes, pool: pool)
        freeSlots = Array((0..<rows).reversed())
    }

    var freeRows: Int { freeSlots.count }

    /// Whether a sequence of the same prompt and scopes has joined since the last step, with which it would be read.
    func reads(_ prompt: ScopedTokens) -> Bool { joining.contains { $0.prompt == prompt } }

    /// Adds a sequence; its prompt is read in the next step.
    mutating func join(_ entry: BatchEntry, id: Int) {
        guard let slot = freeSlots.popLast() else { preconditionFailure("more sequences than free rows") }
        joining.append(Row(id: id, entry: entry, slot: slot, drafter: drafter))
    }

    /// Removes a sequence; returns false if it is not in this lane.
    mutating func leave(_ id: Int) -> Bool {
        if let place = joining.firstIndex(where: { $0.id == id }) {
            freeSlots.append(joining.remove(at: place).slot)
        } else if let place = active.firstIndex(where: { $0.id == id }) {
            release(active.remove(at: place), workers: nil)
        } else {
            return false
        }
        return true
    }

    /// Draws at least one token for every sequence, and reads the prompts of those that have joined.
    mutating func step(_ workers: WorkerGroup? = nil) -> [BatchOutcome] {
        var outcomes = decode(workers)
        outcomes += read(workers)
        for place in active.indices.reversed() where active[place].hasEnded { release(active.remove(at: place), workers: workers) }
        return outcomes
    }

    private mutating func release(_ row: Row, workers: WorkerGroup?) {
        passes.keep(row.entry.prompt, sampled: row.tokens, scopes: row.scopes, slot: row.slot, workers: workers)
        freeSlots.append(row.slot)
    }

    private mutating func decode(_ workers: WorkerGroup?) -> [BatchOutcome] {
        guard !active.isEmpty else { return [] }
        // Rows with the same adapters share their products if they are neighbours.
        active.sort { $0.entry.adapters.identity.lexicographicallyPrecedes($1.entry.adapters.identity) }
        var pass = DecodeRows()
        var mixes = RowAdapters()
        var scoped = 0
        let sequences = active.count
        for member in active.indices {
            let rows = active[member].join(&pass, among: sequences)
            mixes.append(active[member].entry.adapters, rows: rows.count)
            if !active[member].scopes.isEmpty { scoped += rows.count }
        }
        let logits = passes.advance(pass, scoped: scoped, mixes: mixes, workers: workers)
        var outcomes: [BatchOutcome] = []
        var drawing = pass.sequences.enumerated().map { (member: $0, row: $1.lowerBound) }
        while !drawing.isEmpty {
            let drawn = Tape(pool: pool, workers: workers).mapRows(drawing.count) { [active, drawing, pool] in
                active[drawing[$0].member].draw(from: logits, at: drawing[$0].row, pool: pool)
            }
            drawing = zip(drawing, drawn).compactMap { place, token in
                let outcome = active[place.member].take(token)
                outcomes.append(outcome)
                guard outcome.end == nil, let token, pass.isDrafted(token.chosen.token, after: place.row) else { return nil }
                return (place.member, place.row + 1)
            }
        }
        return outcomes
    }

    private mutating func read(_ workers: WorkerGroup?) -> [BatchOutcome] {
        guard !joining.isEmpty else { return [] }
        var (prompts, places) = ([CachedPasses.Prompt](), [Int]())
        for row in joining {
            let place = prompts.firstIndex { $0.key == row.prompt } ?? prompts.count
            if place == prompts.count { prompts.append(.init(key: row.prompt, slots: [], adapters: row.entry.adapters)) }
            prompts[place].slots.append(row.slot)
            if row.entry.scoresPrompt { prompts[place].isScored = true }
            places.append(place)
        }
        let results = passes.prefill(prompts, workers: workers), prefills = places.map { results[$0] }
        let drawn = Tape(pool: pool, workers: workers).mapRows(joining.count) { [joining, pool] in
            joining[$0].entry.maximumTokens > 0 ? joining[$0].draw(from: prefills[$0].logits, at: prefills[$0].row, pool: pool) : nil
        }
        var outcomes: [BatchOutcome] = []
        for (index, var row) in joining.enumerated() {
            var outcome = row.take(drawn[index])
            outcome.cachedTokens = prompts[places[index]].slots[0] == row.slot ? prefills[index].cachedTokens : row.entry.prompt.count
            if row.entry.scoresPrompt { outcome.prompt = scores(of: row.entry, prefills[index], workers: workers) }
            active.append(row)
            outcomes.append(outcome)
        }
        joining = []
        return outcomes
    }

    /// The logprobs of a prompt's own tokens but the first.
    private func scores(of entry: BatchEntry, _ prefill: Prefill, workers: WorkerGroup?) -> [BatchToken] {
        let scored = entry.prompt.count - 1
        return stride(from: 0, to: scored, by: Self.positionsAtOnce).flatMap { start in
            let logits = passes.logits(of: prefill, at: start..<min(start + Self.positionsAtOnce, scored), workers: workers)
            return Tape(pool: pool, workers: workers).mapRows(logits.rows) { row in
                let token = entry.prompt[start + row + 1]
                return BatchToken(
                    chosen: RankedToken(token: token, logprob: logits.logprob(row: row, of: token)),
                    alternatives: logits.mostProbable(entry.alternatives, row: row))
            }
        }
    }
}
