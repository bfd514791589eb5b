import Tensors

/// Sequences to be scored, arranged so that each common beginning passes through the model once.
///
/// Responses share their prompt, and the labels of a probe share the response too. In lexicographic order a sequence has most in common
/// with the one before it, so one slot of a cache is enough: each sequence overwrites the keys and values from the first position at which
/// it differs. On machines with our product kernels a logprob is bit for bit that of the sequence alone.
struct PrefixTree {
    /// The tokens that a sequence adds to the one before it.
    struct Branch {
        /// The position of its first token.
        let start: Int
        let tokens: [Int32]
        /// The targets that its rows predict, of its own sequence and of later ones.
        var targets: [Target] = []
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
        let inputs = sequences.map { $0.context + $0.targets.dropLast() }
        let order = sequences.indices.filter { !sequences[$0].targets.isEmpty }.sorted { inputs[$0].lexicographicallyPrecedes(inputs[$1]) }
        let shared = [0] + zip(order, order.dropFirst()).map { zip(inputs[$0], inputs[$1]).prefix { $0 == $1 }.count }
        let quota = (zip(order, shared).reduce(0) { $0 + inputs[$1.0].count - $1.1 } + limit - 1) / limit
        var (trees, path, done) = ([PrefixTree](), [(branch: Int, row: Int)](), 0)
        for (member, common) in zip(order, shared) {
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

    /// Scores the tree in passes of few tokens.
    ///
    /// - Parameter record: Gets the targets of each pass with their logprobs, and how many sequences the pass completes.
    func score(
        by transformer: Transformer, adapter: LowRankAdapter?, pool: BufferPool, record: ([Target], [Float], _ sequences: Int) -> Void
    ) {
        let a = transformer.architecture, longest = branches.map { $0.start + $0.tokens.count }.max() ?? 0
        let cache = KVCache(slots: 1, layers: a.layers, keyHeads: a.keyHeads, headWidth: a.headWidth, capacity: longest, pool: pool)
        for group in Trainer.groups(Array(branches.indices), tokens: Trainer.tokensTogether, count: { branches[$0].tokens.count })
        where !Cancellation.isCancelled {
            let own = group.map { branches[$0] }.filter { !$0.tokens.isEmpty }
            let logprobs = own.isEmpty ? [] : Self.logprobs(of: own, after: cache, by: transformer, adapter: adapter, pool: pool)
            record(own.flatMap(\.targets), logprobs, group.count)
        }
    }

    private static func logprobs(
        of branches: [Branch], after cache: KVCache, by transformer: Transformer, adapter: LowRankAdapter?, pool: BufferPool
    ) -> [Float] {
        let (a, tape) = (transformer.architecture, Tape(recording: false, pool: pool))
        let ranges = PackedSequences(lengths: branches.map(\.tokens.count)).ranges
        let positions = branches.flatMap { Int32($0.start)..<Int32($0.start + $0.tokens.count) }
        let rows = zip(branches, ranges).flatMap { branch, range in branch.targets.map { range.lowerBound + $0.row } }
        let wanted = Set(rows).sorted()
        var places = [Int](repeating: 0, count: positions.count)
        for (place, row) in wanted.enumerated() { places[row] = place }
        let hidden = transformer.hiddenStates(
            tape, tokens: branches.flatMap(\.tokens), positions: positions, adapter: adapter, rows: wanted
        ) { layer, queries, keys, values in
            tape.branchAttention(
                q: queries, k: keys, v: values, headWidth: a.headWidth, cache: cache, layer: layer, branches: ranges, positions: positions,
                window: a.attention(ofBlock: layer).window)
        }
        let tokens = branches.flatMap { $0.targets.map(\.token) }
        return tape.selectedLogprobs(hidden, head: transformer.head, update: adapter?.head, rows: rows.map { places[$0] }, targets: tokens)
            .values
    }
}
