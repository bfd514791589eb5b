import Embeddings
import Synchronization
import TaskLibrary
import Tensors

/// An encoder of texts as the source of the vectors that a task head reads.
struct EncoderFeatures: Sendable {
    /// The tokens of a row.
    struct Tokens: Sendable {
        let sequences: [BERT.Input]
        /// The tokens whose hidden states the head reads, counted end to end; none if it reads whole texts.
        var positions: [Int] = []
        var isTruncated = false
        /// The number of sequences that are pooled into each vector, if the head reads whole texts.
        var pooled: [Int] = []

        var count: Int { sequences.reduce(0) { $0 + $1.ids.count } }

        /// Each window with its own positions, so that a long text is never in memory at once.
        fileprivate var windows: [Tokens] {
            if positions.isEmpty { return [self] }
            return zip(sequences, PackedSequences(lengths: sequences.map(\.ids.count)).ranges).map { sequence, range in
                Tokens(sequences: [sequence], positions: positions.filter(range.contains).map { $0 - range.lowerBound })
            }
        }
    }

    var checkpoint: EncoderCheckpoint
    let input: TaskHead.Input
    /// The most tokens of a long text that are read, in windows; nil to read only the first window.
    var mostTokens: Int? = Self.mostAnsweredTokens
    /// The memory of activations, which is kept between calls, since fresh pages take a fifth of the time in 8 bits.
    private let pools = PoolStack()

    /// The most floats that `pools` keep for each core.
    private static let keptFloats = 1 << 22
    /// The limits of a row in an answer and in fine-tuning, which bound the memory.
    static let mostAnsweredTokens = 16_384, mostTrainedTokens = 2_048

    /// The length of a vector.
    var width: Int { input.width(forHidden: checkpoint.model.width) }

    func tokens(of example: Example) -> Tokens {
        switch input {
        case .sentence, .similarity:
            let groups = input == .sentence ? [example.texts] : [[example.texts[0]], [example.texts.dropFirst().first ?? ""]]
            let read = groups.map { texts -> (inputs: [BERT.Input], isTruncated: Bool) in
                if let mostTokens { return checkpoint.windows(of: texts, mostTokens: mostTokens) }
                let first = checkpoint.input(for: texts)
                return ([first.input], first.isTruncated)
            }
            return Tokens(
                sequences: read.flatMap(\.inputs), isTruncated: read.contains(where: \.isTruncated), pooled: read.map(\.inputs.count))
        case .words, .passage:
            let windows = checkpoint.windows(over: example.spacedWords, question: example.texts.dropLast().first)
            var positions: [Int] = windows.positions.map(\.lowerBound)
            if input == .passage { positions = [0, 0] + windows.positions.flatMap { [$0.lowerBound, $0.upperBound] } }
            return Tokens(sequences: windows.inputs, positions: positions, isTruncated: windows.isTruncated)
        case .image:
            preconditionFailure("an encoder of texts reads no images")
        }
    }

    /// The vectors of some rows, [positions, width].
    func vectors(of rows: ArraySlice<Tokens>, on tape: Tape, dropout: ((Tensor) -> Tensor)? = nil) -> Tensor {
        let sequences = rows.flatMap(\.sequences)
        let states = checkpoint.model.hiddenStates(of: sequences, on: tape, dropout: dropout)
        if input == .words || input == .passage {
            let ranges = PackedSequences(lengths: rows.map(\.count)).ranges
            return tape.rows(zip(rows, ranges).flatMap { row, range in row.positions.map { range.lowerBound + $0 } }, of: states)
        }
        let ranges = PackedSequences(lengths: sequences.map(\.ids.count)).ranges
        let sums = PackedSequences(lengths: rows.flatMap(\.pooled)).ranges.map { windows in
            let pooled: [Int] = ranges[windows].flatMap { checkpoint.poolsFirstToken ? $0.prefix(1) : $0 }
            return tape.matmul(Tensor(pooled.map { _ in 1 }, shape: [1, pooled.count]), tape.rows(pooled, of: states))
        }
        let units = tape.unitRows(of: tape.concatRows(sums))
        if input == .sentence { return units }
        let firsts = (0..<rows.count).map { 2 * $0 }
        let product = tape.multiply(tape.rows(firsts, of: units), tape.rows(firsts.map { $0 + 1 }, of: units))
        return tape.concatColumns([product, tape.reshape(tape.sumOverLast(product), to: [rows.count, 1])])
    }

