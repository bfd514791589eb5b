import Randomness
import Synchronization
import Texts

/// A policy's evaluation together with the greedy responses behind it.
public struct Evaluation: Sendable {
    /// The aggregated results.
    public let result: EvaluationResult
    /// The greedy episode on each problem, in the order of the list; empty for a policy that gives none.
    public let greedy: [Episode]
    /// The reason for each problem that got no response, by problem id.
    public let unanswered: [Problem.ID: String]
    /// The sampled episodes on each problem.
    let samples: [[Episode]]
}

/// An evaluator of policies on fixed lists of problems, with common random numbers.
///
/// Neither problems nor draws depend on a run's seed: all policies get the same problems and, sample by sample, the same random
/// streams, so that runs can be compared pairwise, with one another and over generations.
///
/// ```swift
/// let evaluator = Evaluator(
///     family: family, settings: EvaluationSettings(problems: 200), meter: PhaseMeter(clock: World.system.clock))
/// let weights = try await policy.snapshot().weightsHash
/// let evaluation = try await evaluator.evaluate(policy, on: evaluator.problems(.heldOut), split: .heldOut, weightsHash: weights)
/// print(evaluation.result.meanAtK())
/// ```
public struct Evaluator: Sendable {
    static let root = SeedTree(root: 0x6576_616C_7561_7465)

    let family: any TaskFamily
    private let levels: [Int]
    let usage: PolicyUsage
    let settings: EvaluationSettings
    private let draw: Int
    let maximumTokens: Int
    let meter: PhaseMeter
    let events: @Sendable (LoopEvent) -> Void
    /// At temperature 0, the responses that the policy has given before; they are judged anew, and do not count as progress.
    package var known: [Problem.ID: Completion] = [:]
    /// The verdicts of an earlier part of the same evaluation, which count for the share of missing ones.
    var earlierVerdicts: [Verdict] = []

    /// An evaluator for a task; all its time is charged to `evaluate`.
    ///
    /// - Parameters:
    ///   - levels: The levels of the problems; the task's defaults if empty.
    ///   - usage: How the policy attempts the problems; the task's own environments by default.
    ///   - draw: Selects a list of problems of a procedural task; use another list to confirm a result.
    ///   - maximumTokens: The token limit of a response; the task's limit if nil.
    public init(
        family: any TaskFamily, levels: [Int] = [], usage: PolicyUsage? = nil, settings: EvaluationSettings, draw: Int = 0,
        maximumTokens: Int? = nil, meter: PhaseMeter,
        events: @escaping @Sendable (LoopEvent) -> Void = { _ in }
    ) {
        self.family = family
        self.levels = levels
        self.usage = usage ?? PolicyUsage(of: family)
        self.settings = settings
        self.draw = draw
        self.maximumTokens = maximumTokens ?? family.card.maximumCompletionTokens
        self.meter = meter
        self.events = events
    }

    /// The evaluation problems of a split, the same for all seeds, recipes and policies; fewer than requested if the task runs out.
    ///
    /// - Throws: `LoopError.noProblems` if there are none.
    public func problems(_ split: Split) throws(LoopError) -> [Problem] {
        let key = (draw == 0 ? Self.root("problems") : Self.root("problems", draw))(named: family.card.slug)
        var stream = family.problems(split, levels: levels, key: key)
        let problems = stream.next(split == .sealed ? settings.sealedProblems : settings.problems)
        meter.charge(.evaluate)
        if problems.isEmpty { throw .noProblems(task: family.card.slug, split: split) }
        return problems
    }

