// Training in which a prefix that sequences share passes through the model once, forward and backward.

import Synchronization
import Tensors
import Texts

extension Trainer {
    /// Whether `accumulateSharingPrefixes` can take these sequences: it needs our product kernels, and no sliding window that cuts one.
    package func canSharePrefixes(of sequences: [ScoringSequence]) -> Bool {
        transformer.canSharePrefixes(longest: sequences.map(\.count).max() ?? 0)
    }

    /// Adds the same gradient as `accumulate`, up to rounding, with the batch packed as one prefix tree.
    ///
    /// All cores share each operation, and every sum has a fixed order, so the result does not depend on their number.
    ///
    /// - Parameter isSeparable: Whether a sequence's slopes depend on its own logprobs only. If not, `evaluate` gets all at once.
    /// - Returns: The logprobs of all targets.
    package func accumulateSharingPrefixes(_ sequences: [ScoringSequence], isSeparable: Bool, evaluate: SlopesOfSome) -> [[Float]] {
        let parts = trees(of: sequences)
        let slopes = parts.count > 1 && !isSeparable ? evaluate(Array(sequences.indices), logprobs(sequences, as: nil)) : nil
        let results = Mutex(sequences.map { _ in [Float]() }), work = WorkBoard.current?.underWay
        prepare(forBackward: true)
        pools.trim(to: activationLimit)
        WorkerGroup.with(cores) { workers in
            for part in parts where !Cancellation.isCancelled {
                let own = part.map { sequences[$0] }
                pools.lending { pool in
                    let tape = Tape(pool: pool, gradients: lanes[0], workers: workers)
                    tape.keepsLogits = true
                    let output = forwardSharingPrefixes(tape, own)
                    guard !Cancellation.isCancelled else { return }
                    Self.scatter(output.values, over: part, of: sequences, into: results)
                    let seed =
                        slopes.map { all in part.map { all[$0] } } ?? evaluate(part, results.withLock { all in part.map { all[$0] } })
                    tape.backward(from: output, seed: Self.checked(seed, against: own).flatMap(\.self))
                }
                work?.advance(by: own.count)
            }
        }
        return results.withLock { $0 }
    }

    /// Places of sequences that go through the model as one prefix tree, whose activations are within the limit.
    func trees(of sequences: [ScoringSequence]) -> [[Int]] {
        let tokens_N: [[Int32]] = sequences.map { $0.context + $0.targets }
        var trees: [[Int]] = []
        var load = 0
        for (place, shared) in tokens_N.prefixOrder {
            let tokens = tokens_N[place]
            // Attention's backward pass holds gradients for the whole path of each sequence, so none is free.
            let added = max(tokens.count - shared, tokens.count / 16)
            if trees.isEmpty || load + added > tokenLimit {
                trees.append([place])
                load = tokens.count
            } else {
                trees[trees.count - 1].append(place)
                load += added
            }
        }
        return trees.map { $0.sorted() }
    }

    private func forwardSharingPrefixes(_ tape: Tape, _ sequences: [ScoringSequence]) -> Tensor {
        configure(tape)
        // The last target predicts nothing, so it need not pass through the model.
        let tree = PackedPrefixes(sequences.map { $0.context + $0.targets.dropLast() })
        let predicting = zip(sequences, tree.paths).flatMap { $1.suffix($0.targets.count) }
        let (hidden, rows) = computing.hiddenStates(tape, of: tree, at: predicting, adapter: adapter)
        return tape.selectedLogprobs(
            hidden, head: computing.head, update: adapter?.head, rows: rows, targets: sequences.flatMap(\.targets))
    }
}

extension Transformer {
    /// Whether sequences of up to `longest` tokens give the same bits in a prefix tree as alone.
    func canSharePrefixes(longest: Int) -> Bool {
        MatrixProduct.usesKernels && (0..<architecture.layers).allSatisfy { architecture.attention(ofBlock: $0).window ?? .max >= longest }
    }

    /// The hidden states of some rows of a prefix tree, with the place of each wanted row among them.
    func hiddenStates(_ tape: Tape, of tree: PackedPrefixes, at wanted: [Int], adapter: LowRankAdapter?) -> (hidden: Tensor, rows: [Int]) {
        let kept = Set(wanted).sorted(), places = Dictionary(uniqueKeysWithValues: zip(kept, 0...))
        let hidden = hiddenStates(
            tape, tokens: tree.tokens, positions: tree.positions, adapter: adapter, rows: kept.isEmpty ? nil : kept,
            recurrence: Recurrence(tree)
        ) { [self] _, queries, keys, values in
            tape.attention(q: queries, k: keys.allColumns, v: values, headWidth: architecture.headWidth, tree: tree)
        }
        return (hidden, wanted.compactMap { places[$0] })
    }
}
