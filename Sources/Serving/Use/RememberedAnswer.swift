import Autodidact
import Texts

/// An entry of the memory as the answer to a request.
///
/// As an example in the prompt it would not do: small models do not copy it, and larger ones treat it as one example among several.
struct RememberedAnswer: Sendable {
    let match: Recollection.Match
    /// Replays the answer as generation events, and ends like a generated one: at a stop string, or at the token limit.
    let ticket: GenerationTicket
    /// Whether the client gets only a part of the answer.
    let isCut: Bool

    /// Takes the first match that fits the request's tools and format; nil if none does, or the request asks for more than one text.
    ///
    /// Without an engine there is no tokenizer to cut an answer with, so the model answers if the entry may exceed the token limit.
    init?(_ matches: [Recollection.Match], for asked: CompletionRequest, inquiry: Inquiry, engine: (any GenerationEngine)?) throws(APIError)
    {
        guard asked.takesGivenText, !matches.isEmpty else { return nil }
        if engine == nil && asked.returnsTokenIDs { return nil }
        let shape = AnswerShape(of: inquiry, required: asked.tools)
        guard let match = matches.first(where: { shape.misfit($0.entry.answer) == nil }) else { return nil }
        let whole = match.entry.answer, stop = asked.stops.compactMap { whole.firstRange(of: $0)?.lowerBound }.min()
        let text = stop.map { String(whole[..<$0]) } ?? whole
        let most = asked.maximumTokens ?? .max
        if engine == nil && TokenEstimate.of(text) > most { return nil }
        let tokens: [TokenID] = if let engine { try Self.tokens(of: text[...], engine: engine) } else { [] }
        (self.match, isCut) = (match, tokens.count > most || stop != nil)
        var (given, reason) = (text, stop == nil ? StopReason.endOfText : .stopString)
        if tokens.count > most, let engine {
            // A part of a call is no text for the user.
            (given, reason) = (ToolCall.split(whole).calls.isEmpty ? engine.text(of: Array(tokens.prefix(most))) : "", .length)
        }
        ticket = .answered(
            tokens.prefix(most).map { GeneratedToken($0, logprob: nil) }, text: given, stopReason: reason, weights: engine?.weights)
    }

    /// The member `memory` of a response, which says that it came from there.
    var json: JSONNode {
        var members: [String: JSONNode] = ["entry": .number("\(match.entry.id)"), "match": .string(match.kind)]
        members["similarity"] = match.similarity.map { .number("\(($0 * 1000).rounded() / 1000)") }
        return .object(members)
    }

    /// Encodes a text; the name of a special token in it is encoded in two parts, and so stays text.
    private static func tokens(of text: Substring, engine: some GenerationEngine) throws(APIError) -> [TokenID] {
        do {
            return try EnginePolicy(engine, name: "").encode(String(text))
        } catch GenerationRefusal.mark(let mark) {
            var (pieces, rest) = ([TokenID](), text)
            while let found = rest.firstRange(of: mark), case let cut = rest.index(after: found.lowerBound), cut < found.upperBound {
                (pieces, rest) = (pieces + (try tokens(of: rest[..<cut], engine: engine)), rest[cut...])
            }
            // A special token of one character cannot be split, and is not counted.
            return rest.count == text.count ? [] : pieces + (try tokens(of: rest, engine: engine))
        } catch {
            throw .stopping
        }
    }
}
