import Foundation
import HTTPTypes
import TestSupport
import WebServer

@testable import Remote

/// The tests' service over HTTP, on a free port of loopback.
struct FakeTinkerServer {
    let service: any FakeAnswering
    let faults: FaultPlan
    /// What requests must carry, and where.
    var key: String?
    var keyField = "X-API-Key"
    /// Whether a key is none of its business.
    var refusesKeys = false
    /// Where the paths of the service begin.
    var root = "/api/v1/"

    /// Does some work while the service can be reached at the address that the work is given; it has ended when this returns or throws.
    func serving<Result: Sendable>(_ work: @escaping @Sendable (String) async throws -> Result) async throws -> Result {
        let responder = FakeResponder(server: self)
        var server = HTTPServer.patient { try await responder.respond(to: $0) }
        server.limits.bodyBytes = FakeResponder.bodyBytes
        // Clients are closed by the work, so that nothing is open for long after it.
        server.patience = .seconds(60)
        return try await server.serving { port in
            // Whoever is held back is let go at the end of the work.
            defer { faults.letGo() }
            return try await work("http://127.0.0.1:\(port)")
        }.result
    }
}

/// Hands requests to the service.
private struct FakeResponder: Sendable {
    static let bodyBytes = 16 << 20
    let server: FakeTinkerServer

    private var service: any FakeAnswering { server.service }

    func respond(to request: Request) async throws -> Response {
        let place = request.head.path ?? ""
        guard place.hasPrefix(server.root) else { return response(.fake(404, ["detail": "Not Found"])) }
        let path = String(place.dropFirst(server.root.count))
        if let key = server.key, let name = HTTPField.Name(server.keyField), request.head.headerFields[name] != key {
            return response(.fake(401, ["detail": "Invalid API key"]))
        }
        if server.refusesKeys, let name = HTTPField.Name(server.keyField), request.head.headerFields[name] != nil {
            return response(.fake(400, ["detail": "a key that is not for this place"]))
        }
        let body = try await request.body.collect(upTo: Self.bodyBytes)
        let data = request.head.method == .get ? nil : Data(body)
        let head = RequestHeaders(contentType: request.head.headerFields[.contentType] ?? RequestHeaders.json)
        switch server.faults.next(path) {
        case nil: return response(service.answer(path, data, head))
        case .status(let status, let retryAfter):
            return response(Reply(status: status, retryAfter: retryAfter, body: Data(#"{"detail":"fault"}"#.utf8)))
        case .bare(let status): return response(Reply(status: status, body: Data()))
        case .cutBefore: return cut
        case .cutAfter:
            _ = service.answer(path, data, head)
            return cut
        case .twice:
            _ = service.answer(path, data, head)
            return response(service.answer(path, data, head))
        case .garbled:
            let reply = service.answer(path, data, head)
            return response(Reply(status: reply.status, body: reply.body.prefix(reply.body.count / 2)))
        case .stall:
            await server.faults.hold()
            return response(service.answer(path, data, head))
        case .unreached, .stallAfter, .previous, .notFinite:
            // What needs the service's side is tested without sockets.
            throw FakeRefusal(status: 0, detail: "not a fault of this server")
        }
    }

    private func response(_ reply: Reply) -> Response {
        var headers: HTTPFields = [.contentType: reply.headers["content-type"] ?? RequestHeaders.json]
        if let wait = reply.retryAfter { headers[.retryAfter] = "\(wait / .seconds(1))" }
        // A redirection that a client must not follow with its key.
        if (300...399).contains(reply.status) { headers[.location] = reply.location ?? "http://127.0.0.1:1/elsewhere" }
        return Response(status: .init(code: reply.status), headers: headers, body: ResponseBody(Array(reply.body)))
    }

    /// An answer that ends before its length is reached.
    private var cut: Response {
        Response(
            status: .ok, headers: [.contentType: "application/json"],
            body: ResponseBody(length: 1000) { write in
                try await write(Array("{".utf8))
                throw FakeRefusal(status: 0, detail: "cut")
            })
    }
}
