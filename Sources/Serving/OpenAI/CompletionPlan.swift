import Autodidact
import Randomness
import Texts

/// A request, tokenized and checked against the engine's limits.
struct CompletionPlan: Sendable {
    let asked: CompletionRequest
    var request: GenerationRequest
    /// The text of each prompt, for answers that echo it.
    let promptTexts: [String]
    /// Separates tool calls from text; nil if the model may call no tools.
    var callParser: ToolCallParser?
    /// The seed of the ids of tool calls.
    let callKey: SeedTree
    /// The empty holder of each sequence's text; nil if text is sent as it is generated, with any marks of `Retraction`.
    var held: HeldText?
    /// The shape without which a response is marked as malformed; nil to mark none.
    var expectedShape: ResponseShape?
    /// The labels whose probabilities each choice gets from an engine.
    var scoredLabels: [String] = []
    /// The keywords of the request's strict schemas that are not enforced.
    private(set) var unenforcedKeywords: Set<String> = []

    /// - Parameter root: A fresh random number, which seeds the sampling if the request has no seed.
    /// - Throws: If a prompt is invalid, or leaves no room in the context for a completion.
    init(_ asked: CompletionRequest, for engine: some GenerationEngine, notebook: Notebook? = nil, root: UInt64) throws(APIError) {
        let parameter = asked.endpoint.promptName
        let sequences = asked.prompts.count * asked.samples
        guard sequences <= engine.sequencesAtMost else {
            throw .invalid(
                "\(asked.prompts.count) prompts with \(asked.samples) completions each are \(sequences) sequences; a request may have "
                    + "at most \(engine.sequencesAtMost)", parameter: asked.prompts.count > 1 ? parameter : "n", code: "invalid_value")
        }
        let form = asked.tools == nil ? nil : engine.toolCallForm
        let shape = try OutputConstraint(asked, form: form, canConstrain: engine.takesConstraints)
        var (prompts, texts): ([[TokenID]], [String]) = ([], [])
        for prompt in asked.prompts {
            let tokens = try Self.tokens(of: prompt, called: parameter, engine: engine, notebook: notebook)
            guard !tokens.isEmpty else { throw .invalid("'\(parameter)' is empty", parameter: parameter, code: "invalid_value") }
            prompts.append(tokens)
            if case .text(let text) = prompt { texts.append(text) } else { texts.append(asked.echoes ? engine.text(of: tokens) : "") }
        }
        let room = engine.contextLength - (prompts.map(\.count).max() ?? 0)
        let wanted = try Self.tokens(for: asked, room: room, context: engine.contextLength, parameter: parameter)
        var request = GenerationRequest(
            prompts: prompts, samples: asked.samples, options: asked.options(maximumTokens: wanted), keys: asked.keys(root: root),
            alternatives: asked.alternatives)
        request.penalties = asked.penalties
        request.continuesText = asked.endpoint == .completions
        request.scoresPrompts = asked.echoes && asked.alternatives != nil
        if let name = (engine.answering as? any LimitedEngine)?.unsupportedParameter(of: request) {
            throw .unsupported(name, "cannot have this value while the model runs on PyTorch; leave it out")
        }
        (request.constraint, request.spelledMarks) = (shape.constraint, shape.spelledMarks)
        request.cacheScopes = Self.cacheScopes(of: asked, prompt: prompts[0], engine: engine)
        (self.asked, self.request, promptTexts) = (asked, request, texts)
        callParser = asked.tools.flatMap { tools in form.map { ToolCallParser(tools, form: $0) } }
        callKey = SeedTree(root: root)("calls")
        unenforcedKeywords = shape.unenforced
    }

    /// The plan of a request that a run has answered; only the number of its prompt's tokens is known.
    init(_ asked: CompletionRequest, answeredBy replies: [Action], root: UInt64) {
        let options = SamplingOptions(maximumTokens: asked.maximumTokens ?? .max), key = SeedTree(root: root)
        let prompt = [TokenID](repeating: 0, count: replies.first?.promptTokens ?? 0)
        (self.asked, promptTexts, callKey) = (asked, [""], key("calls"))
        request = GenerationRequest(prompts: [prompt], samples: replies.count, options: options, keys: [key])
        callParser = asked.tools.map { ToolCallParser($0, form: .tagged) }
    }

