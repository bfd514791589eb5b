package import Autodidact
import Foundation
import RunStore
import Sandbox
import TaskLibrary
import Texts

// Task files whose episodes are played in a user's harness.

extension Harness {
    /// Refuses a harness without exactly one kind of program, and limits out of range.
    package func validate() throws(BadInput) {
        let named = Set(options.map(\.name)).intersection(["--agent", "--env", "--tools"]).sorted()
        if named.count > 1 { throw BadInput("\(named.joined(separator: " and ")) each decide how episodes are played; give one") }
        if named.isEmpty { throw BadInput("\(options.first?.name ?? "a harness") would have no effect without --agent, --env or --tools") }
        try checkRanges([("max-turns", maximumTurns, 1...1_000), ("episodes-at-once", episodesAtOnce, 1...1_024)])
        if let stepSeconds, !(stepSeconds > 0 && stepSeconds <= 86_400) {
            throw BadInput("--step-timeout must be above zero and at most a day, such as 30s")
        }
    }

    /// The same harness with the working directory in which its commands run, wherever the work is resumed.
    package var anchored: Harness {
        var harness = self
        harness.folder = folder ?? FileManager.default.currentDirectoryPath
        return harness
    }
}

extension ProgramHost {
    /// The programs of a harness, which `prepare` starts.
    ///
    /// - Throws: `HarnessError` or `BadInput` if they cannot be run.
    package func program(of harness: Harness) throws -> any HarnessProgram {
        let program: any HarnessProgram
        if harness.agent != nil {
            guard let endpoint = environment.agentEndpoint else {
                throw BadInput("an agent needs a server; set RunEnvironment.agentEndpoint to an AgentServer of the module Serving")
            }
            program = try AgentProgram(harness, endpoint: endpoint, notify: environment.notify)
        } else if harness.environment != nil {
            program = try environmentProgram(harness)
        } else {
            program = try toolProgram(harness)
        }
        willStart(program)
        return program
    }
}

extension OpenedTask {
    /// The task of a file of goals.
    ///
    /// An agent may give its own verdicts, so its rows need no verifier; one is inferred if they allow it.
    /// - Parameters:
    ///   - name: The path from which the task gets its name; nil for `path`.
    ///   - verifier: The rows' verifier; nil to infer it.
    init(
        goals bytes: [UInt8], path: String, name: String? = nil, fields: RowFields, verifier: (any RowVerifier)?, harness: Harness,
        programs: ProgramHost
    ) throws {
        let file = try GoalFile(bytes, named: path, fields: fields), rows: JSONLTask
        if harness.environment != nil || verifier is NoRowVerifier {
            if verifier.map({ !($0 is NoRowVerifier) }) == true || fields.answer != nil || fields.choices != nil {
                throw BadInput("--verifier, --answer-field and --choices-field would have no effect: the environment judges its episodes")
            }
            rows = try file.unverifiedTask(named: name)
        } else if harness.agent != nil && verifier == nil && fields.answer == nil && fields.choices == nil {
            do {
                let inferred = try file.task(verifier: nil, runner: programs.needed)
                rows = file.covers(inferred.problems.count) ? inferred : try file.unverifiedTask(because: "many rows share a prompt")
            } catch {
                rows = try file.unverifiedTask(because: "\(error)")
            }
        } else {
            rows = try file.task(named: name, verifier: verifier, runner: programs.needed)
            try rows.checkRubric()
        }
        let goals = Dictionary(rows.problems.compactMap { line, problem in file.goals[line].map { (problem.id, $0) } }) { first, _ in first
        }
        var recorded = TaskFile(of: rows, path: path, contentHash: ContentHash.hexadecimal(of: bytes), fields: fields)
        recorded.harness = harness
        var task = try GoalTask(rows, goals: goals, harness: harness, programs: programs)
        task.noteOnRows = file.note
        self.init(family: task, file: recorded)
    }

    /// Gives up the steps of a harness that still hang after so many seconds.
    package func setDeadline(inSeconds seconds: Double, of clock: any WorldClock) {
        // Programs run in real time, which the seconds of a simulated clock do not limit.
        if clock is any RealTimeClock { (family.innermost as? GoalTask)?.stopwatch.setDeadline(inSeconds: seconds) }
    }

    /// Tries the harness, so that a broken one is found before the work.
    ///
    /// - Throws: `BadInput` with the row and the fault; `CancellationError`.
    func tryHarness() async throws {
        guard let task = family.innermost as? GoalTask else { return }
        let failure = await task.firstFault()
        try Task.checkCancellation()
        guard let (problem, fault) = failure else { return }
        let place = (rowTask?.table).flatMap { rows in rows.problems.first { $0.problem.id == problem.id }.map { rows.place(of: $0.line) } }
        throw BadInput("\(place ?? task.card.slug): \(fault)")
    }
}

extension GoalTask {
    /// A task in a harness whose programs run in a host.
    init(_ base: any TaskFamily, goals: [Problem.ID: Goal], harness: Harness, programs: ProgramHost) throws {
        self.init(base, goals: goals, harness: harness, program: try programs.program(of: harness), clock: programs.environment.world.clock)
    }
}
