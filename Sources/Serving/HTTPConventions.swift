import Autodidact
import HTTPTypes
import WebServer

/// Bearer authentication (RFC 6750); without a token, every request is admitted.
struct Bearer: Sendable {
    let token: Secret?
    /// The token that alone opens the owner's routes, and all others too; nil if `token` opens them.
    var ownerToken: Secret?

    /// Whether the owner's routes need a token.
    var guardsOwner: Bool { (ownerToken ?? token) != nil }

    /// Whether the request's `Authorization` header has one of the tokens.
    func admits(_ head: HTTPRequest) -> Bool { token == nil || has(token, head) || hasOwnerToken(head) }

    func hasOwnerToken(_ head: HTTPRequest) -> Bool { has(ownerToken, head) }

    /// Whether the request may use the owner's routes.
    func admitsOwner(_ head: HTTPRequest) -> Bool { ownerToken == nil ? admits(head) : hasOwnerToken(head) }

    /// Throws unless the request may use the owner's routes.
    func checkOwner(_ head: HTTPRequest) throws(Refused) {
        if admitsOwner(head) { return }
        guard ownerToken != nil else { throw Refused(.unauthorized) }
        let message = "only the owner may do this: send the owner's token as 'Authorization: Bearer TOKEN'"
        throw Refused(.invalid(message, code: "owner_only", status: has(token, head) ? .forbidden : .unauthorized))
    }

    private func has(_ token: Secret?, _ head: HTTPRequest) -> Bool {
        head.bearerToken.map { token?.matches($0) == true } ?? false
    }
}

extension HTTPFields {
    /// The header fields of server-sent events; nginx would otherwise hold events back until its buffer is full.
    static var eventStream: HTTPFields {
        var fields: HTTPFields = [.contentType: "text/event-stream; charset=utf-8", .cacheControl: "no-store"]
        if let buffering = HTTPField.Name("X-Accel-Buffering") { fields[buffering] = "no" }
        return fields
    }
}

extension HTTPRequest {
    /// Whether the connection cannot be reused: the client asks to close it, for a tunnel, or for another protocol.
    var endsConnection: Bool {
        method == .connect || headerFields[.connection].map { $0.lowercased() != "keep-alive" } ?? false
    }

    /// The token in its `Authorization` header; nil if that has another scheme, or is absent.
    var bearerToken: Substring? {
        let scheme = "bearer "
        guard let value = headerFields[.authorization], value.prefix(scheme.count).lowercased() == scheme else { return nil }
        return value.dropFirst(scheme.count).drop { $0 == " " }
    }

    /// The values of the header fields with this lower-case name.
    func values(of name: String) -> [String] { headerFields.filter { $0.name.canonicalName == name }.map(\.value) }

    /// Whether the request says that it comes from the server's own page.
    var isOfOwnPage: Bool { values(of: "x-requested-with") == ["autodidact"] }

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
