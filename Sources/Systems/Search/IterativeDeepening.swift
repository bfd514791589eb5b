import Autodidact
import Randomness
import TaskLibrary

/// ID-Sampling: chains in which a model is asked to reconsider at geometrically growing budgets, with a vote over their last answers.
///
/// A chain is cut, or has answered, when a segment's budget is over; then the request to write the whole answer again follows, and the next
/// segment may be longer. So early beginnings are looked at often and late ones rarely.
struct IterativeDeepening: Solver {
    /// The most tokens of each segment; the request is inserted between segments.
    let segments: [Int]

    let name = "iterative deepening"

    /// A chain under way.
    private struct Chain {
        var tokens: [TokenID] = []
        var segments: [Completion] = []
        /// Tokens that were written and those of the requests: the rest of the chain need not be read again.
        var spent: Int { tokens.count }
    }

    func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        let policy = means.policy
        let request = try [false, true].map { try policy.followUp(to: FeedbackPrompts.revision, isClosed: $0) }
        let longest = request.map(\.count).max() ?? 0
        var lengths = segments.map { min($0, means.options.maximumTokens) }
        func cost() -> Int { lengths.reduce(0, +) + (lengths.count - 1) * longest }
        // If the budget is too small, the first segments are dropped.
        while lengths.count > 1, cost() > means.tokens { lengths.removeFirst() }
        let prompts = try questions.map { try policy.promptWithRoom(asking: $0) }
        var chains_P = questions.map { _ in Array(repeating: Chain(), count: min(means.attempts, means.tokens / cost())) }
        for (number, length) in lengths.enumerated() {
            var places: [(question: Int, chain: Int)] = []
            for (question, chains) in chains_P.enumerated() {
                for chain in chains.indices where prompts[question].count + chains[chain].tokens.count + longest < policy.contextLength {
                    places.append((question, chain))
                    guard let last = chains[chain].segments.last else { continue }
                    chains_P[question][chain].tokens += request[last.stopReason == .endOfText ? 1 : 0]
                }
            }
            var options = means.options
            options.maximumTokens = length
            let requests = places.map { place in
                SamplingRequest(
                    prompt: prompts[place.question] + chains_P[place.question][place.chain].tokens, count: 1,
                    key: means.key(named: questions[place.question].id)("segment", number, place.chain))
            }
            try Task.checkCancellation()
            // Only a segment with room for a whole answer can be restricted to the task's labels.
            let written = try await (length == means.options.maximumTokens ? means.decoding : Decoding()).completions(
                of: requests, asking: places.map { questions[$0.question] }, options: options, by: policy)
            for (place, completions) in zip(places, written) {
                chains_P[place.question][place.chain].tokens += completions[0].tokens
                chains_P[place.question][place.chain].segments.append(completions[0])
            }
        }
        return zip(questions, chains_P).map { question, chains in Self.solution(to: question, from: chains, with: means) }
    }

    /// The majority of the last whole answers of the chains.
    private static func solution(to question: Question, from chains: [Chain], with means: SolvingMeans) -> Solution {
        let ends = chains.map { chain in
            let whole = chain.segments.last { $0.isComplete(as: means.policy.decode($0.tokens)) }
            return whole ?? chain.segments.last ?? .missing("the question leaves no room for an answer")
        }
        let texts = ends.map { means.policy.response(in: $0.tokens, to: question) }
        let answers = zip(ends, texts).map { $0.isComplete(as: $1) ? means.answer($1, question) : nil }
        let votes = Votes(answers)
        let winner = votes.winner(key: means.key(named: question.id)("tie"))
        let place = answers.firstIndex { $0 != nil && $0 == winner } ?? 0
        let share = winner == nil ? 0 : Double(answers.count { $0 == winner }) / Double(answers.count)
        let drafts = texts.indices.map { SolvingStep.drafted(draft: $0 + 1, response: texts[$0], tokens: chains[$0].spent) }
        let end: SolvingStep = place == 0 ? .kept(draft: 1) : .changed(from: 1, to: place + 1)
        return Solution(
            response: texts[place], completion: ends[place], confidence: share, tokens: chains.reduce(0) { $0 + $1.spent },
            trace: drafts + [.voted(answer: winner, share: share, voters: answers.count), end])
    }
}

extension IterativeDeepening: NamedSolver {
    struct Settings: SettingsGroup {
        @Setting("tokens of a chain's first segment (paper: not confirmed)", 1...CountLimits.repetitions) var first = 32
        @Setting("γ, the factor by which each segment is longer than the one before", 1...16) var growth = 2.0
        @Setting("requests to reconsider; the segment after the last has room for a whole answer", 1...16) var requests = 2
    }

    static let card = SolverCard("iterative-deepening", summary: IterativeDeepeningStudy.summary + "; attempts are chains", attempts: 4)

