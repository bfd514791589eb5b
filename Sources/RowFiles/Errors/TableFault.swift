/// Why a file that begins as one of a known form cannot be read: a clause for a message, without place or remedy.
struct TableFault: Error, Hashable, Sendable {
    let reason: String
    /// Whether the file is past a limit, and not damaged.
    var isTooLarge = false
    /// Whether one row is past the limit that was given for a row.
    var isRowTooLong = false
    /// The number of rows that a Parquet file states, if that is past the limit.
    var statedRows: Int?
}
