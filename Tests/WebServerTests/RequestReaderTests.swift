import HTTPTypes
import NIOCore
import NIOEmbedded
import Testing

@testable import WebServer

@Suite("Reading requests")
struct RequestReaderTests {
    private enum Part: Equatable {
        case head(HTTPRequest, isLast: Bool, expectsContinue: Bool)
        case body([UInt8])
        case end
        case rejected(status: Int)
    }

    /// The parts that the reader and NIO's decoder make of some input, with the pieces of each body joined.
    private static func parts(_ pieces: [ArraySlice<UInt8>], limits: ServerLimits = .init()) -> [Part] {
        let reader = RequestReader(limits: limits)
        let channel = EmbeddedChannel(handlers: [reader.makeDecoder(), reader])
        defer { #expect(throws: Never.self) { try channel.finish() } }
        var parts: [Part] = []
        for piece in pieces {
            reader.append(ByteBuffer(bytes: piece))
            reading: while let part = reader.next(decode: { channel.pipeline.fireChannelRead($0) }) {
                switch (part, parts.last) {
                case (.head(let head), _): parts.append(.head(head.request, isLast: head.isLast, expectsContinue: head.expectsContinue))
                case (.body(let more), .body(let body)): parts[parts.count - 1] = .body(body + more.readableBytesView)
                case (.body(let body), _): parts.append(.body(Array(body.readableBytesView)))
                case (.end, _): parts.append(.end)
                case (.rejected(let rejection), _):
                    parts.append(.rejected(status: rejection.response.status.code))
                    break reading
                }
            }
        }
        return parts
    }

    private static func parts(_ text: String, limits: ServerLimits = .init()) -> [Part] { parts([Array(text.utf8)[...]], limits: limits) }

    private static func head(_ text: String) throws -> (request: HTTPRequest, isLast: Bool, expectsContinue: Bool) {
        guard case .head(let request, let isLast, let expectsContinue)? = parts(text).first else { throw NoHead(text: text) }
        return (request, isLast, expectsContinue)
    }

    private struct NoHead: Error { let text: String }

    private static func isFault(_ text: String, limits: ServerLimits = .init()) -> Bool {
        if case .rejected? = parts(text, limits: limits).last { true } else { false }
    }

    private static let sequence =
        "GET /a?b=c HTTP/1.1\r\nHost: x:80\r\nA:  b c \t\r\nA: d\r\n\r\n"
        + "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nab\r\nc\r\n"
        + "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: Chunked\r\n\r\nA;x=y\r\n0123456789\r\n003\r\n\r\n\r\r\n0\r\nTrailer: x\r\n\r\n"
        + "GET / HTTP/1.0\r\n\r\n"

    @Test("a connection is one request after another, however its bytes are cut")
    func cuts() throws {
        let bytes = Array(Self.sequence.utf8)
        let whole = Self.parts([bytes[...]])
        #expect(whole.count == 10, "\(whole)")
        #expect(whole[3] == .body(Array("ab\r\nc".utf8)) && whole[6] == .body(Array("0123456789\r\n\r".utf8)))
        #expect(Self.parts(bytes.indices.map { bytes[$0...$0] }) == whole)
        for cut in bytes.indices { #expect(Self.parts([bytes[..<cut], bytes[cut...]]) == whole) }
    }

    @Test("a head says what is asked for, of which host, with which fields")
    func heads() throws {
        let head = try Self.head(Self.sequence).request
        #expect(head.method == .get && head.path == "/a?b=c" && head.authority == "x:80" && head.scheme == "http")
        #expect(head.headerFields[values: HTTPField.Name("a") ?? .accept] == ["b c", "d"])
        let full = try Self.head("GET http://other:1/a HTTP/1.1\r\nHost: x\r\n\r\n").request
        #expect(full.path == "/a" && full.authority == "other:1")
        #expect(try Self.head("GET https://other?a HTTP/1.1\r\nHost: x\r\n\r\n").request.path == "/?a")
        #expect(try Self.head("CONNECT x:80 HTTP/1.1\r\nHost: x:80\r\n\r\n").request.path == "x:80")
        #expect(try Self.head("OPTIONS * HTTP/1.1\r\nHost:\r\n\r\n").request.path == "*")
    }

    @Test(
        "a connection ends with the request that says so",
        arguments: [
            ("HTTP/1.1\r\nHost: x", false), ("HTTP/1.1\r\nHost: x\r\nConnection: Keep-Alive", false), ("HTTP/1.0", true),
            ("HTTP/1.1\r\nHost: x\r\nConnection: CLOSE", true), ("HTTP/1.1\r\nHost: x\r\nConnection: upgrade , close", true),
            ("HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\nConnection: close", true), ("HTTP/1.1\r\nHost: x\r\nConnection: closed", false),
        ])
    func endings(rest: String, isLast: Bool) throws {
        #expect(try Self.head("GET / \(rest)\r\n\r\n").isLast == isLast)
    }

    @Test("a client that waits with its body is known, unless it has none")
    func continuing() throws {
        let start = "PUT / HTTP/1.1\r\nHost: x\r\nExpect: 100-Continue\r\n"
        #expect(try Self.head(start + "Content-Length: 1\r\n\r\n").expectsContinue)
        #expect(try Self.head(start + "Transfer-Encoding: chunked\r\n\r\n").expectsContinue)
        #expect(try !Self.head(start + "Content-Length: 0\r\n\r\n").expectsContinue)
    }

    @Test(
        "what is no request of this protocol is refused",
        arguments: [
            "nonsense\r\n", "GET /\r\n", "GET  / HTTP/1.1\r\n", "GET / HTTP/1.1 \r\n", " GET / HTTP/1.1\r\n", "GET /a b HTTP/1.1\r\n",
            "GET / HTTP/2.0\r\n", "GET / HTTP/1.10\r\n", "GET / http/1.1\r\n", "G(T / HTTP/1.1\r\n", "GET a HTTP/1.1\r\n",
            "GET ftp://x/ HTTP/1.1\r\n", "GET http:///a HTTP/1.1\r\n", "GET http://a@b/ HTTP/1.1\r\n", "GET /é HTTP/1.1\r\n",
            "GET /\t HTTP/1.1\r\n", "GET / RTSP/1.0\r\n", "GET / HTTP/1.1\n", "\u{16}\u{03}\u{01}\n",
        ])
    func strangers(text: String) {
        #expect(Self.isFault(text + "Host: x\r\n\r\n"))
    }

    @Test(
        "fields that two readers could take in different ways are refused",
        arguments: [
            "Host: y", "Host : y", "A : b", "A", ": b", " a: b", "\ta: b", "A: b\r c: d", "A: \0", "A: b\nC: d", "A\u{0B}: b", "A: \u{7F}",
            "Content-Length: 5, 5", "Content-Length: +5", "Content-Length: -1", "Content-Length: 0x5", "Content-Length:",
            "Content-Length: 99999999999999999999", "Content-Length: 5\r\nContent-Length: 5", "Content-Length: 5 5",
            "Content-Length: 5\r\nTransfer-Encoding: chunked", "Transfer-Encoding: chunked\r\nContent-Length: 0",
            "Transfer-Encoding: gzip, chunked", "Transfer-Encoding: chunked, identity", "Transfer-Encoding: identity",
            "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked", "Transfer-Encoding:\u{0B}chunked", "Transfer-Encoding: \"chunked\"",
        ])
    func fields(line: String) {
        #expect(Self.isFault("GET / HTTP/1.1\r\nHost: x\r\n\(line)\r\n\r\n"))
    }

    @Test(
        "a request names its host once",
        arguments: ["", "Host: a b\r\n", "Host: a, b\r\n", "Host: a/b\r\n", "Host: a@b\r\n", "Host: é\r\n"])
    func hosts(line: String) {
        #expect(Self.isFault("GET / HTTP/1.1\r\n\(line)\r\n"))
        #expect(!Self.isFault("GET / HTTP/1.0\r\n\r\n"))
        #expect(Self.isFault("GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n"))
    }

    @Test(
        "chunks that are not as long as they say are refused",
        arguments: [
            "g\r\n", "\r\n", "-1\r\n", "0x5\r\n", " 5\r\n", "5 \r\n", "5;a\rb\r\n", "5\n", "10000000000000000\r\n", "2\r\nabc\r\n",
            "2\r\nab\n",
            "2\r\nabx\r\n", "1;\(String(repeating: "a", count: 300))\r\n", "0\r\na\r\n\r\n", "0\r\n a: b\r\n\r\n",
        ])
    func chunks(text: String) {
        #expect(Self.isFault("PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n" + text))
    }

    @Test("a head has a bounded size, whether its end comes or not")
    func sizes() {
        var limits = ServerLimits()
        (limits.headBytes, limits.headers, limits.uselessBytes) = (100, 3, 10)
        let start = "GET / HTTP/1.1\r\nHost: x\r\n"
        let room = 100 - start.utf8.count - 2
        let field = "A: " + String(repeating: "a", count: room - 5) + "\r\n"
        #expect(!Self.isFault(start + field + "\r\n", limits: limits))
        #expect(Self.isFault(start + "A" + field + "\r\n", limits: limits))
        #expect(Self.isFault(String(repeating: "a", count: 101), limits: limits))
        #expect(!Self.isFault(start + "A: \r\nA: \r\n\r\n", limits: limits))
        #expect(Self.isFault(start + "A: \r\nA: \r\nA: \r\n\r\n", limits: limits))
        #expect(!Self.isFault(String(repeating: "\r\n", count: 5) + start + "\r\n", limits: limits))
        #expect(Self.isFault(String(repeating: "\r\n", count: 6), limits: limits))
    }

    @Test("nothing is read after a fault")
    func afterFault() {
        let pieces = ["nonsense\r\n", "GET / HTTP/1.1\r\nHost: x\r\n\r\n"].map { Array($0.utf8)[...] }
        #expect(Self.parts(pieces) == [.rejected(status: 400), .rejected(status: 400)])
    }

    @Test(
        "a rejection has the status that RFC 9110 and RFC 9112 name for it",
        arguments: [
            ("GET /\(String(repeating: "a", count: 20_000)) HTTP/1.1", 414), (String(repeating: "a", count: 20_000), 400),
            ("PUT / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked", 501), ("PUT / HTTP/1.1\r\nTransfer-Encoding: gzip", 400),
            ("FOO / HTTP/1.1", 501), ("GET / HTTP/2.0", 505), ("GET / HTTP/0.9", 505),
        ])
    func statuses(start: String, status: Int) {
        #expect(Self.parts(start + "\r\nHost: x\r\n\r\n") == [.rejected(status: status)])
    }

    @Test("a later minor version is read as HTTP/1.1", arguments: ["1.2", "1.9"])
    func minorVersions(version: String) {
        let rest = "\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"
        let parts = Self.parts("PUT / HTTP/\(version)" + rest)
        #expect(parts.last == .end && parts == Self.parts("PUT / HTTP/1.1" + rest))
    }

    @Test("chunk extensions are ignored, with or without whitespace", arguments: [";a=b", " ;a=b", "\t; a = \"b c\" ; d"])
    func chunkExtensions(text: String) {
        // The data looks like a chunk's size line, and must stay as it is.
        let parts = Self.parts("PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n6\(text)\r\n1 ;a\r\n\r\n0\(text)\r\n\r\n")
        #expect(parts.dropFirst() == [.body(Array("1 ;a\r\n".utf8)), .end])
    }
}
