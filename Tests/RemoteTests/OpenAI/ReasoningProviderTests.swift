import Autodidact
import Foundation
import Randomness
import Synchronization
import TestSupport
import Testing
import Texts

@testable import Remote

/// Each provider behaves as its documentation or its users' reports say.
@Suite("Providers of models that reason")
struct ReasoningProviderTests {
    private typealias Answer = (status: Int, body: String)

    private final class Log: Sendable {
        let requests = Mutex<[JSONNode]>([])
        let notes = Mutex<[String]>([])

        var last: JSONNode? { requests.withLock { $0.last } }
        func count(of note: String) -> Int { notes.withLock { $0.count { $0.contains(note) } } }
    }

    private static let tools = #"[{"type": "function", "function": {"name": "find"}}]"#

    private static func completion(_ message: String = #""content": "4""#, finish: String = "stop", usage: String = "null") -> Answer {
        (200, #"{"choices": [{"index": 0, "message": {\#(message)}, "finish_reason": "\#(finish)"}], "usage": \#(usage)}"#)
    }

    private static func refusal(_ message: String, status: Int = 400) -> Answer {
        (status, JSONNode.object(["error": .object(["message": .string(message)])]).text)
    }

    private func withPolicy(
        effort: String? = nil, answering: @escaping @Sendable (JSONNode) -> Answer?,
        _ body: @escaping @Sendable (OpenAIPolicy, Log) async throws -> Void
    ) async throws {
        let log = Log()
        let api = FakeChat { fields, _ in
            guard let data = try? JSONSerialization.data(withJSONObject: fields),
                let request = try? JSONNode.read(String(decoding: data, as: UTF8.self))
            else { return Self.refusal("the body is not JSON") }
            log.requests.withLock { $0.append(request) }
            return answering(request)
        }
        try await api.serving { url in
            var options = OpenAIOptions()
            options.reasoningEffort = effort
            var pacing = EndpointWorld().pacing
            pacing.tell = { note in log.notes.withLock { $0.append(note) } }
            let policy = try await OpenAIPolicy.open(OpenAIAddress(url: url, model: "m"), key: nil, options: options, pacing: pacing)
            try await body(policy, log)
            try await policy.close()
        }
    }

    private static func ask(_ policy: OpenAIPolicy, _ turns: [ConversationTurn], tools: String? = nil, limit: Int = 64, count: Int = 1)
        async throws -> [Completion]
    {
        let request = SamplingRequest(
            prompt: try policy.prompt(of: AskedConversation(turns, tools: tools)), count: count, key: SeedTree(root: 1))
        return try await policy.sample([request], options: SamplingOptions(maximumTokens: limit))[0]
    }

    private static let question = ConversationTurn(.user, "Where is parcel 7?")

    private static func secondTurn(calling arguments: String) -> [ConversationTurn] {
        var call = ConversationTurn(.assistant, "")
        call.calls = [ToolCall(id: "", name: "find", arguments: arguments)]
        return [question, call, ConversationTurn(.tool, "in Leeds")]
    }

    @Test("tokens of reasoning that only the total counts are paid from the budget")
    func hiddenTokens() async throws {
        try await withPolicy { _ in
            Self.completion(usage: #"{"prompt_tokens": 20, "completion_tokens": 3, "total_tokens": 823}"#)
        } _: { policy, _ in
            let before = policy.tokensUsed
            _ = try await Self.ask(policy, [Self.question])
            #expect(policy.tokensUsed - before == 823 && policy.reasons)
        }
    }

    @Test("the chosen effort goes with every request, and is never dropped")
    func effort() async throws {
        try await withPolicy(effort: "low") { _ in
            nil
        } _: { policy, log in
            _ = try await Self.ask(policy, [Self.question])
            #expect(log.requests.withLock { $0.allSatisfy { $0[["reasoning_effort"]] == .string("low") } })
        }
        await #expect(throws: OpenAIError.self) {
            try await withPolicy(effort: "huge") {
                $0[["reasoning_effort"]] == nil ? nil : Self.refusal("Unsupported value: 'reasoning_effort' does not support 'huge'")
            } _: { _, _ in
            }
        }
    }

    @Test("tools are sent with the effort none if the provider takes them no other way")
    func toolsWithoutEffort() async throws {
        try await withPolicy { request in
            guard request[["tools"]] != nil, request[["reasoning_effort"]] != .string("none") else { return nil }
            return Self.refusal(
                "Function tools with reasoning_effort are not supported; use /v1/responses or set reasoning_effort to 'none'.")
        } _: { policy, log in
            #expect(try await Self.ask(policy, [Self.question], tools: Self.tools)[0].missing == nil)
            _ = try await Self.ask(policy, [Self.question])
            #expect(log.last?[["reasoning_effort"]] == nil && log.count(of: "reasoning effort none") == 1)
        }
    }

    @Test("the thoughts behind a call are sent back with it, and a call of unknown origin gets the placeholders")
    func thoughts() async throws {
        try await withPolicy { request in
            let text = request.text
            guard text.contains("in Leeds") else {
                let call =
                    #"{"function": {"name": "find", "arguments": "{\"id\":7}"}, "extra_content": {"google": {"thought_signature": "Ej"}}}"#
                return Self.completion(#""reasoning_content": "I must look.", "tool_calls": [\#(call)]"#, finish: "tool_calls")
            }
            if !text.contains("thought_signature") { return Self.refusal("Function call is missing a thought_signature") }
            return text.contains("reasoning_content") ? nil : Self.refusal("The `reasoning_content` must be passed back to the API.")
        } _: { policy, log in
            _ = try await Self.ask(policy, [Self.question], tools: Self.tools)
            #expect(try await Self.ask(policy, Self.secondTurn(calling: #"{"id": 7}"#), tools: Self.tools)[0].missing == nil)
            #expect([#""thought_signature":"Ej""#, "I must look."].allSatisfy { log.last?.text.contains($0) == true })
            #expect(try await Self.ask(policy, Self.secondTurn(calling: #"{"id": 8}"#), tools: Self.tools)[0].missing == nil)
            #expect(["skip_thought_signature_validator", #""reasoning_content":"""#].allSatisfy { log.last?.text.contains($0) == true })
        }
    }

    @Test(
        "a token limit that does not fit beside the prompt is lowered",
        arguments: [
            "This model's maximum context length is 4096 tokens and your request has 20 input tokens (4096 > 4096 - 20).",
            "The maximum context length is 4096 tokens. You requested 4116 tokens (20 in the messages, 4096 in the completion).",
            "`inputs` tokens + `max_new_tokens` must be <= 4096. Given: 20 `inputs` tokens and 4096 `max_new_tokens`",
            "input length and `max_tokens` exceed context limit: 20 + 4096 > 4096",
            "Request too large for model `m` on tokens per minute (TPM): Limit 4096, Requested 4116",
        ])
    func room(message: String) async throws {
        try await withPolicy { request in
            request[["max_tokens"]] == .number("4096") ? Self.refusal(message, status: message.contains("TPM") ? 413 : 400) : nil
        } _: { policy, log in
            #expect(try await Self.ask(policy, [Self.question], limit: 4_096)[0].missing == nil)
            let before = log.requests.withLock { $0.count }
            _ = try await Self.ask(policy, [Self.question], limit: 4_096)
            #expect(log.requests.withLock { $0.count } == before + 1 && log.last?[["max_tokens"]] == .number("3584"))
            #expect(log.count(of: "takes 4096 tokens in a request") == 1)
        }
    }

    @Test("a refusal of many completions that names no field is answered in parts")
    func slots() async throws {
        try await withPolicy { request in
            guard case .number(let digits)? = request[["n"]], let count = Int(digits) else { return nil }
            if count > 4 { return Self.refusal("there are not enough slots") }
            let choices = (0..<count).map {
                #"{"index": \#($0), "message": {"content": "\#($0)"}, "logprobs": {"content": [{"token": "\#($0)", "logprob": -1}]}}"#
            }
            return (200, #"{"choices": [\#(choices.joined(separator: ","))]}"#)
        } _: { policy, _ in
            let completions = try await Self.ask(policy, [Self.question], count: 16)
            #expect(completions.count == 16 && completions.allSatisfy { $0.missing == nil })
        }
    }

    @Test("an answer that a filter has withheld is asked for once", arguments: ["content_filter: RECITATION", "SAFETY"])
    func withheld(reason: String) async throws {
        try await withPolicy {
            $0.text.contains("parcel") ? Self.completion(#""role": "assistant""#, finish: reason) : nil
        } _: { policy, log in
            let completions = try await Self.ask(policy, [Self.question])
            #expect(completions[0].missing?.contains("withheld") == true)
            #expect(log.requests.withLock { $0.count { $0.text.contains("parcel") } } == 1)
        }
    }

    @Test("a quota for the day is not waited for")
    func dailyQuota() async throws {
        try await withPolicy { request in
            let violation = #"{"quotaId": "GenerateRequestsPerDayPerProjectPerModel-FreeTier"}"#
            let body = #"[{"error": {"code": 429, "message": "Quota exceeded", "details": [{"violations": [\#(violation)]}]}}]"#
            return request.text.contains("parcel") ? (429, body) : nil
        } _: { policy, log in
            await #expect(throws: OpenAIError.self) { try await Self.ask(policy, [Self.question]) }
            #expect(log.requests.withLock { $0.count { $0.text.contains("parcel") } } == 1)
        }
    }

    @Test("prompts count as cut if they have more words than tokens, or differ in length and fill the same context")
    func cutPrompts() {
        func cut(_ prompts: [(words: Int, tokens: Int)]) -> Int? {
            var counts = PromptCounts()
            for prompt in prompts { counts.add(prompt.tokens, of: .text(String(repeating: "word ", count: prompt.words))) }
            return counts.cut
        }
        #expect(cut([(7_000, 4_096)]) == 4_096 && cut([(3_300, 4_096), (3_900, 4_096)]) == 4_096)
        #expect(cut([(3_000, 4_096), (3_010, 4_096), (3_900, 5_200), (3_500, 4_096), (300, 20)]) == nil)
    }

    @Test("events are put together from pieces that end anywhere, and an error ends them")
    func events() {
        let log = Log()
        let stream = EventStream { event in log.notes.withLock { $0.append(event) } }
        let usage = #"data: {"usage": {"prompt_tokens": 5, "completion_tokens": 2}}"#
        let body = ": waiting\r\n\r\nevent: a\r\ndata: é\r\n\r\n\(usage)\n\ndata: {\"error\": {\"message\": \"busy\"}}\n\ndata: [DONE]"
        for byte in body.utf8 { stream.add(Data([byte])) }
        stream.finish()
        #expect(log.notes.withLock { $0 } == ["event: a\ndata: é", usage])
        #expect(stream.usage?.billed.prompt == 5 && stream.error?.text == "busy")
    }
}
