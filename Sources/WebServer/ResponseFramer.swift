import Foundation
import HTTPTypes
import NIOCore
import NIOHTTP1

/// The message framing of one response (RFC 9112, section 6.3), which turns it into parts for NIO's encoder.
struct ResponseFramer {
    private enum Framing {
        case noBody
        case length(remaining: Int)
        case chunked
        case closeDelimited
    }

    /// The format of the `Date` field, such as `Sun, 06 Nov 1994 08:49:37 GMT`.
    static let dateStyle = Date.VerbatimFormatStyle(
        format: """
            \(weekday: .abbreviated), \(day: .twoDigits) \(month: .abbreviated) \(year: .defaultDigits) \
            \(hour: .twoDigits(clock: .twentyFourHour, hourCycle: .zeroBased)):\(minute: .twoDigits):\(second: .twoDigits) GMT
            """,
        locale: Locale(identifier: "en_US_POSIX"), timeZone: .gmt, calendar: Calendar(identifier: .gregorian))

    /// The maximum size of one write.
    ///
    /// Each completed write counts as progress of a slow client.
    private static let sliceBytes = 1 << 16

    private let method: HTTPRequest.Method?
    private let acceptsChunks: Bool
    private var framing = Framing.noBody

    init(method: HTTPRequest.Method?, acceptsChunks: Bool) { (self.method, self.acceptsChunks) = (method, acceptsChunks) }

    /// Whether the body is still shorter than its `Content-Length`.
    var isShort: Bool { if case .length(let remaining) = framing { remaining > 0 } else { false } }

    /// Whether closing the connection marks the end of the body, so that a truncated body would look complete.
    var endsWithConnection: Bool { if case .closeDelimited = framing { true } else { false } }

    /// The parts that complete the body.
    var end: [HTTPServerResponsePart] { if case .chunked = framing { [.end(nil)] } else { [] } }

    /// All parts of a response whose body is in memory.
    mutating func whole(_ response: Response, isLast: Bool) -> [HTTPServerResponsePart] {
        [head(of: response, isLast: isLast)] + body(response.body.whole ?? [])
    }

    /// Chooses the framing, and returns the head that announces it.
    mutating func head(of response: Response, isLast: Bool) -> HTTPServerResponsePart {
        var fields = response.headers
        let statedLength = method == .head ? fields[.contentLength].flatMap { Int($0) } : nil
        (fields[.transferEncoding], fields[.contentLength]) = (nil, nil)
        fields[.connection] = isLast ? "close" : nil
        fields[.date] = Self.dateStyle.format(.now)
        if response.isBodiless {
            framing = .noBody
        } else if let length = statedLength ?? response.body.length {
            (fields[.contentLength], framing) = ("\(length)", .length(remaining: length))
        } else if acceptsChunks {
            (fields[.transferEncoding], framing) = ("chunked", .chunked)
        } else {
            framing = .closeDelimited
        }
        if method == .head { framing = .noBody }
        let status = HTTPResponseStatus.custom(code: UInt(response.status.code), reasonPhrase: response.status.reasonPhrase)
        // `HTTPField` allows no line break in a name or a value.
        return .head(HTTPResponseHead(version: .http1_1, status: status, headers: HTTPHeaders(fields.map { ($0.name.rawName, $0.value) })))
    }

    /// The parts for a piece of the body.
    mutating func body(_ bytes: [UInt8]) -> [HTTPServerResponsePart] {
        if case .noBody = framing { return [] }
        if case .length(let remaining) = framing {
            precondition(bytes.count <= remaining, "a response exceeds its Content-Length by \(bytes.count - remaining) bytes")
            framing = .length(remaining: remaining - bytes.count)
        }
        return stride(from: 0, to: bytes.count, by: Self.sliceBytes).map {
            .body(.byteBuffer(ByteBuffer(bytes: bytes[$0...].prefix(Self.sliceBytes))))
        }
    }
}