    /// The vectors of some rows end to end, or their logits under a head, computed on all cores.
    ///
    /// - Throws: `CancellationError`.
    func values(of rows: [Tokens], under head: TaskHead? = nil, cores: Cores) throws -> [Float] {
        let rows = rows.flatMap(\.windows)
        let shards = Self.shards(of: rows, tokens: 256)
        defer { if pools.held > Self.keptFloats * cores.count { pools.drain() } }
        var values: [Float] = []
        for first in stride(from: 0, to: shards.count, by: 8 * cores.count) {
            try Task.checkCancellation()
            let count = min(8 * cores.count, shards.count - first)
            let results = Mutex([[Float]](repeating: [], count: count))
            WorkerGroup.forEach(count, on: cores) { index, workers in
                let own = pools.lending { vectors(of: rows[shards[first + index]], on: Tape(pool: $0, workers: workers)).values }
                let result = head?.logits(of: own) ?? own
                results.withLock { $0[index] = result }
            }
            values += results.withLock { $0.joined() }
        }
        return values
    }

    /// Groups consecutive rows so that no group has more than so many tokens, unless a single row has.
    static func shards(of rows: [Tokens], tokens: Int) -> [Range<Int>] {
        var starts: [Int] = []
        var free = 0
        for (index, row) in rows.enumerated() {
            if row.count > free {
                starts.append(index)
                free = tokens
            }
            free -= row.count
        }
        return zip(starts, starts.dropFirst() + [rows.count]).map { $0..<$1 }
    }
}

extension EncoderFeatures: TunableEncoder {
    var hiddenWidth: Int { checkpoint.model.width }
    var parameters: Parameters { checkpoint.model.parameters }
    var trainingCost: Double { 3.3 }

    func embeddings(of examples: [Example], cores: Cores) throws -> [Float] { try values(of: examples.map(tokens), cores: cores) }

    func settings(for kind: Target.Kind, rows: Int) -> FineTuning.Settings {
        // The rates are those of MiniLM-L6, with 10.6 million weights in its layers; larger encoders need lower ones.
        let plan: (rate: Float, passes: Int) =
            switch kind {
            case .label: (1.3e-4, 4)
            case .labelSet, .score: (1.5e-4, 3)
            case .entities: (3.5e-4, 6)
            case .passage: (5e-5, 2)
            }
        let batch = kind == .passage ? 8 : kind == .entities || rows < 2_000 ? 16 : 32
        return FineTuning.Settings(
            rate: plan.rate * (10.6e6 / Float(parameters.count)).squareRoot(), batch: batch,
            mostSteps: max(plan.passes * rows / batch, kind == .entities ? 200 : 60))
    }

    func copy(isTrainable: Bool) -> EncoderFeatures {
        var copy = self
        copy.checkpoint.model = checkpoint.model.copy(isTrainable: isTrainable)
        return copy
    }

    func shards(of batch: [Example], cores: Cores) -> [Shard] {
        var reader = self
        reader.mostTokens = Self.mostTrainedTokens
        let rows = batch.map(reader.tokens)
        checkpoint.model.pack(on: cores)
        return Self.shards(of: rows, tokens: 1_024).map { (range: Range<Int>) -> Shard in
            (range, { tape, dropout in vectors(of: rows[range], on: tape, dropout: dropout) })
        }
    }

    func member(under head: TaskHead) -> any EncoderMember { EncoderWithHead(self, head) }
}

extension TaskHead {
    /// The logits of vectors that lie end to end.
    func logits(of vectors: [Float]) -> [Float] {
        if vectors.isEmpty { return [] }
        let tape = Tape(recording: false)
        let product = tape.linear(Tensor(vectors, shape: [vectors.count / shape[1], shape[1]]), Tensor(weights, shape: shape))
        return tape.adding(bias: Tensor(biases, shape: [biases.count]), to: product).values
    }
}
