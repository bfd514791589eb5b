import Autodidact
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Sandbox

@Suite("MCP servers")
struct MCPServerTests {
    /// A server that answers as the package mcp does, `old` as version 1 and `new` as version 2.
    ///
    /// A call runs its argument `code`, in which `done` answers it.
    private static let source = """
        #!\(PythonRunner.interpreter) -ISB
        import json, os, sys, time
        era, is_ready, held = sys.argv[1], False, []
        def note(process):
            with open("log", "a") as log: log.write("%d\\n" % process)
        def send(**message): print(json.dumps({"jsonrpc": "2.0", **message}), flush=True)
        def text(words): return {"content": [{"type": "text", "text": words}]}
        note(os.getpid())
        for line in sys.stdin:
            request = json.loads(line)
            method, given = request["method"], request.get("params", {})
            def done(result, id=request.get("id")): send(id=id, result={**({"resultType": "complete"} if era == "new" else {}), **result})
            def refuse(code, message): send(id=request["id"], error={"code": code, "message": message})
            if era == "new": is_ready = given["_meta"]["io.modelcontextprotocol/protocolVersion"] == "2026-07-28"
            if method == "server/discover" and era == "brittle": sys.exit(1)
            elif method == "server/discover" and era == "new": done({"supportedVersions": ["2026-07-28"], "capabilities": {"tools": {}}})
            elif method == "initialize": done({"protocolVersion": "1999" if era == "alien" else "2025-06-18", "capabilities": {}})
            elif method == "notifications/initialized": is_ready = True
            elif not is_ready: refuse(-32602, "Invalid request parameters")
            elif method == "tools/call": exec(given["arguments"]["code"])
            else:
                name = given.get("cursor", "read")
                hints = {"annotations": {"readOnlyHint": True}} if name == "read" or era == "new" else {}
                tool = {"name": name, "description": "Runs.", "inputSchema": {"type": "object", "properties": {}}, **hints}
                done({"tools": [tool], **({"nextCursor": "write"} if name == "read" else {})})
        """

    /// Works with a started server, and checks that none of its processes is left.
    private static func with(
        _ era: String = "old", limit: Duration = .seconds(120), notify: @escaping @Sendable (String) -> Void = { _ in },
        _ work: (MCPServer, CommandHost) async throws -> Void
    ) async throws {
        let host = try CommandHost(source, named: "server.py")
        let server = try MCPServer("./server.py \(era)", folder: host.folder.path, limit: limit, notify: notify)
        var failure: (any Error)?
        do {
            try await server.start()
            try await work(server, host)
        } catch { failure = error }
        await server.close()
        #expect(await host.leftovers() == [])
        try FileManager.default.removeItem(at: host.folder)
        if let failure { throw failure }
    }

    private static func run(_ code: String, on server: MCPServer, tool: String = "write") async -> ToolResult {
        let arguments = String(decoding: (try? JSONEncoder().encode(code)) ?? Data(), as: UTF8.self)
        return await server.result(of: ToolCall(id: "", name: tool, arguments: "{\n\"code\": \(arguments)}"), for: CommandHost.problem())
    }

    @Test("all pages of tools are listed, in every revision", arguments: ["old", "new", "brittle"])
    func lists(era: String) async throws {
        try await Self.with(era) { server, _ in
            #expect(server.tools.map(\.name) == ["read", "write"] && server.isRepeatable == (era == "new"))
            #expect(server.tools[0].parameters == #"{"type": "object", "properties": {}}"#)
            #expect(await Self.run("done(text('é'))", on: server) == .output("é"))
        }
    }

    @Test("results of every kind become text or images")
    func results() async throws {
        let screen = DrawnImage(0)
        let cases: [(String, ToolResult)] = [
            ("done({**text('no'), 'isError': True})", .error("no")), ("refuse(-32602, 'bad')", .error("bad")),
            ("done({**text('1'), 'structuredContent': {'result': 1}})", .output("1")),
            ("done({'content': [], 'structuredContent': {'a': 1}})", .output(#"{"a":1}"#)),
            ("done({'content': [{'type': 'audio', 'data': 'AA==', 'mimeType': 'audio/wav'}]})", .output("[audio audio/wav: not shown]")),
            (
                "done({'content': [{'type': 'image', 'data': '\(Data(try screen.png).base64EncodedString())'}]})",
                .output(try screen.id.mark)
            ),
            ("done({'content': [{'type': 'resource', 'resource': {'uri': 'a:b', 'text': 'in'}}]})", .output("in")),
            ("send(id='p', method='ping'); done(text(input()))", .output(#"{"id":"p","jsonrpc":"2.0","result":{}}"#)),
            ("send(id=1, method='roots/list'); done(text(str(json.loads(input())['error']['code'])))", .output("-32601")),
            ("send(method='notifications/message'); print('debug'); print('more'); done(text('on'))", .output("on")),
        ]
        let notes = Mutex([String]())
        try await Self.with(notify: { note in notes.withLock { $0.append(note) } }) { server, _ in
            for (code, expected) in cases { #expect(await Self.run(code, on: server) == expected) }
            #expect("\(await Self.run("done({'resultType': 'input_required'})", on: server))".hasPrefix("failure"))
        }
        #expect(notes.withLock { $0.map { $0.contains("wrote 'debug'") } } == [true])
    }

    @Test("calls are under way together, and answers find them by id")
    func concurrent() async throws {
        try await Self.with { server, _ in
            await withTaskGroup { group in
                for number in 0..<8 {
                    let code = "held.append((done, '\(number)'))\nif len(held) == 8: [end(text(words)) for end, words in held[::-1]]"
                    group.addTask { #expect(await Self.run(code, on: server) == .output("\(number)")) }
                }
            }
        }
    }

    @Test("a crash is a failure, after which the server starts again; only a read-only call is retried", arguments: ["old", "new"])
    func crash(era: String) async throws {
        try await Self.with(era) { server, host in
            let result = "\(await Self.run("sys.exit('out of ink')", on: server))"
            #expect(result.hasPrefix("failure") && result.contains("ended with code 1") && result.contains("out of ink"), "\(result)")
            #expect(await Self.run("done(text('back'))", on: server) == .output("back"))
            #expect(host.processes.count == (era == "new" ? 3 : 2))
        }
    }

    @Test("a request without an answer is late, and closing ends a server that hangs, with its children")
    func late() async throws {
        let host = try CommandHost("#!/bin/sh\necho $$ >> log\nsleep 600 &\necho $! >> log\nwait\n", named: "server.sh")
        let connection = RPCConnection(try UserCommand("./server.sh", role: "server", folder: host.folder.path)) { _ in }
        await #expect(throws: RPCConnection.Fault.late(.milliseconds(1))) {
            try await connection.request("ping", [:], within: .milliseconds(1))
        }
        await host.waitForProcesses(2)
        await connection.close()
        #expect(await host.leftovers() == [])
        try FileManager.default.removeItem(at: host.folder)
    }

    @Test("an unknown revision is refused")
    func alien() async {
        let error = await #expect(throws: HarnessError.self) { try await Self.with("alien") { _, _ in } }
        #expect(error?.description.contains("revision \"1999\"") == true)
    }
}
