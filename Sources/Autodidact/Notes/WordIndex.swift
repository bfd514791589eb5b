import Foundation
import Texts

/// An inverted index that finds texts by the words that they share with a query.
struct WordIndex: Sendable {
    /// The words of each text, each once.
    private var words: [[String]] = []
    /// The indices of the texts that contain each word.
    private var places: [String: [Int]] = [:]

    /// Adds a text, whose index is the number of earlier ones.
    mutating func append(_ text: String) {
        let own = Self.words(of: text)
        for word in own { places[word, default: []].append(words.count) }
        words.append(own)
    }

    /// The indices of the texts whose weighted Jaccard similarity to the query is at least `least`, the most similar and newest first.
    ///
    /// Rare words count more: log(1 + texts / texts with the word). A text that shares no word is never found.
    func indices(like query: String, atLeast least: Double, atMost count: Int) -> [Int] {
        func weight(of word: String) -> Double { log(1 + Double(words.count) / Double(places[word]?.count ?? 1)) }
        let asked = Self.words(of: query)
        let whole = asked.reduce(0) { $0 + weight(of: $1) }
        var common: [Int: Double] = [:]
        for word in asked {
            let weight = weight(of: word)
            for place in places[word] ?? [] { common[place, default: 0] += weight }
        }
        var found: [(likeness: Double, place: Int)] = []
        // The similarity is at most the shared part of the query, so the search can end early.
        for (place, shared) in common.sorted(by: { ($0.value, $0.key) > ($1.value, $1.key) }) {
            if shared < max(least, found.count < count ? 0 : found.last?.likeness ?? .infinity) * whole { break }
            let likeness = shared / (whole + words[place].reduce(0) { $0 + weight(of: $1) } - shared)
            guard likeness >= least else { continue }
            found.insert((likeness, place), at: found.firstIndex { $0 < (likeness, place) } ?? found.count)
            if found.count > count { found.removeLast() }
        }
        return found.map(\.place)
    }

    /// The distinct words of a text, sorted so that sums over them are the same in every process.
    private static func words(of text: String) -> [String] { Set(Wording.words(of: text)).sorted() }
}
