import Autodidact
import Texts

/// The facts in a file's rows that bear on their splits, by line.
struct SplitMarks {
    /// The rows that a model wrote, which never measure.
    private(set) var written: Set<Int> = []
    /// The rows that the column `split` marks for validation or for the test.
    private(set) var stated: [Int: Split] = [:]
    /// Whether that column has stated them, and so has marked the other rows for training.
    private(set) var isFromColumn = false
    /// The digests of the passages that questions are about.
    private(set) var passages: [Int: String] = [:]
    /// The lines of a log, the oldest first, if its latest prompts are to be the test; later requests are what the model will get.
    var chronology: [Int]?
    /// Remarks for the user.
    private(set) var notes: [String] = []

    static let column = "split"

    private static let splits: [String: Split] = [
        "train": .train, "training": .train, "validation": .heldOut, "valid": .heldOut, "val": .heldOut, "dev": .heldOut, "eval": .heldOut,
        "held_out": .heldOut, "test": .sealed, "testing": .sealed,
    ]

    /// No marks.
    init() {}

    /// Gives a teacher's rows their splits, unless the file states its own, and returns whether any of them tests.
    mutating func measure(on taught: [Int: Split]) -> Bool {
        if stated.isEmpty && chronology == nil { stated = taught.filter { $0.value != .train } }
        return taught.keys.contains { stated[$0] == .sealed }
    }

    /// The value of a row's column `split`; nil if it has none.
    private static func mark(in fields: JobFields) -> String? {
        let name: String? = fields.members.keys.filter { $0.lowercased() == column }.min()
        return name.flatMap { fields[$0] }.map { JobColumns.key($0.anything) }
    }

    /// Reads the marks of rows with an answer.
    ///
    /// - Parameter questions: The rows without an answer, if a model may learn from such rows alone.
    init(of rows: [JobReader.SourceRow], questions: [JobReader.SourceRow], readsColumn: Bool, hasTestFile: Bool) {
        var values: [Int: String] = [:]
        for (source, fields) in rows {
            passages[source.number] = fields.passage.map { ContentHash.hexadecimal(of: $0) }
            if fields.members.isWrittenByModel {
                written.insert(source.number)
            } else if readsColumn {
                values[source.number] = Self.mark(in: fields)
            }
        }
        if !written.isEmpty { notes.append("\(counted(written.count, "row")) that a model wrote will be trained on, and never test") }
        if let unknown = values.values.filter({ Self.splits[$0] == nil }).min() {
            notes.append("the column 'split' is not used, since it has '\(unknown.shown)'; write train, validation or test")
            return
        }
        let measured: [Int: Split] = values.compactMapValues { Self.splits[$0] }.filter { $0.value != .train }
        if measured.isEmpty { return }
        let practised = questions.count { Self.splits[Self.mark(in: $0.fields) ?? "train"] == .train }
        let hasOnlyQuestions = measured.count == rows.count && practised >= Job.fewestIncomplete
        guard hasOnlyQuestions || rows.count - measured.count >= JobSplits.fewestRows - JobSplits.fewestMeasured else {
            notes.append("the column 'split' is not used, since it leaves too few rows for training")
            return
        }
        stated = hasTestFile ? measured.mapValues { _ in Split.heldOut } : measured
        isFromColumn = true
        if hasOnlyQuestions {
            notes.append("the column 'split' leaves no answer for training, so the model learns from its own votes on the other rows")
            if !hasTestFile && divideStatedRows() { return }
        }
        let tested = stated.values.count { $0 == .sealed }
        var note = "the column 'split' holds out \(counted(stated.count - tested, "row"))"
        note += hasTestFile ? ", and the test file is the test" : ", and gives \(tested) to the test"
        if stated.count - tested < JobSplits.fewestMeasured || !hasTestFile && tested < JobSplits.fewestMeasured {
            note += "; a split with fewer than \(JobSplits.fewestMeasured) gets training rows too"
        }
        notes.append(note)
    }

    /// Gives half of the stated rows to validation and half to the test if either has too few, and returns whether it did.
    private mutating func divideStatedRows() -> Bool {
        let tested = stated.values.count { $0 == .sealed }
        let scarce: (split: Split, count: Int) = 2 * tested < stated.count ? (.sealed, tested) : (.heldOut, stated.count - tested)
        guard scarce.count < JobSplits.fewestMeasured else { return false }
        let others: [Int] = stated.keys.filter { stated[$0] != scarce.split }
        let groups: [String: [Int]] = Dictionary(grouping: others) { passages[$0] ?? ContentHash.hexadecimal(of: "\($0)") }
        var count = scarce.count
        for (_, lines) in groups.sorted(by: { $0.key < $1.key }) where count + lines.count <= stated.count / 2 {
            for line in lines { stated[line] = scarce.split }
            count += lines.count
        }
        let heldOut = stated.values.count { $0 == .heldOut }
        notes.append(
            "the rows with an answer are divided into \(heldOut) for validation and \(stated.count - heldOut) for the test; to choose "
                + "them yourself, mark at least \(JobSplits.fewestMeasured) for each, or add --test")
        return true
    }
}
