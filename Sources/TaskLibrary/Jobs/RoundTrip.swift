import Autodidact
import Texts

/// A job's check of its own reading: each given answer becomes a target and then a response, which its verifier must accept.
///
/// A predictor cannot be right on a row that fails, however well it learns.
package struct RoundTrip: Sendable {
    /// The rows whose answers become no target.
    package private(set) var withoutTarget: [Job.Row] = []
    /// The rows whose answers come back as a response that is wrong.
    package private(set) var changed: [(row: Job.Row, response: String)] = []
    /// The rows with offsets that begin inside a word, with the text that these name.
    package private(set) var misplaced: [(row: Job.Row, text: String)] = []
    private let job: Job

    /// Checks all answered rows.
    ///
    /// - Throws: `CancellationError`.
    package init(of task: JobTask) async throws {
        job = task.job
        // The reader has reported unknown labels and extreme scores, and other scores only lose decimals that no model predicts.
        guard let codec = job.header.codec, job.header.kind != .labels, codec.kind != .score else { return }
        for problem in task.problems {
            try Task.checkCancellation()
            guard let row = task.row(of: problem) else { continue }
            guard let target = codec.target(of: row) else {
                withoutTarget.append(row)
                continue
            }
            if codec.hasOffsets, case .spans(let spans) = target {
                let text = IndexedText(codec.texts(in: row.prompt)[0])
                let cut = spans.first { !text.isAtWordBoundaries($0.range.lowerBound..<$0.range.lowerBound) }
                if let cut { misplaced.append((row: row, text: text.text(in: cut.range))) }
            }
            let response = codec.response(for: target, to: row.prompt)
            // The given responses are judged on their own.
            if response == row.response { continue }
            let verdict = await task.verifier.verdict(on: response, for: problem)
            if !verdict.isCorrect { changed.append((row: row, response: response)) }
        }
    }

    /// A note for each kind of failure, with its count and its first row.
    package func notes(place: (Job.Row) -> String) -> [String] {
        var notes: [String] = []
        if let first = withoutTarget.first {
            let marksText = job.header.codec?.kind == .entities || job.header.codec?.kind == .passage
            let cause = marksText ? "is not found in its text, or has parts that overlap" : "has labels in another form than the others"
            notes.append(
                "a predictor can neither learn nor give \(counted(withoutTarget.count, "answer")): '\((first.response ?? "").shown)' "
                    + "\(cause) (\(place(first))); correct such rows")
        }
        if let first = changed.first {
            notes.append(
                "a predictor cannot write \(counted(changed.count, "answer")) as given, which lowers its accuracy: for "
                    + "'\((first.row.response ?? "").shown)' it writes '\(first.response.shown)' (\(place(first.row))); if both are right, "
                    + "write such rows in that form")
        }
        if let first = misplaced.first {
            notes.append(
                "offsets begin inside a word in \(counted(misplaced.count, "row")), such as at '\(first.text.shown)' "
                    + "(\(place(first.row))); check that they count the characters of the row's text")
        }
        return notes
    }
}

extension Job {
    /// A note on entities and answers in passages that no predictor can learn; nil if there are none.
    package func noteOnMissingCodec(place: (Row) -> String) -> String? {
        AnswerCodec.objection(to: self, place: place).map { "only a language model can learn these rows: \($0)" }
    }
}
