import HTTPTypes
import WebServer

// The body of a request; the methods throw `Refused`, or `BodyFault` if the client does not deliver it.
extension Request {
    /// Whether the head announces a body.
    var hasBody: Bool { head.headerFields[.transferEncoding] != nil || (head.headerFields[.contentLength] ?? "0") != "0" }

    /// Reads a body whose content type must be JSON.
    func json(within limits: ServerLimits) async throws -> [UInt8] {
        let type = head.headerFields[.contentType] ?? ""
        // A page of another site cannot make a browser send this type without a CORS preflight.
        guard type.prefix(while: { $0 != ";" }).lowercased().filter({ $0 != " " }) == "application/json" else {
            throw Refused(.invalid("the content type must be application/json", status: .unsupportedMediaType))
        }
        return try await bytes(upTo: limits.bodyBytes)
    }

    /// Reads a body of any type.
    func bytes(upTo limit: Int) async throws -> [UInt8] {
        let tooLarge = Refused(
            .invalid("the request body may have at most \(limit) bytes", code: "request_too_large", status: .contentTooLarge))
        if let length = head.headerFields[.contentLength], Int(length).map({ $0 > limit }) ?? true { throw tooLarge }
        do {
            return try await body.collect(upTo: limit)
        } catch .tooLarge {
            throw tooLarge
        }
    }

    /// Reads a body that must be empty, or a JSON object without members.
    func refuseFields(within limits: ServerLimits) async throws {
        let body = try await json(within: limits)
        if !body.isEmpty { try RequestFields(body).refuseRest() }
    }
}
