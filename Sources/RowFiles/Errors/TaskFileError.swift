import Autodidact

/// An error in a task file, with its place.
public struct TaskFileError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file as it was named.
    public let file: String
    /// The number of the row, counted from 1; nil if the fault is not in one row.
    public let line: Int?
    /// The unit of `line`.
    public let unit: RowUnit
    /// The fault at that place.
    public let fault: TaskFileFault
    /// The number of further rows with a fault.
    public let others: Int

    /// A fault at a place.
    public init(file: String, line: Int? = nil, unit: RowUnit = .line, fault: TaskFileFault, others: Int = 0) {
        self.file = file
        self.line = line
        self.unit = unit
        self.fault = fault
        self.others = others
    }

    /// The message, in one sentence.
    public var description: String {
        let place = line.map { unit.place($0, in: file) } ?? file
        return "\(place): \(fault)" + (remedy.map { "; " + $0 } ?? "")
            + (others > 0 ? " (and \(counted(others, "other \(unit.rawValue)")) with a fault)" : "")
    }

    /// A remedy that needs the file's name, such as a conversion command; nil if the fault's description includes the remedy.
    private var remedy: String? {
        switch fault {
        case .foreign(let kind): kind.remedy(for: file)
        case .damaged(.gzip, _): "download or compress it again"
        case .damaged(.parquet, _): "download it again if it was cut off, or else rewrite it: \(FileCommand.plainParquet(file))"
        case .damaged(.workbook, _): "download it again, or open it and save it as .xlsx or CSV"
        case .encoding(let name): "convert it to UTF-8: \(FileCommand.inUTF8(file, from: name))"
        case .notUTF8: "or remove the invalid bytes: \(FileCommand.withoutDamage(file))"
        case .severalLists(let names): names.first.map { "extract one of them: \(FileCommand.list($0, of: file))" }
        case .noHeader(let names, let separator) where !separator.isEmpty:
            "add a header: \(FileCommand.named(file, names, separator: separator))"
        case .unclearPlaces(let field, _, let layout):
            FileCommand.lettered(file, field: field, layout: layout).map { "if they count from 0, convert the file: \($0)" }
        case .unclearNumber(_, _, let meanings, let separator):
            "for \(meanings.first ?? "") convert the file: \(FileCommand.withoutPoints(file, separator: separator))"
        default: nil
        }
    }
}
