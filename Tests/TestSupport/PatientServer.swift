package import WebServer

extension HTTPServer {
    /// A server that waits for its clients, and they for it, for as long as a busy machine takes.
    package static func patient(respond: @escaping Responder) -> HTTPServer {
        var server = HTTPServer(respond: respond)
        (server.limits.idleTime, server.limits.lingering) = (.seconds(3600), .seconds(3600))
        (server.limits.bodyTime, server.limits.evictionDelay) = (.seconds(3600), .seconds(3600))
        return server
    }
}
