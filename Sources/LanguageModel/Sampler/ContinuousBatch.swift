import Synchronization
public import Tensors

/// A continuous batch: sequences join and leave between any two tokens, and are spread over cores.
///
/// Each step draws one token for every sequence; those that have joined since the last one have their prompts read in it, and each has a
/// rule, key and end of its own. A sequence is a function of weights, prompt, rule and key alone: on machines with our product kernels
/// bit for bit the same as from `Sampler`, regardless of the rest of the batch.
public struct ContinuousBatch {
    /// The most positions that a sequence may take.
    public let capacity: Int
    private let cores: Cores
    /// One for each core, or one alone, of which the cores work together.
    private let lanes: [Lane]
    private let isTogether: Bool

    private final class Lane: Sendable {
        let work: Mutex<BatchLane>

        init(_ transformer: Transformer, adapter: LowRankAdapter?, rows: Int, capacity: Int) {
            work = Mutex(BatchLane(transformer, adapter: adapter, rows: rows, capacity: capacity))
        }
    }

    /// An empty batch of at most so many sequences of at most `capacity` positions; the weights must not change while it is used.
    public init(_ transformer: Transformer, adapter: LowRankAdapter? = nil, rows: Int, capacity: Int, cores: Cores = .all) {
        self.init(transformer, adapter: adapter, rows: rows, capacity: capacity, cores: cores, isTogether: transformer.sharesWeights)
    }

    /// A batch whose cores work together or apart, whatever the model's size.
    package init(
        _ transformer: Transformer, adapter: LowRankAdapter?, rows: Int, capacity: Int, cores: Cores, isTogether: Bool
    ) {
        precondition(rows > 0 && (1...transformer.architecture.contextLength).contains(capacity), "\(rows) rows of \(capacity) positions")
        self.capacity = capacity
        self.cores = cores
        transformer.prepare(cores: cores, forBackward: false)
        self.isTogether = isTogether
        let count = isTogether ? 1 : min(cores.count, rows)
        lanes = (0..<count).map { lane in
            Lane(transformer, adapter: adapter, rows: rows / count + (lane < rows % count ? 1 : 0), capacity: capacity)
        }
    }

    /// How many sequences can join before the next step.
    public var freeRows: Int { lanes.reduce(0) { $0 + $1.work.withLock(\.freeRows) } }

    /// Adds a sequence; there must be a free row, and room for its positions.
    ///
    /// Sequences of one prompt that join together share its prefill, if they fit on one core.
    public func join(_ entry: BatchEntry, id: Int) {
        precondition(
            !entry.prompt.isEmpty && entry.positions <= capacity, "a sequence of \(entry.positions) positions in a batch of \(capacity)")
        let free = lanes.map { lane in lane.work.withLock { (rows: $0.freeRows, shares: $0.reads(entry.prompt)) } }
        let sharing = free.firstIndex { $0.rows > 0 && $0.shares }
        guard let place = sharing ?? free.indices.max(by: { (free[$0].rows, $1) < (free[$1].rows, $0) }) else { return }
        lanes[place].work.withLock { $0.join(entry, id: id) }
    }

    /// Removes a sequence that is no longer wanted; an unknown id is ignored.
    public func leave(_ id: Int) {
        for lane in lanes where lane.work.withLock({ $0.leave(id) }) { return }
    }

    /// One token for every sequence; sequences that ended have left the batch.
    public func step() -> [BatchOutcome] {
        let results = Mutex<[[BatchOutcome]]>(Array(repeating: [], count: lanes.count))
        if isTogether {
            WorkerGroup.with(cores) { [lanes] workers in
                let outcomes = lanes[0].work.withLock { $0.step(workers) }
                results.withLock { $0[0] = outcomes }
            }
            return results.withLock { $0[0] }
        }
        cores.forEach(lanes.count) { [lanes] index in
            let outcomes = lanes[index].work.withLock { $0.step() }
            results.withLock { $0[index] = outcomes }
        }
        return results.withLock { $0.flatMap { $0 } }
    }
}

