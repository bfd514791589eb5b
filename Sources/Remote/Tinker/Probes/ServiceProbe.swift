import Autodidact
import Texts

/// Measures a service's behaviour with small known computations on scratch adapters.
///
/// Weight decay is not tried: on SkyRL a step with it shrinks every adapter of the service, those of others too.
struct ServiceProbe {
    let session: Session
    let adapter: CreateModel.LoRA
    /// Some tokens of the vocabulary, at least two different ones.
    let tokens: [TokenID]
    /// Whether to measure which objectives the service computes itself.
    var measuresBuiltIns = true

    /// All traits.
    ///
    /// - Throws: `TinkerError`; `.unsupported` if the service scales gradients in an unknown way, so that no objective can be sent exactly.
    func traits() async throws -> ServiceTraits {
        let work = LongWork("testing the service", of: 0, isCountedBelow: false)
        defer { work.end() }
        let deduplicates = try await onScratch { model in
            // SkyRL keeps the gradients of the slot's previous adapter; a step of length 0 clears them.
            let bench = ProbeBench(on: model, tokens: tokens)
            try await bench.push(ProbeBench.unit, at: try await bench.reading())
            return try await model.deduplicatesRequests(bench.adam(rate: 0))
        }
        return try await onScratch { model in
            var bench = ProbeBench(on: model, tokens: tokens)
            let plain = try await bench.calibrate()
            let (readings, unit) = try await bench.readings(after: plain)
            guard let divisor = readings.divisor else {
                throw TinkerError.unsupported(
                    url: session.address.url, what: "sums of losses, or any known mean of them (\(readings))",
                    remedy: "a service that scales gradients in another way cannot compute objectives exactly")
            }
            let clips = try await clipsGradients(on: bench, unit: unit, divisor: divisor)
            let sampler = try await SamplerProbe(model: model, tokens: tokens).traits()
            let builtIns =
                measuresBuiltIns ? try await BuiltInProbe(bench: bench, unit: unit, divisor: divisor).losses() : BuiltInLosses()
            return ServiceTraits(
                divisor: divisor, deduplicatesRequests: deduplicates, clipsGradients: clips,
                readsPrompts: sampler.readsPrompts, repeatsSamples: sampler.repeatsSamples,
                reportsOwnDistribution: sampler.reportsOwnDistribution, builtIns: builtIns)
        }
    }

    /// Runs `body` with a scratch adapter, which is unloaded afterwards.
    private func onScratch<Result>(_ body: (RemoteModel) async throws -> Result) async throws -> Result {
        let model = try await session.model(adapter)
        let result = try await body(model)
        try await model.unload()
        return result
    }

    /// The effect of a plain step is the rate times the squared norm of the gradient, so the norm is known; a quarter of it is asked for.
    private func clipsGradients(on bench: ProbeBench, unit: Double, divisor: LossDivisor) async throws -> Bool {
        let alone = LossDivisor.Extent.of([ProbeBench.short])
        let divided = divisor.value(positions: ProbeBench.short, request: alone, step: alone)
        // effect = rate · |g|²/d, and the gradient that the service has is g/d.
        let norm = (unit / (Double(bench.rate) * divided)).squareRoot()
        let clipped = try await bench.effect(of: ProbeBench.unit, clip: Float(norm / 4))
        return clipped < unit / 2
    }
}

/// The behaviour of a service, as measured on connecting.
struct ServiceTraits: Sendable, Hashable, Codable {
    /// The divisor of gradients.
    var divisor: LossDivisor
    /// Whether the service deduplicates requests by `seq_id`, so that they may be retried.
    var deduplicatesRequests: Bool
    /// Whether `grad_clip_norm` has an effect.
    var clipsGradients: Bool
    /// Whether the sampler gives logprobs of prompts.
    var readsPrompts: Bool
    /// Whether sample i of a request is drawn from its seed + i; otherwise no seed is sent.
    var repeatsSamples: Bool
    /// Whether the sampler's logprobs are those of the full vocabulary at temperature 1, even if it samples at another.
    var reportsOwnDistribution: Bool
    /// The losses that it computes as objectives do.
    var builtIns = BuiltInLosses()

    /// The divisor of a loss's gradients; nil if the loss cannot be used exactly.
    func divisor(of loss: LossName) -> LossDivisor? {
        switch loss {
        case .importanceSampling: divisor
        case .crossEntropy: builtIns.crossEntropy
        case .ppo: builtIns.ppo
        }
    }
}

/// The divisors of a service's other losses; nil for a loss that does not match its definition, or was not measured.
struct BuiltInLosses: Sendable, Hashable, Codable {
    /// Cross-entropy with weights of any sign and size.
    var crossEntropy: LossDivisor?
    /// PPO with ratios clipped at 0.8 and 1.2.
    var ppo: LossDivisor?
}
