import Randomness
import Texts

/// A comparison of a solver with plain sampling from the same model at equal token cost.
public struct SolverMeasurement: Sendable {
    /// A method's response to one problem.
    package struct Response: Sendable, Hashable {
        package let text: String
        /// Whether it reached the token limit.
        package let isTruncated: Bool
    }

    /// The results of one method on all problems.
    public struct Way: Sendable, Hashable {
        /// The method's name.
        public let name: String
        /// The mean tokens that a question took.
        public let tokens: Double
        /// [P], the share of its answers to each problem that were right; nil if none could be judged.
        public let share_P: [Double?]
        /// [P], their mean score, 0…1, including partial credit; nil if none could be judged.
        public let score_P: [Double?]
        /// [P], its first response to each problem; empty for an oracle.
        package let response_P: [Response]

        fileprivate init(_ name: String, tokens: Double, verdicts_P: [[Verdict]], response_P: [Response] = []) {
            self.response_P = response_P
            (self.name, self.tokens) = (name, tokens)
            share_P = verdicts_P.map(successRate)
            score_P = verdicts_P.map { verdicts in
                let scores = verdicts.compactMap(\.reward)
                return scores.isEmpty ? nil : scores.reduce(0, +) / Double(scores.count)
            }
        }

        /// The share of right answers; 0 if none could be judged.
        public var meanShare: Double { Self.mean(share_P) }

        /// The mean score; 0 if none could be judged.
        public var meanScore: Double { Self.mean(score_P) }

        private static func mean(_ figures_P: [Double?]) -> Double {
            let known = figures_P.compactMap(\.self)
            return known.reduce(0, +) / Double(max(1, known.count))
        }

        /// The share of right answers with its bootstrap interval over problems.
        public var accuracy: Estimate { Estimate(meanOf: share_P.compactMap(\.self)) }
    }

    /// The solver's results.
    public let solver: Way
    /// A plain response, as the mean of all that were sampled.
    public let sample: Way
    /// The majority vote of as many plain responses as match the solver's token cost.
    public let vote: Way
    /// How many responses voted on each problem.
    public let voters: Int
    /// The greedy response; nil if the model cannot decode greedily.
    public let greedy: Way?
    /// The solver's answers, in the order of the problems.
    public let solutions: [Solution]
    /// The majority vote of the very samples among which the solver chose; nil if it does more than choose.
    public fileprivate(set) var majority: Way?
    /// Whether any of those samples is right (pass@n), which no choice among them can exceed; nil in the same case.
    public fileprivate(set) var ceiling: Way?

    /// The solver's raw confidence in each answer that was judged, with whether it was right; empty if it states none.
    public var certainty: Certainty {
        let known = zip(solutions, solver.share_P).compactMap { solution, share in
            solution.confidence.flatMap { stated in share.map { (stated: stated, isRight: $0 > 0) } }
        }
        return Certainty(probabilities: known.map(\.stated), truths: known.map(\.isRight))
    }

    /// The paired comparison of the solver's accuracy with another method's.
    ///
    /// - Throws: `ComparisonError.nothingJudged`.
    public func comparison(with other: Way) throws(ComparisonError) -> PairedComparison {
        let judged = zip(other.share_P, solver.share_P).compactMap { before, after in
            before.flatMap { before in after.map { (incumbent: before, candidate: $0) } }
        }
        guard !judged.isEmpty else { throw .nothingJudged }
        return PairedComparison(PairedOutcomes(shares_P: judged))
    }
}

extension Evaluator {
    /// The number of responses requested together; progress is reported and cancellation checked between such calls.
    private static let responsesTogether = 4096

    /// Measures a solver on a single-turn task against plain responses at equal token cost.
    ///
    /// The cost is matched over all problems together, so a solver may spend more on hard ones. If the work may end early, the first block
    /// of problems determines the number of plain responses.
    ///
    /// - Parameters:
    ///   - samples: The budget of a question, in responses of the greatest length.
    ///   - stream: Distinguishes these draws from others on the same problems.
    ///   - isGrowing: Whether an early end is unlikely; see `evaluate`.
    ///   - isEnd: Returns true if an error of the policy is an expected end; see `evaluate`.
    /// - Throws: The errors of `evaluate`.
    public func measure(
        _ solver: any Solver, samples: Int, by policy: any Policy, on problems: [Problem], stream: String = "",
        isGrowing: Bool = false, endingWhere isEnd: (@Sendable (any Error) -> Bool)? = nil
    ) async throws -> SolverMeasurement {
        let plan = SolvingPlan(solver, attempts: .max, tokens: samples * maximumTokens)
        return try await measure(plan, by: policy, on: problems, stream: stream, isGrowing: isGrowing, endingWhere: isEnd)
    }

