import HTTPTypes
import Texts

/// An error response in the format of the OpenAI API.
struct APIError: Error, Hashable, CustomStringConvertible {
    var status: HTTPResponse.Status
    /// The message for people.
    let message: String
    /// The kind of error; `invalid_request_error` if the request is at fault.
    let type: String
    /// The parameter at fault.
    var parameter: String?
    /// The error code for programs.
    let code: String?
    /// The value of `Retry-After`, in seconds.
    var retryAfter: Int?
    /// The value of `Allow`, if the method was wrong.
    var allowed: String?

    var description: String { message }

    /// The body of the response.
    var json: JSONNode {
        .object([
            "error": .object([
                "message": .string(message), "type": .string(type), "param": parameter.map(JSONNode.string) ?? .null,
                "code": code.map(JSONNode.string) ?? .null,
            ])
        ])
    }

    /// The members of the event `error` in a stream of `responses`.
    var eventMembers: [String: JSONNode] { ["code": code.map(JSONNode.string) ?? .null, "message": .string(message), "param": .null] }

    /// The header fields of the response.
    var fields: HTTPFields {
        var fields: HTTPFields = [.contentType: "application/json"]
        if let retryAfter { fields[.retryAfter] = "\(retryAfter)" }
        if let allowed { fields[.allow] = allowed }
        if status == .unauthorized { fields[.wwwAuthenticate] = "Bearer realm=\"autodidact\"" }
        return fields
    }

    /// An invalid request.
    static func invalid(_ message: String, parameter: String? = nil, code: String? = nil, status: HTTPResponse.Status = .badRequest) -> Self
    {
        APIError(status: status, message: message, type: "invalid_request_error", parameter: parameter, code: code)
    }

    /// A parameter of the wrong type.
    static func wrongType(_ parameter: String, is node: JSONNode, expected: String) -> Self {
        .invalid("'\(parameter.shown)' must be \(expected), not \(node.apiKind)", parameter: parameter.shown, code: "invalid_type")
    }

    /// A value that this server does not support.
    static func unsupported(_ parameter: String, _ why: String) -> Self {
        .invalid("'\(parameter)' \(why)", parameter: parameter, code: "unsupported_value")
    }

    /// A prompt that does not fit into the context.
    static func contextLength(_ message: String, parameter: String) -> Self {
        .invalid(message, parameter: parameter, code: "context_length_exceeded")
    }

    static let unauthorized = invalid(
        "the server's bearer token is required: send 'Authorization: Bearer TOKEN'", code: "invalid_api_key", status: .unauthorized)
    static let busy = APIError(
        status: .tooManyRequests, message: "the server's queue is full; try again later", type: "rate_limit_error",
        code: "rate_limit_exceeded", retryAfter: 1)
    static let stopping = APIError(
        status: .serviceUnavailable, message: "the server is shutting down; try again after its restart", type: "server_error",
        code: "server_shutting_down", retryAfter: 5)
}

/// The rejection of a request.
///
/// The connection closes after it, unless the request was read to its end.
struct Refused: Error {
    let error: APIError
    var endsConnection = true

    init(_ error: APIError, endsConnection: Bool = true) { (self.error, self.endsConnection) = (error, endsConnection) }
}
