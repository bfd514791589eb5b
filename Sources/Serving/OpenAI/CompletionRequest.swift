import Autodidact
import Texts

/// A parsed request for completions, not yet checked against a model.
///
/// - Field `model`: The served name, or that of an adapter.
/// - Field `adapters`: Weights from −10 to 10 for named adapters, such as `{"dates": 0.5}`.
/// - Field `prompt`: For completions: a text, texts, token ids, or lists of them. Texts with special tokens such as `<|im_end|>` are
///   refused; send ids.
/// - Field `messages`: For chat: the roles `system` (or `developer`), `user`, `assistant` with its `tool_calls`, and `tool`, each with a
///   text or text parts; users and tools may send [images](images.md#answering). Special tokens in them are plain text. If the model's
///   template refuses them, the answer is 400 with its message.
/// - Field `input`: For responses: a text, or messages, `function_call` and `function_call_output` items.
/// - Field `instructions`: For responses: the system message.
/// - Field `max_tokens`, `max_completion_tokens`, `max_output_tokens`: The token limit; the second name is for chat, and responses take
///   only the third. No more are written than fit into `--context` with the prompt. The default is 16 for completions, and otherwise all
///   that fit, as with a `max_tokens` of −1 in chat.
/// - Field `n`: For completions and chat: 1 to 128 samples.
/// - Field `best_of`: For completions: must equal `n`.
/// - Field `temperature`: 0 to 2; greedy below 0.01.
/// - Field `top_p`: 0 (greedy) to 1.
/// - Field `top_k`: The number of likeliest tokens to sample from; 0 or −1 for all.
/// - Field `frequency_penalty`, `presence_penalty`: −2 to 2.
/// - Field `repetition_penalty`, `repeat_penalty`: Two names for a penalty from 0.01 to 10, which counts the prompt too.
/// - Field `seed`: An integer of 64 bits. Sample `i` does not depend on `n`.
/// - Field `stop`: Up to 16 strings of up to 1,024 bytes, which are not part of the text.
/// - Field `response_format`: For chat: the type `text`, `json_object` or `json_schema`.
/// - Field `text`: For responses: the same types under `text.format`.
/// - Field `tools`, `tool_choice`, `parallel_tool_calls`: For chat and responses: the functions that the model may call.
/// - Field `chat_template_kwargs`: For chat and responses: variables of the chat template, such as `{"enable_thinking": false}`. Unused
///   names are refused.
/// - Field `logprobs`: For completions: 0 to 20 alternatives; with `echo` also for the prompt, except its first token, and `max_tokens` may
///   then be 0. For chat: true or false.
/// - Field `top_logprobs`: For chat with `logprobs`: 0 to 20 alternatives.
/// - Field `probabilities`: For chat with a model that `improve` taught labels: each choice gets the probability of every label. A language
///   model reads the prompt once more for each label.
/// - Field `echo`: For completions: the answer begins with the prompt.
/// - Field `stream`: Server-sent events, which end in `data: [DONE]` except for responses. A model that takes back text sends its answer in
///   one piece.
/// - Field `stream_options`: With `include_usage`, a stream ends with the token usage.
/// - Field `return_token_ids`: For completions and chat: adds `token_ids` to each choice, and `prompt_token_ids` to each choice or, for
///   chat, beside the choices, as vLLM does.
/// - Field `reasoning_effort`, `reasoning`: For chat and responses: `none`, `low`, `medium` or `high`, in `reasoning` as `{"effort": …}`.
///   `minimal` is `low`, and `xhigh` is `high`. Beside tools or a response format it has no effect on a local model.
/// - Field `return_trace`: For chat and responses: true adds the steps of an effort or a solver.
/// - Field `user`, `safety_identifier`: The user's id, for the prefix cache and the memory.
/// - Field `store`, `service_tier`, `verbosity`, `metadata`, `prompt_cache_key`, `prompt_cache_retention`: Accepted with any value, and
///   without effect on a local model.
struct CompletionRequest: Sendable, Hashable {
    /// The endpoints of the OpenAI API that generate text.
    enum Endpoint: Sendable, Hashable {
        case completions, chat, responses

