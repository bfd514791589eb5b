import Autodidact

/// The gradients of one optimiser step's sequences, split into requests and scaled by the service's divisor.
struct GradientRequest: Sendable {
    let sequences: [SequenceSlopes]
    /// The loss function that they are sent with.
    let loss: LossName
    /// Whether the sequences have the logprobs of the model as it is, and not of the one that sampled.
    let isFresh: Bool
    private let cuts: [Range<Int>]

    /// Slopes at fresh logprobs, by importance sampling.
    ///
    /// Sequences without a slope are not sent. If none has a slope, one is sent anyway, so that the service has a step to make.
    init(_ all: [SequenceSlopes], limits: RequestLimits) {
        let changing = all.filter(\.hasSlope)
        self.init(changing.isEmpty ? Array(all.prefix(1)) : changing, loss: .importanceSampling, isFresh: true, limits: limits)
    }

    /// An objective that the service computes itself; all sequences are sent, since their logprobs are needed.
    ///
    /// - Returns: Nil if the objective has another form, or the service's loss differs from it.
    init?(_ surrogate: TokenSurrogate, of batch: TrainingBatch, traits: ServiceTraits, limits: RequestLimits) {
        let loss: LossName
        switch surrogate.form {
        case .logprob: loss = .crossEntropy
        case .ratio: loss = .importanceSampling
        case .clippedRatio(low: 0.2, high: 0.2): loss = .ppo
        case .clippedRatio: return nil
        }
        guard traits.divisor(of: loss) != nil else { return nil }
        var sequences: [SequenceSlopes] = []
        for (sequence, coefficients) in zip(batch.sequences, surrogate.coefficients) where !sequence.targets.isEmpty {
            guard coefficients.allSatisfy(\.isFinite), loss == .crossEntropy || sequence.behavior != nil else { return nil }
            let behavior = sequence.behavior?.values ?? coefficients.map { _ in 0 }
            sequences.append(SequenceSlopes(ScoredSequence(sequence), slopes: coefficients.map { -$0 }, logprobs: behavior))
        }
        guard !sequences.isEmpty else { return nil }
        self.init(sequences, loss: loss, isFresh: false, limits: limits)
    }

    private init(_ sequences: [SequenceSlopes], loss: LossName, isFresh: Bool, limits: RequestLimits) {
        (self.sequences, self.loss, self.isFresh) = (sequences, loss, isFresh)
        cuts = limits.cut(
            sequences.map { RequestLimits.size(of: $0.context + $0.targets, trained: $0.targets.count) })
    }

    /// The requests' data.
    func chunks(dividedBy divisor: LossDivisor) -> [[Datum]] {
        let step = LossDivisor.Extent.of(sequences.map(\.positions))
        return cuts.map { cut in
            let request = LossDivisor.Extent.of(sequences[cut].map(\.positions))
            return sequences[cut].map { sequence in
                let divided = divisor.value(positions: sequence.positions, request: request, step: step)
                return loss == .crossEntropy ? sequence.weightedDatum(divisor: divided) : sequence.datum(divisor: divided)
            }
        }
    }
}

/// The size limits of one request.
struct RequestLimits: Sendable, Hashable {
    /// Bytes of JSON; services take 5 MB and more.
    var bytes = 4 << 20
    /// Sequences; the SDK sends no more at once.
    var sequences = 1024

    /// Splits the sequences' indices into requests, in order; an oversized sequence gets a request of its own.
    func cut(_ sizes: [Int]) -> [Range<Int>] {
        var cuts: [Range<Int>] = []
        var (start, total) = (0, 0)
        for (place, size) in sizes.enumerated() {
            if place > start && (total + size > bytes || place - start == sequences) {
                cuts.append(start..<place)
                (start, total) = (place, 0)
            }
            total += size
        }
        if start < sizes.count { cuts.append(start..<sizes.count) }
        return cuts
    }

    /// An upper bound on a sequence's size in JSON: each token twice, and two numbers for each position with loss.
    static func size(of tokens: some Sequence<TokenID>, trained: Int) -> Int {
        // The names of the fields; a number of 32 bits has at most 16 characters with its comma.
        tokens.reduce(320 + 32 * trained) { $0 + 2 * (digits($1) + 1) + 8 }
    }

    private static func digits(_ token: TokenID) -> Int {
        var (rest, count) = (token, 1)
        while rest >= 10 {
            rest /= 10
            count += 1
        }
        return count
    }
}
