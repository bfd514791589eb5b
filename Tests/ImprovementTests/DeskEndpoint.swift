import Autodidact
import Foundation
import Synchronization
import TestSupport

/// A model behind an API that routes tickets to desks, and counts its calls and tokens.
///
/// It knows a product's desk only from a rule or an example in its prompt. Asked for a fenced block, it writes the rules that it is shown.
final class DeskEndpoint: Sendable {
    struct Manner {
        var readsExamples = true
        var readsRules = true
        /// The tokens of hidden reasoning before each response.
        var reasoning = 0
        /// The call from which it knows every desk by itself, as if its weights had changed.
        var knowsAllFrom = Int.max
        /// Called with the number of each call.
        var onCall: @Sendable (Int) -> Void = { _ in }
    }

    struct Call: Hashable {
        let model: String
        let messages: [String]
        let seed: Int
        let tokens: Int
    }

    static let products = ["anvil", "banjo", "candle", "drill", "easel", "flask"], desks = ["amber", "cobalt", "jade"]
    static let rows = (0..<400).map { (text: "Ticket \($0): my \(products[$0 % 6]) is broken", desk: desks[$0 % 3]) }

    private let manner: Manner
    private let log = Mutex<[Call]>([])

    init(_ manner: Manner = Manner()) { self.manner = manner }

    var calls: [Call] { log.withLock { $0 } }
    var tokens: Int { calls.reduce(0) { $0 + $1.tokens } }

    /// Does some work with the name of the model.
    func serving<Result: Sendable>(_ work: @escaping @Sendable (String) async throws -> Result) async throws -> Result {
        try await FakeChat { fields, _ in (200, self.reply(to: fields)) }.serving { try await work("openai+\($0)#desk") }
    }

    private func reply(to fields: [String: Any]) -> String {
        let messages = (fields["messages"] as? [[String: Any]] ?? []).map { $0["content"] as? String ?? "" }
        let (count, isCut) = (fields["n"] as? Int ?? 1, fields["max_tokens"] as? Int ?? 0 <= manner.reasoning)
        let text = isCut ? "" : messages.last?.contains("```") == true ? rules(in: messages.last ?? "") : answer(to: messages)
        let (read, written) = (messages.joined().utf8.count / 4, count * (isCut ? fields["max_tokens"] as? Int ?? 0 : 1 + text.count / 4))
        let call = Call(
            model: fields["model"] as? String ?? "", messages: messages, seed: fields["seed"] as? Int ?? 0, tokens: read + written)
        manner.onCall(
            log.withLock {
                $0.append(call)
                return $0.count
            })
        let content = text.replacing("\n", with: "\\n"), end = isCut ? "length" : "stop"
        let choices = (0..<count).map {
            #"{"index":\#($0),"message":{"role":"assistant","content":"\#(content)"},"finish_reason":"\#(end)"}"#
        }
        return #"{"choices":[\#(choices.joined(separator: ","))],"usage":{"prompt_tokens":\#(read),"completion_tokens":\#(written)}}"#
    }

    private func answer(to messages: [String]) -> String {
        guard let place = Self.products.firstIndex(where: { messages.last?.contains($0) == true }) else { return "unsure" }
        let product = Self.products[place]
        if calls.count >= manner.knowsAllFrom { return Self.desks[place % 3] }
        if manner.readsRules, let desk = Self.desks.first(where: { messages[0].contains("\(product) goes to \($0)") }) { return desk }
        let example = messages.indices.dropFirst().dropLast().last { messages[$0].contains(product) }
        return manner.readsExamples ? example.map { messages[$0 + 1] } ?? "unsure" : "unsure"
    }

    private func rules(in request: String) -> String {
        let found = request.components(separatedBy: "Input: ").dropFirst().compactMap { attempt in
            Self.products.first(where: attempt.contains).flatMap { product in
                Self.desks.first { attempt.contains("Right answer: \($0)") }.map { "- \(product) goes to \($0)" }
            }
        }
        return (["Here they are:", "```"] + Set(found).sorted() + ["```"]).joined(separator: "\n")
    }
}
