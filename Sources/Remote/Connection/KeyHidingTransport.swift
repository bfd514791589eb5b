package import Autodidact
import Foundation

/// A transport that removes the API key from error responses, since some servers repeat the key that they refuse.
struct KeyHidingTransport: Transport {
    let transport: any Transport
    let key: Secret

    func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply {
        let reply = try await transport.exchange(path, body: body, head: head, within: limit)
        // A gateway may send an error with the status of a success.
        guard !(200...299).contains(reply.status) || reply.body.range(of: Data(#""error""#.utf8)) != nil else { return reply }
        return Reply(
            status: reply.status, actsAs: reply.actsAs, retryAfter: reply.retryAfter,
            body: Data(key.hidden(in: String(decoding: reply.body, as: UTF8.self)).utf8), location: reply.location, headers: reply.headers)
    }

    func close() async throws { try await transport.close() }
}

extension Secret {
    /// A shorter key, such as `none` for a local server, protects nothing and may be an ordinary word.
    private static let shortestHidden = 8

    /// The text with a placeholder for each occurrence of the secret, also with its slashes escaped as JSON allows.
    package func hidden(in text: String) -> String {
        guard revealed.utf8.count >= Self.shortestHidden else { return text }
        return [revealed, revealed.replacing("/", with: "\\/")].reduce(text) { $0.replacingOccurrences(of: $1, with: description) }
    }
}
