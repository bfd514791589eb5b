extension [Int32] {
    /// The least repetitions of a loop, and the least tokens that they cover together.
    private static let loop = (repetitions: 4, tokens: 64)

    /// Whether the last tokens repeat one stretch so often that the response is unlikely to get out of it.
    var endsInLoop: Bool {
        count >= Self.loop.tokens
            && (1...count / Self.loop.repetitions).contains { period in
                let start = count - Swift.max(Self.loop.tokens, Self.loop.repetitions * period)
                return self[(start + period)...] == self[start..<count - period]
            }
    }
}
