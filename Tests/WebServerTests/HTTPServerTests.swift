import Foundation
import HTTPTypes
import Synchronization
import TestSupport
import Testing

@testable import WebServer

/// Over real sockets, on free ports of loopback.
@Suite("The web server")
struct HTTPServerTests {
    private static func text(_ text: String) -> Response { Response(status: .ok, body: ResponseBody(Array(text.utf8))) }

    private static func get(_ path: String = "/", _ fields: String = "", version: String = "1.1") -> String {
        "GET \(path) HTTP/\(version)\r\nHost: x\r\n\(fields)\r\n"
    }

    /// All that is answered to some bytes, to the end of the connection, without the time.
    private func exchange(_ request: String, port: Int) async throws -> String {
        let connection = try ClientConnection(port: port)
        defer { connection.close() }
        connection.post(Array(request.utf8))
        return try await connection.answer().replacing(/Date: [^\r]+ GMT\r\n/, with: "")
    }

    @Test(
        "times are told as the protocol has it",
        arguments: [
            (784_111_777, "Sun, 06 Nov 1994 08:49:37 GMT"), (0, "Thu, 01 Jan 1970 00:00:00 GMT"),
            (951_782_400, "Tue, 29 Feb 2000 00:00:00 GMT"),
            (1_798_761_599, "Thu, 31 Dec 2026 23:59:59 GMT"), (4_107_542_400, "Mon, 01 Mar 2100 00:00:00 GMT"),
        ])
    func dates(seconds: Int, text: String) {
        #expect(ResponseFramer.dateStyle.format(Date(timeIntervalSince1970: Double(seconds))) == text)
    }

    /// A server that answers with the path and the body of each request.
    private static let echo = HTTPServer.patient { request in
        let body = try await request.body.collect(upTo: 1 << 20)
        return text((request.head.path ?? "") + String(decoding: body, as: UTF8.self) + ".")
    }

    @Test("answers requests of one connection in order, and ends it where that is asked for")
    func order() async throws {
        _ = try await Self.echo.serving { port in
            let post = "POST /b HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc"
            let answer = try await exchange(Self.get("/a") + post + Self.get("/c", "Connection: close\r\n") + Self.get("/d"), port: port)
            let head = "HTTP/1.1 200 OK\r\n"
            let expected = [
                "Content-Length: 3\r\n\r\n/a.", "Content-Length: 6\r\n\r\n/babc.", "Connection: close\r\nContent-Length: 3\r\n\r\n/c.",
            ]
            #expect(answer == expected.map { head + $0 }.joined(), "\(answer)")
        }
    }

    @Test("takes large bodies in every form, and refuses those that are too large")
    func bodies() async throws {
        _ = try await Self.echo.serving { port in
            let body = String(repeating: "0123456789abcdef", count: 1 << 16)
            let sized = "PUT / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: \(body.utf8.count)\r\n\r\n"
            #expect(try await exchange(sized + body, port: port).hasSuffix("/\(body)."))
            let chunk = "10000\r\n\(body.prefix(1 << 16))\r\n"
            let chunked = "PUT / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n"
            #expect(try await exchange(chunked + String(repeating: chunk, count: 16) + "0\r\n\r\n", port: port).hasSuffix("/\(body)."))
            let larger = try await exchange(chunked + String(repeating: chunk, count: 16) + "1\r\na\r\n0\r\n\r\n", port: port)
            #expect(larger.hasPrefix("HTTP/1.1 413 "))
            let broken = try await exchange(chunked + "x\r\n", port: port)
            #expect(broken.hasPrefix("HTTP/1.1 400 "))
        }
    }

    @Test("tells a client that waits with its body to go on, once the body is asked for")
    func continuing() async throws {
        _ = try await Self.echo.serving { port in
            let connection = try ClientConnection(port: port)
            try await connection.send("PUT / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nConnection: close\r\nContent-Length: 1\r\n\r\n")
            #expect(try await connection.answer(endingIn: "\r\n\r\n") == "HTTP/1.1 100 Continue\r\n\r\n")
            try await connection.send("a")
            #expect(try await connection.answer().hasSuffix("/a."))
            connection.close()
        }
        // Where nobody asks for it, nothing can follow.
        _ = try await HTTPServer.patient { _ in Self.text("no") }.serving { port in
            let answer = try await exchange("PUT / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n", port: port)
            #expect(answer.hasPrefix("HTTP/1.1 200 OK") && answer.contains("Connection: close\r\n"), "\(answer)")
        }
    }

