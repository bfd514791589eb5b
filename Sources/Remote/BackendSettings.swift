public import Autodidact

/// The settings for sampling and training remote models: `backend.` among a run's settings.
public struct BackendSettings: SettingsGroup {
    /// The kind of backend that a model runs on.
    public enum Place: String, Sendable, Hashable, CaseIterable {
        /// On this machine.
        case here
        /// At a training service.
        case service
        /// At an OpenAI-compatible endpoint.
        case endpoint
    }

    /// The timeout of one request in seconds; 0 for the backend's default.
    @Setting("timeout of one request in seconds; 0 = 60 at a training service, which queues requests, and 600 at an endpoint", 0...86_400)
    public var requestSeconds = 0
    /// How long a server may be unreachable or busy, in seconds.
    @Setting("seconds to retry a server that is unreachable or busy; if unset, 10 for one that never accepted a connection", 0...86_400)
    public var patienceSeconds = 300
    /// The maximum number of concurrent requests.
    @Setting("endpoint: concurrent requests", 1...64) public var connections = 8
    /// The token budget of each model.
    @Setting("endpoint: token budget of each model, prompts included, after which requests stop; 0 = no limit", 0...1_000_000_000_000)
    public var tokenBudget = 0
    /// The reasoning effort of a model that reasons.
    @Setting("endpoint: the reasoning_effort of requests, such as none, low or high; empty = the endpoint's default")
    public var reasoningEffort = ""
    /// A directory with the base model's tokenizer.
    @Setting("service: directory with config.json and tokenizer.json of the base model; empty = the base model's, if that is local")
    public var tokenizer = ""
    /// The rank of the adapter.
    @Setting("service: rank of the adapter that is trained", 1...AdapterSettings.largestRank) public var rank = 32
    /// Whether gradients must be clipped if a step asks for it.
    @Setting("service: if it cannot clip gradients: required = refuse steps that ask for it, if-supported = step without")
    public var clipping = TinkerOptions.Clipping.required
    /// The action if sampler and trainer disagree.
    @Setting("service: if sampler and trainer disagree: show, truncate (importance weights), or stop the run")
    public var mismatch = MismatchLimits.Action.stop
    /// The limit on mean |Δ|, nats.
    @Setting("service: mean |Δ| of logprobs, in nats, beyond which they disagree", 0...100) public var mismatchMean = 0.05
    /// The limit on the largest |Δ|, nats.
    @Setting("service: largest |Δ| of logprobs, in nats, beyond which they disagree", 0...1_000) public var mismatchLargest = 3.0
    /// The limit on k3, nats.
    @Setting("service: k3 estimate of the KL, in nats, beyond which they disagree", 0...100) public var mismatchK3 = 0.02
    /// The largest importance weight of `truncate`.
    @Setting("service: truncate: the largest importance weight", 1...1_000) public var truncation: Float = 2
    /// How many completions the trainer scores after each push.
    @Setting("service: completions that the trainer scores each time the sampler has new weights", 1...CountLimits.items)
    public var comparedCompletions = 64
    /// Bytes of one request.
    @Setting("service: maximum size of one request in bytes", 65_536...268_435_456) public var requestBytes = 4_194_304
    /// Whether the service computes objectives that it knows.
    @Setting("service: whether to use its built-in losses if a probe confirms them, which saves one pass per step")
    public var builtInLosses = true
    /// Whether adapters stay loaded at the service after use.
    @Setting("service: whether adapters stay loaded after use, as JAX clusters of SkyRL need")
    public var keepsAdapters = false

    /// The defaults.
    public init() {}

    /// Rejects settings that have no effect on the given backends.
    public func validate(for places: Set<Place>) throws(SettingsError) {
        let defaults = Self()
        let elsewhere: Set<Place> = [.service, .endpoint]
        let used: [(key: String, isSet: Bool, places: Set<Place>)] = [
            ("requestSeconds", requestSeconds != defaults.requestSeconds, elsewhere),
            ("patienceSeconds", patienceSeconds != defaults.patienceSeconds, elsewhere),
            ("connections", connections != defaults.connections, [.endpoint]),
            ("tokenBudget", tokenBudget != defaults.tokenBudget, [.endpoint]),
            ("reasoningEffort", reasoningEffort != defaults.reasoningEffort, [.endpoint]),
            ("tokenizer", tokenizer != defaults.tokenizer, [.service]), ("rank", rank != defaults.rank, [.service]),
            ("clipping", clipping != defaults.clipping, [.service]), ("mismatch", mismatch != defaults.mismatch, [.service]),
            ("mismatchMean", mismatchMean != defaults.mismatchMean, [.service]),
            ("mismatchLargest", mismatchLargest != defaults.mismatchLargest, [.service]),
            ("mismatchK3", mismatchK3 != defaults.mismatchK3, [.service]), ("truncation", truncation != defaults.truncation, [.service]),
            ("comparedCompletions", comparedCompletions != defaults.comparedCompletions, [.service]),
            ("requestBytes", requestBytes != defaults.requestBytes, [.service]),
            ("builtInLosses", builtInLosses != defaults.builtInLosses, [.service]),
            ("keepsAdapters", keepsAdapters != defaults.keepsAdapters, [.service]),
        ]
        for (key, isSet, its) in used where isSet && its.isDisjoint(with: places) {
            let names = its.map { ($0 == .endpoint ? "an " : "a ") + $0.rawValue }.sorted().joined(separator: " or ")
            throw .noEffect(key: "backend." + key, because: "it is for models at \(names)")
        }
    }

    /// Rejects `truncation` unless `mismatch` is `truncate`.
    public func validateTogether() throws(SettingsError) {
        if truncation != Self().truncation && mismatch != .truncate {
            throw .noEffect(key: "truncation", because: "mismatch is \(mismatch.rawValue)")
        }
    }

    /// For a training service; `seed` makes the adapter's first weights.
    public func tinkerOptions(seed: Int) -> TinkerOptions {
        TinkerOptions(
            rank: rank, seed: seed, clipping: clipping,
            mismatch: MismatchLimits(
                action: mismatch, meanAbsolute: mismatchMean, maximum: mismatchLargest, k3: mismatchK3, truncation: truncation),
            comparedCompletions: comparedCompletions, requestBytes: requestBytes, usesBuiltInLosses: builtInLosses,
            keepsAdapters: keepsAdapters)
    }

    /// For an endpoint.
    public func openAIOptions(form: OpenAIOptions.Form) -> OpenAIOptions {
        var options = OpenAIOptions(form: form, connections: connections, tokenBudget: tokenBudget)
        options.reasoningEffort = reasoningEffort.isEmpty ? nil : reasoningEffort
        return options
    }

    /// The timeouts for a backend.
    public func pacing(at place: Place, clock: any WorldClock) -> Pacing {
        var pacing = Pacing(clock: clock)
        pacing.patience = .seconds(patienceSeconds)
        // A user who sets it may be waiting for a server that is still starting.
        if patienceSeconds != Self().patienceSeconds { pacing.firstContact = pacing.patience }
        pacing.attempt = .seconds(requestSeconds > 0 ? requestSeconds : place == .endpoint ? 600 : 60)
        return pacing
    }
}
