// Tools in conversations: by the model's own chat template if it can write them, and otherwise as text.

import Synchronization
import Texts

/// The syntax in which a model calls tools.
package enum ToolCallSyntax: Sendable {
    /// Each call between `<tool_call>` and `</tool_call>`, as Qwen and Hermes write it.
    case tagged
    /// A list of calls after `[TOOL_CALLS]`, as Mistral writes it.
    case listed
    /// One call as the whole answer, as Llama 3 writes it.
    case bare

    /// The syntax of a format's own template; nil if it has no place for tools, or writes calls in another syntax.
    init?(of format: ConversationFormat) {
        guard format.reads("tools"), case .template(let layout) = format.layout else { return nil }
        // Mistral's templates take no other kind of id.
        var (call, answer) = (Message(.assistant, ""), Message(.tool, "2"))
        (call.calls, answer.callID) = ([Message.Call(id: "abcdefghi", name: "f", arguments: #"{"a": 1}"#)], "abcdefghi")
        let tool =
            #"[{"type": "function", "function": {"name": "f", "description": "", "parameters": {"type": "object", "properties": {}}}}]"#
        // A template that refuses a call has no syntax for one.
        guard let parts = try? layout.parts(of: [Message(.user, "x"), call, answer], tools: tool, arguments: nil) else { return nil }
        let text = parts.map(\.text).joined().filter { !$0.isWhitespace }
        let known: [(String, ToolCallSyntax)] = [
            (#"<tool_call>{"name":"f","arguments":{"a":1}}"#, .tagged), (#"<tool_call>{"arguments":{"a":1},"name":"f"}"#, .tagged),
            (#"[TOOL_CALLS][{"name":"f","arguments":{"a":1}"#, .listed), (#"{"name":"f","parameters":{"a":1}}"#, .bare),
        ]
        guard let (_, syntax) = known.first(where: { text.contains($0.0) }) else { return nil }
        self = syntax
    }
}

/// The template that writes tools as text, which is parsed when the first conversation needs it.
final class ToolLayoutCache: Sendable {
    private let layout = Mutex<TemplateLayout?>(nil)

    func value(_ make: () throws(ConversationError) -> TemplateLayout) throws(ConversationError) -> TemplateLayout {
        if let known = layout.withLock({ $0 }) { return known }
        let made = try make()
        layout.withLock { $0 = made }
        return made
    }
}

extension ConversationEncoder {
    /// The syntax in which the model is asked to call tools; nil for the format `plain`, which takes none.
    package var toolCallSyntax: ToolCallSyntax? { format == .plain ? nil : ownToolCallSyntax ?? .tagged }

    /// The tokens of messages with tools and template arguments, with the assistant's turn opened.
    ///
    /// If the format has no place for tools, the system message describes them, and calls and results are text in the tagged syntax.
    ///
    /// - Parameters:
    ///   - tools: A JSON list of definitions as `apply_chat_template` takes them; nil for none.
    ///   - arguments: A JSON object; nil for none.
    /// - Throws: As `prompt(of:)`; `ConversationError.textAlone` for tools in the format `plain`, and for arguments to a format by name.
    public func prompt(of messages: [Message], tools: String?, arguments: String?) throws(ConversationError) -> [Int32] {
        let hasTools = tools != nil || messages.contains { $0.calls != nil }
        guard !hasTools || format != .plain, arguments == nil || format.template != nil else { throw .textAlone(format: format.name) }
        if hasTools && ownToolCallSyntax == nil {
            // The very Jinja that exports carry, so that both give the same tokens.
            let layout = try toolLayout.value { () throws(ConversationError) in
                try TemplateLayout(template(after: [PreludeTemplate.toolsAsText]), thinking: format.ownThinking)
            }
            return tokenizer.encode(try layout.parts(of: addingInstruction(to: messages), tools: tools, arguments: arguments))
        }
        guard case .template(let layout) = format.layout else { return tokens(of: messages, opensReply: true) }
        return tokenizer.encode(try layout.parts(of: prepared(messages), tools: tools, arguments: arguments))
    }

    /// The tokens of an answer that calls tools after a text, in the model's syntax and without the end of the turn.
    ///
    /// - Throws: `ConversationError.textAlone` for the format `plain`; `.refusedByTemplate` for several calls in Llama 3's syntax.
    public func answer(_ text: String, calling calls: [Message.Call]) throws(ConversationError) -> [Int32] {
        guard let syntax = toolCallSyntax else { throw .textAlone(format: format.name) }
        let objects = calls.map {
            "{\"name\": \(JSONNode.string($0.name).text), \"\(syntax == .bare ? "parameters" : "arguments")\": \($0.arguments)}"
        }
        var parts: [TextPart] = [.content(text)]
        switch syntax {
        case .tagged:
            for (index, object) in objects.enumerated() {
                let separator = index == 0 && text.isEmpty ? "" : "\n"
                parts += [.template(separator + "<tool_call>\n"), .content(object), .template("\n</tool_call>")]
            }
        case .listed: parts += [.template("[TOOL_CALLS]"), .content(" [" + objects.joined(separator: ", ") + "]")]
        case .bare:
            guard objects.count == 1 else {
                throw .refusedByTemplate(file: format.template?.file ?? format.name, reason: "an answer can call only one tool")
            }
            // In this syntax a call is the whole answer.
            parts = [.content(objects[0])]
        }
        return tokenizer.encode(parts, isContinuation: true)
    }
}
