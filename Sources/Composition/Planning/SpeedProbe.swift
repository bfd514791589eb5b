package import Autodidact
package import Backends
package import LanguageModel
package import Randomness
import TaskLibrary
package import Tensors

/// This machine's speed at each phase of a run, and the length of its episodes, measured in a few seconds.
///
/// A small model samples episodes as the run does, in growing rounds while there is time. The weights of a large model are not loaded: a
/// small model of its shapes, all zeros, is timed instead, and its cost is scaled by the numbers of operations and parameters.
package struct SpeedProbe: Sendable {
    package let sizes: EpisodeSizes
    /// Whether response lengths were measured on the model itself; otherwise they are assumed to reach their limit.
    package let hasLengths: Bool
    /// The prefill of a prompt that several responses share, if that is not part of `samplingSecondsPerEpisode`.
    package let readingSecondsPerPrompt: Double
    package let samplingSecondsPerEpisode: Double
    package let judgingSecondsPerEpisode: Double
    package let scoredTokensPerSecond: Double
    package let trainedTokensPerSecond: Double
    /// The fixed cost of an optimiser step, if that is not part of `trainedTokensPerSecond`.
    package let secondsPerStep: Double
    /// The time to take a snapshot of the policy and to restore it.
    package let secondsPerSnapshot: Double
    /// Tokens of the probed optimiser step, including prompts.
    package let tokensOfTriedStep: Int
    /// The peak memory during the probe, in MB: model, references, critics, optimisers and the buffers of all phases.
    package let peakMegabytes: Double
    /// The size of the model relative to the probed one.
    package let scale: Scale

    /// The time of a sampled token, including its share of the prefill.
    package var samplingSecondsPerToken: Double { samplingSecondsPerEpisode / max(1, sizes.tokensPerEpisode) }

    /// The size of a model relative to its stand-in; all 1 if there is no stand-in.
    package struct Scale: Sendable, Hashable {
        /// The ratio of all parameters.
        package var parameters = 1.0
        /// The ratio of trainable parameters.
        package var learned = 1.0
        /// The ratio of activations that a token stores for the backward pass.
        package var activations = 1.0
    }

    /// The most parameters of a model that is probed itself.
    package static let largestModel = 1 << 23
    /// The parameters of the stand-in for a larger model: too many for a processor's caches, as the model's are.
    package static let sizeOfStandIn = 1 << 24

    /// The probe's time limit; figures that are still missing then are derived from the measured ones.
    package static let patience = Duration.seconds(4)
    /// Problems and samples of each in the rounds of episodes; the next round begins if there is time for its size.
    private static let rounds = [(problems: 1, samples: 1), (8, 1), (8, 8), (64, 8)]
    private static let growth = 8.0
    private static let secondsOfEach = 0.15
    /// Work that takes so many seconds the first time is not repeated.
    private static let long = 1.5
    /// Forward operations of the batch that is scored and trained on.
    private static let operationsOfBatch = 1e10

    /// Probes a model from `OpenedModel(toTry:for:)`, as the policy that a run would train.
    package init(_ model: OpenedModel, as policy: EmbeddedPolicy, for run: ComposedRun, cores: Cores, clock: any WorldClock) async throws {
        if model.isStandIn {
            try await self.init(
                of: Architecture(model.directory.configuration), by: policy, learning: AdapterConfiguration(run.settings.adapter), for: run,
                cores: cores, clock: clock)
        } else {
            try await self.init(whole: policy, for: run, clock: clock)
        }
    }

    /// Makes episodes on training problems as the run does, scores them and trains on them; the policy's weights do not change.
    package init(whole policy: EmbeddedPolicy, for run: ComposedRun, clock: any WorldClock) async throws {
        let end = clock.monotonic() + Self.patience
        let problems = Self.problems(of: run)
        let (groups, seconds) = try await Self.episodes(of: run, on: problems, by: policy, clock: clock, until: end)
        let batch = Self.batch(of: groups, for: policy)
        let sequences = batch.sequences.map { ScoredSequence($0) }
        let scoring = try await Self.seconds(clock) { _ = try await policy.logprobs(of: sequences) }
        let training = try await Self.seconds(clock) { try await Self.train(policy, on: batch, with: run.settings.training) }
        secondsPerSnapshot = try await Self.seconds(clock) { try await policy.restore(await policy.snapshot()) }
        try await Self.hold(copiesOf: policy, for: run.recipe.budget, scoring: sequences, trainingOn: batch)

        let episodes = Array(groups.joined())
        let count = Double(max(1, episodes.count))
        let tokensThroughModel = Double(episodes.joinedTurns.reduce(0) { $0 + $1.tokens.count }) / count
        sizes = EpisodeSizes(
            tokensPerEpisode: Double(episodes.reduce(0) { $0 + $1.sampledTokens }) / count, tokensThroughModel: tokensThroughModel,
            tokensPerProbe: tokensThroughModel + (try problems.first.map { try Self.tokensOfQuestion(about: $0, for: policy) } ?? 0),
            turnsPerEpisode: max(1, Double(episodes.reduce(0) { $0 + $1.policyTurns.count }) / count),
            stepsPerEpisode: episodes.map(Self.steps).max() ?? 1)
        samplingSecondsPerEpisode = seconds.sampling / count
        judgingSecondsPerEpisode = seconds.judging / count
        scoredTokensPerSecond = Double(batch.tokens) / scoring
        trainedTokensPerSecond = Double(batch.tokens) / training
        tokensOfTriedStep = batch.tokens
        peakMegabytes = ProcessMemory.peakMegabytes
        (hasLengths, readingSecondsPerPrompt, secondsPerStep, scale) = (true, 0, 0, Scale())
    }

    package static let key = SeedTree(root: 0)("probe")

    /// Training problems as a run draws them.
    package static func problems(of run: ComposedRun, _ count: Int = 64) -> [Problem] {
        var stream = run.family.problems(.train, levels: run.settings.levels, key: key("problems"))
        return stream.next(count)
    }

    /// Episodes as the recipe samples them, and the seconds of the largest round for which there is time.
    private static func episodes(
        of run: ComposedRun, on problems: [Problem], by policy: EmbeddedPolicy, clock: any WorldClock, until end: Duration
    ) async throws -> (groups: [[Episode]], seconds: (sampling: Double, judging: Double)) {
        let usage = run.recipe.usage(of: run.family)
        let options = SamplingOptions(maximumTokens: run.family.card.maximumCompletionTokens)
        func episodes(_ size: (problems: Int, samples: Int), _ meter: PhaseMeter) async throws -> [[Episode]] {
            let asked = Array(problems.prefix(size.problems))
            let rollouts = Rollouts(policy: policy, environment: usage.environment, maximumTurns: usage.maximumTurns, meter: meter)
            return try await rollouts.episodes(
                on: asked, origins: asked.map { RolloutOrigin(weightsHash: "", key: key(named: $0.id)) },
                // Episodes of more turns get fewer samples.
                count: max(1, size.samples / usage.maximumTurns), options: options)
        }
        var (place, groups, meter) = (0, [[Episode]](), PhaseMeter(clock: clock))
        func hasTime(for factor: Double) -> Bool { clock.monotonic() + .seconds(factor * meter.spent.wall) < end }
        while true {
            meter = PhaseMeter(clock: clock)
            groups = try await episodes(rounds[place], meter)
            guard place + 1 < rounds.count, hasTime(for: growth) else { break }
            place += 1
        }
        // The first round of a size also makes the buffers of the next.
        guard hasTime(for: 1) else { return (groups, (meter.spent.seconds[.sample], meter.spent.seconds[.verify])) }
        meter = PhaseMeter(clock: clock)
        var count = 0.0
        repeat {
            groups = try await episodes(rounds[place], meter)
            count += 1
        } while meter.spent.wall < secondsOfEach && hasTime(for: 1 / count)
        return (groups, (meter.spent.seconds[.sample] / count, meter.spent.seconds[.verify] / count))
    }

    /// Some of the episodes, as many as can be trained on in a moment.
    private static func batch(of groups: [[Episode]], for policy: EmbeddedPolicy) -> TrainingBatch {
        let most = Int(operationsOfBatch / policy.model.transformer.architecture.productOperations)
        var (sequences, tokens) = ([TrainingSequence](), 0)
        for sequence in groups.prefix(16).flatMap({ $0.prefix(4).map { TrainingExample($0).sequence } }) {
            tokens += sequence.context.count + sequence.targets.count
            if !sequences.isEmpty && tokens > most { break }
            sequences.append(sequence)
        }
        return TrainingBatch(sequences).splitAtRestarts
    }

    /// An optimiser step with a run's settings, which changes no weight.
    package static func train(_ policy: any TrainablePolicy, on batch: TrainingBatch, with settings: TrainingSettings) async throws {
        var batch = batch
        batch.settings = settings
        var optimizer = OptimizerParameters(learningRate: 0)
        optimizer.kind = settings.optimizer
        _ = try await policy.accumulateGradients(batch, objective: SupervisedFineTuning())
        _ = try await policy.optimizerStep(optimizer)
    }

    /// Holds all references and critics of the recipe in memory at once, and runs each.
    package static func hold(
        copiesOf policy: EmbeddedPolicy, for budget: GenerationBudget, scoring sequences: [ScoredSequence], trainingOn batch: TrainingBatch
    ) async throws {
        var copies: [any Policy] = []
        for _ in 0..<budget.references {
            let reference = await policy.frozen()
            copies.append(reference)
            _ = try await reference.logprobs(of: sequences)
        }
        for _ in 0..<budget.critics {
            let critic = await policy.copy()
            copies.append(critic)
            try await train(critic, on: batch, with: TrainingSettings())
        }
        withExtendedLifetime(copies) {}
    }

    /// The most that a judge may be asked about one by one: the turns, or the lines and sentences of the last response.
    private static func steps(of episode: Episode) -> Int {
        let boundaries = StepSegmenter.sentence(maximumTokens: 1).boundaries
        return max(episode.policyTurns.count, boundaries.reduce(1) { $0 + episode.response.ranges(of: $1).count })
    }

    /// The tokens that a judge's probe adds to an episode: the question about it, and a label.
    package static func tokensOfQuestion(about problem: Problem, for policy: EmbeddedPolicy) throws -> Double {
        let asked = policy.prompt(for: FeedbackPrompts.yesNo(prompt: problem.prompt, response: "")).count
        let label = try policy.turn(saying: FeedbackPrompts.yesNoAnswers.yes).count
        return Double(max(0, asked - policy.prompt(for: problem.prompt).count) + label)
    }

    /// The seconds of a piece of work: of the first call if that is slow, else the mean of the later calls.
    package static func seconds(_ clock: any WorldClock, _ work: () async throws -> Void) async throws -> Double {
        func once() async throws -> Double {
            let start = clock.monotonic()
            try await work()
            return (clock.monotonic() - start) / .seconds(1)
        }
        let first = try await once()
        if first >= long { return first }
        var (count, seconds) = (0.0, 0.0)
        // The count ends the loop under a clock that stands still.
        while seconds < secondsOfEach && count < 1_000 {
            seconds += try await once()
            count += 1
        }
        return max(seconds / count, 1e-9)
    }
}

