package import HTTPTypes

/// An HTTP request as a responder receives it.
package struct Request: Sendable {
    package let head: HTTPRequest
    package let body: RequestBody

    /// A request; tests make one without a connection.
    package init(head: HTTPRequest, body: RequestBody = RequestBody()) { (self.head, self.body) = (head, body) }
}

/// The body of a request, which the server reads only on demand.
package struct RequestBody: Sendable {
    private let read: @Sendable (Int) async -> Result<[UInt8], BodyFault>

    /// A body in memory.
    package init(_ bytes: [UInt8] = []) {
        read = { $0 < bytes.count ? .failure(.tooLarge) : .success(bytes) }
    }

    /// A body that arrives over a connection; `read` receives its maximum size.
    init(read: @escaping @Sendable (Int) async -> Result<[UInt8], BodyFault>) { self.read = read }

    /// Reads the whole body, of at most `limit` bytes.
    ///
    /// Call this only once.
    package func collect(upTo limit: Int) async throws(BodyFault) -> [UInt8] { try await read(limit).get() }
}

/// A failure to read a request's body.
///
/// If a responder lets it propagate, the server responds with the matching status.
package enum BodyFault: Error, Hashable, Sendable {
    /// The body exceeds the limit.
    case tooLarge
    /// The chunked framing is invalid.
    case malformed
    /// The client closed the connection before the end of the body.
    case ended
    /// The body did not arrive in time.
    case timedOut

    var rejection: Rejection {
        switch self {
        case .tooLarge: Rejection("the request body is too large", .contentTooLarge)
        case .malformed: Rejection("the chunked encoding of the request body is invalid")
        case .ended: Rejection("the request body is incomplete")
        case .timedOut: Rejection("the request body did not arrive in time", .requestTimeout)
        }
    }
}

/// An error response of the server itself, after which it closes the connection.
struct Rejection: Error {
    let response: Response

    init(_ reason: String, _ status: HTTPResponse.Status = .badRequest) {
        let headers: HTTPFields = [.contentType: "text/plain", .connection: "close"]
        response = Response(status: status, headers: headers, body: ResponseBody(Array("\(reason)\n".utf8)))
    }
}
