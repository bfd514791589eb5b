import Autodidact
import Foundation

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The HTTP layer between a connection and a service.
protocol Transport: Sendable {
    /// One request (GET if it has no body), and the whole answer.
    ///
    /// - Throws: `TransportFault`, or `CancellationError`.
    func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply

    /// Closes the connections.
    func close() async throws
}

/// The headers that differ from request to request.
struct RequestHeaders: Sendable {
    static let json = "application/json"
    static let protobuf = "application/x-protobuf"

    var contentType = json
    var accept = json
    /// Sent in place of the transport's key.
    var token: Secret?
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
    func attempt(_ path: String, body: Data?, head: RequestHeaders = RequestHeaders(), within limit: Duration) async throws -> Attempt.Result {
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

/// An HTTP transport with persistent connections.
///
/// Redirections are not followed, because the key would go with them.
struct HTTPTransport: FileTransport {
    /// How many requests wait for results at once.
    private static let connections = 64

    private let root: String
    private let key: (header: String, value: Secret, prefix: String)?
    private let client = WebClient(connections: Self.connections)

    /// A transport to a service of the Tinker API; the key goes into `X-API-Key`.
    init(to url: String, key: Secret?) {
        self.init(root: "\(url)/api/v1/", key: key.map { ("X-API-Key", $0, "") })
    }

    /// A transport to an OpenAI-compatible endpoint, whose paths lie below `url`; the key goes into `Authorization`.
    init(toEndpoint url: String, key: Secret?) {
        self.init(root: "\(url)/", key: key.map { ("Authorization", $0, "Bearer ") })
    }

    private init(root: String, key: (header: String, value: Secret, prefix: String)?) { (self.root, self.key) = (root, key) }

    /// The whole address of a path.
    func address(of path: String) -> String { root + path }

    func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply {
        var request = WebClient.Request(url: address(of: path), headers: ["Accept: \(head.accept)"] + authorization(head.token))
        if let body {
            request.headers.append("Content-Type: \(head.contentType)")
            request.body = body
        }
        request.total = limit
        return try await client.answer(to: request)
    }

    func download(_ url: String, to file: URL, limit: Int, within wait: Duration) async throws -> Reply {
        var request = WebClient.Request(url: url, file: WebClient.Destination(place: file, limit: limit))
        // For other hosts, such as an object store, the signed URL is the authorization.
        if url.hasPrefix(root) { request.headers += authorization(nil) }
        request.idle = wait
        return try await client.answer(to: request)
    }

    func close() async throws { client.close() }

    private func authorization(_ token: Secret?) -> [String] {
        key.map { ["\($0.header): \($0.prefix)\((token ?? $0.value).revealed)"] } ?? []
    }
}

/// A failed request as libcurl reports it.
struct WebFailure {
    /// The numbers of libcurl's errors that mean something of their own here.
    private enum Code {
        static let unknownProxy = 5, unknownHost = 6, noConnection = 7, timeout = 28, noEncryption = 35
        static let partial = 18, nothing = 52, untrusted = 60, notSentAgain = 65, noTrustRoots = 77
    }

    /// libcurl's number (CURLcode).
    let code: Int
    /// The `errno`, or 0 if there is none.
    let systemError: CInt
    /// Whether the request could be sent.
    let wasConnected: Bool
    /// libcurl's error message.
    let said: String

    /// The transport fault that this failure amounts to.
    ///
    /// A request counts as sent unless it is known to have failed earlier.
    func fault(limit: Duration) -> TransportFault {
        if !wasConnected { return .notSent(reason) }
        return code == Code.timeout ? .timedOut(limit) : .cut(reason)
    }

    /// The cause for messages; unusual causes are given in libcurl's words.
    var reason: String {
        switch code {
        case Code.unknownHost: "the host name cannot be resolved"
        case Code.unknownProxy: "the proxy's host name cannot be resolved"
        case Code.timeout where !wasConnected: "the connection timed out"
        case Code.untrusted: "the server's certificate is not trusted by this machine"
        case Code.noTrustRoots: "the CA certificate file in SSL_CERT_FILE cannot be read"
        case Code.noEncryption where said.lowercased().contains("wrong version number"):
            "the server does not use TLS; write http, not https"
        case Code.noEncryption: "the TLS handshake failed: \(said)"
        case Code.partial, Code.nothing, Code.notSentAgain: systemReason ?? "the server closed the connection"
        default: systemReason ?? said
        }
    }

    private var systemReason: String? {
        switch systemError {
        case ECONNREFUSED: "connection refused"
        case ECONNRESET, EPIPE: "the server reset the connection"
        case ETIMEDOUT: "the connection timed out"
        case EHOSTUNREACH, ENETUNREACH, ENETDOWN, EHOSTDOWN: "no route to host"
        default: nil
        }
    }
}

/// Checks of the URL in a remote model's name: scheme, host, port and path.
enum WebAddress {
    static let schemes = ["http://", "https://"]

    /// The URL without a trailing slash; nil if its host or port is invalid, or it has parts other than host, port and path.
    static func url(scheme: String, place: Substring) -> String? {
        let place = place.hasSuffix("/") ? place.dropLast() : place
        let isPlain = place.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "@") && $0 != UInt8(ascii: "?") }
        guard isPlain, hasUsablePort(place), let host = URLComponents(string: scheme + place)?.host, !host.isEmpty else { return nil }
        return scheme + place
    }

    /// Whether the port, if there is one, is valid: HTTP clients crash on invalid ports.
    private static func hasUsablePort(_ place: Substring) -> Bool {
        let machine = place.prefix { $0 != "/" }
        // Colons within brackets are those of an IPv6 address.
        guard let colon = machine.lastIndex(of: ":"), !machine[colon...].contains("]") else { return true }
        return UInt16(machine[machine.index(after: colon)...]).map { $0 > 0 } ?? false
    }

    /// Whether a URL that a service has named may be downloaded: it is HTTP or HTTPS, and cleartext only if the service is.
    static func isDownloadable(_ address: String, namedBy service: String) -> Bool {
        guard let url = URL(string: address), let scheme = url.scheme, schemes.contains(scheme + "://"), url.host?.isEmpty == false,
            scheme == "https" || !service.hasPrefix("https://")
        else { return false }
        // HTTP clients crash on invalid ports.
        return url.port.map { 1...Int(UInt16.max) ~= $0 } ?? true
    }

    /// Whether requests are sent in cleartext: plain HTTP to another machine.
    static func isCleartext(_ url: String) -> Bool { url.hasPrefix("http://") && !isLoopback(url) }

    /// Whether the URL's host is a loopback address.
    static func isLoopback(_ url: String) -> Bool {
        guard let host = URLComponents(string: url)?.host else { return false }
        return host == "localhost" || host == "::1" || host == "[::1]" || host.hasPrefix("127.")
    }
}
