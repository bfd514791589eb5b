import NIOCore
import NIOPosix

/// An HTTP/1.1 server that runs for the duration of some work.
///
///     let server = HTTPServer { request in Response(status: .ok, body: ResponseBody(Array("hello\n".utf8))) }
///     try await server.serving { port in … }
package struct HTTPServer: Sendable {
    /// A request handler.
    ///
    /// Its task is cancelled if the connection closes before the response is complete. If it throws, the server responds: with a 4xx
    /// status to a `BodyFault`, and with 500 to any other error.
    package typealias Responder = @Sendable (Request) async throws -> Response

    /// One thread does the I/O of all servers.
    ///
    /// NIO's shared group would start a thread for each core, and the model needs the cores.
    private static let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    /// A host name, or an IPv4 or IPv6 address.
    package var host = "127.0.0.1"
    /// 0 for any free port.
    package var port = 0
    package var limits = ServerLimits()
    /// How long requests that are open at the end of the work may take to drain.
    package var patience = Duration.seconds(1)
    /// Receives the events that an operator should know of.
    package var notice: @Sendable (ServerNotice) -> Void = { _ in }
    let respond: Responder

    package init(respond: @escaping Responder) { self.respond = respond }

    /// Serves requests while `work` runs; the server has shut down when this returns or throws.
    ///
    /// - Parameters:
    ///   - failed: Called if the server fails before the work ends; the work continues.
    ///   - work: Starts once the server listens, and receives the bound port.
    /// - Returns: The result of the work, and whether every open request was answered completely.
    /// - Throws: `SocketFault` if the server cannot listen; otherwise the error of the work.
    package func serving<Result: Sendable>(
        failed: @escaping @Sendable (SocketFault) -> Void = { _ in }, perform work: (Int) async throws -> Result
    ) async throws -> (result: Result, isDrained: Bool) {
        let loop = Self.group.next()
        let listener = try await loop.submit { NIOLoopBound(Listener(self, on: loop, failed: failed), eventLoop: loop) }.get()
        let port = try await bind(listener, on: loop)
        let result: Swift.Result<Result, any Error>
        do { result = .success(try await work(port)) } catch { result = .failure(error) }
        let isDrained = try await withTaskCancellationHandler {
            try await loop.flatSubmit { listener.value.drain(within: patience) }.get()
        } onCancel: {
            loop.execute { _ = listener.value.drain(within: .zero) }
        }
        return (try result.get(), isDrained)
    }

    /// Starts to listen, and returns the bound port.
    private func bind(_ listener: NIOLoopBound<Listener>, on loop: any EventLoop) async throws(SocketFault) -> Int {
        guard 0...65535 ~= port else { throw .other("a port must be from 0 to 65535") }
        let bootstrap = ServerBootstrap(group: loop)
            .serverChannelOption(.backlog, value: Int32(clamping: max(256, limits.connections)))
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            // One accept at a time, so that the listener can stop at the connection limit.
            .serverChannelOption(.maxMessagesPerRead, value: 1)
            .serverChannelInitializer { channel in
                loop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(listener.value) }
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { channel in loop.makeCompletedFuture { try listener.value.accept(channel) } }
        do {
            // Literals bypass the resolver, which hides ::1 on machines that have no other IPv6 address.
            let address = try (try? SocketAddress(ipAddress: host, port: port)) ?? .makeAddressResolvingHost(host, port: port)
            return try await bootstrap.bind(to: address).get().localAddress?.port ?? port
        } catch {
            throw SocketFault(error)
        }
    }
}

/// An event that an operator should know of; the server keeps running.
package enum ServerNotice: Sendable, Hashable {
    /// No connection can be accepted for now, usually for lack of file descriptors.
    case shortage(SocketFault)
    /// A request was answered with status 500, because of an error of the named type.
    case failure(String)
}

/// A failure to open or use a socket.
package enum SocketFault: Error, Hashable, Sendable {
    /// The host name does not resolve; with the resolver's message.
    case unknownHost(String)
    /// A system call failed with this `errno`.
    case system(Int32)
    /// Any other error of SwiftNIO, with its description.
    case other(String)

    init(_ error: any Error) {
        switch error {
        case let error as IOError: self = .system(error.errnoCode)
        case let error as SocketAddressError.UnknownHost: self = .unknownHost(error.errorDescription)
        default: self = .other("\(error)")
        }
    }
}
