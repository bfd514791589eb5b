/// The predictor with the fewest multiplications so far that `SpeedRule` accepts beside the best one.
struct QuickestChoice {
    let best: PredictorSearch.Rated
    private(set) var chosen: PredictorSearch.Rated
    /// The best of the quicker predictors, as long as all of them are refused.
    private(set) var closest: PredictorSearch.Rated?
    private let board: Leaderboard
    private let reference: Leaderboard.Candidate
    /// The members of the best predictor, and the search's other models.
    private let members: [Leaderboard.Entry], others: [Leaderboard.Entry]
    /// The mean multiplications of each model on the held-out rows, by its folder.
    private var counts: [String: Int]

    /// Chooses among the members of the best predictor and the models of a search.
    init(beside predictor: Predictor, of members: [Leaderboard.Entry], on board: Leaderboard) throws {
        let others = board.entries.filter { entry in !members.contains { $0.card.folder == entry.card.folder } }
        let counts = Dictionary((members + others).map { ($0.card.folder, board.multiplications(of: $0)) }) { first, _ in first }
        (self.board, self.members, self.others, self.counts) = (board, members, others, counts)
        reference = try board.candidate(of: members, round: predictor.card.round)
        let multiplications = members.reduce(0) { $0 + counts[$1.card.folder, default: 0] }
        best = PredictorSearch.Rated(predictor: predictor, value: reference.value, multiplications: multiplications)
        chosen = best
        for entry in members { try offer(entry, among: members, round: predictor.card.round) }
        for entry in others { try offer(entry, among: board.entries, round: nil) }
    }

    /// Lets a student of the best predictor compete, and returns its own value.
    mutating func offer(student: Leaderboard.Entry) throws -> Double {
        counts[student.card.folder] = board.multiplications(of: student)
        return try offer(student, among: members + others, round: best.predictor.card.round)
    }

    /// The encoder with the lowest loss among those that are about the quickest; nil unless it would save a quarter of the work.
    func quickerEncoder() throws -> Leaderboard.Entry? {
        let encoders = (members + others).filter { $0.base != nil }.map { (entry: $0, work: multiplications(of: [$0])) }
        guard let least = encoders.map(\.work).min(), 4 * least <= 3 * chosen.multiplications else { return nil }
        let quickest = try encoders.filter { 10 * $0.work <= 11 * least }.map {
            (entry: $0.entry, loss: try board.loss(of: $0.entry.logits))
        }
        return quickest.min { $0.loss < $1.loss }?.entry
    }

    /// Lets a model compete alone, and an encoder also with the model on words among its peers; returns its value alone.
    @discardableResult
    private mutating func offer(_ entry: Leaderboard.Entry, among peers: [Leaderboard.Entry], round: Int?) throws -> Double {
        let alone = try board.candidate(of: [entry], round: round)
        offer(alone, multiplications: multiplications(of: [entry]))
        if entry.base != nil, let words = peers.first(where: { $0.base == nil }) {
            offer(try board.candidate(of: [words, entry], round: round), multiplications: multiplications(of: [words, entry]))
        }
        return alone.value
    }

    private mutating func offer(_ candidate: Leaderboard.Candidate, multiplications: Int) {
        let isQuicker = (multiplications, -candidate.value) < (chosen.multiplications, -chosen.value)
        guard SpeedRule.savesEnough(multiplications, beside: best.multiplications), isQuicker else { return }
        let rated = PredictorSearch.Rated(predictor: candidate.predictor, value: candidate.value, multiplications: multiplications)
        if board.accepts(candidate, beside: reference) {
            (chosen, closest) = (rated, nil)
        } else if chosen.multiplications == best.multiplications, rated.value > closest?.value ?? -.infinity {
            closest = rated
        }
    }

    private func multiplications(of entries: [Leaderboard.Entry]) -> Int { entries.reduce(0) { $0 + counts[$1.card.folder, default: 0] } }
}
