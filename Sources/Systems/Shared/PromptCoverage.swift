import Autodidact

/// The share of a prompt's content that a text repeats, which checks free text for omissions without a reference.
///
/// A word of the prompt counts by how often the given answers repeat it, and against the text if they rarely do. A policy that is rewarded
/// for every word learns to recite the names of fields.
package struct PromptCoverage: Sendable {
    /// For each word, the given prompts that have it, and those of them whose answer has it too.
    private var counts: [String: (asked: Int, repeated: Int)] = [:]

    /// The mean over the different words of the given prompts of how often their answers repeat them; it is the prior for each word.
    let repeatedShare: Double
    /// The mean share of a given answer's words that its prompt lacks.
    private let ownShare: Double

    /// The 90th percentile of the given answers' lengths over those of their prompts.
    private let lengthRatio: Double

    /// Whether the given answers restate their prompts in words of their own; summaries and translations repeat too few, and
    /// corrections add too few.
    package var suitsAnswers: Bool { repeatedShare >= 1 / 3 && ownShare >= 1 / 4 }

    package init(of given: [(prompt: String, response: String)]) {
        var counts: [String: (asked: Int, repeated: Int)] = [:]
        let words: [(asked: Set<String>, said: Set<String>)] = given.map { (Self.words(of: $0.prompt), Self.words(of: $0.response)) }
        for (asked, said) in words {
            for word in asked {
                counts[word, default: (0, 0)].asked += 1
                counts[word, default: (0, 0)].repeated += said.contains(word) ? 1 : 0
            }
        }
        // A sum in the order of a dictionary would differ between runs.
        let shares: [Double] = counts.values.map { Double($0.repeated) / Double($0.asked) }.sorted()
        self.counts = counts
        repeatedShare = shares.reduce(0, +) / Double(max(1, shares.count))
        ownShare = words.map { Self.ownShare(of: $0.said, beside: $0.asked) }.reduce(0, +) / Double(max(1, given.count))
        let ratios: [Double] = given.map { Double($0.response.count) / Double(max(1, $0.prompt.count)) }.sorted()
        lengthRatio = ratios.isEmpty ? 0 : ratios[9 * ratios.count / 10]
    }

    /// The coverage of a prompt by a text, 0…1; 0 for a copy of the prompt and for a long text, which would otherwise always win.
    func of(_ prompt: String, by text: String) -> Double {
        if Double(text.count) > lengthRatio * Double(prompt.count) { return 0 }
        let said = Self.words(of: text)
        let asked = Self.words(of: prompt)
        if Self.ownShare(of: said, beside: asked) < ownShare / 3 { return 0 }
        let ordered: [String] = asked.sorted()
        let whole: Double = ordered.map { max(0, weight(of: $0)) }.reduce(0, +)
        let covered: Double = ordered.filter(said.contains).map(weight).reduce(0, +)
        return whole > 0 ? max(0, covered / whole) : 0
    }

    /// Negative for a word that less than a quarter of the given answers repeat.
    private func weight(of word: String) -> Double {
        let (asked, repeated) = counts[word] ?? (0, 0)
        return (Double(repeated) + repeatedShare) / Double(asked + 1) - 0.25
    }

    private static func ownShare(of said: Set<String>, beside asked: Set<String>) -> Double {
        Double(said.subtracting(asked).count) / Double(max(1, said.count))
    }

    /// The folded words; a name of a field such as `priceRange` counts as two.
    private static func words(of text: String) -> Set<String> {
        var spaced = ""
        for character in text {
            if character.isUppercase, spaced.last?.isLowercase == true { spaced.append(" ") }
            spaced.append(character)
        }
        return Set(Wording.words(of: spaced))
    }
}
