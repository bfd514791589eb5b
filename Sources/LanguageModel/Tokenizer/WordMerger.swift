import Synchronization

/// From normalised plain text to tokens: words, symbols, merges.
struct PlainTextEncoder: Sendable {
    private let preTokenizer: PreTokenizer
    private let symbols: SymbolTable
    private let table: MergeTable
    private let cache = WordCache()
    /// The tokens by their spelling, for tokenizers that take whole words first.
    private let wholeWords: [[UInt8]: Int32]
    /// The split points of texts over characters; nil if there are none.
    private let seams: CharacterSeams?

    init(
        ids: [Spelling: Int32], spellings: [String], merges: [(left: Int32, right: Int32, joined: Int32)], specialIDs: Set<Int32>,
        parts: TokenizerParts
    ) {
        preTokenizer = parts.preTokenizer
        symbols = SymbolTable(ids: ids, spellings: spellings, parts: parts)
        var table = MergeTable(count: merges.count)
        for (rank, merge) in merges.enumerated() where !specialIDs.contains(merge.joined) {
            // Without a merge to it, plain text never becomes a special token.
            table.insert(merge.left, merge.right, rank: rank, joined: merge.joined)
        }
        self.table = table
        var wholeWords: [[UInt8]: Int32] = [:]
        if parts.ignoresMerges {
            for (id, spelling) in spellings.enumerated() where !specialIDs.contains(Int32(id)) {
                let bytes = preTokenizer.isByteLevel ? ByteAlphabet.bytes(of: spelling) : Array(spelling.utf8)
                if let bytes { wholeWords[bytes] = Int32(id) }
            }
        }
        self.wholeWords = wholeWords
        seams = CharacterSeams(spellings: spellings, merges: merges, parts: parts)
    }

    /// Appends the tokens of a stretch of text in valid UTF-8; `isStart` says whether it begins the whole text.
    func append(normalized: [UInt8], isStart: Bool, to tokens: inout [Int32]) {
        guard !normalized.isEmpty else { return }
        let text = preTokenizer.marking?.apply(normalized, isStart: isStart) ?? normalized
        tokens.reserveCapacity(tokens.count + text.count / 3)
        guard preTokenizer.isByteLevel else {
            forEachCharacterWord(in: text) { append(text, $0, to: &tokens) }
            return
        }
        preTokenizer.forEachWord(in: text) { append(text, $0, to: &tokens) }
    }

    @inline(__always)
    private func append(_ text: [UInt8], _ word: Range<Int>, to tokens: inout [Int32]) {
        guard let key = WordCache.key(text, word) else {
            tokens += merged(text, word)
            return
        }
        if let known = cache[key] {
            tokens += known
        } else {
            let merged = merged(text, word)
            cache.remember(key, merged)
            tokens += merged
        }
    }

    private func merged(_ text: [UInt8], _ word: Range<Int>) -> [Int32] {
        if !wholeWords.isEmpty, let token = wholeWords[Array(text[word])] { return [token] }
        var symbols = symbols.symbols(text, word)
        WordMerger.merge(&symbols, by: table)
        return symbols
    }

    private func forEachCharacterWord(in text: [UInt8], _ body: (Range<Int>) -> Void) {
        guard let marking = preTokenizer.marking, marking.splits else {
            if let seams { seams.forEachWord(in: text, body) } else { body(0..<text.count) }
            return
        }
        let mark = Array(marking.mark.utf8)
        var start = 0
        for index in text.indices where index > start && text[index] == mark[0] && text[index...].starts(with: mark) {
            body(start..<index)
            start = index
        }
        if start < text.count { body(start..<text.count) }
    }
}

/// Applies merges inside one word: always the one of lowest rank, the leftmost of equals, until none is left.
enum WordMerger {
    /// Up to this many symbols a scan is faster than a heap.
    static let shortWord = 48

    static func merge(_ symbols: inout [Int32], by table: MergeTable) {
        symbols.count <= shortWord ? mergeByScan(&symbols, by: table) : mergeByHeap(&symbols, by: table)
    }

    /// Quadratic in the length.
    static func mergeByScan(_ symbols: inout [Int32], by table: MergeTable) {
        guard symbols.count > 1 else { return }
        var merges = (1..<symbols.count).map { table[symbols[$0 - 1], symbols[$0]] }
        while true {
            var best = MergeTable.none
            var at = 0
            for (index, merge) in merges.enumerated() where merge < best { (best, at) = (merge, index) }
            guard best != MergeTable.none else { return }
            symbols[at] = Int32(truncatingIfNeeded: best)
            symbols.remove(at: at + 1)
            merges.remove(at: at)
            if at > 0 { merges[at - 1] = table[symbols[at - 1], symbols[at]] }
            if at < merges.count { merges[at] = table[symbols[at], symbols[at + 1]] }
        }
    }

