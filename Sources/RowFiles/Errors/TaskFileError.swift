import Autodidact

/// A file of problems that cannot be used, with the place of the fault.
public struct TaskFileError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file as it was named.
    public let file: String
    /// The number of the row, counted from 1; nil where the fault is not in one.
    public let line: Int?
    /// What `line` counts.
    public let unit: RowUnit
    /// What is wrong there.
    public let fault: TaskFileFault
    /// How many rows more have a fault.
    public let others: Int

    /// A fault at a place.
    public init(file: String, line: Int? = nil, unit: RowUnit = .line, fault: TaskFileFault, others: Int = 0) {
        self.file = file
        self.line = line
        self.unit = unit
        self.fault = fault
        self.others = others
    }

    /// One sentence for people.
    public var description: String {
        let place = line.map { unit.place($0, in: file) } ?? file
        return "\(place): \(fault)" + (remedy.map { "; " + $0 } ?? "")
            + (others > 0 ? " (and \(counted(others, "other \(unit.rawValue)")) with a fault)" : "")
    }

    /// A command that writes the file anew, or what else helps and needs its name; nil where the fault says it all.
    private var remedy: String? {
        switch fault {
        case .foreign(let kind): kind.remedy(for: file)
        case .damaged(.gzip, _): "download or write it again"
        case .damaged(.parquet, _): "download it again if it was cut off, else write it anew: \(FileCommand.plainParquet(file))"
        case .damaged(.workbook, _): "download it again, or open it and save it as .xlsx or CSV"
        case .encoding(let name): "write it anew: \(FileCommand.inUTF8(file, from: name))"
        case .notUTF8: "or leave such bytes out: \(FileCommand.withoutDamage(file))"
        case .severalLists(let names): names.first.map { "write it anew: \(FileCommand.list($0, of: file))" }
        case .noHeader(let names, let separator) where !separator.isEmpty:
            "write it anew: \(FileCommand.named(file, names, separator: separator))"
        case .unclearPlaces(let field, _, let layout):
            FileCommand.lettered(file, field: field, layout: layout).map { "if from 0, write it anew: \($0)" }
        case .unclearNumber(_, _, let meanings, let separator):
            "for \(meanings.first ?? "") write it anew: \(FileCommand.withoutPoints(file, separator: separator))"
        default: nil
        }
    }
}