    static func solver(_ settings: Settings, in context: SolverContext) -> any Solver {
        let growing = sequence(first: Double(settings.first)) { min($0 * settings.growth, Double(CountLimits.items)) }
        return IterativeDeepening(segments: growing.prefix(settings.requests).map { Int($0) } + [.max])
    }
}

/// Whether it pays to ask a model to reconsider early and often, and later rarely.
struct IterativeDeepeningStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "Search"
    static let summary = "ask a model to reconsider at budgets that grow geometrically"

    /// The segments of a chain: as many tokens in all, within a few.
    private static let schedules: [(name: String, summary: String, segments: [Int])] = [
        ("geometric", "asked to reconsider after 12, 36 and 84 tokens", [12, 24, 48, 82]),
        ("at equal distances", "asked to reconsider after 28, 56 and 84 tokens", [28, 28, 28, 82]),
        ("once at the end", "asked to reconsider a whole answer", [82, 82]),
    ]

    private static let levels = [1, 2]

    /// The model learns chains as long as the longest that it meets.
    private static let prelude = Prelude(on: ArithmeticFamily(), levels: levels) { scale in
        Teacher.Settings().with {
            ($0.roles, $0.attempts, $0.cutsAttempts, $0.problems, $0.pairsPerProblem) = ([.revise], 3, true, scale.pick(900, quick: 16), 2)
        }
    }

    var card: StudyCard {
        StudyCard(
            slug: "iterative-deepening", title: "ID-Sampling", arxiv: "2502.05449",
            claim: [
                .clause(
                    "Asking a model to correct itself makes it more often right at a bounded cost.", by: "beats a vote at equal tokens"),
                .clause("Budgets that grow geometrically do so better than equal ones.", by: "early looks pay"),
            ],
            planned: [
                "On hard problems the geometric schedule is at least as good as equal distances, and those as plain sampling.",
                "At least 95 % of right first answers stay right, and the gain has one peak over the growth factor.",
            ],
            departures: [
                "All problems of two levels count, and each comparison must show an effect.",
                "The growth factor is not varied, and right first answers are not followed.",
            ],
            units: ["whole answers": .share], quantity: StudyQuantity("accuracy", title: "right answers to sealed problems"), curves: [],
            notes: [
                "Arithmetic, levels 1 and 2. The model is taught on its own verified answers to write the whole answer again after up to "
                    + "three attempts, half of them cut off. The paper's models think on in the middle of a text instead.",
                "The last whole answer of a chain counts, and chains vote. The paper's choice by a reward model is left out.",
                "A chain's own tokens need not be read again, so that written tokens and those of the requests are counted. The rival is "
                    + "the majority of as many plain answers as the same tokens buy.",
                "First budget, growth and place of the requests are ours (the paper's defaults are not confirmed).",
            ], seeds: 4, draw: 1, baselineTuning: StudyArm.voteTuning
        ).comparing("geometric", withVoteBy: "gain over a vote")
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("answers after three requests", "geometric", on: "whole answers", above: 0.85, weight: .presupposed),
            .isPositive("gains by a second look", "once at the end", on: "a chain over one response", weight: .presupposed),
            .isPositive("beats a vote at equal tokens", "geometric", on: "gain over a vote", weight: .core),
            .exceeds("early looks pay", "geometric", over: "at equal distances", on: "gain over a vote", weight: .core),
            .exceeds("looking more than once pays", "geometric", over: "once at the end", on: "gain over a vote", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        try Self.schedules.map { name, summary, segments in
            try StudyArm.atVoteTemperature(scale, on: ArithmeticFamily(), levels: Self.levels) { scale, temperature in
                let count = scale.pick(200, quick: 10)
                let settings = ["segments": "\(segments)", "problems": "\(count)", "temperature": "\(temperature)"]
                return StudyArm(name, summary, budget: .own(because: "its rival gets as many tokens"), settings: settings) { bench in
                    func measure(samples: Int) async throws -> SolverMeasurement {
                        try await bench.measure(
                            IterativeDeepening(segments: segments), samples: samples, on: ArithmeticFamily(), levels: Self.levels,
                            problems: count, temperature: temperature)
                    }
                    let (chain, several) = (try await measure(samples: 5), try await measure(samples: 15))
                    var measurements = Measurements()
                    measurements["a chain over one response"] = chain.solver.meanShare - chain.sample.meanShare
                    measurements["whole answers"] = chain.solutions.map { $0.completion.stopReason == .endOfText ? 1.0 : 0 }.mean
                    measurements["accuracy"] = several.solver.meanShare
                    measurements["gain over a vote"] = several.solver.meanShare - several.vote.meanShare
                    measurements["tokens"] = several.solver.tokens
                    measurements.rest(onProblems: count)
                    return measurements
                }
            }.after(Self.prelude, scale)
        }
    }
}
