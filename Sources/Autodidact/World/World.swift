public import struct Foundation.Data
public import struct Foundation.URL

/// A run's access to the outside world, which tests replace with a simulator.
public struct World: Sendable {
    /// The source of time.
    public var clock: any WorldClock
    /// Reads and writes files.
    public var disk: any Disk

    /// A world of these parts.
    public init(clock: any WorldClock, disk: any Disk) {
        self.clock = clock
        self.disk = disk
    }
}

/// The two clocks of a run.
public protocol WorldClock: Sendable {
    /// Time since an arbitrary start; never goes back. For durations.
    func monotonic() -> Duration

    /// Seconds since 1970-01-01 UTC. For labels shown to people, never for decisions.
    func secondsSince1970() -> Double
}

/// The file operations that the run store needs.
///
/// Each throws a `DiskError` that names file and action.
public protocol Disk: Sendable {
    /// The whole file.
    func read(_ url: URL) throws(DiskError) -> Data

    /// Creates or replaces the file so that after a crash it holds either the old bytes or the new: temporary name, fsync, rename.
    func writeAtomically(_ data: Data, to url: URL) throws(DiskError)

    /// Whether a file or directory exists.
    func exists(_ url: URL) -> Bool

    /// Makes a directory with its parents; one that is there already is left alone.
    func createDirectory(_ url: URL) throws(DiskError)

    /// The names in a directory, sorted.
    func contents(of url: URL) throws(DiskError) -> [String]

    /// Removes a file or a directory with all in it.
    func remove(_ url: URL) throws(DiskError)
}

/// A file operation that failed.
public struct DiskError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The failed action, such as `write` or `rename`.
    public let action: String
    /// The path of the file.
    public let path: String
    /// The system's error message.
    public let reason: String

    /// A failed operation.
    public init(action: String, path: String, reason: String) {
        self.action = action
        self.path = path
        self.reason = reason
    }

    /// The error message.
    public var description: String { "cannot \(action) \(path): \(reason)" }
}

/// Function-level tests of a program, as HumanEval (arXiv:2107.03374) and MBPP (arXiv:2108.07732) state them.
///
/// The tests are the task author's: they never enter the process of the program that they judge.
public struct ProgramTests: Sendable, Hashable, Codable {
    /// The function that the tests call.
    public let entryPoint: String
    /// Source that precedes the response in the program, such as imports or the beginning of a function; may be empty.
    public let prelude: String
    /// Source that the tests need and the program does not see, such as imports or helpers; may be empty.
    public let setup: String
    /// The tests themselves: statements that call the entry point by its name or as `candidate`, or a function `check(candidate)`.
    public let tests: String

    /// Tests of the function `entryPoint`.
    public init(entryPoint: String, prelude: String = "", setup: String = "", tests: String) {
        self.entryPoint = entryPoint
        self.prelude = prelude
        self.setup = setup
        self.tests = tests
    }
}

/// The isolation of a model-written program from its host, as named in run records.
public enum Confinement: String, Sendable, Hashable, Codable {
    /// Namespaces, a system-call filter and limits around every program.
    case sandbox
    /// Resource limits only: the program has all of its user's file and network access.
    case none
}

/// A runner of model-written programs in child processes.
public protocol ProgramRunner: Sendable {
    /// The isolation of each program.
    var confinement: Confinement { get }

    /// Whether a program passes its tests.
    ///
    /// Never throws. A program that crashes, hangs, floods its output or fakes a result is wrong; if the runner or the tests fail, the
    /// verdict is unscorable.
    func verdict(on program: String, under tests: ProgramTests) async -> Verdict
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
