import Synchronization
public import Tensors
import Texts

/// A trainer of one transformer: logprobs, gradients and optimiser steps, sharded over cores.
///
/// The shards of a batch are a function of its lengths alone, and their gradients are added in order. A core leads each shard, and
/// the cores that are left share its operations: the result is the same on any number of cores. Not for concurrent calls.
public final class Trainer: Sendable {
    /// The model that learns.
    public let transformer: Transformer
    /// The adapter that is trained while the transformer's own weights stay frozen; nil if those are trained.
    public let adapter: LowRankAdapter?
    /// The parameters that are trained.
    public let parameters: Parameters
    /// How many cores to use.
    public let cores: Cores
    let activationLimit: Int
    /// The optimiser and its moments.
    public let optimizer: AdamW
    /// One for each group of shards whose backward passes follow each other; the first also holds the gradients accumulated over batches.
    let lanes: [ParameterGradients]
    /// The buffer pools of its passes.
    package let pools = PoolStack()
    private let steps = Mutex(0)
    private let frozen = Mutex(0)
    private let shortcuts = Mutex((standIn: Transformer?.none, tolerance: Float(0)))

    /// Shards of a batch, which cores take without waiting for each other; few enough for long products.
    static let shards = 8
    /// Floats of activations that a backward pass may find kept: 2 GiB.
    public static let activationLimit = 1 << 29

    /// Shards whose gradients are held apart: fewer for large models, whose gradients would fill the memory.
    ///
    /// A function of the model alone.
    static func laneCount(_ parameters: Parameters) -> Int {
        parameters.count < 1 << 21 ? 8 : parameters.count < 1 << 25 ? 4 : 2
    }

    /// A trainer with zero moments, of the transformer's parameters or of its adapter's.
    public init(_ transformer: Transformer, adapter: LowRankAdapter? = nil, cores: Cores = .all, activationLimit: Int = activationLimit) {
        precondition(
            adapter.map { $0.architecture == transformer.architecture } ?? true, "the adapter belongs to a model of other sizes")
        self.transformer = transformer
        self.adapter = adapter
        parameters = adapter?.parameters ?? transformer.parameters
        self.cores = cores
        self.activationLimit = activationLimit
        optimizer = AdamW(parameters)
        lanes = (0..<Self.laneCount(parameters)).map { [parameters] _ in ParameterGradients(parameters) }
    }

    /// Optimiser steps taken so far.
    public var stepCount: Int {
        get { steps.withLock { $0 } }
        set { steps.withLock { $0 = newValue } }
    }

    /// The number of an adapter's lower blocks that get no gradient and take no step; their updates still apply.
    package var frozenBlocks: Int {
        get { frozen.withLock { $0 } }
        set {
            precondition(newValue == 0 || adapter?.layers.indices.contains(newValue) == true, "cannot freeze \(newValue) blocks")
            frozen.withLock { $0 = newValue }
        }
    }

    /// The model that passes go through: `transformer`, or under an adapter a copy of it in fewer bits.
    package var computing: Transformer {
        get { shortcuts.withLock { $0.standIn } ?? transformer }
        set {
            precondition(newValue === transformer || adapter?.architecture == newValue.architecture, "the copy must fit an adapter")
            shortcuts.withLock { $0.standIn = newValue }
        }
    }

    /// The probability of unlikely tokens that the backward pass of a frozen head may leave out at each position.
    package var vocabularyTolerance: Float {
        get { shortcuts.withLock { $0.tolerance } }
        set { shortcuts.withLock { $0.tolerance = newValue } }
    }

    /// Gives a tape the limits of this trainer's passes.
    func configure(_ tape: Tape) {
        tape.activationLimit = activationLimit
        tape.frozenBlocks = frozenBlocks
        tape.vocabularyTolerance = vocabularyTolerance
    }

    /// One AdamW step along the accumulated gradient, which is then cleared.
    ///
    /// A gradient that is not finite changes nothing.
    public func step(_ settings: AdamW.Settings) -> AdamW.Outcome { step(settings, usingMuon: false) }

    /// The same by AdamW or, for an adapter, by Muon.
    package func step(_ settings: AdamW.Settings, usingMuon: Bool) -> AdamW.Outcome {
        let gradients = lanes[0].completed()
        let start = adapter?.offset(ofBlock: frozenBlocks) ?? 0
        let outcome =
            usingMuon
            ? Muon(sharingMomentsWith: optimizer).step(gradients: gradients, from: start, settings: settings, cores: cores)
            : optimizer.step(stepCount + 1, gradients: gradients, from: start, settings: settings, cores: cores)
        if outcome.applied { stepCount += 1 }
        clearGradients()
        return outcome
    }

    /// Clears the accumulated gradient.
    public func clearGradients() {
        for lane in lanes { lane.clear() }
    }

