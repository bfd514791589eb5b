/// The options for training and monitoring a policy at a training service.
public struct TinkerOptions: Sendable, Hashable, Codable {
    /// The action if a service cannot clip gradients although a step asks for it.
    public enum Clipping: String, Sendable, Hashable, Codable, CaseIterable {
        /// The step is refused.
        case required
        /// The step is made without.
        case ifSupported = "if-supported"
    }

    /// The rank of the adapter.
    public var rank: Int
    /// The seed of the adapter's initial weights.
    public var seed: Int
    /// Whether gradients must be clipped if a step asks for it.
    public var clipping: Clipping
    /// How far sampler and trainer may disagree.
    public var mismatch: MismatchLimits
    /// How many completions are scored by the trainer each time the sampler has got new weights, at least 1.
    public var comparedCompletions: Int
    /// The maximum size of one request in bytes, counted as JSON.
    public var requestBytes: Int
    /// Whether objectives that the service computes itself are left to it, which saves a pass a step
    /// and costs some measuring at connection.
    public var usesBuiltInLosses: Bool
    /// Whether adapters stay loaded after use: a JAX cluster of SkyRL breaks if one is unloaded, because only its first process is
    /// notified.
    public var keepsAdapters: Bool

    /// An adapter of rank 32 with the limits of `MismatchLimits`.
    public init(
        rank: Int = 32, seed: Int = 0, clipping: Clipping = .required, mismatch: MismatchLimits = MismatchLimits(),
        comparedCompletions: Int = 64, requestBytes: Int = 4 << 20, usesBuiltInLosses: Bool = true,
        keepsAdapters: Bool = false
    ) {
        self.rank = rank
        self.seed = seed
        self.clipping = clipping
        self.mismatch = mismatch
        self.comparedCompletions = comparedCompletions
        self.requestBytes = requestBytes
        self.usesBuiltInLosses = usesBuiltInLosses
        self.keepsAdapters = keepsAdapters
    }

    var limits: RequestLimits { RequestLimits(bytes: requestBytes) }
    var adapter: CreateModel.LoRA { CreateModel.LoRA(rank: rank, seed: seed) }
}