        /// The name of the parameter that holds the prompt.
        var promptName: String {
            switch self {
            case .completions: "prompt"
            case .chat: "messages"
            case .responses: "input"
            }
        }
    }

    /// One prompt of the request.
    enum Prompt: Sendable, Hashable {
        case text(String)
        case tokens([TokenID])
        case conversation(AskedConversation)
    }

    /// The required format of the generated text.
    enum Format: Sendable, Hashable {
        case text
        /// A JSON object.
        case object
        /// A value that matches a JSON schema; if it is strict, every keyword must be enforced.
        case schema(String, isStrict: Bool)
    }

    /// The endpoint that received the request.
    var endpoint: Endpoint
    var model: String
    /// The weights of named adapters, by name.
    var adapterWeights: [String: Float] = [:]
    var prompts: [Prompt] = []
    /// The number of completions for each prompt.
    var samples = 1
    /// The token limit, if the request states one.
    var maximumTokens: Int?
    var temperature: Float = 1
    var topP: Float = 1
    var topK = 0
    var penalties = RepetitionPenalties()
    var seed: Int?
    var stops: [String] = []
    /// How many of the most probable tokens are returned at each position; nil if logprobs are not requested.
    var alternatives: Int?
    /// Whether each choice gets the probability of every label.
    var returnsProbabilities = false
    /// Whether an answer begins with its prompt.
    var echoes = false
    /// Whether the response includes token ids.
    var returnsTokenIDs = false
    var isStreamed = false
    /// Whether a stream ends with the token usage.
    var includesUsage = false
    var format = Format.text
    /// The tools that the model may call; nil if there are none.
    var tools: RequestedTools?
    /// The reasoning effort; nil for plain sampling.
    var effort: Effort?
    /// Whether an upstream API answers, which then gets the reasoning effort.
    var isRelayed = false
    /// The reasoning effort for the upstream API; nil to send none.
    var upstreamEffort: String?
    /// The error about a parameter that only an upstream API can follow; nil if there is none.
    var unreadParameter: APIError?
    /// The solver that answers: that of the effort, else the server's own; nil for a direct answer.
    var solver: ServedSolver?
    /// Whether the client has chosen a temperature.
    var statesTemperature = false
    var statesFrequencyPenalty = false
    /// Whether the response includes the solver's trace.
    var returnsTrace = false
    /// The end user, if the request names one; it selects the memory's entries and a partition of the prefix cache.
    var user: String?
    /// The request parameters that a response of `responses` echoes.
    var repeated: [String: JSONNode] = [:]

    /// The conversation; nil for a request that continues texts.
    var conversation: AskedConversation? { if case .conversation(let conversation)? = prompts.first { conversation } else { nil } }

    /// Whether one given text can answer it: it asks for no samples or logprobs, and has no parameter that only an upstream API follows.
    var takesGivenText: Bool { samples == 1 && alternatives == nil && unreadParameter?.code != "unsupported_parameter" }

    /// OpenAI's default token limit for `completions`.
    static let defaultTokens = 16
    /// Lower temperatures mean greedy decoding, as clients intend; sampling would divide by almost zero.
    static let leastTemperature = 0.01
    /// The maximum number of completions for one prompt.
    static let mostSamples = 128
    /// The maximum number of stop strings, and the maximum size of one in bytes.
    static let mostStops = 16, longestStop = 1024
    /// The range of the repetition penalty.
    private static let repetition = 0.01...10.0
    /// The maximum number of top logprobs at one position.
    static let mostAlternatives = 20

    /// A request with the default value of every other parameter.
    init(_ endpoint: Endpoint, model: String, prompts: [Prompt] = []) {
        (self.endpoint, self.model, self.prompts) = (endpoint, model, prompts)
    }
}

