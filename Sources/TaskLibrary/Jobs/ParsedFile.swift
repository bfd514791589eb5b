import Autodidact
import Randomness
import Texts

/// The rows of a file with their fields.
struct ParsedFile {
    let file: RowFile
    private(set) var rows: [(source: RowFile.Row, fields: JobFields)] = []

    /// The rows and the bytes that are parsed for each second of a time limit; a slow core parses about eight times as many.
    private static let rowsPerSecond = 1_000.0
    private static let bytesPerSecond = 500_000.0
    /// Shorter time limits count as this one, so that small files are always read whole.
    private static let leastSeconds = 20.0

    /// - Parameter seconds: The time limit; of a file that is too large for it, a random part is parsed.
    /// - Throws: `TaskFileError` for the first row that is not well-formed.
    init(_ content: JobReader.File, fields: RowFields, seconds: Double?) throws(TaskFileError) {
        let named = [fields.prompt, fields.answer].compactMap(\.self).flatMap { $0.lowercased().split(separator: ",").map(String.init) }
        let columns = ColumnNames(whole: JobColumns.usualNames.union(named), infersNames: true)
        file = try RowFile(content.bytes, named: content.name, columns: columns)
        var faults = file.faults
        for row in Self.affordable(file.rows, within: seconds) {
            do { rows.append((row, JobFields(try row.members()))) } catch {
                faults.append(error.placed(in: row, unit: file.unit))
            }
        }
        if let first = faults.min(by: { $0.line < $1.line }) {
            throw TaskFileError(file: file.name, line: first.line, unit: file.unit, fault: first.fault, others: faults.count - 1)
        }
    }

    /// A remark on the names of a table without a header; nil for any other file.
    var note: String? {
        file.inferredNames.map { names in
            "\(file.name) has no header, so its columns are called \(JobColumns.listed(names)); if that is wrong, name them in a first line"
        }
    }

    private static func affordable(_ rows: [RowFile.Row], within seconds: Double?) -> [RowFile.Row] {
        guard let seconds else { return rows }
        let bytes = rows.reduce(0) { $0 + $1.json.count }
        let needed = max(Double(rows.count) / rowsPerSecond, Double(bytes) / bytesPerSecond)
        let share = max(seconds, leastSeconds) / needed
        if share >= 1 { return rows }
        var generator = SeedTree(root: 0)("parsed rows").generator
        return rows.filter { _ in generator.uniform() < share }
    }
}
