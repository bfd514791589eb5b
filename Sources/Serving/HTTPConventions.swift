import Autodidact
import HTTPTypes
import WebServer

/// Bearer authentication (RFC 6750); without a token, every request is admitted.
struct Bearer: Sendable {
    let token: Secret?

    /// Whether the request's `Authorization` header has the token.
    func admits(_ head: HTTPRequest) -> Bool {
        guard let token else { return true }
        let scheme = "bearer "
        guard let value = head.headerFields[.authorization], value.prefix(scheme.count).lowercased() == scheme else { return false }
        return token.matches(value.dropFirst(scheme.count).drop { $0 == " " })
    }
}

extension HTTPRequest {
    /// Whether the connection cannot be reused: the client asks to close it, for a tunnel, or for another protocol.
    var endsConnection: Bool {
        method == .connect || headerFields[.connection].map { $0.lowercased() != "keep-alive" } ?? false
    }

    /// The path without its query.
    var barePath: Substring { (path ?? "").prefix { $0 != "?" } }
}

extension Response {
    /// A response to a request, with a text as its body.
    ///
    /// - Parameter endsConnection: Whether the connection closes after it.
    init(to head: HTTPRequest, _ status: HTTPResponse.Status, _ text: String, _ fields: HTTPFields, endsConnection: Bool) {
        var headers: HTTPFields = [.cacheControl: "no-store"]
        for field in fields { headers[field.name] = field.value }
        if endsConnection { headers[.connection] = "close" }
        // A response to HEAD has no body, but states the length that GET would return (RFC 9110, section 8.6).
        if head.method == .head { headers[.contentLength] = "\(text.utf8.count)" }
        self.init(status: status, headers: headers, body: ResponseBody(Array((head.method == .head ? "" : text).utf8)))
    }
}
