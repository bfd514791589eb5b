import Synchronization
import Tensors

/// A source of drafts for speculative decoding (arXiv:2211.17192) that needs no second model: it looks n-grams up in the sequence itself
/// and in earlier answers.
///
/// A draft passes through the model with the last drawn token. Each following token is drawn as without it, and the rest of the draft is
/// dropped at the first difference, so drafts change only the speed.
///
/// A pass reads all weights once, and then costs the same for each row. A drafted token therefore pays only if it is likely, and the more
/// sequences share the pass, the likelier it must be. The drafter estimates that from how often each kind of guess has been right.
/// All scopes share these rates and the room for n-grams, but no n-gram.
package final class Drafter: Sendable {
    /// A sequence as its drafter reads it.
    struct Text {
        fileprivate let drafter: Drafter
        /// The prompt and the drawn tokens.
        fileprivate var tokens: [Int32]
        /// The hash of its scopes: it shares earlier answers only with sequences that have the same.
        fileprivate let scope: Hasher
        fileprivate let isGreedy: Bool
        /// The guesses that were made for the next tokens when it was last drafted.
        ///
        /// Later guesses would look better than they are, since equal samples of one prompt learn each other's tokens within a step.
        fileprivate var guesses: ArraySlice<[Guess]> = []

        /// Appends a drawn token, from which the drafter learns.
        mutating func append(_ token: Int32) {
            let scored = guesses.popFirst() ?? []
            drafter.learn(token, after: self, scoring: scored)
            tokens.append(token)
        }

        /// The tokens that are worth trying next.
        ///
        /// - Parameters:
        ///   - forced: The tokens that a constraint is expected to force next.
        ///   - sequences: How many sequences share the pass.
        mutating func draft(forced: [Int32] = [], limit: Int, among sequences: Int) -> [Int32] {
            let draft = drafter.draft(after: self, forced: forced, limit: limit, among: sequences)
            guesses = draft.guesses[...]
            return draft.tokens
        }
    }

    /// The evidence for a guess.
    fileprivate enum Evidence: Hashable {
        /// A constraint forces the token's text, though the model may cut it into other tokens.
        case forced
        /// The token followed the last `length` tokens earlier in the sequence.
        case repetition(length: Int)
        /// The token followed the last `length` tokens in answers, so many times more often than other tokens did.
        case answers(length: Int, lead: Int)
    }

    fileprivate typealias Guess = (token: Int32, kind: Kind)

    fileprivate struct Kind: Hashable {
        let evidence: Evidence
        let isGreedy: Bool
    }

    /// How often recent guesses of one kind were right.
    private struct Record {
        private var hits: Double
        private var guesses = 2.0

        /// Begins as if one of two guesses had been right, or both if they were forced.
        init(of kind: Kind) { hits = kind.evidence == .forced ? 2 : 1 }

        var chance: Double { hits / guesses }

        mutating func add(isHit: Bool) {
            hits = Self.decay * hits + (isHit ? 1 : 0)
            guesses = Self.decay * guesses + 1
        }

        private static let decay = 0.995
    }

    private struct State {
        /// By the hash of a scope and an n-gram, the token that has mostly followed it (the majority vote of Boyer and Moore).
        var followers: [Int: (token: Int32, lead: Int)] = [:]
        var records: [Kind: Record] = [:]
    }

    /// The most tokens of a draft.
    private static let longestDraft = 16
    /// The most drafted rows of a pass, which bounds the memory of its logits; more sequences than this may draft one token each.
    private static let mostDraftRows = 128
    /// The lengths of the n-grams that are kept of answers.
    private static let answerLengths = [1, 2, 4, 8]
    /// Longer repetitions and larger leads are no better evidence than this.
    private static let strongestEvidence = 8
    /// The most n-grams that are kept, in about 3 MB.
    private static let capacity = 1 << 16

    /// How many rows of a pass take as long as reading the weights.
    private let fixedRows: Double
    private let state = Mutex(State())

    /// A drafter for passes whose fixed cost is that of so many rows.
    package init(fixedRows: Double) { self.fixedRows = fixedRows }

    /// The drafter that suits a model; nil if its weights stay in the processor's cache, or it cannot reuse positions.
    package static func suiting(_ transformer: Transformer) -> Drafter? {
        transformer.sharesWeights && transformer.reusesPositions ? Drafter(fixedRows: 6) : nil
    }

    /// Begins a sequence.
    func text(after prompt: [Int32], scopes: [PrefixScope] = [], rule: DrawRule) -> Text {
        var scope = Hasher()
        scope.combine(scopes.map(\.name))
        return Text(drafter: self, tokens: prompt, scope: scope, isGreedy: rule.temperature == 0)
    }

    /// A draft, and all guesses for each of its tokens and for the first one that was too unlikely.
    private func draft(after text: Text, forced: [Int32], limit: Int, among sequences: Int) -> (tokens: [Int32], guesses: [[Guess]]) {
        let limit = min(limit, Self.longestDraft, max(1, Self.mostDraftRows / sequences))
        let leastChance = Double(sequences) / (Double(sequences) + fixedRows)
        var text = text
        var draft: [Int32] = []
        var guesses: [[Guess]] = []
        var chance = 1.0
        state.withLock { state in
            while draft.count < limit {
                var next = Self.guesses(after: text, in: state)
                if forced.count > draft.count && forced.starts(with: draft) {
                    next.append((forced[draft.count], Kind(evidence: .forced, isGreedy: text.isGreedy)))
                }
                guesses.append(next)
                let rated = next.map { (token: $0.token, chance: state.records[$0.kind, default: Record(of: $0.kind)].chance) }
                guard let best = rated.max(by: { $0.chance < $1.chance }), chance * best.chance > leastChance else { return }
                chance *= best.chance
                draft.append(best.token)
                text.tokens.append(best.token)
            }
        }
        return (draft, guesses)
    }

    private func learn(_ token: Int32, after text: Text, scoring guesses: [Guess]) {
        state.withLock { state in
            for guess in guesses {
                state.records[guess.kind, default: Record(of: guess.kind)].add(isHit: guess.token == token)
            }
            if state.followers.count >= Self.capacity { state.followers.removeAll(keepingCapacity: true) }
            for key in Self.keys(of: text) {
                var follower = state.followers[key] ?? (token, 0)
                follower.lead = follower.token == token ? min(follower.lead + 1, Self.strongestEvidence) : follower.lead / 2
                state.followers[key] = follower.lead > 0 ? follower : (token, 0)
            }
        }
    }

    /// Forgets the earlier answers.
    func forgetAnswers() { state.withLock { $0.followers = [:] } }

    private static func guesses(after text: Text, in state: State) -> [Guess] {
        var guesses: [(token: Int32, evidence: Evidence)] = zip(answerLengths, keys(of: text)).compactMap { length, key in
            state.followers[key].map { ($0.token, .answers(length: length, lead: $0.lead)) }
        }
        if let repetition = longestRepetition(in: text.tokens) { guesses.append((repetition.next, .repetition(length: repetition.length))) }
        return guesses.map { ($0.token, Kind(evidence: $0.evidence, isGreedy: text.isGreedy)) }
    }

    /// The hashes of a text's scope with its last tokens, one for each of `answerLengths`.
    private static func keys(of text: Text) -> [Int] {
        answerLengths.map { length in
            var hasher = text.scope
            for token in text.tokens.suffix(length) { hasher.combine(token) }
            return hasher.finalize()
        }
    }

    /// The longest suffix of some tokens that occurs earlier too: its length, and the token after its latest such occurrence.
    private static func longestRepetition(in tokens: [Int32]) -> (length: Int, next: Int32)? {
        let last = tokens.count - 1
        var best: (length: Int, next: Int32)?
        for end in (0..<last).reversed() where tokens[end] == tokens[last] {
            var length = 1
            while length < strongestEvidence && length <= end && tokens[end - length] == tokens[last - length] { length += 1 }
            if length > best?.length ?? 0 { best = (length, tokens[end + 1]) }
            if length == strongestEvidence { break }
        }
        return best
    }
}
