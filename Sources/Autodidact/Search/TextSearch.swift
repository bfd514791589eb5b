public import Randomness

/// A source of continuations and logprobs for raw prompts, such as a workshop.
public protocol ContinuationSource: LogprobSource {
    /// Continuations of raw prompts, in the order of the requests, then of the samples.
    func continuations(of requests: [SamplingRequest], options: SamplingOptions, by policy: (any Policy)?) async throws -> [[Completion]]
}

extension Workshop: ContinuationSource {}
extension BlindWorkshop: ContinuationSource {}

/// A tree search over the steps of responses to many questions, in which one policy writes and critic policies judge.
///
/// Each option is one sampled step. A new non-terminal node gets fast rollouts, which the outcome critic judges, and the value critic
/// scores the node itself. A text that is too long for a critic has no score: such a rollout is ignored, and such a node is closed
/// unscored. The search has no access to a verifier or reference. Only kept tokens are counted here: tokens beyond a response's own
/// limit, sampled because others in its batch had a higher one, are dropped and appear only in the workshop's count.
public struct TextSearch: Sendable {
    private let source: any ContinuationSource
    private let writer: any Policy
    private let valueCritic: CriticReader
    private let outcomeCritic: CriticReader
    private let settings: TextSearchSettings
    private let growth: TreeSearch<TextState>
    private let maximumTokens: Int
    private let segmenter: StepSegmenter

    /// A search of these parts.
    ///
    /// - Parameters:
    ///   - writer: The policy that writes the steps.
    ///   - valueCritic: Estimates whether a prefix leads to a right answer.
    ///   - outcomeCritic: Estimates whether a finished response is right.
    ///   - growth: The search algorithm; built from `settings` if nil.
    ///   - maximumTokens: The token limit of a response.
    public init(
        source: any ContinuationSource, writer: any Policy, valueCritic: any Policy, outcomeCritic: any Policy,
        settings: TextSearchSettings, growth: TreeSearch<TextState>? = nil, maximumTokens: Int
    ) {
        self.source = source
        self.writer = writer
        self.valueCritic = CriticReader(valueCritic, source: source)
        self.outcomeCritic = CriticReader(outcomeCritic, source: source)
        self.settings = settings
        self.growth = growth ?? settings.search
        self.maximumTokens = maximumTokens
        segmenter = settings.segmenter(maximumTokens: maximumTokens)
    }

    /// One tree for each question, grown in lockstep; the draws of a tree are keyed by `key` and its question.
    ///
    /// - Throws: `SearchError`, `RolloutError`, `CancellationError`, or any error of the policies.
    public func trees(for questions: [Question], key: SeedTree) async throws -> [SearchTree<TextState>] {
        let trees = try questions.map { SearchTree(root: try beginning(of: $0), key: key(named: $0.id)) }
        return try await growth.run(trees) {
            try await options(for: $0)
        } evaluate: {
            try await evaluations(of: $0)
        }
    }

    func beginning(of question: Question) throws -> TextState {
        TextState(question: question, prompt: try writer.promptWithRoom(asking: question))
    }

    private func room(after state: TextState) -> Int {
        let written = state.responseTokens.count
        return max(0, min(maximumTokens - written, writer.contextLength - state.prompt.count - written))
    }

    func options(for requests: [ExpansionRequest<TextState>]) async throws -> [[SearchOption<TextState>]] {
        let rooms = requests.map { room(after: $0.state) }
        let sampling = segmenter.sampling(temperature: settings.temperature, room: rooms.max() ?? 0)
        let completions = try await source.continuations(
            of: requests.map { SamplingRequest(prompt: $0.state.tokens, count: $0.count, key: $0.key) }, options: sampling, by: writer)
        return zip(zip(requests, rooms), completions).map { request, completions in
            completions.map { completion in
                let state = request.0.state.appending(completion, room: request.1, isWhole: false, decode: writer.decode)
                return SearchOption(state: state, isTerminal: state.isFinished, tokens: min(request.1, completion.tokens.count))
            }
        }
    }

