import HTTPTypes
import NIOCore
import NIOHTTP1

/// The input buffer of a connection, which drives NIO's request decoder on demand and collects its output.
///
/// The decoder gets one line, or one run of body bytes, at a time. So pipelined requests stay in the buffer until their turn, and the
/// bytes that the decoder skips without a limit (empty lines, whitespace, chunk extensions) can be bounded. Two forms that RFC 9112
/// allows and the decoder rejects are normalised on the way: a minor version above 1, and whitespace in a chunk extension.
///
/// Only the decoder decides where a request ends.
final class RequestReader: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart

    enum Part {
        case head(RequestHead)
        case body(ByteBuffer)
        case end
        /// Invalid or oversized input; nothing follows it.
        case rejected(Rejection)
    }

    /// The kind of input that comes next.
    private enum Position {
        case requestLine
        /// Header or trailer fields.
        case fields
        case chunkSize
        /// The remaining bytes of a body with a known length, or of a chunk and its CRLF.
        case content(Int)
    }

    private let limits: ServerLimits
    private var buffer = ByteBuffer()
    private var position = Position.requestLine
    /// Decoded parts that have not been fetched yet.
    private var parts = CircularBuffer<Part>()
    private var rejection: Rejection?
    /// The size of the current head or trailer, and of the empty lines before the request.
    private var (sectionBytes, emptyBytes) = (0, 0)
    /// The method of the current request, if its request line has one.
    private(set) var method: HTTPRequest.Method?

    init(limits: ServerLimits) { self.limits = limits }

    var bufferedBytes: Int { buffer.readableBytes }

    /// Whether no byte of the next request has arrived.
    var isBetweenRequests: Bool { if case .requestLine = position { bufferedBytes == 0 } else { false } }

    /// The decoder that must precede this handler in the pipeline.
    func makeDecoder() -> ByteToMessageHandler<HTTPRequestDecoder> {
        var decoding = NIOHTTPDecoderLimitConfiguration()
        (decoding.maxHeaderFieldCount, decoding.maxHeaderFieldSize) = (limits.headers, limits.headBytes)
        return ByteToMessageHandler(HTTPRequestDecoder(limitConfiguration: decoding))
    }

    func append(_ bytes: ByteBuffer) {
        if buffer.readerIndex >= buffer.readableBytes { buffer.discardReadBytes() }
        buffer.writeImmutableBuffer(bytes)
    }

    /// Returns the next part, or nil if more input is needed.
    ///
    /// - Parameter decode: Passes bytes to the decoder, whose output reaches this handler before the call returns.
    func next(decode: (ByteBuffer) -> Void) -> Part? {
        do throws(Rejection) {
            while parts.isEmpty, rejection == nil, let piece = try nextPiece() { decode(piece) }
        } catch {
            rejection = error
        }
        return rejection.map(Part.rejected) ?? parts.popFirst()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch Self.unwrapInboundIn(data) {
        case .head(let decoded):
            do throws(Rejection) {
                let head = try RequestHead(decoded)
                position = head.bodyLength.map(Position.content) ?? .chunkSize
                parts.append(.head(head))
            } catch {
                rejection = error
            }
        case .body(let bytes): parts.append(.body(bytes))
        case .end:
            (position, sectionBytes, emptyBytes) = (.requestLine, 0, 0)
            parts.append(.end)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard rejection == nil else { return }
        rejection =
            switch error as? HTTPParserError {
            case .invalidMethod: Rejection("unknown request method", .notImplemented)
            case .invalidURL: Rejection("invalid request target")
            case .headerOverflow: Rejection("a request may have at most \(limits.headers) header fields")
            default: Rejection("malformed HTTP request: \(error)")
            }
    }

    /// The next input for the decoder; nil if it has not arrived yet.
    private func nextPiece() throws(Rejection) -> ByteBuffer? {
        switch position {
        case .requestLine:
            method = nil
            // Some clients send an empty line after a body.
            while buffer.readableBytesView.starts(with: "\r\n".utf8) {
                buffer.moveReaderIndex(forwardBy: 2)
                emptyBytes += 2
            }
            guard emptyBytes <= limits.uselessBytes else { throw Rejection("too many empty lines before the request") }
            if let space = buffer.readableBytesView.prefix(32).firstIndex(of: UInt8(ascii: " ")) {
                method = HTTPRequest.Method(String(decoding: buffer.readableBytesView[..<space], as: UTF8.self))
            }
            let status: HTTPResponse.Status = method == nil ? .badRequest : .uriTooLong
            guard let line = try line(upTo: limits.headBytes, else: tooLong("the request line", status)) else { return nil }
            (position, sectionBytes) = (.fields, line.readableBytes)
            return try requestLine(line)
        case .fields:
            let line = try line(upTo: limits.headBytes - sectionBytes, else: tooLong("the header section", .badRequest))
            sectionBytes += line?.readableBytes ?? 0
            return line
        case .chunkSize:
            guard let line = try line(upTo: 256, else: Rejection("a chunk extension is too long")) else { return nil }
            return try chunkSize(line)
        case .content(let remaining):
            guard bufferedBytes > 0 else { return nil }
            let count = min(remaining, bufferedBytes)
            // At the end of a body with a known length, the decoder's `.end` overrides this.
            position = count < remaining ? .content(remaining - count) : .chunkSize
            return buffer.readSlice(length: count)
        }
    }

    /// The next line, including its line feed; nil if it is incomplete.
    private func line(upTo limit: Int, else tooLong: @autoclosure () -> Rejection) throws(Rejection) -> ByteBuffer? {
        let length = buffer.readableBytesView.firstIndex(of: UInt8(ascii: "\n")).map { $0 + 1 - buffer.readerIndex }
        guard length ?? bufferedBytes <= limit else { throw tooLong() }
        return length.flatMap { buffer.readSlice(length: $0) }
    }

    private func tooLong(_ subject: String, _ status: HTTPResponse.Status) -> Rejection {
        Rejection("\(subject) is too long; the request line and the header fields may have \(limits.headBytes) bytes together", status)
    }

    /// Checks the version, since the decoder also accepts HTTP/0.9 and RTSP, and reads a later 1.x as 1.1 (RFC 9110, section 2.5).
    private func requestLine(_ line: ByteBuffer) throws(Rejection) -> ByteBuffer {
        let words = line.readableBytesView.split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
        guard method != nil, words.count == 3, words[1].allSatisfy({ 0x21...0x7E ~= $0 }),
            words[2].map({ 0x30...0x39 ~= $0 ? UInt8(ascii: "0") : $0 }).elementsEqual("HTTP/0.0\r\n".utf8)
        else { throw Rejection("invalid request line; expected a method, a target and a version, as in GET / HTTP/1.1") }
        guard words[2].starts(with: "HTTP/1".utf8) else { throw Rejection("only HTTP/1.x is supported", .httpVersionNotSupported) }
        var bytes = Array(line.readableBytesView)
        bytes[bytes.count - 3] = min(bytes[bytes.count - 3], UInt8(ascii: "1"))
        return ByteBuffer(bytes: bytes)
    }

    /// Removes the chunk extensions, which the server ignores (RFC 9112, section 7.1.1).
    private func chunkSize(_ line: ByteBuffer) throws(Rejection) -> ByteBuffer {
        let text = line.readableBytesView.dropLast(2)
        let digits = text.prefix { Unicode.Scalar($0).properties.isASCIIHexDigit }
        let extensions = text.dropFirst(digits.count)
        guard line.readableBytesView.suffix(2).elementsEqual("\r\n".utf8),
            let size = Int(String(decoding: digits, as: UTF8.self), radix: 16), size < Int.max - 2,
            extensions.isEmpty || extensions.first(where: { !" \t".utf8.contains($0) }) == UInt8(ascii: ";"),
            extensions.allSatisfy({ ($0 >= 0x20 && $0 != 0x7F) || $0 == 0x09 })
        else { throw Rejection("invalid chunk size") }
        (position, sectionBytes) = (size == 0 ? .fields : .content(size + 2), 0)
        return ByteBuffer(bytes: Array(digits) + "\r\n".utf8)
    }
}
