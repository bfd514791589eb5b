import Autodidact
import Texts

/// The response format of the `responses` endpoint: one response with a list of output items.
struct ResponsesFormat: EndpointFormat {
    /// The message that is being streamed.
    private struct Message {
        let number: Int
        var text = ""
    }

    private let head: ResponseMetadata
    /// The items that are complete.
    private var items: [JSONNode] = []
    private var message: Message?
    private var events = 0

    init(_ head: ResponseMetadata) { self.head = head }

    func whole(_ sequences: [SequenceOutput]) -> JSONNode {
        var form = self
        _ = sequences.first.map { form.encode($0.parts, end: $0.reason) }
        return form.response(sequences.first)
    }

    mutating func begin() -> [String] {
        let response = response(nil)
        return [event("response.created", ["response": response]), event("response.in_progress", ["response": response])]
    }

    mutating func encode(_ delta: SequenceDelta) -> [String] { encode(delta.parts, end: delta.reason) }

    mutating func end(_ sequences: [SequenceOutput]) -> [String] {
        let isCut = sequences.first?.reason == .length
        return [event(isCut ? "response.incomplete" : "response.completed", ["response": response(sequences.first)])]
    }

    mutating func failure(_ error: APIError) -> String {
        event("error", error.eventMembers)
    }

    /// The events for new output.
    ///
    /// At the end, the last message is completed, and an empty one is added if there is no item.
    private mutating func encode(_ parts: [OutputPart], end: StopReason?) -> [String] {
        var events: [String] = []
        for part in parts {
            switch part {
            case .text(let text):
                events += open()
                message?.text += text
                events.append(event("response.output_text.delta", place(["delta": .string(text), "logprobs": .array([])])))
            case .call(let call): events += close() + encode(call)
            }
        }
        if let end {
            if items.isEmpty { events += open() }
            events += close(isCut: end == .length)
        }
        return events
    }

    /// Begins a message, unless one is open.
    private mutating func open() -> [String] {
        guard message == nil else { return [] }
        message = Message(number: items.count)
        let item = JSONNode.object(item("in_progress", content: []))
        return [
            event("response.output_item.added", ["output_index": .number("\(items.count)"), "item": item]),
            event("response.content_part.added", place(["part": Self.content("")])),
        ]
    }

    /// Completes the open message.
    private mutating func close(isCut: Bool = false) -> [String] {
        guard let message else { return [] }
        let content = Self.content(message.text)
        let item = JSONNode.object(item(isCut ? "incomplete" : "completed", content: [content]))
        defer {
            items.append(item)
            self.message = nil
        }
        return [
            event("response.output_text.done", place(["text": .string(message.text), "logprobs": .array([])])),
            event("response.content_part.done", place(["part": content])),
            event("response.output_item.done", ["output_index": .number("\(message.number)"), "item": item]),
        ]
    }

    private mutating func encode(_ call: ToolCall) -> [String] {
        let place: [String: JSONNode] = ["output_index": .number("\(items.count)"), "item_id": .string("fc_\(call.id)")]
        func item(_ status: String, _ arguments: String) -> JSONNode {
            .object([
                "type": .string("function_call"), "id": .string("fc_\(call.id)"), "call_id": .string(call.id), "name": .string(call.name),
                "arguments": .string(arguments), "status": .string(status),
            ])
        }
        let (index, done) = (place["output_index"] ?? .null, item("completed", call.arguments))
        items.append(done)
        let name = "response.function_call_arguments"
        return [
            event("response.output_item.added", ["output_index": index, "item": item("in_progress", "")]),
            event("\(name).delta", place.merging(["delta": .string(call.arguments)]) { $1 }),
            event("\(name).done", place.merging(["arguments": .string(call.arguments), "name": .string(call.name)]) { $1 }),
            event("response.output_item.done", ["output_index": index, "item": done]),
        ]
    }

    private var messageID: JSONNode { .string("msg_\(head.id)_\(message?.number ?? 0)") }

    private func item(_ status: String, content: [JSONNode]) -> [String: JSONNode] {
        [
            "type": .string("message"), "id": messageID, "role": .string("assistant"), "status": .string(status),
            "content": .array(content),
        ]
    }

    private static func content(_ text: String) -> JSONNode {
        .object(["type": .string("output_text"), "text": .string(text), "annotations": .array([]), "logprobs": .array([])])
    }

