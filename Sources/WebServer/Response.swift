package import HTTPTypes

/// An HTTP response.
///
/// The server sets `Date` and the framing fields, but keeps a `Content-Length` in a response to HEAD. `Connection: close` makes it close
/// the connection after the response.
package struct Response: Sendable {
    package var status: HTTPResponse.Status
    package var headers: HTTPFields
    package var body: ResponseBody

    package init(status: HTTPResponse.Status, headers: HTTPFields = [:], body: ResponseBody = ResponseBody()) {
        (self.status, self.headers, self.body) = (status, headers, body)
    }

    /// Whether the status forbids a body (RFC 9110, section 6.4.1).
    var isBodiless: Bool { status.kind == .informational || status == .noContent || status == .notModified }
}

/// The body of a response, in memory or streamed.
package struct ResponseBody: Sendable {
    /// Sends a piece of a body.
    ///
    /// It returns once the socket has taken the piece, and throws if the connection is closed.
    package typealias Writer = @Sendable ([UInt8]) async throws -> Void

    /// The size in bytes; nil if it is not known in advance.
    package let length: Int?
    /// Writes the whole body.
    package let write: @Sendable (Writer) async throws -> Void
    /// The bytes, unless the body is streamed.
    let whole: [UInt8]?

    /// A body in memory.
    package init(_ bytes: [UInt8] = []) {
        (length, whole) = (bytes.count, bytes)
        write = { writer in if !bytes.isEmpty { try await writer(bytes) } }
    }

    /// A streamed body, each piece of which is sent at once.
    ///
    /// - Parameters:
    ///   - length: The size in bytes; nil if it is not known in advance.
    ///   - write: Writes the whole body. Throwing `ConnectionEnded` completes the response and closes the connection; any other error
    ///     truncates the response in a way that the client can detect.
    package init(length: Int? = nil, write: @escaping @Sendable (Writer) async throws -> Void) {
        (self.length, self.write, whole) = (length, write, nil)
    }
}

/// The error that a streamed body throws to complete the response and then close the connection.
package struct ConnectionEnded: Error {
    package init() {}
}

/// The error that a responder or a streamed body throws to reset the TCP connection.
package struct ConnectionReset: Error {
    package init() {}
}