extension [Episode] {
    /// The turns of all episodes, both sides'.
    fileprivate var joinedTurns: [Turn] { flatMap(\.turns) }
}

extension SpeedProbe {
    /// Sequences that each core decodes together, as it does for a large model.
    private static let rowsOfCore = 16
    /// Sequences that each core reads, scores and trains on, and their tokens.
    private static let sequencesOfCore = 8
    private static let positions = 64
    /// Tokens that are sampled for each sequence.
    private static let written = 16

    /// Times each phase on a small model with a large one's shapes, and scales the times.
    ///
    /// Each piece has a fixed number of tokens for each core, whatever the model and the run. The lengths of the large model's responses
    /// are unknown, and are assumed to reach their limit.
    package init(
        of model: Architecture, by policy: EmbeddedPolicy, learning adapter: AdapterConfiguration?, for run: ComposedRun, cores: Cores,
        clock: any WorldClock
    ) async throws {
        let small = policy.model.transformer.architecture
        let trial = Trial(clock: clock, end: clock.monotonic() + Self.patience)
        let scale = Scale(from: small, to: model, learning: adapter)
        sizes = EpisodeSizes(longestOf: run, for: policy)
        let (turns, whole) = (sizes.turnsPerEpisode, sizes.tokensThroughModel)
        let answer = min(1, sizes.tokensPerEpisode / whole), prompt = max(1, whole - sizes.tokensPerEpisode) / turns
        /// How many more operations a token of the model takes.
        func factor(head share: Double, positions: Double) -> Double {
            model.operations(headShare: share, positions: positions)
                / small.operations(headShare: share, positions: Double(Self.positions) / 2)
        }
        let before = ProcessMemory.presentPeak()
        _ = await policy.copy()
        let created = ProcessMemory.peakMegabytes - before

        // The first call packs the weights, which is no part of the others.
        _ = try await policy.sample(Self.requests(1, length: 1, for: small), options: SamplingOptions(maximumTokens: 1))
        let length = min(Self.positions, max(1, small.contextLength - Self.written - 1))
        let tokens = Double(Self.sequencesOfCore * cores.count * length)
        let reading =
            try await trial.seconds {
                let prompts = Self.requests(Self.sequencesOfCore * cores.count, length: length, for: small)
                _ = try await policy.sample(prompts, options: SamplingOptions(maximumTokens: 1))
            } / tokens
        let writing =
            try await trial.seconds(orElse: reading * Double(Self.rowsOfCore * cores.count * Self.written)) {
                let prompts = Self.requests(Self.rowsOfCore * cores.count, length: 1, for: small)
                _ = try await policy.sample(prompts, options: SamplingOptions(maximumTokens: Self.written))
            } / Double(Self.rowsOfCore * cores.count * Self.written)
        // Figures that cannot be derived from others are measured first.
        let state = try await trial.seconds { try await policy.restore(await policy.snapshot()) }
        judgingSecondsPerEpisode = try await trial.seconds { await Self.judgeBlank(of: run) } * turns
        let batch = Self.batch(Self.sequencesOfCore * cores.count, length: length + 1, answer: answer, for: small)
        let sequences = batch.sequences.map { ScoredSequence($0) }
        let scoring = try await trial.seconds(orElse: reading * tokens) { _ = try await policy.logprobs(of: sequences) } / tokens
        let half = TrainingBatch(Array(batch.sequences.prefix(batch.sequences.count / 2)))
        let step = try await trial.seconds(orElse: 0) {
            try await Self.train(policy, on: Self.batch(1, length: 2, answer: 0.5, for: small), with: run.settings.training)
        }
        let stepOnHalf = try await trial.seconds(orElse: step + 3 * scoring * tokens / 2) {
            try await Self.train(policy, on: half, with: run.settings.training)
        }
        let training = max(0, stepOnHalf - step) / (tokens / 2)
        if trial.hasTime {
            try await Self.hold(copiesOf: policy, for: run.recipe.budget, scoring: sequences, trainingOn: half)
        }

        let read = reading * factor(head: 0, positions: prompt / 2)
        let scored = scoring * factor(head: answer, positions: whole / 2)
        let trained = max(training, scoring) * factor(head: answer, positions: whole / 2)
        readingSecondsPerPrompt = prompt * read
        // At worst each turn but the first reads the earlier turns again, if the prefix cache has no room for them.
        samplingSecondsPerEpisode =
            sizes.tokensPerEpisode * writing * factor(head: 1, positions: whole - sizes.tokensPerEpisode / 2) + (turns - 1) * whole / 2
            * read
        scoredTokensPerSecond = 1 / scored
        // A batch whose activations would fill the memory is read once more.
        let isInParts = run.recipe.budget.tokensPerStep(of: whole) * Double(model.activationsPerToken) > Double(Trainer.activationLimit)
        trainedTokensPerSecond = 1 / (trained + (isInParts ? scored : 0))
        secondsPerStep = step * scale.learned
        secondsPerSnapshot = state * scale.learned
        tokensOfTriedStep = half.tokens
        let base = adapter == nil ? 0 : 4e-6 * (scale.parameters - 1) * Double(small.parameterCount)
        peakMegabytes =
            before + base + (scale.learned - 1) * max(0, created) + scale.parameters * max(0, ProcessMemory.peakMegabytes - before)
        (hasLengths, self.scale) = (false, scale)
    }

