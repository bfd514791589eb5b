import Tensors

/// Frequency, presence and repetition penalties for tokens that have occurred; small models need them against endless repetition.
public struct TokenPenalties: Sendable, Hashable {
    /// Taken from a token's logit for each time that it was written.
    public let frequency: Float
    /// Taken from the logit of each token that was written.
    public let presence: Float
    /// Divides the logit of each token that was read or written, and multiplies it if that is negative (arXiv:1909.05858); above 0.
    public let repetition: Float

    /// Penalties; with 0, 0 and 1 every token stays as probable as it is.
    public init(frequency: Float = 0, presence: Float = 0, repetition: Float = 1) {
        precondition(repetition > 0, "repetition penalty \(repetition)")
        (self.frequency, self.presence, self.repetition) = (frequency, presence, repetition)
    }

    /// Nothing is penalized.
    public static let none = TokenPenalties()
}

/// The tokens of a sequence so far, as far as penalties ask for them.
struct PenalizedTokens {
    private let penalties: TokenPenalties
    private let read: Set<Int32>
    private var written: [Int32: Int] = [:]

    /// Nil if nothing is penalized.
    init?(_ penalties: TokenPenalties, prompt: [Int32]) {
        if penalties == .none { return nil }
        self.penalties = penalties
        read = penalties.repetition == 1 ? [] : Set(prompt)
    }

    /// Records a sampled token.
    mutating func append(_ token: Int32) { written[token, default: 0] += 1 }

    /// The logits [1, V] of the next token, from a row of logits [n, V].
    func logits(from logits: Tensor, row: Int) -> Tensor {
        let V = logits.width
        var own = Array(logits.values[(row * V)..<((row + 1) * V)])
        if penalties.repetition != 1 {
            for token in read.union(written.keys).map(Int.init) {
                own[token] = own[token] > 0 ? own[token] / penalties.repetition : own[token] * penalties.repetition
            }
        }
        for (token, count) in written { own[Int(token)] -= penalties.presence + penalties.frequency * Float(count) }
        return Tensor(own, shape: [1, V])
    }
}
