import Autodidact
import Randomness

/// At most `count` correct and complete episodes of each problem, drawn at random, no two with the same turns.
///
/// `selectCorrect` compares only last turns, which different ways to one answer often share.
func selectDistinctEpisodes(from episodes: [Episode], perProblem count: Int, seed: SeedTree) -> [Episode] {
    Dictionary(grouping: episodes.filter { $0.verdict.isCorrect && $0.isComplete }, by: \.problem.id).sorted { $0.key < $1.key }
        .flatMap { selectDistinct(from: $0.value.map(WholeEpisode.init), count: count, key: seed(named: $0.key)).map(\.episode) }
}

/// An episode whose response consists of all turns of the policy.
private struct WholeEpisode: SampledResponse {
    let episode: Episode

    var response: String { episode.policyTurns.map { $0.text ?? episode.response }.joined(separator: "\u{0}") }
    var stopReason: StopReason { episode.stopReason }
    var origin: EpisodeOrigin { episode.origin }
}
