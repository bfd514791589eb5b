/// A trainer that learns the merges of a byte-level BPE tokenizer from texts.
///
/// The same texts, in any order, give the same tokenizer.
///
/// Repeatedly joins the pair of neighbouring tokens that occurs most often inside words; of equals the pair with the lowest ids
/// (Sennrich et al., arXiv:1508.07909, algorithm 1, over bytes).
public struct BPETrainer: Sendable {
    /// The wanted number of tokens.
    public let vocabularySize: Int
    /// These get the ids from 0 on; the 256 bytes follow.
    public let specialTokens: [String]
    /// How texts are cut into words.
    public let preTokenizer: PreTokenizer

    /// A trainer for `vocabularySize` tokens, the special ones and 256 bytes among them.
    /// - Throws: `TokenizerError.vocabularyTooSmall`, `.invalidSpecialToken`.
    public init(
        vocabularySize: Int, specialTokens: [String], preTokenizer: PreTokenizer = .individualDigits
    ) throws(TokenizerError) {
        let least = specialTokens.count + 256
        guard vocabularySize >= least else { throw .vocabularyTooSmall(requested: vocabularySize, least: least) }
        var seen = Set<String>()
        for token in specialTokens {
            guard !token.isEmpty else { throw .invalidSpecialToken(token, reason: "it is empty") }
            guard token.unicodeScalars.count > 1 else { throw .invalidSpecialToken(token, reason: "one character can stand for a byte") }
            guard seen.insert(token).inserted else { throw .invalidSpecialToken(token, reason: "it occurs twice") }
        }
        self.vocabularySize = vocabularySize
        self.specialTokens = specialTokens
        self.preTokenizer = preTokenizer
    }

    /// The tokenizer for `texts`; smaller than asked if the texts have too few different pairs.
    public func train(on texts: some Sequence<String>) -> BPETokenizer {
        var spellings = specialTokens + ByteAlphabet.sortedBytes.map { ByteAlphabet.spelling(of: [$0]) }
        var ids = Dictionary(spellings.enumerated().map { ($1, Int32($0)) }) { first, _ in first }
        var counts = PairCounts(words: words(in: texts), tokenOfByte: ByteAlphabet.characters.map { ids[String($0)] ?? 0 })
        var merges: [(left: Int32, right: Int32, joined: Int32)] = []
        while spellings.count < vocabularySize, let pair = counts.mostFrequent() {
            let (left, right) = MergeTable.unpack(pair)
            let spelling = spellings[Int(left)] + spellings[Int(right)]
            let joined = ids[spelling] ?? Int32(spellings.count)  // two pairs can spell the same token
            if joined < specialTokens.count { continue }  // plain text must never become a special token
            if Int(joined) == spellings.count {
                spellings.append(spelling)
                ids[spelling] = joined
            }
            merges.append((left, right, joined))
            counts.join(pair, to: joined)
        }
        let added = specialTokens.enumerated().map { AddedToken(id: Int32($0), content: $1, isSpecial: true) }
        return BPETokenizer(
            spellings: spellings, ids: Dictionary(uniqueKeysWithValues: ids.map { (Spelling($0), $1) }), merges: merges, addedTokens: added,
            parts: TokenizerParts(preTokenizer: preTokenizer))
    }

    private func words(in texts: some Sequence<String>) -> [[UInt8]: Int] {
        var counts: [[UInt8]: Int] = [:]
        for text in texts {
            let bytes = Array(text.utf8)
            preTokenizer.forEachWord(in: bytes) { counts[Array(bytes[$0]), default: 0] += 1 }
        }
        return counts
    }
}

/// How often each pair of neighbouring tokens occurs in the words of a corpus, kept up to date while pairs are joined.
struct PairCounts {
    /// A pair and its count when it was queued; the least is the one to join next.
    private struct Candidate: Comparable {
        let count: Int
        let pair: UInt64

        static func < (a: Candidate, b: Candidate) -> Bool {
            a.count != b.count ? a.count > b.count : a.pair < b.pair
        }
    }

    private var words: [(symbols: [Int32], count: Int)] = []
    private var counts: [UInt64: Int] = [:]
    private var wordsWithPair: [UInt64: [Int32]] = [:]
    private var queue = BinaryHeap<Candidate>()

    init(words: [[UInt8]: Int], tokenOfByte: [Int32]) {
        for (bytes, count) in words where bytes.count > 1 {
            let number = Int32(self.words.count)
            let symbols = bytes.map { tokenOfByte[Int($0)] }
            self.words.append((symbols, count))
            Self.forEachPair(in: symbols) { pair in
                counts[pair, default: 0] += count
                Self.note(number, in: &wordsWithPair[pair, default: []])
            }
        }
        for (pair, count) in counts { queue.push(Candidate(count: count, pair: pair)) }
    }

    /// The pair that occurs most often, of equals the one with the lowest ids; `nil` if no word has two tokens left.
    mutating func mostFrequent() -> UInt64? {
        while let candidate = queue.popLeast() {
            let count = counts[candidate.pair] ?? 0
            if count == candidate.count { return candidate.pair }
            // Counts fall while a pair waits: queue it again with its current count. If they rise it is queued again at once.
            if count > 0, count < candidate.count { queue.push(Candidate(count: count, pair: candidate.pair)) }
        }
        return nil
    }

    /// Replaces the pair by one token in all words, from left to right.
    mutating func join(_ pair: UInt64, to joined: Int32) {
        var changes: [UInt64: Int] = [:]
        for number in wordsWithPair.removeValue(forKey: pair) ?? [] {
            let (old, count) = words[Int(number)]
            let new = Self.joining(pair, to: joined, in: old)
            guard new.count < old.count else { continue }
            Self.forEachPair(in: old) { changes[$0, default: 0] -= count }
            Self.forEachPair(in: new) { pair in
                changes[pair, default: 0] += count
                Self.note(number, in: &wordsWithPair[pair, default: []])
            }
            words[Int(number)].symbols = new
        }
        for (pair, change) in changes where change != 0 {
            let count = counts[pair, default: 0] + change
            counts[pair] = count > 0 ? count : nil
            if change > 0 { queue.push(Candidate(count: count, pair: pair)) }
        }
    }

    private static func joining(_ pair: UInt64, to joined: Int32, in symbols: [Int32]) -> [Int32] {
        var result: [Int32] = []
        result.reserveCapacity(symbols.count)
        var index = 0
        while index < symbols.count {
            if index + 1 < symbols.count, MergeTable.pack(symbols[index], symbols[index + 1]) == pair {
                result.append(joined)
                index += 2
            } else {
                result.append(symbols[index])
                index += 1
            }
        }
        return result
    }

    private static func note(_ number: Int32, in list: inout [Int32]) {
        if list.last != number { list.append(number) }
    }

    private static func forEachPair(in symbols: [Int32], _ body: (UInt64) -> Void) {
        for index in symbols.indices.dropFirst() { body(MergeTable.pack(symbols[index - 1], symbols[index])) }
    }
}
