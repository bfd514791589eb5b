import Autodidact
import Foundation
import Texts

/// The shell command of a user's agent, environment or tool server, with the hashes of its scripts at the beginning of the work.
///
/// The command is trusted, as a verifier's program is. It gets Autodidact's environment variables without Autodidact's own keys.
struct UserCommand: Sendable {
    /// The command, for messages.
    let name: String

    private let line: String
    private let folder: String
    /// The scripts that the command names, each with its SHA-256.
    private let scripts: [(path: String, digest: String)]

    /// The bytes of a process's standard error that are kept.
    private static let errorsKept = 4 << 10
    private static let scriptExtensions: Set = ["py", "sh", "bash", "js", "mjs", "cjs", "ts", "rb", "pl", "php", "lua", "r", "jl"]

    /// - Parameters:
    ///   - role: The kind of program, such as `agent`, for messages.
    ///   - folder: The working directory; nil for that of this process.
    /// - Throws: `HarnessError` if the folder is gone, or the command names a file that cannot be run.
    init(_ command: String, role: String, folder: String?) throws(HarnessError) {
        let files = FileManager.default, folder = folder ?? files.currentDirectoryPath
        func place(_ word: String) -> String { word.hasPrefix("/") ? word : folder + "/" + word }
        func isFile(_ word: String) -> Bool { files.fileExists(atPath: place(word)) && !files.fileExists(atPath: place(word) + "/") }
        guard files.fileExists(atPath: folder + "/") else {
            throw HarnessError("the \(role) '\(command.shown)' runs in the folder '\(folder.shown)', which is gone; restore it")
        }
        // A path with spaces needs no quotes.
        let words = isFile(command) ? [command] : Self.words(of: command)
        guard let program = words.first else { throw HarnessError("the \(role)'s command is empty; give one such as 'python3 \(role).py'") }
        (name, line, self.folder) = ("'\(command.shown)'", isFile(command) ? command.shellWord : command, folder)
        let search = Self.variables["PATH"] ?? "/usr/bin:/bin"
        let isPath = program.contains("/") && !program.contains { "$~=(`".contains($0) }
        if isPath {
            do { _ = try CommandProgram(place(program), search: search) } catch {
                throw HarnessError(
                    error.description.replacing("verifier", with: role, maxReplacements: 1).replacing(folder + "/", with: ""))
            }
        } else if isFile(program), !search.split(separator: ":").contains(where: { files.isExecutableFile(atPath: "\($0)/\(program)") }) {
            throw HarnessError(
                "the \(role) '\(program.shown)' is not on the PATH; write './\(program.shown)', or its interpreter before it")
        }
        var named = words.filter { isFile($0) && Self.scriptExtensions.contains(URL(fileURLWithPath: $0).pathExtension.lowercased()) }
        if named.isEmpty && isPath { named = [program] }
        scripts = try named.map { word throws(HarnessError) in
            do { return (place(word), try Self.digest(of: place(word))) } catch {
                throw HarnessError("the \(role)'s file '\(word.shown)' cannot be read: \(error.localizedDescription.shown)")
            }
        }
    }

    /// The first digits of a hash of the command and its scripts; modules that they import are not hashed.
    var digest: String { String(ContentHash.hexadecimal(of: ([line] + scripts.map(\.digest)).joined(separator: "\n")).prefix(16)) }

    /// Reads the scripts again, and throws if one has changed.
    func confirm() throws(VerifierError) {
        for (path, began) in scripts {
            let now: String
            do { now = try Self.digest(of: path) } catch { throw .lost(path: path, began: began, reason: error.localizedDescription) }
            if now != began { throw .changed(path: path, began: began, now: now) }
        }
    }

    /// Starts a process; ending it ends all its descendants, and so does the end of Autodidact.
    ///
    /// Without Linux and the system's Python there is no keeper, and only the process group is killed.
    func start(adding variables: [String: String] = [:], output: OutputBuffer) -> ChildProcess {
        let shell = ["/bin/sh", "-c", line]
        return ChildProcess(
            Self.hasKeeper ? ProgramKeeper.command(shell) : shell, environment: Self.variables.merging(variables) { $1 }, folder: folder,
            hold: Self.hasKeeper ? .keeper : .group, output: output, errors: OutputBuffer(latest: Self.errorsKept))
    }

    /// The environment variables of every process.
    static let variables = ProcessInfo.processInfo.environment.filter { !($0.key.hasPrefix("AUTODIDACT_") && $0.key.hasSuffix("_KEY")) }

    private static let hasKeeper = ["/proc/self/stat", PythonRunner.interpreter].allSatisfy { FileManager.default.fileExists(atPath: $0) }

    private static func digest(of path: String) throws -> String {
        ContentHash.hexadecimal(of: try Data(contentsOf: URL(fileURLWithPath: path)))
    }

    /// The words of a command without their quotes; nothing is expanded.
    private static func words(of command: String) -> [String] {
        command.matches(of: /(?:'[^']*'|"[^"]*"|[^\s'"])+/).map { $0.output.filter { $0 != "'" && $0 != "\"" } }.map { String($0) }
    }
}

extension ChildProcess {
    /// The end of its standard error, in which a traceback names the exception, to follow a message; empty if it wrote none.
    var lastErrors: String { CommandFault.end(of: errors.text) }

    /// The way in which it ended, such as `ended with code 1`; it is killed first if it still runs.
    var ending: String {
        get async {
            switch await end() {
            case .success(.exited(let code)): "ended with code \(code)"
            case .success(.signalled(let signal)): "was ended by signal \(signal)"
            case .success(let other): "ended: \(other)"
            case .failure(let error): "could not be started, or not be followed, \("\(error)".shown),"
            }
        }
    }
}
