import Autodidact
import Foundation

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// What carries requests to a service and answers back.
protocol Transport: Sendable {
    /// One request (GET if it has no body), and the whole answer.
    ///
    /// - Throws: `TransportFault`, or `CancellationError`.
    func exchange(_ path: String, body: Data?, head: RequestHead, within limit: Duration) async throws -> Reply

    /// Lets go of its connections.
    func close() async throws
}

/// The headers that differ from request to request.
struct RequestHead: Sendable {
    static let json = "application/json"
    static let protobuf = "application/x-protobuf"

    var contentType = json
    var accept = json
    /// Sent in place of the transport's key.
    var token: Secret?
}

/// A transport that fetches files too.
protocol FileTransport: Transport {
    /// Writes into a file what lies at a whole address, as a service has named it; the reply's body is empty where it is a success.
    ///
    /// The key goes along to the service itself, and to nobody else.
    /// - Parameters:
    ///   - limit: The most bytes of the file.
    ///   - wait: How long nothing may come.
    /// - Throws: `TransportFault`, `CancellationError`, or `TinkerError.unwritable`.
    func download(_ url: String, to file: URL, limit: Int, within wait: Duration) async throws -> Reply
}

extension Transport {
    /// One request, with whatever came of it.
    ///
    /// - Throws: `CancellationError`.
    func attempt(_ path: String, body: Data?, head: RequestHead = RequestHead(), within limit: Duration) async throws -> Attempt.Result {
        try await Attempt.Result(of: { try await exchange(path, body: body, head: head, within: limit) })
    }

    /// One request and its answer, both in JSON.
    func exchange(_ path: String, body: Data?, within limit: Duration) async throws -> Reply {
        try await exchange(path, body: body, head: RequestHead(), within: limit)
    }
}

/// An answer, whatever its status.
struct Reply: Sendable, Hashable {
    let status: Int
    /// The status by whose rules it is waited for, where its own says too little.
    var actsAs: Int?
    /// Seconds, where the service says how long to wait.
    var retryAfter: Duration?
    let body: Data
    /// Where it leads, as it was written; nil where it leads nowhere.
    var location: String?
    /// The fields of its head by their names in lower case, of several of a name the first.
    var headers: [String: String] = [:]

    /// Whether the body is protobuf.
    var isProtobuf: Bool { headers["content-type"]?.lowercased().hasPrefix(RequestHead.protobuf) ?? false }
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
    /// The answer is longer than is read.
    case tooLong(bytes: Int)
}

/// Requests over HTTP, by connections that are kept.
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

    func exchange(_ path: String, body: Data?, head: RequestHead, within limit: Duration) async throws -> Reply {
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
        // Elsewhere, as in a store of files, the address itself is the permission.
        if url.hasPrefix(root) { request.headers += authorization(nil) }
        request.idle = wait
        return try await client.answer(to: request)
    }

    func close() async throws { client.close() }

    private func authorization(_ token: Secret?) -> [String] {
        key.map { ["\($0.header): \($0.prefix)\((token ?? $0.value).revealed)"] } ?? []
    }
}

/// How libcurl says that a request came to no whole answer.
struct WebFailure {
    /// The numbers of libcurl's errors that mean something of their own here.
    private enum Code {
        static let unknownProxy = 5, unknownHost = 6, noConnection = 7, timeout = 28, noEncryption = 35
        static let partial = 18, nothing = 52, untrusted = 60, notSentAgain = 65, noTrustRoots = 77
    }

    /// libcurl's number (CURLcode).
    let code: Int
    /// The system's number, 0 where there is none.
    let systemError: CInt
    /// Whether the request could be sent.
    let wasConnected: Bool
    /// libcurl's own words.
    let said: String

    /// What it means for the request.
    ///
    /// Whatever is not known to have failed before it was sent counts as sent.
    func fault(limit: Duration) -> TransportFault {
        if !wasConnected { return .notSent(reason) }
        return code == Code.timeout ? .timedOut(limit) : .cut(reason)
    }

    /// The cause for people; what is not usual is told in the library's words.
    var reason: String {
        switch code {
        case Code.unknownHost: "no machine is known by that name"
        case Code.unknownProxy: "no machine is known by the name of the proxy"
        case Code.timeout where !wasConnected: "no connection came about in time"
        case Code.untrusted: "the server's certificate is not trusted by this machine"
        case Code.noTrustRoots: "the file of certificates that SSL_CERT_FILE names cannot be read"
        case Code.noEncryption where said.lowercased().contains("wrong version number"):
            "the server answers without encryption; write http, not https"
        case Code.noEncryption: "no encrypted connection could be agreed on: \(said)"
        case Code.partial, Code.nothing, Code.notSentAgain: systemReason ?? "the server closed the connection"
        default: systemReason ?? said
        }
    }

    private var systemReason: String? {
        switch systemError {
        case ECONNREFUSED: "nothing listens there"
        case ECONNRESET, EPIPE: "the server broke the connection off"
        case ETIMEDOUT: "no connection came about in time"
        case EHOSTUNREACH, ENETUNREACH, ENETDOWN, EHOSTDOWN: "no way leads to that machine"
        default: nil
        }
    }
}

/// The part of a remote model's name that says where it is: scheme, host, port and path.
enum WebPlace {
    static let schemes = ["http://", "https://"]

    /// The address of a place, without a slash at its end; nil where it names no machine or port, or has more than a path in it.
    static func url(scheme: String, place: Substring) -> String? {
        let place = place.hasSuffix("/") ? place.dropLast() : place
        let isPlain = place.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "@") && $0 != UInt8(ascii: "?") }
        guard isPlain, hasUsablePort(place), let host = URLComponents(string: scheme + place)?.host, !host.isEmpty else { return nil }
        return scheme + place
    }

    /// Whether the port is one, where there is any: clients end the process on others.
    private static func hasUsablePort(_ place: Substring) -> Bool {
        let machine = place.prefix { $0 != "/" }
        // Colons within brackets are those of an IPv6 address.
        guard let colon = machine.lastIndex(of: ":"), !machine[colon...].contains("]") else { return true }
        return UInt16(machine[machine.index(after: colon)...]).map { $0 > 0 } ?? false
    }

    /// Whether a file may be fetched from an address that a service has named: on the web, and not in clear where the service is not.
    static func isOfFile(_ address: String, namedBy service: String) -> Bool {
        guard let url = URL(string: address), let scheme = url.scheme, schemes.contains(scheme + "://"), url.host?.isEmpty == false,
            scheme == "https" || !service.hasPrefix("https://")
        else { return false }
        // Clients end the process on others.
        return url.port.map { 1...Int(UInt16.max) ~= $0 } ?? true
    }

    /// Whether what is sent can be read on its way: plain HTTP to another machine.
    static func isInClear(_ url: String) -> Bool { url.hasPrefix("http://") && !isThisMachine(url) }

    /// Whether an address is one of loopback.
    static func isThisMachine(_ url: String) -> Bool {
        guard let host = URLComponents(string: url)?.host else { return false }
        return host == "localhost" || host == "::1" || host == "[::1]" || host.hasPrefix("127.")
    }
}
