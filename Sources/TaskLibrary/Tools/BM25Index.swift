import Foundation

/// An inverted index that ranks texts by Okapi BM25, with k1 = 1.2, b = 0.75 and the inverse document frequency of Lucene.
struct BM25Index: Sendable {
    private var postings: [String: [(text: Int32, frequency: Int32)]] = [:]
    private var lengths: [Int] = []
    private let meanLength: Double

    private static let (k1, b) = (1.2, 0.75)

    init(_ texts: some Sequence<String>) {
        for text in texts {
            let terms = Self.terms(in: text)
            for (term, frequency) in Dictionary(terms.map { ($0, Int32(1)) }, uniquingKeysWith: +) {
                postings[term, default: []].append((Int32(lengths.count), frequency))
            }
            lengths.append(terms.count)
        }
        meanLength = Double(lengths.reduce(0, +)) / Double(max(1, lengths.count))
    }

    /// The indices of the best texts that share a term with the query; of equal ones the earlier comes first.
    func best(_ count: Int, for query: String) -> [Int] {
        var scores: [Int32: Double] = [:]
        // A fixed order of the sums keeps their last bits, and so the ties.
        for term in Set(Self.terms(in: query)).sorted() {
            guard let found = postings[term] else { continue }
            let (with, without) = (Double(found.count), Double(lengths.count - found.count))
            let weight: Double = log1p((without + 0.5) / (with + 0.5))
            for (text, frequency) in found {
                let saturation = Self.k1 * (1 - Self.b + Self.b * Double(lengths[Int(text)]) / meanLength)
                scores[text, default: 0] += weight * Double(frequency) * (Self.k1 + 1) / (Double(frequency) + saturation)
            }
        }
        return scores.sorted { ($0.value, $1.key) > ($1.value, $0.key) }.prefix(count).map { Int($0.key) }
    }

    /// The runs of letters and digits in lower case; an ideograph is a term of its own.
    private static func terms(in text: String) -> [String] {
        let normal = text.utf8.allSatisfy { $0 < 0x80 } ? text : text.precomposedStringWithCompatibilityMapping
        var (terms, term) = ([String](), "")
        for scalar in (normal.lowercased() + " ").unicodeScalars {
            let properties = scalar.properties, isIdeograph = !scalar.isASCII && properties.isIdeographic
            if !isIdeograph && (properties.isAlphabetic || properties.isGraphemeExtend || properties.numericType != nil) {
                term.unicodeScalars.append(scalar)
                continue
            }
            if !term.isEmpty { terms.append(term) }
            if isIdeograph { terms.append(String(scalar)) }
            term = ""
        }
        return terms
    }
}
