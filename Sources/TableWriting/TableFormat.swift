package import Foundation
import RowFiles
import Texts

/// A binary format in which a table can be written.
package enum TableFormat: Sendable, Hashable, CaseIterable {
    /// An Excel workbook (.xlsx) with one sheet.
    case workbook
    case parquet

    /// The reason why neither format can be written on this machine, with the remedy; nil if they can.
    package static var unavailability: String? { Zlib.unavailability }

    /// Writes the rows to a new file; equal rows give equal bytes with one version of zlib.
    ///
    /// - Throws: `TableError` if the rows exceed the format's limits; `CancellationError`; the errors of the disk.
    package func write(_ rows: TableRows, to url: URL) throws {
        if let objection = objection(toRows: rows.count, columns: rows.names.count) { throw TableError(objection) }
        switch self {
        case .workbook: try Data(try XLSXWriter.file(of: rows)).write(to: url)
        case .parquet:
            try Data().write(to: url)
            let handle = try FileHandle(forWritingTo: url)
            try ParquetWriter.write(rows) { try handle.write(contentsOf: $0) }
            try handle.close()
        }
    }

    /// The reason why a table with so many rows below its header, or so many columns, is too large; nil if it is not.
    package func objection(toRows rows: Int, columns: Int) -> String? {
        guard self == .workbook else { return nil }
        let most = XLSXWriter.limits
        if rows >= most.rows { return "a workbook has at most \(most.rows - 1) rows below its header, and there are \(rows)" }
        return columns > most.columns ? "a workbook has at most \(most.columns) columns, and there are \(columns)" : nil
    }

    /// The reason why a JSON value is too long for a cell; nil if it is not.
    package func objection(toCell json: String, in column: String) -> String? {
        guard self == .workbook, json.utf8.count > XLSXWriter.limits.characters else { return nil }
        return XLSXWriter.objection(toText: RowOutput.cell(json: json), in: column)
    }
}

/// The reason why a table cannot be written.
package struct TableError: Error, Hashable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

extension [UInt8] {
    /// Appends an integer in little-endian order, as ZIP and Parquet store it.
    mutating func append<Number: FixedWidthInteger>(littleEndian number: Number) {
        for shift in stride(from: 0, to: Number.bitWidth, by: 8) { append(UInt8(truncatingIfNeeded: number >> shift)) }
    }

    /// The compressed bytes, and the CRC-32 of these.
    func deflated(as format: Zlib.Format) throws(TableError) -> (bytes: [UInt8], checksum: UInt32) {
        // Both formats state sizes in 32 bits.
        guard count < 1 << 30 else { throw TableError("a part of the file would have \(count) bytes, and the limit is 1 GiB") }
        guard let result = Zlib.deflated(self, as: format) else {
            throw TableError(Zlib.unavailability ?? "there is not enough memory to compress the rows")
        }
        return result
    }
}