    func forward(_ tape: Tape, _ sequences: [ScoringSequence]) -> Tensor {
        configure(tape)
        // The last target predicts nothing, so it need not pass through the model.
        let packed = PackedSequences(lengths: sequences.map { max($0.count - 1, 1) })
        var tokens: [Int32] = []
        var rows: [Int] = []
        var targets: [Int32] = []
        for (sequence, range) in zip(sequences, packed.ranges) {
            tokens += (sequence.context + sequence.targets).prefix(range.count)
            rows += (0..<sequence.targets.count).map { range.lowerBound + sequence.context.count - 1 + $0 }
            targets += sequence.targets
        }
        // Of a prompt the last block needs only keys and values. An adapter's gradient would be summed in another order without the rest.
        let dropsPrompts = adapter == nil && !rows.isEmpty && rows.count < tokens.count
        let hidden = computing.hiddenStates(tape, tokens: tokens, sequences: packed, adapter: adapter, rows: dropsPrompts ? rows : nil)
        if dropsPrompts { rows = Array(rows.indices) }
        return tape.selectedLogprobs(hidden, head: computing.head, update: adapter?.head, rows: rows, targets: targets)
    }
}

extension Trainer {
    /// A function that returns the slopes of some sequences of a batch, given their indices and their logprobs in the same order.
    public typealias SlopesOfSome = @Sendable (_ places: [Int], _ logprobs: [[Float]]) -> [[Float]]

    /// Adds the gradient of an objective: `evaluate` is given all logprobs at once and returns dLoss/dlogprob in the same shape.
    ///
    /// All activations of the batch are held until then. A batch whose activations would pass `activationLimit` goes through the model once
    /// more, in parts, after it was evaluated.
    public func accumulate(_ sequences: [ScoringSequence], evaluate: ([[Float]]) -> [[Float]]) {
        guard passesLimit(sequences) else {
            accumulateTogether(sequences) { Self.checked(evaluate($0), against: sequences) }
            return
        }
        let logprobs = logprobs(sequences, as: nil)
        guard !Cancellation.isCancelled else { return }
        accumulateInParts(sequences, slopes: Self.checked(evaluate(logprobs), against: sequences))
    }

    /// The same, bit for bit, for an objective whose slopes of a sequence depend on no other's logprobs.
    ///
    /// Each shard goes forward and backward before the next, so that only as many shards as there are cores have their activations in
    /// memory: a quarter of the batch on two. `evaluate` is called for one shard at a time, on several cores at once.
    /// - Returns: The logprobs of all targets.
    public func accumulateApart(_ sequences: [ScoringSequence], evaluate: SlopesOfSome) -> [[Float]] {
        guard passesLimit(sequences) else { return pass(sequences, evaluate: evaluate) }
        var logprobs = sequences.map { _ in [Float]() }
        for part in parts(of: sequences) where !Cancellation.isCancelled {
            let own = pass(part.map { sequences[$0] }) { places, known in evaluate(places.map { part[$0] }, known) }
            for (place, values) in zip(part, own) { logprobs[place] = values }
        }
        return logprobs
    }

    var tokenLimit: Int { activationLimit / (transformer.architecture.activationsPerToken + 1) }

    private func passesLimit(_ sequences: [ScoringSequence]) -> Bool { sequences.reduce(0) { $0 + $1.count } > tokenLimit }

    /// Places of sequences that go through the model together, their activations within the limit.
    private func parts(of sequences: [ScoringSequence]) -> [[Int]] {
        Self.groups(Array(sequences.indices), tokens: tokenLimit, count: { sequences[$0].count })
    }

    private func accumulateInParts(_ sequences: [ScoringSequence], slopes: [[Float]]) {
        for part in parts(of: sequences) where !Cancellation.isCancelled {
            _ = pass(part.map { sequences[$0] }) { places, _ in places.map { slopes[part[$0]] } }
        }
    }

    /// Renews the packed copies of all weights that change.
    func prepare(forBackward: Bool) {
        computing.prepare(cores: cores, forBackward: forBackward)
        guard let adapter else { return }
        let factors = adapter.factors
        let frozenCount = adapter.factors(belowBlock: frozenBlocks).count
        cores.forEach(factors.count) { factors[$0].pack(forBackward: forBackward && $0 >= frozenCount) }
    }

    /// Whether a shard keeps its logits for its backward pass, which changes no bit if the head is frozen and a row's bits are its own.
    private var keepsLogits: Bool { adapter != nil && MatrixProduct.usesKernels }

