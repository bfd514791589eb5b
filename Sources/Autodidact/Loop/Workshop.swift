public import Randomness
import Texts

/// What a recipe works with during one generation: the policy, problems, verified rollouts, metered training, seeds.
///
/// All sampling, judging and training of a generation goes through here, so that episodes are recorded, tokens counted, time
/// attributed and cancellation honoured in one place. Calls are meant to follow one another: their order names the random draws.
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
    /// The task that is practised.
    public nonisolated let task: TaskCard
    /// The levels of its problems.
    public nonisolated let levels: [Int]

    nonisolated let family: any TaskFamily
    nonisolated let learner: any TrainablePolicy
    let meter: PhaseMeter
    let events: @Sendable (LoopEvent) -> Void
    let budget: GenerationBudget
    let start: PolicySnapshot
    let base: PolicySnapshot
    let heldOut: HeldOutGuard
    /// The problems whose right answers a method is given: the same in every generation of a run.
    let givenProblems: ProblemStream
    /// What a user prefers, of all splits.
    let preferences: [GivenPreference]
    /// What the policy must not forget.
    let protected: [ProtectedSkill]
    let history: @Sendable (Int) async throws -> [Episode]
    let previous: @Sendable () async throws -> PolicySnapshot?
    var references: [ReferencePoint: any Policy] = [:]
    var trainings = 0
    /// The last known state of the policy, and how many steps had been taken then.
    var standing: (weightsHash: String, steps: Int)

    /// What happened so far.
    var tally: GenerationTally

    /// The time that the generation may take; nil if its settings alone decide.
    nonisolated let timeBudget: TimeBudget?
    let sharesPrefixes: Bool
    private let environment: @Sendable (Problem) -> any Environment
    private let maximumTurns: Int
    private var stream: ProblemStream
    /// Streams of single levels, for curricula.
    private var levelStreams: [Int: ProblemStream] = [:]
    private var visits: [Problem.ID: Int] = [:]
    private var trees: [Problem.ID: Int] = [:]
    private var issued: [Problem.ID: Problem] = [:]

    /// A workshop for one generation of a policy that is at the state `start`.
    ///
    /// - Parameters:
    ///   - seed: Names all random draws of the generation.
    ///   - run: Names what stays the same over the generations of a run; `seed` where nil.
    ///   - levels: The levels of the training problems; the task's own choice where empty.
    ///   - base: The state the run began with.
    ///   - budget: The most that the recipe will spend, which progress is told against.
    ///   - evaluationProblems: What no training sequence may be about.
    ///   - preferences: What a user prefers; methods get those of the training split.
    ///   - protected: What the policy must not forget; methods may rehearse it.
    ///   - usage: How episodes are made; the task's own environments unless told otherwise.
    ///   - history: The committed episodes of an earlier generation.
    ///   - previous: The state that `start` was trained from; nil where it is the base, or the base's.
    ///   - earlierLength: The mean length of the last generation's episodes, in tokens, which drift is told against; nil where unknown.
    ///   - meter: Charged with everything that the workshop does.
    /// - Throws: What the policy throws when it encodes a prompt.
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
        (sharesPrefixes, self.timeBudget) = (training.sharesPrefixes, timeBudget)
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
        heldOut = HeldOutGuard(prompts: try evaluationProblems.map { (try policy.prompt(asking: $0.question), $0.prompt) })
        stream = family.problems(.train, levels: levels, key: seed("problems"))
        givenProblems = family.problems(.train, levels: levels, key: (run ?? seed)("given"))
    }

    /// The policy, to encode, sample and score with; it learns through the workshop only.
    public nonisolated var policy: any Policy { learner }

    /// Whether the generation starts from the base: in the first one, and as long as none was kept.
    public nonisolated var startsFromBase: Bool { start.weightsHash == base.weightsHash }

    /// The next training problems: each at most once in a generation, fewer than asked for where the task runs out of them; those of a
    /// file begin again, in a new order, when all were given.
    ///
    /// - Throws: `WorkshopError.noProblems` where none is left.
    public func problems(_ count: Int) throws -> [Problem] {
        try issue(count, from: &stream)
    }

    /// The next training problems of one level, for curricula; another order than that of all levels together.
    ///
    /// - Throws: `WorkshopError.noProblems` where none is left.
    public func problems(_ count: Int, level: Int) throws -> [Problem] {
        var stream = levelStreams[level] ?? family.problems(.train, levels: [level], key: seed("problems", level))
        defer { levelStreams[level] = stream }
        return try issue(count, from: &stream)
    }

    /// Draws problems and remembers them, for questions about them.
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
    /// The draws are named by problem and by how often it was visited, so that a second visit brings new responses.
    /// - Throws: `WorkshopError.heldOutLeak`, `WorkshopError.tooManyUnscorable`, `VerifierError`, `RolloutError`,
    ///   `CancellationError`, or what the policy throws.
    public func rollouts(on problems: [Problem], samplesPerProblem: Int, options: SamplingOptions) async throws -> [[Episode]] {
        for problem in problems { try heldOut.check(problem.question) }
        let origins = problems.map(origin)
        let watch = watch(over: problems.count * samplesPerProblem)
        let rollouts = Rollouts(
            policy: learner, environment: environment, maximumTurns: maximumTurns, meter: meter, decoding: Decoding(of: family),
            watch: watch.note)
        let work = LongWork("sampling", of: problems.count * samplesPerProblem, "responses", isCountedBelow: maximumTurns == 1)
        defer { work.end() }
        return try await rollouts.episodes(on: problems, origins: origins, count: samplesPerProblem, options: options) { groups in
            try family.verifier.confirm()
            try tally.add(groups, options: options)
            tellSampling()
        }
    }

    /// Records a figure of the generation; what is recorded under one name is averaged.
    public func record(_ name: String, _ value: Double) {
        tally.record(name, value)
    }

    /// Changes the tally and tells how far training has come.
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

    /// How the problem is met in this workshop.
    func environment(for problem: Problem) -> any Environment { environment(problem) }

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
    /// Continuations of raw prompts, metered like everything else: for searches, judgements and critics.
    ///
    /// - Parameter policy: Who continues; the learner where none is named.
    /// - Throws: `CancellationError`, or what the policy throws.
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

    /// Tells how far sampling has come.
    ///
    /// Episodes of searches come only at their end, so that their turns, which are continuations, count instead.
    func tellSampling() {
        let done = tally.spent.samples
        events(.progress(phase: .sample, done: done, total: max(done, budget.samples), tokens: tally.tokensSampled))
    }

    /// The logprobs of given tokens, metered; `policy` is the learner where none is named.
    ///
    /// - Throws: `CancellationError`, or what the policy throws.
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
            logprobs += try await policy.logprobs(of: chunk)
            meter.charge(phase)
        }
        tally.addScored(sequences, for: phase)
        return logprobs
    }

    /// Notes how many things of a kind were left out because they are too long; the generation's figures have their sum.
    public func countTooLong(_ count: Int, as kind: TooLong) { tally.addTooLong(count, as: kind) }

    /// The episodes of the earlier generations that a pool takes in, oldest first, as they were committed.
    ///
    /// - Throws: What the run's ledger throws.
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
    /// The figures recorded so far.
    package var metrics: [String: Double] { tally.metrics }
    /// What was drawn, scored and trained on so far; a critic that was copied from a critic is not counted again.
    package var spent: GenerationBudget { tally.spent }
    /// Tokens sampled so far, judgements and searches included.
    package var tokensSampled: Int { tally.tokensSampled }
    /// Tokens that passed through the trainer so far, critics' included.
    package var tokensTrained: Int { tally.tokensTrained }

    /// Records which episodes were chosen to learn from; the generation's figures say how many of them are right.
    public func recordSelection(_ episodes: [Episode]) { recordSelection(episodes.map(\.origin)) }

    /// The same by where the episodes came from.
    func recordSelection(_ origins: [EpisodeOrigin]) { tally.choose(origins) }

    /// Records rewards that are not the verifier's; the generation's figures hold them against the verdicts.
    func recordRewards(_ rewards: [(origin: EpisodeOrigin, reward: Double)]) { tally.reward(rewards) }
}

extension Workshop {
    /// Records what second attempts did to first ones, over all episodes in which two were judged.
    public func recordTransitions(of groups: [[Episode]]) {
        var meter = TransitionMeter()
        for episode in groups.joined() { meter.add(episode) { learner.decode($0) } }
        for (name, value) in meter.metrics { tally.record(name, value, weight: Double(meter.pairs)) }
    }
}
