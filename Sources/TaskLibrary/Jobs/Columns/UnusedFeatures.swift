import Autodidact
import Randomness
import Texts

/// The numbers and categories beside a job's text, with the rows on which their use can be tried.
///
/// They never reach a model unasked, since they often leak the answer.
package struct UnusedFeatures: Sendable {
    /// The columns for a message, as the file spells them.
    package let listed: String
    /// The option that adds them to the prompt.
    package let option: String
    /// Some training rows and the held-out rows as they are, and the same rows with these columns in their prompts.
    package let plain: Job
    package private(set) var widened: Job

    /// The training rows for each second of a time limit; two linear models on so many take about a fiftieth of the time.
    private static let rowsPerSecond = 50.0
    private static let rowCounts = 500.0...10_000.0

    /// Finds them among the rows that a job was made of; nil if there are none, or if no linear model could use them.
    init?(of job: Job, in table: ColumnTable, sources: [ParsedFile.Row], seconds: Double) {
        let columns = job.header.columns
        guard let kind = job.header.codec?.kind, [.label, .labelSet, .score].contains(kind), job.header.kind != .choices,
            let unread = columns.unread, job.rows.allSatisfy({ $0.conversation == nil })
        else { return nil }
        let profiles = TableProfile(table)
        let features: [String] = columns.possibleInputs(among: unread, in: profiles).filter { column in
            // A second label is an annotation, which new rows will lack.
            profiles[column].map { $0.isFeature && !$0.name.isLabel && !$0.name.isPrediction } ?? false
        }
        guard !features.isEmpty else { return nil }
        var wider = columns
        // A model that cuts a long text still reads what stands before it.
        wider.prompt = features + (columns.prompt.isEmpty ? columns.impliedPrompt ?? [] : columns.prompt)
        listed = table.listed(features)
        option = table.option("--prompt-field", naming: wider.prompt)

        let count = Int(min(max(Self.rowsPerSecond * seconds, Self.rowCounts.lowerBound), Self.rowCounts.upperBound))
        let fields = Dictionary(sources.map { ($0.source.number, $0.fields) }) { first, _ in first }
        let rows = job.answered(.train).drawn(count, key: SeedTree(root: 0)("features")) + job.answered(.heldOut)
        plain = Job(header: job.header, rows: rows)
        widened = plain
        for (index, row) in rows.enumerated() {
            guard let asked = fields[row.line].flatMap(wider.readableQuestion) else { return nil }
            widened.rows[index].prompt = asked.transcript
        }
        widened.header.columns = wider
    }
}