    /// Shard by shard, those of a lane in turn.
    private func pass(_ sequences: [ScoringSequence], evaluate: SlopesOfSome) -> [[Float]] {
        let plan = ShardPlan(lengths: sequences.map(\.count), limit: Self.shards)
        prepare(forBackward: true)
        // Otherwise each core's pool would in turn grow to the size of the longest sequence.
        pools.trim(to: activationLimit)
        let logprobs = Mutex(sequences.map { _ in [Float]() }), work = WorkBoard.current?.underWay
        WorkerGroup.forEach(min(lanes.count, plan.shards.count), on: cores) { lane, workers in
            for shard in stride(from: lane, to: plan.shards.count, by: lanes.count) where !Cancellation.isCancelled {
                let places = plan.shards[shard], own = places.map { sequences[$0] }
                pools.lending { pool in
                    let tape = Tape(pool: pool, gradients: lanes[lane], workers: workers)
                    tape.keepsLogits = keepsLogits
                    let output = forward(tape, own), values = output.values
                    guard !Cancellation.isCancelled else { return }
                    var start = 0
                    let shown = own.map { sequence in
                        defer { start += sequence.targets.count }
                        return Array(values[start..<start + sequence.targets.count])
                    }
                    tape.backward(from: output, seed: Self.checked(evaluate(places, shown), against: own).flatMap(\.self))
                    logprobs.withLock { for (place, values) in zip(places, shown) { $0[place] = values } }
                    work?.advance(by: own.count)
                }
            }
        }
        joinLanes()
        return logprobs.withLock { $0 }
    }

    private func accumulateTogether(_ sequences: [ScoringSequence], evaluate: ([[Float]]) -> [[Float]]) {
        let plan = ShardPlan(lengths: sequences.map(\.count), limit: Self.shards)
        prepare(forBackward: true)
        let logprobs = Mutex([[Float]](repeating: [], count: sequences.count))
        let passes = Mutex([Int: Pass]())
        WorkerGroup.forEach(plan.shards.count, on: cores) { shard, workers in
            guard !Cancellation.isCancelled else { return }
            let pool = pools.take()
            let tape = Tape(pool: pool, gradients: lanes[shard % lanes.count], workers: workers)
            let output = forward(tape, plan.shards[shard].map { sequences[$0] })
            Self.scatter(output.values, over: plan.shards[shard], of: sequences, into: logprobs)
            passes.withLock { $0[shard] = Pass(tape: tape, output: output, pool: pool) }
        }
        guard !Cancellation.isCancelled else { return }
        let slopes = evaluate(logprobs.withLock { $0 }), work = WorkBoard.current?.underWay
        WorkerGroup.forEach(min(lanes.count, plan.shards.count), on: cores) { lane, workers in
            for shard in stride(from: lane, to: plan.shards.count, by: lanes.count) where !Cancellation.isCancelled {
                guard let pass = passes.withLock({ $0.removeValue(forKey: shard) }) else { continue }
                pass.tape.workers = workers
                pass.tape.backward(from: pass.output, seed: plan.shards[shard].flatMap { slopes[$0] })
                pools.giveBack(pass.pool)
                work?.advance(by: plan.shards[shard].count)
            }
        }
        joinLanes()
    }

    private func joinLanes() {
        lanes[0].add(Array(lanes.dropFirst()), cores: cores)
        for lane in lanes.dropFirst() { lane.clear() }
    }

    static func checked(_ slopes: [[Float]], against sequences: [ScoringSequence]) -> [[Float]] {
        precondition(
            slopes.count == sequences.count && zip(slopes, sequences).allSatisfy { $0.count == $1.targets.count },
            "the objective returned slopes of another shape than the targets")
        return slopes
    }

    /// A shard between its forward and its backward pass.
    ///
    /// `@unchecked Sendable`: handed from one thread to the next, never shared.
    private struct Pass: @unchecked Sendable {
        let tape: Tape
        let output: Tensor
        let pool: BufferPool
    }
}

extension Trainer {
    /// Without a backward pass to keep them for, sequences can go through in small groups that stay in cache.
    static let tokensTogether = 1024

    /// The logprob of each target, nats, under the model's own distribution.
    ///
    /// A common beginning passes through the model once (`PrefixTree`), wherever a row's bits do not depend on its batch.
    public func logprobs(_ sequences: [ScoringSequence]) -> [[Float]] { logprobs(sequences, as: WorkBoard.current?.underWay) }

    /// The same under the mix of the model without and with its adapter (`AdapterGuidance`).
    package func logprobs(_ sequences: [ScoringSequence], guidance weight: Float) -> [[Float]] {
        if weight == 1 { return logprobs(sequences) }
        let results = Mutex(sequences.map { [Float](repeating: 0, count: $0.targets.count) })
        prepare(forBackward: false)
        scoreTogether(sequences, guidance: weight, as: WorkBoard.current?.underWay, into: results)
        return results.withLock { $0 }
    }