    /// The same for a solver with its own limits; the plain responses are sampled at its temperature, unless that is 0.
    public func measure(
        _ plan: SolvingPlan, by policy: any Policy, on problems: [Problem], stream: String = "", isGrowing: Bool = false,
        endingWhere isEnd: (@Sendable (any Error) -> Bool)? = nil
    ) async throws -> SolverMeasurement {
        let (solver, key, means) = (plan.solver, Self.solvingKey(stream), means(of: plan, by: policy, stream: stream))
        let samples = means.wholeResponses, temperature = means.options.temperature
        let sampling = SamplingOptions(temperature: temperature > 0 ? temperature : settings.temperature, maximumTokens: maximumTokens)
        var work = MeasuredWork(self, policy: policy, total: problems.count * (2 * samples + 1))
        defer { work.end() }
        var (solutions, solver_P, samples_P, greedy_P) = ([Solution](), [[Verdict]](), [[Episode]](), [[Episode]]())
        var (voters, offered_P) = (0, [[MeasuredWork.JudgedDraft]]())
        try await BlockwiseWork.forEach(of: problems.count, isGrowing: isGrowing, endingWhere: isEnd) { block in
            let asked = Array(problems[block])
            let (solved, verdicts) = try await work.solutions(
                to: asked, by: solver, with: means, together: Self.responsesTogether / samples)
            var groups = try await work.samples(1, of: asked, options: sampling, key: key("sample"))
            if voters == 0 {
                let spent = solved.reduce(0) { $0 + $1.tokens }
                voters = max(1, Int((Double(spent) / Double(max(1, groups.sampledTokens))).rounded()))
                work.setTotal(problems.count * (samples + voters + (policy.drawsGreedily ? 1 : 0)))
            }
            if voters > 1 {
                let more = try await work.samples(voters - 1, of: asked, options: sampling, key: key("more"))
                groups = zip(groups, more).map { $0 + $1 }
            }
            if policy.drawsGreedily {
                greedy_P += try await work.samples(1, of: asked, options: .greedy(maximumTokens: maximumTokens), key: key("greedy"))
            }
            if (solver as? any ChoosingSolver)?.choosesAmongSamples == true { offered_P += try await work.drafts(of: solved, to: asked) }
            solutions += solved
            solver_P += verdicts.map { [$0] }
            samples_P += groups
        }
        try work.finish()

        let count = Double(solutions.count)
        func way(_ name: String, _ groups_P: [[Episode]], responses: Int = 1, choose: ([Episode]) -> [Episode]) -> SolverMeasurement.Way {
            let chosen_P: [[Episode]] = groups_P.map(choose)
            let verdicts_P: [[Verdict]] = chosen_P.map { $0.map(\.verdict) }
            let response_P = chosen_P.map { SolverMeasurement.Response(text: $0[0].response, isTruncated: $0[0].stopReason == .length) }
            return SolverMeasurement.Way(
                name, tokens: Double(groups_P.sampledTokens) / count / Double(responses), verdicts_P: verdicts_P, response_P: response_P)
        }
        let solved_P = solutions.map { SolverMeasurement.Response(text: $0.response, isTruncated: $0.completion.stopReason == .length) }
        // The backend may have found out during the measurement that it cannot decode greedily.
        let isGreedy = policy.drawsGreedily && greedy_P.count >= solutions.count
        var measurement = SolverMeasurement(
            solver: SolverMeasurement.Way(
                solver.name, tokens: Double(solutions.reduce(0) { $0 + $1.tokens }) / count, verdicts_P: solver_P, response_P: solved_P),
            sample: way("a plain response", samples_P, responses: voters) { $0 },
            vote: way("majority of \(voters)", samples_P) { [elected(among: $0, key: key("tie"))] },
            voters: voters,
            greedy: isGreedy ? way("the most probable response", Array(greedy_P.prefix(solutions.count))) { [$0[0]] } : nil,
            solutions: solutions)
        guard let most = offered_P.map(\.count).max(), most > 1 else { return measurement }
        let drafted = Double(solutions.flatMap(\.drafts).reduce(0) { $0 + $1.tokens }) / count
        var majority_P: [[Verdict]] = []
        var elected_P: [SolverMeasurement.Response] = []
        for (offered, problem) in zip(offered_P, problems) {
            let answers: [String?] = offered.map { family.answer(in: $0.response, to: problem.question) }
            let winner = offered[elected(among: answers, key: key("tie")(named: problem.id))]
            majority_P.append([winner.verdict])
            elected_P.append(SolverMeasurement.Response(text: winner.response, isTruncated: winner.tokens >= maximumTokens))
        }
        measurement.majority = SolverMeasurement.Way(
            "majority of the same \(most)", tokens: drafted, verdicts_P: majority_P, response_P: elected_P)
        measurement.ceiling = SolverMeasurement.Way(
            "pass@\(most), an oracle", tokens: drafted,
            verdicts_P: offered_P.map { [($0.first(where: \.verdict.isCorrect) ?? $0[0]).verdict] })
        return measurement
    }

