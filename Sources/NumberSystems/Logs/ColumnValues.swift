import Autodidact

/// The different values of a column of names, numbered in the order of their first rows.
struct ColumnValues: Sendable, Codable {
    /// The name of the column.
    let column: String
    /// The values.
    let values: [String]

    /// The values among a column's labels.
    init(_ column: String, labels: [String]) {
        self.column = column
        values = labels.uniqued()
    }

    /// The number of each row's value; `values.count` for an unknown one.
    func numbers(in table: NumberTable) throws(NumberError) -> [Int] { numbers(of: try table.labels(column)) }

    /// The same for labels that were already read.
    func numbers(of labels: [String]) -> [Int] {
        let number = Dictionary(zip(values, 0...)) { first, _ in first }
        return labels.map { number[$0] ?? values.count }
    }
}
