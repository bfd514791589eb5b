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

    /// Reads the marks of rows with an answer.
    init(of rows: [JobReader.SourceRow], readsColumn: Bool, hasTestFile: Bool) {
        var values: [Int: String] = [:]
        for (source, fields) in rows {
            passages[source.number] = fields.passage.map { ContentHash.hexadecimal(of: $0) }
            if fields.members.isWrittenByModel {
                written.insert(source.number)
            } else if readsColumn, let name = fields.members.keys.filter({ $0.lowercased() == Self.column }).min() {
                values[source.number] = fields[name].map { JobColumns.key($0.anything) }
            }
        }
        if !written.isEmpty { notes.append("\(counted(written.count, "row")) that a model wrote will be trained on, and never test") }
        if let unknown = values.values.filter({ Self.splits[$0] == nil }).min() {
            notes.append("the column 'split' is not used, since it has '\(unknown.shown)'; write train, validation or test")
            return
        }
        let measured: [Int: Split] = values.compactMapValues { Self.splits[$0] }.filter { $0.value != .train }
        if measured.isEmpty { return }
        guard rows.count - measured.count >= JobSplits.fewestRows - JobSplits.fewestMeasured else {
            notes.append("the column 'split' is not used, since it leaves too few rows for training")
            return
        }
        stated = hasTestFile ? measured.mapValues { _ in Split.heldOut } : measured
        isFromColumn = true
        let tested = stated.values.count { $0 == .sealed }
        var note = "the column 'split' holds out \(counted(stated.count - tested, "row"))"
        note += hasTestFile ? ", and the test file is the test" : ", and gives \(tested) to the test"
        if stated.count - tested < JobSplits.fewestMeasured || !hasTestFile && tested < JobSplits.fewestMeasured {
            note += "; a split with fewer than \(JobSplits.fewestMeasured) gets training rows too"
        }
        notes.append(note)
    }
}