    /// A solver's answers to problems, each with its verdict, without the plain responses of `measure`.
    ///
    /// - Throws: The errors of `evaluate`.
    public func solve(
        _ problems: [Problem], as plan: SolvingPlan, by policy: any Policy, stream: String = ""
    ) async throws -> [(solution: Solution, verdict: Verdict)] {
        let means = means(of: plan, by: policy, stream: stream)
        var work = MeasuredWork(self, policy: policy, total: problems.count * means.wholeResponses)
        defer { work.end() }
        let (solutions, verdicts) = try await work.solutions(
            to: problems, by: plan.solver, with: means, together: Self.responsesTogether / means.wholeResponses)
        try work.finish()
        return Array(zip(solutions, verdicts))
    }

    private static func solvingKey(_ stream: String) -> SeedTree { root("solving")(named: stream) }

    private func means(of plan: SolvingPlan, by policy: any Policy, stream: String) -> SolvingMeans {
        precondition(family.card.maximumTurns == 1, "task '\(family.card.slug)' takes several turns, and solvers give one answer")
        let options = SamplingOptions(temperature: settings.temperature, maximumTokens: maximumTokens)
        var means = plan.means(policy, options: options, key: Self.solvingKey(stream)("solver")) { [family] in
            family.answer(in: $0, to: $1)
        }
        means.decoding = Decoding(of: family)
        return means
    }

    /// A response with the majority's answer, or the first response if none states an answer.
    private func elected(among group: [Episode], key: SeedTree) -> Episode {
        let answers = group.map { $0.isComplete ? family.answer(in: $0.response, to: $0.problem.question) : nil }
        return group[elected(among: answers, key: key(named: group[0].problem.id))]
    }

    private func elected(among answers: [String?], key: SeedTree) -> Int {
        Votes.speaker(for: Votes(answers).winner(key: key), among: answers, weights: answers.map { _ in 1 }) ?? 0
    }
}

/// The sampling and judging of a measurement, which stops if too few responses can be judged.
private struct MeasuredWork {
    typealias JudgedDraft = (response: String, tokens: Int, verdict: Verdict)

    private let evaluator: Evaluator
    private let policy: any Policy
    private let watch: VerdictWatch
    private var board: LongWork
    private var limit = UnscorableLimit()
    private var (done, tokens) = (0, 0)

    init(_ evaluator: Evaluator, policy: any Policy, total: Int) {
        self.evaluator = evaluator
        self.policy = policy
        watch = VerdictWatch(nil, within: limit, isFinal: true, of: evaluator.family.verifier) { [events = evaluator.events] in
            events(.verdictMissing(phase: .evaluate, cause: $0))
        }
        board = LongWork("evaluating", of: total, "responses")
    }

    func end() { board.end() }

    /// Corrects the expected number of responses.
    mutating func setTotal(_ total: Int) {
        board.end()
        board = LongWork(board.name, of: total, board.unit)
        board.reach(done)
    }

    /// Checks all verdicts once more, however few there are.
    func finish() throws { try limit.finishEvaluation() }

    /// Reports progress.
    private mutating func advance(by responses: Int, tokens: Int) {
        (done, self.tokens) = (done + responses, self.tokens + tokens)
        board.reach(min(done, board.total))
        evaluator.meter.charge(.evaluate)
        evaluator.events(.progress(phase: .evaluate, done: done, total: max(done, board.total), tokens: self.tokens))
    }

