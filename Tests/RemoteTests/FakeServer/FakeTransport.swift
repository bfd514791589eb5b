import Foundation
import Synchronization
import TestSupport

@testable import Remote

/// A transport without sockets or time: what stalls lets the clock jump.
final class FakeTransport: FileTransport {
    private let service: any FakeAnswering
    private let faults: FaultPlan
    private let clock: ManualClock
    private let previous = Mutex<Reply?>(nil)
    private let open = Mutex(true)
    private let rewriting = Mutex<(@Sendable (Data) -> Data)?>(nil)

    init(to service: any FakeAnswering, faults: FaultPlan = FaultPlan(), clock: ManualClock) {
        (self.service, self.faults, self.clock) = (service, faults, clock)
    }

    /// How long a transfer of a file lasts.
    let transfer = Mutex(Duration.zero)

    /// Has results say something else from now on.
    func rewrite(_ change: @escaping @Sendable (Data) -> Data) { rewriting.withLock { $0 = change } }

    /// Whether it was not closed.
    var isOpen: Bool { open.withLock { $0 } }

    func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply {
        guard isOpen else { throw TransportFault.notSent("closed") }
        switch faults.next(path) {
        case nil: return answer(path, body, head)
        case .status(let status, let retryAfter):
            return Reply(status: status, retryAfter: retryAfter, body: Data(#"{"detail":"fault"}"#.utf8))
        case .bare(let status): return Reply(status: status, body: Data())
        case .unreached: throw TransportFault.notSent("refused")
        case .cutBefore: throw TransportFault.cut("reset")
        case .cutAfter:
            _ = answer(path, body, head)
            throw TransportFault.cut("reset")
        case .stall:
            clock.advance(by: limit)
            throw TransportFault.timedOut(limit)
        case .stallAfter:
            _ = answer(path, body, head)
            clock.advance(by: limit)
            throw TransportFault.timedOut(limit)
        case .twice:
            _ = answer(path, body, head)
            return answer(path, body, head)
        case .previous:
            guard let previous = previous.withLock({ $0 }) else { return answer(path, body, head) }
            return previous
        case .garbled:
            let reply = answer(path, body, head)
            return Reply(status: reply.status, body: reply.body.prefix(reply.body.count / 2))
        case .notFinite:
            let reply = answer(path, body, head)
            let text = String(decoding: reply.body, as: UTF8.self)
            return Reply(status: reply.status, body: Data(text.replacing(/-[0-9]+\.[0-9]+/, with: "null").utf8))
        }
    }

    func download(_ url: String, to file: URL, limit: Int, within wait: Duration) async throws -> Reply {
        let root = FakeWorld.address.url + "/api/v1/"
        guard url.hasPrefix(root) else { throw TransportFault.notSent("the host name cannot be resolved") }
        clock.advance(by: transfer.withLock { $0 })
        let reply = try await exchange(String(url.dropFirst(root.count)), body: nil, within: wait)
        guard reply.status == 200 else { return reply }
        let output = try IncomingFile(file, limit: limit)
        try output.append(reply.body)
        try output.close()
        return Reply(status: 200, body: Data())
    }

    func close() async throws { open.withLock { $0 = false } }

    private func answer(_ path: String, _ body: Data?, _ head: RequestHeaders) -> Reply {
        let reply = service.answer(path, body, head)
        guard path == RetrieveFuture.path && reply.status == 200 else { return reply }
        let change = rewriting.withLock { $0 }
        let result = Reply(status: 200, body: change?(reply.body) ?? reply.body, headers: reply.headers)
        previous.withLock { $0 = result }
        return result
    }
}
