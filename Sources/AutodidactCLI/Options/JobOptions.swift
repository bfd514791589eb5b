import ArgumentParser
import Composition
import Improvement
import TaskLibrary

/// The options that describe the job of a file.
struct JobOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Rows to test on, in place of a part of the task's file.", valueName: "file"))
    var test: String?

    @Option(help: ArgumentHelp("The SQLite file that queries run on; it is only read.", valueName: "file"))
    var database: String?

    @Option(help: ArgumentHelp("The kind of job, if it was recognised wrongly: \(Self.kinds).", valueName: "kind"), transform: Self.jobKind)
    var kind: JobKind?

    /// A task with these options.
    func adding(to task: TaskRequest) -> TaskRequest {
        var task = task
        task.test = test
        task.database = database
        task.kind = kind
        return task
    }

    /// The first of these options that is given.
    var firstGiven: String? { adding(to: TaskRequest()).firstGiven(judgeKeyFile: nil) }

    private static var kinds: String { JobKind.allCases.map(\.rawValue).joined(separator: ", ") }

    private static func jobKind(_ text: String) throws -> JobKind {
        guard let kind = JobKind(rawValue: text) else { throw ValidationError("allowed: \(kinds)") }
        return kind
    }
}

/// The option that limits the time of a job.
struct TimeOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The time for everything, such as 90s, 20m or 1h30m. (default: 20m)", valueName: "time"), transform: Self.seconds
    )
    var time: Double?

    static func seconds(_ text: String) throws -> Double {
        guard let seconds = ImprovementRequest.seconds(in: text) else {
            throw ValidationError("write a number with its unit, such as 90s, 20m or 1h30m")
        }
        return seconds
    }
}
