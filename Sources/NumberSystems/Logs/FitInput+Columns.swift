import Foundation
import Texts

extension FitInput {
    /// The features besides the used columns, for a learner that takes at most `most`.
    func features(besides used: [String], atMost most: Int) throws(NumberError) -> [String] {
        let names = try features(besides: used)
        guard names.count > most else { return names }
        throw NumberError("\(table.name) has \(names.count) features, and this system takes at most \(most); choose some with --features")
    }

    /// The values of a column to predict, which must not all be equal.
    func varyingNumbers(_ column: String) throws(NumberError) -> [Float] {
        let values = try table.numbers([column]).map { $0[0] }
        if values.contains(where: { $0 != values[0] }) { return values }
        throw NumberError("\(table.name): column '\(column.shown)' has one value in all rows; name another column, or add rows that differ")
    }

    /// The values of a column of 0 and 1, or `false` and `true`; both must occur.
    func binaryOutcomes(_ column: String) throws(NumberError) -> [Bool] { try flags(varyingNumbers(column), of: column) }

    /// The numbers of a column as flags; each must be 0 or 1.
    func flags(_ values: [Float], of column: String) throws(NumberError) -> [Bool] {
        guard let row = values.firstIndex(where: { $0 != 0 && $0 != 1 }) else { return values.map { $0 == 1 } }
        throw table.fault(row: row, column: column, "\(values[row]) is neither 0 nor 1; write 1 for yes and 0 for no")
    }

    /// Scales of columns from some rows, and all rows in their standard units.
    func standardizedColumns(_ names: [String], by rows: [Int]) throws(NumberError) -> (scales: ColumnScales, rows: [[Double]]) {
        let numbers = try table.numbers(names), scales = ColumnScales(names: names, rows: rows.map { numbers[$0] })
        return (scales, try scales.standardized(numbers, of: table).map { $0.map(Double.init) })
    }
}

extension Double {
    /// The number with four significant digits, for a note.
    var fourDigits: String { String(format: "%.4g", self) }
}
