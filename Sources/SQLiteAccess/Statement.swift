import CSystemSQLite
import Foundation

/// A prepared statement, which can be run many times; used on its connection's thread, and no longer than the connection.
@safe package final class Statement {
    private let statement: OpaquePointer
    private unowned let database: Database

    /// Takes over a statement of this connection.
    init(_ statement: OpaquePointer, of database: Database) {
        unsafe self.statement = statement
        self.database = database
    }

    deinit { _ = unsafe sqlite3_finalize(statement) }

    /// Runs the statement to its end.
    package func execute(arguments: StatementArguments = []) throws(DatabaseError) {
        try bind(arguments)
        defer { reset() }
        while try step() {}
    }

    /// Makes the statement ready to run with new values; none may be missing, none left over.
    func bind(_ arguments: StatementArguments) throws(DatabaseError) {
        reset()
        let expected = unsafe Int(sqlite3_bind_parameter_count(statement))
        guard arguments.values.count == expected else {
            throw DatabaseError(.misuse, "a statement with \(expected) parameters was given \(arguments.values.count) values")
        }
        for (index, value) in arguments.values.enumerated() {
            guard bind(value, at: Int32(index + 1)) == SQLITE_OK else { throw database.lastError }
        }
    }

    private func bind(_ value: DatabaseValue, at index: Int32) -> Int32 {
        switch value {
        case .null: return unsafe sqlite3_bind_null(statement, index)
        case .integer(let number): return unsafe sqlite3_bind_int64(statement, index, number)
        case .real(let number): return unsafe sqlite3_bind_double(statement, index, number)
        case .text(let text):
            let count = UInt64(text.utf8.count)
            return unsafe text.withCString {
                unsafe sqlite3_bind_text64(statement, index, $0, count, csqlite_transient(), UInt8(SQLITE_UTF8))
            }
        case .blob(let bytes):
            // Without an address it would be a null.
            if bytes.isEmpty { return unsafe sqlite3_bind_zeroblob(statement, index, 0) }
            return unsafe bytes.withUnsafeBytes {
                unsafe sqlite3_bind_blob64(statement, index, $0.baseAddress, UInt64($0.count), csqlite_transient())
            }
        }
    }

    /// Steps to the next row; returns false if there is none.
    func step() throws(DatabaseError) -> Bool {
        try database.checkTransaction()
        switch unsafe sqlite3_step(statement) {
        case SQLITE_ROW: return true
        case SQLITE_DONE: return false
        default: throw database.lastError
        }
    }

    /// Releases the unread rows, and the snapshot that they needed.
    ///
    /// - Returns: SQLite's result code; a statement that ends here may fail only here.
    @discardableResult
    func reset() -> Int32 { unsafe sqlite3_reset(statement) }

    /// Ends a statement of which not all rows were read, and throws if its changes could not be committed.
    func finish() throws(DatabaseError) {
        guard reset() == SQLITE_OK else { throw database.lastError }
    }

    /// The names of the columns; after a step, because a changed schema may change them then.
    var columnNames: [String] {
        columns.map { index in unsafe sqlite3_column_name(statement, index).map { unsafe String(cString: $0) } ?? "" }
    }

    /// The values of the row that the last step came to.
    var databaseValues: [DatabaseValue] {
        columns.map(value)
    }

    private var columns: Range<Int32> { unsafe 0..<sqlite3_column_count(statement) }

    /// The value in a column of the row that the last step came to.
    func value(_ column: Int32) -> DatabaseValue {
        switch unsafe sqlite3_column_type(statement, column) {
        case SQLITE_INTEGER: return .integer(unsafe sqlite3_column_int64(statement, column))
        case SQLITE_FLOAT: return .real(unsafe sqlite3_column_double(statement, column))
        case SQLITE_TEXT:
            // The text first: asking for it may move its bytes.
            let start = unsafe sqlite3_column_text(statement, column)
            let bytes = unsafe UnsafeBufferPointer(start: start, count: Int(sqlite3_column_bytes(statement, column)))
            return .text(unsafe String(decoding: bytes, as: UTF8.self))
        case SQLITE_BLOB:
            guard let start = unsafe sqlite3_column_blob(statement, column) else { return .blob(Data()) }
            return .blob(unsafe Data(bytes: start, count: Int(sqlite3_column_bytes(statement, column))))
        default: return .null
        }
    }
}

/// The rows of a result, read one by one.
package final class RowCursor {
    private let statement: Statement
    private var columnNames: [String]?

    fileprivate init(_ statement: Statement, _ arguments: StatementArguments) throws(DatabaseError) {
        self.statement = statement
        try statement.bind(arguments)
    }

    deinit { statement.reset() }

    /// The next row; nil after the last one.
    package func next() throws(DatabaseError) -> Row? {
        guard try statement.step() else { return nil }
        let names = columnNames ?? statement.columnNames
        columnNames = names
        return Row(columnNames: names, databaseValues: statement.databaseValues)
    }
}

extension Row {
    /// The rows that a query gives, to be read one by one.
    package static func fetchCursor(
        _ db: Database, sql: String, arguments: StatementArguments = []
    ) throws(DatabaseError) -> RowCursor {
        try RowCursor(try db.makeStatement(sql: sql), arguments)
    }

    /// All rows that a query gives.
    package static func fetchAll(_ db: Database, sql: String, arguments: StatementArguments = []) throws(DatabaseError) -> [Row] {
        try fetchAll(try db.makeStatement(sql: sql), arguments: arguments)
    }

    /// All rows that a prepared query gives.
    package static func fetchAll(_ statement: Statement, arguments: StatementArguments = []) throws(DatabaseError) -> [Row] {
        let cursor = try RowCursor(statement, arguments)
        var rows: [Row] = []
        while let row = try cursor.next() { rows.append(row) }
        return rows
    }

    /// The first row that a query gives, if any.
    package static func fetchOne(_ db: Database, sql: String, arguments: StatementArguments = []) throws(DatabaseError) -> Row? {
        try fetchOne(try db.makeStatement(sql: sql), arguments: arguments)
    }

    /// The first row that a prepared query gives, if any.
    package static func fetchOne(_ statement: Statement, arguments: StatementArguments = []) throws(DatabaseError) -> Row? {
        try RowCursor(statement, arguments).next()
    }
}

extension DatabaseValueConvertible {
    /// The first column of all rows that a query gives.
    ///
    /// - Throws: `mismatch` if one is null or of another type.
    package static func fetchAll(_ db: Database, sql: String, arguments: StatementArguments = []) throws(DatabaseError) -> [Self] {
        let statement = try db.makeStatement(sql: sql)
        try statement.bind(arguments)
        var values: [Self] = []
        while try statement.step() { values.append(try decoded(statement.value(0))) }
        return values
    }

    /// The first column of the first row that a query gives; nil if there is no row, and for a null.
    ///
    /// - Throws: `mismatch` if it is of another type.
    package static func fetchOne(_ db: Database, sql: String, arguments: StatementArguments = []) throws(DatabaseError) -> Self? {
        let statement = try db.makeStatement(sql: sql)
        try statement.bind(arguments)
        guard try statement.step() else { return nil }
        let value = statement.value(0)
        try statement.finish()
        return value.isNull ? nil : try decoded(value)
    }

    private static func decoded(_ value: DatabaseValue) throws(DatabaseError) -> Self {
        guard let decoded = fromDatabaseValue(value) else { throw DatabaseError(.mismatch, "a value is not of the type \(Self.self)") }
        return decoded
    }
}
