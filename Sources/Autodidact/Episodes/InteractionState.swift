/// The state of an episode in progress, in a rollout or in a search.
///
/// It is a value that contains its environment, so continuing from a state never affects other branches from the same state. Tokens are
/// kept exactly as sampled.
public struct InteractionState: Sendable {
    /// A turn of the policy and the environment's answer.
    public struct Step: Sendable, Hashable {
        /// The text that the policy wrote.
        public let action: String
        /// The action as sampled, with the environment's verdict if it gave one.
        public let turn: Turn
        /// The environment's reply as text; empty after the last turn.
        public let observation: String
        /// The same as tokens.
        public let observed: [TokenID]
        /// Why the turn ended.
        public let stopReason: StopReason
    }

    /// The problem being attempted.
    public let problem: Problem
    /// The first thing the policy sees.
    public let prompt: [TokenID]
    /// The steps taken so far.
    public private(set) var steps: [Step] = []
    /// The outcome, once the episode is over.
    public private(set) var outcome: Verdict?
    private var environment: any Environment

    /// Creates the initial state of an episode.
    ///
    /// - Throws: `RolloutError.promptTooLong`, or the policy's error in encoding the prompt.
    public init(_ problem: Problem, environment: any Environment, policy: any Policy) throws {
        var environment = environment
        self.problem = problem
        var question = problem.question
        // If the initial observation differs from the prompt, the policy gets the observation.
        if case let text = environment.observe(), !text.utf8.elementsEqual(problem.prompt.utf8) {
            question = Question(id: problem.id, task: problem.task, prompt: text, level: problem.level, split: problem.split)
        }
        prompt = try policy.promptWithRoom(asking: question)
        self.environment = environment
    }

    /// All tokens so far.
    public var tokens: [TokenID] { steps.reduce(into: prompt) { $0 += $1.turn.tokens + $1.observed } }

    /// The actions so far, in order.
    public var actions: [String] { steps.map(\.action) }

    /// The length of the common prefix of this interaction and another, in steps.
    public func stepsShared(with other: InteractionState) -> Int { zip(actions, other.actions).prefix { $0 == $1 }.count }

    /// The interaction as text, up to and including `count` steps, as judges are shown it.
    public func transcript(steps count: Int? = nil) -> String {
        FeedbackPrompts.transcript(prompt: problem.prompt, turns: steps.prefix(count ?? steps.count).map { ($0.action, $0.observation) })
    }

    /// The finished episode, with `outcome` as its verdict if it has not ended by itself; nil without an outcome or without a turn.
    func episode(origin: EpisodeOrigin, orElse outcome: Verdict? = nil) -> Episode? {
        guard let verdict = self.outcome ?? outcome, let last = steps.last else { return nil }
        let turns = steps.flatMap { [$0.turn, .environment($0.observed)] }.dropLast()
        return Episode(
            problem: problem, turns: [.environment(prompt)] + turns, response: last.action, stopReason: last.stopReason, verdict: verdict,
            origin: origin)
    }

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
            Step(action: "", turn: .policy(completion), observation: "", observed: [], stopReason: completion.stopReason))
        return next
    }

    /// The state after an action that was taken elsewhere, token for token.
    ///
    /// `stopReason` indicates whether the turn's tokens include its end; if it was truncated, the follow-up adds the end. An episode that
    /// outgrows the policy's context ends as a failure of the policy.
    /// - Throws: The policy's error in encoding the observation.
    public func after(_ turn: Turn, stopReason: StopReason, by policy: any Policy) async throws -> InteractionState {
        precondition(outcome == nil, "the episode is over")
        var next = self
        let action = read(turn, of: policy, isCut: stopReason == .length)
        switch await next.environment.act(action) {
        case .outcome(let verdict):
            next.outcome = verdict
            next.steps.append(Step(action: action, turn: turn, observation: "", observed: [], stopReason: stopReason))
        case .observation(let text, let judgement):
            let observed = try policy.followUp(to: text, isClosed: stopReason == .endOfText)
            next.steps.append(
                Step(action: action, turn: turn.judged(judgement), observation: text, observed: observed, stopReason: stopReason))
            if next.tokens.count >= policy.contextLength {
                next.outcome = .wrong("the episode does not fit into the policy's context of \(policy.contextLength) tokens")
            }
        }
        return next
    }

    /// The text of a turn; if the prompt opened a reasoning block that never closes, its tag is prepended to mark it as unfinished.
    private func read(_ turn: Turn, of policy: any Policy, isCut: Bool) -> String {
        let said = policy.response(in: turn.tokens, to: problem.question)
        let asked = policy.decode(Array((steps.last?.observed ?? prompt).suffix(Self.longestMark)))
        guard let mark = JudgedResponse.openThoughts(atEndOf: asked) ?? (isCut && policy.opensThoughts ? "<think>" : nil) else {
            return said
        }
        return JudgedResponse(mark + said) == nil ? mark + said : said
    }

    /// The maximum length in tokens of a tag at the end of a prompt.
    private static let longestMark = 16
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
