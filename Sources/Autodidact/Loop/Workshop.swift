public import Randomness
import Texts

/// A recipe's interface to one generation: the policy, problems, verified rollouts, metered training and seeds.
///
/// All sampling, judging and training of a generation goes through here, so that episodes are recorded, tokens counted, time
/// attributed and cancellation honoured in one place. Make calls sequentially, because their order determines the random draws.
///
/// ```swift
/// let problems = try await workshop.problems(64)
/// let groups = try await workshop.rollouts(on: problems, samplesPerProblem: 8, options: workshop.sampling(temperature: 1))
/// let chosen = selectCorrect(from: groups, perProblem: 2, seed: workshop.seed)
/// await workshop.recordSelection(chosen)
/// let plan = TrainingPlan(sequencesPerStep: 32, optimizer: OptimizerParameters(learningRate: 1e-5))
/// try await workshop.train(on: chosen.map { TrainingExample($0) }, objective: SupervisedFineTuning(), plan: plan)
/// ```
public actor Workshop {
    /// The number of the generation, from 1 up.
    public nonisolated let generation: Int
    /// The root of this generation's random keys.
    public nonisolated let seed: SeedTree
    /// The task being trained on.
    public nonisolated let task: TaskCard
    /// The levels of its problems.
    public nonisolated let levels: [Int]

    package nonisolated let family: any TaskFamily
    nonisolated let learner: any TrainablePolicy
    let meter: PhaseMeter
    let events: @Sendable (LoopEvent) -> Void
    let budget: GenerationBudget
    let start: PolicySnapshot
    let base: PolicySnapshot
    var heldOut: HeldOutGuard
    let evaluationProblems: [Problem]
    /// Made when the first note is checked.
    var noteGuard: NoteGuard?
    /// The problems whose right answers a method is given: the same in every generation of a run.
    let givenProblems: ProblemStream
    /// The user's preferences, from all splits.
    let preferences: [GivenPreference]
    /// The tasks that the policy must not forget.
    let protected: [ProtectedSkill]
    let history: @Sendable (Int) async throws -> [Episode]
    let previous: @Sendable () async throws -> PolicySnapshot?
    var references: [ReferencePoint: any Policy] = [:]
    var trainings = 0
    /// The last known state of the policy, and how many steps had been taken then.
    var standing: (weightsHash: String, steps: Int)

    /// The counts and metrics so far.
    var tally: GenerationTally

    /// The time that the generation may take; nil if its settings alone decide.
    nonisolated let timeBudget: TimeBudget?
    let trainingSettings: TrainingSettings
    var companions = CompanionShelf()
    /// The model that `teacherAnswers` asks; nil if the run has none.
    public internal(set) var teacher: (any Policy)?
    /// The run's other players, in their initial state.
    var givenPeers: [any TrainablePolicy] = []
    /// The passages of the user's documents or code; empty if the run has none.
    public internal(set) var material: [SourcePassage] = []
    /// Made when the first draft of a problem is screened.
    var draftFilter: DraftFilter?
    /// The written problems that this generation has kept.
    var written: [WrittenProblem] = []
    /// The visits of `episodes(as:…)`, by role and problem.
    var roleVisits: [[String]: Int] = [:]
    /// The recorded episodes that were replayed in external environments; nil for one that failed.
    var replayed: [Problem.ID: TrainingExample?] = [:]

    private let environment: @Sendable (Problem) -> any Environment
    private let maximumTurns: Int
    private var stream: ProblemStream
    /// Streams of single levels, for curricula.
    private var levelStreams: [Int: ProblemStream] = [:]
    private var visits: [Problem.ID: Int] = [:]
    private var trees: [Problem.ID: Int] = [:]
    /// The problems that were handed out.
    private(set) var issued: [Problem.ID: Problem] = [:]

    /// A workshop for one generation of a policy that is at the state `start`.
    ///
    /// - Parameters:
    ///   - seed: The key of all random draws of the generation.
    ///   - run: The key of draws that stay the same across the generations of a run; `seed` if nil.
    ///   - levels: The levels of the training problems; the task's defaults if empty.
    ///   - base: The state the run began with.
    ///   - budget: The upper bound on the recipe's work, against which progress is reported.
    ///   - evaluationProblems: The problems that must not appear in any training sequence.
    ///   - preferences: The user's preferences; methods get those of the training split.
    ///   - protected: The tasks that the policy must not forget; methods may rehearse them.
    ///   - usage: How episodes are made; the task's own environments by default.
    ///   - history: The committed episodes of an earlier generation.
    ///   - previous: The state that `start` was trained from; nil stands for the base.
    ///   - earlierLength: The previous generation's mean episode length in tokens, for measuring drift; nil if unknown.
    ///   - meter: Charged with the time of all the workshop's work.
    /// - Throws: The policy's error in encoding a prompt.
    public init(
        policy: any TrainablePolicy, generation: Int, seed: SeedTree, run: SeedTree? = nil, family: any TaskFamily, levels: [Int] = [],
        start: PolicySnapshot, base: PolicySnapshot, budget: GenerationBudget, evaluationProblems: [Problem] = [],
        preferences: [GivenPreference] = [], protecting protected: [ProtectedSkill] = [], usage: PolicyUsage? = nil,
        history: @escaping @Sendable (Int) async throws -> [Episode] = { _ in [] },
        previous: @escaping @Sendable () async throws -> PolicySnapshot? = { nil },
        earlierLength: Double? = nil, meter: PhaseMeter,
        events: @escaping @Sendable (LoopEvent) -> Void = { _ in }
    ) throws {
        try self.init(
            policy: policy, generation: generation, seed: seed, run: run, family: family, levels: levels, start: start, base: base,
            budget: budget, evaluationProblems: evaluationProblems, preferences: preferences, protecting: protected, usage: usage,
            history: history, previous: previous, earlierLength: earlierLength, training: TrainingSettings(), timeBudget: nil, meter: meter,
            events: events)
    }

    /// The same with the run's training settings and time budget.
    init(
        policy: any TrainablePolicy, generation: Int, seed: SeedTree, run: SeedTree?, family: any TaskFamily, levels: [Int],
        start: PolicySnapshot, base: PolicySnapshot, budget: GenerationBudget, evaluationProblems: [Problem],
        preferences: [GivenPreference], protecting protected: [ProtectedSkill], usage: PolicyUsage?,
        history: @escaping @Sendable (Int) async throws -> [Episode], previous: @escaping @Sendable () async throws -> PolicySnapshot?,
        earlierLength: Double?, training: TrainingSettings, timeBudget: TimeBudget?, meter: PhaseMeter,
        events: @escaping @Sendable (LoopEvent) -> Void
    ) throws {
        trainingSettings = training
        self.timeBudget = timeBudget
        self.generation = generation
        self.seed = seed
        self.meter = meter
        self.events = events
        self.budget = budget
        self.start = start
        self.base = base
        self.family = family
        (self.preferences, self.protected) = (preferences, protected)
        self.history = history
        self.previous = previous
        tally = GenerationTally(earlierLength: earlierLength)
        task = family.card
        self.levels = levels.isEmpty ? family.card.defaultLevels : levels
        learner = policy
        standing = (start.weightsHash, 0)
        let usage = usage ?? PolicyUsage(of: family)
        environment = usage.environment
        maximumTurns = usage.maximumTurns
        self.evaluationProblems = evaluationProblems
        // A policy with notes has no training sequences to check.
        let guarded = policy.learnsNotes ? [] : evaluationProblems
        heldOut = HeldOutGuard(prompts: try guarded.map { (try policy.prompt(asking: $0.question), $0.prompt) })
        stream = family.problems(.train, levels: levels, key: seed("problems"))
        givenProblems = family.problems(.train, levels: levels, key: (run ?? seed)("given"))
    }

    /// The policy, for encoding, sampling and scoring; it can be trained only through the workshop.
    public nonisolated var policy: any Policy { learner }

    /// Whether the generation starts from the base, as it does until a candidate is promoted.
    public nonisolated var startsFromBase: Bool { start.weightsHash == base.weightsHash }

    /// The next training problems, each at most once in a generation, or fewer than `count` if the task runs out.
    ///
    /// The problems of a file are reshuffled and repeated once all have been drawn.
    /// - Throws: `WorkshopError.noProblems` if none is left.
    public func problems(_ count: Int) throws -> [Problem] {
        try issue(count, from: &stream)
    }

    /// The next training problems of one level, for curricula; their order is independent of the mixed stream.
    ///
    /// - Throws: `WorkshopError.noProblems` if none is left.
    public func problems(_ count: Int, level: Int) throws -> [Problem] {
        var stream = levelStreams[level] ?? family.problems(.train, levels: [level], key: seed("problems", level))
        defer { levelStreams[level] = stream }
        return try issue(count, from: &stream)
    }

    /// Draws problems and remembers them, so that they can be looked up by their questions.
    func issue(_ count: Int, from stream: inout ProblemStream) throws -> [Problem] {
        try Task.checkCancellation()
        defer { meter.charge(.sample) }
        let problems = stream.next(count)
        if problems.isEmpty && count > 0 { throw WorkshopError.noProblems(task: task.slug) }
        for problem in problems { issued[problem.id] = problem }
        tally.addProblems(problems.count)
        return problems
    }

    /// Options for sampling responses to this task; `maximumTokens` 0 means as many as the task's longest answer needs.
    public nonisolated func sampling(temperature: Float, maximumTokens: Int = 0) -> SamplingOptions {
        SamplingOptions(temperature: temperature, maximumTokens: maximumTokens > 0 ? maximumTokens : task.maximumCompletionTokens)
    }

    /// Verified episodes on training problems, `samplesPerProblem` each, in the order of the problems.
    ///
    /// The draws are keyed by problem and visit count, so a second visit gives new responses.
    /// - Throws: `WorkshopError.heldOutLeak`, `WorkshopError.tooManyUnscorable`, `VerifierError`, `RolloutError`,
    ///   `CancellationError`, or any error of the policy.
    public func rollouts(on problems: [Problem], samplesPerProblem: Int, options: SamplingOptions) async throws -> [[Episode]] {
        let usage = PolicyUsage(maximumTurns: maximumTurns, environment: environment)
        return try await rollouts(on: problems, samplesPerProblem: samplesPerProblem, options: options, usage: usage)
    }

    /// The same in other environments than the run's.
    func rollouts(on problems: [Problem], samplesPerProblem: Int, options: SamplingOptions, usage: PolicyUsage) async throws -> [[Episode]]
    {
        for problem in problems { try heldOut.check(problem.question) }
        let origins = problems.map(origin)
        let watch = watch(over: problems.count * samplesPerProblem)
        return try await play(
            "sampling", by: learner, usage: usage, decoding: Decoding(of: family), watch: watch, on: problems, origins: origins,
            count: samplesPerProblem, options: options
        ) { groups in
            try family.verifier.confirm()
            try tally.add(groups, options: options)
            tellSampling()
        }
    }

    /// Plays `count` episodes on each problem as a `LongWork` named `activity`, and calls `progress` with each chunk of them.
    func play(
        _ activity: String, by player: any Policy, usage: PolicyUsage, decoding: Decoding, watch: VerdictWatch? = nil,
        on problems: [Problem], origins: [RolloutOrigin], count: Int, options: SamplingOptions,
        progress: ([[Episode]]) throws -> Void = { _ in }
    ) async throws -> [[Episode]] {
        // Samplers count turns, so an episode of several turns is counted at its verdict.
        let isSingleTurn = usage.maximumTurns == 1
        let work = LongWork(activity, of: problems.count * count, "responses", isCountedBelow: isSingleTurn)
        defer { work.end() }
        let rollouts = Rollouts(
            policy: player, environment: usage.environment, maximumTurns: usage.maximumTurns, meter: meter, decoding: decoding
        ) { verdict in
            if !isSingleTurn { work.advance() }
            try watch?.note(verdict)
        }
        var done = 0
        return try await rollouts.episodes(on: problems, origins: origins, count: count, options: options) { groups in
            done += groups.count * count
            work.reach(done)
            try progress(groups)
        }
    }

    /// Records a metric of the generation; values recorded under one name are averaged.
    public func record(_ name: String, _ value: Double) {
        tally.record(name, value)
    }

    /// Adds to a count of the generation; values counted under one name are summed.
    public func count(_ name: String, _ number: Int) { tally.add(number, to: name) }

    /// Updates the tally and reports training progress.
    func count(_ report: ObjectiveReport, _ outcome: OptimizerReport, sequences: Int, learningRate: Float) throws(WorkshopError) {
        try tally.add(report, outcome, sequences: sequences, learningRate: learningRate)
        let done = tally.spent.trainedSequences
        events(.progress(phase: .train, done: done, total: max(done, budget.trainedSequences), tokens: tally.tokensTrained))
    }

    /// The problems behind questions that this workshop has handed out.
    func problems(behind questions: [Question]) -> [Problem] {
        questions.map { question in
            guard let problem = issued[question.id] else { preconditionFailure("question \(question.id) is not from this workshop") }
            return problem
        }
    }

    /// The environment of a problem in this workshop.
    package func environment(for problem: Problem) -> any Environment { environment(problem) }

    /// The initial state of an episode on a training problem, for methods that choose or replay actions themselves.
    ///
    /// Such an episode is neither recorded nor counted. Close it if you abandon it.
    /// - Throws: `WorkshopError.heldOutLeak`, or the errors of `InteractionState(starting:environment:policy:)`.
    public func start(_ problem: Problem) async throws -> InteractionState {
        try heldOut.check(problem.question)
        return try await InteractionState(starting: problem, environment: environment(problem), policy: learner)
    }

    /// The tools of the task; nil if it has none.
    public nonisolated var toolbox: (any Toolbox)? { family.toolbox }

    /// How often the problem has been searched before.
    func tree(of problem: Problem) -> Int {
        let tree = trees[problem.id, default: 0]
        trees[problem.id] = tree + 1
        return tree
    }

    private func origin(of problem: Problem) -> RolloutOrigin {
        let visit = visits[problem.id, default: 0]
        visits[problem.id] = visit + 1
        return RolloutOrigin(
            weightsHash: standing.weightsHash, step: tally.steps - standing.steps, key: seed("rollout", visit)(named: problem.id))
    }
}

