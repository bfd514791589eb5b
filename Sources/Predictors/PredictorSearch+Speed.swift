import Autodidact
import Randomness
package import TaskLibrary

/// The rule by which a quicker model may answer in place of the best.
package enum SpeedRule {
    /// The most that may be given up, in a measure whose best is 1.
    private static let margin = 0.03

    /// Whether a lag on so many held-out rows is within two standard errors of the paired difference, and is shown to be small.
    ///
    /// Few rows make any lag look like noise, so it must also stay within the margin if one standard error and one row are added.
    package static func accepts(lag: Double, standardError: Double, rows: Int) -> Bool {
        lag <= 2 * standardError + 1e-9 && lag + standardError + 1 / Double(rows) <= margin + 1e-9
    }
}

extension PredictorSearch {
    /// A predictor with its result on the held-out rows, and the counted work of its answers.
    package struct Rated: Sendable {
        package let predictor: Predictor
        /// The job's primary measure, or the accuracy.
        package let value: Double
        /// The mean number of multiplications by weights in an answer.
        package let multiplications: Int
    }

    /// Some models whose blend could answer.
    private struct Option {
        let entries: [Leaderboard.Entry]
        let round: Int?
        let multiplications: Int
    }

    /// Whether a network on words can learn a kind of job from the best predictor.
    package static func hasStudent(for kind: Target.Kind) -> Bool { Distillation.kinds.contains(kind) }

    /// Chooses the predictor with the fewest multiplications that `SpeedRule` accepts beside the best one.
    ///
    /// The candidates are the members of `best` and the models of this search, each alone and with a model on words. If the choice among
    /// them has an encoder and time is left, a student of `best` competes too; the note says why none did.
    package func quickest(beside best: Predictor, secondsLeft: () -> Double) throws -> (chosen: Rated, best: Rated, note: String?) {
        let round = best.card.round
        let own = try entries(of: best)
        let all = own + board.entries.filter { entry in !own.contains { $0.card.folder == entry.card.folder } }
        var counts: [String: Int] = [:]
        func option(_ entries: [Leaderboard.Entry], round: Int?) -> Option {
            for entry in entries where counts[entry.card.folder] == nil {
                counts[entry.card.folder] = board.examples.reduce(0) { $0 + entry.member.multiplications(for: $1) } / board.examples.count
            }
            return Option(entries: entries, round: round, multiplications: entries.reduce(0) { $0 + counts[$1.card.folder, default: 0] })
        }
        var options: [Option] = []
        for (place, entry) in all.enumerated() {
            let (peers, round) = place < own.count ? (own, round) : (board.entries, nil)
            options.append(option([entry], round: round))
            if entry.base != nil, let words = peers.first(where: { $0.base == nil }) {
                options.append(option([words, entry], round: round))
            }
        }
        let reference = try board.candidate(of: own, round: round)
        let rated = Rated(predictor: best, value: reference.value, multiplications: option(own, round: round).multiplications)
        var chosen = rated
        func offer(_ option: Option, as candidate: Leaderboard.Candidate) {
            let isQuicker = (option.multiplications, -candidate.value) < (chosen.multiplications, -chosen.value)
            guard option.multiplications < rated.multiplications, isQuicker, board.accepts(candidate, beside: reference) else { return }
            chosen = Rated(predictor: candidate.predictor, value: candidate.value, multiplications: option.multiplications)
        }
        for option in options { offer(option, as: try board.candidate(of: option.entries, round: option.round)) }

        guard chosen.predictor.hasEncoder else { return (chosen, rated, nil) }
        guard Self.hasStudent(for: space.kind) else {
            return (chosen, rated, "--prefer speed distils no model for entities or passages, and chooses among those that were tried")
        }
        guard secondsLeft() > 0 else { return (chosen, rated, "the time is too short to distil a quicker model; give it more --time") }
        let began = elapsed()
        let rows = best.isSelfTrained ? examples + pool : examples
        let (network, steps) = try Distillation(teacher: best, rows: rows, key: key("distillation")).student(secondsLeft: secondsLeft)
        let member = Member.network(network)
        let logits = try member.logits(of: board.examples, in: space, cores: cores).rows
        let student = Leaderboard.Entry(member, kind: "distilled network on words", logits: logits)
        let candidate = try board.candidate(of: [student], round: round)
        let trial = Trial(name: student.kind, value: candidate.value, n: board.examples.count, seconds: elapsed() - began, steps: steps)
        try found(trial, nil)
        offer(option([student], round: round), as: candidate)
        return (chosen, rated, nil)
    }

    /// The members of a predictor, which a search before a stop may have trained.
    private func entries(of predictor: Predictor) throws -> [Leaderboard.Entry] {
        try zip(predictor.card.members, predictor.members).map { card, member in
            if let known = board.entries.first(where: { $0.card.folder == card.folder }) { return known }
            let logits = try member.logits(of: board.examples, in: space, cores: cores).rows
            // An encoder's name is its kind in two words, and then the pretrained model.
            let parts = card.name.split(separator: " ", maxSplits: 2)
            guard card.input != nil, parts.count == 3 else { return Leaderboard.Entry(member, kind: card.name, logits: logits) }
            return Leaderboard.Entry(member, kind: "\(parts[0]) \(parts[1])", base: String(parts[2]), logits: logits)
        }
    }
}
