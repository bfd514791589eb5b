import Texts

/// The state of an episode in progress, in a rollout or in a search.
///
/// It is a value that contains its environment, so continuing from a state never affects other branches from the same state; an
/// environment outside the process allows that only if its task `isRepeatable`. Tokens are kept exactly as sampled.
public struct InteractionState: Sendable {
    /// A turn of the policy and the environment's answer.
    public struct Step: Sendable, Hashable {
        /// The text that the policy wrote.
        public let action: String
        /// The action as sampled, with the environment's verdict if it gave one.
        public let turn: Turn
        /// The environment's reply; it has no tokens after the last turn.
        public let reply: Turn
        /// Why the turn ended.
        public let stopReason: StopReason

        /// The environment's reply as text; empty after the last turn.
        public var observation: String { reply.text ?? "" }
        /// The same as tokens.
        public var observed: [TokenID] { reply.tokens }
    }

    /// The problem being attempted.
    public let problem: Problem
    /// The environment's first turn.
    public private(set) var opening = Turn.environment([], text: "")
    /// The steps taken so far.
    public private(set) var steps: [Step] = []
    /// The outcome, once the episode is over.
    public private(set) var outcome: Verdict?
    /// The call that the next turn answers; nil if the environment has sent a plain observation.
    private(set) var pendingCall: ModelCall?

    private var environment: any Environment
    private var history = CallHistory()

    /// Creates the initial state of an episode in an environment that is not an `ExternalEnvironment`.
    ///
    /// - Throws: `RolloutError.promptTooLong`, or the policy's error in encoding the prompt.
    public init(_ problem: Problem, environment: any Environment, policy: any Policy) throws {
        (self.problem, self.environment) = (problem, environment)
        let text = self.environment.observe()
        opening = .environment(try policy.promptWithRoom(asking: question(showing: text)), text: text)
    }

    /// An episode that is lost before it begins, since its prompt leaves no room for a response.
    init(overlong problem: Problem, environment: any Environment, contextLength: Int) {
        (self.problem, self.environment) = (problem, environment)
        outcome = .wrong("the prompt does not fit into the policy's context of \(contextLength) tokens")
    }

    /// Resets any environment, and creates the initial state of its episode, which may already have an outcome.
    ///
    /// Call `close()` if you abandon the episode.
    /// - Throws: `RolloutError.promptTooLong`, `ConversationRefusal`, or the policy's error in encoding the prompt.
    public init(starting problem: Problem, environment: any Environment, policy: any Policy) async throws {
        (self.problem, self.environment) = (problem, environment)
        let transition = await self.environment.reset()
        do {
            switch transition {
            case .outcome(let verdict): outcome = verdict
            case .observation(let text, _):
                opening = .environment(try policy.promptWithRoom(asking: question(showing: text)), text: text)
            case .call(let made, _):
                let call = try made.withToolImages(seenBy: policy)
                (opening, pendingCall) = (try history.turn(asking: call.conversation, after: 0, of: policy), call)
                checkContext(of: policy)
            }
        } catch {
            await close()
            throw error
        }
        if outcome != nil { await close() }
    }

    /// The first thing the policy sees.
    public var prompt: [TokenID] { opening.tokens }

    /// All turns so far.
    public var turns: [Turn] { [opening] + steps.flatMap { [$0.turn, $0.reply] } }

    /// The tokens that the policy's next turn continues.
    public var tokens: [TokenID] { turns.lastSequence }

    /// The actions so far, in order.
    public var actions: [String] { steps.map(\.action) }

    /// The length of the common prefix of this interaction and another, in steps.
    public func stepsShared(with other: InteractionState) -> Int {
        zip(actions, other.actions).prefix { $0 == $1 }.count
    }

    /// The interaction as text, up to and including `count` steps, as judges are shown it.
    public func transcript(steps count: Int? = nil) -> String {
        FeedbackPrompts.transcript(
            prompt: opening.text ?? problem.prompt, turns: steps.prefix(count ?? steps.count).map { ($0.action, $0.observation) })
    }

    /// The finished episode, with `outcome` as its verdict if it has not ended by itself; nil without an outcome.
    ///
    /// An episode that ended before the policy's first turn gets an empty turn, and has no tokens: its opening may exceed the context.
    package func episode(origin: EpisodeOrigin, orElse outcome: Verdict? = nil) -> Episode? {
        guard let verdict = self.outcome ?? outcome, self.outcome != nil || !steps.isEmpty else { return nil }
        let silence = Turn(role: .policy, tokens: [], logprobs: Logprobs([]), isTrainable: true, text: "")
        var turns = steps.isEmpty ? [.environment([], text: opening.text), silence] : Array(turns.dropLast())
        // The episode has the texts of a single response anyway.
        if steps.count == 1 && opening.call == nil && opening.text == problem.prompt { turns = turns.map { $0.saying(nil) } }
        let standing = environment.standingResponse.flatMap { response in steps.last { $0.action == response.text } } ?? steps.last
        return Episode(
            problem: problem, turns: turns, response: standing?.action ?? "", stopReason: standing?.stopReason ?? .endOfText,
            verdict: verdict, origin: origin)
    }

    /// Releases the environment of an episode that is abandoned; an episode with an outcome has done so already.
    public func close() async { await environment.close() }

