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
        let prompts = try questions.map { try policy.prompt(asking: $0) }
        var chains_P = questions.map { _ in Array(repeating: Chain(), count: means.tokens / cost()) }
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
            for (place, completions) in zip(places, try await policy.sample(requests, options: options)) {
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
        let texts = ends.map { means.policy.decode($0.tokens) }
        let answers = texts.map { means.answer($0, question) }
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

/// Whether it pays to ask a model to reconsider early and often, and later rarely.
struct IterativeDeepeningStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "Search"
    static let summary = "ask a model to reconsider at budgets that grow geometrically"

    /// The segments of a chain: as many tokens in all, within a few.
    private static let schedules: [(name: String, summary: String, segments: [Int])] = [
        ("geometric", "asked to reconsider after 12, 36 and 84 tokens", [12, 24, 48, 82]),
        ("at equal distances", "asked to reconsider after 55 and 110 tokens", [55, 55, 55]),
        ("once at the end", "asked to reconsider a whole answer", [82, 82]),
    ]

    var card: StudyCard {
        StudyCard(
            slug: "iterative-deepening", title: "ID-Sampling", arxiv: "2502.05449",
            claim: "Asking a model to correct itself at budgets that grow geometrically makes it more often right at a bounded cost.",
            quantity: StudyQuantity("accuracy", title: "right answers to sealed problems"), curves: [],
            notes: [
                "Arithmetic, levels 1 and 2. The model is taught on its own verified answers to write the whole answer again when it is "
                    + "asked to, also after one that was cut off. The paper's models think on in the middle of a text instead.",
                "The last whole answer of a chain counts, and chains vote. The paper's choice by a reward model is left out.",
                "A chain's own tokens need not be read again, so that written tokens and those of the requests are counted. The rival is "
                    + "the majority of as many plain answers as the same tokens buy.",
                "Training examples have one attempt before an answer. With the three of a geometric chain the model hardly ever answers.",
                "First budget, growth and place of the requests are ours (the paper's defaults are not confirmed).",
            ], seeds: 4)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("gains by a second look", "once at the end", on: "gain of a chain", weight: .presupposed),
            .isPositive("beats a vote at equal tokens", "geometric", on: "gain over a vote", weight: .core),
            .exceeds("early looks pay", "geometric", over: "at equal distances", on: "gain over a vote", weight: .core),
            .exceeds("looking more than once pays", "geometric", over: "once at the end", on: "gain over a vote", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        var teaching = TaughtRetry.Settings()
        (teaching.remark, teaching.cutsAttempts, teaching.problems) = (.request, true, scale.pick(600, quick: 16))
        try teaching.validate()
        let (count, text) = (scale.pick(250, quick: 10), StudyArm.text(of: teaching, in: TaughtRetry.self))
        return Self.schedules.map { name, summary, segments in
            let settings = text.merging(["segments": segments.map(String.init).joined(separator: ","), "problems": "\(count)"]) { $1 }
            return StudyArm(name, summary, settings: settings) { [teaching] bench in
                let (family, levels) = (ArithmeticFamily(), [1, 2])
                try await bench.train(TaughtRetry(settings: teaching), on: family, levels: levels, generations: 1)
                var measurements = Measurements()
                let solver = IterativeDeepening(segments: segments)
                let chain = try await bench.measure(solver, samples: 4, on: family, levels: levels, problems: count)
                measurements["gain of a chain"] = chain.solver.meanShare - chain.sample.meanShare
                let several = try await bench.measure(solver, samples: 20, on: family, levels: levels, problems: count)
                measurements["accuracy"] = several.solver.meanShare
                measurements["gain over a vote"] = several.solver.meanShare - several.vote.meanShare
                measurements["tokens"] = several.solver.tokens
                measurements.rest(onProblems: count)
                return measurements
            }
        }
    }
}
