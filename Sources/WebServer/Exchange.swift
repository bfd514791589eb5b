import HTTPTypes
import NIOCore
import NIOHTTP1

/// One request and its response, on the event loop.
///
/// `ResponderTask` calls it on behalf of the responder.
final class Exchange {
    typealias Body = Result<[UInt8], BodyFault>

    let head: RequestHead
    /// The responder's task.
    var task: Task<Void, Never>?
    /// Whether the connection closes after the response.
    var isLast: Bool
    /// Whether the whole response has been handed to the connection.
    private(set) var isAnswered = false
    /// When the server began to read the body, for the responder or to discard it.
    private(set) var bodyStart: NIODeadline?

    private let loop: any EventLoop
    private let limits: ServerLimits
    /// Nil once the exchange is over.
    private var connection: Connection?
    private var framer: ResponseFramer
    private var (awaitsContinue, hasResponded, isBodyOver) = (false, false, false)
    /// The responder's pending read of the body.
    private var collector: (limit: Int, promise: EventLoopPromise<Body>)?
    private var (body, discardedBytes) = ([UInt8](), 0)

    init(_ head: RequestHead, on connection: Connection) {
        (self.head, self.connection, loop, limits) = (head, connection, connection.loop, connection.limits)
        (isLast, awaitsContinue) = (head.isLast, head.expectsContinue)
        framer = ResponseFramer(method: head.request.method, acceptsChunks: head.acceptsChunks)
    }

    /// Whether more of the body is needed: by the responder, or to find the start of the next request.
    var wantsBody: Bool { !isBodyOver && (collector != nil || (isAnswered && !isLast)) }

    /// Takes the next part of the body; nil is the end of the input.
    func receive(_ part: RequestReader.Part?) {
        switch part {
        case .body(let bytes):
            if let collector {
                body += bytes.readableBytesView
                if body.count > collector.limit { failBody(.tooLarge) }
            } else {
                discardedBytes += bytes.readableBytes
                if discardedBytes > limits.bodyBytes { failBody(.tooLarge) }
            }
        case .end: endBody(.success(body))
        case .head, .rejected: failBody(.malformed)
        case nil: failBody(.ended)
        }
    }

    /// Gives up on the body, after which the start of the next request is unknown.
    func failBody(_ fault: BodyFault) {
        isLast = true
        endBody(.failure(fault))
    }

    /// Ends the exchange, so that later calls of the responder do not reach the connection.
    func detach() {
        connection = nil
        endBody(.failure(.ended))
    }

    func cancel() {
        task?.cancel()
        detach()
    }

    private func endBody(_ result: Body) {
        let promise = collector?.promise
        (isBodyOver, collector, body) = (true, nil, [])
        promise?.succeed(result)
    }

    // MARK: Calls of the responder

    func collectBody(upTo limit: Int) -> EventLoopFuture<Body> {
        guard let connection, bodyStart == nil else { return loop.makeSucceededFuture(.failure(.ended)) }
        guard head.bodyLength ?? 0 <= limit else { return loop.makeSucceededFuture(.failure(.tooLarge)) }
        let promise = loop.makePromise(of: Body.self)
        (collector, bodyStart) = ((limit, promise), .now())
        if awaitsContinue && !hasResponded {
            awaitsContinue = false
            connection.send([.head(HTTPResponseHead(version: .http1_1, status: .continue))])
        }
        connection.advance()
        return promise.futureResult
    }

    /// Sends the head of the response, and its body unless that is streamed.
    func respond(_ response: Response) {
        // A client that waited in vain for 100 Continue may or may not send its body, so the start of the next request is unknown.
        let isBodyInTheWay = !isBodyOver && (awaitsContinue || head.bodyLength ?? 0 > limits.bodyBytes)
        isLast = isLast || isBodyInTheWay || response.headers[.connection]?.lowercased() == "close"
        hasResponded = true
        if response.body.whole == nil {
            connection?.send([framer.head(of: response, isLast: isLast)])
        } else {
            complete(with: framer.whole(response, isLast: isLast))
        }
    }

    /// Sends a piece of a streamed body.
    ///
    /// The future completes when the socket has taken it.
    func write(_ bytes: [UInt8]) -> EventLoopFuture<Void> {
        guard let connection, !isAnswered else { return loop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
        return connection.send(framer.body(bytes))
    }

    /// Completes a streamed body.
    func finish(closing: Bool) {
        isLast = isLast || closing || framer.isShort
        complete(with: framer.end)
    }

    /// Abandons a streamed body in a way that the client can detect.
    func truncate() {
        guard !framer.endsWithConnection else { return reset() }
        isLast = true
        complete(with: [])
    }

    func reset() { connection?.reset() }

    private func complete(with parts: [HTTPServerResponsePart]) {
        (isAnswered, bodyStart) = (true, bodyStart ?? .now())
        connection?.send(parts)
        connection?.advance()
    }
}
