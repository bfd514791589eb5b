public import Autodidact
import Foundation
import Platform

/// A sandbox configuration: each call starts a fresh sandbox, and nothing of it is left when it ends.
///
/// bubblewrap gives a program its own user, process, mount, network, host-name and IPC namespaces: no network, the system's `/usr`
/// read-only, nothing else of the host's files, a private `/tmp`, an empty environment and a session of its own. Limits and a
/// seccomp filter are a second line of defence. The process namespace is killed as a whole, so nothing survives by a double fork.
///
/// If Autodidact runs as root, programs run as `nobody`: Linux exempts root from the limit on processes, in every namespace.
public struct ProgramSandbox: Sendable {
    /// The kind of confinement of each program.
    public let confinement: Confinement
    /// The host name inside, and the last argument of an interpreter: by it the processes of these sandboxes are found from outside.
    let name: String
    /// Linux's tools; nil on macOS, where `GroupKeeper` does their work.
    private let tools: SandboxTools?
    private let filter: FilterFile?

    /// The one descriptor that bubblewrap gets beyond the standard three; it closes it before the program starts.
    private static let filterDescriptor = 9
    private static let nobody = "65534"

    /// A sandbox that was tried: a program in it could do nothing that it must not do.
    ///
    /// - Parameter name: The host name that programs see.
    /// - Throws: `SandboxError` with the package to install or the setting to change.
    public static func confined(name: String = "sandbox") async throws(SandboxError) -> ProgramSandbox {
        try await confined(name: name, on: .current)
    }

    /// The same on a given system.
    static func confined(name: String, on system: OperatingSystem) async throws(SandboxError) -> ProgramSandbox {
        guard system == .linux else { throw .unsupportedSystem }
        let tools = try SandboxTools.find(needsBubblewrap: true)
        guard let filter = SeccompFilter.native else {
            throw .floorMissing(reason: "no seccomp filter is known for this processor")
        }
        let sandbox = ProgramSandbox(confinement: .sandbox, name: name, tools: tools, filter: try FilterFile(filter))
        try await sandbox.probe(tools)
        return sandbox
    }

    /// No sandbox: limits on processor time, memory, files and output, the clock, and for root the uid; a caller that chooses this records
    /// it.
    ///
    /// A program's descendants end with it (`ProgramKeeper`), unless it kills its keepers, or has a service of the machine start it.
    /// On macOS only its process group ends with it, and its memory is not limited (`GroupKeeper`).
    /// - Throws: `SandboxError` if a tool is missing.
    public static func unconfined(name: String = "sandbox") throws(SandboxError) -> ProgramSandbox {
        try unconfined(name: name, on: .current)
    }

    /// The same on a given system.
    static func unconfined(name: String, on system: OperatingSystem) throws(SandboxError) -> ProgramSandbox {
        guard FileManager.default.isExecutableFile(atPath: PythonRunner.interpreter) else {
            throw .toolMissing(PythonRunner.interpreter, package: "python3")
        }
        let tools = system == .linux ? try SandboxTools.find(needsBubblewrap: false) : nil
        return ProgramSandbox(confinement: .none, name: name, tools: tools, filter: nil)
    }

    /// Runs one program to its end and returns its exit status and output.
    ///
    /// - Parameters:
    ///   - command: The program's path inside the sandbox, and its arguments; an interpreter such as `/usr/bin/python3`.
    ///   - input: The program's standard input.
    /// - Throws: `SandboxError` if no sandbox could be started; any behaviour of the program is a result, not an error.
    public func run(
        _ command: [String], input: [UInt8] = [], limits: SandboxLimits = SandboxLimits()
    ) async throws(SandboxError) -> SandboxedProgram {
        // The line that is written before the program begins proves that the sandbox is set up.
        let process = start(["/bin/sh", "-c", "echo ready; exec \"$@\"", "sh"] + command, limits: limits)
        try await process.awaitReady()
        process.send(input)
        process.finishInput()
        return await process.result(within: limits.wallClock)
    }

    /// Starts a command, which may wait for its program as long as it likes: the clock begins with `result(within:)`.
    func start(_ command: [String], limits: SandboxLimits) -> ChildProcess {
        let (output, errors) = (OutputBuffer(limit: limits.output), OutputBuffer(limit: limits.output))
        guard let tools else {
            return ChildProcess(GroupKeeper.command(command, limits: limits), hold: .keeper, output: output, errors: errors)
        }
        let limited = [tools.prlimit] + limits.prlimitArguments(confinement) + ["--"] + command
        // Linux forgets at a change of user that a program is to die with its parent, so that is asked for again.
        let other = ["--reuid=\(Self.nobody)", "--regid=\(Self.nobody)", "--clear-groups", "--pdeathsig=KILL", "--"]
        let asNobody = tools.isRoot ? [tools.setpriv] + other : []
        guard confinement == .sandbox else {
            return ChildProcess(ProgramKeeper.command(asNobody + limited), hold: .keeper, output: output, errors: errors)
        }
        // A shell opens the filter, because only the standard descriptors are handed down.
        let opening = ["/bin/sh", "-c", "exec \(Self.filterDescriptor)<\"$0\"; exec \"$@\"", filter?.path ?? "/dev/null"]
        let bubblewrap = [tools.bubblewrap] + walls(limits, tools: tools) + ["--"]
        return ChildProcess(opening + asNobody + bubblewrap + limited, hold: .namespace, output: output, errors: errors)
    }

