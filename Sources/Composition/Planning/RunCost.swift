package import Autodidact
package import Backends
package import Remote
import TaskLibrary
package import Tensors
import Texts

/// The estimated cost of a run: samples, tokens, time and memory.
///
/// Counts that depend on the model's responses are upper bounds, taken from the recipe's `GenerationBudget`.
public struct RunCost: Sendable, Encodable {
    /// The number of generations.
    public let generations: Int
    /// Training problems.
    public let problems: Int
    /// Training episodes, including those found by searches.
    public let samples: Int
    /// The episodes found by searches; their turns are counted in `continuations`.
    public let searchedSamples: Int
    /// The most turns of an episode.
    public let turnsPerEpisode: Int
    /// The most steps of a probed episode; at a service, the most that fit into an episode.
    public let stepsPerEpisode: Int
    /// Sequences sampled for training outside rollouts: at most.
    public let continuations: Int
    /// Scores that judges write, of a few tokens each: at most.
    public let writtenScores: Int
    /// The vote that labels a file without answers before the run; nil if the file has answers.
    public let vote: Vote?
    /// Responses sampled for evaluation, including greedy ones.
    ///
    /// They cover the base and each candidate, the protected tasks, and the final test on the sealed problems.
    public let evaluationSamples: Int
    /// Sequences that pass through the trainer: at most, since the recipe selects them during the run.
    public let sequencesTrained: Int
    /// Optimiser steps of the policy: at most.
    public let optimizerSteps: Int
    /// Sequences that reference policies score: at most.
    public let referenceSequences: Int
    /// Sequences that judges score, one for each label: at most.
    public let probeSequences: Int
    /// Sequences that critics learn from: at most.
    public let criticSequences: Int
    /// Optimiser steps of critics: at most.
    public let criticSteps: Int
    /// Tokens in all responses, including evaluation, continuations and written scores.
    ///
    /// It is an upper bound if there are continuations or written scores, and at a service.
    public let tokensSampled: Int
    /// Tokens that the policy and its critics train on: at most.
    public let tokensTrained: Int
    /// Tokens that references and judges score: at most.
    public let tokensScored: Int
    /// An upper estimate of the peak memory; nil for a remote model.
    public private(set) var megabytes: Double?
    /// The estimated time; nil for a remote model.
    public private(set) var seconds: Seconds?
    /// The traffic to the training service; nil for a local model.
    public private(set) var service: ServiceTraffic?

    /// The size of a majority vote by the run's own model.
    public struct Vote: Sendable, Encodable {
        /// The prompts that are voted on.
        public let prompts: Int
        /// The responses to all prompts.
        public let samples: Int

        package init(_ vote: TaskVote) {
            (prompts, samples) = (vote.file.rows.count, vote.file.rows.count * vote.vote.samples)
        }
    }

    /// The time of a run by phase, estimated by a speed probe.
    ///
    /// As in a run, scoring by references counts as training, and scoring by judges as verifying.
    public struct Seconds: Sendable, Encodable {
        /// The sum of all phases.
        public let total: Double
        /// Sampling for training.
        public let sample: Double
        /// Verifying responses.
        public let verify: Double
        /// Training.
        public let train: Double
        /// Evaluation.
        public let evaluate: Double
        /// Taking and restoring snapshots.
        public let write: Double
        /// The time if little is trained on and responses of unknown length are short.
        public let least: Double
        /// The time if the run uses its whole budget.
        public let most: Double

        /// The estimate's error factor, either way, under constant load.
        ///
        /// In three runs of a model of 135 million parameters, sampling and evaluation took 0.7 to 1.0 of the estimate.
        package static let error = 1.5
    }

