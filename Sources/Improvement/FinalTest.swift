import Autodidact
import Composition
import Foundation
import Predictors
import TaskLibrary
import Texts

/// The one reading of the test rows, by the improved model and by its start, and the calibration of confidence on held-out rows.
struct FinalTest {
    let improved: GreedyAnswers
    let weightsHash: String
    let start: Start
    let budget: Budget
    var isAtEndpoint = false
    /// The predictor that gives the improved answers, to all test rows whatever the budget; nil for a language model.
    var predictor: TestedPredictor?
    /// The seconds by which a slow start may pass the deadline until it has answered `pairedRows`.
    var overtime = 0.0
    /// Whether a predictor answers the held-out rows too, which propose the thresholds of `--sure`.
    var certifies = false
    /// The model from before self-teaching; nil if there is none.
    var givenAlone: GreedyAnswers?
    /// Puts that model's weights in the place of the improved ones; nil if it has its own.
    var undoSelfTeaching: (() async throws -> Void)?

    /// The facts about a predictor that a result states.
    struct TestedPredictor {
        let name: String
        /// Whether it is that of the continued result.
        let isEarlier: Bool

        init(_ predictor: Predictor, earlier: Predictor?) {
            name = predictor.name
            isEarlier = predictor.identity == earlier?.identity
        }
    }

    /// The model that the improvement began with.
    enum Start {
        /// It equals the improved model.
        case unchanged
        /// There is none, and the first baseline takes its place.
        case commonestAnswer
        /// It answers each block of rows right after the improved model, so a change of the weights behind an API affects both alike.
        case interleaved(GreedyAnswers)
        /// It answers last, since `restore` replaces the improved weights.
        case last(GreedyAnswers, restore: () async throws -> Void)
    }

    /// The limit that decides how many rows are answered; verdicts never do.
    enum Budget {
        /// A few rows are answered even after the deadline.
        case time(Stopwatch, deadline: Double)
        /// The meter's ceiling is never exceeded; `call` is the cost of one call without notes.
        case spending(SpendingMeter, call: Spending)
    }

    /// The episodes of a test.
    struct Measurement {
        /// The improved model on a random part of the test rows, or on all.
        let after: [Episode]
        /// The base on the first of those; empty if there is no base.
        let before: [Episode]
        /// The model from before self-teaching on the first of those; empty if there is none.
        let givenAlone: [Episode]
        /// The improved model on held-out rows.
        let heldOut: [Episode]
        let calibration: Calibration?
        /// The improved model on the rows of `after`, free to write any text; nil unless the job has labels.
        let unconstrained: [Episode]?
        /// The reason for each episode of `after` that got no verdict, and counts as wrong.
        let unscorable: [String]
        /// Whether the model is behind an API, which gives no logprobs and cannot be held to labels.
        let isAtEndpoint: Bool
        let predictor: TestedPredictor?
        /// The predictor's answers to the rows of `after` and `heldOut`, by the problem's id; empty unless the test certifies.
        let predicted: [String: RowAnswer]
    }

    /// The rows that are answered however short the time is.
    private static let fewestRows = 16
    /// The rows on which a gain of 25 points can usually be proved.
    private static let pairedRows = 48

    /// Answers as many rows as the budget allows, which under a meter may be none.
    ///
    /// - Parameter known: The answers to held-out rows that the gates and the choices after them have asked for.
    func run(known: EvaluationCache) async throws -> Measurement {
        let family = improved.family
        let isConstrained = if case .labels = family.responseSpace { !isAtEndpoint && predictor == nil } else { false }
        // Only `apply` states a confidence. It plays no episodes, and endpoints give no logprobs of greedy chat responses.
        let calibrates = family.responseSpace != .ranking && family.harness == nil && !isAtEndpoint && predictor == nil
        let plan =
            switch budget {
            case .time where givenAlone != nil:
                (testShare: 0.4, calibrationShare: 0.15, calibrationRows: StagePlanner.calibrationRows)
            case .time: (testShare: 0.62, calibrationShare: 0.55, calibrationRows: StagePlanner.calibrationRows)
            case .spending: (testShare: calibrates ? 0.8 : 1, calibrationShare: 1.0, calibrationRows: 100)
            }

        let tested = try improved.problems(.sealed, atMost: CountLimits.items)
        var predicted: [String: RowAnswer] = [:]
        let blocks = try await inBlocks(tested, "testing", share: predictor == nil ? plan.testShare : nil) { problems in
            let after = try await episodes(on: problems, keeping: &predicted)
            var before = after.map(Self.wrongIfUnscorable)
            if case .interleaved(let answers) = start { before = try await answers.episodes(on: problems) }
            return (after: after, before: before, unconstrained: isConstrained ? try await improved.withoutConstraint(after) : [])
        }
        let played = blocks.flatMap(\.after)

        let heldOut = calibrates && !played.isEmpty ? try improved.problems(.heldOut, atMost: CountLimits.items) : []
        let validated = calibrates ? await improved.keeping(in: known, as: weightsHash) : improved
        var calibrating = heldOut.compactMap(validated.known)
        let missing = heldOut.filter { validated.known($0) == nil }
        let wanted = Array(missing.prefix(max(0, plan.calibrationRows - calibrating.count)))
        calibrating += try await inBlocks(
            wanted, "calibrating", share: plan.calibrationShare, isRequired: calibrating.isEmpty, validated.episodes
        ).joined()

        let calibration = Calibration(of: calibrating, in: family)
        if certifies && predictor != nil {
            calibrating = try await episodes(on: try improved.problems(.heldOut, atMost: CountLimits.items), keeping: &predicted)
        }

        var untaught: [Episode] = []
        if let givenAlone {
            try await undoSelfTeaching?()
            let share: Double? = predictor == nil ? 0.9 : nil
            untaught += try await inBlocks(played.map(\.problem), "testing without self-teaching", share: share, givenAlone.episodes)
                .joined()
        }

        var before = blocks.flatMap(\.before)
        if case .commonestAnswer = start { before = [] }
        if case .last(let answers, let restore) = start {
            try await restore()
            before = Array(
                try await inBlocks(played.map(\.problem), "testing the base", share: 1, overtime: overtime, answers.episodes).joined())
        }
        try family.verifier.confirm()
        return Measurement(
            after: played.map(Self.wrongIfUnscorable), before: before, givenAlone: untaught.map(Self.wrongIfUnscorable),
            heldOut: calibrating, calibration: calibration,
            unconstrained: isConstrained ? blocks.flatMap(\.unconstrained) : nil,
            unscorable: played.filter { $0.verdict.reward == nil }.map(\.verdict.feedback), isAtEndpoint: isAtEndpoint,
            predictor: predictor, predicted: predicted)
    }

