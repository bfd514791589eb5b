/// The limits and timeouts that protect a server from its clients.
package struct ServerLimits: Sendable {
    /// Connections that are served at once.
    ///
    /// A further one replaces the connection that has been idle longest, or waits if none is idle.
    package var connections = 64
    /// How long a connection must have been idle before it can be replaced, since its request may still be on the way.
    package var evictionDelay = Duration.seconds(1)
    /// How long a client may take to begin a request, to finish its head, to send more of its body, and to read more of a response.
    package var idleTime = Duration.seconds(30)
    /// How long a client may take to send a whole body, from the moment that the server starts to read it.
    package var bodyTime = Duration.seconds(30)
    /// The maximum size of the request line and the header fields together, and of the trailer fields; a token has at most 4096 bytes.
    package var headBytes = 16 << 10
    /// The maximum number of fields in a request.
    package var headers = 100
    /// The maximum size of a body.
    ///
    /// Up to this size, a body that the responder does not read is discarded and the connection is kept.
    package var bodyBytes = 4096
    /// The maximum number of bytes that belong to no request: empty lines before one, and input after the last response.
    package var uselessBytes = 1 << 20
    /// How long input is discarded after the last response, so that the client can read it (RFC 9112, section 9.6).
    package var lingering = Duration.seconds(1)
    /// Whether responses are so expensive that a half-close cancels them.
    ///
    /// A client that has half-closed its connection and still reads cannot be distinguished from one that has left.
    package var answersTakeLong = false

    package init() {}

    /// The number of buffered input bytes at which a connection stops reading.
    var unreadBytes: Int { max(1 << 16, 2 * headBytes) }
}