    private func evaluations(of requests: [EvaluationRequest<TextState>]) async throws -> [NodeEvaluation<TextState>?] {
        let rollouts = try await rollouts(for: requests)
        var ends: [TextState] = []
        for (request, rollouts) in zip(requests, rollouts) { ends += request.isTerminal ? [request.state] : rollouts.map(\.state) }
        var outcomes = try await outcomeCritic.read(ends)[...]
        let values = try await valueCritic.read(requests.map(\.state))
        return requests.indices.map { i in
            let judged = outcomes.prefix(requests[i].isTerminal ? 1 : rollouts[i].count)
            outcomes = outcomes.dropFirst(judged.count)
            return evaluation(isTerminal: requests[i].isTerminal, value: values[i], rollouts: rollouts[i], outcomes: Array(judged))
        }
    }

    /// Combines the critics' scores for a node; `outcomes` are those of its own text or of its rollouts.
    ///
    /// A rollout that is too long for the outcome critic is ignored; if all are, or the node itself is too long, the node is unread.
    private func evaluation(
        isTerminal: Bool, value: (probability: Double?, tokens: Int), rollouts: [(state: TextState, tokens: Int)],
        outcomes: [(probability: Double?, tokens: Int)]
    ) -> NodeEvaluation<TextState> {
        let finished = zip(rollouts, outcomes).compactMap { rollout, outcome in
            outcome.probability.map { FinishedRollout(state: rollout.state, outcome: $0, tokens: rollout.tokens) }
        }
        let hasNoValue = value.probability == nil
        let hasNoOutcome = !outcomes.isEmpty && outcomes.allSatisfy { $0.probability == nil }
        return NodeEvaluation(
            value: value.probability, outcome: isTerminal ? outcomes.first?.probability : nil, rollouts: finished,
            tokensScored: outcomes.reduce(value.tokens) { $0 + $1.tokens },
            tokensUnread: rollouts.reduce(0) { $0 + $1.tokens } - finished.reduce(0) { $0 + $1.tokens },
            isUnread: hasNoValue && settings.valueWeight != 0 || hasNoOutcome && (isTerminal || settings.outcomeWeight != 0))
    }

    /// The rollouts of each non-terminal node, with the number of tokens sampled for them.
    func rollouts(for requests: [EvaluationRequest<TextState>]) async throws -> [[(state: TextState, tokens: Int)]] {
        let open = requests.filter { !$0.isTerminal }
        let rooms = open.map { room(after: $0.state) }
        guard settings.rollouts > 0, let most = rooms.max() else { return requests.map { _ in [] } }
        var completions = try await source.continuations(
            of: open.map { SamplingRequest(prompt: $0.state.tokens, count: settings.rollouts, key: $0.key) },
            options: SamplingOptions(temperature: settings.temperature, maximumTokens: most), by: writer)[...]
        return requests.map { request in
            guard !request.isTerminal, let group = completions.popFirst() else { return [] }
            let room = room(after: request.state)
            return group.map { completion in
                let state = request.state.appending(completion, room: room, isWhole: true, decode: writer.decode)
                return (state, min(room, completion.tokens.count))
            }
        }
    }
}

/// The unit of one step in a text search.
public enum TextStepKind: String, Sendable, Hashable, Codable, CaseIterable {
    /// One line.
    case line
    /// One sentence, or one line.
    case sentence
}