    /// The members of an event about the open message.
    private func place(_ more: [String: JSONNode]) -> [String: JSONNode] {
        more.merging(["item_id": messageID, "output_index": .number("\(message?.number ?? 0)"), "content_index": .number("0")]) { $1 }
    }

    private mutating func event(_ type: String, _ members: [String: JSONNode]) -> String {
        defer { events += 1 }
        let members = members.merging(["type": .string(type), "sequence_number": .number("\(events)")]) { $1 }
        return "event: \(type)\ndata: \(JSONNode.object(members).text)\n\n"
    }

    /// The response object; `sequence` is nil until it has finished.
    private func response(_ sequence: SequenceOutput?) -> JSONNode {
        let asked = head.plan.asked, isCut = sequence?.reason == .length
        var members: [String: JSONNode] = [
            "id": .string("resp_\(head.id)"), "object": .string("response"), "created_at": .number("\(head.created)"),
            "model": .string(head.model), "status": .string(sequence == nil ? "in_progress" : isCut ? "incomplete" : "completed"),
            "output": .array(items), "error": .null, "usage": .null,
            "incomplete_details": isCut ? .object(["reason": .string("max_output_tokens")]) : .null,
            "temperature": .number("\(asked.temperature)"), "top_p": .number("\(asked.topP)"),
            "parallel_tool_calls": .bool(asked.tools?.isParallel ?? true), "previous_response_id": .null, "store": .bool(false),
            "truncation": .string("disabled"),
        ]
        members.merge(asked.repeated) { $1 }
        members["memory"] = head.memory
        members["rewrite"] = head.rewrite
        members[Cascade.member] = head.author.map { .string($0.rawValue) }
        if let sequence {
            let (input, cached, output, reasoning) = head.usage(of: [sequence])
            members["usage"] = .object([
                "input_tokens": .number("\(input)"), "output_tokens": .number("\(output)"), "total_tokens": .number("\(input + output)"),
                "input_tokens_details": .object(["cached_tokens": .number("\(cached)"), "cache_write_tokens": .number("0")]),
                "output_tokens_details": .object(["reasoning_tokens": .number("\(reasoning)")]),
            ])
            if let solved = head.solved { members.merge(solved.members) { $1 } }
            if sequence.isMalformed { members["malformed"] = .bool(true) }
            if let further = head.choiceMembers[0] { members.merge(further) { $1 } }
        }
        return .object(members)
    }
}

extension CompletionRequest {
    /// Parses the parameters of a `responses` request, except those of sampling.
    mutating func readResponses(_ fields: inout RequestFields) throws(APIError) {
        for name in ["previous_response_id", "conversation"] where fields.node(name) != nil {
            throw .unsupported(name, "refers to stored responses, and this server stores none; send all messages as 'input'")
        }
        let instructions = try fields.string("instructions")
        guard let input = fields.node("input") else {
            throw .invalid("'input' is missing", parameter: "input", code: "missing_required_parameter")
        }
        for name in ["tools", "tool_choice", "metadata"] { repeated[name] = fields.peek(name) }
        repeated = ["tools": .array([]), "tool_choice": .string("auto"), "metadata": .object([:])].merging(repeated) { $1 }
        repeated["instructions"] = instructions.map(JSONNode.string) ?? .null
        tools = try RequestedTools(&fields, for: .responses)
        if let node = fields.node("text") {
            guard case .object(var members) = node else { throw .wrongType("text", is: node, expected: "an object") }
            if let node = members.removeValue(forKey: "format"), node != .null {
                format = try Format(node, at: "text.format", schema: fields.written("text", "format", "schema"))
            }
            guard members.allSatisfy({ $0.value == .null || $0.key == "verbosity" }) else {
                throw .unsupported("text", "may have a 'format' and a 'verbosity', and nothing else")
            }
            repeated["text"] = node
        }
        let turns = try ConversationTurn.input(input, instructions: instructions)
        prompts = [.conversation(AskedConversation(turns, tools: tools?.written, arguments: try Self.templateArguments(&fields)))]
        maximumTokens = try fields.integer("max_output_tokens", in: 1...Int(Int32.max))
        repeated["max_output_tokens"] = maximumTokens.map { .number("\($0)") } ?? .null
        try readEffort(&fields)
    }
}