    /// The cost of a run on a local model that was probed.
    ///
    /// - Parameter vote: The vote that labels the task's file first.
    package init(_ run: ComposedRun, policy: EmbeddedPolicy, speed: SpeedProbe, vote: TaskVote? = nil) {
        var sizes = speed.sizes
        sizes.tokensGiven = run.preferences?.meanTokens { min(policy.contextLength, policy.prompt(for: $0).count) }
        let budgets = Self.budgets(of: run, sizes)
        self.init(run, sizes, budgets, vote: vote.map(Vote.init))
        let evaluation = run.settings.evaluation
        let evaluated =
            max(run.evaluated(.heldOut), run.evaluated(.sealed), run.settings.retention.problems)
            * (evaluation.samplesPerProblem + 1)
        megabytes =
            MemoryEstimate(run, budgets: budgets, evaluated: evaluated, policy: policy, speed: speed, tokensLearned: sizes.tokensLearned)
            .megabytes

        let episodes = Self.episodes(of: budgets, speed.sizes)
        let written = Double(writtenScores) * Double(BlindWorkshop.longestWrittenScore)
        let probed = Double(probeSequences) * speed.sizes.tokensPerProbe
        // The sampler never reads a problem whose given answer is only learned.
        let sampledProblems = min(problems, Self.sum(samples, continuations))
        let read = Double(sampledProblems + (self.vote?.prompts ?? 0)) * speed.readingSecondsPerPrompt
        let voted = Double(self.vote?.samples ?? 0) / speed.sizes.turnsPerEpisode
        // No verifier judges a written score; the question has to be read before it.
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
        // In each generation the base scores some of the policy's turns, to measure the drift.
        let compared = Double(min(samples, generations * 64)) * speed.sizes.tokensThroughModel / speed.scoredTokensPerSecond
        let evaluate =
            readAgain + compared + Double(evaluationSamples) * (speed.samplingSecondsPerEpisode + speed.judgingSecondsPerEpisode)
        // Snapshots and restores: for the base, for each candidate, and around the final evaluation.
        let write = Double(2 + 2 * generations) * speed.secondsPerSnapshot
        let total = sample + verify + train + evaluate + write
        let certain = speed.hasLengths ? total - train : read + readAgain + write
        seconds = Seconds(
            total: total, sample: sample, verify: verify, train: train, evaluate: evaluate, write: write, least: certain / Seconds.error,
            most: total * Seconds.error)
    }

    /// The cost of a run on a model above `SpeedProbe.largestModel`, probed for some seconds; nil if the judge is remote.
    package init?(ofLarge place: ModelShelf.Place, in run: ComposedRun, cores: Cores, clock: any WorldClock) async throws {
        guard run.task.judgePlace != .endpoint else { return nil }
        let model = try OpenedModel(toTry: place, for: run.settings)
        let policy = try model.policy(cores, of: run.settings)
        self.init(run, policy: policy, speed: try await SpeedProbe(model, as: policy, for: run, cores: cores, clock: clock))
    }

    /// An upper bound on the cost of a run at a training service, which is not contacted.
    ///
    /// - Parameter text: The base model's tokenizer and chat format; nil if they cannot be read.
    package init(_ run: ComposedRun, atServiceWith text: LocalText?, vote: TaskVote? = nil) {
        var sizes = EpisodeSizes(boundsOf: run, text: text)
        sizes.tokensGiven = run.preferences?.meanTokens { text?.prompt(for: $0).count ?? $0.utf8.count }
        self.init(run, sizes, Self.budgets(of: run, sizes), vote: vote.map(Vote.init))
        service = ServiceTraffic(of: self, for: run, tokensPerSequence: sizes.tokensThroughModel)
    }

