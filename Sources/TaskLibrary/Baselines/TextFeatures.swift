import Foundation

/// TF-IDF vectors of texts over word 1-2-grams and character 2-5-grams, for any script.
///
/// A term counts once in a text. Word terms and character terms are scaled to unit length separately, so that the many character terms do
/// not outweigh the words. Terms are found by a fixed hash, so equal input gives equal vectors in every process.
package struct TextFeatures: Sendable {
    /// The way in which a text is divided into terms; stored models depend on it.
    package enum Analyzer: Sendable {
        /// The terms at the start of the text, up to a limit.
        case ngrams
        /// The same with the word terms of the whole text.
        case wholeNgrams
        /// The text is a list of terms with spaces between them.
        case listed
    }

    /// A feature of a text, with its TF-IDF value there.
    package struct Term: Sendable {
        package let feature: Int
        package let value: Float
    }

    /// The features of one text: ids in order of first appearance, and the factors that scale each group to unit length.
    struct Vector: Sendable {
        let ids: [Int32]
        /// The first `wordCount` ids are word terms.
        let wordCount: Int
        let wordScale: Float
        let characterScale: Float

        /// The factor for the id at a position.
        func scale(at position: Int) -> Float { position < wordCount ? wordScale : characterScale }
    }

    /// The inverse document frequency of each feature.
    let weights: [Float]
    /// The feature of each hash bucket; -1 if it has none.
    private let features: [Int32]
    let termLimit: Int
    private let analyzer: Analyzer

    /// The number of features.
    package var count: Int { weights.count }

    /// Builds the vocabulary of the texts, and returns it with their vectors.
    ///
    /// - Parameters:
    ///   - termLimit: The most terms of each group that are taken from the start of a text. It is lowered if there are many texts.
    ///   - featureLimit: The most features; those that occur in the most texts are kept.
    static func fit(_ texts: [String], analyzer: Analyzer = .ngrams, termLimit: Int = .max, featureLimit: Int = .max) -> (
        features: TextFeatures, vectors: [Vector]
    ) {
        let termLimit = max(100, min(termLimit, 1_000, 8_000_000 / max(1, texts.count)))
        var features = [Int32](repeating: -1, count: Terms.bucketCount)
        var (buckets, frequencies) = ([Int32](), [Int32]())
        var terms = texts.map { Terms(of: $0, analyzer: analyzer, limit: termLimit) }
        for text in terms {
            for bucket in text.buckets {
                if features[Int(bucket)] < 0 {
                    features[Int(bucket)] = Int32(buckets.count)
                    buckets.append(bucket)
                    frequencies.append(0)
                }
                frequencies[Int(features[Int(bucket)])] += 1
            }
        }
        var (least, ties) = cutoff(of: frequencies, limit: featureLimit, textCount: texts.count)
        var weights: [Float] = []
        for (bucket, frequency) in zip(buckets, frequencies) {
            let isKept = frequency > least || frequency == least && ties > 0
            if frequency == least { ties -= 1 }
            features[Int(bucket)] = isKept ? Int32(weights.count) : -1
            if isKept { weights.append(Float(1 + log(Double(1 + texts.count) / Double(1 + frequency)))) }
        }
        let fitted = TextFeatures(weights: weights, features: features, termLimit: termLimit, analyzer: analyzer)
        // Terms are released one text at a time, so that they and the vectors are never both in memory.
        var vectors: [Vector] = []
        while let text = terms.popLast() { vectors.append(fitted.vector(of: text)) }
        return (fitted, vectors.reversed())
    }

    /// The vector of a text; terms outside the vocabulary are left out.
    func vector(of text: String) -> Vector { vector(of: Terms(of: text, analyzer: analyzer, limit: termLimit)) }

    /// The same vector as a list of its features.
    package func terms(of text: String) -> [Term] {
        let vector = vector(of: text)
        return vector.ids.enumerated().map { Term(feature: Int($1), value: weights[Int($1)] * vector.scale(at: $0)) }
    }

    /// Whether the limit leaves out words of a text.
    func cuts(_ text: String) -> Bool {
        analyzer == .ngrams && 2 * text.utf8.count > termLimit && Terms(of: text, analyzer: analyzer, limit: termLimit).isCut
    }

    private func vector(of terms: Terms) -> Vector {
        var (ids, wordCount, words, characters) = ([Int32](), 0, Float(0), Float(0))
        ids.reserveCapacity(terms.buckets.count)
        for bucket in terms.buckets {
            let id = features[Int(bucket)]
            guard id >= 0 else { continue }
            ids.append(id)
            let square = weights[Int(id)] * weights[Int(id)]
            if Terms.isWord(bucket) { (words, wordCount) = (words + square, wordCount + 1) } else { characters += square }
        }
        return Vector(
            ids: ids, wordCount: wordCount, wordScale: words > 0 ? 1 / words.squareRoot() : 0,
            characterScale: characters > 0 ? 1 / characters.squareRoot() : 0)
    }

    /// The lowest frequency that is kept, and the number of features of exactly that frequency that fit the limit.
    private static func cutoff(of frequencies: [Int32], limit: Int, textCount: Int) -> (least: Int32, ties: Int) {
        var counts = [Int](repeating: 0, count: textCount + 1)
        for frequency in frequencies { counts[Int(frequency)] += 1 }
        var room = limit
        for frequency in counts.indices.reversed() {
            if counts[frequency] > room { return (Int32(frequency), room) }
            room -= counts[frequency]
        }
        return (0, 0)
    }
}

