import Autodidact
import Foundation
import Randomness

/// A majority vote that consults a critic if it is unsure: answers that the critic rejects are dropped, unless it rejects all.
struct CheckedVote {
    /// Who votes.
    let episodes: [Episode]
    fileprivate let answers: [String?]
    private let votes: Votes

    init(_ episodes: some Sequence<Episode>, in family: any TaskFamily) {
        self.episodes = Array(episodes)
        answers = self.episodes.map { family.answer(in: $0.response, to: $0.problem.question) }
        votes = Votes(answers)
    }

    /// log(n₁ / n₂) of the two most frequent answers; infinite if all agree.
    var certainty: Double {
        votes.ballots.count < 2 ? .infinity : log(votes.ballots[0].weight / votes.ballots[1].weight)
    }

    /// Whether the certainty is below 1, so that the critic is consulted.
    var isUnsure: Bool { certainty < 1 }

    /// The share of the most frequent answer among those given, 0…1; 0 if none is.
    var agreement: Double { votes.agreement ?? 0 }

    /// The share of right responses.
    var accuracy: Double { episodes.accuracy }

    /// The share of the votes for each response's answer, 0…1; 0 for a response without an answer.
    var shares: [Double] { answers.map { $0.map(votes.share) ?? 0 } }

    /// Whether the winner is right.
    ///
    /// - Parameter accepts: Whether the critic accepts each answer; it is consulted only if the certainty is below 1.
    func isRight(accepts: [Bool]? = nil) -> Bool {
        let key = SeedTree(root: 0x766F_7465)(named: episodes.first?.problem.id ?? "")
        var winner = votes.winner(key: key)
        if let accepts, isUnsure { winner = Votes(zip(answers, accepts).map { $1 ? $0 : nil }).winner(key: key) ?? winner }
        return zip(episodes, answers).first { $1 != nil && $1 == winner }?.0.verdict.isCorrect ?? false
    }
}

/// Two answers to one problem that a critic is asked about, one right and one wrong.
struct CriticPair {
    /// The first right one.
    let right: Episode
    /// The wrong one that is given most often.
    let wrong: Episode
    /// How sure the author is.
    let certainty: Double

    /// The pair of a group of answers; nil if all are right, or all wrong.
    init?(_ vote: CheckedVote) { self.init(vote, groupedBy: vote.episodes.map(\.canonicalResponse)) }

    /// The pair whose wrong response has the most frequent wrong final answer, for models that word one answer in many ways.
    ///
    /// Nil also if no wrong response states an answer.
    static func byFinalAnswer(_ vote: CheckedVote) -> CriticPair? { CriticPair(vote, groupedBy: vote.answers) }

    private init?(_ vote: CheckedVote, groupedBy texts: [String?]) {
        let wrong = zip(vote.episodes, texts).filter { episode, _ in episode.verdict.reward != nil && !episode.verdict.isCorrect }
        guard let right = vote.episodes.first(where: \.verdict.isCorrect), let common = Votes(wrong.map(\.1)).ballots.first?.answer,
            let wrong = wrong.first(where: { $0.1 == common })?.0
        else { return nil }
        (self.right, self.wrong, certainty) = (right, wrong, vote.certainty)
    }

    /// The share of a pair's two judgements that are right, from P(yes) of its right and its wrong answer.
    static func share(right: Double, wrong: Double) -> Double { (right > 0.5 ? 0.5 : 0) + (wrong > 0.5 ? 0 : 0.5) }

    /// The share of right judgements, and by how much it is higher on the half of the pairs whose authors are surer.
    ///
    /// - Parameter said: P(yes) of the right and the wrong answer of each pair; pairs that are too long to be read are left out.
    static func accuracy(of said: [Double?], on pairs: [CriticPair]) -> (all: Double, gainByCertainty: Double) {
        let judged = pairs.indices.compactMap { pair -> (certainty: Double, share: Double)? in
            guard let right = said[2 * pair], let wrong = said[2 * pair + 1] else { return nil }
            return (pairs[pair].certainty, share(right: right, wrong: wrong))
        }.sorted { $0.certainty < $1.certainty }
        func mean(_ part: ArraySlice<(certainty: Double, share: Double)>) -> Double {
            part.isEmpty ? 0.5 : part.reduce(0) { $0 + $1.share } / Double(part.count)
        }
        return (mean(judged[...]), mean(judged.suffix(judged.count / 2)) - mean(judged.prefix(judged.count / 2)))
    }
}
