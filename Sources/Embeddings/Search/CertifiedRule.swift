import Autodidact
import Foundation

/// The rule of a match that is certified to be right at least so often, in place of `MatchRule` (Learn then Test).
///
/// Each probe, an entry of the group, is searched among the others, and is right if it finds its own answer. So the promise holds for
/// questions that are drawn as the entries were, and only a group with several wordings for its answers can make it.
struct CertifiedRule: Sendable {
    /// A near entry with its scaled similarity.
    typealias Neighbour = (similarity: Float, entry: EntryGroup.Entry)

    /// The least scaled similarity of the nearest entry; a question below it is unlike the entries.
    let leastSimilarity: Float
    /// The least share of the votes; nil if nothing is certified.
    let threshold: Double?

    // These were chosen on the training rows of BANKING77.
    private static let temperature: Float = 0.05
    /// The similarity at which an entry has as many votes as an answer that the memory lacks.
    private static let unknownAnswer: Float = 0.65
    /// The probes of a small and of a large group, and the pairs of entries that a certification compares between these limits.
    private static let probes = (most: 3_000, fewest: 300, pairs: 30_000_000)

    init(accuracy: Double, for entries: [EntryGroup.Entry], on scale: SimilarityScale) {
        let count = min(Self.probes.most, max(Self.probes.fewest, Self.probes.pairs / max(1, entries.count)))
        let probes = entries.sorted { ($0.key, $0.id) < ($1.key, $1.id) }.prefix(count).map { probe in
            var nearest = Shortlist<(cosine: Float, slot: Int)>(capacity: MatchRule.candidateCount) { $0.cosine > $1.cosine }
            for slot in entries.indices where entries[slot].id != probe.id {
                let cosine = probe.vector.cosine(with: entries[slot].vector)
                if cosine >= nearest.limit?.cosine ?? -.infinity { nearest.offer((cosine, slot)) }
            }
            let neighbours: [Neighbour] = nearest.elements.map { (scale.scaled($0.cosine), entries[$0.slot]) }
            let vote = Self.vote(on: probe.question, among: neighbours)
            return (similarity: neighbours.first?.similarity ?? 0, share: vote?.share, isRight: vote?.entry.answer == probe.answer)
        }
        let validation = probes.count / 4
        let similarities = probes.prefix(validation).filter(\.isRight).map(\.similarity).sorted()
        let least = similarities.dropFirst(similarities.count / 100).first ?? 1
        let samples = probes.map { LearnThenTest.Sample(confidence: $0.similarity >= least ? $0.share : nil, isRight: $0.isRight) }
        let outcome = LearnThenTest(accuracy: accuracy).outcome(
            validation: Array(samples[..<validation]), test: Array(samples[validation...]))
        leastSimilarity = least
        threshold = if case .certified(let selection) = outcome { selection.threshold } else { nil }
    }

    /// The entry that answers a question, given its neighbours with the nearest first; nil if none is sure.
    func match(for question: String, among neighbours: [Neighbour]) -> EntryGroup.Entry? {
        guard let threshold, neighbours.first?.similarity ?? 0 >= leastSimilarity, let vote = Self.vote(on: question, among: neighbours)
        else { return nil }
        return vote.share >= threshold ? vote.entry : nil
    }

    /// The share of the votes for the nearest entry's answer, with its nearest wording that has no conflict; nil if there is none.
    private static func vote(on question: String, among neighbours: [Neighbour]) -> (entry: EntryGroup.Entry, share: Double)? {
        let related = neighbours.prefix { $0.similarity >= SimilarityScale.related }
        guard let answer = related.first?.entry.answer, let asked = QuestionTerms(question) else { return nil }
        let allies = related.filter { $0.entry.answer == answer }
        // A wording with another number may be passed over, but not one that says the reverse.
        let differences = allies.lazy.compactMap { ally in
            QuestionTerms(ally.entry.question).map {
                (entry: ally.entry, conflict: QuestionDifference(question: asked, entry: $0).conflict)
            }
        }
        let fitting = differences.first { $0.conflict != .detail }.flatMap { $0.conflict == nil ? $0 : nil }
        func votes(_ voters: some Sequence<Neighbour>) -> Double {
            voters.reduce(0) { $0 + exp(Double(($1.similarity - unknownAnswer) / temperature)) }
        }
        return fitting.map { ($0.entry, votes(allies) / (votes(related) + 1)) }
    }
}