    @Test("its own rejections have a date, and no body after HEAD")
    func rejections() async throws {
        _ = try await Self.echo.serving { port in
            for method in ["GET", "HEAD"] {
                let connection = try ClientConnection(port: port)
                try await connection.send("\(method) / HTTP/1.1\r\n\r\n")
                let answer = try await connection.answer()
                #expect(answer.hasPrefix("HTTP/1.1 400 ") && answer.contains("\r\nDate: "), "\(answer)")
                #expect(answer.hasSuffix(method == "GET" ? "Host header\n" : "\r\n\r\n"), "\(answer)")
            }
        }
    }

    @Test("answers the requests that came before a half-close")
    func halfClose() async throws {
        _ = try await Self.echo.serving { port in
            let connection = try ClientConnection(port: port)
            try await connection.send(Self.get("/a") + Self.get("/b") + "GET /c HT")
            connection.finish()
            let answer = try await connection.answer()
            #expect(answer.contains("\r\n\r\n/a.HTTP/1.1 200 ") && answer.hasSuffix("\r\n\r\n/b."), "\(answer)")
        }
    }

    @Test("sends pieces as they come, in a form that the other side knows")
    func pieces() async throws {
        let (gates, gate) = AsyncStream.makeStream(of: Void.self)
        let server = HTTPServer.patient { request in
            Response(
                status: .ok,
                body: ResponseBody { write in
                    try await write(Array("first".utf8))
                    if request.head.path == "/wait" { for await _ in gates { break } }
                    try await write([])
                    try await write(Array("second".utf8))
                })
        }
        _ = try await server.serving { port in
            let connection = try ClientConnection(port: port)
            try await connection.send(Self.get("/wait", "Connection: close\r\n"))
            // It is here while the second is not written yet.
            let first = try await connection.answer(endingIn: "first\r\n")
            #expect(first.contains("Transfer-Encoding: chunked\r\n") && first.hasSuffix("\r\n\r\n5\r\nfirst\r\n"), "\(first)")
            gate.yield()
            #expect(try await connection.answer() == "6\r\nsecond\r\n0\r\n\r\n")
            connection.close()
            let old = try await exchange(Self.get(version: "1.0"), port: port)
            #expect(!old.contains("chunked") && old.hasSuffix("\r\n\r\nfirstsecond"), "\(old)")
            let head = try await exchange("HEAD / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", port: port)
            #expect(head.hasSuffix("\r\n\r\n") && head.contains("chunked"), "\(head)")
        }
    }

    @Test("an answer that fails does not pass for a whole one")
    func failures() async throws {
        struct Broken: Error {}
        let notices = Mutex<[ServerNotice]>([])
        var server = HTTPServer.patient { request in
            switch request.head.path {
            case "/reset": throw ConnectionReset()
            case "/throw": throw Broken()
            case "/short":
                return Response(
                    status: .ok,
                    body: ResponseBody(length: 9) { write in
                        try await write([0x61]); throw Broken()
                    })
            case "/ended":
                return Response(
                    status: .ok,
                    body: ResponseBody { write in
                        try await write([0x61]); throw ConnectionEnded()
                    })
            default:
                return Response(
                    status: .ok,
                    body: ResponseBody { write in
                        try await write([0x61]); throw Broken()
                    })
            }
        }
        server.notice = { notice in notices.withLock { $0.append(notice) } }
        _ = try await server.serving { port in
            let thrown = try await exchange(Self.get("/throw"), port: port)
            #expect(thrown.hasPrefix("HTTP/1.1 500 "))
            await #expect(throws: SocketFault.self) { try await exchange(Self.get("/reset"), port: port) }
            #expect(try await exchange(Self.get("/short"), port: port).hasSuffix("Content-Length: 9\r\n\r\na"))
            #expect(try await exchange(Self.get("/ended"), port: port).hasSuffix("\r\n\r\n1\r\na\r\n0\r\n\r\n"))
            #expect(try await exchange(Self.get("/cut"), port: port).hasSuffix("\r\n\r\n1\r\na\r\n"))
            // Its end would be that of the text.
            await #expect(throws: SocketFault.self) { try await exchange(Self.get("/cut", version: "1.0"), port: port) }
        }
        #expect(notices.withLock { $0 } == [.failure("Broken")])
    }

