import Tensors

/// The part of a continuous batch that one core works on.
struct BatchLane {
    private let passes: CachedPasses
    private let pool: BufferPool
    private var freeSlots: [Int]
    private var joining: [Row] = []
    private var active: [Row] = []

    /// Positions of a prompt whose logits are held at once.
    private static let positionsAtOnce = 128

    /// A sequence in progress.
    private struct Row {
        let id: Int
        let entry: BatchEntry
        let slot: Int
        /// How many tokens were drawn, and the last of them.
        var count = 0
        var last: Int32 = 0
        /// The constraint on the next token, in its current state.
        var guide: (any TokenGuide)?
        /// Its tokens, if they are penalised.
        var penalized: PenalizedTokens?

        init(id: Int, entry: BatchEntry, slot: Int) {
            (self.id, self.entry, self.slot, guide) = (id, entry, slot, entry.guide)
            penalized = PenalizedTokens(entry.penalties, prompt: entry.prompt)
        }

        /// The draw of its next token, from a row of logits.
        func draw(at row: Int) -> TokenDraw { TokenDraw(row: row, rule: entry.rule, key: entry.key, counter: count) }

        /// Accepts the token drawn from a row of logits, or draws another if that one is not allowed.
        mutating func take(_ first: DrawnToken, from logits: Tensor, at row: Int, pool: BufferPool, into outcome: inout BatchOutcome) {
            var (token, open) = (first.token, (logits: logits, row: row))
            if let penalized {
                open = (penalized.logits(from: logits, row: row), 0)
                token = open.logits.draw(row: 0, rule: entry.rule, key: entry.key, counter: count, pool: pool).token
            }
            if let guide, !guide.admits(token) {
                let admitted = guide.admitted(insteadOf: token, from: open.logits, row: open.row) { logits, number in
                    // A counter that no position of a sequence uses.
                    logits.draw(row: 0, rule: entry.rule, key: entry.key, counter: count + number << 32, pool: pool)
                }
                guard let admitted else {
                    // Nothing that the vocabulary has may follow: the text is cut here.
                    outcome.end = .length
                    return
                }
                token = admitted
            }
            penalized?.append(token)
            // Its logprob is the model's own, whichever distribution it was drawn from.
            let drawn = RankedToken(token: token, logprob: token == first.token ? first.logprob : logits.logprob(row: row, of: token))
            outcome.drawn = BatchToken(chosen: drawn, alternatives: logits.mostProbable(entry.alternatives, row: row))
            (count, last) = (count + 1, token)
            if entry.stopTokens.contains(token) {
                outcome.end = .stopToken
            } else if guide?.take(token) == false {
                outcome.end = .stopTest
            } else if count >= entry.maximumTokens {
                outcome.end = .length
            }
        }
    }

    init(_ transformer: Transformer, adapter: LowRankAdapter?, rows: Int, capacity: Int) {
        let pool = BufferPool()
        self.pool = pool
        passes = CachedPasses(transformer, adapter: adapter, slots: rows, capacity: capacity, pool: pool)
        freeSlots = Array((0..<rows).reversed())
    }

    var freeRows: Int { freeSlots.count }

    /// Whether a sequence of the same prompt has joined since the last step, with which it would be read.
    func reads(_ prompt: [Int32]) -> Bool { joining.contains { $0.entry.prompt == prompt } }

    /// Adds a sequence; its prompt is read in the next step.
    mutating func join(_ entry: BatchEntry, id: Int) {
        guard let slot = freeSlots.popLast() else { preconditionFailure("more sequences than free rows") }
        joining.append(Row(id: id, entry: entry, slot: slot))
    }

    /// Removes a sequence; returns false if it is not in this lane.
    mutating func leave(_ id: Int) -> Bool {
        for rows in [\BatchLane.joining, \BatchLane.active] {
            guard let place = self[keyPath: rows].firstIndex(where: { $0.id == id }) else { continue }
            freeSlots.append(self[keyPath: rows].remove(at: place).slot)
            return true
        }
        return false
    }

    /// Draws one token for every sequence, and reads the prompts of those that have joined.
    mutating func step(_ workers: WorkerGroup? = nil) -> [BatchOutcome] {
        var outcomes = decode(workers)
        outcomes += read(workers)
        let ended = Set(outcomes.filter { $0.end != nil }.map(\.id))
        active.removeAll { row in
            guard ended.contains(row.id) else { return false }
            freeSlots.append(row.slot)
            return true
        }
        return outcomes
    }

    private mutating func decode(_ workers: WorkerGroup?) -> [BatchOutcome] {
        guard !active.isEmpty else { return [] }
        let positions = active.map { Int32($0.entry.prompt.count + $0.count - 1) }
        let logits = passes.advance(active.map(\.last), at: positions, slots: active.map(\.slot), workers: workers)
        var outcomes: [BatchOutcome] = []
        let drawn = logits.draw(active.indices.map { active[$0].draw(at: $0) }, pool: pool, workers: workers)
        for index in active.indices {
            var outcome = BatchOutcome(id: active[index].id)
            active[index].take(drawn[index], from: logits, at: index, pool: pool, into: &outcome)
            outcomes.append(outcome)
        }
        return outcomes
    }

    private mutating func read(_ workers: WorkerGroup?) -> [BatchOutcome] {
        guard !joining.isEmpty else { return [] }
        var prompts: [(tokens: [Int32], slots: [Int])] = []
        var places: [Int] = []
        for row in joining {
            let known = prompts.firstIndex { $0.tokens == row.entry.prompt }
            places.append(known ?? prompts.count)
            if let known { prompts[known].slots.append(row.slot) } else { prompts.append((row.entry.prompt, [row.slot])) }
        }
        let reading = passes.read(prompts, workers: workers)
        let logits = reading.logitsOfNext()
        let drawing = joining.indices.filter { joining[$0].entry.maximumTokens > 0 }
        let drawn = zip(drawing, logits.draw(drawing.map { joining[$0].draw(at: places[$0]) }, pool: pool, workers: workers))
        let tokens = Dictionary(uniqueKeysWithValues: drawn.map { ($0, $1) })
        var outcomes: [BatchOutcome] = []
        for (index, place) in zip(joining.indices, places) {
            var (row, outcome) = (joining[index], BatchOutcome(id: joining[index].id))
            if row.entry.scoresPrompt { outcome.prompt = Self.scores(of: row.entry, prompt: place, in: reading) }
            if let token = tokens[index] {
                row.take(token, from: logits, at: place, pool: pool, into: &outcome)
            } else {
                outcome.end = .length
            }
            active.append(row)
            outcomes.append(outcome)
        }
        joining = []
        return outcomes
    }

    /// The logprobs of a prompt's own tokens but the first.
    private static func scores(of entry: BatchEntry, prompt: Int, in reading: Prefill) -> [BatchToken] {
        var tokens: [BatchToken] = []
        let scored = entry.prompt.count - 1
        for start in stride(from: 0, to: scored, by: positionsAtOnce) {
            let positions = start..<min(start + positionsAtOnce, scored)
            let logits = reading.logits(ofPrompt: prompt, at: positions)
            for (row, position) in positions.enumerated() {
                let token = entry.prompt[position + 1]
                tokens.append(
                    BatchToken(
                        chosen: RankedToken(token: token, logprob: logits.logprob(row: row, of: token)),
                        alternatives: logits.mostProbable(entry.alternatives, row: row)))
            }
        }
        return tokens
    }
}
