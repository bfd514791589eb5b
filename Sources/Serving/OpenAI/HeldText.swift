import Autodidact

/// The text of a sequence, held back until its end because a later line may take back any part of it (`Retraction`).
struct HeldText: Sendable {
    /// The stop strings that the engine did not get, since they count only in the text that stands.
    private let stops: [String]
    /// Returns the bytes of a token; nil if logprobs are sent as sampled, or not at all.
    private let spelling: (@Sendable (TokenID) -> TokenSpelling)?
    /// Returns the value that replaces a whole text, if it has one.
    var computed: (@Sendable (String) -> String?)?
    private var text = ""
    private var scored: [GeneratedToken] = []

    init(stops: [String], spelling: (@Sendable (TokenID) -> TokenSpelling)?) { (self.stops, self.spelling) = (stops, spelling) }

    /// Holds a token's text, and returns its logprob unless that is held too.
    mutating func hold(_ piece: String, of token: GeneratedToken) -> [GeneratedToken] {
        text += piece
        guard spelling != nil else { return [token] }
        scored.append(token)
        return []
    }

    /// Returns the text that stands up to its first stop string, the held logprobs of that text, and the reason for its end.
    func released(after rest: String, reason: StopReason) -> (text: String, scored: [GeneratedToken], reason: StopReason) {
        var scanner = StopScanner(stops)
        var whole = Retraction.resolved(text + rest)
        if reason != .length, let value = computed?(whole) { whole = value }
        let standing = scanner.append(whole) + scanner.finish()
        return (standing, standingTokens(bytes: scanner.hasStopped ? standing.utf8.count : .max), scanner.hasStopped ? .stopString : reason)
    }

    /// The model's own text if a value replaces it; else nil.
    func expression(after rest: String) -> String? { computed == nil ? nil : Retraction.resolved(text + rest) }

    /// The tokens with a part in the first bytes of the text that stands, and special tokens among them.
    private func standingTokens(bytes limit: Int) -> [GeneratedToken] {
        guard let spelling else { return [] }
        let newline = UInt8(ascii: "\n"), pieces = scored.map { spelling($0.token) }.map { $0.isMark ? [] : $0.bytes }
        let lines = Array(pieces.joined()).split(separator: newline, omittingEmptySubsequences: false)
        let standing = Self.standingLines(among: lines.map { String(decoding: $0, as: UTF8.self) + "\n" })
        var (line, count, kept) = (0, 0, [GeneratedToken]())
        for (token, piece) in zip(scored, pieces) where count < limit {
            let before = count
            for byte in piece {
                if standing.contains(line) { count += 1 }
                if byte == newline { line += 1 }
            }
            if count > before || piece.isEmpty { kept.append(token) }
        }
        return kept
    }

    /// The indices of the lines that stand, each of which ends in a line break; a mark always leaves a prefix of the earlier ones.
    private static func standingLines(among lines: [String]) -> Set<Int> {
        var standing: [Int] = []
        for (index, line) in lines.enumerated() {
            guard !Retraction.marks(in: line).isEmpty else {
                standing.append(index)
                continue
            }
            let left = Retraction.resolved(standing.map { lines[$0] }.joined() + line)
            standing = Array(standing.prefix(left.utf8.count { $0 == UInt8(ascii: "\n") }))
        }
        return Set(standing)
    }
}

extension CompletionPlan {
    /// The plan with the server's own form of responses, unless the request continues a text, or states tools or a format.
    func following(_ options: ServerOptions, engine: (any GenerationEngine)?) -> CompletionPlan {
        guard asked.conversation != nil, asked.tools == nil, asked.format == .text else { return self }
        var plan = self
        plan.expectedShape = options.shape
        if let penalty = options.greedyPenalty, asked.temperature == 0, !asked.statesFrequencyPenalty {
            plan.request.penalties.frequency = penalty
        }
        if asked.returnsProbabilities { plan.scoredLabels = options.labels }
        if let grammar = options.grammar, !options.retracts, engine?.takesConstraints == true {
            plan.request.constraint = TextConstraint(grammar)
        }
        if let computed = options.computed {
            plan.held = held ?? HeldText(stops: [], spelling: nil)
            plan.held?.computed = computed
        }
        return plan
    }

    /// The plan with the marks of `Retraction` resolved, as far as that delays no stream of a model that was not taught them.
    ///
    /// An echo is the raw text, and JSON under a grammar has no room for a mark.
    /// - Parameters:
    ///   - retracts: Whether the model was taught the marks.
    ///   - engine: Nil if an upstream API answers, whose text arrives whole.
    func resolvingMarks(retracts: Bool, engine: (any GenerationEngine)?) -> CompletionPlan {
        let isConstrained = request.constraint.map { $0.opening == nil } ?? false
        guard !asked.echoes, !isConstrained, retracts || !asked.isStreamed || engine == nil else { return self }
        var (plan, spelling): (Self, (@Sendable (TokenID) -> TokenSpelling)?) = (self, nil)
        // A client that asks for token ids needs a logprob for each of them.
        if let engine, asked.alternatives != nil, !asked.returnsTokenIDs { spelling = { engine.spelling(of: $0) } }
        let takesStops = retracts && engine != nil
        if takesStops { plan.request.options.stopStrings = [] }
        plan.held = HeldText(stops: takesStops ? asked.stops : [], spelling: spelling)
        return plan
    }
}
