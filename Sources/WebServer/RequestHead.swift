import HTTPTypes
import NIOHTTP1

/// A decoded request head, checked against the rules of RFC 9112 that the decoder leaves to the server.
struct RequestHead: Sendable {
    /// The request; `Host` is its authority, not one of its fields.
    let request: HTTPRequest
    /// The size of the body; nil if it is chunked.
    let bodyLength: Int?
    /// Whether the client understands a chunked response, which HTTP/1.0 does not have.
    let acceptsChunks: Bool
    /// Whether no further request can follow on the connection.
    let isLast: Bool
    /// Whether the client waits for `100 Continue` before it sends the body.
    let expectsContinue: Bool

    init(_ head: HTTPRequestHead) throws(Rejection) {
        guard let method = HTTPRequest.Method(head.method.rawValue) else { throw Rejection("invalid request method") }
        var request = try Self.request(method, target: head.uri)
        var hosts: [String] = []
        for (name, value) in head.headers {
            guard let name = HTTPField.Name(name) else { throw Rejection("invalid header field name") }
            let field = HTTPField(name: name, value: value)
            if name.canonicalName == "host" { hosts.append(field.value) } else { request.headerFields.append(field) }
        }
        acceptsChunks = head.version == .http1_1
        guard hosts.count == 1 || (hosts.isEmpty && !acceptsChunks) else { throw Rejection("a request needs exactly one Host header") }
        guard hosts.joined().utf8.allSatisfy({ 0x21...0x7E ~= $0 && !"/?#@\\,".utf8.contains($0) }) else {
            throw Rejection("invalid Host header")
        }
        // The authority of a target in absolute form takes precedence.
        request.authority = request.authority ?? hosts.first
        self.request = request
        bodyLength = try Self.bodyLength(of: head, fields: request.headerFields)
        // The decoder stops after a request for a tunnel or for another protocol.
        isLast = !acceptsChunks || !head.isKeepAlive || method == .connect || head.headers.contains(name: "upgrade")
        expectsContinue = acceptsChunks && bodyLength != 0 && request.headerFields[.expect]?.lowercased() == "100-continue"
    }

    /// A request without fields, for a target in any of the four forms of RFC 9112, section 3.2.
    private static func request(_ method: HTTPRequest.Method, target: String) throws(Rejection) -> HTTPRequest {
        if method == .connect || target.hasPrefix("/") || target == "*" {
            return HTTPRequest(method: method, scheme: "http", authority: nil, path: target)
        }
        let scheme = target.prefix { $0 != ":" }.lowercased()
        let rest = target.dropFirst(scheme.count + 3)
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        guard ["http", "https"].contains(scheme), target.dropFirst(scheme.count).hasPrefix("://"), !authority.isEmpty,
            !authority.contains("@")
        else { throw Rejection("invalid request target") }
        let path = String(rest.dropFirst(authority.count))
        return HTTPRequest(method: method, scheme: scheme, authority: String(authority), path: path.hasPrefix("/") ? path : "/" + path)
    }

    private static func bodyLength(of head: HTTPRequestHead, fields: HTTPFields) throws(Rejection) -> Int? {
        guard fields.contains(.transferEncoding) else {
            guard let length = Int(fields[.contentLength] ?? "0") else { throw Rejection("invalid Content-Length") }
            return length
        }
        let codings = head.headers[canonicalForm: "transfer-encoding"]
        guard head.version == .http1_1, !fields.contains(.contentLength), codings.last?.lowercased() == "chunked" else {
            throw Rejection("Transfer-Encoding must end in chunked, and needs HTTP/1.1 and no Content-Length")
        }
        guard codings.count == 1 else { throw Rejection("chunked is the only supported transfer coding", .notImplemented) }
        return nil
    }
}
