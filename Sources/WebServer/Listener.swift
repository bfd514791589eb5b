import NIOCore
import NIOHTTP1

/// The handler of the listening channel: it enforces the connection limit, runs the responder's tasks, and drains the server.
///
/// At the limit it accepts one more connection and queues it, which shows that a client is waiting. The others stay in the backlog.
final class Listener: ChannelInboundHandler {
    typealias InboundIn = any Channel

    let server: HTTPServer
    private let loop: any EventLoop
    private let failed: @Sendable (SocketFault) -> Void
    private var channel: (any Channel)?
    private var admitted: [ObjectIdentifier: Connection] = [:]
    private var queued: [Connection] = []
    private var runningTasks = 0
    /// The error of the last accept, until the pause after it is over.
    private var acceptFault: SocketFault?
    private var evictionTimer: Scheduled<Void>?
    /// Set when draining starts, and completed with whether no response was cut off.
    private var drained: EventLoopPromise<Bool>?
    private var hasCutOff = false

    init(_ server: HTTPServer, on loop: any EventLoop, failed: @escaping @Sendable (SocketFault) -> Void) {
        (self.server, self.loop, self.failed) = (server, loop, failed)
    }

    /// Builds the pipeline of an accepted channel, and queues it.
    func accept(_ child: any Channel) throws {
        var encoding = HTTPResponseEncoder.Configuration()
        encoding.automaticallySetFramingHeaders = false
        let reader = RequestReader(limits: server.limits)
        let connection = Connection(on: child.eventLoop, reader: reader, listener: self)
        try child.pipeline.syncOperations.addHandlers(
            HTTPResponseEncoder(configuration: encoding), connection, reader.makeDecoder(), reader)
        queued.append(connection)
        update()
    }

    /// Runs the responder for an exchange.
    ///
    /// Draining waits for the task, even if it was cancelled.
    func respond(to exchange: Exchange) -> Task<Void, Never> {
        runningTasks += 1
        let (responding, listener) = (ResponderTask(server, exchange: exchange, on: loop), NIOLoopBound(self, eventLoop: loop))
        return Task { [loop] in
            await responding.run()
            loop.execute {
                listener.value.runningTasks -= 1
                listener.value.update()
            }
        }
    }

    func remove(_ connection: Connection) {
        if admitted.removeValue(forKey: ObjectIdentifier(connection)) == nil { queued.removeAll { $0 === connection } }
        update()
    }

    /// Stops accepting, lets open requests finish, and cuts off those that take longer than `time`.
    ///
    /// A later call can shorten the time.
    ///
    /// - Returns: Whether no response was cut off.
    func drain(within time: Duration) -> EventLoopFuture<Bool> {
        let promise = drained ?? loop.makePromise()
        drained = promise
        channel?.close(promise: nil)
        for connection in queued + admitted.values { connection.drain() }
        let timer = loop.assumeIsolated().scheduleTask(in: TimeAmount(time)) { [self] in
            hasCutOff = hasCutOff || admitted.values.contains(where: \.isBusy)
            for connection in admitted.values { connection.close() }
        }
        promise.futureResult.whenComplete { _ in timer.cancel() }
        update()
        return promise.futureResult
    }

    /// Acts on a change: a connection has arrived, become idle or closed, or a task has ended.
    func update() {
        evictionTimer?.cancel()
        evictionTimer = nil
        if let drained {
            if admitted.isEmpty && queued.isEmpty && runningTasks == 0 { drained.succeed(!hasCutOff) }
            return
        }
        while admitted.count < server.limits.connections, !queued.isEmpty {
            let connection = queued.removeFirst()
            admitted[ObjectIdentifier(connection)] = connection
            connection.admit()
        }
        if !queued.isEmpty, let time = evictLongestIdle() {
            evictionTimer?.cancel()
            evictionTimer = loop.assumeIsolated().scheduleTask(deadline: time) { [self] in update() }
        }
        _ = channel?.setOption(.autoRead, value: queued.isEmpty && acceptFault == nil)
    }

    func channelActive(context: ChannelHandlerContext) { channel = context.channel }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        let fault = SocketFault(error)
        guard acceptFault == nil else { return }
        acceptFault = fault
        // NIO closes the channel after this call, unless the error is a shortage of descriptors or memory.
        loop.assumeIsolated().execute { [self] in
            guard channel != nil else { return }
            server.notice(.shortage(fault))
            _ = evictLongestIdle()
        }
        loop.assumeIsolated().scheduleTask(in: .milliseconds(100)) { [self] in
            acceptFault = nil
            update()
        }
        update()
    }

    func channelInactive(context: ChannelHandlerContext) {
        channel = nil
        guard drained == nil else { return }
        failed(acceptFault ?? .other("the listening socket was closed"))
        _ = drain(within: .zero)
    }

    /// Closes the connection that has been idle longest.
    ///
    /// If it is too early for that, returns the time at which it can be closed.
    private func evictLongestIdle() -> NIODeadline? {
        let idle = admitted.values.compactMap { connection in connection.idleSince.map { (connection: connection, since: $0) } }
        guard let longest = idle.min(by: { $0.since < $1.since }) else { return nil }
        let time = longest.since + TimeAmount(server.limits.evictionDelay)
        guard time <= .now() else { return time }
        longest.connection.close()
        return nil
    }
}