extension TaskCard {
    /// Room for the longest correct response and the token that ends it.
    package var maximumCompletionTokens: Int { maximumResponseTokens + 1 }
}

extension Workshop {
    /// Samples metered continuations of raw prompts, for searches, judges and critics.
    ///
    /// - Parameter policy: The policy to sample from; the learner by default.
    /// - Throws: `CancellationError`, or any error of the policy.
    public func continuations(
        of requests: [SamplingRequest], options: SamplingOptions, by policy: (any Policy)? = nil
    ) async throws -> [[Completion]] {
        try Task.checkCancellation()
        let work = LongWork("sampling", of: requests.reduce(0) { $0 + $1.count }, "responses")
        defer {
            work.end()
            meter.charge(.sample)
        }
        let completions = try await (policy ?? learner).sample(requests, options: options)
        tally.add(Array(completions.joined()), as: \.continuations)
        tellSampling()
        return completions
    }

    /// Reports sampling progress.
    ///
    /// A search yields its episodes only at the end, so its turns, which are continuations, are counted instead.
    func tellSampling() {
        let done = tally.spent.samples
        events(.progress(phase: .sample, done: done, total: max(done, budget.samples), tokens: tally.tokensSampled))
    }

    /// The metered logprobs of given tokens; `policy` defaults to the learner.
    ///
    /// - Throws: `CancellationError`, or any error of the policy.
    public func logprobs(of sequences: [ScoredSequence], under policy: (any Policy)? = nil) async throws -> [Logprobs<FullVocabulary>] {
        try await logprobs(of: sequences, under: policy ?? learner, chargedTo: .verify)
    }

