import Autodidact
import Foundation

/// The groups of prompts that are one text with small changes, such as another link, number, greeting or signature.
///
/// Two prompts are near copies if they have the same answer, share some rare terms, and have a high weighted Jaccard similarity, or if one
/// quotes the other whole, as a forwarded mail does. Terms are words and word pairs, weighted by their inverse document frequency, so a
/// template that all prompts share counts for nothing.
/// Only prompts that share parts of a bottom-k sketch (MinHash) are compared, so the time grows linearly with their number.
struct NearCopies {
    /// A prompt, with the text that its copies have to share; nil if it has no copies.
    typealias Item = (prompt: String, answer: String?)

    /// For each prompt, the index of the first prompt of its group.
    private(set) var groups: [Int]
    /// For each prompt, a hash of its answer and its words without identifiers; nil if those words also occur with another answer.
    private(set) var wordings: [UInt64?] = []
    /// The size of each group, at the index of its first prompt.
    private var sizes: [Int]

    /// The least similarity; one changed word in eight stays above it.
    private static let similarity = 0.65
    /// The share of a quoted prompt that must recur, and its least weight, counted in terms that occur only once.
    private static let quotedShare = 0.95, leastQuoted = 6.0
    /// One rare word, such as a name or a key, does not make two prompts the same text.
    private static let fewestRareTerms = 2
    /// The terms of a sketch, and the latest prompts with one of them that are compared.
    private static let sketchSize = 8, lookBack = 8

    init(_ items: [Item]) {
        groups = Array(items.indices)
        sizes = items.map { _ in 1 }
        let words = items.map { $0.answer == nil ? [] : PromptTerms.words(in: $0.prompt) }
        let terms = words.map { PromptTerms.ascending($0 + zip($0, $0.dropFirst()).map(TermHash.pair)) }
        let frequencies = TermFrequencies(terms)
        let answers: [UInt64?] = items.map { item in item.answer.map { TermHash.of($0.utf8) } }
        wordings = Self.wordings(of: words, answers: answers)
        var holders: [UInt64: [Int]] = [:]
        for case (let index, let answer?) in answers.enumerated() {
            var hits: [Int: Int] = [:]
            for term in frequencies.rareTerms(among: words[index]).prefix(Self.sketchSize) {
                let key = TermHash.mix(term, answer)
                for earlier in holders[key, default: []].suffix(Self.lookBack) { hits[earlier, default: 0] += 1 }
                holders[key, default: []].append(index)
            }
            for earlier in hits.filter({ $0.value >= Self.fewestRareTerms }).keys.sorted() {
                let (first, second) = (root(of: earlier), root(of: index))
                // A larger group is a pattern of the job, which new prompts follow too.
                guard first != second, sizes[first] + sizes[second] <= frequencies.mostOfRare else { continue }
                guard Self.areAlike(terms[earlier], terms[index], by: frequencies) else { continue }
                groups[max(first, second)] = min(first, second)
                sizes[min(first, second)] = sizes[first] + sizes[second]
            }
        }
        for index in groups.indices { groups[index] = groups[groups[index]] }
    }

    private static func wordings(of words: [[UInt64]], answers: [UInt64?]) -> [UInt64?] {
        let hashes: [UInt64] = words.map { TermHash.of($0) }
        var given: [UInt64: Set<UInt64?>] = [:]
        for (hash, answer) in zip(hashes, answers) { given[hash, default: []].insert(answer) }
        return words.indices.map { index in
            guard let answer = answers[index], !words[index].isEmpty, given[hashes[index]]?.count == 1 else { return nil }
            return TermHash.mix(hashes[index], answer)
        }
    }

    private func root(of index: Int) -> Int {
        var root = index
        while groups[root] != root { root = groups[root] }
        return root
    }

    /// Compares two ascending lists of terms.
    private static func areAlike(_ first: [UInt64], _ second: [UInt64], by frequencies: TermFrequencies) -> Bool {
        var (shared, onlyFirst, onlySecond) = (0.0, 0.0, 0.0)
        var (left, right) = (first[...], second[...])
        while let term = left.first.map({ min($0, right.first ?? $0) }) ?? right.first {
            let weight = frequencies.weight(of: term)
            if left.first == right.first {
                shared += weight
            } else if left.first == term {
                onlyFirst += weight
            } else {
                onlySecond += weight
            }
            if left.first == term { left.removeFirst() }
            if right.first == term { right.removeFirst() }
        }
        let isQuoted = shared >= leastQuoted * frequencies.mostWeight && shared >= quotedShare * (shared + min(onlyFirst, onlySecond))
        return shared > 0 && (isQuoted || shared >= similarity * (shared + onlyFirst + onlySecond))
    }
}

