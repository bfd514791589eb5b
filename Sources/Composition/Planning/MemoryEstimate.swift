package import Autodidact
package import Backends
import LanguageModel
import Tensors

/// An estimate of a run's peak memory: the peak of the speed probe, plus the known allocations of a whole run.
///
/// Neither a bound nor exact: the peaks of thirteen runs, short ones and recipes' defaults, lay within a factor of 1.7 of it, most of them
/// within 1.3. It was farthest above Agent-R's, whose budget is an upper bound.
package struct MemoryEstimate: Sendable, Hashable {
    /// The peak during the probe: program, model, packed matrices, optimiser, gradients, KV cache, references and critics.
    package let probed: Double
    /// Activations of an optimiser step of the run's size, beyond those of the probed step.
    package let activations: Double
    /// The sampler's prefix cache, which is freed before a step.
    package private(set) var prefixCache = 0.0
    /// The snapshots that are held: base, incumbent, candidate, and one that is being written.
    package let snapshots: Double
    /// The episodes that are held at once, of training and of an evaluation.
    package let episodes: Double
    /// The store's page caches.
    package let store: Double

    /// In MB.
    package var megabytes: Double {
        (probed + Self.process + (max(activations, prefixCache) + snapshots + episodes + store) * Self.allocators) / 1e6
    }

    /// Memory that the probe does not touch: code pages that a whole run reads, per-thread pools, records and their texts.
    private static let process = 30e6
    /// The overhead factor of allocators and buffer pools.
    private static let allocators = 1.25
    private static let statesKept = 4.0
    private static let storeCaches = 10e6
    /// Bytes of an episode: its problem, turns, texts and verdict, and the headers of arrays and strings.
    private static let bytesPerEpisode = 1_500.0
    /// Bytes of a token of an episode: id, logprob and text, in arrays that grew by doubling.
    private static let bytesPerToken = 24.0

    /// An estimate of parts that are known.
    ///
    /// - Parameters:
    ///   - probed, tried, step, snapshot: Bytes of the probe's peak, of the activations of the probed step and of a step of the run,
    ///     and of a snapshot.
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
    /// The estimate for a run whose generations spend at most these budgets.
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
        /// The tokens at which the probed model stores as many activations as the run's model does at `tokens`.
        func scaled(_ tokens: Double) -> Int { Int(exactly: (tokens * speed.scale.activations).rounded()) ?? .max }
        self.init(
            probed: speed.peakMegabytes * 1e6, tried: policy.activationBytes(ofStepOver: scaled(Double(speed.tokensOfTriedStep))),
            step: policy.activationBytes(ofStepOver: scaled(step)),
            copies: 1 + Int(most { Double($0.critics) }), snapshot: Int(Double(policy.snapshotBytes) * speed.scale.learned),
            episodes: held + Double(evaluated),
            tokens: speed.sizes.tokensThroughModel)
        let (transformer, hasTurns) = (policy.model.transformer, speed.sizes.turnsPerEpisode > 1)
        // A model with recurrent states has no prefix cache.
        if transformer.architecture.isRecurrent { return }
        let weights = Int(Double(transformer.parameters.count) * speed.scale.parameters)
        let bound = Double(Sampler.prefixCacheBytes(weights: weights, forEpisodes: hasTurns))
        if speed.scale.parameters > 1 {
            prefixCache = bound
        } else if hasTurns {
            // Without turns a small model keeps few sequences, and the probe's peak includes those.
            let episode = transformer.cacheBytes(ofRow: Int(speed.sizes.tokensThroughModel))
            prefixCache = min(bound, max(held, Double(evaluated)) * Double(episode))
        }
    }
}
