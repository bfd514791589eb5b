import HTTPTypes
import TestSupport
import Testing
import WebServer

/// Each test sets one limit and leaves the others out of reach, so a slow machine changes no outcome.
@Suite("Clients that are slow or idle")
struct SlowClientTests {
    private static let done = Response(status: .ok, body: ResponseBody(Array("done".utf8)))

    private func ask(_ connection: ClientConnection) async throws -> String {
        try await connection.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        return try await connection.answer(endingIn: "done")
    }

    @Test(
        "a trickling body does not hold its connection, whether the responder reads it or not", arguments: [true, false],
        ["Content-Length: 1000000000\r\n\r\n", "Transfer-Encoding: chunked\r\n\r\nFFFFFFF\r\n"])
    func trickle(isRead: Bool, framing: String) async throws {
        var server = HTTPServer.patient { request in
            if isRead { _ = try await request.body.collect(upTo: .max) }
            return Self.done
        }
        (server.limits.bodyTime, server.limits.bodyBytes) = (.milliseconds(200), .max)
        _ = try await server.serving { port in
            let connection = try ClientConnection(port: port)
            try await connection.send("PUT / HTTP/1.1\r\nHost: x\r\n" + framing)
            var answer: [UInt8] = []
            while true {
                do {
                    guard let piece = try await connection.receive(within: .milliseconds(5)) else { break }
                    answer += piece
                } catch is NothingCame {
                    try await connection.send("a")
                }
            }
            #expect(answer.starts(with: "HTTP/1.1 \(isRead ? 408 : 200) ".utf8))
        }
    }

    @Test("a client that stops reading is disconnected, which cancels the responder")
    func stalledReader() async throws {
        let (ends, end) = AsyncStream.makeStream(of: Bool.self)
        var server = HTTPServer.patient { _ in
            Response(
                status: .ok,
                body: ResponseBody { write in
                    defer { end.yield(Task.isCancelled) }
                    while true { try await write([UInt8](repeating: 0x61, count: 1 << 16)) }
                })
        }
        server.limits.idleTime = .milliseconds(100)
        _ = try await server.serving { port in
            while true {
                let connection = try ClientConnection(port: port)
                defer { connection.close() }
                connection.post(Array("GET / HTTP/1.1\r\nHost: x\r\n\r\n".utf8))
                // On a busy machine the connection can time out before its request, with a close or a reset.
                guard (try? await connection.receive()) != nil else { continue }
                #expect(await ends.first { _ in true } == true)
                break
            }
        }
    }

    @Test("at the limit a new connection replaces the one that has been idle longest")
    func eviction() async throws {
        var server = HTTPServer.patient { _ in Self.done }
        (server.limits.connections, server.limits.evictionDelay) = (2, .zero)
        _ = try await server.serving { port in
            let (silent, second) = (try ClientConnection(port: port), try ClientConnection(port: port))
            #expect(try await ask(second).hasSuffix("done"))
            let third = try ClientConnection(port: port)
            #expect(try await ask(third).hasSuffix("done"))
            #expect(try await silent.receive() == nil)
            // The second is older than the third, but now it has been idle for less time.
            #expect(try await ask(second).hasSuffix("done"))
            #expect(try await ask(ClientConnection(port: port)).hasSuffix("done"))
            #expect(try await third.receive() == nil)
            #expect(try await ask(second).hasSuffix("done"))
        }
    }

    @Test("a connection is replaced only after its request is answered", arguments: [Duration.zero, .milliseconds(20)])
    func busy(delay: Duration) async throws {
        var server = HTTPServer.patient { request in
            _ = try await request.body.collect(upTo: 1)
            return Self.done
        }
        (server.limits.connections, server.limits.evictionDelay) = (1, delay)
        _ = try await server.serving { port in
            let busy = try ClientConnection(port: port)
            try await busy.send("PUT / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n")
            #expect(try await busy.answer(endingIn: "\r\n\r\n").hasPrefix("HTTP/1.1 100 "))
            let waiting = try ClientConnection(port: port)
            async let late = ask(waiting)
            try await busy.send("a")
            // This reads until the server closes the connection, which only the waiting one makes it do.
            #expect(try await busy.answer().hasSuffix("done"))
            #expect(try await late.hasSuffix("done"))
        }
    }
}
