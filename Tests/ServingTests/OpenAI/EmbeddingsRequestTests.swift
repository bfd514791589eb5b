import Autodidact
import HTTPTypes
import Testing
import Texts

@testable import Serving

@Suite("A request for embeddings")
struct EmbeddingsRequestTests {
    /// Counts a token for each byte, truncates texts of more than 5, and fails at the text `fail`.
    private struct Encoder: SentenceEncoder {
        struct Failure: Error { let secret = "sk-1" }

        let name = "toy", identity = "toy"

        func embeddings(of texts: [String]) async throws -> [SentenceEmbedding] {
            if texts.contains("fail") { throw Failure() }
            return texts.map {
                SentenceEmbedding($0 == "a" ? [1, 0] : [0.6, -0.8], tokens: $0.utf8.count, isTruncated: $0.utf8.count > 5)
            }
        }
    }

    private func answer(_ fields: String) async throws(APIError) -> JSONNode {
        try await EmbeddingsRequest(body: Array(#"{"model":"toy",\#(fields)}"#.utf8)).answer(by: Encoder())
    }

    @Test("is answered in OpenAI's format, in order", arguments: ["", #","dimensions":2,"encoding_format":"float","user":"u""#])
    func floats(more: String) async throws {
        let expected =
            #"{"data":[{"embedding":[1.0,0.0],"index":0,"object":"embedding"},"#
            + #"{"embedding":[0.6,-0.8],"index":1,"object":"embedding","truncated":true}],"#
            + #""model":"toy","object":"list","usage":{"prompt_tokens":7,"total_tokens":7}}"#
        #expect(try await answer(#""input":["a","longer"]"# + more).text == expected)
    }

    @Test("gets little-endian floats in base64 if it asks for them")
    func base64() async throws {
        let item = try JSONNode.read(#"{"embedding":"mpkZP83MTL8=","index":0,"object":"embedding"}"#)
        #expect(try await answer(#""input":"b","encoding_format":"base64""#)[["data"]] == .array([item]))
    }

    @Test(
        "is refused with the parameter at fault",
        arguments: [
            (#""user":"u""#, "input", "missing"), (#""input":"""#, "input", "empty"), (#""input":[]"#, "input", "0 texts"),
            (#""input":[1,2]"#, "input", "token ids"), (#""input":[[1]]"#, "input", "token ids"), (#""input":3"#, "input", "a number"),
            (#""input":["a",null]"#, "input[1]", "null"), (#""input":"a","encoding_format":"hex""#, "encoding_format", "base64"),
            (#""input":["a","fail"],"dimensions":3"#, "dimensions", "have 2"), (#""input":"a","n":1"#, "n", "unknown"),
            (#""input":["a"\#(String(repeating: #","a""#, count: 2048))]"#, "input", "2049 texts"),
        ])
    func refusals(fields: String, parameter: String, words: String) async throws {
        let error = try await #require(throws: APIError.self) { try await answer(fields) }
        #expect(error.status == .badRequest && error.parameter == parameter && error.message.contains(words), "\(error)")
    }

    @Test("hides the encoder's error from the client, and reports it")
    func failure() async throws {
        let request = try EmbeddingsRequest(body: Array(#"{"model":"toy","input":"fail"}"#.utf8))
        var reported: (any Error)?
        let error = try await #require(throws: APIError.self) { try await request.answer(by: Encoder()) { reported = $0 } }
        #expect(error.status == .serviceUnavailable && !error.message.contains("sk-1") && reported is Encoder.Failure)
    }
}