    @Test("whoever writes to somebody who has left is told so, and is cancelled")
    func departures() async throws {
        let (ends, end) = AsyncStream.makeStream(of: Bool.self)
        let server = HTTPServer.patient { _ in
            Response(
                status: .ok,
                body: ResponseBody { write in
                    do { while true { try await write([UInt8](repeating: 0x61, count: 1 << 16)) } } catch {
                        end.yield(Task.isCancelled)
                        throw error
                    }
                })
        }
        _ = try await server.serving { port in
            do {
                // Leaves with the end of its scope, and with much that it has not read.
                let connection = try ClientConnection(port: port)
                try await connection.send(Self.get())
                _ = try await connection.receive()
            }
            #expect(await ends.first { _ in true } == true)
        }
    }

    @Test("at the end what has come is answered, and whoever has asked for nothing is let go")
    func end() async throws {
        let (gates, gate) = AsyncStream.makeStream(of: Void.self)
        let (begins, begin) = AsyncStream.makeStream(of: Void.self)
        let (ports, port) = AsyncStream.makeStream(of: Int.self)
        let (stops, stop) = AsyncStream.makeStream(of: Void.self)
        var server = HTTPServer.patient { _ in
            begin.yield()
            for await _ in gates { break }
            return Self.text("late")
        }
        server.patience = .seconds(3600)
        async let outcome = server.serving { taken in
            port.yield(taken)
            for await _ in stops { break }
        }
        let taken = try #require(await ports.first { _ in true })
        let (open, idle) = (try ClientConnection(port: taken), try ClientConnection(port: taken))
        try await open.send(Self.get())
        for await _ in begins { break }
        stop.yield()
        // That it is let go shows that the end has begun.
        #expect(try await idle.receive() == nil)
        gate.yield()
        let answer = try await open.answer()
        #expect(answer.contains("Connection: close\r\n") && answer.hasSuffix("late"), "\(answer)")
        open.close()
        #expect(try await outcome.isDrained)
    }

    @Test("at the end nobody is waited for longer than there is patience")
    func impatience() async throws {
        let (begins, begin) = AsyncStream.makeStream(of: Void.self)
        var server = HTTPServer.patient { _ in
            begin.yield()
            try await Task.sleep(for: .seconds(3600))
            return Self.text("never")
        }
        server.patience = .zero
        let outcome = try await server.serving { port in
            let connection = try ClientConnection(port: port)
            try await connection.send(Self.get())
            for await _ in begins { break }
            return connection
        }
        #expect(!outcome.isDrained)
    }

    @Test("listens at addresses of both versions and at names, and says why where it cannot")
    func addresses() async throws {
        for host in ["127.0.0.1", "localhost", "::1"] {
            var server = Self.echo
            server.host = host
            do {
                _ = try await server.serving { port in
                    let connection = try ClientConnection(host: host, port: port)
                    try await connection.send(Self.get("/", "Connection: close\r\n"))
                    #expect(try await connection.answer().hasSuffix("/."))
                    connection.close()
                }
            } catch let fault as SocketFault where host == "::1" {
                // A machine may have no addresses of version 6.
                print("no server at \(host): \(fault)")
            }
        }
        var server = Self.echo
        server.host = "no host"
        let fault = await #expect(throws: SocketFault.self) { try await server.serving { _ in } }
        guard case .unknownHost? = fault else {
            Issue.record("\(String(describing: fault))")
            return
        }
        _ = try await Self.echo.serving { port in
            var second = Self.echo
            second.port = port
            await #expect(throws: SocketFault.self) { try await second.serving { _ in Issue.record("the work was begun") } }
        }
    }
}