    /// The total number of prompt tokens, with each prompt counted once.
    var promptTokens: Int { request.prompts.reduce(0) { $0 + $1.count } }

    /// The partitions of the prefix cache: the users of an application share its system prompt, and nobody shares anything else.
    private static func cacheScopes(of asked: CompletionRequest, prompt: [TokenID], engine: some GenerationEngine) -> [CacheScope] {
        let user = asked.user ?? ""
        guard case .conversation(var conversation) = asked.prompts[0] else { return [CacheScope(Topic.digest(["text", user]))] }
        let opening = Array(conversation.turns.prefix { $0.speaker == .system })
        let later = conversation.turns.dropFirst(opening.count).filter { $0.speaker == .system }
        let application = CacheScope(Topic.digest(["chat", conversation.tools ?? "", conversation.arguments ?? ""] + opening.map(\.text)))
        if user.isEmpty && later.isEmpty { return [application] }
        conversation.turns = opening + [ConversationTurn(.user, "\u{E000}")]
        // If the template rejects that short conversation, the user shares nothing.
        let shared = zip(prompt, (try? engine.prompt(of: conversation)) ?? []).prefix { $0 == $1 }.count
        return [application, CacheScope(Topic.digest([application.name, user] + later.map(\.text)), from: shared)]
    }

    private static func tokens(
        of prompt: CompletionRequest.Prompt, called name: String, engine: some GenerationEngine, notebook: Notebook?
    ) throws(APIError) -> [TokenID] {
        switch prompt {
        case .conversation(let conversation):
            do {
                guard let notebook else { return try engine.prompt(of: conversation) }
                return try NotedPolicy(EnginePolicy(engine, name: ""), notebook: notebook).prompt(of: conversation)
            } catch {
                let (parameter, message) =
                    switch error as? ConversationRefusal ?? .messages("\(error)") {
                    case .messages(let reason): (name, "the model's chat template rejects '\(name)': \(reason.shown)")
                    case .tools(let reason): (name, "the model's chat format cannot render the tool calls in '\(name)': \(reason.shown)")
                    case .images: (name, "'\(name)' has an image, but the model reads only text; leave the image out")
                    case .arguments(let reason):
                        ("chat_template_kwargs", "the model's chat format cannot use 'chat_template_kwargs': \(reason.shown)")
                    }
                throw .invalid(message, parameter: parameter, code: "invalid_value")
            }
        case .tokens(let tokens):
            guard let unknown = tokens.first(where: { Int($0) >= engine.vocabularySize }) else { return tokens }
            throw .invalid(
                "'prompt' contains the token id \(unknown); the model's ids are below \(engine.vocabularySize)", parameter: "prompt",
                code: "invalid_value")
        case .text(let text):
            do {
                return try engine.prompt(of: text)
            } catch {
                guard case .mark(let mark) = error else { throw .stopping }
                throw .invalid(
                    "'prompt' contains the special token \(mark.shown), which a text prompt cannot encode; send token ids, or send the "
                        + "conversation to chat/completions", parameter: "prompt", code: "invalid_value")
            }
        }
    }

    /// The token limit of a completion: the requested one, or the room in the context if that is smaller.
    ///
    /// A limit that is too large is no error, because chat applications send the same limit to every model.
    private static func tokens(
        for asked: CompletionRequest, room: Int, context: Int, parameter: String
    ) throws(APIError) -> Int {
        let least = asked.maximumTokens == 0 ? 0 : 1
        guard room >= least else {
            throw .contextLength(
                "the context has \(context) tokens, and the longest prompt takes \(context - room) of them; shorten it",
                parameter: parameter)
        }
        return min(room, asked.maximumTokens ?? (asked.endpoint == .completions ? CompletionRequest.defaultTokens : room))
    }
}

extension CompletionRequest {
    /// The sampling options with this token limit.
    func options(maximumTokens: Int) -> SamplingOptions {
        SamplingOptions(temperature: temperature, topK: topK, topP: topP, maximumTokens: maximumTokens, stopStrings: stops)
    }

    /// The random key of each prompt: with a seed, equal prompts get equal completions; without one, they are sampled independently.
    func keys(root: UInt64) -> [SeedTree] {
        prompts.indices.map { prompt in seed.map { SeedTree(root: UInt64(bitPattern: Int64($0))) } ?? SeedTree(root: root)("prompt", prompt)
        }
    }
}
