import Autodidact
import Texts

/// The response format of `completions` and `chat/completions`: a list of choices.
struct ChoicesFormat: EndpointFormat {
    private let head: ResponseMetadata
    private var plan: CompletionPlan { head.plan }
    /// The number of characters sent so far for each choice, for `text_offset` in logprobs.
    private var offsets: [Int]
    /// Which choices have called a tool.
    private var hasCalled: [Bool]
    private var hasBegun = false

    init(_ head: ResponseMetadata) {
        self.head = head
        offsets = Array(repeating: 0, count: head.plan.request.sequences)
        hasCalled = Array(repeating: false, count: head.plan.request.sequences)
    }

    private var isChat: Bool { plan.asked.endpoint == .chat }

    func whole(_ sequences: [SequenceOutput]) -> JSONNode {
        var members = members(object: isChat ? "chat.completion" : "text_completion", sequences.map(choice), isFirst: true)
        members["usage"] = usage(sequences)
        return .object(members)
    }

    func begin() -> [String] { [] }

    mutating func encode(_ delta: SequenceDelta) -> [String] {
        // A token without text gets a chunk only if its id or logprob is requested.
        let needsChunk =
            delta.isFirst || !delta.parts.isEmpty || !delta.scored.isEmpty || delta.reason != nil
            || plan.asked.returnsTokenIDs && !delta.tokens.isEmpty
        guard needsChunk else { return [] }
        let piece = piece([choice(delta)])
        hasBegun = true
        return [piece]
    }

    func end(_ sequences: [SequenceOutput]) -> [String] {
        (plan.asked.includesUsage ? [piece([], usage: usage(sequences))] : []) + ["data: [DONE]\n\n"]
    }

    func failure(_ error: APIError) -> String { Self.event(error.json) }

    private static func event(_ node: JSONNode) -> String { "data: \(node.text)\n\n" }

    /// One chunk of a stream.
    private func piece(_ choices: [JSONNode], usage: JSONNode? = nil) -> String {
        var members = members(object: isChat ? "chat.completion.chunk" : "text_completion", choices, isFirst: !hasBegun)
        if plan.asked.includesUsage { members["usage"] = usage ?? .null }
        return Self.event(.object(members))
    }

    private func usage(_ sequences: [SequenceOutput]) -> JSONNode {
        let (prompt, cached, completion, reasoning) = head.usage(of: sequences)
        var members: [String: JSONNode] = [
            "prompt_tokens": .number("\(prompt)"), "completion_tokens": .number("\(completion)"),
            "total_tokens": .number("\(prompt + completion)"),
            "prompt_tokens_details": .object(["cached_tokens": .number("\(cached)")]),
        ]
        if head.solved != nil || reasoning > 0 {
            members["completion_tokens_details"] = .object(["reasoning_tokens": .number("\(reasoning)")])
        }
        return .object(members)
    }

    /// A choice with its complete output.
    private func choice(_ sequence: SequenceOutput) -> JSONNode {
        let calls = sequence.parts.calls, text = sequence.text
        var members = choice(
            sequence.index, finish: sequence.reason, hasCalled: !calls.isEmpty, tokens: sequence.tokens, isFirst: true)
        if sequence.isMalformed { members["malformed"] = .bool(true) }
        var offset = 0
        members["logprobs"] = plan.asked.alternatives == nil ? .null : logprobs(sequence.scored, offset: &offset)
        guard isChat else {
            members["text"] = .string(text)
            return .object(members)
        }
        var message: [String: JSONNode] = ["role": .string("assistant"), "content": .string(text), "refusal": .null]
        if !calls.isEmpty {
            message["tool_calls"] = .array(calls.map { .object(Self.members(of: $0)) })
            if text.isEmpty { message["content"] = .null }
        }
        members["message"] = .object(message)
        return .object(members)
    }

    /// A choice with its output since the previous chunk.
    private mutating func choice(_ delta: SequenceDelta) -> JSONNode {
        let calls = delta.parts.calls, text = delta.parts.text
        hasCalled[delta.index] = hasCalled[delta.index] || !calls.isEmpty
        var members = choice(
            delta.index, finish: delta.reason, hasCalled: hasCalled[delta.index], tokens: delta.tokens, isFirst: delta.isFirst)
        if delta.isMalformed { members["malformed"] = .bool(true) }
        let hasLogprobs = plan.asked.alternatives != nil && !delta.scored.isEmpty
        members["logprobs"] = hasLogprobs ? logprobs(delta.scored, offset: &offsets[delta.index]) : .null
        guard isChat else {
            members["text"] = .string(text)
            return .object(members)
        }
        var message: [String: JSONNode] = delta.isFirst ? ["role": .string("assistant")] : [:]
        if delta.isFirst || !text.isEmpty { message["content"] = .string(text) }
        if !calls.isEmpty {
            message["tool_calls"] = .array(
                calls.enumerated().map { place, call in
                    .object(Self.members(of: call).merging(["index": .number("\((delta.firstCall ?? 0) + place)")]) { $1 })
                })
        }
        members["delta"] = .object(message)
        return .object(members)
    }

    private static func members(of call: ToolCall) -> [String: JSONNode] {
        [
            "id": .string(call.id), "type": .string("function"),
            "function": .object(["name": .string(call.name), "arguments": .string(call.arguments)]),
        ]
    }

    private func choice(
        _ index: Int, finish reason: StopReason?, hasCalled: Bool, tokens: [TokenID], isFirst: Bool
    ) -> [String: JSONNode] {
        var members: [String: JSONNode] = ["index": .number("\(index)")]
        if reason != nil, let solved = head.solved { members.merge(solved.members) { $1 } }
        if reason != nil, let further = head.choiceMembers[index] { members.merge(further) { $1 } }
        members["finish_reason"] = reason.map { .string($0 == .length ? "length" : hasCalled ? "tool_calls" : "stop") } ?? .null
        if plan.asked.returnsTokenIDs {
            members["token_ids"] = .array(tokens.map { .number("\($0)") })
            if isFirst { members["prompt_token_ids"] = prompt(of: index) }
        }
        return members
    }

    private func prompt(of index: Int) -> JSONNode {
        .array(plan.request.prompts[index / plan.request.samples].map { .number("\($0)") })
    }

    private func logprobs(_ tokens: [GeneratedToken], offset: inout Int) -> JSONNode {
        isChat ? head.logprobs.chat(tokens) : head.logprobs.completions(tokens, offset: &offset)
    }

    private func members(object: String, _ choices: [JSONNode], isFirst: Bool) -> [String: JSONNode] {
        var members: [String: JSONNode] = [
            "id": .string(head.id), "object": .string(object), "created": .number("\(head.created)"), "model": .string(head.model),
            "choices": .array(choices), "system_fingerprint": head.fingerprint.map(JSONNode.string) ?? .null,
        ]
        members["memory"] = head.memory
        members["rewrite"] = head.rewrite
        members[Cascade.member] = head.author.map { .string($0.rawValue) }
        // A conversation is one prompt, whose ids vLLM returns at the top level; the choices of both endpoints have them too.
        if isChat, isFirst, plan.asked.returnsTokenIDs { members["prompt_token_ids"] = prompt(of: 0) }
        return members
    }
}
