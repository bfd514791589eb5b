package import Autodidact
import Foundation
import HTTPTypes
import Texts
import WebServer

/// The optional parts of an API server.
package struct ServerOptions: Sendable {
    /// The token that alone can read and edit the memory; nil to let the clients' token do that.
    package var ownerToken: Secret?
    package var origins = AllowedOrigins()
    /// The solver of chat requests that state no reasoning effort; nil to answer them directly.
    package var solver: ServedSolver?
    /// Whether a request for one completion that states no temperature is answered greedily.
    package var isGreedyByDefault = false
    /// Whether the model was taught the marks of `Retraction`, so that streams and stop strings must wait for the text that stands.
    package var retracts = false
    /// The grammar of responses to conversations that state neither tools nor a format; nil for any text.
    package var grammar: TextGrammar?
    /// The shape without which such a response is marked as malformed, since only an engine follows the grammar; nil to mark none.
    package var shape: ResponseShape?
    /// Returns the value that is sent in place of such a response, if it has one; nil to send the model's text.
    package var computed: (@Sendable (String) -> String?)?
    /// The labels whose probabilities accompany such a response of an engine, if the request asks for them.
    package var labels: [String] = []
    /// The frequency penalty of such a response, if it is greedy and the request states none.
    package var greedyPenalty: Float?
    /// The adapters that requests may choose; nil for none.
    package var adapters: ServedAdapters?
    /// The notes that conversations get; nil for none.
    package var notes: ServedNotes?
    /// Returns a conversation without the constant text that the model has learned to do without; nil if it lacks that text.
    package var removingTemplate: (@Sendable (AskedConversation) -> AskedConversation?)?
    /// The local model that answers in place of a relay's API if it is sure; nil for none.
    package var cascade: Cascade?
    /// Receives the keywords of strict schemas that are not enforced.
    package var unenforced = UnenforcedKeywords { _ in }
    /// The model behind `/v1/embeddings`; nil if there is none.
    package var encoder: (any SentenceEncoder)?
    /// Receives the encoder's errors, which clients do not see.
    package var encoderFailed: @Sendable (any Error) -> Void = { _ in }

    package init(ownerToken: Secret? = nil) { self.ownerToken = ownerToken }
}

/// The origins whose web pages may call the API, by cross-origin resource sharing (CORS, in the Fetch standard).
package struct AllowedOrigins: Sendable {
    /// A text that is not an origin.
    package struct Malformed: Error, CustomStringConvertible {
        let text: String

        package var description: String {
            "'\(text.shown)' is not an origin; write scheme and host without a path, as in https://shop.example"
        }
    }

    /// As browsers serialize them, or `*`.
    private var origins: Set<String> = []
    private var hosts: Set<String> = []

    /// No origin.
    package init() {}

    /// Parses origins, or `*` for all.
    package init(_ texts: [String]) throws(Malformed) {
        for text in texts {
            if text == "*" {
                origins.insert(text)
                continue
            }
            guard let url = URLComponents(string: text), let scheme = url.scheme?.lowercased(), let host = url.encodedHost?.lowercased(),
                !host.isEmpty, !host.contains("*"), ["", "/"].contains(url.path), url.query == nil, url.fragment == nil, url.user == nil
            else { throw Malformed(text: text) }
            let port = url.port.flatMap { $0 == ["http": 80, "https": 443][scheme] ? nil : ":\($0)" }
            origins.insert("\(scheme)://\(host)\(port ?? "")")
            hosts.insert(host)
        }
    }

    /// The request's origin if it is allowed.
    func allowed(_ head: HTTPRequest) -> String? {
        head.headerFields[.origin].flatMap { origins.contains($0.lowercased()) || origins.contains("*") ? $0 : nil }
    }

    /// Whether a host name is that of an origin that was named.
    func includes(host: String) -> Bool { hosts.contains(host.lowercased()) }

    /// Returns the response to a preflight request from an allowed origin, which carries no token; nil for other requests.
    func preflight(_ head: HTTPRequest) -> Response? {
        guard head.method == .options, head.headerFields[.accessControlRequestMethod] != nil, allowed(head) != nil else { return nil }
        var fields: HTTPFields = [.accessControlAllowMethods: "GET, HEAD, POST", .accessControlMaxAge: "600"]
        fields[.accessControlAllowHeaders] = head.headerFields[.accessControlRequestHeaders]
        return Response(to: head, .ok, "", fields, endsConnection: head.endsConnection)
    }

    /// Adds the header fields that let the request's page read the response.
    func share(_ response: inout Response, with head: HTTPRequest) {
        if origins.isEmpty { return }
        response.headers[.vary] = "Origin"
        guard let origin = allowed(head) else { return }
        response.headers[.accessControlAllowOrigin] = origin
        response.headers[.accessControlExposeHeaders] = "Retry-After"
    }
}