    /// The same, each sequence counted as a unit of some work.
    func logprobs(_ sequences: [ScoringSequence], as work: LongWork?) -> [[Float]] {
        let results = Mutex(sequences.map { [Float](repeating: 0, count: $0.targets.count) })
        prepare(forBackward: false)
        if MatrixProduct.usesKernels {
            scoreTogether(sequences, as: work, into: results)
        } else {
            scoreApart(sequences, as: work, into: results)
        }
        return results.withLock { $0 }
    }

    private func scoreApart(_ sequences: [ScoringSequence], as work: LongWork?, into results: borrowing Mutex<[[Float]]>) {
        let plan = ShardPlan(lengths: sequences.map(\.count), limit: Self.shards)
        cores.forEach(plan.shards.count) { shard in
            pools.lending { pool in
                for group in Self.groups(plan.shards[shard], tokens: Self.tokensTogether, count: { sequences[$0].count })
                where !Cancellation.isCancelled {
                    let tape = Tape(recording: false, pool: pool)
                    let values = forward(tape, group.map { sequences[$0] }).values
                    Self.scatter(values, over: group, of: sequences, into: results)
                    work?.advance(by: group.count)
                }
            }
        }
    }

    private func scoreTogether(
        _ sequences: [ScoringSequence], guidance weight: Float = 1, as work: LongWork?, into results: borrowing Mutex<[[Float]]>
    ) {
        let (adapter, guidance) = (weight == 0 ? nil : adapter, AdapterGuidance(weight: weight))
        let trees = PrefixTree.shards(of: sequences, limit: Self.shards)
        work?.advance(by: sequences.count(where: \.targets.isEmpty))
        WorkerGroup.forEach(trees.count, on: cores) { shard, workers in
            pools.lending { pool in
                trees[shard].score(by: computing, adapter: adapter, guidance: guidance, pool: pool, workers: workers) {
                    targets, logprobs, completed in
                    results.withLock { for (target, logprob) in zip(targets, logprobs) { $0[target.member][target.offset] = logprob } }
                    work?.advance(by: completed)
                }
            }
        }
    }

    static func scatter(
        _ values: [Float], over indices: [Int], of sequences: [ScoringSequence], into results: borrowing Mutex<[[Float]]>
    ) {
        var start = 0
        for index in indices {
            let count = sequences[index].targets.count
            results.withLock { $0[index] = Array(values[start..<start + count]) }
            start += count
        }
    }

    /// Items in order, in groups of at most so many tokens; a longer item is a group of its own.
    static func groups(_ items: [Int], tokens: Int, count: (Int) -> Int) -> [[Int]] {
        var groups: [[Int]] = []
        var load = 0
        for item in items {
            if groups.isEmpty || load + count(item) > tokens {
                groups.append([])
                load = 0
            }
            groups[groups.count - 1].append(item)
            load += count(item)
        }
        return groups
    }
}

extension Trainer {
    /// The bytes of activations that a step over so many tokens holds at once: of each shard that is between its forward and its backward
    /// pass, if the objective's slopes are separable.
    ///
    /// A batch beyond `activationLimit` goes through in parts, so that the limit is the most, beside the logits that are kept.
    public func activationBytes(ofStepOver tokens: Int) -> Int {
        let perToken = transformer.architecture.activationsPerToken + 1
        let together = min(cores.count, lanes.count)
        let most = min(tokens, activationLimit / perToken)
        let held = (most * together + Self.shards - 1) / Self.shards
        let logits = keepsLogits ? min(held * transformer.architecture.vocabulary, together * Tape.logitsKept) : 0
        return (held * perToken + logits) * MemoryLayout<Float>.size
    }
}

/// A context and the tokens after it whose logprobs are wanted.
public struct ScoringSequence: Sendable, Hashable {
    /// Not scored; at least one token.
    public let context: [Int32]
    /// Scored, each after all before it.
    public let targets: [Int32]

    /// A context and its continuation.
    public init(context: [Int32], targets: [Int32]) {
        self.context = context
        self.targets = targets
    }

    var count: Int { context.count + targets.count }
}

/// Sequences cut into shards of about equal token counts.
///
/// The cut is a function of the lengths alone.
package struct ShardPlan {
    /// Indices of the sequences of each shard.
    package let shards: [[Int]]

    /// At most `limit` shards: longest first, each to the shard with the fewest tokens so far, the first on a tie.
    package init(lengths: [Int], limit: Int) {
        var shards: [[Int]] = Array(repeating: [], count: max(1, min(limit, lengths.count)))
        var loads = Array(repeating: 0, count: shards.count)
        for index in lengths.indices.sorted(by: { (lengths[$0], $1) > (lengths[$1], $0) }) {
            let shard = loads.indices.min { (loads[$0], $0) < (loads[$1], $1) } ?? 0
            shards[shard].append(index)
            loads[shard] += lengths[index]
        }
        self.shards = shards.filter { !$0.isEmpty }
    }
}