    /// The same with the time charged to a phase.
    func logprobs(
        of sequences: [ScoredSequence], under policy: any Policy, chargedTo phase: Phase
    ) async throws -> [Logprobs<FullVocabulary>] {
        let sequencesPerCall = 512
        var logprobs: [Logprobs<FullVocabulary>] = []
        let work = LongWork("scoring", of: sequences.count, "sequences")
        defer { work.end() }
        for first in stride(from: 0, to: sequences.count, by: sequencesPerCall) {
            try Task.checkCancellation()
            let chunk = Array(sequences[first..<min(first + sequencesPerCall, sequences.count)])
            logprobs += try await policy.logprobs(ofEpisodes: chunk)
            work.reach(first + chunk.count)
            meter.charge(phase)
        }
        tally.addScored(sequences, for: phase)
        return logprobs
    }

    /// Counts items of a kind that were skipped for being too long; the generation's metrics report the sum.
    public func countTooLong(_ count: Int, as kind: TooLong) { tally.addTooLong(count, as: kind) }

    /// The committed episodes of the earlier generations in a pool, oldest first.
    ///
    /// - Throws: Any error of the run's ledger.
    public func pastEpisodes(_ pool: RoundSchedule.Pool) async throws -> [Episode] {
        var episodes: [Episode] = []
        for number in pool.earlier(before: generation) { episodes += try await history(number) }
        meter.charge(.write)
        return episodes
    }
}

