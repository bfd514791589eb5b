import Autodidact
import Texts

// Entities, tags and scores whose meaning shows only in all rows together.
extension JobReader {
    /// Removes the white space at the ends of entities from all rows, so that the test expects what training teaches.
    mutating func trimEntities(place: (Job.Row) -> String) {
        guard let codec = job.header.codec else { return }
        var changed: [Int] = []
        for (index, row) in job.rows.enumerated() {
            guard let trimmed = codec.trimmingEntities(of: row) else { continue }
            job.rows[index] = trimmed
            changed.append(index)
        }
        guard let first = changed.first else { return }
        notes.append(
            "\(counted(changed.count, "answer")) learned and tested without the spaces or invisible characters around an entity "
                + "(\(place(job.rows[first])))")
    }

    /// Records how tags mark the extent of entities, and reports the guess if they are numbers.
    mutating func recordTagSpelling(learned: TagSpelling?) {
        guard job.header.kind == .entities || job.header.codec?.kind == .entities else { return }
        if let names = job.header.labelNames {
            job.header.tagSpelling = learned ?? TagSpelling(numbersNamed: names)
            return
        }
        let answers: [String] = job.rows.compactMap(\.response)
        let step = answers.count / 5_000 + 1
        let tags: [[String]] = stride(from: 0, to: answers.count, by: step).compactMap { EntityAnswer(answers[$0])?.tags }
        job.header.tagSpelling = learned ?? TagSpelling(tags)
        if learned == nil && TagSpelling.areNumbers(tags) { notes.append(TagSpelling.note(onNumbers: job.header.tagSpelling)) }
    }

    /// Reports the scores that lie far from all others, also if so few different ones occur that they are labels.
    mutating func noteExtremeScores(place: (Job.Row) -> String) {
        var isScale = job.header.kind == .scores
        if case .labels(let form)? = job.header.codec?.form { isScale = form.levels != nil }
        guard isScale else { return }
        let scores: [Double?] = job.rows.map { row in row.reference.flatMap { ScoreVerifier.number(in: $0) } }
        guard let range = ScoreForm.ordinaryRange(of: scores.compactMap(\.self)) else { return }
        let low: [Job.Row] = zip(job.rows, scores).filter { ($0.1 ?? range.lowerBound) < range.lowerBound }.map { $0.0 }
        let high: [Job.Row] = zip(job.rows, scores).filter { ($0.1 ?? range.upperBound) > range.upperBound }.map { $0.0 }
        let examples: [String] = (Array(low.prefix(1)) + high.prefix(1)).map { "\(($0.response ?? "").shown) (\(place($0)))" }
        if examples.isEmpty { return }
        let fate = job.header.kind == .scores ? "predictors learn the nearest other score, and the test keeps them" : "they count as labels"
        notes.append(
            "\(counted(low.count + high.count, "extreme score")) far from all others, such as \(examples.joined(separator: " and ")): "
                + "\(fate); if they mark missing values, empty those cells, and if they have another unit, convert them")
    }
}
