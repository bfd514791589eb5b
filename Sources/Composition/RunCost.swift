package import Autodidact
package import Backends
package import Remote
import TaskLibrary
package import Tensors

/// What a run will draw, score and train on, and about what it will cost.
///
/// Counts that depend on what comes out are the most that the recipe's settings allow, as its `GenerationBudget` states them.
package struct RunCost: Encodable {
    package let generations: Int
    /// Training problems.
    package let problems: Int
    /// Episodes for training, those that searches come upon included.
    package let samples: Int
    /// Of these, those of searches, whose turns are among the continuations.
    package let searchedSamples: Int
    /// The most turns of an episode.
    package let turnsPerEpisode: Int
    /// The most steps of an episode, among those tried; at a service those that it has room for.
    package let stepsPerEpisode: Int
    /// Sequences sampled for training outside rollouts: at most.
    package let continuations: Int
    /// Scores that judges write, of a few tokens each: at most.
    package let writtenScores: Int
    /// What finds the answers of a file without any, before the run; nil where they are there.
    package let vote: Vote?
    /// Responses sampled to evaluate, greedy ones included: the base and each candidate, protected tasks included, and both ends on the
    /// sealed problems.
    package let evaluationSamples: Int
    /// Sequences that pass through the trainer: at most, since what is learnt from is known only then.
    package let sequencesTrained: Int
    /// At most.
    package let optimizerSteps: Int
    /// Sequences that reference policies score: at most.
    package let referenceSequences: Int
    /// Sequences that judges score, one for each label: at most.
    package let probeSequences: Int
    /// Sequences that critics learn from: at most.
    package let criticSequences: Int
    /// Optimiser steps of critics: at most.
    package let criticSteps: Int
    /// Tokens in all responses, evaluation, continuations and written scores included: at most, where there are any of the latter two, and
    /// at a service.
    package let tokensSampled: Int
    /// At most, critics' included.
    package let tokensTrained: Int
    /// Read by references and judges: at most.
    package let tokensScored: Int
    /// At its peak: an upper estimate; nil where the model computes elsewhere.
    package private(set) var megabytes: Double?
    /// nil where the model computes elsewhere.
    package private(set) var seconds: Seconds?
    /// What is asked of the training service; nil where the model computes here.
    package private(set) var service: ServiceTraffic?

    /// A vote of the run's own model on each prompt.
    package struct Vote: Encodable {
        package let prompts: Int
        /// Responses to all of them together.
        package let samples: Int

        package init(_ vote: TaskVote) {
            (prompts, samples) = (vote.file.rows.count, vote.file.rows.count * vote.vote.samples)
        }
    }

    /// Estimated from the speed probe; references' work counts as training, judges' as verifying, as in a run.
    package struct Seconds: Encodable {
        package let total: Double
        package let sample: Double
        package let verify: Double
        package let train: Double
        package let evaluate: Double
        /// Snapshots, and returns to them.
        package let write: Double
        /// What the run may take where little is learned from and, if nobody knows them, responses are short.
        package let least: Double
        /// What it may take where it does all that it may.
        package let most: Double

        /// How far off the estimate may be, either way, on a machine that stays as busy: sampling and evaluating took 0.7 to 1.0 of what
        /// was said in three runs of a model of 135 million parameters.
        package static let error = 1.5
    }

    /// The cost of a run whose model computes here and was tried.
    ///
    /// - Parameter vote: What is to find the answers first.
    package init(_ run: ComposedRun, policy: EmbeddedPolicy, speed: SpeedProbe, vote: TaskVote? = nil) {
        var sizes = speed.sizes
        sizes.tokensGiven = run.preferences?.meanTokens { min(policy.contextLength, policy.prompt(for: $0).count) }
        let budgets = Self.budgets(of: run, sizes)
        self.init(run, sizes, budgets, vote: vote.map(Vote.init))
        let evaluation = run.settings.evaluation
        let evaluated =
            max(Self.count(.heldOut, of: run), Self.count(.sealed, of: run), run.settings.retention.problems)
            * (evaluation.samplesPerProblem + 1)
        megabytes =
            MemoryEstimate(run, budgets: budgets, evaluated: evaluated, policy: policy, speed: speed, tokensLearned: sizes.tokensLearned)
            .megabytes

        let episodes = Self.episodes(of: budgets, speed.sizes)
        let written = Double(writtenScores) * Double(BlindWorkshop.longestWrittenScore)
        let probed = Double(probeSequences) * speed.sizes.tokensPerProbe
        // No verifier judges a written score; the question has to be read before it.
        let read = Double(problems + (self.vote?.prompts ?? 0)) * speed.readingSecondsPerPrompt
        let voted = Double(self.vote?.samples ?? 0) / speed.sizes.turnsPerEpisode
        let sample =
            read + (episodes + voted) * speed.samplingSecondsPerEpisode + written * speed.samplingSecondsPerToken
            + Double(writtenScores) * speed.sizes.tokensPerProbe / speed.scoredTokensPerSecond
        let verify = episodes * speed.judgingSecondsPerEpisode + probed / speed.scoredTokensPerSecond
        let referenced = Double(referenceSequences) * sizes.tokensLearned
        let train =
            Double(tokensTrained) / speed.trainedTokensPerSecond + referenced / speed.scoredTokensPerSecond
            + Double(optimizerSteps + criticSteps) * speed.secondsPerStep
        // Samples of a problem share its prompt, the greedy response reads it again.
        let readAgain = 2 * Double(evaluationSamples / (evaluation.samplesPerProblem + 1)) * speed.readingSecondsPerPrompt
        // Each generation has the base score some turns of its own, to see how far it has gone.
        let compared = Double(min(samples, generations * 64)) * speed.sizes.tokensThroughModel / speed.scoredTokensPerSecond
        let evaluate =
            readAgain + compared + Double(evaluationSamples) * (speed.samplingSecondsPerEpisode + speed.judgingSecondsPerEpisode)
        // The base's, which is also written, each candidate's with the returns around it, and those around the last evaluation.
        let write = Double(2 + 2 * generations) * speed.secondsPerSnapshot
        let total = sample + verify + train + evaluate + write
        let certain = speed.hasLengths ? total - train : read + readAgain + write
        seconds = Seconds(
            total: total, sample: sample, verify: verify, train: train, evaluate: evaluate, write: write, least: certain / Seconds.error,
            most: total * Seconds.error)
    }

    /// The cost of a run of a model above `SpeedProbe.largestModel`, tried for some seconds; nil where a judge computes elsewhere.
    package init?(ofLarge place: ModelShelf.Place, in run: ComposedRun, cores: Cores, clock: any WorldClock) async throws {
        guard run.task.judgePlace != .endpoint else { return nil }
        let model = try OpenedModel(toTry: place, weights: run.settings.weightUse)
        let policy = try model.policy(cores, of: run.settings)
        self.init(run, policy: policy, speed: try await SpeedProbe(model, as: policy, for: run, cores: cores, clock: clock))
    }

    /// The most that a run costs whose model is trained at a service, which is not asked.
    ///
    /// - Parameter text: The text side of the base model; nil where its tokenizer cannot be read.
    package init(_ run: ComposedRun, atServiceWith text: LocalText?, vote: TaskVote? = nil) {
        var sizes = EpisodeSizes(boundsOf: run, text: text)
        sizes.tokensGiven = run.preferences?.meanTokens { text?.prompt(for: $0).count ?? $0.utf8.count }
        self.init(run, sizes, Self.budgets(of: run, sizes), vote: vote.map(Vote.init))
        service = ServiceTraffic(of: self, for: run, tokensPerSequence: sizes.tokensThroughModel)
    }

    private static func budgets(of run: ComposedRun, _ sizes: EpisodeSizes) -> [GenerationBudget] {
        (1...run.settings.generations).map { run.recipe.budget(ofGeneration: $0, stepsPerEpisode: sizes.stepsPerEpisode) }
    }

    /// The problems of a split that an evaluation reads.
    private static func count(_ split: Split, of run: ComposedRun) -> Int {
        let evaluation = run.settings.evaluation
        return min(
            split == .sealed ? evaluation.sealedProblems : evaluation.problems,
            run.task.count(split, levels: run.settings.levels) ?? .max)
    }

    private init(_ run: ComposedRun, _ sizes: EpisodeSizes, _ budgets: [GenerationBudget], vote: Vote?) {
        self.vote = vote
        let (settings, evaluation) = (run.settings, run.settings.evaluation)
        func sum(_ count: (GenerationBudget) -> Int) -> Int { budgets.reduce(0) { Self.sum($0, count($1)) } }
        generations = settings.generations
        problems = sum(\.problems)
        samples = sum(\.episodes)
        searchedSamples = sum(\.searchedEpisodes)
        turnsPerEpisode = run.recipe.usage(of: run.family).maximumTurns
        stepsPerEpisode = sizes.stepsPerEpisode
        continuations = sum(\.continuations)
        writtenScores = sum(\.writtenScores)
        let (heldOut, sealed) = (Self.count(.heldOut, of: run), Self.count(.sealed, of: run))
        // What a protected task costs is not known without trying it; it is taken for a problem of the run's own.
        let protected = settings.retention.tasks.count * settings.retention.problems
        let problemsRead = (heldOut + protected) * (generations + 1) + 2 * sealed
        evaluationSamples = problemsRead * (evaluation.samplesPerProblem + 1)
        sequencesTrained = sum(\.trainedSequences)
        optimizerSteps = sum(\.optimizerSteps)
        referenceSequences = sum(\.referenceSequences)
        probeSequences = sum(\.probeSequences)
        criticSequences = sum(\.criticSequences)
        criticSteps = sum(\.criticSteps)

        let written = Double(writtenScores) * Double(BlindWorkshop.longestWrittenScore)
        let trained = Double(sequencesTrained) * sizes.tokensLearned + Double(criticSequences) * sizes.tokensPerProbe
        let referenced = Double(referenceSequences) * sizes.tokensLearned
        let sampled = Self.episodes(of: budgets, sizes) + Double(evaluationSamples) + Double(vote?.samples ?? 0) / sizes.turnsPerEpisode
        tokensSampled = Self.whole(sampled * sizes.tokensPerEpisode + written)
        tokensTrained = Self.whole(trained)
        tokensScored = Self.whole(referenced + Double(probeSequences) * sizes.tokensPerProbe)
    }

    /// What is sampled for training, in episodes: a continuation is at most a turn, and what a search comes upon was sampled turn by turn.
    private static func episodes(of budgets: [GenerationBudget], _ sizes: EpisodeSizes) -> Double {
        budgets.reduce(0) { $0 + Double($1.episodes - $1.searchedEpisodes) + Double($1.continuations) / sizes.turnsPerEpisode }
    }

    /// The sum, or the largest number there is.
    private static func sum(_ first: Int, _ second: Int) -> Int {
        let (sum, isTooLarge) = first.addingReportingOverflow(second)
        return isTooLarge ? .max : sum
    }

    /// The whole number, or the largest there is.
    private static func whole(_ count: Double) -> Int { Int(exactly: count.rounded()) ?? .max }
}