extension CompletionRequest {
    /// Parses the body of a request.
    ///
    /// - Parameters:
    ///   - passesOn: Whether parameters that this server lacks are left to an upstream API.
    ///   - adapters: The names of the server's adapters.
    /// - Throws: If it is malformed, out of range, or needs a feature that this server lacks.
    init(
        body: [UInt8], for endpoint: Endpoint, solver: ServedSolver? = nil, isRelayed: Bool = false, passesOn: Bool = false,
        adapters: [String] = []
    ) throws(APIError) {
        var fields = try RequestFields(body)
        guard let model = try fields.string("model") else {
            throw .invalid("'model' is missing: name the model, see /v1/models", parameter: "model", code: "missing_required_parameter")
        }
        self.init(endpoint, model: model)
        if endpoint != .completions { self.solver = solver }
        self.isRelayed = isRelayed
        adapterWeights = try ServedAdapters.weights(&fields, among: adapters)
        try readSampling(&fields)
        switch endpoint {
        case .completions: try readCompletions(&fields)
        case .chat: try readChat(&fields)
        case .responses: try readResponses(&fields)
        }
        isStreamed = try fields.flag("stream") ?? false
        try readStreamOptions(&fields)
        user = fields.user()
        returnsTokenIDs = endpoint == .responses ? false : try fields.flag("return_token_ids") ?? false
        do { try Self.refuseOthers(&fields, endpoint) } catch {
            guard passesOn else { throw error }
            unreadParameter = error
        }
    }

    private mutating func readSampling(_ fields: inout RequestFields) throws(APIError) {
        if endpoint != .responses { samples = try fields.integer("n", in: 1...Self.mostSamples) ?? 1 }
        let stated = try fields.number("temperature", in: 0...2), degree = stated ?? 1
        statesTemperature = stated != nil
        temperature = degree < Self.leastTemperature ? 0 : Float(degree)
        topP = Float(try fields.number("top_p", in: 0...1) ?? 1)
        // A top-p of 0 leaves only the most probable token; that includes values that round to 0 as a Float.
        if topP == 0 { (temperature, topP, statesTemperature) = (0, 1, true) }
        topK = max(0, try fields.integer("top_k", in: -1...Int(Int32.max)) ?? 0)
        let frequency = try fields.number("frequency_penalty", in: -2...2)
        statesFrequencyPenalty = frequency != nil
        penalties.frequency = Float(frequency ?? 0)
        penalties.presence = Float(try fields.number("presence_penalty", in: -2...2) ?? 0)
        let repetition = try fields.number("repetition_penalty", in: Self.repetition)
        // llama.cpp's name for the same parameter.
        let other = try fields.number("repeat_penalty", in: Self.repetition)
        if let repetition, let other, repetition != other {
            throw .invalid(
                "'repetition_penalty' is \(repetition) and 'repeat_penalty' \(other); send one of them", parameter: "repeat_penalty",
                code: "invalid_value")
        }
        penalties.repetition = Float(repetition ?? other ?? 1)
        seed = try fields.integer("seed", in: Int.min...Int.max)
        stops = try Self.stops(&fields)
    }

    private mutating func readCompletions(_ fields: inout RequestFields) throws(APIError) {
        prompts = try Self.prompts(&fields)
        maximumTokens = try fields.integer("max_tokens", in: 0...Int(Int32.max))
        alternatives = try fields.integer("logprobs", in: 0...Self.mostAlternatives)
        echoes = try fields.flag("echo") ?? false
        if let best = try fields.integer("best_of", in: 1...Self.mostSamples), best != samples {
            throw .unsupported("best_of", "is \(best), but this server returns every sample; leave it out, or set it equal to 'n'")
        }
    }

    private mutating func readChat(_ fields: inout RequestFields) throws(APIError) {
        let turns = try ConversationTurn.messages(&fields)
        tools = try RequestedTools(&fields, for: .chat)
        if let node = fields.node("response_format") {
            format = try Format(node, at: "response_format", schema: fields.written("response_format", "json_schema", "schema"))
        }
        prompts = [.conversation(AskedConversation(turns, tools: tools?.written, arguments: try Self.templateArguments(&fields)))]
        // Clients of LM Studio send -1 for no limit.
        if fields.peek("max_tokens") == .number("-1") { fields.ignored("max_tokens") }
        let limit = try fields.integer("max_completion_tokens", in: 1...Int(Int32.max))
        let older = try fields.integer("max_tokens", in: 1...Int(Int32.max))
        if let limit, let older, limit != older {
            throw .invalid(
                "'max_tokens' is \(older) and 'max_completion_tokens' \(limit); send one of them", parameter: "max_tokens",
                code: "invalid_value")
        }
        maximumTokens = limit ?? older
        let wantsLogprobs = try fields.flag("logprobs") ?? false
        let top = try fields.integer("top_logprobs", in: 0...Self.mostAlternatives)
        if top != nil && !wantsLogprobs {
            throw .invalid("'top_logprobs' needs 'logprobs' to be true", parameter: "top_logprobs", code: "invalid_value")
        }
        alternatives = wantsLogprobs ? top ?? 0 : nil
        returnsProbabilities = try fields.flag("probabilities") ?? false
        try readEffort(&fields)
    }

