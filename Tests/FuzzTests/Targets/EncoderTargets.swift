import Autodidact
import Foundation
import TestSupport
import Texts

@testable import Embeddings
@testable import Remote
@testable import Serving

/// The files of sentence encoders, an endpoint's embeddings, and requests for embeddings.
let encoderTargets = [
    FuzzTarget(
        "encoder-tokenizer", words: ["\"WordPiece\"", "\"Unigram\"", "\"unk_id\"", "\"##\"", "\"▁\"", "AAAA", "////", "-1e308", "null"],
        places: ["tokenizer.json"],
        corpus: { try ["wordpiece", "unigram"].map { FuzzInput([try fixtureFile("tokenizer.json", of: $0)]) } },
        run: { input in
            let tokenizer = try EncoderTokenizer(json: input.bytes, file: "tokenizer.json"), most = tokenizer.specialCount + 30
            for text in ["", "Where is ▁my card?", "E\u{301}ﬁ²\u{7}\u{0}\u{200B} 卡卡🦦"] {
                let ids = tokenizer.encode(text, most: most).ids
                try require(1...most ~= ids.count && ids.allSatisfy { 0..<tokenizer.vocabularySize ~= Int($0) }, "the tokens \(ids)")
            }
        }),
    FuzzTarget(
        "encoder-folder", words: ["\"pooling_mode\"", "\"cls\"", "\"I64\"", "\"max_seq_length\"", "1e30", "0", "3"],
        places: ["encoder-folder"],
        corpus: {
            let names = EncoderConfiguration.files + ["config.json", "model.safetensors", "tokenizer.json"]
            return [FuzzInput(try names.map { try fixtureFile($0, of: "wordpiece") })]
        },
        run: { input in
            try await Workspace("encoder-folder").with(input) { folder in
                try requireUnitVectors(try await BERTEncoder(folder: folder).embeddings(of: ["", String(repeating: "card ", count: 60)]))
            }
        }),
    FuzzTarget(
        "endpoint-embeddings", words: ["\"data\"", "\"index\"", "\"embedding\"", "\"error\"", "1e39", "1e-45", "9223372036854775807"],
        places: ["http://127.0.0.1:1/v1"],
        corpus: { [FuzzInput("answer.json", #"{"data":[{"index":0,"embedding":[3,-4.5]}],"usage":{"prompt_tokens":2}}"#.utf8)] },
        run: { input in
            let (clock, address) = (ManualClock(), OpenAIAddress(url: "http://127.0.0.1:1/v1", model: "m"))
            let encoder = try await OpenAIEncoder.open(
                address, over: Answering(reply: Reply(status: 200, body: Data(input.bytes))),
                pacing: Pacing(clock: clock) { clock.advance(by: $0) })
            try requireUnitVectors(try await encoder.embeddings(of: ["a"]))
        }),
    FuzzTarget(
        "api-embeddings", words: ["\"input\"", "\"dimensions\"", "\"encoding_format\"", "\"base64\"", "\"user\"", "[1]", "\"\""],
        corpus: {
            [#"{"model":"m","input":"a card"}"#, #"{"model":"m","input":["a","b"],"encoding_format":"base64","dimensions":12,"user":"u"}"#]
                .map { FuzzInput("body.json", $0.utf8) }
        },
        run: { input in
            let request = try EmbeddingsRequest(body: input.bytes)
            let answer = try await request.answer(by: try BERTEncoder(folder: fixtures.appending(path: "wordpiece")))
            guard case .array(let items) = try JSONNode.read(answer.text)[["data"]], items.count == request.texts.count else {
                throw Violation("\(request.texts.count) texts are answered with \(answer.text.prefix(200))")
            }
        }),
]

private let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../../ParityTests/Fixtures/encoders").standardized

private func fixtureFile(_ name: String, of encoder: String) throws -> FuzzFile {
    FuzzFile(name, try Data(contentsOf: fixtures.appending(path: "\(encoder)/\(name)")))
}

private func requireUnitVectors(_ embeddings: [SentenceEmbedding]) throws {
    for vector in embeddings.map(\.vector) { try require(abs(vector.reduce(0) { $0 + $1 * $1 } - 1) < 1e-4, "the vector \(vector)") }
}
