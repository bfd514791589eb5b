import Autodidact
import Foundation
import RowFiles
import Sandbox
import TaskLibrary
import Texts

extension ProgramHost {
    /// The tools of a harness; documents and graphs are read at once, and servers are started by `prepare`.
    ///
    /// - Throws: `BadInput`, `HarnessError` or `TaskFileError`.
    func toolProgram(_ harness: Harness) throws -> any HarnessProgram {
        func place(_ path: String) -> String {
            // A shell does not expand a tilde after the colon.
            if path.hasPrefix("~") { return NSString(string: path).expandingTildeInPath }
            return path.hasPrefix("/") ? path : harness.folder.map { $0 + "/" + path } ?? path
        }
        var parts: [(toolbox: any Toolbox, digest: String)] = []
        for source in try harness.tools.map(ToolSource.init) {
            switch source {
            case .python:
                _ = needed()
                parts.append((PythonTool(host: self, seconds: harness.stepSeconds), "python"))
            case .search(let path):
                let documents = try DocumentFolder(place(path), named: path)
                if let note = documents.note { environment.notify(note) }
                parts.append((DocumentSearch(documents.passages), documents.digest))
            case .graph(let path):
                let bytes = [UInt8](try InputFile(place(path), kind: "graph").read(most: RowFile.mostBytes))
                parts.append((try KnowledgeGraph(bytes, named: path), ContentHash.hexadecimal(of: bytes)))
            case .server(let command):
                let server = try MCPServer(command, folder: harness.folder, limit: harness.limits.step, notify: environment.notify)
                parts.append((server, server.digest))
            }
        }
        if harness.stepSeconds != nil, !parts.contains(where: { $0.toolbox is PythonTool || $0.toolbox is MCPServer }) {
            throw BadInput("--step-timeout would have no effect: the tools search and graph run no program")
        }
        let digest = ContentHash.hexadecimal(of: parts.map(\.digest).joined(separator: "\n")).prefix(16)
        return ToolProgram(version: "tools/1 \(digest)", combined: try CombinedToolbox(parts.map(\.toolbox)), harness: harness)
    }
}

/// The toolboxes of a harness, with the lives of their servers.
private struct ToolProgram: HarnessProgram {
    let version: String
    let combined: CombinedToolbox
    let harness: Harness

    var isRepeatable: Bool { combined.isRepeatable }
    var toolbox: (any Toolbox)? { combined }

    func start() async throws {
        for server in servers { try await server.start() }
        try combined.checkNames()
    }

    func environment(for problem: Problem, row: String, verifier: any Verifier) -> any Environment {
        ToolEnvironment(
            problem: problem, toolbox: combined, verifier: verifier, maximumTurns: harness.limits.turns,
            episodesAtOnce: harness.limits.episodesAtOnce)
    }

    /// Checks the scripts of servers; documents and graphs are in memory.
    func confirm() throws(VerifierError) {
        for server in servers { try server.confirm() }
    }

    func close() async {
        for server in servers { await server.close() }
    }

    private var servers: [MCPServer] { combined.members.compactMap { $0 as? MCPServer } }
}

/// The tool `python(code)`, in the sandbox of a host.
private struct PythonTool: Toolbox {
    let tools = [
        ToolDefinition(
            name: "python", summary: "Runs Python code and returns its printed output. Variables are not kept between calls.",
            required: ["code": "The code; only the standard library can be imported."])
    ]
    let isRepeatable = true

    private let host: ProgramHost
    private let interpreter: PythonInterpreter

    /// - Parameter seconds: The time limit of a call; nil for that of programs under test.
    init(host: ProgramHost, seconds: Double?) {
        let limits = seconds.map { SandboxLimits(wallClock: .seconds($0), processorTime: .seconds($0)) } ?? SandboxLimits()
        (self.host, interpreter) = (host, PythonInterpreter(limits: limits))
    }

    func result(of call: ToolCall, for problem: Problem) async -> ToolResult {
        guard let code = call.string("code") else { return .missing("code") }
        guard let sandbox = host.sandbox else { return .failure("the sandbox of the tool python has not been started") }
        return await interpreter.run(code, in: sandbox)
    }
}