/// How long the episodes of a run are: measured where its model can be tried, else bounds.
package struct EpisodeSizes: Sendable {
    /// Tokens that the policy writes in an episode, all turns together.
    package let tokensPerEpisode: Double
    /// Tokens of a whole episode, prompt and observations included: what a trainer or a reference reads.
    package let tokensThroughModel: Double
    /// Tokens of a judge's probe: an episode, what is asked about it, and a label.
    package let tokensPerProbe: Double
    /// Turns of an episode.
    package let turnsPerEpisode: Double
    /// The most steps of an episode.
    package let stepsPerEpisode: Int
    /// Tokens of a response that a user gives, with its prompt; nil where the run learns from its episodes.
    package var tokensGiven: Double?

    /// Tokens of a sequence that is learned from.
    package var tokensLearned: Double { tokensGiven ?? tokensThroughModel }
}

extension EpisodeSizes {
    /// Problems whose prompts are measured.
    private static let problems = 256
    /// What a chat template puts around a prompt, where no tokenizer tells.
    private static let marks = 64

    /// The longest that episodes of a run can be: every response takes all that it may, every turn begins with the longest prompt.
    ///
    /// - Parameter text: Counts the tokens of prompts; without it a byte is taken for one, which is more than there are.
    package init(boundsOf run: ComposedRun, text: LocalText?) {
        func tokens(_ prompt: String) -> Int { text?.prompt(for: prompt).count ?? prompt.utf8.count + Self.marks }
        let prompts = SpeedProbe.problems(of: run, Self.problems).map { (text: $0.prompt, tokens: tokens($0.prompt)) }
        let longest = prompts.max { $0.tokens < $1.tokens } ?? (text: "", tokens: tokens(""))
        let (card, turns) = (run.family.card, run.recipe.usage(of: run.family).maximumTurns)
        let whole = turns * (longest.tokens + card.maximumCompletionTokens)
        let question = tokens(FeedbackPrompts.yesNo(prompt: longest.text, response: "")) - longest.tokens
        let context = text?.contextLength ?? .max
        self.init(
            tokensPerEpisode: Double(turns * card.maximumCompletionTokens), tokensThroughModel: Double(min(whole, context)),
            tokensPerProbe: Double(min(whole + max(0, question) + tokens(FeedbackPrompts.yesNoAnswers.yes), context)),
            turnsPerEpisode: Double(turns),
            // A step is a turn, or a line or sentence: a token and what ends it.
            stepsPerEpisode: max(turns, (card.maximumCompletionTokens + 1) / 2))
    }

