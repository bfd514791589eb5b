import Autodidact
import Foundation
import HTTPTypes
import Logging
import Synchronization
import TestSupport
import Testing
import Texts
import WebServer

@testable import Serving

@Suite("The page that shows how a served model learns")
struct WatchPageTests {
    private static let all: [(HTTPRequest.Method, String)] = [
        (.get, "/"), (.get, "/watch.css"), (.get, "/watch.js"), (.get, "/v1/learning"), (.get, "/v1/learning/events"),
        (.post, "/v1/learning/rollback"), (.patch, "/v1/memory/7"), (.delete, "/v1/memory/7"),
    ]

    /// A report with something of everything.
    private static let full: UseReport = {
        var report = UseReport(model: "m", weights: "fp_2")
        (report.answers, report.feedback, report.waiting, report.canRollBack) = (5, 4, 1, true)
        report.accuracy = [.init(time: 10, judged: 4, estimate: 0.5, low: 0.25, high: 0.75, weights: "fp_1")]
        report.lessons = [.init(question: "1 + 1/2\n", right: "1.5", wrong: nil, certainty: 0.9, people: 2, time: 11)]
        report.decisions = [.init(time: 12, run: nil, outcome: "rolled back", reason: "by hand", weights: "fp_2")]
        report.memory = [MemoryEntry(id: 7, question: "<img src=x onerror=alert(1)>", answer: "391", origin: "verifier", time: 13)]
        return report
    }()

    @Test("page, style and script are there, also for those who have no token yet")
    func texts() async throws {
        for (path, type, text) in [
            ("/", "text/html", "<!doctype html>"), ("/?x=1", "text/html", "watch.js"), ("/watch.css", "text/css", "--paper"),
            ("/watch.js", "text/javascript", "import "),
        ] {
            let answer = try await WatchedJournal().ask(.get, path, fields: [:], token: "token")
            #expect(answer.status == 200 && answer.headers[.contentType] == "\(type); charset=utf-8" && answer.text.contains(text))
            let head = try await WatchedJournal().ask(.head, path, fields: [:], token: "token")
            #expect(head.status == 200 && head.text.isEmpty && head.headers[.contentLength] == "\(answer.text.utf8.count)")
        }
    }

