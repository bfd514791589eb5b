import Autodidact

/// The parsed rows of a task file, each prompt once, with the faults of the other rows.
struct TaskRows: Sendable {
    /// The rows that can be used, in the order of the file.
    private(set) var rows: [(line: Int, row: TaskRow)] = []
    /// The places of these among all rows of the file, from 1 up.
    private(set) var places: [Int] = []
    /// Rows with a fault, in the order of the file.
    private(set) var faults: [(line: Int, fault: TaskFileFault)] = []
    /// Rows that repeat an earlier one.
    private(set) var repetitions: [(line: Int, earlier: Int)] = []
    /// Unusable rows, if they are so few that the file is good without them: published files have some.
    private(set) var omissions: [(line: Int, fault: TaskFileFault)] = []
    /// How they are judged.
    let verifier: any RowVerifier
    /// An answer that is read as a zero-based index although it might count from 1.
    let doubtfulPlace: String?

    /// Of how many rows one may be left out.
    private static let rowsOfOmission = 50

    /// Reads the rows of a file.
    ///
    /// - Parameters:
    ///   - verifier: The verifier; nil to infer it from the rows.
    ///   - runner: The runner of programs, in case the rows ask for programs.
    /// - Throws: A fault of the file as a whole. The faults of single rows are in `faults`.
    init(
        _ file: RowFile, fields: RowFields, verifier: (any RowVerifier)?, runner: (() -> any ProgramRunner)? = nil
    ) throws(TaskFileFault) {
        // Hashes find an exceeded limit in far less memory than problems do.
        if file.rows.count > RowLimits.mostRows || file.rows.reduce(0, { $0 + $1.json.count }) > RowLimits.mostBytesOfRows {
            var tally = RowTally(fields: fields, limits: .standard)
            for row in file.rows {
                tally.add(row.json, needsPrompt: true)
                if let fault = tally.fault { throw fault }
            }
        }
        let reading = try RowReading(of: file, fields: fields, verifier: verifier, runner: runner)
        (self.verifier, doubtfulPlace) = (reading.verifier, reading.census.doubtfulNumber)
        (faults, repetitions) = (file.faults, file.repetitions)
        var (known, size) = ([String: Int](), 0)
        // In blocks, so that repeated rows do not fill the memory.
        for start in stride(from: 0, to: file.rows.count, by: 8_192) {
            let block = file.rows[start...].prefix(8_192)
            for (found, read) in zip(block, block.concurrentMap(reading.row)) {
                do { try add(try read.get(), at: found, unit: file.unit, known: &known) } catch {
                    faults.append(error.placed(in: found, unit: file.unit))
                }
                if rows.count > RowLimits.mostRows { throw .tooManyRows(limit: RowLimits.mostRows) }
                if places.last == found.place { size += found.json.count }
                if size > RowLimits.mostBytesOfRows { throw .tooLarge(limit: RowLimits.mostBytesOfRows) }
            }
        }
        if !file.faults.isEmpty { faults.sort { $0.line < $1.line } }
        omitFew()
        if repetitions.count > file.repetitions.count { repetitions.sort { $0.line < $1.line } }
    }

    /// Whether a file with so many rows that can be used is good without some others.
    static func mayOmit(_ few: Int, besides usable: Int) -> Bool { few * rowsOfOmission <= usable }

    /// Leaves out unusable rows, and both of two that contradict each other, if they are few.
    private mutating func omitFew() {
        let few = faults.filter(\.fault.isOfPublishedFiles)
        guard !few.isEmpty, Self.mayOmit(few.count, besides: rows.count) else { return }
        omissions = few
        faults.removeAll(where: \.fault.isOfPublishedFiles)
        let others = Set(few.compactMap(\.fault.otherRow))
        let kept = rows.indices.filter { !others.contains(rows[$0].line) }
        (rows, places) = (kept.map { rows[$0] }, kept.map { places[$0] })
    }

    /// Takes a row whose prompt is new.
    private mutating func add(
        _ row: TaskRow, at found: RowFile.Row, unit: RowUnit, known: inout [String: Int]
    ) throws(TaskFileFault) {
        guard let index = known[row.prompt] else {
            known[row.prompt] = rows.count
            rows.append((found.number, row))
            places.append(found.place)
            return
        }
        let earlier = rows[index]
        let difference = earlier.row.answer != row.answer ? verifier.card.reference : earlier.row.level != row.level ? "level" : nil
        if let difference {
            throw unit == .line ? .contradiction(line: earlier.line, what: difference) : .contradictsRow(earlier.line, what: difference)
        }
        repetitions.append((found.number, earlier.line))
    }
}
