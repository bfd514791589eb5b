import Autodidact
import Randomness
package import TaskLibrary

/// The rule by which a quicker model may answer in place of the best.
package enum SpeedRule {
    /// The most that may be given up, in a measure whose best is 1.
    private static let margin = 0.03

    /// Whether a model saves at least a tenth of the best one's multiplications.
    static func savesEnough(_ multiplications: Int, beside best: Int) -> Bool { multiplications < best && 10 * multiplications <= 9 * best }

    /// Whether a model has no lag on so many held-out rows, or a small one within two standard errors of the paired difference.
    ///
    /// Few rows make any lag look like noise, so it must also stay within the margin if one standard error and one row are added.
    package static func accepts(lag: Double, standardError: Double, rows: Int) -> Bool {
        lag <= 1e-9 || lag <= 2 * standardError + 1e-9 && lag + standardError + 1 / Double(rows) <= margin + 1e-9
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

    /// The share of the students' time in which the teacher answers: if only a network on words learns, and if an encoder may.
    private static let teachingShare = (network: 0.75, encoder: 0.4)

    /// Whether a search with so many encoders should keep time back for a student.
    package static func expectsStudent(for kind: Target.Kind, encoders: Int) -> Bool {
        encoders > (WordNetwork.kinds.contains(kind) ? 0 : 1)
    }

    /// Chooses the predictor with the fewest multiplications that `SpeedRule` accepts beside the best one.
    ///
    /// The candidates are the members of `best`, the models of this search, and students of `best`; each encoder also competes with a model
    /// on words. If all quicker ones are refused, `closest` is the best of them. The note says why a student is missing.
    package func quickest(beside best: Predictor, secondsLeft: () -> Double) throws
        -> (chosen: Rated, best: Rated, closest: Rated?, note: String?)
    {
        var choice = try QuickestChoice(beside: best, of: try entries(of: best), on: board)
        // Students learn from variations of texts, and a network on words would not see the images.
        let hasStudents = choice.chosen.predictor.hasEncoder && space.readsImages != true
        let note = hasStudents ? try offerStudents(to: &choice, secondsLeft: secondsLeft) : nil
        return (choice.chosen, choice.best, choice.closest, note)
    }

    /// Lets a network on words and then the quickest encoder learn the same answers of the best predictor, if they could save work.
    ///
    /// - Returns: A note if the time was too short, or if a student has diverged.
    private func offerStudents(to choice: inout QuickestChoice, secondsLeft: () -> Double) throws -> String? {
        let hasNetwork = WordNetwork.kinds.contains(space.kind)
        let mayHaveEncoder = try choice.quickerEncoder() != nil
        guard hasNetwork || mayHaveEncoder else { return nil }
        guard secondsLeft() > 0 else { return "the time is too short to distil a quicker model; give it more --time" }
        var began = elapsed()
        let teacher = choice.best.predictor
        let distillation = Distillation(
            teacher: teacher, rows: teacher.isSelfTrained ? examples + pool : examples, key: key("distillation"))
        let reserve = (1 - (mayHaveEncoder ? Self.teachingShare.encoder : Self.teachingShare.network)) * secondsLeft()
        let lessons = try distillation.lessons { secondsLeft() > reserve }
        func offer(_ student: (member: any Member, steps: Int), kind: String, base: String? = nil) throws -> String? {
            let logits = try student.member.logits(of: board.examples, in: space, cores: cores).rows
            let entry = Leaderboard.Entry(student.member, kind: kind, base: base, logits: logits)
            if entry.hasDiverged { return Self.divergence(of: entry.card.name) }
            let value = try choice.offer(student: entry)
            try found(Trial(name: entry.card.name, value: value, n: logits.count, seconds: elapsed() - began, steps: student.steps), nil)
            began = elapsed()
            return nil
        }
        var note: String?
        if hasNetwork {
            let kept = mayHaveEncoder ? secondsLeft() / 2 : 0
            note = try offer(try distillation.network(on: lessons) { secondsLeft() - kept }, kind: "distilled network on words")
        }
        guard let start = try choice.quickerEncoder() else { return note }
        let validation = Double(board.examples.count) * start.pace
        let student = try distillation.encoder(from: start, on: lessons, cores: cores) { secondsLeft() - validation }
        guard let student else { return note ?? "the time is too short to distil a quicker encoder; give it more --time" }
        return try offer(student, kind: "distilled encoder", base: start.base) ?? note
    }

    /// The members of a predictor, which a search before a stop may have trained.
    private func entries(of predictor: Predictor) throws -> [Leaderboard.Entry] {
        try zip(predictor.card.members, predictor.members).map { card, member in
            if let known = board.entries.first(where: { $0.card.folder == card.folder }) { return known }
            return Leaderboard.Entry(member, storedAs: card, logits: try member.logits(of: board.examples, in: space, cores: cores).rows)
        }
    }
}