    @Test("the page keeps to its own policy: no script or style within it, and no markup out of texts")
    func policy() throws {
        let inline = try Regex("<style|<script>| style=| on[a-z]+=|javascript:")
        #expect(WatchPage.html.firstMatch(of: inline) == nil)
        for name in ["innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval(", "Function(", "\"style\""] {
            for (path, script) in WatchPage.scripts { #expect(!script.contains(name), "\(name) in \(path)") }
        }
    }

    @Test("the modules that the page imports are exactly those that are served, and need no token")
    func modules() async throws {
        var (reached, waiting): (Set<Substring>, [Substring]) = ([], ["/watch.js"])
        while let path = waiting.popLast() {
            guard reached.insert(path).inserted else { continue }
            let answer = try await WatchedJournal().ask(.get, String(path), fields: [:], token: "token")
            #expect(answer.status == 200 && answer.headers[.contentType] == "text/javascript; charset=utf-8", "\(path)")
            waiting += answer.text.matches(of: #/"\.(/\w+\.js)";/#).map(\.1)
        }
        #expect(reached == Set(WatchPage.scripts.keys))
    }

    @Test("every answer tells the browser what may run, a refusal too", arguments: all)
    func protection(method: HTTPRequest.Method, path: String) async throws {
        for (host, status) in [("localhost", 200), ("evil.example", 421)] {
            let answer = try await WatchedJournal().ask(method, path, method == .patch ? #"{"answer": "x"}"# : "", host: host)
            #expect(answer.status == status && answer.headers[.cacheControl] == "no-store")
            let policy = try #require(answer.headers[.contentSecurityPolicy])
            #expect(
                policy == "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
                    + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
            #expect(answer.headers[.xContentTypeOptions] == "nosniff")
            #expect(answer.headers.contains { $0.name.canonicalName == "referrer-policy" && $0.value == "no-referrer" })
        }
    }

    @Test("a server that does not learn has none of the paths", arguments: all)
    func absent(method: HTTPRequest.Method, path: String) async throws {
        let answer = try await APIAnswer.get(path, method: method)
        #expect(try answer.status == 404 && answer.json.at("error", "code") == .string("unknown_url"))
        #expect(answer.headers[.contentSecurityPolicy] == nil)
    }

    @Test("beside the page a server that learns answers as ever")
    func others() async throws {
        #expect(try await WatchedJournal().ask(.get, "/health").text == #"{"status":"ok"}"#)
        #expect(try await WatchedJournal().ask(.get, "/v1/models", token: "token").status == 401)
        for path in ["/v1/memories", "/watch", "/v1/learning/", "//"] { #expect(try await WatchedJournal().ask(.get, path).status == 404) }
    }

    @Test("data is for those who have the token, and nobody else learns what there is", arguments: all.dropFirst(3))
    func tokens(method: HTTPRequest.Method, path: String) async throws {
        let journal = WatchedJournal()
        for method in [method, .options] {
            let answer = try await journal.ask(method, path, #"{"answer": "x"}"#, token: "token")
            #expect(try answer.status == 401 && answer.json.at("error", "code") == .string("invalid_api_key"))
        }
        #expect(journal.now.earlier == ["fp_1"] && journal.now.answers[7] == "391")
        let fields: HTTPFields = [.contentType: "application/json", .authorization: "Bearer token"]
        let body = method == .patch ? #"{"answer": "x"}"# : ""
        #expect(try await journal.ask(method, path, body, fields: fields, token: "token").status == 200)
    }

    @Test("each path takes its own methods", arguments: all)
    func methods(method: HTTPRequest.Method, path: String) async throws {
        let allowed = method == .get ? "GET, HEAD" : path.hasPrefix("/v1/memory") ? "PATCH, POST, DELETE" : "POST"
        let answer = try await WatchedJournal().ask(.put, path)
        #expect(answer.status == 405 && answer.headers[.allow] == allowed)
    }

    @Test("the report is there as JSON, with all that it holds")
    func report() async throws {
        let answer = try await WatchedJournal(.init(report: Self.full)).ask(.get, "/v1/learning", fields: [:])
        #expect(answer.headers[.contentType] == "application/json" && answer.text.contains("1 + 1/2"))
        #expect(try JSONDecoder().decode(UseReport.self, from: Data(answer.text.utf8)) == Self.full)
    }

    @Test("events tell the report at once and when it has changed, now and then that they go on, and end with the server")
    func events() async throws {
        let journal = WatchedJournal(), looks = Mutex(0), written = Mutex<[String]>([]), watched = Mutex<WatchPage?>(nil)
        let page = WatchPage(bearer: Bearer(token: nil), isLocal: true) {
            let look = looks.withLock { looks in
                looks += 1; return looks
            }
            if look == 3 { journal.now.report = Self.full }
            if look == 25 { watched.withLock { $0 }?.close() }
        }
        watched.withLock { $0 = page }
        let head = HTTPRequest(method: .get, scheme: "http", authority: "localhost", path: "/v1/learning/events")
        let response = try #require(try await page.answer(to: Request(head: head), about: journal, limits: ServerLimits()))
        #expect(response.status == .ok && response.headers[.contentType] == "text/event-stream; charset=utf-8")
        await #expect(throws: ConnectionEnded.self) {
            try await response.body.write { piece in written.withLock { $0.append(String(decoding: piece, as: UTF8.self)) } }
        }
        let pieces = written.withLock { $0 }
        #expect(looks.withLock { $0 } == 25 && pieces.count == 3 && pieces.allSatisfy { $0.hasSuffix("\n\n") })
        let reports = try pieces.prefix(2).map { try JSONDecoder().decode(UseReport.self, from: Data($0.dropFirst("data: ".count).utf8)) }
        #expect(reports == [UseReport(model: "m", weights: "fp_2"), Self.full] && pieces.last?.hasPrefix(":") == true)
    }

    @Test("rollback tells what is served now, and where there is nothing to go back to")
    func rollback() async throws {
        let journal = WatchedJournal()
        #expect(try await journal.ask(.post, "/v1/learning/rollback").text == #"{"weights":"fp_1"}"#)
        let again = try await journal.ask(.post, "/v1/learning/rollback", "{}")
        #expect(try again.status == 409 && again.json.at("error", "code") == .string("no_earlier_weights"))
        #expect(try await journal.ask(.post, "/v1/learning/rollback", #"{"to": "fp_0"}"#).status == 400)
    }

    @Test("the memory can be looked through")
    func entries() async throws {
        let journal = WatchedJournal()
        func found(_ query: String) async throws -> Int? { try await journal.ask(.get, "/v1/memory" + query).json.elements.count }
        for (query, count) in [
            ("", 2), ("?limit=1", 1), ("?limit=5&before=8", 1), ("?query=question%207", 1), ("?before=7", 0), ("?query=nothing", 0),
        ] {
            #expect(try await found(query) == count, "\(query)")
        }
        for wrong in ["?before=x", "?limit=0", "?page=2"] { #expect(try await journal.ask(.get, "/v1/memory" + wrong).status == 400) }
    }

    @Test("an entry of the memory is overwritten, and forgotten")
    func memory() async throws {
        let journal = WatchedJournal()
        for method in [HTTPRequest.Method.patch, .post] {
            let answer = try await journal.ask(method, "/v1/memory/7", #"{"answer": "\#(method.rawValue) <b>"}"#)
            #expect(answer.text == #"{"answer":"\#(method.rawValue) <b>","id":7}"#)
            #expect(journal.now.answers == [7: "\(method.rawValue) <b>", 8: "a leap year"])
        }
        #expect(try await journal.ask(.delete, "/v1/memory/7").text == #"{"deleted":true,"id":7}"#)
        #expect(journal.now.answers == [8: "a leap year"])
        for name in ["7", "x", "", "8/9", "99999999999999999999"] {
            #expect(try await journal.ask(.delete, "/v1/memory/\(name)").status == 404)
        }
    }

    @Test(
        "an entry needs an answer and nothing else",
        arguments: [
            "", "{}", #"{"answer": ""}"#, #"{"answer": " \n"}"#, #"{"answer": 7}"#, #"{"answer": null}"#, #"{"answer": "x", "id": 8}"#,
        ])
    func bodies(body: String) async throws {
        let journal = WatchedJournal()
        #expect(try await journal.ask(.patch, "/v1/memory/7", body).status == 400 && journal.now.answers[7] == "391")
    }

    @Test("changes are JSON by their type, which no form of another page can send", arguments: all.dropFirst(5))
    func types(method: HTTPRequest.Method, path: String) async throws {
        let journal = WatchedJournal()
        for fields: HTTPFields in [[:], [.contentType: "text/plain"], [.contentType: "application/x-www-form-urlencoded"]] {
            #expect(try await journal.ask(method, path, #"{"answer": "x"}"#, fields: fields).status == 415)
        }
        #expect(journal.now.earlier == ["fp_1"] && journal.now.answers[7] == "391")
    }

    @Test("what the journal does not take is told in a sentence")
    func refusals() async throws {
        let journal = WatchedJournal()
        journal.now.refusal = .failed("the disk is full")
        let failed = try await journal.ask(.post, "/v1/learning/rollback")
        #expect(try failed.status == 500 && failed.json.at("error", "message") == .string("the learning journal failed: the disk is full"))
        journal.now.refusal = .tooMuch(retryAfter: 9)
        let late = try await journal.ask(.delete, "/v1/memory/7")
        #expect(late.status == 429 && late.headers[.retryAfter] == "9")
    }

    @Test("what the page asks is counted by its path, without the entry")
    func counts() {
        func counted(_ path: String) -> String? { PageRoute.counted(HTTPRequest(method: .get, scheme: "http", authority: "x", path: path)) }
        #expect(counted("/v1/learning?x") == "/v1/learning" && counted("/v1/memory/7") == "/v1/memory" && counted("/v1/models") == nil)
    }

    @Test("a page that watches does not hold up a server that is to end")
    func ending() async throws {
        let server = try APIServer(
            ScriptedEngine(), as: ServedModelName("m", fingerprint: nil, created: 0), at: ListenAddress(host: "127.0.0.1", port: 0),
            token: nil,
            limits: APIServer.Limits(connections: 4, bodyBytes: 1000, drain: .seconds(600)), clock: ManualClock(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, journal: WatchedJournal())
        let (stops, stop) = AsyncStream.makeStream(of: Void.self)
        let (addresses, address) = AsyncStream.makeStream(of: ListenAddress.self)
        async let isDrained = {
            defer { address.finish() }
            return try await server.serve(until: stops) { address.yield($0) }
        }()
        let taken = try #require(await addresses.first { _ in true })
        let connection = try connect(to: taken)
        try await connection.send("GET /v1/learning/events HTTP/1.1\r\nHost: localhost\r\n\r\n")
        let first = try await connection.answer(endingIn: "\n\n\r\n")
        #expect(first.hasPrefix("HTTP/1.1 200 ") && first.contains("data: {"), "\(first)")
        stop.yield()
        // The server ends the connection, which a browser would keep.
        #expect(try await connection.answer().hasSuffix("0\r\n\r\n"))
        connection.close()
        #expect(try await isDrained)
    }
}
