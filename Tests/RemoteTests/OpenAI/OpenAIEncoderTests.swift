import Autodidact
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Remote

@Suite("A sentence encoder at an endpoint")
struct OpenAIEncoderTests {
    /// Answers as OpenAI documents it, but with the items reversed; the vector of a text of n bytes is (n, 1).
    private final class Endpoint: Transport {
        struct Request: Decodable {
            let model: String
            let input: [String]
            let encoding_format: String
        }

        let requests = Recorder<[String]>()
        let limits = Recorder<Duration>()
        /// Replies that precede the regular ones.
        let planned = Mutex<[(status: Int, body: String)]>([])
        let isClosed = Mutex(false)

        func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply {
            let request = try JSONDecoder().decode(Request.self, from: try #require(body))
            #expect(path == "embeddings" && request.model == "m" && request.encoding_format == "float" && !request.input.contains(""))
            requests.record(request.input)
            limits.record(limit)
            let (status, body) = planned.withLock { $0.isEmpty ? nil : $0.removeFirst() } ?? Self.answer(request.input.map(\.utf8.count))
            return Reply(status: status, body: Data(body.utf8))
        }

        func close() async throws { isClosed.withLock { $0 = true } }

        private static func answer(_ sizes: [Int]) -> (Int, String) {
            if sizes.contains(where: { $0 > 3000 }) { return (400, #"{"error":{"message":"This model's maximum context length is 750"}}"#) }
            let items = sizes.enumerated().reversed().map { #"{"object":"embedding","index":\#($0),"embedding":[\#($1),1]}"# }
            let usage = #"{"prompt_tokens":\#(sizes.reduce(0, +)),"total_tokens":\#(sizes.reduce(0, +))}"#
            return (200, #"{"object":"list","data":[\#(items.joined(separator: ","))],"model":"m","usage":\#(usage)}"#)
        }
    }

    private let endpoint = Endpoint()

    private func open() async throws -> OpenAIEncoder {
        var pacing = EndpointWorld().pacing
        (pacing.attempt, pacing.patience) = (.seconds(5), .seconds(2))
        return try await OpenAIEncoder.open(OpenAIAddress(url: EndpointWorld.address.url, model: "m"), over: endpoint, pacing: pacing)
    }

    private func sizes(_ embeddings: [SentenceEmbedding]) -> [Int] { embeddings.map { Int(($0.vector[0] / $0.vector[1]).rounded()) } }

    @Test("is probed once, and returns unit vectors in the order of the texts")
    func order() async throws {
        let encoder = try await open(), found = try await encoder.embeddings(of: (0..<70).map { String(repeating: "a", count: $0) })
        #expect(sizes(found) == [1] + (1..<70) && found.allSatisfy { abs(hypot($0.vector[0], $0.vector[1]) - 1) < 1e-6 })
        #expect(try await encoder.embeddings(of: ["abc"]).map(\.tokens) == [3])
        #expect(endpoint.requests.values.map(\.count) == [1, 32, 32, 6, 1] && endpoint.limits.values.last == .seconds(5.5))
        #expect(encoder.name == "m" && encoder.identity == "openai+http://127.0.0.1:8000/v1#m 2")
    }

    @Test("cuts a text that is too long, and no other")
    func long() async throws {
        let found = try await open().embeddings(of: [2500, 100_000, 3].map { String(repeating: "a", count: $0) })
        #expect(sizes(found) == [2500, 2000, 3] && found.map(\.isTruncated) == [false, true, false])
    }

    @Test("retries a passing fault, and gives up on a lasting one")
    func retries() async throws {
        let encoder = try await open()
        endpoint.planned.withLock { $0 = [(503, "")] }
        #expect(sizes(try await encoder.embeddings(of: ["ab"])) == [2])
        endpoint.planned.withLock { $0 = Array(repeating: (500, "down"), count: 4) }
        await #expect(throws: OpenAIError.refused(url: EndpointWorld.address.url + "/embeddings", status: 500, said: "down")) {
            try await encoder.embeddings(of: ["ab"])
        }
    }

    @Test(
        "refuses an invalid answer",
        arguments: [
            (#"{"data":[]}"#, "indices"), (#"{"data":[{"index":1,"embedding":[1,1]}]}"#, "indices"), ("<html>", "web page"),
            (#"{"data":[{"index":0,"embedding":[0,0]}]}"#, "zero"), (#"{"data":[{"index":0,"embedding":[1,2,3]}]}"#, "3 numbers"),
            (#"{"data":[{"index":0,"embedding":[1,null]}]}"#, "data.0.embedding"), ("{}", "missing"),
        ])
    func invalid(body: String, words: String) async throws {
        let encoder = try await open()
        endpoint.planned.withLock { $0 = [(200, body)] }
        let error = try await #require(throws: OpenAIError.self) { try await encoder.embeddings(of: ["a"]) }
        #expect("\(error)".contains(words), "\(error)")
    }

    @Test("closes the connection if the probe is refused")
    func probe() async throws {
        endpoint.planned.withLock { $0 = [(401, #"{"error":{"message":"no key"}}"#)] }
        await #expect(throws: OpenAIError.unauthorized(url: EndpointWorld.address.url + "/embeddings", hadKey: false, said: "no key")) {
            try await open()
        }
        #expect(endpoint.isClosed.withLock { $0 })
    }
}
