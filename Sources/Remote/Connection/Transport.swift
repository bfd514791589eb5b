import Autodidact
import Foundation

/// The HTTP layer between a connection and a service.
protocol Transport: Sendable {
    /// One request (GET if it has no body), and the whole answer.
    ///
    /// - Throws: `TransportFault`, or `CancellationError`.
    func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply

    /// Closes the connections.
    func close() async throws
}

/// The headers that differ from request to request, and the receiver of a streamed answer.
struct RequestHeaders: Sendable {
    static let json = "application/json"
    static let protobuf = "application/x-protobuf"

    var contentType = json
    var accept = json
    /// Sent in place of the transport's key.
    var token: Secret?
    /// Gets the body of a successful `text/event-stream` piece by piece, which the reply then lacks.
    var receiveEvents: (@Sendable (Data) -> Void)?
}

/// A transport that fetches files too.
protocol FileTransport: Transport {
    /// Downloads an absolute URL that a service has named into a file; on success the reply's body is empty.
    ///
    /// The key is sent only to the service itself.
    /// - Parameters:
    ///   - limit: The maximum size of the file in bytes.
    ///   - wait: The idle timeout.
    /// - Throws: `TransportFault`, `CancellationError`, or `TinkerError.unwritable`.
    func download(_ url: String, to file: URL, limit: Int, within wait: Duration) async throws -> Reply
}

extension Transport {
    /// Sends one request and captures its reply or fault.
    ///
    /// - Throws: `CancellationError`.
    func attempt(_ path: String, body: Data?, head: RequestHeaders = RequestHeaders(), within limit: Duration) async throws
        -> Attempt.Result
    {
        try await Attempt.Result(of: { try await exchange(path, body: body, head: head, within: limit) })
    }

    /// One request and its answer, both in JSON.
    func exchange(_ path: String, body: Data?, within limit: Duration) async throws -> Reply {
        try await exchange(path, body: body, head: RequestHeaders(), within: limit)
    }
}

/// An HTTP response of any status.
struct Reply: Sendable, Hashable {
    let status: Int
    /// The status whose retry rules apply, if the actual one says too little.
    var actsAs: Int?
    /// The wait that the service asks for, if any.
    var retryAfter: Duration?
    let body: Data
    /// The `Location` header as it was written; nil if there is none.
    var location: String?
    /// The headers by their lower-case names; the first of each name.
    var headers: [String: String] = [:]

    var isSuccess: Bool { 200...299 ~= status }

    /// Whether the body is protobuf.
    var isProtobuf: Bool { headers["content-type"]?.lowercased().hasPrefix(RequestHeaders.protobuf) ?? false }
}

/// How an exchange failed without an answer.
enum TransportFault: Error, Sendable, Hashable {
    /// Requests of this kind cannot be made on this machine.
    case impossible(String)
    /// The request has not reached the service.
    case notSent(String)
    /// The request was on its way, and no whole answer came.
    case cut(String)
    /// No whole answer came in time.
    case timedOut(Duration)
    /// The response exceeds the size limit.
    case tooLong(bytes: Int)
}
