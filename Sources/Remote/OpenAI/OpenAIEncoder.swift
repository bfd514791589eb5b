public import Autodidact
import Foundation

/// A sentence encoder behind the `embeddings` route of an OpenAI-compatible endpoint.
///
/// An empty text is sent as a space, since OpenAI refuses it. A text that is too long for the model is halved until it is accepted, and
/// its embedding is marked as truncated.
public struct OpenAIEncoder: SentenceEncoder {
    /// The name by which the endpoint knows the model.
    public let name: String
    /// The address and the size of the embeddings; the weights behind an address cannot be known.
    public let identity: String
    private let client: Client
    private let size: Int

    /// The texts of one request, which is the default limit of Text Embeddings Inference.
    static let batchSize = 32
    /// The bytes of a text that are sent; no tokenizer makes more tokens of them than the 8,192 that OpenAI's models accept.
    static let longestText = 8_000
    /// The timeout of the first request, for which a server may have to load the model.
    private static let firstAttempt = Duration.seconds(60)
    /// The time that each text adds to the timeout of a request.
    private static let timePerText = Duration.milliseconds(500)

    /// Connects to an endpoint and embeds one word, which checks address, key and model.
    ///
    /// - Parameter pacing: Its `attempt` is the timeout of a request, to which each text adds half a second.
    /// - Throws: `OpenAIError` or `CancellationError`.
    public static func open(_ address: OpenAIAddress, key: Secret?, pacing: Pacing) async throws -> OpenAIEncoder {
        guard key == nil || !address.isCleartext else { throw OpenAIError.keyInClear(url: address.url) }
        return try await open(address, over: HTTPTransport(toEndpoint: address.url, key: key), hasKey: key != nil, pacing: pacing)
    }

    /// As `open`, over any transport, which is closed if this fails.
    static func open(_ address: OpenAIAddress, over transport: any Transport, hasKey: Bool = false, pacing: Pacing) async throws -> Self {
        let route = EndpointRoute("embeddings", of: address.url, over: transport, hasKey: hasKey, pacing: pacing, connections: 64)
        let client = Client(route: route, model: address.model, attempt: pacing.attempt)
        do {
            let size = try await client.embeddings(of: ["hello"], within: max(firstAttempt, pacing.attempt))[0].vector.count
            return OpenAIEncoder(name: address.model, identity: "\(address) \(size)", client: client, size: size)
        } catch {
            // The first error is more informative than an error from closing the half-opened connection.
            do { try await route.close() } catch {}
            throw error
        }
    }

    /// Returns the embedding of each text; tokens are counted only for a single text, since an endpoint reports their sum.
    ///
    /// - Throws: `OpenAIError` or `CancellationError`.
    public func embeddings(of texts: [String]) async throws -> [SentenceEmbedding] {
        var embeddings: [SentenceEmbedding] = []
        for start in stride(from: 0, to: texts.count, by: Self.batchSize) {
            try Task.checkCancellation()
            embeddings += try await fitted(Array(texts[start...].prefix(Self.batchSize)), toBytes: Self.longestText)
        }
        return embeddings
    }

    /// Closes the connections.
    public func close() async throws { try await client.route.close() }

    /// Embeds the first bytes of each text, and fewer of a text that the endpoint finds too long.
    private func fitted(_ texts: [String], toBytes limit: Int) async throws -> [SentenceEmbedding] {
        let sent = texts.map { $0.isEmpty ? " " : Self.prefix(of: $0, bytes: limit) }
        var embeddings: [SentenceEmbedding] = []
        do {
            embeddings = try await client.embeddings(of: sent, within: client.attempt + Self.timePerText * texts.count)
        } catch let error as OpenAIError where error.isAboutLength && sent.contains(where: { $0.utf8.count > 64 }) {
            if texts.count == 1 { return try await fitted(texts, toBytes: sent[0].utf8.count / 2) }
            // One by one, so that the cut of a text does not depend on the others.
            for text in texts { embeddings += try await fitted([text], toBytes: limit) }
            return embeddings
        }
        if let other = embeddings.first(where: { $0.vector.count != size }) {
            throw OpenAIError.inconsistent(url: client.route.place, reason: "an embedding has \(other.vector.count) numbers, not \(size)")
        }
        for index in texts.indices { embeddings[index].isTruncated = texts[index].utf8.count > limit }
        return embeddings
    }

    /// The longest start of a text that has at most so many bytes.
    private static func prefix(of text: String, bytes: Int) -> String {
        var left = bytes
        return String(
            text.unicodeScalars.prefix {
                left -= UTF8.width($0)
                return left >= 0
            })
    }

    /// The requests and responses of the route.
    private struct Client {
        let route: EndpointRoute
        let model: String
        let attempt: Duration

        private struct Request: Encodable {
            let model: String
            let input: [String]
            let encoding_format = "float"
        }

        private struct Answer: Decodable {
            struct Item: Decodable {
                /// Nil if a server relies on the order of the items.
                let index: Int?
                let embedding: [Float]
            }
            struct Usage: Decodable { let prompt_tokens: Int? }
            let data: [Item]
            let usage: Usage?
        }

        /// Sends one request, and returns a normalised embedding for each text, in order.
        func embeddings(of texts: [String], within limit: Duration) async throws -> [SentenceEmbedding] {
            let reply = try await route.post(try JSONEncoder().encode(Request(model: model, input: texts)), within: limit)
            guard 200...299 ~= reply.status else { throw route.refusal(reply) }
            let answer = try route.decode(Answer.self, from: reply)
            let items = answer.data.enumerated().map { (index: $1.index ?? $0, vector: $1.embedding) }.sorted { $0.index < $1.index }
            guard items.map(\.index).elementsEqual(texts.indices) else {
                let reason = "\(texts.count) texts were sent, but the embeddings have the indices \(Array(items.prefix(8).map(\.index)))"
                throw OpenAIError.inconsistent(url: route.place, reason: reason)
            }
            let tokens = texts.count == 1 ? Int(Int32(clamping: max(0, answer.usage?.prompt_tokens ?? 0))) : 0
            return try items.map { item in
                guard let embedding = SentenceEmbedding(normalizing: item.vector, tokens: tokens) else {
                    let field = "data.\(item.index).embedding"
                    throw OpenAIError.unreadable(url: route.place, field: field, reason: "it is empty, zero or not finite")
                }
                return embedding
            }
        }
    }
}

extension OpenAIError {
    /// Whether an endpoint refused a request for the length of its input; servers have no common code for that.
    fileprivate var isAboutLength: Bool {
        guard case .refused(_, let status, let said) = self, [400, 413, 422, 500].contains(status) else { return false }
        return status == 413 || ["context", "too long", "too large", "tokens"].contains { said.lowercased().contains($0) }
    }
}