    /// A solver's answers to problems, `count` at a time, each with its verdict.
    mutating func solutions(
        to problems: [Problem], by solver: any Solver, with means: SolvingMeans, together count: Int
    ) async throws -> ([Solution], [Verdict]) {
        var (solutions, verdicts) = ([Solution](), [Verdict]())
        for start in stride(from: 0, to: problems.count, by: max(1, count)) {
            try Task.checkCancellation()
            let asked = Array(problems[start...].prefix(max(1, count)))
            let solved = try await solver.solutions(to: asked.map(\.question), with: means)
            verdicts += try await self.verdicts(on: solved, of: asked)
            solutions += solved
            advance(by: asked.count * means.wholeResponses, tokens: solved.reduce(0) { $0 + $1.tokens })
        }
        return (solutions, verdicts)
    }

    /// The responses that a solver wrote for each problem, with their verdicts.
    mutating func drafts(of solutions: [Solution], to problems: [Problem]) async throws -> [[JudgedDraft]] {
        let drafts_P = solutions.map { solution in
            solution.drafts.map { Solution(response: $0.response, completion: solution.completion, confidence: nil, tokens: 0, trace: []) }
        }
        var verdicts = try await verdicts(
            on: drafts_P.flatMap(\.self), of: zip(problems, drafts_P).flatMap { Array(repeating: $0, count: $1.count) })[...]
        return solutions.map { $0.drafts.map { ($0.response, $0.tokens, verdicts.removeFirst()) } }
    }

    private mutating func verdicts(on solutions: [Solution], of problems: [Problem]) async throws -> [Verdict] {
        let (verifier, note) = (evaluator.family.verifier, noting(problems.count, each: 1))
        let verdicts = try await withThrowingTaskGroup(of: (index: Int, verdict: Verdict).self) { tasks in
            for (index, (solution, problem)) in zip(solutions, problems).enumerated() {
                tasks.addTask {
                    let verdict =
                        if let reason = solution.completion.missing { Verdict.missing(reason) } else {
                            await verifier.verdict(on: solution.response, for: problem)
                        }
                    try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
                    try note(verdict)
                    return (index, verdict)
                }
            }
            var verdicts = [Verdict](repeating: .correct(score: 1, feedback: ""), count: problems.count)
            for try await (index, verdict) in tasks { verdicts[index] = verdict }
            return verdicts
        }
        try count(verdicts)
        return verdicts
    }

    /// Judged plain responses to each problem.
    mutating func samples(_ count: Int, of problems: [Problem], options: SamplingOptions, key: SeedTree) async throws -> [[Episode]] {
        let rollouts = Rollouts(
            policy: policy, environment: evaluator.usage.environment, maximumTurns: 1, meter: evaluator.meter, sampling: .evaluate,
            verifying: .evaluate, decoding: Decoding(of: evaluator.family), watch: noting(problems.count, each: count))
        let origins = problems.map { RolloutOrigin(weightsHash: "", key: key(named: $0.id)) }
        return try await rollouts.episodes(on: problems, origins: origins, count: count, options: options) { made in
            try self.count(made.joined().map(\.verdict))
            advance(by: made.count * count, tokens: made.sampledTokens)
        }
    }

    private mutating func count(_ verdicts: [Verdict]) throws {
        try evaluator.family.verifier.confirm()
        try limit.count(verdicts.filter { $0.reasonOfMissing == nil })
    }

    /// A callback that records each verdict or missing response as it arrives.
    private func noting(_ problems: Int, each count: Int) -> @Sendable (Verdict) throws -> Void {
        let absences = MissingResponses(problems: problems, responsesPerProblem: count) { [events = evaluator.events] in
            events(.verdictMissing(phase: .evaluate, cause: $0))
        }
        return { [watch] verdict in
            if let reason = verdict.reasonOfMissing { try absences.note(reason) } else { try watch.note(verdict) }
        }
    }
}

extension [[Episode]] {
    /// The tokens that the policy wrote.
    fileprivate var sampledTokens: Int { reduce(0) { $1.reduce($0) { $0 + $1.sampledTokens } } }
}

extension Solution {
    /// The responses that were written for it.
    fileprivate var drafts: [(response: String, tokens: Int)] {
        trace.compactMap { if case .drafted(_, let response, let tokens) = $0 { (response, tokens) } else { nil } }
    }
}
