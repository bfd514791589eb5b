/// An environment's response to an action.
public enum EnvironmentStep: Sendable, Hashable {
    /// The episode continues; the policy sees the text, but not the verdict on its last turn (if there is one).
    case observation(String, verdict: Verdict? = nil)
    /// The episode is over.
    case outcome(Verdict)
}

/// An interactive environment, created for one problem and used for one episode.
///
/// Environments have value semantics: a copy is a snapshot, and acting on it leaves the original unchanged. Laws: equal responses
/// in equal states give equal steps; `act` is not called again after an outcome; every episode terminates.
///
/// ```swift
/// struct GuessingGame: Environment {
///     let secret: Int
///     var guesses = 0
///
///     mutating func observe() -> String { "Guess a number from 1 to 100." }
///
///     mutating func act(_ response: String) async -> EnvironmentStep {
///         guesses += 1
///         guard let guess = Int(response) else { return .outcome(.wrong("no number")) }
///         if guess == secret { return .outcome(.correct) }
///         return guesses == 7 ? .outcome(.wrong("too many guesses")) : .observation(guess < secret ? "higher" : "lower")
///     }
/// }
/// ```
public protocol Environment: Sendable {
    /// The initial observation.
    mutating func observe() -> String

    /// Applies the policy's response, and returns the next observation or the outcome.
    mutating func act(_ response: String) async -> EnvironmentStep
}

/// A single-turn task: an environment of one step, whose outcome is the verifier's verdict.
public struct SingleTurnEnvironment: Environment {
    private let problem: Problem
    private let verifier: any Verifier

    /// The one-step environment of a problem.
    public init(problem: Problem, verifier: any Verifier) {
        self.problem = problem
        self.verifier = verifier
    }

    /// The prompt.
    public mutating func observe() -> String { problem.prompt }

    /// The verdict on the response.
    public mutating func act(_ response: String) async -> EnvironmentStep {
        .outcome(await verifier.verdict(on: response, for: problem))
    }
}

/// An environment of two attempts at a single-turn problem, with a neutral request between them (SCoRe, arXiv:2409.12917, §3).
///
/// The request does not depend on the first attempt, so it leaks nothing about its verdict. The first attempt is judged, hidden from
/// the policy; the outcome is the verdict on the second.
public struct TwoAttemptEnvironment: Environment {
    private let problem: Problem
    private let verifier: any Verifier
    private let request: String
    private var isRevising = false

    /// The environment of a problem; `request` asks for the second attempt.
    public init(problem: Problem, verifier: any Verifier, request: String) {
        self.problem = problem
        self.verifier = verifier
        self.request = request
    }

    /// The prompt.
    public mutating func observe() -> String { problem.prompt }

    /// The request after the first attempt, the verdict after the second.
    public mutating func act(_ response: String) async -> EnvironmentStep {
        let verdict = await verifier.verdict(on: response, for: problem)
        if isRevising { return .outcome(verdict) }
        isRevising = true
        return .observation(request, verdict: verdict)
    }
}

/// The way in which a policy attempts a task's problems: the environment for each problem, and the maximum number of turns.
///
/// ```swift
/// let usage = PolicyUsage.twoAttempts(at: family, request: "Check your answer and correct it.")
/// let evaluator = Evaluator(family: family, usage: usage, settings: EvaluationSettings(), meter: PhaseMeter(clock: World.system.clock))
/// ```
public struct PolicyUsage: Sendable {
    /// The environment of a problem.
    public let environment: @Sendable (Problem) -> any Environment
    /// The maximum number of turns in an episode.
    public let maximumTurns: Int

    /// Creates a custom usage, such as two attempts.
    public init(maximumTurns: Int, environment: @escaping @Sendable (Problem) -> any Environment) {
        self.environment = environment
        self.maximumTurns = maximumTurns
    }

    /// The task's own environments.
    public init(of family: any TaskFamily) {
        self.init(maximumTurns: family.card.maximumTurns) { family.environment(for: $0) }
    }

    /// Two attempts at each problem of a single-turn task; `request` asks for the second.
    public static func twoAttempts(at family: any TaskFamily, request: String) -> PolicyUsage {
        let verifier = family.verifier
        return PolicyUsage(maximumTurns: 2) { TwoAttemptEnvironment(problem: $0, verifier: verifier, request: request) }
    }
}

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

    /// The text of a turn; if the prompt opened a reasoning block that never closes, its tag is prepended so the text is no answer.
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
    func promptWithRoom(asking question: Question) throws -> [TokenID] {
        let prompt = try prompt(asking: question)
        guard prompt.count < contextLength else {
            throw RolloutError.promptTooLong(problem: question.id, tokens: prompt.count, contextLength: contextLength)
        }
        return prompt
    }
}