    /// Additional variables for the model's chat template, as JSON.
    static func templateArguments(_ fields: inout RequestFields) throws(APIError) -> String? {
        let name = "chat_template_kwargs"
        guard let node = fields.node(name) else { return nil }
        guard case .object(let members) = node else { throw .wrongType(name, is: node, expected: "an object") }
        if let own = ["messages", "tools", "add_generation_prompt"].first(where: { members[$0] != nil }) {
            throw .unsupported("\(name).\(own)", "is set by the server; leave it out")
        }
        return members.isEmpty ? nil : fields.written(name)
    }

    private mutating func readStreamOptions(_ fields: inout RequestFields) throws(APIError) {
        guard let node = fields.node("stream_options") else { return }
        guard case .object(var members) = node else { throw .wrongType("stream_options", is: node, expected: "an object") }
        for name in ["include_usage", "include_obfuscation", "continuous_usage_stats"] {
            switch members.removeValue(forKey: name) ?? .null {
            case .bool(let value) where name == "include_usage": includesUsage = value
            case .bool(false), .null: break
            case .bool: throw .unsupported("stream_options.\(name)", "is not supported by this server; leave it out, or send false")
            case let node: throw .wrongType("stream_options.\(name)", is: node, expected: "true or false")
            }
        }
        guard let name = members.keys.min() else { return }
        let path = "stream_options.\(name.shown)"
        throw .invalid("unknown parameter '\(path)'", parameter: path, code: "unknown_parameter")
    }

    private static func stops(_ fields: inout RequestFields) throws(APIError) -> [String] {
        let expected = "a string or an array of strings"
        var stops: [String] = []
        switch fields.node("stop") {
        case nil: return []
        case .string(let stop): stops = [stop]
        case .array(let nodes):
            for node in nodes {
                guard case .string(let stop) = node else { throw .wrongType("stop", is: node, expected: expected) }
                stops.append(stop)
            }
        case let node?: throw .wrongType("stop", is: node, expected: expected)
        }
        guard stops.count <= mostStops, stops.allSatisfy({ (1...longestStop).contains($0.utf8.count) }) else {
            throw .invalid(
                "'stop' takes at most \(mostStops) strings of 1 to \(longestStop) bytes", parameter: "stop", code: "invalid_value")
        }
        return stops
    }
}

// The parameter `prompt`.
extension CompletionRequest {
    /// Parses a string, an array of strings, an array of token ids, or an array of such arrays.
    private static func prompts(_ fields: inout RequestFields) throws(APIError) -> [Prompt] {
        let expected = "a string, an array of strings, an array of token ids or an array of such arrays"
        guard let node = fields.node("prompt") else {
            throw .invalid("'prompt' is missing", parameter: "prompt", code: "missing_required_parameter")
        }
        if case .string(let text) = node { return [.text(text)] }
        guard case .array(let nodes) = node else { throw .wrongType("prompt", is: node, expected: expected) }
        guard let first = nodes.first else { throw .invalid("'prompt' is an empty array", parameter: "prompt", code: "empty_array") }
        if case .number = first { return [.tokens(try tokens(nodes))] }
        var prompts: [Prompt] = []
        for node in nodes {
            switch (first, node) {
            case (.string, .string(let text)): prompts.append(.text(text))
            case (.array, .array(let ids)): prompts.append(.tokens(try tokens(ids)))
            default: throw .wrongType("prompt", is: node, expected: expected)
            }
        }
        return prompts
    }