/// The settings of AlphaLLM's text search (arXiv:2404.12253), with scaled-down defaults and the original values in the help.
///
/// Recipes that search differently build `TreeSearch` from other parts.
public struct TextSearchSettings: SettingsGroup {
    /// The unit of one step.
    @Setting("unit of one step: line or sentence (paper: a sentence, or a span ended by a learnt terminator)")
    public var step = TextStepKind.line
    /// The rounds of each tree; each adds one node.
    @Setting("rounds of each tree, one new node each (released code: 40)", 1...CountLimits.repetitions) public var rounds = 24
    /// The number of terminal nodes at which a tree stops; 0 is no limit.
    @Setting("finished answers at which a tree stops; 0 = no limit (released code: at least 40)", 0...CountLimits.repetitions)
    public var terminals = 0
    /// Steps from the root beyond which nothing is expanded.
    @Setting("maximum number of steps in a path (released code: 10)", 1...CountLimits.samples) public var depth = 10
    /// The exploration constant c of UCT.
    @Setting("UCT's exploration constant c in Q + c √(ln N(parent) / N) (released code: 1)", 0...1000) public var exploration = 1.0
    /// Children for each unit of importance; 0 gives every node the minimum.
    @Setting("α, children for each unit of importance; 0 = every node has minimumChildren (released code: 2, on wider values)", 0...1000)
    public var widening = 20.0
    /// The measure of importance that widens a node.
    @Setting("critic-values: max |v(child) − v(s)| (paper); returns: max |q(child) − mean q| (released code)")
    public var importance = SearchWidth.Importance.criticValues
    /// The number of children that every node is allowed.
    @Setting("children that every node is allowed (released code: 3)", 1...CountLimits.samples) public var minimumChildren = 2
    /// The maximum number of children of a node other than the root.
    @Setting("maximum children of a node other than the root (released code: 10)", 1...CountLimits.samples) public var maximumChildren = 6
    /// The maximum number of children of the root.
    @Setting("maximum children of the root (released code: 40)", 1...CountLimits.samples) public var rootChildren = 8
    /// The least edit distance of sibling steps, in characters; 0 merges nothing.
    @Setting(
        "least edit distance of sibling steps in characters; 0 = no merging (released code: 20, on longer steps)",
        0...CountLimits.repetitions)
    public var minimumDistance = 1
    /// How often an option that is too near to a sibling may be drawn again.
    @Setting("how often an option that is too near to a sibling is drawn again (released code: 5)", 0...CountLimits.samples)
    public var resamples = 2
    /// Rollouts from each new non-terminal node.
    @Setting("fast rollouts from each new node (released code: 4)", 0...CountLimits.samples) public var rollouts = 2
    /// w_v, the weight of the value critic.
    @Setting("w_v, weight of the value critic in a node's score (released code: 1)", 0...1000) public var valueWeight = 1.0
    /// w_r, the weight of the rollouts' mean outcome.
    @Setting("w_r, weight of the rollouts' mean outcome (released code: 1)", 0...1000) public var outcomeWeight = 1.0
    /// The sampling temperature of options and rollouts.
    @Setting("sampling temperature of options and rollouts", 0.01...1000) public var temperature: Float = 1

    /// Creates the scaled-down defaults.
    public init() {}

    /// Rejects crossed bounds, weights that would score all nodes equally, and settings without effect.
    public func validateTogether() throws(SettingsError) {
        for (key, value) in [("maximumChildren", maximumChildren), ("rootChildren", rootChildren)] {
            try CountLimits.check(
                value, key: key, in: minimumChildren...CountLimits.samples, as: "minimumChildren", is: minimumChildren)
        }
        if rollouts == 0 && outcomeWeight != 0 {
            throw .conflict(
                key: "outcomeWeight", value: "\(outcomeWeight)", allowed: "0, as nothing is judged", other: "rollouts", otherValue: "0")
        }
        if valueWeight == 0 && outcomeWeight == 0 {
            throw .conflict(
                key: "valueWeight", value: "0", allowed: "above 0, or all nodes are worth the same", other: "outcomeWeight",
                otherValue: "0")
        }
        let unused = Self().resamples
        if minimumDistance == 0 && resamples != unused {
            throw .conflict(
                key: "resamples", value: "\(resamples)", allowed: "\(unused), the default, as nothing is drawn again",
                other: "minimumDistance", otherValue: "0")
        }
    }

    /// The maximum number of sequences sampled for one tree.
    ///
    /// Each round samples one option with all its resamples; the root and each round's node also get their rollouts.
    public var continuationsPerTree: Int {
        rounds * (1 + (minimumDistance > 0 ? resamples : 0)) + (rounds + 1) * rollouts
    }

    /// The maximum number of sequences that critics score for one tree.
    ///
    /// The root and each round's node need one value, and their own outcome or those of their rollouts.
    public var probeSequencesPerTree: Int { (rounds + 1) * (1 + max(1, rollouts)) * LabelProbe.labelsOfTwo }

    /// The maximum budget for searching the given number of questions.
    public func budget(questions: Int) -> GenerationBudget {
        GenerationBudget(
            problems: questions, continuations: questions * continuationsPerTree, probeSequences: questions * probeSequencesPerTree)
    }

    /// The step segmenter for responses of at most `maximumTokens` tokens.
    public func segmenter(maximumTokens: Int) -> StepSegmenter {
        switch step {
        case .line: .line(maximumTokens: maximumTokens)
        case .sentence: .sentence(maximumTokens: maximumTokens)
        }
    }

