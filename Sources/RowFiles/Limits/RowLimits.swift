/// The limits of a file of rows.
package struct RowLimits {
    /// The maximum size of a row in bytes.
    package static let mostBytesOfLine = 1 << 20
    /// The maximum number of rows with distinct prompts.
    package static let mostRows = 1_000_000
    /// The maximum size of those rows in bytes.
    package static let mostBytesOfRows = 256 << 20

    /// The most bytes of a row.
    var rowBytes = RowLimits.mostBytesOfLine
    /// The most rows of a task whose prompts differ.
    var rows = RowLimits.mostRows
    /// The most bytes of those rows.
    var bytes = RowLimits.mostBytesOfRows
    /// The most bytes that a file may unpack to.
    var content = RowFile.mostBytes
    /// Content up to this size is left to the full reader, which reports every faulty row.
    var smallContent = 32 << 20
}

extension RowLimits {
    /// The limits that apply to every file.
    package static var standard: RowLimits { RowLimits() }
}
