import Autodidact

/// A verdict as columns.
struct StoredVerdict {
    let kind: VerdictKind
    let score: Double?
    let feedback: String

    init(_ verdict: Verdict) {
        kind =
            switch verdict {
            case .correct: .correct
            case .wrong: .wrong
            case .unscorable: .unscorable
            }
        score = verdict.reward
        feedback = verdict.feedback
    }

    init(kind: VerdictKind, score: Double?, feedback: String) {
        self.kind = kind
        self.score = score
        self.feedback = feedback
    }

    /// The verdict; SQLite stores a NaN score as NULL, which is read back as NaN.
    var verdict: Verdict {
        switch kind {
        case .correct: .correct(score: score ?? .nan, feedback: feedback)
        case .wrong: .wrong(score: score ?? .nan, feedback: feedback)
        case .unscorable: .unscorable(reason: feedback)
        }
    }
}

/// The kind of a verdict, without its score and feedback.
public enum VerdictKind: String, Sendable, Hashable, Codable, CaseIterable {
    /// The response was found correct.
    case correct
    /// It was found wrong.
    case wrong
    /// Nothing is known about it.
    case unscorable
}

/// How the turns of an episode share its token and logprob arrays: three numbers a turn (flags, tokens, logprobs or −1 for none).
enum TurnLayout {
    private static let byPolicy: Int32 = 1
    private static let trainable: Int32 = 2

    static func numbers(_ turns: [Turn]) -> [Int32] {
        turns.flatMap { turn in
            [
                (turn.role == .policy ? byPolicy : 0) | (turn.isTrainable ? trainable : 0), Int32(turn.tokens.count),
                turn.logprobs.map { Int32($0.count) } ?? -1,
            ]
        }
    }

    /// The turns, or nil if the arrays do not add up.
    static func turns(_ numbers: [Int32], tokens: [TokenID], logprobs: [Float]) -> [Turn]? {
        guard numbers.count.isMultiple(of: 3) else { return nil }
        var turns: [Turn] = []
        var token = 0
        var logprob = 0
        for i in stride(from: 0, to: numbers.count, by: 3) {
            let (flags, tokenCount, logprobCount) = (numbers[i], Int(numbers[i + 1]), Int(numbers[i + 2]))
            guard tokenCount >= 0, tokenCount <= tokens.count - token, logprobCount >= -1, logprobCount <= logprobs.count - logprob else {
                return nil
            }
            let recorded = logprobCount < 0 ? nil : Logprobs<FullVocabulary>(Array(logprobs[logprob..<logprob + logprobCount]))
            turns.append(
                Turn(
                    role: flags & byPolicy == 0 ? .environment : .policy, tokens: Array(tokens[token..<token + tokenCount]),
                    logprobs: recorded, isTrainable: flags & trainable != 0
                ))
            token += tokenCount
            logprob += max(0, logprobCount)
        }
        return token == tokens.count && logprob == logprobs.count ? turns : nil
    }
}

/// The verdicts, texts and model calls of an episode's turns, by the turn's number.
struct TurnDetails: Codable {
    private let verdicts: [Int: Verdict]
    private let texts: [Int: String]?
    private let calls: [Int: RecordedCall]?

    /// The verdicts, texts and calls of an episode's turns; nil if no turn has any.
    init?(_ turns: [Turn]) {
        func byTurn<Value>(_ detail: (Turn) -> Value?) -> [Int: Value]? {
            let pairs = turns.enumerated().compactMap { index, turn in detail(turn).map { (index, $0) } }
            return pairs.isEmpty ? nil : Dictionary(uniqueKeysWithValues: pairs)
        }
        (verdicts, texts, calls) = (byTurn(\.verdict) ?? [:], byTurn(\.said), byTurn(\.call))
        if verdicts.isEmpty && texts == nil && calls == nil { return nil }
    }

    /// The turns with their details.
    func added(to turns: [Turn]) -> [Turn] {
        turns.enumerated().map { index, turn in
            Turn(
                role: turn.role, tokens: turn.tokens, logprobs: turn.logprobs, isTrainable: turn.isTrainable, verdict: verdicts[index],
                text: texts?[index], call: calls?[index])
        }
    }
}
