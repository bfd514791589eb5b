import Autodidact
import HTTPTypes
import Testing

@testable import Serving

@Suite("What a request asks for")
struct CompletionRequestTests {
    /// A body with these members beside model and prompt.
    static func completion(_ members: String = "", prompt: String = "\"hello\"") -> [UInt8] {
        Array("{\"model\": \"m\", \"prompt\": \(prompt)\(members.isEmpty ? "" : ", " + members)}".utf8)
    }

    static func chat(_ members: String = "", messages: String = #"[{"role": "user", "content": "hi"}]"#) -> [UInt8] {
        Array("{\"model\": \"m\", \"messages\": \(messages)\(members.isEmpty ? "" : ", " + members)}".utf8)
    }

    @Test("one that says nothing more asks for the defaults of the OpenAI API")
    func defaults() throws {
        let completion = try CompletionRequest(body: Self.completion(), for: .completions)
        #expect(completion == CompletionRequest(.completions, model: "m", prompts: [.text("hello")]))
        let chat = try CompletionRequest(body: Self.chat(), for: .chat)
        #expect(chat == CompletionRequest(.chat, model: "m", prompts: [.conversation(AskedConversation([ConversationTurn(.user, "hi")]))]))
    }

    @Test("every parameter of completions is read")
    func completions() throws {
        let members = """
            "n": 3, "max_tokens": 0, "temperature": 0.5, "top_p": 0.25, "top_k": 7, "seed": -5, "stop": ["a", "b"], "logprobs": 2,
            "echo": true, "stream": true, "stream_options": {"include_usage": true, "include_obfuscation": false},
            "return_token_ids": true, "best_of": 3, "user": "u", "frequency_penalty": 0.5, "presence_penalty": -1, "repeat_penalty": 1.25
            """
        var expected = CompletionRequest(.completions, model: "m", prompts: [.text("hello")])
        (expected.samples, expected.maximumTokens, expected.temperature, expected.topP, expected.topK) = (3, 0, 0.5, 0.25, 7)
        (expected.seed, expected.stops, expected.alternatives, expected.echoes) = (-5, ["a", "b"], 2, true)
        (expected.isStreamed, expected.includesUsage, expected.returnsTokenIDs, expected.user) = (true, true, true, "u")
        (expected.penalties.frequency, expected.penalties.presence, expected.penalties.repetition) = (0.5, -1, 1.25)
        expected.statesTemperature = true
        expected.statesFrequencyPenalty = true
        #expect(try CompletionRequest(body: Self.completion(members), for: .completions) == expected)
    }

    @Test("every parameter of chat is read")
    func chats() throws {
        let members = """
            "max_completion_tokens": 9, "max_tokens": 9, "logprobs": true, "top_logprobs": 4, "stop": "x", "seed": 9223372036854775807,
            "stream": false, "metadata": {"a": "b"}
            """
        let asked = try CompletionRequest(body: Self.chat(members), for: .chat)
        #expect(asked.maximumTokens == 9 && asked.alternatives == 4 && asked.stops == ["x"] && asked.seed == .max && !asked.isStreamed)
        #expect(try CompletionRequest(body: Self.chat("\"logprobs\": true"), for: .chat).alternatives == 0)
        #expect(try CompletionRequest(body: Self.chat("\"max_tokens\": 4"), for: .chat).maximumTokens == 4)
        #expect(try CompletionRequest(body: Self.chat("\"max_tokens\": -1"), for: .chat).maximumTokens == nil)
    }

