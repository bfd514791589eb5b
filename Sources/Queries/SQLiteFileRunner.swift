public import Autodidact

/// A runner of queries on a user's SQLite file, which is opened read-only, under the same authoriser and limits as `SQLiteRunner`.
public actor SQLiteFileRunner: QueryRunner {
    /// SQLite's version.
    public nonisolated let version: String
    /// Each table and view with its columns, such as `city(name, population)`.
    public nonisolated let tables: [String]
    private let path: String

    /// Opens the database at a path and reads its schema.
    ///
    /// - Throws: `DatabaseFileError` if the file is not an SQLite database or has no table; `QueryRunnerError`.
    public init(path: String) throws {
        (self.path, version) = (path, try SQLiteRunner().version)
        let columns: [[QueryValue]]
        do { columns = try SQLiteConnection.columns(ofFile: path) } catch { throw DatabaseFileError(path: path, reason: error.reason) }
        var tables: [(name: String, columns: [String])] = []
        for row in columns {
            guard case .text(let table) = row[0], case .text(let column) = row[1] else { continue }
            if tables.last?.name != table { tables.append((table, [])) }
            tables[tables.count - 1].columns.append(column)
        }
        guard !tables.isEmpty else { throw DatabaseFileError(path: path, reason: "it has no table") }
        self.tables = tables.map { "\($0.name)(\($0.columns.joined(separator: ", ")))" }
    }

    /// The result of a query on the file; `setup` must be empty.
    public func outcome(of query: String, on setup: String, mostRows: Int) -> QueryOutcome {
        guard setup.isEmpty else { return .unusable("a database file takes no script") }
        if query.utf8.contains(0) { return .refused("it has a zero byte") }
        let connection: SQLiteConnection
        do { connection = try SQLiteConnection(readingFile: path, limits: .query) } catch { return .unusable(error.reason) }
        do { return .result(try connection.result(of: query, mostRows: mostRows)) } catch { return .refused(error.reason) }
    }
}

/// An error for a file that cannot be used as a database.
public struct DatabaseFileError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file as it was named.
    public let path: String
    /// SQLite's message, or ours.
    public let reason: String

    /// A one-sentence message.
    public var description: String { "the database '\(path)' cannot be used (\(reason)); name a SQLite file with tables" }
}
