import Synchronization
import Texts

/// A process that speaks JSON-RPC 2.0 in lines on its standard streams, with any number of requests under way.
final class RPCConnection: Sendable {
    /// The reason why a request has no result; its description follows the name of the program.
    enum Fault: Error, Hashable, CustomStringConvertible {
        /// The answer is an error.
        case refused(code: Int?, message: String)
        case late(Duration)
        /// The process is gone, in the way that the text states.
        case ended(String)
        case cancelled

        var description: String {
            switch self {
            case .refused(let code, let message): "answered with error \(code.map { "\($0)" } ?? "without a code"), '\(message.shown)'"
            case .late(let limit): "did not answer within \(limit) (--step-timeout)"
            case .ended(let how): how
            case .cancelled: "was interrupted"
            }
        }
    }

    private struct State {
        var lastID = 0
        var waiting: [JSONNode: AsyncStream<Result<String, Fault>>.Continuation] = [:]
        var ending: Fault?
        var reader: Task<Void, Never>?
    }

    private let process: ChildProcess
    private let state = Mutex(State())

    private static let longestLine = 64 << 20
    /// The time in which a process may end by itself.
    private static let grace = Duration.seconds(2)

    /// Starts a command; `stray` receives the lines of its output that are not messages.
    init(_ command: UserCommand, stray: @escaping @Sendable (String) -> Void) {
        process = command.start(output: OutputBuffer(unread: Self.longestLine))
        let reader = Task { await self.read(stray: stray) }
        state.withLock { $0.reader = reader }
    }

    /// Whether the process still takes requests.
    var isOpen: Bool { state.withLock { $0.ending == nil } && !process.output.isClosed }

    /// The result of a request as it is written, since the order of a schema's members matters to a model.
    func request(_ method: String, _ parameters: [String: JSONNode], within limit: Duration) async throws(Fault) -> String {
        let (answers, answer) = AsyncStream.makeStream(of: Result<String, Fault>.self)
        let id = state.withLock { state in
            state.lastID += 1
            let id = JSONNode.number("\(state.lastID)")
            if let ending = state.ending { answer.yield(.failure(ending)) } else { state.waiting[id] = answer }
            return id
        }
        send(["id": id, "method": .string(method), "params": .object(parameters)])
        let timer = Task {
            try await Task.sleep(for: limit)
            answer.yield(.failure(.late(limit)))
        }
        defer {
            timer.cancel()
            state.withLock { $0.waiting[id] = nil }
        }
        guard let first = await answers.first(where: { _ in true }) else { throw .cancelled }
        return try first.get()
    }

    func notify(_ method: String) { send(["method": .string(method)]) }

    /// Kills the process, and fails the requests under way with a reason.
    func abort(because reason: String) async {
        fail(with: .ended(reason))
        await process.end()
    }

    /// Closes the process's input, kills it unless it then ends, and waits until it is gone.
    func close() async {
        process.finishInput()
        let timer = Task { [process] in
            try await Task.sleep(for: Self.grace)
            process.stop()
        }
        await state.withLock { $0.reader }?.value
        timer.cancel()
    }

    private func send(_ members: [String: JSONNode]) {
        process.send(Array((JSONNode.object(members.merging(["jsonrpc": .string("2.0")]) { $1 }).text + "\n").utf8))
    }

    private func read(stray: @Sendable (String) -> Void) async {
        while true {
            switch await process.output.line(within: .seconds(3_600)) {
            case .late: continue
            case .line(let bytes):
                let line = String(decoding: bytes, as: UTF8.self).withoutByteOrderMark.withoutOuterSpace
                if !line.isEmpty && !receive(line) { stray(line) }
            case .flooded: return await abort(because: "wrote a line of more than \(Self.longestLine) bytes")
            case .closed:
                _ = await process.errors.end(within: Self.grace)
                return fail(with: .ended(await process.ending + process.lastErrors))
            }
        }
    }

    /// Handles a message; false if the line is not one.
    private func receive(_ line: String) -> Bool {
        guard let message = try? JSONNode.read(line), message[["jsonrpc"]] != nil else { return false }
        guard let id = message[["id"]] else { return true }
        if let method = message[["method"]] {
            let unknown = JSONNode.object(["code": .number("-32601"), "message": .string("Method not found")])
            send(method == .string("ping") ? ["id": id, "result": .object([:])] : ["id": id, "error": unknown])
            return true
        }
        let answer: Result<String, Fault>
        if let error = message[["error"]], error != .null {
            answer = .failure(.refused(code: error[["code"]].flatMap { Int($0.text) }, message: error.string(at: "message") ?? error.text))
        } else {
            guard let result = JSONNode.member("result", of: line) else { return false }
            answer = .success(result)
        }
        state.withLock { $0.waiting[id] }?.yield(answer)
        return true
    }

    private func fail(with fault: Fault) {
        state.withLock { state in
            state.ending = state.ending ?? fault
            for answer in state.waiting.values { answer.yield(.failure(fault)) }
            state.waiting = [:]
        }
    }
}

extension JSONNode {
    /// A member of an object as it is written; nil if there is none.
    static func member(_ name: String, of json: String) -> String? { parts(of: json)?.first { $0.name == name }?.text }

    /// The string at a path of names; nil if there is none.
    func string(at path: String...) -> String? { if case .string(let text)? = self[path] { text } else { nil } }
}
