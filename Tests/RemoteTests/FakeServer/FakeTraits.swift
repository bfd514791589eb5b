@testable import Remote

/// What a service of the tests does where services differ.
struct FakeTraits: Sendable, Hashable {
    /// What gradients are divided by.
    var divisor = LossDivisor.sum
    /// Whether a numbered request that comes again gets the first one's future.
    var deduplicatesRequests = true
    /// Whether a saved state can be loaded into a model that has had requests.
    var loadsInPlace = true
    /// Whether weights are loaded without the optimiser where that is asked for.
    var loadsWeightsAlone = true
    /// Whether a step of length 0 leaves the optimiser as it is.
    var skipsIdleSteps = false
    var clipsGradients = true
    /// Advantages are scaled by their sizes: a distortion that nothing can undo.
    var normalizesAdvantages = false
    /// Whether cross-entropy is divided by the sum of a sequence's weights, at least 1e-9, and not by its positions.
    var dividesByWeights = false
    /// Above which ratio PPO clips.
    var ppoHigh: Float = 1.2
    /// The losses that it has.
    var losses: Set<LossName> = [.importanceSampling, .crossEntropy, .ppo]
    /// How prompts' logprobs are given.
    var prompts = Prompts.fromSecond
    /// How many of an adapter's first steps move it by two thirds only.
    var stiffSteps = 0
    var repeatsSamples = true
    /// Whether the logprobs of samples are those that were drawn from.
    var reportsDrawn = false
    /// Added to the sampler's logprobs.
    var samplerShift: Float = 0
    /// Whether the sampler goes on serving the weights that it got first.
    var servesFirstPush = false
    /// Whether weights are saved in the form that others read; else those for the sampler are handed out as an archive.
    var savesExternal = false
    /// How often a future is asked for before its result is there.
    var looks = 1

    /// The forms of the API that it reads.
    var dialect = Dialect.legacy

    enum Prompts: Sendable {
        case fromFirst, fromSecond, never
    }

    static let plain = FakeTraits()

    /// As the Tinker SDK 0.43 expects a service to be.
    static let current = FakeTraits(loadsInPlace: false, prompts: .fromFirst, savesExternal: true, dialect: .current)

    /// As SkyRL-tx 0.3.0 on JAX.
    static let skyRL = FakeTraits(
        divisor: LossDivisor(perPosition: true, across: .sequences, scope: .step), deduplicatesRequests: false,
        loadsWeightsAlone: false, clipsGradients: false, dividesByWeights: true)

    /// As SkyRL 0.5.0 on JAX.
    static let transitional = FakeTraits(
        divisor: skyRL.divisor, loadsInPlace: false, clipsGradients: false, dividesByWeights: true, dialect: .transitional)
}
