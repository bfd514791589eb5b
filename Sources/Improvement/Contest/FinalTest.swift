import Autodidact
import Composition
import TaskLibrary
import Texts

/// The one reading of the test rows, by the improved model and by its start, and the calibration of confidence on held-out rows.
struct FinalTest {
    let finalist: Finalist
    let conditions: Conditions
    /// Whether the held-out rows are answered even without a calibration, since they propose the thresholds of `--sure`.
    var certifies = false

    /// The rival and the limits of a test.
    struct Conditions {
        let start: Start
        let budget: Budget
        /// The seconds by which a slow start may pass the deadline until it has answered `pairedRows`.
        var overtime = 0.0
        /// The answers to test rows that a start which answers last has given in an earlier command.
        var knownOfStart: [Episode] = []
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
        let winner: Finalist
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
        /// The answers to the rows of `after` and `heldOut` as users get them, by the problem's id.
        let answers: [Problem.ID: ModelAnswer]
    }

    /// The rows that are answered however short the time is.
    private static let fewestRows = 16
    /// The rows on which a gain of 25 points can usually be proved.
    private static let pairedRows = 48

    /// The parts of the budget that is left at the time, for the test rows and for the calibration, and the most rows of that.
    private var shares: (test: Double, calibration: Double, calibrationRows: Int) {
        switch conditions.budget {
        case .time where finalist.givenAlone != nil: (0.4, 0.15, StagePlanner.calibrationRows)
        case .time: (0.62, 0.55, StagePlanner.calibrationRows)
        case .spending: (finalist.needsCalibration ? 0.8 : 1, 1, 100)
        }
    }

    /// Answers as many rows as the budget allows, which under a meter may be none.
    func run() async throws -> Measurement {
        let (improved, start) = (finalist.answers, conditions.start)
        let tested = try improved.problems(.sealed, atMost: CountLimits.items)
        let blocks = try await inBlocks(tested, "testing", share: finalist.isLanguageModel ? shares.test : nil) { problems in
            let after = try await improved.judgedAnswers(to: problems)
            var before = after.map { Self.wrongIfUnscorable($0.episode) }
            if case .interleaved(let answers) = start { before = try await answers.episodes(on: problems) }
            let unconstrained = finalist.isHeldToLabels ? try await improved.withoutConstraint(after.map(\.episode)) : []
            return (after: after, before: before, unconstrained: unconstrained)
        }
        let answered = blocks.flatMap(\.after)
        let played = answered.map(\.episode)
        let heldOut = played.isEmpty ? [] : try await heldOutAnswers()
        let calibration = finalist.needsCalibration ? Calibration(of: heldOut.map(\.episode), in: improved.family) : nil

        var untaught: [Episode] = []
        if let givenAlone = finalist.givenAlone {
            try await finalist.undoSelfTeaching?()
            let share: Double? = finalist.isLanguageModel ? 0.9 : nil
            untaught += try await inBlocks(played.map(\.problem), "testing without self-teaching", share: share, givenAlone.episodes)
                .joined()
        }

        var before = blocks.flatMap(\.before)
        if case .commonestAnswer = start { before = [] }
        if case .last(let answers, let restore) = start {
            try await restore()
            before = try await startAnswers(answers, to: played.map(\.problem))
        }
        try improved.family.verifier.confirm()
        return Measurement(
            winner: finalist, after: played.map(Self.wrongIfUnscorable), before: before, givenAlone: untaught.map(Self.wrongIfUnscorable),
            heldOut: heldOut.map(\.episode), calibration: calibration,
            unconstrained: finalist.isHeldToLabels ? blocks.flatMap(\.unconstrained) : nil,
            unscorable: played.filter { $0.verdict.reward == nil }.map(\.verdict.feedback),
            answers: (answered + heldOut).reduce(into: [:]) { $0[$1.episode.problem.id] = $1.answer })
    }

    /// The start's answers to the first of the problems: those that are known, and more as the budget allows.
    private func startAnswers(_ start: GreedyAnswers, to problems: [Problem]) async throws -> [Episode] {
        let known: [Problem.ID: Episode] = conditions.knownOfStart.reduce(into: [:]) { $0[$1.problem.id] = $1 }
        let first: [Episode] = problems.prefix { known[$0.id] != nil }.compactMap { known[$0.id] }
        let needsMore = first.count < Self.pairedRows
        let further = try await inBlocks(
            Array(problems.dropFirst(first.count)), "testing the base", share: 1, isRequired: needsMore,
            overtime: needsMore ? conditions.overtime : 0, start.episodes)
        return first + further.flatMap(\.self)
    }

    /// The answers to held-out rows that calibration and `--sure` need: those that are known, and more as the budget allows.
    private func heldOutAnswers() async throws -> [JudgedAnswer] {
        guard finalist.needsCalibration || certifies else { return [] }
        let problems = try finalist.answers.problems(.heldOut, atMost: CountLimits.items)
        guard finalist.isLanguageModel else { return try await finalist.answers.judgedAnswers(to: problems) }
        let validated = await finalist.keptAnswers()
        var episodes = problems.compactMap(validated.known)
        let wanted = Array(problems.filter { validated.known($0) == nil }.prefix(max(0, shares.calibrationRows - episodes.count)))
        episodes += try await inBlocks(wanted, "calibrating", share: shares.calibration, isRequired: episodes.isEmpty, validated.episodes)
            .joined()
        return episodes.map { JudgedAnswer($0) }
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
        switch conditions.budget {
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
