public import Autodidact
import Foundation

/// A runner that judges Python programs by tests that they cannot reach.
///
/// Three processes take part, and only data moves between them. The program under test answers calls of its entry point, in a sandbox
/// that nothing ran in before and nothing runs in after. The tests run in another sandbox, which holds the verdict. Autodidact
/// sits between them: it hands a call's arguments to the one and the result to the other, as plain data without classes, and takes a
/// verdict from the second alone. So a program can return right values or wrong ones, and nothing else that it does is looked at, such as
/// its output; only that it is still there at the end, so that no child answers for it.
///
/// A program is *wrong* if it crashes, hangs, writes too much, or if a test fails after a call. The verdict is *unscorable* if a sandbox
/// cannot start, or if the tests fail by themselves: before a call, without any call, by a name that does not exist, by passing anything
/// but plain data, or by taking longer than 20 seconds beside the program. If an interpreter dies before it has its program, another one
/// gets it; if that dies too, the verdict is unscorable.
public final class PythonRunner: ProgramRunner {
    /// The kind of confinement of each program.
    public let confinement: Confinement
    private let limits: SandboxLimits
    private let programs: InterpreterPool
    private let checkers: CheckerPool
    private let semaphore: AsyncSemaphore

    /// The path of Python in a sandbox, which has only the system's folders.
    public static let interpreter = "/usr/bin/python3"

    /// Isolated from settings and user's packages (-I, -S), and writing no caches (-B).
    private static let command = [interpreter, "-I", "-S", "-B", "-c"]

    /// A runner that keeps `waiting` interpreters started; `close()` ends them.
    ///
    /// - Parameter together: Programs that run at once. Others wait for their turn, so that a whole batch of responses neither fills the
    ///   memory nor eats into its own limits on the clock.
    /// - Throws: `SandboxError` if the system has no Python.
    public convenience init(
        _ sandbox: ProgramSandbox, limits: SandboxLimits = SandboxLimits(), waiting: Int = 4, together: Int = 4
    ) throws(SandboxError) {
        let start = Self.starting(in: sandbox, limits: limits)
        try self.init(sandbox, limits: limits, waiting: waiting, together: together, starting: start)
    }

    /// The same with interpreters that `start` starts.
    init(
        _ sandbox: ProgramSandbox, limits: SandboxLimits, waiting: Int, together: Int = 4,
        starting start: @escaping @Sendable () -> ChildProcess
    ) throws(SandboxError) {
        guard FileManager.default.isExecutableFile(atPath: Self.interpreter) else {
            throw .toolMissing(Self.interpreter, package: "python3")
        }
        var trusted = SandboxLimits()
        trusted.output = 64 << 20  // over its life: the calls of many programs
        trusted.processorTime = .seconds(60)
        trusted.memory = 1 << 30
        let checkerLimits = trusted
        confinement = sandbox.confinement
        self.limits = limits
        semaphore = AsyncSemaphore(together)
        programs = InterpreterPool(size: waiting, start: start)
        checkers = CheckerPool { sandbox.start(Self.command + [PythonSources.checker, sandbox.name], limits: checkerLimits) }
    }

    /// Starts an interpreter that waits for a program.
    static func starting(in sandbox: ProgramSandbox, limits: SandboxLimits) -> @Sendable () -> ChildProcess {
        { sandbox.start(command + [PythonSources.program, sandbox.name], limits: limits) }
    }

    /// Whether a program passes its tests; see `ProgramRunner`.
    public func verdict(on program: String, under tests: ProgramTests) async -> Verdict {
        // A cancelled task starts nothing.
        guard await semaphore.enter() else { return .unscorable(reason: Trial.stopped) }
        defer { semaphore.leave() }
        return await judge(program, under: tests)
    }

    private func judge(_ program: String, under tests: ProgramTests) async -> Verdict {
        guard let order = ProgramOrder(program, under: tests) else {
            return .unscorable(reason: "'\(tests.entryPoint.prefix(60))' is not a valid function name")
        }
        do throws(SandboxError) {
            let checker = try await checkers.take()
            let taken: ChildProcess?
            do throws(SandboxError) {
                taken = try await programs.take(for: order)
            } catch {
                await checkers.giveBack(checker, isIntact: true)
                throw error
            }
            guard let process = taken else {
                await checkers.giveBack(checker, isIntact: true)
                return .unscorable(reason: Trial.stopped)
            }
            let trial = Trial(program: process, checker: checker, limits: limits)
            let (verdict, isIntact) = await trial.verdict(under: tests)
            // A program's sandbox is killed in every case, before its verdict counts.
            await process.end()
            await checkers.giveBack(checker, isIntact: isIntact)
            return verdict
        } catch {
            return .unscorable(reason: error.description)
        }
    }

    /// Ends all interpreters and waits until they are gone.
    public func close() async {
        await programs.close()
        await checkers.close()
    }
}

extension PythonRunner {
    /// How many short programs are judged in a second: one number for each block of programs, for a mean and an interval.
    ///
    /// Each program is a function that adds, under two tests: only the overhead per program is measured.
    ///
    /// - Parameter together: Programs that are judged at once.
    /// - Throws: `SandboxError` if one was not judged right, because then the machine is at fault and its speed is of no interest.
    public func programsPerSecond(blocks: Int, programsPerBlock: Int = 50, together: Int = 4) async throws(SandboxError) -> [Double] {
        let tests = ProgramTests(entryPoint: "add", tests: "assert add(2, 3) == 5\nassert add(1.5, 2) == 3.5")
        var speeds: [Double] = []
        for _ in 0..<blocks {
            let start = ContinuousClock.now
            let verdicts = await withTaskGroup(of: Verdict.self) { group in
                let judge: @Sendable () async -> Verdict = { await self.verdict(on: "def add(a, b):\n    return a + b", under: tests) }
                for _ in 0..<min(together, programsPerBlock) { group.addTask(operation: judge) }
                var verdicts: [Verdict] = []
                for await verdict in group {
                    verdicts.append(verdict)
                    if verdicts.count + together <= programsPerBlock { group.addTask(operation: judge) }
                }
                return verdicts
            }
            if let other = verdicts.first(where: { !$0.isCorrect }) { throw .startFailed(reason: other.feedback) }
            speeds.append(Double(verdicts.count) / ((.now - start) / .seconds(1)))
        }
        return speeds
    }
}

/// A program with the name of its function, encoded for the process that loads it.
struct ProgramOrder: Sendable {
    /// The name and the length on a line, then the program.
    let bytes: [UInt8]

    /// The order to load a program for these tests; nil if their entry point is not an identifier, which could be read as something else.
    init?(_ source: String, under tests: ProgramTests) {
        guard tests.entryPoint.wholeMatch(of: /[A-Za-z_][A-Za-z0-9_]*/) != nil else { return nil }
        let text = Array([tests.prelude, source].filter { !$0.isEmpty }.joined(separator: "\n").utf8)
        bytes = Array("\(tests.entryPoint) \(text.count)\n".utf8) + text
    }
}