    /// The improved model's episodes; if the test certifies, a predictor's answers are also kept as `apply` and `serve` have them.
    private func episodes(on problems: [Problem], keeping predicted: inout [String: RowAnswer]) async throws -> [Episode] {
        guard certifies, var policy = improved.policy as? PredictorPolicy else { return try await improved.episodes(on: problems) }
        let prompts: [String] = problems.map { policy.predictor.codec.prompt(in: Self.question(of: $0)) }
        let predictions = try await policy.predictor.predictions(for: prompts)
        for (problem, prediction) in zip(problems, predictions) { predicted[problem.id] = RowAnswer(prediction) }
        policy.known = Dictionary(zip(prompts, predictions)) { first, _ in first }
        return try await GreedyAnswers(family: improved.family, policy: policy, isUnconstrained: true).episodes(on: problems)
    }

    /// A problem as a client would ask it.
    static func question(of problem: Problem) -> AskedConversation {
        problem.conversation ?? AskedConversation([ConversationTurn(.user, problem.prompt)])
    }

    /// A bad response may have caused the failure of its verifier or agent, so leaving the episode out would inflate the score.
    static func wrongIfUnscorable(_ episode: Episode) -> Episode {
        guard episode.verdict.reward == nil else { return episode }
        return episode.judged(.wrong("no verdict: \(episode.verdict.feedback)"))
    }

    /// Works on problems in their order, in blocks that are expected to fit into a share of the remaining budget.
    ///
    /// - Parameters:
    ///   - share: Nil to work on all problems.
    ///   - isRequired: Whether the first block is answered even if no time is left.
    private func inBlocks<Block>(
        _ problems: [Problem], _ activity: String, share: Double?, isRequired: Bool = true, overtime: Double = 0,
        _ work: ([Problem]) async throws -> Block
    ) async throws -> [Block] {
        let progress = LongWork(activity, of: problems.count, "rows", isCountedBelow: false)
        defer { progress.end() }
        func blocks(sized size: (_ done: Int) -> Int) async throws -> [Block] {
            var finished: [Block] = []
            var done = 0
            while done < problems.count, case let next = Array(problems[done...].prefix(size(done))), !next.isEmpty {
                do { finished.append(try await work(next)) } catch is BudgetSpent { break }
                done += next.count
                progress.reach(done)
            }
            return finished
        }
        guard let share else { return try await blocks { _ in 256 } }
        switch budget {
        case .time(let watch, let deadline):
            let began = watch.seconds
            let seconds = share * (deadline - began)
            return try await blocks { done in
                if done == 0 { return isRequired || seconds > 0 ? Self.fewestRows : 0 }
                let spent = max(watch.seconds - began, 1e-9)
                let pace = spent / Double(done)
                let late = min(Double(Self.pairedRows - done), (seconds + overtime - spent) / pace)
                let affordable = max((seconds - spent) / pace, late)
                return affordable < 4 ? 0 : Int(min(affordable, Double(min(256, 4 * done))))
            }
        case .spending(let meter, let call):
            let began = meter.spent
            let ceiling = meter.ceiling
            if share < 1 { meter.ceiling = began + share * (ceiling - began) }
            defer { meter.ceiling = ceiling }
            return try await blocks { done in
                if done == 0 { return 8 }
                // Answers that were kept from before a kill cost nothing, and must not make a block too large to finish.
                let row = (1 / Double(done) * (meter.spent - began)).combined(with: 2 * call, by: max)
                return max(4, Int(min(32, 0.5 * (meter.ceiling - meter.spent).multiple(of: row))))
            }
        }
    }
}

extension Calibration {
    /// The calibration of the probability of a whole response; nil if no episode was judged.
    init?(of episodes: [Episode]) {
        let judged = episodes.filter { $0.verdict.reward != nil }
        self.init(Certainty(probabilities: judged.map { exp($0.logprob) }, truths: judged.map(\.verdict.isCorrect)))
    }

    /// The chance that a response of this logprob is right.
    ///
    /// Each range gets two more answers, one right by half and one by the model's own probability. So a few dozen rows never claim
    /// certainty, and the responses within a range keep their order. Below all probabilities that were seen, confidence falls with them.
    func confidence(ofLogprob logprob: Double) -> Double {
        let own = exp(logprob), reached = [steps[0]] + steps.filter { $0.from <= own }
        let chances = reached.map { step -> Double in
            let smoothedRight: Double = Double(step.right) + 0.5 + own
            return smoothedRight / (Double(step.answers) + 2)
        }
        let chance: Double = chances.max() ?? 0
        return own < steps[0].from ? chance * own / steps[0].from : chance
    }
}
