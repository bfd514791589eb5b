import Autodidact
import Foundation

/// The outcome of one attempt at a request.
enum Attempt: Sendable, Hashable {
    case reply(status: Int, retryAfter: Duration?)
    case fault(TransportFault)

    /// Whether the server accepted the connection.
    var isReachable: Bool {
        switch self {
        case .fault(.impossible), .fault(.notSent): false
        default: true
        }
    }

    /// Whether the server reports overload or a rate limit.
    var isOverloaded: Bool {
        switch self {
        case .reply(let status, _): [425, 429, 503, 529].contains(status)
        case .fault: false
        }
    }

    /// Whether a poll of a queued request failed; a poll that timed out only means that there is no result yet.
    var isOutage: Bool {
        switch self {
        case .reply(let status, _): status == 425 || status >= 429
        case .fault(.timedOut): false
        case .fault: true
        }
    }
}

extension Attempt {
    /// The full result of an attempt.
    enum Result: Sendable, Hashable {
        case reply(Reply)
        case fault(TransportFault)

        /// Captures the reply or the transport fault of an exchange.
        ///
        /// - Throws: Errors other than transport faults, such as `CancellationError`.
        init(of exchange: () async throws -> Reply) async throws {
            do { self = .reply(try await exchange()) } catch let fault as TransportFault { self = .fault(fault) }
        }

        /// The summary that the retry policy decides by.
        var attempt: Attempt {
            switch self {
            case .reply(let reply): .reply(status: reply.actsAs ?? reply.status, retryAfter: reply.retryAfter)
            case .fault(let fault): .fault(fault)
            }
        }

        /// The cause of the failure, for messages.
        var reason: String {
            switch self {
            case .reply(let reply): "it answered \(reply.status): \(reply.refusal)"
            case .fault(.impossible(let reason)), .fault(.notSent(let reason)): reason
            case .fault(.cut(let reason)): "the connection was lost: \(reason)"
            case .fault(.timedOut(let limit)): "no response within \(limit.inWords)"
            case .fault(.tooLong(let bytes)): "the response is longer than \(bytes) bytes"
            }
        }

        /// The cause of the failure, with the duration of the attempts if that is a second or more.
        func reason(after duration: Duration) -> String {
            duration < .seconds(1) ? reason : "\(reason), tried for \(duration.rounded.inWords)"
        }

        /// The error for a last attempt.
        ///
        /// - Parameter duration: How long attempts were made.
        func failure(at place: String, after duration: Duration = .zero) -> TinkerError {
            switch self {
            case .reply(let reply): .refused(url: place, status: reply.status, said: reply.refusal)
            case .fault(.timedOut(let limit)): .timedOut(url: place, after: limit)
            case .fault: .unreachable(url: place, reason: reason(after: duration))
            }
        }
    }
}

extension Reply {
    /// The error message of an unsuccessful reply; nil if it has none.
    var refused: ErrorBody? {
        if let refused = try? JSONDecoder().decode(ErrorBody.self, from: body) { return refused }
        let text = String(decoding: body.prefix(2_000), as: UTF8.self)
        // Proxies answer with pages.
        let isPage = text.hasPrefix("<")
        let plain = isPage ? text.replacing(/<[^>]*>/, with: " ").split(whereSeparator: \.isWhitespace).joined(separator: " ") : text
        return plain.isEmpty ? nil : ErrorBody(text: String(plain.prefix(240)))
    }

    /// The error message as text.
    var refusal: String { refused?.text ?? "no error message" }
}

extension DecodingError {
    /// The path of the faulty field in a response, and the reason.
    var place: (field: String, reason: String) {
        switch self {
        case .typeMismatch(_, let context), .valueNotFound(_, let context), .dataCorrupted(let context):
            (Self.name(context.codingPath), context.debugDescription)
        case .keyNotFound(let key, let context): (Self.name(context.codingPath + [key]), "it is missing")
        @unknown default: ("", "\(self)")
        }
    }

    private static func name(_ path: [any CodingKey]) -> String {
        path.isEmpty ? "the response body" : path.map { $0.intValue.map { "\($0)" } ?? $0.stringValue }.joined(separator: ".")
    }
}
