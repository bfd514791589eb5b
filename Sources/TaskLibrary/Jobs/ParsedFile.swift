import Autodidact
import Randomness
import Texts

/// The rows of a file with their fields; of a log, the calls of one job.
struct ParsedFile {
    typealias Row = (source: RowFile.Row, fields: JobFields)

    private(set) var file: RowFile
    private(set) var rows: [Row] = []
    /// The names of the columns in the order and the spelling of the file.
    private(set) var columns: [String] = []
    /// Nil unless the file is the log of a model's use.
    private(set) var log: CallLog?
    /// The reader that has found the columns of images.
    private(set) var images = RowImages(among: [], of: nil, choice: RowImages.Choice(RowFields()))
    /// Remarks for the user.
    private(set) var notes: [String] = []

    /// The rows and the bytes that are parsed for each second of a time limit; a slow core parses about eight times as many.
    private static let rowsPerSecond = 1_000.0
    private static let bytesPerSecond = 500_000.0
    /// Shorter time limits count as this one, so that small files are always read whole.
    private static let leastSeconds = 20.0

    /// - Parameters:
    ///   - seconds: The time limit; of a file that is too large for it, a random part is parsed.
    ///   - calls: The calls to take if the file is a log; it is read as any other file if the user has named its columns.
    ///   - imageChoice: The columns that may be read as images.
    /// - Throws: `TaskFileError` for the first row that is not well-formed; `JobError` for a log that cannot be learned.
    init(_ content: JobReader.File, fields: RowFields, seconds: Double?, calls: CallLog.Choice, imageChoice: RowImages.Choice) throws {
        let named = [fields.prompt, fields.answer].compactMap(\.self).flatMap { $0.lowercased().split(separator: ",").map(String.init) }
        let known = ColumnNames(whole: JobColumns.usualNames.union(named), infersNames: true)
        file = try RowFile(content.bytes, named: content.name, columns: known)
        // A random part of a batch would have few requests with their results.
        let isBatch = (try? file.rows.first?.members()).flatMap { LogRecord.all(in: $0).first?.batchID } != nil
        let taken = Self.affordable(file.rows, within: isBatch ? nil : seconds)
        let faults = file.faults + parse(taken)
        let isLog = named.isEmpty && CallLog.isLog(rows)
        if let first = faults.min(by: { $0.line < $1.line }) {
            // The last line of a log may be half written.
            guard isLog, TaskRows.mayOmit(faults.count, besides: rows.count) else {
                throw TaskFileError(file: file.name, line: first.line, unit: file.unit, fault: first.fault, others: faults.count - 1)
            }
            let place = file.unit.place(first.line, in: file.name)
            notes.append("\(counted(faults.count, "row")) left out that cannot be read (\(place): \(first.fault))")
        }
        try readImages(imageChoice, isLog: isLog)
        if let names = file.inferredNames {
            notes.append(
                "\(file.name) has no header, so its columns are called \(JobColumns.listed(names)); if that is wrong, name them in a "
                    + "first line")
        }
        if taken.count < file.rows.count {
            notes.append("a random \(taken.count) of the \(file.rows.count) rows of \(file.name) are read; a longer --time reads more")
        }
        guard isLog else {
            columns = file.writtenColumns
            return
        }
        let log: CallLog
        do throws(JobError) { log = try CallLog(rows, of: file, choice: calls) } catch {
            var refusal = error
            refusal.isOfLog = true
            throw refusal
        }
        self.log = log
        file = log.file
        notes += log.notes
        if let first = parse(file.rows).first {
            throw TaskFileError(file: file.name, line: first.line, unit: file.unit, fault: first.fault, others: 0)
        }
    }

    /// Reads the images of the rows; a few rows with a faulty image are left out with a note, and any number of a log's.
    private mutating func readImages(_ choice: RowImages.Choice, isLog: Bool) throws {
        images = RowImages(among: isLog ? [] : rows.map(\.fields.members), of: file.name, choice: choice)
        let (usable, faults) = try Self.reading(images, in: rows, of: file)
        rows = usable
        guard let first = faults.first else { return }
        guard isLog && !usable.isEmpty || TaskRows.mayOmit(faults.count, besides: usable.count) else {
            throw TaskFileError(file: file.name, line: first.line, unit: file.unit, fault: first.fault, others: faults.count - 1)
        }
        let place = file.unit.place(first.line, in: file.name)
        notes.append("\(counted(faults.count, "row")) left out whose image cannot be used (\(place): \(first.fault))")
    }

    /// Makes these the rows, and returns the faults of those that are not well-formed.
    private mutating func parse(_ taken: [RowFile.Row]) -> [(line: Int, fault: TaskFileFault)] {
        var faults: [(line: Int, fault: TaskFileFault)] = []
        rows = []
        for row in taken {
            do { rows.append((row, JobFields(try row.members()))) } catch {
                faults.append(error.placed(in: row, unit: file.unit))
            }
        }
        return faults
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
