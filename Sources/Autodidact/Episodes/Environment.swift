/// What an environment answers to an action.
public enum EnvironmentStep: Sendable, Hashable {
    /// The episode goes on; the text is shown to the policy, the verdict on the turn just taken (if it is judged) is not.
    case observation(String, verdict: Verdict? = nil)
    /// The episode is over.
    case outcome(Verdict)
}

/// A problem as an interaction: made for one problem, used for one episode.
///
/// A value: a copy is a snapshot of the interaction, and acting on the copy leaves the original where it was. Laws: equal responses
/// from equal states give equal answers; after an outcome it is not asked again; it ends by itself.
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
    /// What the policy sees first.
    mutating func observe() -> String

    /// Takes the policy's text and answers it.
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

/// Two attempts at a single-turn problem with a neutral request between them (SCoRe, arXiv:2409.12917, §3).
///
/// The request is the same whatever the first attempt was, so nothing of its verdict leaks. The first attempt is judged, hidden from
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

/// How a policy meets the problems of a task: which environment is made of each, and for how many turns.
///
/// ```swift
/// let usage = PolicyUsage.twoAttempts(at: family, request: "Check your answer and correct it.")
/// let evaluator = Evaluator(family: family, usage: usage, settings: EvaluationSettings(), meter: PhaseMeter(clock: World.system.clock))
/// ```
public struct PolicyUsage: Sendable {
    /// The environment of a problem.
    public let environment: @Sendable (Problem) -> any Environment
    /// The most turns of an episode.
    public let maximumTurns: Int

    /// A usage of its own, such as two attempts.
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

/// An interaction of a policy with an environment up to some turn: an episode that is being made, in a rollout or in a search.
///
/// A value with the environment in it, so that going on from here never disturbs what others made of the same beginning. Tokens are kept
/// as they were sampled.
public struct InteractionState: Sendable {
    /// A turn of the policy and the environment's answer.
    public struct Step: Sendable, Hashable {
        /// What the policy wrote.
        public let action: String
        /// The action as sampled, with what the environment thought of it where it said so.
        public let turn: Turn
        /// What the environment answered, as text; empty after the last.
        public let observation: String
        /// The same as tokens.
        public let observed: [TokenID]
        /// Why the turn ended.
        public let stopReason: StopReason
    }

    /// What is attempted.
    public let problem: Problem
    /// The first thing the policy sees.
    public let prompt: [TokenID]
    /// What has happened since.
    public private(set) var steps: [Step] = []
    /// The outcome, once the episode is over.
    public private(set) var outcome: Verdict?
    private var environment: any Environment

    /// The beginning of an episode.
    ///
    /// - Throws: `RolloutError.promptTooLong`, or what the policy throws when it encodes the prompt.
    public init(_ problem: Problem, environment: any Environment, policy: any Policy) throws {
        var environment = environment
        self.problem = problem
        var question = problem.question
        // An environment that shows something else than the prompt is asked in its own words.
        if case let text = environment.observe(), !text.utf8.elementsEqual(problem.prompt.utf8) {
            question = Question(id: problem.id, task: problem.task, prompt: text, level: problem.level, split: problem.split)
        }
        prompt = try policy.promptWithRoom(asking: question)
        self.environment = environment
    }

    /// All tokens so far.
    public var tokens: [TokenID] { steps.reduce(into: prompt) { $0 += $1.turn.tokens + $1.observed } }

    /// What was done, in order.
    public var actions: [String] { steps.map(\.action) }

    /// How many steps this interaction and another have in common at their beginning.
    public func stepsShared(with other: InteractionState) -> Int { zip(actions, other.actions).prefix { $0 == $1 }.count }

    /// The interaction as text, up to and including `count` steps, as judges are shown it.
    public func transcript(steps count: Int? = nil) -> String {
        FeedbackPrompts.transcript(prompt: problem.prompt, turns: steps.prefix(count ?? steps.count).map { ($0.action, $0.observation) })
    }

    /// The episode as it is kept, ended by `outcome` where it has not ended by itself; nil where there is no outcome or no turn.
    func episode(origin: EpisodeOrigin, orElse outcome: Verdict? = nil) -> Episode? {
        guard let verdict = self.outcome ?? outcome, let last = steps.last else { return nil }
        let turns = steps.flatMap { [$0.turn, .environment($0.observed)] }.dropLast()
        return Episode(
            problem: problem, turns: [.environment(prompt)] + turns, response: last.action, stopReason: last.stopReason, verdict: verdict,
            origin: origin)
    }

    /// The state after another turn of the policy.
    ///
    /// - Throws: What the policy throws when it encodes the observation.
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
    /// `stopReason` says whether the turn's end is among its tokens: where it was cut off, the follow-up supplies it. An episode that the
    /// policy's context cannot hold any longer ends there, as a failure of the policy.
    /// - Throws: What the policy throws when it encodes the observation.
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

    /// What a turn says; with the mark that the prompt has begun it with, where the thoughts behind that do not end: they are no answer.
    private func read(_ turn: Turn, of policy: any Policy, isCut: Bool) -> String {
        let said = policy.response(in: turn.tokens, to: problem.question)
        let asked = policy.decode(Array((steps.last?.observed ?? prompt).suffix(Self.longestMark)))
        guard let mark = JudgedResponse.openThoughts(atEndOf: asked) ?? (isCut && policy.opensThoughts ? "<think>" : nil) else {
            return said
        }
        return JudgedResponse(mark + said) == nil ? mark + said : said
    }

    /// As many tokens as a mark at the end of a prompt may have.
    private static let longestMark = 16
}

extension Policy {
    /// The tokens of a question that leave room for an answer.
    ///
    /// - Throws: `RolloutError.promptTooLong`, or what the policy throws when it encodes the text.
    func promptWithRoom(asking question: Question) throws -> [TokenID] {
        let prompt = try prompt(asking: question)
        guard prompt.count < contextLength else {
            throw RolloutError.promptTooLong(problem: question.id, tokens: prompt.count, contextLength: contextLength)
        }
        return prompt
    }
}
