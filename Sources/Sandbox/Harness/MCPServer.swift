package import Autodidact
import ImageFiles
import Synchronization
import Texts

/// The tools of a user's server of the Model Context Protocol, on the transport stdio.
///
/// One process serves all episodes. It is started again after a crash or a time-out, which make the call a failure.
package final class MCPServer: Toolbox {
    private struct State {
        var tools: [ToolDefinition] = []
        var readOnly: Set<String> = []
        var session: MCPSession?
        var failedRestarts: [RPCConnection.Fault] = []
        var isClosed = false
        var hasWarned = false
    }

    private let command: UserCommand
    private let limit: Duration
    private let notify: @Sendable (String) -> Void
    private let state = Mutex(State())
    private let restarts = AsyncSemaphore(1)
    private let retries = AsyncSemaphore(1)

    /// The number of failed restarts in a row after which no other is tried.
    private static let mostFailedRestarts = 3
    /// The error codes that report a fault of the protocol, and not of the call.
    private static let protocolErrors: Set<Int?> = [-32700, -32600, -32601, -32020, -32021, -32022]

    /// A server that is not started yet; `limit` bounds its start and each call.
    ///
    /// - Throws: `HarnessError` if its command cannot be run.
    package init(_ command: String, folder: String?, limit: Duration, notify: @escaping @Sendable (String) -> Void) throws(HarnessError) {
        (self.command, self.limit, self.notify) = (try UserCommand(command, role: "server", folder: folder), limit, notify)
    }

    /// The first digits of a hash of its command and scripts.
    package var digest: String { command.digest }

    /// The tools that it listed at its start; none before.
    package var tools: [ToolDefinition] { state.withLock { $0.tools } }

    /// Whether all tools have the annotation `readOnlyHint`.
    package var isRepeatable: Bool { state.withLock { state in state.tools.allSatisfy { state.readOnly.contains($0.name) } } }

    /// Starts the server and lists its tools.
    ///
    /// - Throws: `HarnessError` or `CancellationError`.
    package func start() async throws {
        do throws(RPCConnection.Fault) {
            let session = try await open(probes: true)
            state.withLock { $0.session = session }
            try await list(from: session)
        } catch {
            try Task.checkCancellation()
            throw HarnessError(
                "\(name) \(error); --tools takes python, search:DIR, graph:FILE, or a command that serves tools by MCP on stdio")
        }
    }

    package func result(of call: ToolCall, for problem: Problem) async -> ToolResult {
        guard let arguments = try? JSONNode.read(call.arguments, keepsNumbers: true) else { return .error("the arguments are not JSON") }
        var answer = await answer(to: call.name, with: arguments)
        // Another call may have ended the process. Retries run one at a time, so that it does not end them again.
        if case .failure(.ended) = answer, state.withLock({ $0.readOnly.contains(call.name) }) {
            answer = await retries.pass { await self.answer(to: call.name, with: arguments) }
        }
        switch answer {
        case .success(let json): return result(in: json)
        case .failure(.refused(let code, let message)) where !Self.protocolErrors.contains(code): return .error(message)
        case .failure(let fault): return .failure("in a call of '\(call.name.shown)', \(name) \(fault)")
        }
    }

    /// Checks that its scripts are unchanged.
    package func confirm() throws(VerifierError) { try command.confirm() }

    /// Ends the server and waits until all its processes are gone.
    package func close() async {
        state.withLock { $0.isClosed = true }
        await restarts.pass { await state.withLock { $0.session }?.connection.close() }
    }

    private var name: String { "the MCP server \(command.name)" }

    private func open(probes: Bool) async throws(RPCConnection.Fault) -> MCPSession {
        try await MCPSession.open(probes: probes, within: limit) { RPCConnection(command) { [weak self] in self?.warn(of: $0) } }
    }

    private func warn(of line: String) {
        let isFirst = state.withLock { state in
            defer { state.hasWarned = true }
            return !state.hasWarned
        }
        if isFirst { notify("warning: \(name) wrote '\(line.shown)', which is not JSON-RPC and is ignored; log to the standard error") }
    }

    private func list(from session: MCPSession) async throws(RPCConnection.Fault) {
        var (cursors, parameters) = (Set<String>(), [String: JSONNode]())
        while true {
            let page = try await session.request("tools/list", parameters, within: limit)
            for (_, json) in JSONNode.member("tools", of: page).flatMap(JSONNode.parts(of:)) ?? [] {
                guard let tool = try? JSONNode.read(json), let name = tool.string(at: "name"), case .object? = tool[["inputSchema"]],
                    let schema = JSONNode.member("inputSchema", of: json)
                else { throw .ended("lists a tool without 'name' or 'inputSchema', \(json.shown)") }
                state.withLock { state in
                    let summary = tool.string(at: "description")?.withoutOuterSpace ?? ""
                    state.tools.append(ToolDefinition(name: name, summary: summary, parameters: schema))
                    if tool[["annotations", "readOnlyHint"]] == .bool(true) { state.readOnly.insert(name) }
                }
            }
            guard let cursor = (try? JSONNode.read(page))?.string(at: "nextCursor") else { break }
            guard cursors.insert(cursor).inserted else { throw .ended("repeats the cursor '\(cursor.shown)' in its list of tools") }
            parameters["cursor"] = .string(cursor)
        }
        if tools.isEmpty { throw .ended("lists no tools") }
    }

    private func answer(to tool: String, with arguments: JSONNode) async -> Result<String, RPCConnection.Fault> {
        let session: MCPSession
        do { session = try await runningSession() } catch { return .failure(error) }
        do {
            return .success(try await session.request("tools/call", ["name": .string(tool), "arguments": arguments], within: limit))
        } catch {
            if case .late = error { await session.connection.abort(because: "was ended after the time-out of another call") }
            return .failure(error)
        }
    }

    /// The session, with a new process if the last one is gone.
    private func runningSession() async throws(RPCConnection.Fault) -> MCPSession {
        guard await restarts.enter() else { throw .cancelled }
        defer { restarts.leave() }
        let (last, faults) = state.withLock { ($0.isClosed ? nil : $0.session, $0.failedRestarts) }
        guard let last else { throw .ended("is not running") }
        if last.connection.isOpen { return last }
        if faults.count >= Self.mostFailedRestarts, let fault = faults.last { throw fault }
        await last.connection.close()
        do { try command.confirm() } catch { throw .ended("is not started again: \(error)") }
        do {
            let session = try await open(probes: last.isStateless)
            state.withLock { ($0.session, $0.failedRestarts) = (session, []) }
            return session
        } catch {
            if error == .cancelled { throw error }
            let fault = RPCConnection.Fault.ended("could not be started again: it \(error)")
            state.withLock { $0.failedRestarts.append(fault) }
            throw fault
        }
    }

    /// The text of a `CallToolResult`; its structured content is used if it has no text, which by convention repeats it.
    private func result(in json: String) -> ToolResult {
        guard let result = try? JSONNode.read(json), case .object = result else {
            return .failure("\(name) answered a call with \(json.shown), which is not a result")
        }
        if let kind = result.string(at: "resultType"), kind != "complete" {
            return .failure(
                "\(name) answered a call with the result type '\(kind.shown)'; only tools that need no further input can be used")
        }
        let blocks: [JSONNode] = if case .array(let blocks)? = result[["content"]] { blocks } else { [] }
        var parts: [ContentPart] = []
        for block in blocks {
            do throws(ImageFault) {
                if let image = ImagePart(block) {
                    parts.append(.image(try ImageSpool.shared.add(try image.embeddedBytes())))
                    continue
                }
            } catch {
                if error.isOfMachine { return .failure("\(name) answered a call with an image: \(error)") }
                parts.append(.text("[image not shown: \(error)]"))
                continue
            }
            let uri = block.string(at: "uri") ?? block.string(at: "resource", "uri")
            let label = [block.string(at: "type"), uri ?? block.string(at: "mimeType")].compactMap(\.self).joined(separator: " ")
            parts.append(.text(block.string(at: "text") ?? block.string(at: "resource", "text") ?? "[\(label): not shown]"))
        }
        if !blocks.contains(where: { $0[["text"]] != nil }), let structured = result[["structuredContent"]], structured != .null {
            parts.append(.text(structured.text))
        }
        let text = String(messageParts: parts)
        return result[["isError"]] == .bool(true) ? .error(text) : .output(text)
    }
}