    private func walls(_ limits: SandboxLimits, tools: SandboxTools) -> [String] {
        let namespaces = [
            "--unshare-user", "--disable-userns", "--unshare-pid", "--unshare-net", "--unshare-ipc", "--unshare-uts",
            "--unshare-cgroup-try", "--cap-drop", "ALL", "--hostname", name,
        ]
        let files =
            ["--ro-bind", "/usr", "/usr", "--ro-bind-try", "/etc/ld.so.cache", "/etc/ld.so.cache"]
            + tools.systemLinks.flatMap { ["--symlink", $0.target, $0.name] }
            + ["--proc", "/proc", "--dev", "/dev", "--size", "\(limits.temporaryFiles)", "--tmpfs", "/tmp"]
            // bubblewrap's own file systems have no size limit: nothing may be written to them.
            + ["--remount-ro", "/dev", "--remount-ro", "/", "--chdir", "/tmp"]
        let life = ["--clearenv", "--new-session", "--die-with-parent", "--seccomp", "\(Self.filterDescriptor)"]
        return namespaces + files + life
    }

    /// Tries forbidden operations once, so that a kernel that allows them is detected before any program runs.
    private func probe(_ tools: SandboxTools) async throws(SandboxError) {
        var limits = SandboxLimits()
        limits.processes = 4
        limits.output = 4096
        let result: SandboxedProgram
        do {
            result = try await run(["/bin/sh", "-c", Self.probe], limits: limits)
        } catch {
            guard case .startFailed(let reason) = error else { throw error }
            throw await refusal(reason, tools: tools)
        }
        guard result.ending == .exited(0), result.output == "held\n" else {
            throw .floorMissing(
                reason: "the sandbox does not hold: \(result.ending), \(result.output.prefix(200)) \(result.errors.prefix(200))")
        }
    }

    /// The error for a bubblewrap that made no sandbox, with the causes that its own message omits.
    private func refusal(_ reason: String, tools: SandboxTools) async -> SandboxError {
        let asking = ChildProcess(
            [tools.bubblewrap, "--version"], hold: .group, output: OutputBuffer(limit: 4096), errors: OutputBuffer(limit: 4096))
        let version = await asking.result(within: .seconds(10)).output.trimmingCharacters(in: .whitespacesAndNewlines)
        return SandboxError(bubblewrap: tools.bubblewrap, version: version, reason: reason) { name in
            // A kernel without the setting has no such file.
            (try? String(contentsOfFile: "/proc/sys/\(name)", encoding: .utf8))?.trimmingCharacters(in: .whitespacesAndNewlines)
        }
    }

    private static let probe = """
        [ "$(id -u)" != 0 ] || { echo "the program would be root"; exit 1; }
        [ -e /home ] && { echo "files of the host are there"; exit 1; }
        (: > /escape) 2>/dev/null && { echo "/ can be written"; exit 1; }
        (: > /usr/escape) 2>/dev/null && { echo "/usr can be written"; exit 1; }
        grep -q eth /proc/net/dev && { echo "there is a network"; exit 1; }
        grep -q 'Seccomp:.*2' /proc/self/status || { echo "there is no system-call filter"; exit 1; }
        (sleep 1 & sleep 1 & sleep 1 & wait) 2>/dev/null && { echo "the limit on processes does not hold"; exit 1; }
        echo held
        """
}

/// The exit status and output of a program, which are data regardless of its behaviour.
public struct SandboxedProgram: Sendable, Hashable {
    /// The way in which a program ended.
    public enum Ending: Sendable, Hashable {
        /// By itself, with this code; in a sandbox a signal's end reads as 128 + its number, as shells have it.
        ///
        /// The program chooses its code: no verdict may rest on it.
        case exited(Int32)
        /// By a signal.
        case signalled(Int32)
        /// It was stopped at the limit on the clock.
        case timedOut
        /// It was stopped because it wrote more than it may.
        case flooded
        /// Its keeper, without a sandbox, was killed from outside: nothing is known of the program.
        case lost
    }

    /// How it ended.
    public let ending: Ending
    /// Its standard output, up to the limit; invalid UTF-8 is replaced.
    public let output: String
    /// Its standard error, up to the limit.
    public let errors: String

    /// Whether the limit on processor time stopped it.
    public var ranOutOfProcessorTime: Bool { ending == .exited(128 + 24) || ending == .exited(128 + 9) || ending == .signalled(24) }
}

/// The programs of the system that make a sandbox.
struct SandboxTools: Sendable {
    /// Absolute paths; `bubblewrap` is empty if it was not asked for.
    let bubblewrap: String
    let prlimit: String
    let setpriv: String
    /// Whether Autodidact runs as root.
    let isRoot: Bool
    /// The links and folders at the root that lead into `/usr`, such as `bin`.
    let systemLinks: [(target: String, name: String)]

    /// The folders in which tools are searched: only the administrator writes to them, and the one for newer local builds comes first.
    private static let folders = ["/usr/local/bin", "/usr/bin", "/usr/sbin", "/bin"]

    static func find(needsBubblewrap: Bool) throws(SandboxError) -> SandboxTools {
        let bubblewrap = tool("bwrap") ?? ""
        if needsBubblewrap && bubblewrap.isEmpty { throw .bubblewrapMissing }
        guard let prlimit = tool("prlimit") else { throw .toolMissing("prlimit", package: "util-linux") }
        guard let setpriv = tool("setpriv") else { throw .toolMissing("setpriv", package: "util-linux") }
        let links = ["bin", "sbin", "lib", "lib32", "lib64"].filter { FileManager.default.fileExists(atPath: "/usr/\($0)") }
        return SandboxTools(
            bubblewrap: bubblewrap, prlimit: prlimit, setpriv: setpriv, isRoot: geteuid() == 0,
            systemLinks: links.map { ("usr/\($0)", "/\($0)") })
    }

    /// The path of a program; nil if there is none.
    static func tool(_ name: String) -> String? {
        folders.map { "\($0)/\(name)" }.first { FileManager.default.isExecutableFile(atPath: $0) }
    }
}