    /// n log n in the length: for long runs of one character, as in tables and rulers.
    static func mergeByHeap(_ symbols: inout [Int32], by table: MergeTable) {
        let count = symbols.count
        var next = Array(1...count)
        var previous = Array(-1..<(count - 1))
        var isAlive = Array(repeating: true, count: count)
        var queue = BinaryHeap<UInt64>()  // rank above, position below
        func candidate(_ left: Int) -> UInt64? {
            guard left >= 0, next[left] < count else { return nil }
            let merge = table[symbols[left], symbols[next[left]]]
            return merge == MergeTable.none ? nil : merge & ~0xFFFF_FFFF | UInt64(left)
        }
        for index in 0..<count { if let entry = candidate(index) { queue.push(entry) } }
        while let entry = queue.popLeast() {
            let left = Int(entry & 0xFFFF_FFFF)
            // An entry is stale when either side has been merged since; then the pair's rank is another, or there is no pair.
            guard isAlive[left], candidate(left) == entry else { continue }
            let right = next[left]
            symbols[left] = Int32(truncatingIfNeeded: table[symbols[left], symbols[right]])
            isAlive[right] = false
            next[left] = next[right]
            if next[left] < count { previous[next[left]] = left }
            for neighbour in [previous[left], left] { if let entry = candidate(neighbour) { queue.push(entry) } }
        }
        symbols = zip(symbols, isAlive).compactMap { $1 ? $0 : nil }
    }
}

/// Remembers how short words were merged.
///
/// Only saves work: a result never depends on its contents.
final class WordCache: Sendable {
    /// Words longer than this are rare and merged anew each time.
    static let longestWord = 15
    /// The cache stops growing here, at some tens of megabytes.
    private static let capacity = 1 << 18

    private let words = Mutex<[UInt128: [Int32]]>([:])

    /// The bytes of a short word and its length in one number; `nil` for a long one.
    @inline(__always)
    static func key(_ text: [UInt8], _ word: Range<Int>) -> UInt128? {
        guard word.count <= longestWord else { return nil }
        var high: UInt64 = 0
        var low: UInt64 = 0
        for index in word {
            high = high << 8 | low >> 56
            low = low << 8 | UInt64(text[index])
        }
        return UInt128(high) << 64 | UInt128(low) | UInt128(word.count) << 120
    }

    /// The tokens of a word; `nil` if it is not cached, or another thread is busy with the cache.
    @inline(__always)
    subscript(_ key: UInt128) -> [Int32]? {
        words.withLockIfAvailable { $0[key] } ?? nil
    }

    func remember(_ key: UInt128, _ tokens: [Int32]) {
        _ = words.withLockIfAvailable { words in
            if words.count < Self.capacity { words[key] = tokens }
        }
    }
}

/// The merges of a tokenizer: which pair of tokens joins to which, and in what order.
///
/// A hash table with open addressing.
struct MergeTable: Sendable {
    /// The rank in the upper half, the joined token in the lower: comparing two compares their ranks.
    typealias Merge = UInt64
    /// The result of `subscript` for a pair that does not join; later than every merge.
    static let none: Merge = .max

    private var keys: [UInt64]
    private var merges: [Merge]
    private let shift: UInt64
    private static let empty: UInt64 = .max  // the pair (-1, -1), which no tokenizer has

    /// A table with room for `count` merges, at most half full.
    init(count: Int) {
        let bits = max(4, Int.bitWidth - (2 * count).leadingZeroBitCount)
        keys = Array(repeating: Self.empty, count: 1 << bits)
        merges = Array(repeating: Self.none, count: 1 << bits)
        shift = UInt64(64 - bits)
    }

    /// Two token ids as one number; it orders as the pairs do.
    @inline(__always)
    static func pack(_ left: Int32, _ right: Int32) -> UInt64 {
        UInt64(UInt32(bitPattern: left)) << 32 | UInt64(UInt32(bitPattern: right))
    }

    @inline(__always)
    static func unpack(_ pair: UInt64) -> (left: Int32, right: Int32) {
        (Int32(truncatingIfNeeded: pair >> 32), Int32(truncatingIfNeeded: pair))
    }

    @inline(__always)
    private func slot(of pair: UInt64) -> Int {
        var slot = Int((pair &* 0x9E37_79B9_7F4A_7C15) >> shift)
        while keys[slot] != pair, keys[slot] != Self.empty { slot = (slot + 1) & (keys.count - 1) }
        return slot
    }