    private static func tokens(_ nodes: [JSONNode]) throws(APIError) -> [TokenID] {
        var tokens: [TokenID] = []
        tokens.reserveCapacity(nodes.count)
        for node in nodes {
            guard case .number(let text) = node else { throw .wrongType("prompt", is: node, expected: "an array of token ids") }
            guard let token = TokenID(text), token >= 0 else {
                throw .invalid("'prompt' contains \(text.shown), which is not a token id", parameter: "prompt", code: "invalid_value")
            }
            tokens.append(token)
        }
        return tokens
    }
}

// Parameters that are accepted without effect.
extension CompletionRequest {
    /// Parameters that do not affect the answer of a local model; frameworks send some of them by themselves.
    private static let ignored = ["store", "service_tier", "verbosity", "metadata", "prompt_cache_key", "prompt_cache_retention"]

    /// Parameters of other servers that this one does not support, each with the values at which it has no effect.
    private static let neutral: [(name: String, values: [JSONNode])] = [
        ("logit_bias", [.object([:])]), ("min_p", [.number("0")]), ("min_tokens", [.number("0")]), ("ignore_eos", [.bool(false)]),
        ("stop_token_ids", [.array([])]), ("include_stop_str_in_output", [.bool(false)]), ("skip_special_tokens", [.bool(true)]),
        ("spaces_between_special_tokens", [.bool(true)]), ("use_beam_search", [.bool(false)]), ("length_penalty", [.number("1")]),
        ("truncate_prompt_tokens", []), ("prompt_logprobs", []), ("logits_processors", [.array([])]), ("guided_json", []),
        ("guided_regex", []), ("guided_choice", []), ("guided_grammar", []), ("priority", [.number("0")]),
    ]
    private static let neutralInCompletions: [(name: String, values: [JSONNode])] = [
        ("suffix", [.string("")]), ("add_special_tokens", [.bool(true)]),
    ]
    private static let neutralInChat: [(name: String, values: [JSONNode])] = [
        ("functions", [.array([])]), ("function_call", [.string("none")]), ("modalities", [.array([.string("text")])]),
        ("audio", []), ("prediction", []), ("web_search_options", []), ("moderation", []), ("prompt_cache_options", []),
        ("add_generation_prompt", [.bool(true)]),
        ("continue_final_message", [.bool(false)]), ("add_special_tokens", [.bool(false)]), ("chat_template", []), ("echo", [.bool(false)]),
    ]
    private static let neutralInResponses: [(name: String, values: [JSONNode])] = [
        ("background", [.bool(false)]), ("include", [.array([]), .array([.string("reasoning.encrypted_content")])]),
        ("truncation", [.string("disabled")]), ("top_logprobs", [.number("0")]), ("max_tool_calls", []), ("prompt", []),
        ("moderation", []), ("prompt_cache_options", []), ("context_management", [.array([])]),
    ]

    /// Rejects unsupported and unknown parameters.
    private static func refuseOthers(_ fields: inout RequestFields, _ endpoint: Endpoint) throws(APIError) {
        for name in ignored { fields.ignored(name) }
        let own =
            switch endpoint {
            case .completions: neutralInCompletions
            case .chat: neutralInChat
            case .responses: neutralInResponses
            }
        for (name, values) in neutral + own { try fields.neutral(name, values) }
        try fields.refuseRest()
    }
}

extension CompletionRequest.Format {
    /// Parses `response_format`, or `text.format` of `responses`.
    ///
    /// - Parameter schema: The source text of its schema.
    init(_ node: JSONNode, at place: String, schema: String?) throws(APIError) {
        guard case .object(let members) = node else { throw .wrongType(place, is: node, expected: "an object") }
        switch members["type"] {
        case .string("text"): self = .text
        case .string("json_object"): self = .object
        case .string("json_schema"):
            guard let schema, schema != "null" else {
                throw .invalid("'\(place)' has no schema", parameter: place, code: "missing_required_parameter")
            }
            let strict = (members["json_schema"] ?? node)[["strict"]]
            self = .schema(schema, isStrict: strict == .bool(true))
        default: throw .unsupported("\(place).type", "must be text, json_object or json_schema")
        }
    }
}
