import Composition
import Foundation
import TableWriting

/// The format of the file that `apply` writes.
enum OutputFormat: Hashable {
    case jsonLines
    case delimited(Character)
    /// A table that is made of JSON lines once all rows are answered.
    case table(TableFormat)

    /// The advice if rows exceed the limits of a workbook.
    static let remedyOfLimits = "give --output a name that ends in .csv, .parquet or .jsonl"

    /// The format that a path's extension names.
    init(of path: String) throws(BadInput) {
        switch URL(fileURLWithPath: path).pathExtension.lowercased() {
        case "csv": self = .delimited(",")
        case "tsv": self = .delimited("\t")
        case "jsonl", "ndjson": self = .jsonLines
        case "xlsx": self = .table(.workbook)
        case "parquet": self = .table(.parquet)
        default: throw BadInput("--output: the name '\(path)' has no known extension; it must end in .jsonl, .csv, .tsv, .xlsx or .parquet")
        }
        if case .table = self, let reason = TableFormat.unavailability {
            throw BadInput("--output: '\(path)' cannot be written: \(reason)")
        }
    }

    /// Whether a value can be a list or an object.
    var hasLists: Bool { self == .jsonLines || self == .table(.parquet) }

    /// Refuses more rows or columns than the format can have.
    func checkSize(rows: Int, columns: Int) throws(BadInput) {
        guard case .table(let table) = self, let objection = table.objection(toRows: rows, columns: columns) else { return }
        throw BadInput("--output: \(objection); \(Self.remedyOfLimits)")
    }
}
