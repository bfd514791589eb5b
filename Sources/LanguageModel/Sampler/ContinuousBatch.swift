import Synchronization
public import Tensors

/// A continuous batch: sequences join and leave between any two tokens, and are spread over cores.
///
/// Each step draws one token for every sequence; those that have joined since the last one have their prompts read in it, and each has a
/// rule, key, end and mix of adapters of its own. A sequence is a function of weights, prompt, rule and key alone: on machines with our
/// product kernels bit for bit the same as from `Sampler`, regardless of the rest of the batch. There a prefix cache keeps the keys and
/// values of prompts and of sequences that have left, for later prompts that begin alike and have the same adapters.
public struct ContinuousBatch {
    /// The most positions that a sequence may take.
    public let capacity: Int
    /// The keys and values of earlier sequences, which all lanes share.
    package let prefixes: PrefixCache
    private let architecture: Architecture
    private let cores: Cores
    /// One for each core, or one alone, of which the cores work together.
    private let lanes: [Lane]
    private let isTogether: Bool

    private final class Lane: Sendable {
        let work: Mutex<BatchLane>

        init(_ transformer: Transformer, adapter: LowRankAdapter?, rows: Int, capacity: Int, prefixes: PrefixCache, drafter: Drafter?) {
            work = Mutex(BatchLane(transformer, adapter: adapter, rows: rows, capacity: capacity, prefixes: prefixes, drafter: drafter))
        }
    }

    /// An empty batch of at most so many sequences of at most `capacity` positions; the weights must not change while it is used.
    public init(_ transformer: Transformer, adapter: LowRankAdapter? = nil, rows: Int, capacity: Int, cores: Cores = .all) {
        self.init(transformer, adapter: adapter, rows: rows, capacity: capacity, cores: cores, isTogether: transformer.sharesWeights)
    }

    /// A batch in which a step may give a sequence several tokens, if there is a drafter.
    package init(_ transformer: Transformer, adapter: LowRankAdapter?, rows: Int, capacity: Int, cores: Cores, drafter: Drafter?) {
        self.init(
            transformer, adapter: adapter, rows: rows, capacity: capacity, cores: cores, isTogether: transformer.sharesWeights,
            drafter: drafter)
    }

    /// A batch whose cores work together or apart, whatever the model's size.
    ///
    /// With a drafter, a step has an outcome for each token of a sequence, in their order.
    package init(
        _ transformer: Transformer, adapter: LowRankAdapter?, rows: Int, capacity: Int, cores: Cores, isTogether: Bool,
        drafter: Drafter? = nil
    ) {
        precondition(rows > 0 && (1...transformer.architecture.contextLength).contains(capacity), "\(rows) rows of \(capacity) positions")
        self.capacity = capacity
        (architecture, self.cores) = (transformer.architecture, cores)
        transformer.prepare(cores: cores, forBackward: false)
        self.isTogether = isTogether
        let count = isTogether ? 1 : min(cores.count, rows)
        prefixes = PrefixCache(transformer, adapter: adapter, bytes: Self.prefixCacheBytes(of: transformer, rows: rows, capacity: capacity))
        lanes = (0..<count).map { [prefixes] lane in
            let own = rows / count + (lane < rows % count ? 1 : 0)
            return Lane(transformer, adapter: adapter, rows: own, capacity: capacity, prefixes: prefixes, drafter: drafter)
        }
    }

    /// The most bytes that a batch's prefix cache takes: a quarter of its KV cache, or as many as a sampler's if that is more.
    public static func prefixCacheBytes(of transformer: Transformer, rows: Int, capacity: Int) -> Int {
        if transformer.architecture.isRecurrent { return 0 }
        return max(rows * transformer.cacheBytes(ofRow: capacity) / 4, Sampler.prefixCacheBytes(weights: transformer.parameters.count))
    }

    /// How many tokens of a sequence's prompt would pass through the model if it joined alone now.
    package func tokensToRead(of entry: BatchEntry) -> Int {
        entry.prompt.count - (entry.scoresPrompt ? 0 : prefixes.prefix(of: entry.scopedPrompt).count)
    }

    /// How many sequences can join before the next step.
    public var freeRows: Int { lanes.reduce(0) { $0 + $1.work.withLock(\.freeRows) } }

    /// Adds a sequence; there must be a free row, and room for its positions.
    ///
    /// Sequences that join together share the prefill of their common prefixes, if they are on one core or the cores work together.
    public func join(_ entry: BatchEntry, id: Int) {
        precondition(
            !entry.prompt.isEmpty && entry.positions <= capacity, "a sequence of \(entry.positions) positions in a batch of \(capacity)")
        precondition(entry.adapters.fits(architecture), "a sequence's adapters belong to a model of other sizes")
        let prompt = entry.scopedPrompt
        let free = lanes.map { lane in lane.work.withLock { (rows: $0.freeRows, shares: $0.reads(prompt)) } }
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
        prefixes.beginRound()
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
    /// The partitions of the prefix cache for its prompt and its drawn tokens; empty for that of all sequences without one.
    package var scopes: [PrefixScope] = []
    /// Its own adapters, whose updates are added after that of the batch's adapter.
    public var adapters = AdapterMix.none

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

    /// Its partitions of the prefix cache, with that of its adapters: they change all keys and values.
    var allScopes: [PrefixScope] { adapters.scopes + scopes }

    /// The key of its prompt in the prefix cache.
    var scopedPrompt: ScopedTokens { ScopedTokens(prompt[...], scopes: allScopes) }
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
    /// How many of the prompt's first tokens were not computed for it, but cached or shared; nil unless it has just been read.
    public internal(set) var cachedTokens: Int?
    /// The sampled token; nil if none was to be sampled.
    public internal(set) var drawn: BatchToken?
    /// Why it ended, after which it has left the batch; nil if it continues.
    public internal(set) var end: ContinuationEnd?
}

/// A constraint on the next token of one sequence in a batch (constrained decoding).
public protocol TokenGuide: Sendable {
    /// Whether a token may follow.
    func admits(_ token: Int32) -> Bool
    /// Moves on by a token that may follow and does not end the sequence; false if nothing can follow it.
    mutating func take(_ token: Int32) -> Bool
}

/// A constraint that can tell what it forces next.
package protocol ForcingGuide: TokenGuide {
    /// The usual tokens of the text that must follow; the model may still choose others with the same text.
    var forcedTokens: [Int32] { get }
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
