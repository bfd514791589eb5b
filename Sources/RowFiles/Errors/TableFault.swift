/// Why a file that begins as one of a known form cannot be read: a clause for a message, without place or remedy.
struct TableFault: Error, Hashable, Sendable {
    let reason: String
    /// Whether the file is past a limit, and not damaged.
    var isTooLarge = false
    /// Whether one row is past the limit that was given for a row.
    var isRowTooLong = false
    /// The number of rows that a Parquet file states, if that is past the limit.
    var statedRows: Int?
    /// Whether a system library is missing, so that the file itself may be intact.
    var needsLibrary = false

    /// The same as a fault of a file of this kind.
    func fault(of kind: PackedKind) -> TaskFileFault { needsLibrary ? .missingLibrary(reason: reason) : .damaged(kind, reason: reason) }
}
