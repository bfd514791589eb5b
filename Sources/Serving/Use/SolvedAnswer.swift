import Autodidact
import Texts

/// An answer that a solver found with extra reasoning effort, presented like a directly generated one.
struct SolvedAnswer: Sendable {
    private let solution: Solution
    /// The solver's own confidence.
    var rawConfidence: Double? { solution.confidence }
    /// The probability that the answer is right: calibrated on judged answers if there are enough, otherwise the solver's own confidence.
    let confidence: Double?
    /// Whether judged answers have calibrated it.
    let isCalibrated: Bool
    private let returnsTrace: Bool

    /// Answers the question of a request with a solver.
    ///
    /// - Parameter journal: Extracts final answers and calibrates confidence, if there is one.
    /// - Throws: `GenerationRefusal` if an engine is full or stops; `CancellationError`; or an error of the solver or the model.
    init(_ plan: CompletionPlan, solver: ServedSolver, by model: any Policy, journal: (any UseJournal)?) async throws {
        let asked = plan.asked
        guard var conversation = asked.conversation, let last = conversation.turns.popLast() else {
            preconditionFailure("a solver was asked for without a conversation")
        }
        let policy = ContinuedPolicy(wrapped: model, earlier: conversation)
        var way = solver.plan
        if asked.statesTemperature { way.temperature = nil }
        var options = plan.request.options
        if asked.maximumTokens == nil && asked.effort == nil {
            options.maximumTokens = solver.usualResponseTokens(room: options.maximumTokens)
        }
        var means = way.means(policy, options: options, key: plan.request.keys[0], answer: solver.answer ?? journal?.answers)
        means.decoding = solver.decoding
        solution = try await way.solver.solutions(to: [Question(asking: last.text)], with: means)[0]
        let chance = solution.confidence.flatMap { stated in asked.effort.flatMap { journal?.chance(of: stated, effort: $0) } }
        (confidence, isCalibrated, returnsTrace) = (chance ?? solution.confidence, chance != nil, asked.returnsTrace)
    }

    /// The answer of a memory entry.
    ///
    /// It has no confidence, because it comes from people and not from the model.
    init(recalling entry: MemoryEntry, returnsTrace: Bool) {
        solution = Solution(
            response: entry.answer,
            completion: Completion(tokens: [], logprobs: Logprobs([]), drawnLogprobs: Logprobs([]), stopReason: .endOfText),
            confidence: nil, tokens: 0,
            trace: [.recalled(source: "entry \(entry.id) of the memory (\(entry.origin))")])
        (confidence, isCalibrated, self.returnsTrace) = (nil, false, returnsTrace)
    }

    /// A ticket that replays the answer as generation events.
    func ticket(weights: String?) -> GenerationTicket {
        let completion = solution.completion
        let tokens = completion.tokens.enumerated().map { place, token in
            GeneratedToken(token, logprob: place < completion.logprobs.count ? completion.logprobs.values[place] : nil)
        }
        return .answered(tokens, text: solution.response, stopReason: completion.stopReason, weights: weights)
    }

    /// The tokens that the solver generated or read beyond those of the answer.
    var reasoningTokens: Int { max(0, solution.tokens - solution.completion.tokens.count) }

    /// The JSON members that accompany the choice's message.
    var members: [String: JSONNode] {
        var members: [String: JSONNode] = [:]
        if let confidence {
            members["confidence"] = .number("\((confidence * 1000).rounded() / 1000)")
            members["confidence_is_calibrated"] = .bool(isCalibrated)
        }
        if returnsTrace { members["trace"] = .array(solution.trace.map { .string($0.description) }) }
        return members
    }
}

extension GenerationTicket {
    /// A ticket that replays a finished answer as generation events.
    static func answered(_ tokens: [GeneratedToken], text: String, stopReason: StopReason, weights: String?) -> GenerationTicket {
        let (events, continuation) = AsyncStream.makeStream(of: GenerationEvent.self)
        for token in tokens { continuation.yield(.token(sequence: 0, token, text: "")) }
        continuation.yield(.end(sequence: 0, stopReason, text: text))
        continuation.finish()
        return GenerationTicket(events: events, weights: weights) {}
    }
}

extension CompletionRequest {
    /// Parses the effort in `"reasoning": {"effort": "medium"}`, the form of `responses`.
    ///
    /// Reasoning summaries are not supported.
    private static func effort(inReasoning node: JSONNode?) throws(APIError) -> String? {
        guard let node, node != .null else { return nil }
        guard case .object(var members) = node else { throw .wrongType("reasoning", is: node, expected: "an object") }
        let effort = members.removeValue(forKey: "effort") ?? .null
        for name in ["summary", "generate_summary"] { members[name] = nil }
        if let other = members.keys.min() { throw .unsupported("reasoning.\(other.shown)", "is not supported; send only 'effort'") }
        switch effort {
        case .null: return nil
        case .string(let word): return word
        case let other: throw .wrongType("reasoning.effort", is: other, expected: "low, medium or high")
        }
    }

    /// Parses the reasoning effort, and rejects parameters that cannot be combined with it.
    mutating func readEffort(_ fields: inout RequestFields) throws(APIError) {
        let name = "reasoning_effort"
        returnsTrace = try fields.flag("return_trace") ?? false
        let (stated, reasoning) = (try fields.string(name), try Self.effort(inReasoning: fields.node("reasoning")))
        if let stated, let reasoning, stated != reasoning {
            throw .invalid("'\(name)' is \(stated.shown) and 'reasoning.effort' \(reasoning.shown); send one of them", parameter: name)
        }
        if let word = stated ?? reasoning {
            // With `none` a client may only mean to do without the server's solver.
            if isRelayed && (word != "none" || solver == nil) { upstreamEffort = word }
            solver = nil
            if word != "none" && !isRelayed {
                guard let effort = Effort(rawValue: ["minimal": "low", "xhigh": "high"][word] ?? word) else {
                    throw .unsupported(name, "is '\(word.shown)'; it must be none, minimal, low, medium, high or xhigh")
                }
                // Frameworks state an effort beside tools and formats by themselves, and a vote takes neither.
                if tools == nil && format == .text {
                    self.effort = effort
                    solver = ServedSolver(effort)
                }
            }
        }
        guard let solver else {
            if returnsTrace { throw .invalid("'return_trace' needs 'reasoning_effort'", parameter: "return_trace", code: "invalid_value") }
            return
        }
        let others = [
            ("n", samples > 1), ("tools", tools != nil), ("response_format", format != .text), ("logprobs", alternatives != nil),
            ("frequency_penalty", penalties.frequency != 0), ("presence_penalty", penalties.presence != 0),
            ("repetition_penalty", penalties.repetition != 1),
            ("temperature", temperature == 0 && solver.resamples),
        ]
        if let (other, _) = others.first(where: \.1) {
            let chosen = effort == nil ? "this server's solver \(solver.name)" : "'reasoning_effort'"
            let why = other == "temperature" ? "is 0, at which all candidates would be alike" : "cannot be combined with \(chosen)"
            let remedy = effort == nil ? "leave it out, or send \"reasoning_effort\": \"none\"" : "leave one of them out"
            throw .unsupported(other, "\(why); \(remedy)")
        }
    }
}