    /// The search over trees that these settings describe.
    var search: TreeSearch<TextState> {
        let merge = SiblingMerge<TextState>(minimumDistance: Double(minimumDistance), resamples: resamples) { first, second in
            Double(editDistance(Array(first.steps.last?.text ?? ""), Array(second.steps.last?.text ?? "")))
        }
        return TreeSearch(
            selection: .uct(exploration: exploration),
            width: .adaptive(
                alpha: widening, minimum: minimumChildren, maximum: maximumChildren, rootMaximum: rootChildren, importance: importance),
            merge: minimumDistance > 0 ? merge : nil, weights: CriticWeights(value: valueWeight, outcome: outcomeWeight, reward: 0),
            budget: SearchBudget(rounds: rounds, depth: depth, terminals: terminals > 0 ? terminals : nil))
    }
}

/// One step of a response, token for token as it was sampled.
public struct TextStep: Sendable, Hashable {
    /// Its tokens, the one that ends the text included.
    public let tokens: [TokenID]
    /// [T], nats: under the policy that sampled them, its own distribution.
    public let logprobs: Logprobs<FullVocabulary>
    /// Its text.
    public let text: String
}

/// The state of a text search: a response in progress, step by step.
public struct TextState: Sendable, Hashable {
    /// The question being answered.
    public let question: Question
    /// The tokens before the response.
    public let prompt: [TokenID]
    /// The steps so far.
    public private(set) var steps: [TextStep] = []
    /// The response so far as text.
    public private(set) var response = ""
    /// Why the response ended; nil if it is unfinished.
    public private(set) var stopReason: StopReason?

    /// Creates an empty response.
    public init(question: Question, prompt: [TokenID]) {
        self.question = question
        self.prompt = prompt
    }

    /// Whether the response has ended.
    public var isFinished: Bool { stopReason != nil }

    /// The response's tokens so far.
    public var responseTokens: [TokenID] { steps.flatMap(\.tokens) }

    /// The tokens of prompt and response, which the next step continues.
    public var tokens: [TokenID] { prompt + responseTokens }

    /// The response as a training example, with its sampling logprobs.
    public var example: TrainingExample {
        let logprobs = Logprobs<FullVocabulary>(steps.flatMap(\.logprobs.values))
        return TrainingExample(
            question: question, sequence: TrainingSequence(context: prompt, targets: responseTokens, behavior: logprobs))
    }

    /// The state after one more step.
    ///
    /// - Parameters:
    ///   - completion: The sampled step, which is truncated to `room` tokens.
    ///   - room: The number of tokens that the response may still add.
    ///   - isWhole: Whether the response ends here in any case, because it was sampled as a full rollout.
    func appending(_ completion: Completion, room: Int, isWhole: Bool, decode: ([TokenID]) -> String) -> TextState {
        let tokens = Array(completion.tokens.prefix(room))
        let logprobs = Logprobs<FullVocabulary>(Array(completion.logprobs.values.prefix(room)))
        var state = self
        state.steps.append(TextStep(tokens: tokens, logprobs: logprobs, text: decode(tokens)))
        state.response = decode(state.responseTokens)
        if tokens.count == completion.tokens.count && completion.stopReason == .endOfText {
            state.stopReason = .endOfText
        } else if isWhole || tokens.count >= room {
            state.stopReason = .length
        }
        return state
    }
}

/// A rule that resamples options too similar to a sibling, and finally accepts the most distant (AlphaLLM, arXiv:2404.12253).
///
/// An option at distance 0 from a sibling is a duplicate, and never becomes a node.
public struct SiblingMerge<State: Sendable>: Sendable {
    /// The distance from all siblings at which an option is accepted immediately.
    public let minimumDistance: Double
    /// How often an option that is too near may be drawn again.
    public let resamples: Int
    /// The distance of two siblings, such as the edit distance of their last steps; 0 if they are the same.
    let distance: @Sendable (State, State) -> Double

    /// A rule; the released code has a distance of 20 characters and 5 resamples.
    public init(minimumDistance: Double, resamples: Int, distance: @escaping @Sendable (State, State) -> Double) {
        precondition(resamples >= 0, "the number of resamples must not be negative, but is \(resamples)")
        self.minimumDistance = minimumDistance
        self.resamples = resamples
        self.distance = distance
    }

    /// A rule that merges only options with equal keys, such as their last step.
    package static func equal<Key: Equatable & Sendable>(resamples: Int = 0, in key: @escaping @Sendable (State) -> Key) -> SiblingMerge {
        SiblingMerge(minimumDistance: 1, resamples: resamples) { key($0) == key($1) ? 0 : 1 }
    }