    /// The merge of two neighbours, or `none`.
    @inline(__always)
    subscript(_ left: Int32, _ right: Int32) -> Merge {
        merges[slot(of: Self.pack(left, right))]
    }

    /// Adds a merge; of two with the same pair the later one counts, as in the reference library.
    mutating func insert(_ left: Int32, _ right: Int32, rank: Int, joined: Int32) {
        let slot = slot(of: Self.pack(left, right))
        keys[slot] = Self.pack(left, right)
        merges[slot] = Self.pack(Int32(rank), joined)
    }
}

/// The initial symbols of a word's bytes or characters, before pairs are merged.
struct SymbolTable: Sendable {
    private let isByteLevel: Bool
    /// The token of each byte, -1 if it has none; in a tokenizer over characters, the byte fallback for a character without a token.
    private let ofByte: [Int32]
    /// Whether some bytes have no token, as in SmolLM 2.
    private let hasGaps: Bool
    /// The tokens that are one character.
    private let ofCharacter: [Unicode.Scalar: Int32]
    private let unknown: Int32?
    private let fusesUnknown: Bool
    private let fallsBack: Bool

    init(ids: [Spelling: Int32], spellings: [String], parts: TokenizerParts) {
        isByteLevel = parts.preTokenizer.isByteLevel
        fallsBack = parts.byteFallback
        fusesUnknown = parts.fusesUnknown
        unknown = parts.unknownToken.flatMap { ids[Spelling($0)] }
        if isByteLevel {
            ofByte = ByteAlphabet.characters.map { ids[Spelling(String($0))] ?? -1 }
            ofCharacter = [:]
        } else {
            ofByte = (0...255).map { ids[Spelling(TokenDecoder.spelling(ofByte: UInt8($0)))] ?? -1 }
            var characters: [Unicode.Scalar: Int32] = [:]
            for (id, spelling) in spellings.enumerated() {
                let scalars = spelling.unicodeScalars
                if let only = scalars.first, scalars.count == 1 { characters[only] = Int32(id) }
            }
            ofCharacter = characters
        }
        hasGaps = ofByte.contains(-1)
    }

    /// Whether a character has a token of its own.
    func contains(_ scalar: Unicode.Scalar) -> Bool { ofCharacter[scalar] != nil }

    /// The symbols of a word.
    func symbols(_ text: [UInt8], _ word: Range<Int>) -> [Int32] {
        if isByteLevel && !hasGaps { return text[word].map { ofByte[Int($0)] } }
        var symbols: [Int32] = []
        symbols.reserveCapacity(word.count)
        var isAfterUnknown = false
        if isByteLevel {
            for byte in text[word] {
                let known = ofByte[Int(byte)]
                // Without a token for the unknown, the byte is skipped: its neighbours become adjacent and may merge.
                if let symbol = known >= 0 ? known : unknown, known >= 0 || !(fusesUnknown && isAfterUnknown) { symbols.append(symbol) }
                isAfterUnknown = known < 0
            }
            return symbols
        }
        for scalar in String(decoding: text[word], as: UTF8.self).unicodeScalars {
            let known = ofCharacter[scalar]
            if let known {
                symbols.append(known)
            } else if fallsBack {
                for byte in UTF8.encode(scalar).map(Array.init) ?? [] { symbols.append(ofByte[Int(byte)]) }
            } else if let unknown, !(fusesUnknown && isAfterUnknown) {
                symbols.append(unknown)
            }
            isAfterUnknown = known == nil
        }
        return symbols
    }
}

/// A priority queue: `popLeast` takes the least element.
///
/// Elements need a total order for results to be deterministic.
struct BinaryHeap<Element: Comparable> {
    private var elements: [Element] = []

    mutating func push(_ element: Element) {
        elements.append(element)
        var child = elements.count - 1
        while child > 0 {
            let parent = (child - 1) / 2
            guard elements[child] < elements[parent] else { return }
            elements.swapAt(child, parent)
            child = parent
        }
    }

    mutating func popLeast() -> Element? {
        guard let least = elements.first, let last = elements.popLast() else { return nil }
        guard !elements.isEmpty else { return least }
        elements[0] = last
        var parent = 0
        while true {
            var smallest = parent
            for child in [2 * parent + 1, 2 * parent + 2] where child < elements.count && elements[child] < elements[smallest] {
                smallest = child
            }
            guard smallest != parent else { return least }
            elements.swapAt(parent, smallest)
            parent = smallest
        }
    }
}
