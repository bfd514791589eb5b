/// The conversion of an encoder's cosines to the scale on which the search's limits are stated.
///
/// On that scale equal texts have 1, and two questions on one topic with different answers have 0.5 on average, as they have with
/// all-MiniLM-L6-v2. Distances are only ever stretched, so no encoder gets lower limits than that one.
package struct SimilarityScale: Sendable {
    /// The failure of an encoder on the reference sentences.
    package struct UnusableEncoder: Error, CustomStringConvertible {
        let fault: String

        package var description: String { "the encoder \(fault); choose a model that was trained for sentence similarity" }
    }

    /// The sentences whose embeddings set the scale.
    package static let referenceSentences = topics.flatMap { [$0.question, $0.paraphrase, $0.other] }

    /// The similarity of questions on one topic; from here an entry is an example, and supports its answer.
    static let related: Float = 0.5
    /// The limit for questions with the same terms.
    static let sameTerms: Float = 0.62
    /// The range of a calibrated threshold.
    static let thresholds: ClosedRange<Float> = 0.7...0.95
    /// The range of a calibrated score; its ends are the scores of the similarities 0.7 and 0.9 without a rival.
    static let scores: ClosedRange<Float> = 0.8...1.1
    /// The lowest limit for questions in two languages.
    static let translation: Float = 0.82
    /// The lowest limit for questions in which terms are replaced.
    static let synonyms: Float = 0.85
    /// The lowest limit for questions of which one has an additional light verb or question word.
    static let lightTerms: Float = 0.92
    /// The lowest limit for questions that differ in exactly one term.
    static let replacedTerm: Float = 0.96
    /// The lead that an entry needs over one with another answer.
    static let margin: Float = 0.025

    /// The number of components of the encoder's vectors.
    package let dimension: Int
    private let stretch: Float

    /// Creates the scale from the embeddings of `referenceSentences`, in their order.
    package init(referenceVectors vectors: [[Float]]) throws(UnusableEncoder) {
        let dimension = vectors.first?.count ?? 0
        guard vectors.count == Self.referenceSentences.count, vectors.allSatisfy({ $0.count == dimension && $0.allSatisfy(\.isFinite) }),
            (1...QuantizedVector.largestDimension).contains(dimension)
        else { throw UnusableEncoder(fault: "does not return one finite vector of a fixed dimension for each text") }
        let rounded = vectors.map(QuantizedVector.init)
        let cosines = stride(from: 0, to: rounded.count, by: 3).flatMap { first in
            rounded[first..<first + 2].map(rounded[first + 2].cosine)
        }
        let distance = 1 - cosines.reduce(0, +) / Float(cosines.count)
        guard distance >= 0.01 else { throw UnusableEncoder(fault: "gives different questions nearly the same vector") }
        self.dimension = dimension
        stretch = max(1, (1 - Self.related) / distance)
    }

    /// Converts a cosine to the common scale.
    func scaled(_ cosine: Float) -> Float { 1 - (1 - cosine) * stretch }

    /// Converts a similarity on the common scale to the encoder's cosine.
    func cosine(of scaled: Float) -> Float { 1 - (1 - scaled) / stretch }

    private static let topics: [(question: String, paraphrase: String, other: String)] = [
        ("How do I renew my library card?", "What do I have to do to extend my library card?", "How do I borrow a book from the library?"),
        ("When does the next ferry leave?", "What time is the next boat departing?", "How long does the ferry crossing take?"),
        ("My printer does not work.", "The printer is broken.", "Which paper fits my printer?"),
        ("How much does the course cost?", "What is the fee for the class?", "Who teaches the course?"),
        ("Can I pay in instalments?", "Is it possible to split the payment over several months?", "Can I pay with a voucher?"),
        ("Where can I download the invoice?", "How do I get a copy of my bill?", "Why is the invoice so high?"),
        ("Who is my doctor?", "What is the name of my physician?", "How do I make an appointment with a doctor?"),
        ("How do I make the text larger?", "How can I increase the font size?", "How do I translate the text?"),
    ]
}
