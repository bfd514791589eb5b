import Autodidact
import Foundation
import HTTPTypes
import Texts

/// A parsed request of `POST /v1/embeddings`.
///
/// - Field `model`: The name of the sentence encoder or of the served model.
/// - Field `input`: 1 to 2,048 texts; token ids are refused. A text that is too long is cut, and its item has `"truncated": true`.
/// - Field `encoding_format`: `float` (the default) or `base64`.
/// - Field `dimensions`: Must be the encoder's own.
/// - Field `user`: The user's id.
struct EmbeddingsRequest: Sendable, Hashable {
    let model: String
    let texts: [String]
    /// The end user, if the request names one; it does not affect the answer.
    let user: String?
    /// Whether a vector is sent as the base64 of its little-endian floats.
    private let isBase64: Bool
    /// The size that the client expects; nil for any.
    private let dimensions: Int?

    /// The maximum number of texts in a request, which is OpenAI's.
    static let mostTexts = 2048

    /// Parses the body of a request.
    ///
    /// - Throws: If it is malformed, out of range, or has token ids for input.
    init(body: [UInt8]) throws(APIError) {
        var fields = try RequestFields(body)
        guard let model = try fields.string("model") else {
            throw .invalid("'model' is missing: name the encoder, see /v1/models", parameter: "model", code: "missing_required_parameter")
        }
        self.model = model
        texts = try Self.texts(fields.node("input"))
        let format = try fields.string("encoding_format") ?? "float"
        guard ["float", "base64"].contains(format) else {
            throw .unsupported("encoding_format", "is '\(format.shown)'; send 'float' or 'base64'")
        }
        isBase64 = format == "base64"
        dimensions = try fields.integer("dimensions", in: 1...Int.max)
        user = fields.user()
        try fields.refuseRest()
    }

    /// Returns the body of the response; the item of a text whose end the encoder ignored has `"truncated": true`.
    ///
    /// - Parameter report: Gets the encoder's error, which clients do not see, since it may quote an endpoint's address or key.
    func answer(by encoder: any SentenceEncoder, report: (any Error) -> Void = { _ in }) async throws(APIError) -> JSONNode {
        func embedded(_ texts: [String]) async throws(APIError) -> [SentenceEmbedding] {
            do { return try await encoder.embeddings(of: texts) } catch {
                if error is CancellationError { throw .stopping }
                report(error)
                throw APIError(
                    status: .serviceUnavailable, message: "the encoder failed; try again later, or see the server's log",
                    type: "server_error", code: "encoder_failed", retryAfter: 5)
            }
        }
        // The first text alone shows the size, before the work for all others.
        let alone = dimensions == nil ? texts.count : 1
        var embeddings = try await embedded(Array(texts[..<alone]))
        if let dimensions, let size = embeddings.first?.vector.count, size != dimensions {
            throw .unsupported("dimensions", "is \(dimensions), but this encoder's embeddings have \(size) numbers; leave it out")
        }
        if alone < texts.count { embeddings += try await embedded(Array(texts[alone...])) }
        let tokens = JSONNode.number("\(embeddings.reduce(0) { $0 + $1.tokens })")
        return .object([
            "object": .string("list"), "model": .string(encoder.name), "data": .array(embeddings.enumerated().map(item)),
            "usage": .object(["prompt_tokens": tokens, "total_tokens": tokens]),
        ])
    }

    private func item(at index: Int, _ embedding: SentenceEmbedding) -> JSONNode {
        let vector = isBase64 ? JSONNode.string(Self.base64(embedding.vector)) : .array(embedding.vector.map { .number("\($0)") })
        var members: [String: JSONNode] = ["object": .string("embedding"), "index": .number("\(index)"), "embedding": vector]
        if embedding.isTruncated { members["truncated"] = .bool(true) }
        return .object(members)
    }

    private static func base64(_ vector: [Float]) -> String {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(4 * vector.count)
        // This target is not optimised, and a loop over the four bytes would slow a small encoder down by a tenth.
        for number in vector {
            let bits: UInt32 = number.bitPattern
            bytes.append(UInt8(truncatingIfNeeded: bits))
            bytes.append(UInt8(truncatingIfNeeded: bits &>> 8))
            bytes.append(UInt8(truncatingIfNeeded: bits &>> 16))
            bytes.append(UInt8(truncatingIfNeeded: bits &>> 24))
        }
        return Data(bytes).base64EncodedString()
    }

    private static func texts(_ input: JSONNode?) throws(APIError) -> [String] {
        let items: [JSONNode]
        switch input {
        case nil:
            throw .invalid("'input' is missing: send a text or an array of texts", parameter: "input", code: "missing_required_parameter")
        case .string(let text): items = [.string(text)]
        case .array(let elements): items = elements
        case let other?: throw .wrongType("input", is: other, expected: "a string or an array of strings")
        }
        let texts = try items.enumerated().map { index, item throws(APIError) in
            switch item {
            case .string(""): throw .invalid("'input' has an empty text at index \(index)", parameter: "input", code: "invalid_value")
            case .string(let text): return text
            case .number, .array:
                throw .unsupported(
                    "input", "has token ids, which belong to another tokenizer; send texts (in LangChain, check_embedding_ctx_length=False)"
                )
            default: throw .wrongType("input[\(index)]", is: item, expected: "a string")
            }
        }
        guard 1...mostTexts ~= texts.count else {
            throw .invalid("'input' has \(texts.count) texts; send from 1 to \(mostTexts)", parameter: "input", code: "invalid_value")
        }
        return texts
    }
}