extension TextFeatures {
    /// The features that occur in the most of these texts, up to a limit.
    package init(of texts: [String], analyzer: Analyzer, featureLimit: Int) {
        self = Self.fit(texts, analyzer: analyzer, featureLimit: featureLimit).features
    }

    /// The features as named arrays; terms appear only as hash buckets.
    package var arrays: [String: [Float]] {
        var buckets = [Float](repeating: 0, count: weights.count)
        for (bucket, feature) in features.enumerated() where feature >= 0 { buckets[Int(feature)] = Float(bucket) }
        return ["buckets": buckets, "idf": weights, "term_limit": [Float(termLimit)]]
    }

    /// Stored features; nil if the arrays do not fit together.
    package init?(arrays: [String: [Float]], analyzer: Analyzer) {
        guard let buckets = arrays["buckets"]?.compactMap({ Int(exactly: $0) }), let weights = arrays["idf"],
            let termLimit = arrays["term_limit"]?.first.flatMap({ Int(exactly: $0) }),
            buckets.count == weights.count, buckets.allSatisfy({ 0..<Terms.bucketCount ~= $0 }), 1...1_000 ~= termLimit
        else { return nil }
        var features = [Int32](repeating: -1, count: Terms.bucketCount)
        for (feature, bucket) in buckets.enumerated() { features[bucket] = Int32(feature) }
        self.init(weights: weights, features: features, termLimit: termLimit, analyzer: analyzer)
    }
}

/// The distinct terms of a text as hash buckets: word terms first, in even buckets, then character terms, in odd ones.
private struct Terms {
    static let bucketCount = 1 << 22

    private(set) var buckets: [Int32] = []
    /// Whether words were left out.
    private(set) var isCut = false

    private static let space: UInt32 = 0x20

    init(of text: String, analyzer: TextFeatures.Analyzer, limit: Int) {
        guard analyzer != .listed else {
            let hashes = text.utf8.split(separator: UInt8(Self.space)).map { TermHash.of($0) }
            buckets = Self.distinct(hashes.map { Self.bucket($0) & ~1 })
            return
        }
        let (scalarLimit, wordLimit) = analyzer == .wholeNgrams ? (Int.max, Int.max) : (8 * limit, limit)
        let scalars = Self.words(in: text, scalarLimit: scalarLimit)
        var (words, characters) = ([Int32](), [Int32]())
        var (start, previous) = (0, UInt64?.none)
        for end in scalars.indices.dropFirst() where scalars[end] == Self.space && words.count < wordLimit {
            let word = TermHash.of(scalars[start + 1..<end])
            words.append(Self.bucket(word) & ~1)
            if let previous { words.append(Self.bucket(TermHash.pair(previous, word)) & ~1) }
            // Character n-grams stay within a word and the spaces around it.
            for first in start..<end where characters.count < limit {
                var hash = TermHash.mix(TermHash.seed, UInt64(scalars[first]))
                for last in first + 1...min(first + 4, end) {
                    hash = TermHash.mix(hash, UInt64(scalars[last]))
                    characters.append(Self.bucket(hash) | 1)
                }
            }
            (start, previous) = (end, word)
        }
        buckets = Self.distinct(words + characters)
        isCut = start + 1 < scalars.count || text.utf8.count > scalarLimit && text.unicodeScalars.count > scalarLimit
    }

    static func isWord(_ bucket: Int32) -> Bool { bucket & 1 == 0 }

    /// The text in lower case with one space before, between and after its words.
    ///
    /// An ideograph or a sign is a word of its own.
    private static func words(in text: String, scalarLimit: Int) -> [UInt32] {
        var start = String(text.unicodeScalars.prefix(scalarLimit))
        if !start.utf8.allSatisfy({ $0 < 0x80 }) { start = start.precomposedStringWithCompatibilityMapping }
        var scalars = [space]
        for scalar in start.lowercased().unicodeScalars {
            if isPartOfWord(scalar) {
                scalars.append(scalar.value)
                continue
            }
            if scalars.last != space { scalars.append(space) }
            if scalar.value > space, !scalar.properties.isWhitespace { scalars += [scalar.value, space] }
        }
        if scalars.last != space { scalars.append(space) }
        return scalars
    }

    private static func isPartOfWord(_ scalar: Unicode.Scalar) -> Bool {
        if scalar.isASCII { return 0x61...0x7A ~= scalar.value || 0x30...0x39 ~= scalar.value }
        let properties = scalar.properties
        return !properties.isIdeographic && (properties.isAlphabetic || properties.isGraphemeExtend || properties.numericType != nil)
    }

    private static func bucket(_ hash: UInt64) -> Int32 { Int32(truncatingIfNeeded: hash >> 42) }

    /// The buckets without repetitions, in order.
    ///
    /// An open-addressing table is several times faster here than a `Set`.
    private static func distinct(_ buckets: [Int32]) -> [Int32] {
        var table = [Int32](repeating: -1, count: 2 << (Int.bitWidth - buckets.count.leadingZeroBitCount))
        var kept: [Int32] = []
        kept.reserveCapacity(buckets.count)
        for bucket in buckets {
            var slot = Int(bucket >> 1) & (table.count - 1)
            while table[slot] >= 0, table[slot] != bucket { slot = (slot + 1) & (table.count - 1) }
            if table[slot] < 0 { kept.append(bucket) }
            table[slot] = bucket
        }
        return kept
    }
}
