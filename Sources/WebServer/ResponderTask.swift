import HTTPTypes
import NIOCore

/// The asynchronous side of an exchange: it runs the responder, and passes the response to the event loop.
struct ResponderTask: Sendable {
    private let server: HTTPServer
    private let head: HTTPRequest
    private let exchange: NIOLoopBound<Exchange>
    private let loop: any EventLoop

    init(_ server: HTTPServer, exchange: Exchange, on loop: any EventLoop) {
        (self.server, head, self.exchange, self.loop) = (server, exchange.head.request, NIOLoopBound(exchange, eventLoop: loop), loop)
    }

    func run() async {
        let response: Response
        do {
            response = try await server.respond(Request(head: head, body: RequestBody { await collectBody(upTo: $0) }))
        } catch is ConnectionReset {
            return onLoop { $0.reset() }
        } catch let fault as BodyFault {
            response = fault.rejection.response
        } catch {
            if !Task.isCancelled { server.notice(.failure("\(type(of: error))")) }
            response = Response(status: .internalServerError, headers: [.connection: "close"])
        }
        onLoop { $0.respond(response) }
        guard response.body.whole == nil else { return }
        do {
            try await response.body.write { try await write($0) }
            onLoop { $0.finish(closing: false) }
        } catch is ConnectionEnded {
            onLoop { $0.finish(closing: true) }
        } catch is ConnectionReset {
            onLoop { $0.reset() }
        } catch {
            onLoop { $0.truncate() }
        }
    }

    private func collectBody(upTo limit: Int) async -> Exchange.Body {
        do { return try await loop.flatSubmit { exchange.value.collectBody(upTo: limit) }.get() } catch { return .failure(.ended) }
    }

    private func write(_ bytes: [UInt8]) async throws {
        // A write fails only if the connection is closed, which has also cancelled this task.
        do { try await loop.flatSubmit { exchange.value.write(bytes) }.get() } catch { throw CancellationError() }
    }

    private func onLoop(_ work: @escaping @Sendable (Exchange) -> Void) { loop.execute { work(exchange.value) } }
}