    /// The longest that a policy's responses can be, after prompts of the usual length: for a model that is not asked.
    package init(longestOf run: ComposedRun, for policy: some Policy) {
        func tokens(_ text: String) -> Int { (try? policy.prompt(for: text).count) ?? text.utf8.count }
        let prompts = SpeedProbe.problems(of: run).map(\.prompt)
        let prompt = prompts.reduce(0) { $0 + tokens($1) } / max(1, prompts.count)
        let turns = run.recipe.usage(of: run.family).maximumTurns, context = policy.contextLength
        let response = min(run.family.card.maximumCompletionTokens, max(1, context - prompt))
        let whole = min(turns * (prompt + response), context)
        let question = prompts.first.map { tokens(FeedbackPrompts.yesNo(prompt: $0, response: "")) - tokens($0) } ?? 0
        self.init(
            tokensPerEpisode: Double(min(turns * response, whole)), tokensThroughModel: Double(whole),
            tokensPerProbe: Double(min(whole + max(0, question) + 1, context)), turnsPerEpisode: Double(turns),
            stepsPerEpisode: max(turns, (response + 1) / 2))
    }
}

/// The memory that a run takes at its peak: what a second of trying held, and what is known to come on top of it in a whole run.
///
/// Neither a bound nor exact: the peaks of thirteen runs, short ones and recipes' defaults, lay within a factor of 1.7 of it, most of them
/// within 1.3. It was farthest above Agent-R's, whose budget is an upper bound.
package struct MemoryEstimate: Sendable, Hashable {
    /// What the process held while all kinds of work were tried: program, model, packed products, optimiser, gradients, the sampler's
    /// keys and values, references and critics.
    package let probed: Double
    /// Activations of an optimiser step of the run's size, beyond those of the step that was tried.
    package let activations: Double
    /// States that are kept for a return: base, incumbent, candidate, and one that is being written.
    package let snapshots: Double
    /// The episodes that are held at once, of training and of an evaluation.
    package let episodes: Double
    /// The store's page caches.
    package let store: Double

    /// In MB.
    package var megabytes: Double { (probed + Self.process + (activations + snapshots + episodes + store) * Self.allocators) / 1e6 }

    /// What the process holds beyond what was tried: pages of code that a whole run reads, threads' own pools, records and their texts.
    private static let process = 30e6
    /// What allocators and buffer pools hold beyond what is in use.
    private static let allocators = 1.25
    private static let statesKept = 4.0
    private static let storeCaches = 10e6
    /// Of an episode: its problem, turns, texts and verdict, and what arrays and strings take besides their content.
    private static let bytesPerEpisode = 1_500.0
    /// Of a token of an episode: number, logprob and text, in arrays that grew by doubling.
    private static let bytesPerToken = 24.0

    /// An estimate of parts that are known.
    ///
    /// - Parameters:
    ///   - probed, tried, step, snapshot: Bytes of the peak while trying, of the activations of the step that was tried and of one of the
    ///     run's own, and of a snapshot.
    ///   - copies: The policies that learn: the run's own and critics.
    ///   - episodes: How many are held at once.
    ///   - tokens: Of an episode.
    package init(probed: Double, tried: Int, step: Int, copies: Int, snapshot: Int, episodes: Double, tokens: Double) {
        self.probed = probed
        activations = Double(max(0, step - tried)) * Double(copies)
        snapshots = Self.statesKept * Double(snapshot)
        self.episodes = episodes * (Self.bytesPerEpisode + Self.bytesPerToken * tokens)
        store = Self.storeCaches
    }
}

