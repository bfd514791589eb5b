import Tensors

/// Sequences to be scored, arranged so that each common beginning passes through the model once.
///
/// Responses share their prompt, and the labels of a probe share the response too. In lexicographic order a sequence has most in common
/// with the one before it, so one slot of a cache is enough: it holds the last sequence of a pass, which the next pass branches off from.
/// On machines with our product kernels a logprob is bit for bit that of the sequence alone.
struct PrefixTree {
    /// The tokens that a sequence adds to the one before it.
    struct Branch {
        /// The position of its first token.
        let start: Int
        let tokens: [Int32]
        /// The targets that its rows predict, of its own sequence and of later ones.
        var targets: [Target] = []

        /// The same branch with the tokens before it, which it takes from the sequence that it leaves.
        func whole(after sequence: [Int32]) -> Branch {
            let moved = targets.map { Target(row: start + $0.row, token: $0.token, member: $0.member, offset: $0.offset) }
            return Branch(start: 0, tokens: sequence.prefix(start) + tokens, targets: moved)
        }
    }

    /// A token to be scored.
    struct Target {
        /// The row of its branch that predicts it.
        let row: Int
        let token: Int32
        /// The index of its sequence in the batch.
        let member: Int
        /// Its index among the targets of its sequence.
        let offset: Int
    }

    /// One for each sequence; without tokens if the sequence repeats the one before.
    private(set) var branches: [Branch] = []

    /// The sequences that have targets, in at most `limit` trees of about equal work.
    static func shards(of sequences: [ScoringSequence], limit: Int) -> [PrefixTree] {
        // The last target predicts nothing, so it need not pass through the model.
        let inputs: [[Int32]] = sequences.map { $0.targets.isEmpty ? [] : $0.context + $0.targets.dropLast() }
        let order = inputs.prefixOrder.filter { !sequences[$0.place].targets.isEmpty }
        let quota = (order.reduce(0) { $0 + inputs[$1.place].count - $1.shared } + limit - 1) / limit
        var (trees, path, done) = ([PrefixTree](), [(branch: Int, row: Int)](), 0)
        for (member, common) in order {
            let (sequence, added) = (sequences[member], inputs[member].count - common)
            // A new tree reads the common beginning again, so it begins only if that costs little.
            let begins = trees.count < limit && done + added / 2 >= trees.count * quota && common <= max(added, quota / 4)
            if begins { trees.append(PrefixTree()) }
            let (tree, start) = (trees.count - 1, begins ? 0 : common)
            path = path.prefix(start) + (0..<inputs[member].count - start).map { (branch: trees[tree].branches.count, row: $0) }
            trees[tree].branches.append(Branch(start: start, tokens: Array(inputs[member][start...])))
            for (offset, token) in sequence.targets.enumerated() {
                let (branch, row) = path[sequence.context.count - 1 + offset]
                trees[tree].branches[branch].targets.append(Target(row: row, token: token, member: member, offset: offset))
            }
            done += added
        }
        return trees
    }

    /// Scores the tree in passes of few tokens, each on all workers if there are any.
    ///
    /// - Parameter record: Gets the targets of each pass with their logprobs, and how many sequences the pass completes.
    func score(
        by transformer: Transformer, adapter: LowRankAdapter?, guidance: AdapterGuidance? = nil, pool: BufferPool,
        workers: WorkerGroup? = nil, record: ([Target], [Float], _ sequences: Int) -> Void
    ) {
        let longest = branches.map { $0.start + $0.tokens.count }.max() ?? 0
        func emptyCache() -> KVCache { KVCache(transformer.cacheLayout, slots: 1, capacity: longest, pool: pool) }
        let (cache, base) = (emptyCache(), guidance.map { (guidance: $0, cache: emptyCache()) })
        var last: [Int32] = []
        for group in Trainer.groups(Array(branches.indices), tokens: Trainer.tokensTogether, count: { branches[$0].tokens.count })
        where !Cancellation.isCancelled {
            let tape = Tape(pool: pool, workers: workers)
            var own = group.map { branches[$0] }.filter { !$0.tokens.isEmpty }
            // The cache has no recurrent states of the positions at which a pass branches off.
            if transformer.architecture.isRecurrent, let first = own.first {
                own[0] = first.whole(after: last)
                last = own.reduce([]) { $0.prefix($1.start) + $1.tokens }
            }
            let logprobs = own.isEmpty ? [] : Self.logprobs(of: own, after: cache, by: transformer, adapter: adapter, base: base, on: tape)
            record(own.flatMap(\.targets), logprobs, group.count)
        }
    }

    /// The rows whose mixed logits are held at once.
    private static let mixedRows = 64

    /// - Parameter base: The guidance, with the keys and values of the model without its adapter; nil if nothing is mixed.
    private static func logprobs(
        of branches: [Branch], after cache: KVCache, by transformer: Transformer, adapter: LowRankAdapter?,
        base: (guidance: AdapterGuidance, cache: KVCache)?, on tape: Tape
    ) -> [Float] {
        var (pass, rows) = (PackedBranches(), [Int]())
        for (index, branch) in branches.enumerated() {
            let own = pass.append(branch.tokens[...], start: branch.start, slot: 0, forks: index > 0, isKept: index == branches.count - 1)
            rows += branch.targets.map { own.lowerBound + $0.row }
        }
        let wanted = Set(rows).sorted()
        var places = [Int](repeating: 0, count: pass.tokens.count)
        for (place, row) in wanted.enumerated() { places[row] = place }
        rows = rows.map { places[$0] }
        let hidden = transformer.hiddenStates(tape, of: pass, cache: cache, adapter: adapter, rows: wanted)
        let tokens = branches.flatMap { $0.targets.map(\.token) }
        guard let base else {
            return tape.selectedLogprobs(hidden, head: transformer.head, update: adapter?.head, rows: rows, targets: tokens).values
        }
        let baseHidden = transformer.hiddenStates(tape, of: pass, cache: base.cache, adapter: nil, rows: wanted)
        return stride(from: 0, to: rows.count, by: mixedRows).flatMap { first -> [Float] in
            let own = Array(rows[first...].prefix(mixedRows))
            if Cancellation.isCancelled { return own.map { _ in 0 } }
            let logits = base.guidance.logits(
                base: transformer.logits(tape, tape.rows(own, of: baseHidden)),
                adapted: transformer.logits(tape, tape.rows(own, of: hidden), adapter: adapter), on: tape)
            return tape.mapRows(own.count) { logits.logprob(row: $0, of: tokens[first + $0]) }
        }
    }
}
