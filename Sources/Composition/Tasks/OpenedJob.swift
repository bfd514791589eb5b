// Job files, which `improve` writes, as tasks of a run.

package import Autodidact
import Foundation
package import Queries
import RunStore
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
        if let name = job.header.verifier {
            self.init(job, verifier: try programs.verifier(try VerifierName(word: name), rubric: job.header.rubric))
            return
        }
        let database = try job.header.database.map { try OpenedDatabase(path: $0.path) }
        if let database, database.file != job.header.database {
            throw BadInput(
                "the database '\(database.file.path)' has changed since the job was prepared; restore it, or start "
                    + "'autodidact improve' anew"
            )
        }
        self.init(
            job,
            verifier: job.header.isUnverified == true ? NoRowVerifier() : try programs.verifier(of: job.header.kind, database: database))
    }
}

extension OpenedTask {
    /// A job in its harness, if it has one, before it has a file.
    package init(_ task: JobTask, programs: ProgramHost) throws {
        let goals = Dictionary(task.problems.compactMap { problem in task.row(of: problem)?.goal.map { (problem.id, $0) } }) { first, _ in
            first
        }
        self.init(
            family: try task.job.header.harness.map { try GoalTask(task, goals: goals, harness: $0, programs: programs) } ?? task, file: nil
        )
    }

    /// The same job, whose file at `path` has these bytes.
    package func saved(as header: Job.Header, path: String, bytes: [UInt8]) -> OpenedTask {
        var file = TaskFile(
            path: URL(fileURLWithPath: path).standardizedFileURL.path, contentHash: ContentHash.hexadecimal(of: bytes),
            verifier: header.verifierName, rubric: header.rubric)
        file.harness = header.harness
        var task = OpenedTask(family: family, file: file)
        task.overlongRule = overlongRule
        return task
    }

    /// Reads the job file of an improvement in the user's store, which is trusted to name the programs of a harness.
    package init(storedJob path: String, programs: ProgramHost) throws {
        let bytes = try Self.bytes(of: path)
        guard Job.isFile(bytes) else { throw BadInput("\(path) is damaged; start 'autodidact improve' anew") }
        try self.init(try JobTask(try Job(file: bytes, named: path), programs: programs), bytes: bytes, path: path, programs: programs)
    }

    /// Reads a job file from anywhere; its harness and its own verifier must be given, because a task file must not choose commands.
    init(jobFile bytes: [UInt8], path: String, harness: Harness?, verifier: (any RowVerifier)?, programs: ProgramHost) throws {
        var job = try Job(file: bytes, named: path)
        guard job.header.harness?.option == harness?.option else {
            let remedy =
                job.header.harness.map { "with \($0.option); give that option again" } ?? "without a harness; leave that option out"
            throw BadInput("\(path) is a job file that was made \(remedy)")
        }
        job.header.harness = harness
        guard let own = job.header.verifier else {
            try self.init(try JobTask(job, programs: programs), bytes: bytes, path: path, programs: programs)
            return
        }
        guard let verifier, verifier.name == own else {
            throw BadInput("\(path) is a job file that was made with --verifier \(own.shown); give that option again")
        }
        job.header.rubric = (verifier as? JudgeRowVerifier)?.rubric
        try self.init(JobTask(job, verifier: verifier), bytes: bytes, path: path, programs: programs)
    }

    private init(_ task: JobTask, bytes: [UInt8], path: String, programs: ProgramHost) throws {
        if task.job.header.hasImages { StoredImages(in: URL(fileURLWithPath: path).deletingLastPathComponent()).register() }
        self = try OpenedTask(task, programs: programs).saved(as: task.job.header, path: path, bytes: bytes)
    }
}