    /// The cost if the players take equal shares of sampling and training, each at its own speed, and only this model is evaluated.
    ///
    /// - Parameters:
    ///   - peers: The cost of the same run on each probed peer alone, with its parameters; other players count as copies of this model.
    ///   - parameters: Those of this model.
    func shared(with peers: [(cost: RunCost, parameters: Int)], players: Int, parameters: Int) -> RunCost {
        guard let own = seconds, !peers.isEmpty else { return self }
        let others = peers.compactMap(\.cost.seconds)
        func mean(_ phase: (Seconds) -> Double) -> Double {
            phase(own) + others.reduce(0) { $0 + phase($1) - phase(own) } / Double(players)
        }
        let (sample, verify, train, write) = (mean(\.sample), mean(\.verify), mean(\.train), others.reduce(own.write) { $0 + $1.write })
        let total = sample + verify + train + own.evaluate + write
        var cost = self
        cost.seconds = Seconds(
            total: total, sample: sample, verify: verify, train: train, evaluate: own.evaluate, write: write,
            least: others.reduce(own.least) { min($0, $1.least) }, most: total * Seconds.error)
        // Each estimate holds all players as copies of one model, which under an adapter share its weights.
        let unshared = (peers.map(\.parameters) + [parameters]).sorted().dropLast().reduce(0, +) * MemoryLayout<Float>.size
        cost.megabytes = megabytes.map { peers.compactMap(\.cost.megabytes).reduce($0, max) + Double(unshared) / 1e6 }
        return cost
    }

    private static func budgets(of run: ComposedRun, _ sizes: EpisodeSizes) -> [GenerationBudget] {
        (1...run.settings.generations).map { run.recipe.budget(ofGeneration: $0, stepsPerEpisode: sizes.stepsPerEpisode) }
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
        let (heldOut, sealed) = (run.evaluated(.heldOut), run.evaluated(.sealed))
        // The cost of a protected task is unknown without probing it, so its problems count as the run's own.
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

    /// The training samples, in episodes: a continuation is at most a turn, and searched episodes were sampled as continuations.
    private static func episodes(of budgets: [GenerationBudget], _ sizes: EpisodeSizes) -> Double {
        budgets.reduce(0) { $0 + Double($1.episodes - $1.searchedEpisodes) + Double($1.continuations) / sizes.turnsPerEpisode }
    }

    /// The sum, saturating at `Int.max`.
    private static func sum(_ first: Int, _ second: Int) -> Int {
        let (sum, isTooLarge) = first.addingReportingOverflow(second)
        return isTooLarge ? .max : sum
    }

    /// The nearest integer, saturating at `Int.max`.
    private static func whole(_ count: Double) -> Int { Int(exactly: count.rounded()) ?? .max }
}

/// The traffic between a run and its training service, calculated without sending a request.
public struct ServiceTraffic: Sendable, Encodable {
    /// Requests that the service processes.
    public let requests: Int
    /// Sequential round trips, each of which adds the network's latency.
    public let roundTrips: Int
    /// The data sent and received.
    public let megabytes: Double

    /// A pass without gradients, one with them, and the optimiser.
    private static let requestsOfStep = 3.0
    /// New sampler weights and their check, the comparison with the trainer, the saved state and its fingerprint.
    private static let requestsOfGeneration = 7.0
    /// A request, and the poll for its result.
    private static let exchanges = 2.0
    /// Episodes whose turns are requested together.
    private static let episodesTogether = 1024.0
    /// Bytes of JSON for a token that is sent to be scored or trained, for its logprob, and for a sampled token.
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
        // A pass that exceeds the size limit of a request is split.
        let cuts = (passes * Self.sentBytes / Double(run.backend.requestBytes)).rounded(.down)
        requests = Self.whole(Self.requestsOfStep * steps + cuts + Self.requestsOfGeneration * generations + asked)
        let rounds = ((sampled + evaluated) / Self.episodesTogether).rounded(.up) * turns
        roundTrips = Self.whole(Self.exchanges * (Self.requestsOfStep * steps + Self.requestsOfGeneration * generations + rounds))
        let prompts = asked * tokensPerSequence * Self.sentBytes / 2
        megabytes = (passes * (Self.sentBytes + Self.scoredBytes) + Double(cost.tokensSampled) * Self.sampledBytes + prompts) / 1e6
    }

    private static func whole(_ count: Double) -> Int { Int(exactly: count.rounded()) ?? .max }
}
