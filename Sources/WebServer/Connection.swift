import Foundation
import NIOCore
import NIOHTTP1

/// The handler of one client connection: it serves requests one after another, and owns flow control, timeouts and closing.
///
/// The pipeline is response encoder, this handler, request decoder, `RequestReader`. Input waits in the reader until it is needed.
final class Connection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = HTTPServerResponsePart

    private enum State {
        /// Accepted beyond the connection limit.
        case queued
        case awaitingHead(since: NIODeadline, firstByte: NIODeadline?)
        case exchanging(Exchange)
        /// The last response is still being sent.
        case closing
        /// Output is shut down and input is discarded: closing with unread input could destroy the last response (RFC 9112, section 9.6).
        case lingering(until: NIODeadline, discarded: Int)
        case closed
    }

    let loop: any EventLoop
    let limits: ServerLimits
    private let reader: RequestReader
    private let listener: Listener
    private var context: ChannelHandlerContext?
    private var state = State.queued
    private var (isReading, isInputClosed) = (true, false)
    private var pendingWrites = 0
    /// When input last arrived, and when output last made progress.
    private var (receivedAt, sentAt) = (NIODeadline.now(), NIODeadline.now())
    private var timer: (deadline: NIODeadline, task: Scheduled<Void>)?

    init(on loop: any EventLoop, reader: RequestReader, listener: Listener) {
        (self.loop, self.reader, self.listener, limits) = (loop, reader, listener, listener.server.limits)
    }

    /// Since when the connection has waited for the first byte of a request; nil if it is doing anything else.
    var idleSince: NIODeadline? { if case .awaitingHead(let since, _) = state, reader.isBetweenRequests { since } else { nil } }

    /// Whether the client is still owed a response, or a part of one.
    var isBusy: Bool { if case .exchanging(let exchange) = state, !exchange.isAnswered { true } else { pendingWrites > 0 } }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { close() }

    func channelInactive(context: ChannelHandlerContext) { close() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = Self.unwrapInboundIn(data)
        receivedAt = .now()
        if case .lingering(let end, let discarded) = state {
            state = .lingering(until: end, discarded: discarded + bytes.readableBytes)
        } else {
            reader.append(bytes)
        }
        advance()
    }

    /// Keeps the end of input from the decoder, which has not yet seen the buffered bytes.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .inputClosed? = event as? ChannelEvent else { return }
        isInputClosed = true
        advance()
    }

    /// Starts to serve requests.
    func admit() {
        state = .awaitingHead(since: .now(), firstByte: nil)
        advance()
    }

    /// Closes the connection after the current response, or at once if there is none.
    func drain() {
        switch state {
        case .queued, .awaitingHead: close()
        case .exchanging(let exchange):
            exchange.isLast = true
            advance()
        case .closing, .lingering, .closed: break
        }
    }

    /// Closes the connection at once, and cancels the responder.
    func close() {
        guard let context else { return }
        let previous = state
        (self.context, state) = (nil, .closed)
        timer?.task.cancel()
        timer = nil
        if case .exchanging(let exchange) = previous { exchange.cancel() }
        context.close(promise: nil)
        listener.remove(self)
    }

    /// Closes the connection with a TCP reset.
    func reset() {
        _ = (context?.channel as? any SocketOptionProvider)?.setSoLinger(linger(l_onoff: 1, l_linger: 0))
        close()
    }

    /// Writes and flushes parts of a response.
    ///
    /// The future completes when the socket has taken all of them.
    @discardableResult
    func send(_ parts: [HTTPServerResponsePart]) -> EventLoopFuture<Void> {
        guard let context else { return loop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
        if pendingWrites == 0 { sentAt = .now() }
        pendingWrites += parts.count
        let writes = parts.map { context.write(Self.wrapOutboundOut($0)) }
        context.flush()
        for write in writes {
            write.assumeIsolated().whenComplete { [self] result in
                (pendingWrites, sentAt) = (pendingWrites - 1, .now())
                if case .failure = result { close() } else if pendingWrites == 0 { advance() }
            }
        }
        scheduleTimer()
        return writes.last ?? loop.makeSucceededVoidFuture()
    }

    /// Makes all the progress that is possible without waiting.
    func advance() {
        while step() {}
        let hasRoom =
            if case .lingering(_, let discarded) = state { discarded <= limits.uselessBytes } else {
                reader.bufferedBytes < limits.unreadBytes
            }
        if hasRoom != isReading {
            isReading = hasRoom
            _ = context?.channel.setOption(.autoRead, value: hasRoom)
        }
        scheduleTimer()
        if idleSince != nil { listener.update() }
    }

    /// Makes one state transition; false if none is possible.
    private func step() -> Bool {
        switch state {
        case .awaitingHead(let since, let firstByte):
            switch nextPart() {
            case .head(let head):
                let exchange = Exchange(head, on: self)
                state = .exchanging(exchange)
                exchange.task = listener.respond(to: exchange)
            case .rejected(let rejection):
                state = .closing
                var framer = ResponseFramer(method: reader.method, acceptsChunks: false)
                send(framer.whole(rejection.response, isLast: true))
            case .body, .end: preconditionFailure("the previous request was not read to its end")
            case nil where isInputClosed: state = .closing
            case nil:
                if firstByte == nil && !reader.isBetweenRequests { state = .awaitingHead(since: since, firstByte: .now()) }
                return false
            }
        case .exchanging(let exchange) where limits.answersTakeLong && isInputClosed && !exchange.isAnswered: close()
        case .exchanging(let exchange) where exchange.wantsBody:
            let part = nextPart()
            guard part != nil || isInputClosed else { return false }
            exchange.receive(part)
        case .exchanging(let exchange) where exchange.isAnswered && pendingWrites == 0:
            state = exchange.isLast ? .closing : .awaitingHead(since: .now(), firstByte: nil)
            exchange.detach()
        case .closing where pendingWrites == 0:
            state = .lingering(until: .now() + TimeAmount(limits.lingering), discarded: 0)
            // If the input is closed, now or later, NIO closes the channel.
            context?.close(mode: .output, promise: nil)
        default: return false
        }
        return true
    }

    private func nextPart() -> RequestReader.Part? { reader.next { context?.fireChannelRead(Self.wrapInboundOut($0)) } }

    /// When the client must have sent the input that the connection waits for.
    private var readDeadline: NIODeadline? {
        switch state {
        case .awaitingHead(let since, let firstByte): (firstByte ?? since) + TimeAmount(limits.idleTime)
        case .exchanging(let exchange) where exchange.wantsBody:
            exchange.bodyStart.map { min($0 + TimeAmount(limits.bodyTime), max($0, receivedAt) + TimeAmount(limits.idleTime)) }
        case .lingering(let end, _): end
        default: nil
        }
    }

    /// When the client must have read more of the response.
    private var writeDeadline: NIODeadline? { pendingWrites > 0 ? sentAt + TimeAmount(limits.idleTime) : nil }

    /// Schedules the timer for the earliest deadline.
    ///
    /// A timer that is too early stays, so that most reads and writes schedule nothing.
    private func scheduleTimer() {
        let deadline = min(readDeadline ?? .distantFuture, writeDeadline ?? .distantFuture)
        guard context != nil, deadline < timer?.deadline ?? .distantFuture else { return }
        timer?.task.cancel()
        timer = (deadline, loop.assumeIsolated().scheduleTask(deadline: deadline) { [self] in checkDeadlines() })
    }

    private func checkDeadlines() {
        timer = nil
        if let writeDeadline, writeDeadline <= .now() { return close() }
        if let readDeadline, readDeadline <= .now() {
            guard case .exchanging(let exchange) = state else { return close() }
            exchange.failBody(.timedOut)
        }
        advance()
    }
}