extension MemoryEstimate {
    /// What a run takes whose generations spend at most these budgets.
    ///
    /// - Parameters:
    ///   - evaluated: The samples of the largest evaluation.
    ///   - tokensLearned: Of a sequence that is learned from.
    package init(
        _ run: ComposedRun, budgets: [GenerationBudget], evaluated: Int, policy: EmbeddedPolicy, speed: SpeedProbe, tokensLearned: Double
    ) {
        func most(_ count: (GenerationBudget) -> Double) -> Double { budgets.map(count).max() ?? 0 }
        func made(_ budget: GenerationBudget) -> Double { Double(budget.episodes) + Double(budget.continuations) }
        let held =
            switch run.recipe.pool {
            case .thisRound: most(made)
            case .window(let rounds): Double(min(rounds, budgets.count)) * most(made)
            case .accumulated: budgets.reduce(0) { $0 + made($1) }
            }
        let step = most { Double($0.trainedSequences) / Double(max(1, $0.optimizerSteps)) } * tokensLearned
        /// Tokens of the model that was tried which leave as much for the backward pass as those of the run's own.
        func scaled(_ tokens: Double) -> Int { Int(exactly: (tokens * speed.scale.activations).rounded()) ?? .max }
        self.init(
            probed: speed.peakMegabytes * 1e6, tried: policy.activationBytes(ofStepOver: scaled(Double(speed.tokensOfTriedStep))),
            step: policy.activationBytes(ofStepOver: scaled(step)),
            copies: 1 + Int(most { Double($0.critics) }), snapshot: Int(Double(policy.snapshotBytes) * speed.scale.learned),
            episodes: held + Double(evaluated),
            tokens: speed.sizes.tokensThroughModel)
    }
}

