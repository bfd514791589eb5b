/// A runner of model-written SQL queries.
public protocol QueryRunner: Sendable {
    /// The database with its version, such as `SQLite 3.40.1`; named in run records.
    var version: String { get }

    /// Runs a read-only query on the database that a setup script creates.
    ///
    /// Never throws.
    /// - Parameter mostRows: The maximum number of rows to read.
    func outcome(of query: String, on setup: String, mostRows: Int) async -> QueryOutcome
}

/// One value of a query's result.
public enum QueryValue: Sendable, Hashable {
    /// NULL.
    case null
    /// A whole number.
    case integer(Int64)
    /// A number in floating point; never NaN.
    case real(Double)
    /// Text.
    case text(String)
    /// Bytes, or text that is not UTF-8.
    case bytes([UInt8])
}

/// The result set of a query.
public struct QueryResult: Sendable, Hashable {
    /// How many columns it has; their names do not matter.
    public let columns: Int
    /// The rows, in the order in which they came.
    public let rows: [[QueryValue]]

    /// A result.
    public init(columns: Int, rows: [[QueryValue]]) {
        self.columns = columns
        self.rows = rows
    }
}

/// The outcome of running a query.
public enum QueryOutcome: Sendable, Hashable {
    /// It returned rows.
    case result(QueryResult)
    /// The query was at fault: it is invalid, would write, or needs too much work.
    case refused(String)
    /// Its database could not be set up, so nothing is known about the query.
    case unusable(String)
}
