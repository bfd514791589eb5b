import Autodidact
import Randomness
import TaskLibrary
import Texts

// Self-training: the best models answer the rows that have no answer, and students learn those answers under noise (arXiv:1911.04252).
// docs/background/measuring-self-teaching.md compares the alternatives.
extension PredictorSearch {
    /// The most rows without an answer, and the most words in them, that are used; the graph of neighbours has a quadratic cost.
    static let largestPool = (rows: 20_000, positions: 300_000)
    /// The share of the remaining time in which the first teachers answer the pool; labels gain from a second encoder.
    ///
    /// Images take long to read, and most of their gain comes from the neighbours and the heads, which take seconds.
    private var readingShare: Double { space.readsImages == true ? 0.8 : space.kind == .label ? 0.33 : 0.25 }
    /// The same if only a part of the pool fits, which leaves a student the time to learn that part and to answer it again.
    private var partialShare: Double { space.readsImages == true ? readingShare : 0.15 }
    /// The shares of the pool that the heads learn one after another in the first round of labels; students learn the last.
    private static let curriculum = [0.5, 0.65, 0.8, 0.9]
    private static let mostRounds = 6

    /// Whether the job has enough rows without an answer, and is of a kind that has gained from them.
    var hasPool: Bool { [.label, .entities].contains(space.kind) && pool.count >= smallestPool }

    private var smallestPool: Int { Job.fewestIncomplete(besides: givenRows) }

    /// The texts or words that the model on words learns in a round, a third of those of its first training.
    private var wordPositions: Int { mostWordPositions / 3 }

    /// Runs rounds until the time ends or two in succession gain nothing, and returns whether any ran.
    mutating func selfTrain() throws -> Bool {
        guard unanswered >= Job.fewestIncomplete, !isSolved else { return false }
        guard hasPool, let before = board.best, board.entries.contains(where: { $0.base != nil }) else {
            notes.append(
                "the predictors leave out the \(unanswered) rows without an answer; they learn such rows only for labels and entities, "
                    + "with an encoder, and if there are at least \(smallestPool)")
            return false
        }
        let began = elapsed()
        let tooShort = "the time is too short for an encoder to learn from the rows without an answer; more --time may gain"
        reservedPace = before.pace
        guard var teachers = try firstTeachers() else {
            reservedPace = 0
            notes.append(tooShort)
            return false
        }
        let name = "before self-teaching on \(teachers.pool.count) rows, \(before.predictor.name)"
        try found(Trial(name: name, value: before.value, n: board.examples.count, seconds: elapsed() - began, steps: nil, round: 0), nil)
        var record = (value: before.value, loss: before.loss)
        var lastGain = 0
        for round in 1...Self.mostRounds {
            let began = elapsed()
            var steps: Int?
            if round == 1 && space.kind == .label {
                try refitHeads(of: &teachers)
            } else {
                steps = try trainStudent(of: &teachers, key: key("student", round))
                if steps == nil && round == 1 { notes.append(tooShort) }
                if steps == nil { return round > 1 }
            }
            let candidate = try board.candidate(of: teachers.entries, round: round)
            let trial = Trial(
                name: "round \(round), \(candidate.predictor.name)", value: candidate.value, n: board.examples.count,
                seconds: elapsed() - began, steps: steps, round: round)
            try found(trial, board.offer(successor: candidate) ? candidate.predictor : nil)
            if candidate.value > record.value || candidate.loss < record.loss { lastGain = round }
            record = (max(record.value, candidate.value), min(record.loss, candidate.loss))
            if isSolved || round - lastGain >= 2 { break }
        }
        return true
    }