    /// Pieces of work that are timed one after the other until time has run out.
    private struct Trial {
        let clock: any WorldClock
        let end: Duration

        var hasTime: Bool { clock.monotonic() < end }

        /// The seconds of a piece; `expected` if no time is left.
        func seconds(orElse expected: Double? = nil, _ work: () async throws -> Void) async throws -> Double {
            if let expected, !hasTime { return expected }
            let start = clock.monotonic()
            try await work()
            return (clock.monotonic() - start) / .seconds(1)
        }
    }

    /// Prompts of any tokens.
    private static func requests(_ count: Int, length: Int, for model: Architecture) -> [SamplingRequest] {
        (0..<count).map { SamplingRequest(prompt: tokens(length, from: $0, for: model), count: 1, key: key("request", $0)) }
    }

    /// Sequences of any tokens, of which a share is learned.
    private static func batch(_ count: Int, length: Int, answer: Double, for model: Architecture) -> TrainingBatch {
        TrainingBatch(
            (0..<count).map { index in
                let all = tokens(length, from: index, for: model), cut = min(length - 1, max(1, Int(Double(length) * (1 - answer))))
                return TrainingSequence(context: Array(all[..<cut]), targets: Array(all[cut...]))
            })
    }

    private static func tokens(_ count: Int, from first: Int, for model: Architecture) -> [TokenID] {
        (0..<count).map { TokenID((first + 7 * $0) % model.vocabulary) }
    }