/// What a run asks of a training service, by arithmetic: nothing is sent to find it out.
package struct ServiceTraffic: Encodable {
    /// Requests that the service works on.
    package let requests: Int
    /// Exchanges that wait for one another, so that each takes the time to the service and back.
    package let roundTrips: Int
    /// To and from the service.
    package let megabytes: Double

    /// A pass without gradients, one with them, and the optimiser.
    private static let requestsOfStep = 3.0
    /// New weights for the sampler and their proof, the comparison with the trainer, the saved state and its fingerprint.
    private static let requestsOfGeneration = 7.0
    /// A request, and the asking for its result.
    private static let exchanges = 2.0
    /// Episodes whose turns are asked for together.
    private static let episodesTogether = 1024.0
    /// Of JSON: a token that is sent to be scored or trained, what comes back for it, and a token that was sampled.
    private static let (sentBytes, scoredBytes, sampledBytes) = (35.0, 40.0, 25.0)

    /// - Parameter tokensPerSequence: Of an episode with its prompts.
    package init(of cost: RunCost, for run: ComposedRun, tokensPerSequence: Double) {
        let steps = Double(cost.optimizerSteps + cost.criticSteps)
        let passes = Double(cost.tokensTrained) * 2 + Double(cost.tokensScored)
        let generations = Double(cost.generations + 1)
        // A problem's samples are one request, and later turns one each; greedy responses are asked for by themselves.
        let (turns, evaluated) = (Double(cost.turnsPerEpisode), Double(cost.evaluationSamples))
        let sampled = Double(cost.samples - cost.searchedSamples)
        let read = Double(cost.problems + (cost.vote?.prompts ?? 0))
        let first = read + 2 * evaluated / Double(run.settings.evaluation.samplesPerProblem + 1)
        let asked = first + (sampled + evaluated) * (turns - 1) + Double(cost.continuations + cost.writtenScores)
        // A pass over more than one request may hold is cut.
        let cuts = (passes * Self.sentBytes / Double(run.backend.requestBytes)).rounded(.down)
        requests = Self.whole(Self.requestsOfStep * steps + cuts + Self.requestsOfGeneration * generations + asked)
        let rounds = ((sampled + evaluated) / Self.episodesTogether).rounded(.up) * turns
        roundTrips = Self.whole(Self.exchanges * (Self.requestsOfStep * steps + Self.requestsOfGeneration * generations + rounds))
        let prompts = asked * tokensPerSequence * Self.sentBytes / 2
        megabytes = (passes * (Self.sentBytes + Self.scoredBytes) + Double(cost.tokensSampled) * Self.sampledBytes + prompts) / 1e6
    }

    private static func whole(_ count: Double) -> Int { Int(exactly: count.rounded()) ?? .max }
}