extension Workshop {
    /// The episodes made so far.
    package var episodes: [Episode] { tally.episodes }
    /// The metrics recorded so far.
    package var metrics: [String: Double] { tally.metrics }
    /// The work done so far; a critic that was copied from a critic is not counted again.
    package var spent: GenerationBudget { tally.spent }
    /// Tokens sampled so far, judgements and searches included.
    package var tokensSampled: Int { tally.tokensSampled }
    /// Tokens that passed through the trainer so far, critics' included.
    package var tokensTrained: Int { tally.tokensTrained }

    /// Records which episodes were selected for training; the generation's metrics report how many of them are correct.
    public func recordSelection(_ episodes: [Episode]) { recordSelection(episodes.map(\.origin)) }

    /// Records the selection by the episodes' origins.
    func recordSelection(_ origins: [EpisodeOrigin]) { tally.choose(origins) }

    /// Records the recipe's own rewards; the generation's metrics compare them with the verdicts.
    func recordRewards(_ rewards: [(origin: EpisodeOrigin, reward: Double)]) { tally.reward(rewards) }
}

extension Workshop {
    /// Records the transitions from first to second attempts, over all episodes with two judged attempts.
    public func recordTransitions(of groups: [[Episode]]) {
        var meter = TransitionMeter()
        for episode in groups.joined() { meter.add(episode) { learner.decode($0) } }
        for (name, value) in meter.metrics { tally.record(name, value, weight: Double(meter.pairs)) }
    }
}
