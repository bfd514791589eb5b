package import Autodidact
import Synchronization
import Texts

/// A user's program that proposes repairs of a failed response, as a line of JSON for each line of JSON.
///
/// Atlas/lyra.md states the protocol. The program is trusted, as a verifier is, and has a verifier's limits. It never gets a reference
/// answer. Its processes start when there is work, and end when this value is released.
package final class RepairProgram: Sendable {
    /// The subject of messages, such as `the repair program './fix.py'`.
    package let name: String
    private let command: UserCommand
    private let limits: CommandLimits
    private let semaphore: AsyncSemaphore
    private let idle = Mutex<[ChildProcess]>([])

    /// The program that a shell command starts.
    ///
    /// - Throws: `HarnessError` if the command names a file that cannot be run.
    package init(_ line: String, limits: CommandLimits = CommandLimits(line: 4 << 20)) throws(HarnessError) {
        guard !line.withoutOuterSpace.isEmpty else {
            throw HarnessError("the repair program's command is empty; give one such as ./fix.py")
        }
        command = try UserCommand(line, role: "repair program", folder: nil)
        (name, self.limits, semaphore) = ("the repair program \(command.name)", limits, AsyncSemaphore(limits.workers))
    }

    deinit { idle.withLock { for process in $0 { process.stop() } } }

    /// A text that differs if the command or its scripts do.
    package var digest: String { command.digest }

    /// The program's repairs of a response, in its order; a fresh process is asked if the first one fails.
    ///
    /// - Parameter feedback: The check's description of the fault.
    /// - Throws: `HarnessError` with the fault of the second process; `VerifierError` if a script has changed; `CancellationError`.
    package func repairs(of response: String, to question: Question, feedback: String) async throws -> [String] {
        let id = "\(question.id)-\(ContentHash.hexadecimal(of: response).prefix(8))"
        let request = JSONNode.object([
            "id": .string(id), "problem": .string(question.id), "prompt": .string(question.prompt), "response": .string(response),
            "feedback": .string(feedback), "level": .number("\(question.level)"),
        ])
        let line = Array(request.text.utf8) + [UInt8(ascii: "\n")]
        guard await semaphore.enter() else { throw CancellationError() }
        defer { semaphore.leave() }
        do {
            return try await ask(line, id: id, of: idle.withLock { $0.popLast() })
        } catch is HarnessError {
            return try await ask(line, id: id, of: nil)
        }
    }

    /// Asks a process that waits, or else a new one, and ends it if it fails.
    private func ask(_ request: [UInt8], id: String, of waiting: ChildProcess?) async throws -> [String] {
        if waiting == nil { try command.confirm() }
        // Python would hold a reply back in its buffer.
        let process = waiting ?? command.start(adding: ["PYTHONUNBUFFERED": "1"], output: OutputBuffer(unread: limits.line))
        do throws(HarnessError) {
            let line = try await reply(to: request, by: process, within: limits.verdict + (waiting == nil ? limits.start : .zero))
            let repairs: [String]
            do { repairs = try RepairReply(line, id: id).repairs } catch {
                throw HarnessError("\(name) wrote a line that is not a reply: \(error)")
            }
            idle.withLock { $0.append(process) }
            return repairs
        } catch {
            await process.end()
            try Task.checkCancellation()
            throw error
        }
    }

    private func reply(to request: [UInt8], by process: ChildProcess, within limit: Duration) async throws(HarnessError) -> [UInt8] {
        if process.output.hasUnread { throw HarnessError("\(name) \(CommandFault.outOfStep)") }
        process.send(request)
        switch await process.output.line(within: limit) {
        case .line(let line):
            if process.output.hasUnread { throw HarnessError("\(name) \(CommandFault.outOfStep)") }
            return line
        case .late: throw HarnessError("\(name) gave no reply within \(limit) (does it flush each line?)\(process.lastErrors)")
        case .flooded: throw HarnessError("\(name) \(CommandFault.tooLong(limit: limits.line))")
        case .closed:
            _ = await process.errors.end(within: .seconds(2))
            throw HarnessError("\(name) \(await process.ending) before its reply\(process.lastErrors)")
        }
    }
}

/// The reply of a repair program: one line, parsed strictly.
struct RepairReply: Sendable, Hashable {
    /// Whole responses, the most promising first.
    let repairs: [String]

    private static let fields = ["repairs", "id"]

    /// The reply on a line, without its newline, to the request of this id.
    init(_ line: [UInt8], id: String) throws(CommandAnswerError) {
        guard let text = String(validating: line, as: UTF8.self)?.withoutByteOrderMark else { throw .notUTF8 }
        let node: JSONNode
        do { node = try JSONNode.read(text) } catch {
            throw .notJSON(line: text, column: error.column, found: error.found, expected: error.expected)
        }
        guard case .object(let members) = node else { throw .notAnObject(found: node.text) }
        if let unknown = members.keys.filter({ !Self.fields.contains($0) }).min() { throw .unknownField(unknown, known: Self.fields) }
        if let value = members["id"], value != .string(id) { throw .otherID(found: value.text, expected: id) }
        let fault = CommandAnswerError.wrongType(
            field: "repairs", found: members["repairs"]?.text ?? "missing", expected: "a list of texts, which may be empty")
        guard case .array(let values)? = members["repairs"] else { throw fault }
        repairs = values.compactMap { if case .string(let repair) = $0 { repair } else { nil } }
        if repairs.count < values.count { throw fault }
    }
}