    /// The state after another turn of the policy.
    ///
    /// - Throws: The policy's error in encoding the observation.
    public func after(_ completion: Completion, by policy: any Policy) async throws -> InteractionState {
        guard let reason = completion.missing else {
            return try await after(.policy(completion), stopReason: completion.stopReason, by: policy)
        }
        var next = self
        next.outcome = .missing(reason)
        next.steps.append(
            Step(action: "", turn: Turn.policy(completion).saying(""), reply: Self.noReply, stopReason: completion.stopReason))
        await close()
        return next
    }

    /// The state after an action that is given as text, with its tool calls in the tagged form.
    ///
    /// - Throws: The policy's error in encoding the action or the observation.
    public func after(saying text: String, isTrainable: Bool = true, by policy: any Policy) async throws -> InteractionState {
        let tokens: [TokenID]
        do { tokens = try policy.turn(saying: text, to: asked) } catch {
            await close()
            throw error
        }
        return try await after(
            Turn(role: .policy, tokens: tokens, logprobs: nil, isTrainable: isTrainable), stopReason: .endOfText, by: policy)
    }

    /// The state after given actions, or after as many as the episode lasts; the environment is closed in any case.
    ///
    /// - Throws: The policy's error in encoding an action or an observation.
    public func after(replaying actions: [String], by policy: any Policy) async throws -> InteractionState {
        var state = self
        for action in actions where state.outcome == nil { state = try await state.after(saying: action, by: policy) }
        await state.close()
        return state
    }

    /// The state after an action that was taken elsewhere, token for token.
    ///
    /// `stopReason` indicates whether the turn's tokens include its end; if it was truncated, the follow-up adds the end. An episode that
    /// outgrows the policy's context ends as a failure of the policy.
    /// - Throws: `ConversationRefusal`, or the policy's error in encoding the observation.
    public func after(_ turn: Turn, stopReason: StopReason, by policy: any Policy) async throws -> InteractionState {
        precondition(outcome == nil, "the episode is over")
        var next = self
        let action = action(of: turn, stopReason: stopReason, by: policy)
        if let pendingCall { next.history.add(action, to: pendingCall, tokens: tokens + turn.tokens, step: steps.count) }
        var (turn, reply) = (turn.saying(action.text), Self.noReply)
        next.pendingCall = nil
        do {
            switch await next.environment.step(action) {
            case .outcome(let verdict): next.outcome = verdict
            case .observation(let text, let judgement):
                turn = turn.judged(judgement)
                reply = .environment(try policy.followUp(showing: text, isClosed: stopReason == .endOfText), text: text)
            case .call(let made, let judgement):
                let call = try made.withToolImages(seenBy: policy)
                (turn, reply) = (
                    turn.judged(judgement), try next.history.turn(asking: call.conversation, after: steps.count + 1, of: policy)
                )
                next.pendingCall = call
            }
        } catch {
            await next.close()
            throw error
        }
        next.steps.append(Step(action: action.text, turn: turn, reply: reply, stopReason: stopReason))
        next.checkContext(of: policy)
        if next.outcome != nil { await next.close() }
        return next
    }

    private static let noReply = Turn.environment([], text: "")

    /// The maximum length in tokens of a tag at the end of a prompt.
    private static let longestMark = 16

    /// The question that the next turn answers; it decides whether the turn may call tools.
    private var asked: Question {
        var question = problem.question
        if let pendingCall { question.conversation = pendingCall.conversation }
        return question
    }

    /// The problem's question, or the initial observation in its place if that differs from the prompt.
    private func question(showing text: String) -> Question {
        if text.utf8.elementsEqual(problem.prompt.utf8) { return problem.question }
        return Question(id: problem.id, task: problem.task, prompt: text, level: problem.level, split: problem.split)
    }

    private mutating func checkContext(of policy: any Policy) {
        guard outcome == nil, tokens.count >= policy.contextLength else { return }
        outcome =
            environment.standingResponse?.verdict
            ?? .wrong("the episode does not fit into the policy's context of \(policy.contextLength) tokens")
    }

    private func action(of turn: Turn, stopReason: StopReason, by policy: any Policy) -> Action {
        var action = Action(read(turn, of: policy, isCut: stopReason == .length), stopReason: stopReason)
        guard let pendingCall else { return action }
        var scanner = StopScanner(pendingCall.stopStrings)
        action.text = scanner.append(action.text) + scanner.finish()
        (action.promptTokens, action.tokens) = (tokens.count, turn.tokens.count)
        action.lacksConstraint = pendingCall.constraint != nil && turn.logprobs != nil && !(policy is any GrammarPolicy)
        return action
    }

    /// The text of a turn; if the prompt opened a reasoning block that never closes, its tag is prepended to mark it as unfinished.
    private func read(_ turn: Turn, of policy: any Policy, isCut: Bool) -> String {
        let said = policy.response(in: turn.tokens, to: asked)
        let ending = policy.decode(Array((steps.last?.observed ?? prompt).suffix(Self.longestMark)))
        guard let mark = JudgedResponse.openThoughts(atEndOf: ending) ?? (isCut && policy.opensThoughts ? "<think>" : nil) else {
            return said
        }
        return JudgedResponse(mark + said) == nil ? mark + said : said
    }
}

extension Policy {
    /// The tokens of a question, checked to leave room for a response.
    ///
    /// - Throws: `RolloutError.promptTooLong`, or the policy's error in encoding the text.
    package func promptWithRoom(asking question: Question) throws -> [TokenID] {
        let prompt = try prompt(asking: question)
        guard prompt.count < contextLength else {
            throw RolloutError.promptTooLong(problem: question.id, tokens: prompt.count, contextLength: contextLength)
        }
        return prompt
    }
}