    /// How far an option is from the nearest of several siblings; infinity if there are none.
    func distance(from option: SearchOption<State>, to siblings: [State]) -> Double {
        siblings.reduce(.infinity) { min($0, distance(option.state, $1)) }
    }
}

/// The accepted and rejected options of one visit to a node.
struct OptionIntake<State: Sendable>: Sendable {
    private let merge: SiblingMerge<State>?
    private let wanted: Int
    private var siblings: [State]
    private var spare: [SearchOption<State>] = []
    /// The accepted options in the order drawn, followed by the fallbacks.
    private(set) var taken: [SearchOption<State>] = []
    /// How many options were drawn.
    private(set) var draws = 0

    init(siblings: [State], wanted: Int, merge: SiblingMerge<State>?) {
        self.siblings = siblings
        self.wanted = wanted
        self.merge = merge
    }

    /// How many options are still wanted.
    var missing: Int { wanted - taken.count }

    /// The tokens of the rejected options.
    var rejectedTokens: Int { spare.reduce(0) { $0 + $1.tokens } }

    /// Counts the requested draws, and accepts each returned option that is far enough from its siblings.
    mutating func offer(_ options: [SearchOption<State>], asked: Int) {
        draws += asked
        for option in options {
            if let merge, merge.distance(from: option, to: siblings) < merge.minimumDistance {
                spare.append(option)
            } else {
                take(option)
            }
        }
    }

    /// Fills the remaining places with the most distant rejected options, taking the first drawn on ties.
    mutating func makeDo() {
        guard let merge else { return }
        while missing > 0 {
            var best: (index: Int, distance: Double)?
            for (index, option) in spare.enumerated() {
                let distance = merge.distance(from: option, to: siblings)
                if distance > best?.distance ?? 0 { best = (index, distance) }
            }
            guard let best else { return }
            take(spare.remove(at: best.index))
        }
    }

    private mutating func take(_ option: SearchOption<State>) {
        siblings.append(option.state)
        taken.append(option)
    }
}

/// A rule that splits a response into steps.
///
/// A step ends with the token that completes a boundary, so that steps are whole tokens; the response ends with the end-of-text token.
public struct StepSegmenter: Sendable, Hashable, Codable {
    /// Texts that end a step and stay part of it.
    public let boundaries: [String]
    /// The maximum number of tokens in a step.
    public let maximumTokens: Int

    /// Creates a segmenter whose steps end with any of these texts, or after `maximumTokens` tokens.
    public init(boundaries: [String], maximumTokens: Int) {
        precondition(maximumTokens > 0 && boundaries.allSatisfy { !$0.isEmpty }, "a step needs a positive limit and non-empty boundaries")
        self.boundaries = boundaries
        self.maximumTokens = maximumTokens
    }

    /// One line, its line break included.
    public static func line(maximumTokens: Int) -> StepSegmenter {
        StepSegmenter(boundaries: ["\n"], maximumTokens: maximumTokens)
    }

    /// One sentence, the space after it included, or one line.
    public static func sentence(maximumTokens: Int) -> StepSegmenter {
        StepSegmenter(boundaries: [". ", "! ", "? ", "\n"], maximumTokens: maximumTokens)
    }

    /// Options that sample one step, of at most `room` tokens.
    public func sampling(temperature: Float, room: Int) -> SamplingOptions {
        SamplingOptions(temperature: temperature, maximumTokens: min(maximumTokens, room), stopStrings: boundaries)
    }

    /// The token ranges of the steps of a whole response, in order and without gaps; an end-of-text token stays with the step before it.
    ///
    /// - Parameter decode: The text of tokens, as the policy decodes them.
    public func steps(of tokens: [TokenID], decode: ([TokenID]) -> String) -> [Range<Int>] {
        var steps: [Range<Int>] = []
        var start = 0
        for end in 1..<max(1, tokens.count + 1) {
            let text = decode(Array(tokens[start..<end]))
            guard end - start >= maximumTokens || boundaries.contains(where: { text.contains($0) }) else { continue }
            steps.append(start..<end)
            start = end
        }
        guard start < tokens.count else { return steps }
        let rest = start..<tokens.count
        guard let last = steps.last, decode(Array(tokens[rest])).isEmpty else { return steps + [rest] }
        return steps.dropLast() + [last.lowerBound..<tokens.count]
    }
}
