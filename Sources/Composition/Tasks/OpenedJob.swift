// Job files, which `improve` writes, as tasks of a run.

package import Autodidact
import Foundation
package import Queries
package import TaskLibrary
import Texts

/// A user's SQLite file, opened read-only.
package struct OpenedDatabase: Sendable {
    package let runner: SQLiteFileRunner
    package let file: GivenFile

    /// - Throws: `BadInput` if there is no such file, or it is no database.
    package init(path: String) throws {
        file = GivenFile(
            path: URL(fileURLWithPath: path).standardizedFileURL.path, contentHash: try InputFile(path, kind: "database").contentHash())
        do { runner = try SQLiteFileRunner(path: file.path) } catch { throw BadInput("--database: \(error)") }
    }
}

extension ProgramHost {
    /// The verifier of a kind of job; queries run on `database` if there is one.
    package func verifier(of kind: JobKind, database: OpenedDatabase?) throws -> any RowVerifier {
        if let database { return SQLVerifier(database.runner) }
        return try verifier(try VerifierName(word: kind.verifier), rubric: nil)
    }
}

extension JobTask {
    /// The task of a job, with its verifier.
    ///
    /// - Throws: `BadInput` if the job's database is gone or has changed.
    package init(_ job: Job, programs: ProgramHost) throws {
        let database = try job.header.database.map { try OpenedDatabase(path: $0.path) }
        if let database, database.file != job.header.database {
            throw BadInput(
                "the database '\(database.file.path)' has changed since the job was prepared; restore it, or start "
                    + "'autodidact improve' anew"
            )
        }
        self.init(job, verifier: try programs.verifier(of: job.header.kind, database: database))
    }
}

extension OpenedTask {
    /// A job whose file at `path` has these bytes.
    package init(_ task: JobTask, path: String, bytes: [UInt8]) {
        let path = URL(fileURLWithPath: path).standardizedFileURL.path
        self.init(
            family: task,
            file: TaskFile(path: path, contentHash: ContentHash.hexadecimal(of: bytes), verifier: task.job.header.kind.verifier))
    }

    /// Reads a job file.
    init(jobFile bytes: [UInt8], path: String, programs: ProgramHost) throws {
        self.init(try JobTask(try Job(file: bytes, named: path), programs: programs), path: path, bytes: bytes)
    }
}