    /// Judges a blank response.
    private static func judgeBlank(of run: ComposedRun) async {
        guard let problem = problems(of: run, 1).first else { return }
        _ = await run.family.verifier.verdict(on: (run.family.innermost as? JSONLTask)?.blank(for: problem) ?? "", for: problem)
    }
}

extension SpeedProbe.Scale {
    /// The ratios of a large model to a small one, for training all weights or an adapter.
    package init(from small: Architecture, to model: Architecture, learning adapter: AdapterConfiguration?) {
        func count(_ architecture: Architecture) -> Double {
            Double(adapter.map { LowRankAdapter.parameterCount(of: architecture, $0) } ?? architecture.parameterCount)
        }
        parameters = Double(model.parameterCount) / Double(small.parameterCount)
        learned = count(model) / max(1, count(small))
        activations = Double(model.activationsPerToken) / Double(small.activationsPerToken)
    }
}

extension Architecture {
    /// Forward operations of a token, if a share of the tokens passes through the head.
    fileprivate func operations(headShare: Double, positions: Double) -> Double {
        productOperations - (1 - headShare) * 2 * Double(vocabulary) * Double(width) + attentionOperations(positions: positions)
    }
}

extension GenerationBudget {
    /// Tokens of an optimiser step over sequences of this length.
    fileprivate func tokensPerStep(of sequence: Double) -> Double { Double(trainedSequences) / Double(max(1, optimizerSteps)) * sequence }
}