/// The number of prompts that have each term.
private struct TermFrequencies {
    /// The most prompts that share a rare term.
    let mostOfRare: Int
    /// The counts by the low bits of a term; a collision makes a term look a little more frequent.
    private var counts: [Int32]
    private let prompts: Double

    init(_ terms: [[UInt64]]) {
        let total = terms.reduce(0) { $0 + $1.count }
        let answered = terms.count { !$0.isEmpty }
        counts = Array(repeating: 0, count: 1 << min(24, Int.bitWidth - total.leadingZeroBitCount + 4))
        prompts = Double(answered)
        mostOfRare = max(8, answered / 20)
        for term in terms.joined() { counts[place(of: term)] += 1 }
    }

    /// The rare words of a prompt and its rare pairs of common words, as far as other prompts have them too, in ascending order.
    func rareTerms(among words: [UInt64]) -> [UInt64] {
        func isCommon(_ word: UInt64) -> Bool { counts[place(of: word)] > mostOfRare }
        let pairs = zip(words, words.dropFirst()).filter { isCommon($0) && isCommon($1) }.map(TermHash.pair)
        return PromptTerms.ascending((words + pairs).filter { 2...mostOfRare ~= Int(counts[place(of: $0)]) })
    }

    /// The weight of a term that only one prompt has.
    var mostWeight: Double { log(prompts) }

    func weight(of term: UInt64) -> Double { max(0, log(prompts / Double(counts[place(of: term)]))) }

    private func place(of term: UInt64) -> Int { Int(truncatingIfNeeded: term) & (counts.count - 1) }
}

/// The words and word pairs of a prompt, as hashes.
private enum PromptTerms {
    /// The words that are read at each end of a long prompt.
    private static let mostWords = 500
    /// In a prompt with more identifiers, or fewer other words, the identifiers are its content.
    private static let mostIdentifiers = 3, fewestWords = 3

    /// The words in their order, without those of a few links, addresses and long numbers.
    static func words(in prompt: String) -> [UInt64] {
        let pieces = prompt.lowercased().unicodeScalars.split { $0.isASCII ? $0.value <= 0x20 : $0.properties.isWhitespace }
        let plain = pieces.filter { !isIdentifier($0) }
        var words: [UInt64] = plain.flatMap(hashedWords)
        if words.count < fewestWords || pieces.count - plain.count > mostIdentifiers { words = pieces.flatMap(hashedWords) }
        if words.count > 2 * mostWords { words.removeSubrange(mostWords..<words.count - mostWords) }
        return words
    }

    /// The distinct terms in ascending order.
    static func ascending(_ terms: [UInt64]) -> [UInt64] {
        let sorted = terms.sorted()
        return sorted.indices.filter { $0 == 0 || sorted[$0] != sorted[$0 - 1] }.map { sorted[$0] }
    }

    private static func isIdentifier(_ piece: Substring.UnicodeScalarView) -> Bool {
        guard piece.allSatisfy(\.isASCII) else { return false }
        let isLink = zip(piece, piece.dropFirst()).contains { $0 == ":" && $1 == "/" }
        return isLink || piece.contains("@") || piece.count { "0"..."9" ~= $0 } >= 4
    }

    /// Runs of letters and digits; in scripts without spaces each character is a word.
    private static func hashedWords(in piece: Substring.UnicodeScalarView) -> [UInt64] {
        var words: [UInt64] = []
        var isInWord = false
        for scalar in piece {
            let isLetter =
                scalar.isASCII
                ? "a"..."z" ~= scalar || "0"..."9" ~= scalar : scalar.properties.isAlphabetic || scalar.properties.numericType != nil
            let isAlone = !scalar.isASCII && Wording.isUnspaced(scalar)
            if isLetter {
                if !isInWord || isAlone { words.append(TermHash.seed) }
                words[words.count - 1] = TermHash.mix(words[words.count - 1], UInt64(scalar.value))
            }
            isInWord = isLetter && !isAlone
        }
        return words
    }
}
