import Autodidact
import Randomness

extension StudyBench {
    /// Episodes on given problems that begin with random actions, each taken for the policy before it has its first turn.
    ///
    /// The forced actions are the same for every arm and seed; no policy made them, so no policy has trained on these beginnings.
    ///
    /// - Parameters:
    ///   - forced: How many random actions come first.
    ///   - actions: The actions to draw from.
    ///   - thought: A response that the policy may give once before each action without spending a turn.
    /// - Throws: Any error from the environments or the policy.
    func episodes(
        on problems: [Problem], of family: any TaskFamily, afterForced forced: Int, actions: [String], thought: String? = nil,
        options: SamplingOptions
    ) async throws -> [InteractionState] {
        let (root, policy) = (SeedTree(root: 0x666F_7263_6564), policy)
        let atOnce = family.episodesAtOnce(on: problems)
        let turns = family.card.maximumTurns * (thought == nil ? 1 : 2)
        return try await InteractionState.finished(problems.count, atOnce: atOnce, turns: turns, by: policy) { index in
            let problem = problems[index]
            var generator = root("actions", forced)(named: problem.id).generator
            let first = try (0..<forced).map { _ in
                try Turn.written(actions[generator.index(below: actions.count)], as: policy, isTrainable: false)
            }
            let environment = ThinkingEnvironment(family.environment(for: problem), thought: thought)
            var state = try await InteractionState(starting: problem, environment: environment, policy: policy)
            for turn in first where state.outcome == nil { state = try await state.after(turn, stopReason: .endOfText, by: policy) }
            return state
        } sample: { open, turn in
            let requests = open.map {
                SamplingRequest(prompt: $0.state.tokens, count: 1, key: root("turn", turn, forced)(named: $0.state.problem.id))
            }
            let completions = try await policy.sample(requests, options: options).compactMap(\.first)
            count(evaluated: completions.reduce(0) { $0 + $1.tokens.count })
            return completions
        }
    }
}

/// An environment in which one text is a thought: it gets the last observation again and costs no turn, unless it is repeated.
///
/// After a model call, the thought and the call's last message are appended to its conversation.
struct ThinkingEnvironment: ExternalEnvironment {
    private var inner: any Environment
    private let thought: String?
    private var hasThought = false
    /// The answer to a thought; nil before the reset and after the outcome.
    private var repetition: Transition?

    init(_ inner: any Environment, thought: String?) { (self.inner, self.thought) = (inner, thought) }

    var episodesAtOnce: Int? { inner.episodesAtOnce }

    mutating func reset() async -> Transition {
        let transition = await inner.reset()
        repetition = repeating(transition)
        // The prompts of built-in tasks state the goal above the first observation.
        if case .observation(let prompt, _) = transition, episodesAtOnce == nil { repetition = .observation(prompt.lastLine) }
        return transition
    }

    mutating func step(_ action: Action) async -> Transition {
        hasThought = !hasThought && action.text == thought
        if hasThought, let repetition { return repetition }
        let transition = await inner.step(action)
        repetition = repeating(transition)
        return transition
    }

    func close() async { await inner.close() }

    private func repeating(_ transition: Transition) -> Transition? {
        switch transition {
        case .outcome: return nil
        case .observation(let text, _): return .observation(text)
        case .call(var call, _):
            let last = call.conversation.turns.last?.text ?? ""
            call.conversation.turns += [ConversationTurn(.assistant, thought ?? ""), ConversationTurn(.user, last)]
            return .call(call)
        }
    }
}

extension String {
    /// The last line; in a prompt it describes the first state, as observations describe later ones.
    fileprivate var lastLine: String { split(separator: "\n").last.map { $0 + "\n" } ?? "" }
}

/// How episodes in an environment went.
struct InteractionFigures {
    /// The share that ended right.
    var success: Double { successes.reduce(0) { $0 + $1.score } / Double(max(1, successes.count)) }
    /// 1 for each episode that ended right, and 0 for the others.
    let successes: [(problem: String, score: Double)]
    /// The mean score.
    let score: Double
    /// The share of the policy's steps that repeat an action at a state where it had been taken before.
    let loopRate: Double
    /// The mean number of turns.
    let turns: Double

    /// The figures of finished episodes, whose first `forced` steps were not the policy's.
    init(_ states: [InteractionState], forced: Int = 0) {
        let count = Double(max(1, states.count))
        successes = states.map { ($0.problem.id, $0.outcome?.isCorrect == true ? 1 : 0) }
        score = states.reduce(0) { $0 + ($1.outcome?.reward ?? 0) } / count
        var (steps, repeated) = (0, 0)
        for state in states {
            var seen: Set<String> = []
            var before = state.problem.prompt.lastLine
            for (index, step) in state.steps.enumerated() {
                let isNew = seen.insert(before + "\n" + step.action).inserted
                if index >= forced {
                    steps += 1
                    repeated += isNew ? 0 : 1
                }
                before = step.observation
            }
        }
        loopRate = Double(repeated) / Double(max(1, steps))
        turns = states.reduce(0) { $0 + Double($1.steps.count) } / count
    }
}
