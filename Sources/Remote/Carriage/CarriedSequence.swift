import Autodidact

/// A sequence with an objective's slope at each target, to be sent as advantages of the importance-sampling loss.
///
/// With the logprobs that the model has now, the ratio is 1 and its derivative by the logprob is 1 too, so an advantage of −slope gives the
/// gradient of the objective, whatever objective it is. The gradient of the ratio's value is never taken: only slopes are sent.
struct SequenceSlopes: Sendable, Hashable {
    let context: [TokenID]
    let targets: [TokenID]
    /// dLoss/dlogprob, [T].
    let slopes: [Float]
    /// Logprobs of the targets under the current model, nats, [T].
    let logprobs: [Float]

    init(_ sequence: ScoredSequence, slopes: [Float], logprobs: [Float]) {
        precondition(
            slopes.count == sequence.targets.count && logprobs.count == slopes.count, "slopes and logprobs must be those of the targets")
        (context, targets) = (sequence.context, sequence.targets)
        (self.slopes, self.logprobs) = (slopes, logprobs)
    }

    /// Tokens that the model reads: all but the last.
    var positions: Int { context.count + targets.count - 1 }

    /// Whether it changes the gradient.
    var hasSlope: Bool { slopes.contains { $0 != 0 } }

    /// The sequence on the wire.
    ///
    /// No weights are sent: services that accept them for this loss default to 1, and others reject them. Positions without loss have
    /// advantage 0.
    /// - Parameter divisor: The number by which the service divides this sequence's gradient.
    func datum(divisor: Double) -> Datum {
        let start = context.count - 1
        var advantages = [Float](repeating: 0, count: positions)
        var behavior = advantages
        for t in targets.indices where slopes[t] != 0 {
            advantages[start + t] = Float(-Double(slopes[t]) * divisor)
            behavior[start + t] = logprobs[t]
        }
        return Datum(reading: context + targets, logprobs: behavior, advantages: advantages)
    }

    /// The sequence for cross-entropy, whose slopes are weights whatever the logprobs are.
    func weightedDatum(divisor: Double) -> Datum {
        let weights = [Float](repeating: 0, count: context.count - 1) + slopes.map { Float(-Double($0) * divisor) }
        return Datum(reading: context + targets, weights: weights)
    }
}

extension Datum {
    /// A datum for next-token prediction: the input is all tokens but the last, and each position's target is the next token.
    init(reading tokens: [TokenID], weights: [Float]? = nil, logprobs: [Float]? = nil, advantages: [Float]? = nil) {
        self.init(
            modelInput: ModelInput(Array(tokens.dropLast())),
            lossInputs: LossInputs(
                targetTokens: TensorData(Array(tokens.dropFirst())), weights: weights.map { TensorData($0) },
                logprobs: logprobs.map { TensorData($0) }, advantages: advantages.map { TensorData($0) }))
    }

    /// A sequence to be scored: the logprobs of its targets are wanted, and no loss.
    init(scoring sequence: ScoredSequence) {
        let tokens = sequence.context + sequence.targets
        self.init(reading: tokens, weights: [Float](repeating: 1, count: tokens.count - 1))
    }
}

/// The divisor that a service applies to its losses, although the API calls them sums.
///
/// SkyRL-tx 0.3.0 on JAX takes the mean over each sequence's positions and over all sequences of a step; other services sum. Which it is
/// gets measured at connection, never assumed.
struct LossDivisor: Sendable, Hashable, Codable {
    /// The size of a batch.
    struct Extent: Sendable, Hashable, Codable {
        var sequences: Int
        /// Tokens that the model reads, those without loss included.
        var positions: Int

        static func + (first: Extent, second: Extent) -> Extent {
            Extent(sequences: first.sequences + second.sequences, positions: first.positions + second.positions)
        }

        /// The extent of data.
        static func of(_ positions: [Int]) -> Extent { Extent(sequences: positions.count, positions: positions.reduce(0, +)) }
    }

    /// The divisor of the batch as a whole.
    enum Across: String, Sendable, Hashable, Codable, CaseIterable {
        case nothing, sequences, positions
    }

    /// The sequences that count as the batch.
    enum Scope: String, Sendable, Hashable, Codable, CaseIterable {
        /// Those of one request.
        case request
        /// Those of all requests since the last step.
        case step
    }

    /// Whether a sequence's loss is divided by its positions.
    let perPosition: Bool
    let across: Across
    let scope: Scope

    /// Every way of dividing that is known; each gives other measurements.
    static let known: [LossDivisor] =
        [false, true].map { LossDivisor(perPosition: $0, across: .nothing, scope: .request) }
        + Scope.allCases.flatMap { scope in
            [
                LossDivisor(perPosition: false, across: .sequences, scope: scope),
                LossDivisor(perPosition: true, across: .sequences, scope: scope),
                LossDivisor(perPosition: false, across: .positions, scope: scope),
            ]
        }

    /// Nothing is divided.
    static let sum = known[0]

    /// The divisor of a sequence's gradient.
    ///
    /// - Parameters:
    ///   - positions: The sequence's own.
    ///   - request: The extent of the request that it is in.
    ///   - step: The extent of all requests of the step.
    func value(positions: Int, request: Extent, step: Extent) -> Double {
        let whole = scope == .request ? request : step
        let shared =
            switch across {
            case .nothing: 1
            case .sequences: whole.sequences
            case .positions: whole.positions
            }
        return Double(shared) * Double(perPosition ? positions : 1)
    }
}

extension LossDivisor: CustomStringConvertible {
    /// A description for messages.
    var description: String {
        let own = perPosition ? "the mean over a sequence's positions" : "the sum over a sequence's positions"
        let whole = scope == .request ? "request" : "step"
        return switch across {
        case .nothing: "\(own), summed over sequences"
        case .sequences: "\(own), averaged over the sequences of a \(whole)"
        case .positions: "the sum over all positions, divided by those of a \(whole)"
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