    @Test(
        "prompts are texts or token ids, one or many",
        arguments: [
            (#""a""#, [.text("a")]), (#"["a", "b"]"#, [.text("a"), .text("b")]), ("[1, 2]", [.tokens([1, 2])]),
            ("[[1, 2], [3]]", [.tokens([1, 2]), .tokens([3])]), (#""""#, [.text("")]), ("[[]]", [.tokens([])]),
        ] as [(String, [CompletionRequest.Prompt])])
    func prompts(prompt: String, expected: [CompletionRequest.Prompt]) throws {
        #expect(try CompletionRequest(body: Self.completion(prompt: prompt), for: .completions).prompts == expected)
    }

    @Test("messages have roles, names, texts and calls; a developer is the system, several parts are lines")
    func messages() throws {
        let messages = #"""
            [{"role": "developer", "content": "d"},
            {"role": "user", "content": [{"type": "text", "text": "a"}, {"type": "text", "text": "b"}]},
            {"role": "assistant", "content": "", "tool_calls": [], "refusal": null, "name": null, "audio": null, "annotations": []},
            {"role": "assistant", "content": null, "tool_calls": [
              {"id": "1", "type": "function", "function": {"name": "f", "arguments": "{\"b\": 1, \"a\": 2}"}},
              {"id": "2", "type": "function", "function": {"name": "g", "arguments": ""}}]},
            {"role": "tool", "content": "t", "tool_call_id": "1"}, {"role": "assistant", "content": null, "refusal": "no"},
            {"role": "user", "type": "text", "name": "Ada", "content": "é"}]
            """#
        var turns = [
            ConversationTurn(.system, "d"), ConversationTurn(.user, "a\nb"), ConversationTurn(.assistant, ""),
            ConversationTurn(.assistant, ""), ConversationTurn(.tool, "t"), ConversationTurn(.assistant, "no"),
            ConversationTurn(.user, "é"),
        ]
        turns[3].calls = [
            ToolCall(id: "1", name: "f", arguments: #"{"b": 1, "a": 2}"#), ToolCall(id: "2", name: "g", arguments: "{}"),
        ]
        (turns[4].callID, turns[6].name) = ("1", "Ada")
        #expect(try CompletionRequest(body: Self.chat(messages: messages), for: .chat).prompts == [.conversation(AskedConversation(turns))])
    }

    @Test("tools are told as they were sent, without what is not the model's to know")
    func tools() throws {
        let sent = #"""
            "tools": [{"function": {"strict": true, "name": "f", "description": null, "parameters": {"type": "object", "b": 1, "a": 1.0}},
              "type": "function"}], "chat_template_kwargs": {"b": 1, "a": 2}, "parallel_tool_calls": false
            """#
        let asked = try CompletionRequest(body: Self.chat(sent), for: .chat)
        let written = #"[{"type": "function", "function": {"name": "f", "parameters": {"type": "object", "b": 1, "a": 1.0}}}]"#
        let turns = [ConversationTurn(.user, "hi")]
        #expect(asked.prompts == [.conversation(AskedConversation(turns, tools: written, arguments: #"{"b": 1, "a": 2}"#))])
        let tool = RequestedTools.Tool(name: "f", parameters: #"{"type": "object", "b": 1, "a": 1.0}"#, isStrict: true)
        #expect(asked.tools?.tools == [tool] && asked.tools?.choice == .nothing && asked.tools?.isParallel == false)
        for (choice, expected) in [
            (#""required""#, RequestedTools.Choice.anything), (#"{"type": "function", "function": {"name": "f"}}"#, .one("f")),
        ] {
            #expect(try CompletionRequest(body: Self.chat(sent + ", \"tool_choice\": " + choice), for: .chat).tools?.choice == expected)
        }
        let none = try CompletionRequest(body: Self.chat(sent + #", "tool_choice": "none""#), for: .chat)
        #expect(none.tools == nil && none.prompts == [.conversation(AskedConversation(turns, arguments: #"{"b": 1, "a": 2}"#))])
        let stranger = Self.chat(sent + #", "tool_choice": {"type": "function", "function": {"name": "g"}}"#)
        #expect(throws: APIError.self) { try CompletionRequest(body: stranger, for: .chat) }
    }

    @Test("null leaves a parameter out, and values that ask for nothing are taken")
    func neutral() throws {
        let nothing = """
            "suffix": null, "frequency_penalty": 0, "presence_penalty": 0.0, "logit_bias": {}, "best_of": null, "n": null, "stop": null,
            "min_p": 0, "ignore_eos": false, "stop_token_ids": [], "stream_options": null, "seed": null, "top_k": -1
            """
        var expected = CompletionRequest(.completions, model: "m", prompts: [.text("hello")])
        expected.statesFrequencyPenalty = true
        #expect(try CompletionRequest(body: Self.completion(nothing), for: .completions) == expected)
        let chat = """
            "tools": [], "tool_choice": "auto", "response_format": {"type": "text"}, "chat_template_kwargs": {}, "stream_options": {},
            "modalities": ["text"], "store": true, "verbosity": "low",
            "service_tier": "flex", "logprobs": false, "parallel_tool_calls": true, "reasoning_effort": "none", "user": {},
            "prompt_cache_key": "y"
            """
        #expect(try CompletionRequest(body: Self.chat(chat), for: .chat) == CompletionRequest(body: Self.chat(), for: .chat))
    }

    /// A member, whether it is of chat, the parameter that is named, and the code.
    static let refusals: [(member: String, isChat: Bool, parameter: String, code: String)] = [
        (#""frequency_penalty": 2.1"#, false, "frequency_penalty", "decimal_above_max_value"),
        (#""repetition_penalty": 0"#, true, "repetition_penalty", "decimal_below_min_value"),
        (#""repetition_penalty": 1, "repeat_penalty": 1.3"#, true, "repeat_penalty", "invalid_value"),
        (#""reasoning_effort": "high", "presence_penalty": 1"#, true, "presence_penalty", "unsupported_value"),
        (#""logit_bias": {"1": 2}"#, false, "logit_bias", "unsupported_parameter"),
        (#""suffix": "x""#, false, "suffix", "unsupported_parameter"), (#""min_p": 0.1"#, false, "min_p", "unsupported_parameter"),
        (#""functions": [{}]"#, true, "functions", "unsupported_parameter"),
        (#""tools": [{}]"#, true, "tools[0].type", "unsupported_value"), (#""tools": {}"#, true, "tools", "invalid_type"),
        (#""tools": [{"type": "function", "function": {}}]"#, true, "tools[0].function.name", "invalid_value"),
        (#""tool_choice": "required""#, true, "tool_choice", "invalid_value"),
        (#""response_format": {"type": "grammar"}"#, true, "response_format.type", "unsupported_value"),
        (#""response_format": {"type": "json_schema"}"#, true, "response_format", "missing_required_parameter"),
        (#""chat_template_kwargs": {"messages": []}"#, true, "chat_template_kwargs.messages", "unsupported_value"),
        (#""reasoning_effort": "highest""#, true, "reasoning_effort", "unsupported_value"),
        (#""reasoning_effort": "high", "n": 2"#, true, "n", "unsupported_value"),
        (#""reasoning_effort": "high", "temperature": 0"#, true, "temperature", "unsupported_value"),
        (#""return_trace": true"#, true, "return_trace", "invalid_value"),
        (#""prompt_logprobs": 1"#, false, "prompt_logprobs", "unsupported_parameter"),
        (#""best_of": 2"#, false, "best_of", "unsupported_value"), (#""temprature": 1"#, false, "temprature", "unknown_parameter"),
        (#""messages": []"#, false, "messages", "unknown_parameter"), (#""prompt": "x""#, true, "prompt", "unknown_parameter"),
        (#""suffix": "x""#, true, "suffix", "unknown_parameter"), (#""echo": true"#, true, "echo", "unsupported_parameter"),
        (#""n": 0"#, false, "n", "integer_below_min_value"), (#""n": 129"#, false, "n", "integer_above_max_value"),
        (#""n": 1.5"#, false, "n", "invalid_type"), (#""n": "1""#, false, "n", "invalid_type"), (#""n": true"#, false, "n", "invalid_type"),
        (#""max_tokens": -1"#, false, "max_tokens", "integer_below_min_value"),
        (#""max_tokens": 0"#, true, "max_tokens", "integer_below_min_value"),
        (#""max_tokens": 99999999999"#, false, "max_tokens", "integer_above_max_value"),
        (#""max_tokens": 1e300"#, false, "max_tokens", "invalid_type"),
        (#""max_tokens": 4, "max_completion_tokens": 5"#, true, "max_tokens", "invalid_value"),
        (#""temperature": 2.1"#, false, "temperature", "decimal_above_max_value"),
        (#""temperature": -0.1"#, false, "temperature", "decimal_below_min_value"),
        (#""temperature": "hot""#, false, "temperature", "invalid_type"),
        (#""top_p": 1.1"#, false, "top_p", "decimal_above_max_value"),
        (#""top_k": -2"#, false, "top_k", "integer_below_min_value"), (#""seed": 9223372036854775808"#, false, "seed", "invalid_type"),
        (#""seed": 0.5"#, false, "seed", "invalid_type"), (#""stop": """#, false, "stop", "invalid_value"),
        (#""stop": ["a", ""]"#, false, "stop", "invalid_value"), (#""stop": ["a", 1]"#, false, "stop", "invalid_type"),
        (#""stop": 1"#, true, "stop", "invalid_type"), (#""logprobs": 21"#, false, "logprobs", "integer_above_max_value"),
        (#""logprobs": true"#, false, "logprobs", "invalid_type"), (#""logprobs": 1"#, true, "logprobs", "invalid_type"),
        (#""top_logprobs": 1"#, true, "top_logprobs", "invalid_value"),
        (#""logprobs": true, "top_logprobs": 21"#, true, "top_logprobs", "integer_above_max_value"),
        (#""echo": 1"#, false, "echo", "invalid_type"), (#""stream": "yes""#, false, "stream", "invalid_type"),
        (#""stream": true, "stream_options": 1"#, false, "stream_options", "invalid_type"),
        (#""stream": true, "stream_options": {"include_usage": 1}"#, false, "stream_options.include_usage", "invalid_type"),
        (
            #""stream": true, "stream_options": {"include_obfuscation": true}"#, true, "stream_options.include_obfuscation",
            "unsupported_value"
        ),
        (#""stream": true, "stream_options": {"other": 1}"#, false, "stream_options.other", "unknown_parameter"),
        (#""return_token_ids": 1"#, false, "return_token_ids", "invalid_type"),
    ]

    @Test("what would change the answer and is not done here is refused by name", arguments: refusals)
    func refused(member: String, isChat: Bool, parameter: String, code: String) {
        let body = isChat ? Self.chat(member) : Self.completion(member)
        let error = #expect(throws: APIError.self) { try CompletionRequest(body: body, for: isChat ? .chat : .completions) }
        #expect(error?.parameter == parameter && error?.code == code, "\(error?.message ?? "")")
        #expect(error?.status == .badRequest && error?.type == "invalid_request_error" && error?.message.contains(parameter) == true)
    }

    @Test(
        "prompts that are none are refused",
        arguments: [
            ("1", "invalid_type"), ("{}", "invalid_type"), ("[]", "empty_array"), ("null", "missing_required_parameter"),
            (#"["a", 1]"#, "invalid_type"), (#"[1, "a"]"#, "invalid_type"), ("[[1], 2]", "invalid_type"), ("[1, [2]]", "invalid_type"),
            ("[-1]", "invalid_value"), ("[1.5]", "invalid_value"), ("[2147483648]", "invalid_value"), ("[null]", "invalid_type"),
            (#"[["a"]]"#, "invalid_type"),
        ])
    func badPrompts(prompt: String, code: String) {
        let error = #expect(throws: APIError.self) { try CompletionRequest(body: Self.completion(prompt: prompt), for: .completions) }
        #expect(error?.parameter == "prompt" && error?.code == code, "\(error?.message ?? "")")
    }

    @Test(
        "messages that are none are refused, with their place",
        arguments: [
            ("1", "messages", "invalid_type"), ("[]", "messages", "empty_array"), ("null", "messages", "missing_required_parameter"),
            ("[1]", "messages[0]", "invalid_type"), ("[{}]", "messages[0].role", "invalid_value"),
            (#"[{"role": "boss", "content": ""}]"#, "messages[0].role", "invalid_value"),
            (#"[{"role": "user"}]"#, "messages[0].content", "missing_required_parameter"),
            (#"[{"role": "user", "content": null}]"#, "messages[0].content", "missing_required_parameter"),
            (#"[{"role": "user", "content": 1}]"#, "messages[0].content", "invalid_type"),
            (#"[{"role": "user", "content": "a", "name": 1}]"#, "messages[0].name", "invalid_type"),
            (#"[{"role": "user", "content": "a", "function_call": {}}]"#, "messages[0].function_call", "unsupported_parameter"),
            (#"[{"role": "assistant", "content": "a", "tool_calls": [1]}]"#, "messages[0].tool_calls[0]", "unsupported_value"),
            (
                #"[{"role": "assistant", "tool_calls": [{"function": {"name": "f", "arguments": "[1]"}}]}]"#,
                "messages[0].tool_calls[0].function.arguments", "invalid_value"
            ),
            (
                #"[{"role": "user", "content": "", "tool_calls": [{"function": {"name": "f"}}]}]"#, "messages[0].tool_calls",
                "unsupported_parameter"
            ),
            (#"[{"role": "user", "content": "a", "tool_call_id": "1"}]"#, "messages[0].tool_call_id", "unsupported_parameter"),
            (#"[{"role": "user", "content": [{"type": "image_url"}]}]"#, "messages[0].content[0]", "unsupported_value"),
            (#"[{"role": "user", "content": [{"type": "text", "text": "a", "x": 1}]}]"#, "messages[0].content[0]", "unsupported_value"),
        ])
    func badMessages(messages: String, parameter: String, code: String) {
        let error = #expect(throws: APIError.self) { try CompletionRequest(body: Self.chat(messages: messages), for: .chat) }
        #expect(error?.parameter == parameter && error?.code == code, "\(error?.message ?? "")")
    }

    @Test(
        "a body that is no object of JSON is refused",
        arguments: ["", "[]", "1", "{", "{\"model\": \"a\", \"model\": \"b\"}", "nonsense", String(repeating: "[", count: 100_000)])
    func bodies(body: String) {
        for endpoint in [CompletionRequest.Endpoint.completions, .chat, .responses] {
            let error = #expect(throws: APIError.self) { try CompletionRequest(body: Array(body.utf8), for: endpoint) }
            #expect(error?.status == .badRequest && (error?.message.utf8.count ?? 0) < 1000)
        }
        #expect(throws: APIError.self) { try CompletionRequest(body: [0x7B, 0xFF, 0x7D], for: .chat) }
        let error = #expect(throws: APIError.self) { try CompletionRequest(body: Array(#"{"prompt": "a"}"#.utf8), for: .completions) }
        #expect(error?.parameter == "model" && error?.code == "missing_required_parameter")
    }

    @Test("so many and so long stop strings are taken, and no more")
    func stops() throws {
        func body(_ count: Int, _ length: Int) -> [UInt8] {
            let stop = "\"" + String(repeating: "a", count: length) + "\""
            return Self.completion("\"stop\": [\(Array(repeating: stop, count: count).joined(separator: ","))]")
        }
        let most = CompletionRequest.mostStops, longest = CompletionRequest.longestStop
        #expect(try CompletionRequest(body: body(most, longest), for: .completions).stops.count == most)
        #expect(throws: APIError.self) { try CompletionRequest(body: body(most + 1, 1), for: .completions) }
        #expect(throws: APIError.self) { try CompletionRequest(body: body(1, longest + 1), for: .completions) }
    }
}