/// A sequence that joins a running batch.
public struct BatchEntry: Sendable {
    /// At least one token.
    public let prompt: [Int32]
    /// The random stream of its draws.
    public let key: UInt64
    /// How its tokens are drawn.
    public let rule: DrawRule
    /// The most tokens that are drawn; 0 only reads the prompt.
    public let maximumTokens: Int
    /// The tokens that end it.
    public let stopTokens: Set<Int32>
    /// How many of the most probable tokens are reported at each position; 0 for none.
    public let alternatives: Int
    /// Whether the logprobs of the prompt's own tokens are wanted.
    public let scoresPrompt: Bool
    /// The constraint on the next token; nil if any token may follow.
    public let guide: (any TokenGuide)?
    /// The penalties for tokens that the sequence already contains.
    public let penalties: TokenPenalties

    /// A sequence of this prompt.
    public init(
        prompt: [Int32], key: UInt64, rule: DrawRule, maximumTokens: Int, stopTokens: Set<Int32>, alternatives: Int = 0,
        scoresPrompt: Bool = false, guide: (any TokenGuide)? = nil, penalties: TokenPenalties = .none
    ) {
        self.prompt = prompt
        self.key = key
        self.rule = rule
        self.maximumTokens = maximumTokens
        self.stopTokens = stopTokens
        self.alternatives = alternatives
        self.scoresPrompt = scoresPrompt
        self.guide = guide
        self.penalties = penalties
    }

    /// The positions that it may take at most: the last token that is drawn is never read.
    public var positions: Int { prompt.count + maximumTokens }
}

/// A token of a prompt or completion, with the most probable alternatives.
public struct BatchToken: Sendable, Hashable {
    /// Its index and its logprob under the model's own distribution.
    public let chosen: RankedToken
    /// The most probable tokens at its position, the most probable first.
    public let alternatives: [RankedToken]
}

/// The result of one step for one sequence.
public struct BatchOutcome: Sendable {
    /// The sequence's id.
    public let id: Int
    /// The prompt's tokens but the first, of which nothing is known; nil unless they were asked for and have just been read.
    public internal(set) var prompt: [BatchToken]?
    /// The sampled token; nil if none was to be sampled.
    public internal(set) var drawn: BatchToken?
    /// Why it ended, after which it has left the batch; nil if it continues.
    public internal(set) var end: ContinuationEnd?
}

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

/// A constraint on the next token of one sequence in a batch (constrained decoding).
public protocol TokenGuide: Sendable {
    /// Whether a token may follow.
    func admits(_ token: Int32) -> Bool
    /// Moves on by a token that may follow and does not end the sequence; false if nothing can follow it.
    mutating func take(_ token: Int32) -> Bool
}

extension TokenGuide {
    /// Samples among the allowed tokens, each in proportion to the model's probability.
    ///
    /// A forbidden token is masked and the draw is repeated, which gives that distribution and usually tests only one token. All tokens are
    /// tested only if the model keeps drawing forbidden ones.
    ///
    /// - Parameters:
    ///   - first: The forbidden token that was drawn from the full vocabulary.
    ///   - row: Of the logits [n, V].
    ///   - draw: Draws from the only row of other logits, each number from another position of the sequence's stream.
    /// - Returns: Nil if no token may follow.
    func admitted(
        insteadOf first: Int32, from logits: Tensor, row: Int, draw: (_ logits: Tensor, _ number: Int) -> DrawnToken
    ) -> Int32? {
        let V = logits.width
        var open = Array(logits.values[(row * V)..<((row + 1) * V)])
        open[Int(first)] = -.infinity
        for number in 1...Self.attempts {
            if number == Self.attempts { for token in open.indices where !admits(Int32(token)) { open[token] = -.infinity } }
            guard open.contains(where: { $0 > -.infinity }) else { return nil }
            let token = draw(Tensor(open, shape: [1, V]), number).token
            if admits(token) { return token }
            open[Int(token)] = -.infinity
        }
        return nil
    }

    private static var attempts: Int { 16 }
}