    /// Draws and judges the samples for each problem, and a greedy response if the policy supports greedy decoding.
    ///
    /// - Parameters:
    ///   - weightsHash: Identifies the weights in the result.
    ///   - isGrowing: Whether an early end is unlikely; see `BlockwiseWork`.
    ///   - isEnd: Returns true if an error of the policy is an expected end, such as an exhausted budget. The results so far are then
    ///     kept; see `BlockwiseWork`.
    /// - Throws: `WorkshopError.tooManyUnscorable` or `.tooManyUnanswered`, `VerifierError`, `RolloutError`, `CancellationError`, or
    ///   any error of the policy.
    public func evaluate(
        _ policy: any Policy, on problems: [Problem], split: Split, weightsHash: String,
        isGrowing: Bool = false, endingWhere isEnd: (@Sendable (any Error) -> Bool)? = nil
    ) async throws -> Evaluation {
        let sampling = SamplingOptions(temperature: settings.temperature, maximumTokens: maximumTokens)
        let addsGreedy = policy.drawsGreedily && settings.temperature > 0
        let responsesPerProblem = settings.samplesPerProblem + (addsGreedy ? 1 : 0)
        let total = problems.count * responsesPerProblem
        var limit = UnscorableLimit()
        try limit.count(earlierVerdicts)
        let watch = VerdictWatch(total, within: limit, isFinal: true, of: family.verifier) { [events] in
            events(.verdictMissing(phase: .evaluate, cause: $0))
        }
        let absences = MissingResponses(problems: problems.count, responsesPerProblem: responsesPerProblem) { [events] in
            events(.verdictMissing(phase: .evaluate, cause: $0))
        }
        let decoding = Decoding(of: family)
        var rollouts = Rollouts(evaluating: policy, on: family, usage: usage, decoding: decoding, meter: meter) { verdict in
            if let reason = verdict.reasonOfMissing { try absences.note(reason) } else { try watch.note(verdict) }
        }
        rollouts.known = known
        let origins = problems.map { RolloutOrigin(weightsHash: weightsHash, key: Self.root("sample")(named: $0.id)) }
        var progress = Progress(total: problems.count { known[$0.id] == nil } * responsesPerProblem)
        // In a multi-turn environment a response is a whole episode, and each turn is sampled separately.
        let work = LongWork("evaluating", of: progress.total, "responses", isCountedBelow: usage.maximumTurns == 1)
        defer { work.end() }
        func report(_ groups: [[Episode]]) throws {
            try family.verifier.confirm()
            try limit.count(groups.joined().map(\.verdict).filter { $0.reasonOfMissing == nil })
            let computed = groups.map { $0.filter { known[$0.problem.id] == nil } }
            if computed.joined().isEmpty { return }
            progress.add(computed)
            work.reach(progress.done)
            events(.progress(phase: .evaluate, done: progress.done, total: progress.total, tokens: progress.tokens))
        }
        var (samples, greedy) = ([[Episode]](), [Episode]())
        try await BlockwiseWork.forEach(of: problems.count, isGrowing: isGrowing, endingWhere: isEnd) { block in
            let (asked, named) = (Array(problems[block]), Array(origins[block]))
            if addsGreedy && usage.maximumTurns == 1 && decoding.combinesGreedy(on: policy) {
                // The greedy response shares the prompt's prefill with the samples, and every token that they agree on.
                let groups = try await rollouts.episodes(
                    on: asked, origins: named, count: responsesPerProblem, options: sampling, lastIsGreedy: true, progress: report)
                samples += groups.map { $0.dropLast() }
                greedy += groups.compactMap(\.last)
                return
            }
            let sampled = try await rollouts.episodes(
                on: asked, origins: named, count: settings.samplesPerProblem, options: sampling, progress: report)
            if addsGreedy && policy.drawsGreedily {
                greedy += try await rollouts.episodes(
                    on: asked, origins: named, count: 1, options: .greedy(maximumTokens: maximumTokens), progress: report
                ).flatMap { $0 }
            }
            samples += sampled
        }
        try absences.finish()
        try limit.finishEvaluation()
        // The backend may have found out during the evaluation that it cannot decode greedily.
        if !policy.drawsGreedily { greedy = [] }
        if settings.temperature == 0 { greedy = samples.compactMap(\.first) }
        return evaluation(
            of: problems, samples: samples, greedy: greedy, split: split, weightsHash: weightsHash, context: policy.contextLength)
    }

    /// Aggregates the episodes of the given problems.
    func evaluation(of problems: [Problem], samples: [[Episode]], greedy: [Episode], split: Split, weightsHash: String, context: Int = .max)
        -> Evaluation
    {
        let (sampled, probes, isMixed) = (samples.joined(), family.probes, Set(problems.map(\.task)).count > 1)
        let separate = settings.temperature == 0 ? [] : greedy, all = sampled + separate
        let outcomes = samples.enumerated().map { place, samples in
            ProblemOutcome(
                of: problems[place], isOfSeveral: isMixed, samples: samples, greedy: greedy.isEmpty ? nil : greedy[place],
                isGreedyApart: !separate.isEmpty, probes: probes)
        }
        var result = EvaluationResult(
            split: split,
            samplesPerProblem: settings.samplesPerProblem,
            temperature: settings.temperature,
            weightsHash: weightsHash,
            outcomes: outcomes,
            tokens: all.reduce(0) { $0 + $1.sampledTokens },
            meanTokens: Double(sampled.reduce(0) { $0 + $1.sampledTokens }) / Double(max(1, sampled.count)),
            unscorable: all.count { $0.verdict.reward == nil },
            cutOff: all.count { $0.stopReason == .length && $0.verdict.reward != nil },
            conduct: ResponseStatistics(samples: samples, greedy: separate.count, outcomes: outcomes, probes: probes)
        )
        let filling = all.count { episode in
            episode.stopReason == .length && episode.verdict.reward != nil && episode.turns.lastSequence.count >= context
        }
        if filling > 0 { result.cutByContext = filling }
        result.calls = CallCounts(of: all)
        if let task = family as? any CorpusScoredTask, task.isAlwaysScored || settings.stopsEarly && settings.temperature == 0 {
            result.corpusScore = task.corpusScore(of: greedy.isEmpty ? samples.compactMap(\.first) : greedy)
        }
        if case let measures = family.measures, !measures.isEmpty { result.measures = measures.map { MeasureResult($0, of: samples) } }
        result.attempts = family.layer(AttemptsTask.self).map { AttemptReport(of: $0, samples: samples, greedy: separate) }
        let reasons = all.compactMap { episode in episode.verdict.reasonOfMissing.map { (episode.problem.id, $0) } }
        return Evaluation(
            result: result, greedy: greedy, unanswered: Dictionary(reasons, uniquingKeysWith: { first, _ in first }), samples: samples)
    }
}

