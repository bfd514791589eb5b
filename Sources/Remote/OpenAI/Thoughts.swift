import Autodidact
import Synchronization
import Texts

/// The members of a message with tool calls that hold a model's reasoning, which its API wants back in the next request.
struct Thoughts: Codable, Sendable, Hashable {
    /// DeepSeek's `reasoning_content`, OpenRouter's `reasoning_details`, or LiteLLM's `thinking_blocks`.
    private var members: [String: JSONNode] = [:]
    /// The `extra_content` of each call, which has Gemini's thought signature; null if it has none.
    private var signatures: [JSONNode] = []

    private static let names = ["reasoning_content", "reasoning_details", "thinking_blocks"]
    /// The value that Google documents for calls that its model did not make.
    private static let placeholder = JSONNode.object([
        "google": .object(["thought_signature": .string("skip_thought_signature_validator")])
    ])

    /// No thoughts.
    init() {}

    /// The thoughts of a message; nil if it has none, or calls no tool.
    init?(in message: JSONNode) {
        guard case .array(let calls)? = message[["tool_calls"]], !calls.isEmpty else { return nil }
        for name in Self.names where message[[name]] != .null { members[name] = message[[name]] }
        signatures = calls.map { $0[["extra_content"]] ?? .null }
        if members.isEmpty && signatures.allSatisfy({ $0 == .null }) { return nil }
    }

    /// A message with these thoughts, and with placeholders for those that the endpoint insists on and that are not known.
    func added(to message: [String: JSONNode], in dialect: EndpointDialect) -> JSONNode {
        var written = message.merging(members) { $1 }
        guard message["role"] == .string("assistant") else { return .object(written) }
        if dialect.wantsReasoningBack, written["reasoning_content"] ?? .null == .null { written["reasoning_content"] = .string("") }
        guard case .array(var calls)? = written["tool_calls"] else { return .object(written) }
        for index in calls.indices {
            guard case .object(var call) = calls[index] else { continue }
            let own = [signatures.dropFirst(index).first, call["extra_content"]].compactMap(\.self).first { $0 != .null }
            // Of parallel calls only the first has a signature.
            call["extra_content"] = own ?? (index == 0 && dialect.wantsSignatureBack ? Self.placeholder : nil)
            calls[index] = .object(call)
        }
        written["tool_calls"] = .array(calls)
        return .object(written)
    }
}

/// The thoughts of the latest replies, since episodes keep only the text of a turn.
final class KeptThoughts: Sendable {
    private let generations = Mutex((new: [String: Thoughts](), old: [String: Thoughts]()))

    /// More than the turns of all episodes that are played at once.
    private static let most = 10_000

    /// Keeps the thoughts of the reply to some messages.
    func keep(_ thoughts: Thoughts, ofReply text: String, to messages: [ChatMessage]) {
        let key = Self.key(of: ToolCall.split(text).calls.map { ($0.name, $0.arguments) }, after: messages[...])
        generations.withLock { generations in
            if generations.new.count >= Self.most { generations = ([:], generations.new) }
            generations.new[key] = thoughts
        }
    }

    /// The known thoughts of a conversation, by the index of their message.
    func thoughts(in messages: [ChatMessage]) -> [Int: Thoughts] {
        var found: [Int: Thoughts] = [:]
        for (index, message) in messages.enumerated() {
            guard let calls = message.calls else { continue }
            let key = Self.key(of: calls.map { ($0.function.name, $0.function.arguments ?? "{}") }, after: messages[..<index])
            found[index] = generations.withLock { $0.new[key] ?? $0.old[key] }
        }
        return found
    }

    /// A harness gives calls other ids, and may write their arguments anew.
    private static func key(of calls: [(name: String, arguments: String)], after messages: ArraySlice<ChatMessage>) -> String {
        let written: [String] = calls.flatMap { [$0.name, (try? JSONNode.read($0.arguments))?.text ?? $0.arguments] }
        return Topic.digest(messages.map(\.content) + written)
    }
}