    /// The model on words and the two best encoders that have time to answer the pool, or else the fastest with a part of it.
    private mutating func firstTeachers() throws -> Teachers? {
        let encoders = try board.entries.filter { $0.base != nil }.map { (entry: $0, loss: try board.loss(of: $0.logits)) }
        let ranked: [Leaderboard.Entry] = encoders.sorted { $0.loss < $1.loss }.map(\.entry)
        let left = max(0, secondsLeft(pace: 0))
        let others = Double(givenRows + board.examples.count)
        let length = relativeLength(of: pool)
        func affordableRows(at pace: Double, share: Double) -> Int {
            Int(min(Double(pool.count), (share * left / max(pace, 1e-9) - others) / length))
        }
        var chosen: [Leaderboard.Entry] = []
        for entry in ranked where chosen.count < 2 && !chosen.contains(where: { $0.base == entry.base }) {
            let pace: Double = chosen.reduce(entry.pace) { $0 + $1.pace }
            if affordableRows(at: pace, share: readingShare) == pool.count { chosen.append(entry) }
        }
        var rows = pool.count
        if chosen.isEmpty, let fastest = ranked.min(by: { $0.pace < $1.pace }) {
            chosen = [fastest]
            rows = affordableRows(at: fastest.pace, share: partialShare)
        }
        guard rows >= smallestPool else { return nil }
        if rows < unanswered { notes.append("the predictors use \(rows) of \(unanswered) rows without an answer") }
        var teachers = Teachers(given: examples, pool: Array(pool.prefix(rows)), heldOut: board.examples, space: space, cores: cores)
        for entry in board.entries.filter({ $0.member is WordModel }) + chosen { try teachers.add(entry) }
        return teachers
    }

    /// Lets the teachers learn ever more of each other's labels without a change to the encoders, which takes seconds.
    private func refitHeads(of teachers: inout Teachers) throws {
        let work = LongWork("learning its own labels", of: Self.curriculum.count, isCountedBelow: false)
        defer { work.end() }
        for share in Self.curriculum where share == Self.curriculum[0] || secondsLeft(pace: 0) > 0 {
            let lessons = try teachers.lessons(share: share)
            teachers.refitWords(to: lessons, positions: wordPositions)
            try teachers.refitHeads(to: lessons) { secondsLeft(pace: 0) <= 0 }
            work.advance(by: 1)
        }
    }

    /// Fine-tunes the encoder that has waited longest, or a faster one, for one pass over the lessons; it then replaces its teacher.
    ///
    /// - Returns: The optimiser steps; nil if the time is too short for most of a pass, or if the student has diverged.
    private mutating func trainStudent(of teachers: inout Teachers, key: SeedTree) throws -> Int? {
        guard secondsLeft(pace: 0) > 0 else { return nil }
        let lessons = try teachers.lessons(share: Self.curriculum[Self.curriculum.count - 1])
        let rows: [Example] = lessons.flatMap { $0.example.parts(for: space.kind) }
        let answering = Double(teachers.pool.count) * relativeLength(of: teachers.pool) + Double(givenRows)
        let learning = Double(rows.count) * relativeLength(of: rows)
        func trainingSeconds(at pace: Double) -> Double { secondsLeft(pace: pace) - answering * pace }
        func first(affording passes: Double) -> Leaderboard.Entry? {
            teachers.entries.first { entry in
                guard let encoder = (entry.member as? any EncoderMember)?.encoder else { return false }
                return trainingSeconds(at: entry.pace) > passes * (learning * encoder.trainingCost) * entry.pace
            }
        }
        guard let teacher = first(affording: 1) ?? first(affording: 0.6), let start = teacher.member as? any EncoderMember else {
            return nil
        }
        teachers.refitWords(to: lessons, positions: wordPositions)
        var settings = start.encoder.settings(for: space.kind, rows: rows.count)
        settings.mostSteps = max(100, rows.count / settings.batch)
        let tuning = FineTuning(start.encoder, head: start.head, space: space, settings: settings, cores: cores)
        let steps = try tuning.run(on: rows, noise: InputNoise(of: rows), key: key, secondsLeft: { trainingSeconds(at: teacher.pace) })
        if steps == 0 { return nil }
        let member = tuning.member
        let logits = try member.logits(of: board.examples, in: space, cores: cores).rows
        let student = Leaderboard.Entry(member, kind: Self.fineTuned, base: teacher.base, logits: logits, pace: teacher.pace)
        guard !student.hasDiverged else {
            noteDivergence(of: "student of the \(teacher.card.name)")
            return nil
        }
        try teachers.add(student)
        return steps
    }

    /// The mean length of some rows over that of the held-out rows, on which each pace was measured.
    private func relativeLength(of rows: [Example]) -> Double {
        func mean(_ rows: [Example]) -> Double {
            let sizes: [Int] = rows.map { row in
                if space.readsImages == true { return row.images.count }
                return space.kind == .entities ? row.words.count : row.texts.reduce(0) { $0 + $1.utf8.count }
            }
            return Double(1 + sizes.reduce(0, +)) / Double(max(1, rows.count))
        }
        return mean(rows) / mean(board.examples)
    }
}
