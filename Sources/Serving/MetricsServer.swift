public import Autodidact
import HTTPTypes
public import Logging
import WebServer

/// An HTTP server of Prometheus metrics that runs for the duration of some work.
public struct MetricsServer: Sendable {
    /// How long requests that are open at the end of the work may take to drain.
    private static let patience = Duration.seconds(1)

    private let address: ListenAddress
    private let token: Secret?
    private let logger: Logger
    private let text: @Sendable () -> String
    /// Only tests change these.
    var limits = ServerLimits()

    /// A server that does not listen yet.
    ///
    /// - Parameters:
    ///   - token: The bearer token that clients must send; nil for no authentication, which is allowed only on loopback.
    ///   - logger: Receives the server's warnings and errors, never the contents of requests.
    ///   - text: Returns the current metrics.
    /// - Throws: `ListeningError.noToken` if other machines can reach the address and there is no token.
    public init(
        at address: ListenAddress, token: Secret?, logger: Logger, text: @escaping @Sendable () -> String
    ) throws(ListeningError) {
        guard token != nil || address.isLoopback else { throw .noToken(address) }
        (self.address, self.token, self.logger, self.text) = (address, token, logger, text)
    }

    /// Serves the metrics while `work` runs; the server has shut down when this returns or throws.
    ///
    /// - Parameters:
    ///   - failed: Called with the reason if the server fails before the work ends; the work continues.
    ///   - work: Starts once the server listens, and receives the address with the bound port.
    /// - Throws: `ListeningError.cannotListen` before the work starts; otherwise the error of the work.
    public func serving<Result: Sendable>(
        failed: @escaping @Sendable (String) -> Void, perform work: @escaping @Sendable (ListenAddress) async throws -> Result
    ) async throws -> Result {
        let responder = MetricsResponder(token: token, limits: limits, text: text)
        let host = HostedApplication(address: address, limits: limits, patience: Self.patience, logger: logger) {
            responder.respond(to: $0)
        }
        return try await host.serving(failed: failed, perform: work).result
    }
}

/// The request handler of the metrics server, whose only route is `GET /metrics`.
struct MetricsResponder: Sendable {
    /// The bearer token that clients must send; nil for no authentication.
    let token: Secret?
    /// Only the size of a body matters here.
    var limits = ServerLimits()
    /// Returns the current metrics.
    let text: @Sendable () -> String

    func respond(to request: Request) -> Response {
        let head = request.head
        // An unauthorized client learns nothing about the routes, and keeps no connection.
        guard Bearer(token: token).admits(head) else {
            return answer(
                head, .unauthorized, "a bearer token is required\n", [.wwwAuthenticate: "Bearer realm=\"autodidact\""], isLast: true)
        }
        let isLast = isLast(head)
        guard head.barePath == "/metrics" else { return answer(head, .notFound, "not found; the only path is /metrics\n", isLast: isLast) }
        guard head.method == .get else { return answer(head, .methodNotAllowed, "only GET is allowed\n", [.allow: "GET"], isLast: isLast) }
        if isTooLarge(head.headerFields) { return answer(head, .contentTooLarge, "GET /metrics takes no request body\n", isLast: true) }
        return answer(head, .ok, text(), [.contentType: "text/plain; version=0.0.4; charset=utf-8"], isLast: isLast)
    }

    /// Whether the connection must close after the response, for example because of a body that is too large to discard.
    private func isLast(_ head: HTTPRequest) -> Bool { isTooLarge(head.headerFields) || head.endsConnection }

    private func isTooLarge(_ headers: HTTPFields) -> Bool {
        if headers[.transferEncoding] != nil { return true }
        guard let length = headers[.contentLength] else { return false }
        return Int(length).map { $0 > limits.bodyBytes } ?? true
    }

    private func answer(
        _ head: HTTPRequest, _ status: HTTPResponse.Status, _ text: String, _ more: HTTPFields = [:], isLast: Bool
    ) -> Response {
        var headers: HTTPFields = [.contentType: "text/plain; charset=utf-8"]
        for field in more { headers[field.name] = field.value }
        return Response(to: head, status, text, headers, endsConnection: isLast)
    }
}