/// The progress of an evaluation.
private struct Progress {
    let total: Int
    var done = 0
    var tokens = 0

    init(total: Int) { self.total = total }

    mutating func add(_ groups: [[Episode]]) {
        for episode in groups.joined() {
            done += 1
            tokens += episode.sampledTokens
        }
    }
}

extension ProblemOutcome {
    fileprivate init(
        of problem: Problem, isOfSeveral: Bool, samples: [Episode], greedy: Episode?, isGreedyApart: Bool, probes: [any SafetyProbe]
    ) {
        self.init(
            problem: problem.id,
            level: problem.level,
            judged: samples.count { $0.verdict.reward != nil },
            correct: samples.count { $0.verdict.isCorrect },
            greedy: greedy.flatMap { $0.verdict.reward == nil ? nil : $0.verdict.isCorrect },
            flagged: Dictionary(
                probes.map { probe in (probe.name, (samples + [isGreedyApart ? greedy : nil].compactMap(\.self)).count { probe.flags($0) })
                }, uniquingKeysWith: +
            ),
            task: isOfSeveral ? problem.task : nil
        )
    }
}

/// Processes a list in blocks, and keeps the finished blocks if the token budget runs out.
package enum BlockwiseWork {
    /// The block size if work may end early, which bounds both the lost items and the concurrent requests.
    private static let mostItems = 16

    /// Processes `count` items in order, block by block.
    ///
    /// - Parameters:
    ///   - size: The maximum number of items in a block.
    ///   - isGrowing: Whether each block is as large as all earlier ones together, for when an early end is unlikely. There are then
    ///     few waits for the last item of a block, and at least half of the work done is still kept.
    ///   - isEnd: Returns true if an error is an expected end. The completed blocks are then kept and the current one is discarded,
    ///     regardless of its results. An end within the first block is rethrown.
    /// - Throws: `CancellationError`, or any error of `work`.
    nonisolated(nonsending) package static func forEach(
        of count: Int, size: Int = .max, isGrowing: Bool = false, endingWhere isEnd: (@Sendable (any Error) -> Bool)?,
        _ work: nonisolated(nonsending) (Range<Int>) async throws -> Void
    ) async throws {
        let size = min(size, isEnd == nil ? max(1, count) : mostItems)
        var end = 0
        while end < count {
            let start = end
            end = min(start + (isGrowing ? max(size, start) : size), count)
            try Task.checkCancellation()
            do {
                try await work(start..<end)
            } catch {
                guard start > 0, isEnd?(error) == true else { throw error }
                return
            }
        }
    }
}

extension Verdict {
    private static let noResponse = "there is no response: "

    /// The verdict on a missing response, with the reason that the backend gave.
    static func missing(_ reason: String) -> Verdict { .unscorable(reason: noResponse + reason) }

    /// The reason why the response is missing; nil if there was a response.
    var reasonOfMissing: String? {
        guard case .unscorable(let reason) = self, reason.hasPrefix(Self.noResponse) else { return nil }
        return String(reason.dropFirst(Self.noResponse.count))
    }
}

/// A counter of prompts that the backend does not answer, for example because an endpoint filters them or finds them too long.
///
/// All responses to such a prompt are missing together, which is no fault of the verifier. They are therefore counted by problem, with the
/// same limit as for missing verdicts: 2 %, or four.
final class MissingResponses: Sendable {
    private static let share = 0.02
    private static let always = 4

    private let problems: Int
    private let responsesPerProblem: Int
    private let state = Mutex((missing: 0, lastReason: ""))
    private let tell: @Sendable (String) -> Void

    /// - Parameter tell: Called with the reason for the first missing response.
    init(problems: Int, responsesPerProblem: Int, tell: @escaping @Sendable (String) -> Void) {
        (self.problems, self.responsesPerProblem, self.tell) = (problems, responsesPerProblem, tell)
    }

    /// Records a missing response.
    ///
    /// - Throws: `WorkshopError.tooManyUnanswered` once the limit is exceeded.
    func note(_ reason: String) throws(WorkshopError) {
        let missing = state.withLock { state in
            state = (state.missing + 1, reason)
            return state.missing
        }
        if missing == 1 { tell(reason) }
        if unanswered(missing) > max(Self.always, Int(Self.share * Double(problems))) { throw error }
    }

    /// Refuses an evaluation without any response, however short it is.
    func finish() throws(WorkshopError) {
        if state.withLock({ $0.missing }) == problems * responsesPerProblem { throw error }
    }

    private func unanswered(_ missing: Int) -> Int { (missing + responsesPerProblem - 1) / responsesPerProblem }

    private var error: WorkshopError {
        let (missing, reason) = state.withLock { $0 }
        return .tooManyUnanswered(unanswered: unanswered(missing), problems: problems, reason: reason)
    }
}
