import Autodidact
import Foundation

/// Measures a service's behaviour with small known computations on scratch adapters.
///
/// Weight decay is not tried: on SkyRL-tx 0.3.0 a step with it shrinks every adapter of the service, those of others too.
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
        let deduplicates = try await onScratch { model in
            // SkyRL-tx 0.3.0 keeps the gradients of the slot's previous adapter; a step of length 0 clears them.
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
    /// Whether equal seeds give equal samples.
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

/// Small steps on a scratch adapter, by whose effect on one logprob a service's arithmetic is measured.
///
/// With β₁ = β₂ = 0 and an ε far above every gradient, Adam's step is lr/ε times the gradient, so effects are proportional to gradients.
/// Each measurement is a step and the same step back: half the difference is free of second-order terms, shows that negative advantages
/// count as positive ones do, and leaves the adapter about where it was.
struct ProbeBench {
    /// A sequence of the bench: its length, and the advantage at the measured token.
    struct Entry: Sendable, Hashable {
        var positions: Int
        var advantage: Float
        /// A second token's advantage, too small to have an effect.
        var trace: Float = 0

        /// The step back.
        var reversed: Entry { Entry(positions: positions, advantage: -advantage, trace: -trace) }
    }

    /// A plain step.
    static let unit = [[Entry(positions: short, advantage: 1)]]

    /// Adam's ε, far above every gradient.
    private static let epsilon: Float = 1000
    /// Too small to be seen, not 0.
    static let trace: Float = 1e-6
    /// Positions of the measured sequence.
    static let short = 3

    let model: RemoteModel
    private let tokens: [TokenID]
    /// lr/ε.
    private(set) var rate: Float

    /// - Parameter tokens: Some tokens of the vocabulary, at least two different ones.
    init(on model: RemoteModel, tokens: [TokenID], rate: Float = 0.01) {
        precondition(Set(tokens).count > 1, "a probe needs two different tokens")
        (self.model, self.tokens, self.rate) = (model, tokens, rate)
    }

    private func text(_ positions: Int) -> [TokenID] { (0...positions).map { tokens[$0 % tokens.count] } }

    /// Settings of a step that is proportional to the gradient.
    func adam(rate: Float? = nil, momentum: Float = 0, clip: Float = 0) -> OptimStep.Adam {
        OptimStep.Adam(
            learningRate: (rate ?? self.rate) * Self.epsilon, beta1: momentum, beta2: 0, eps: Self.epsilon, weightDecay: 0,
            gradClipNorm: clip)
    }

    /// The measured logprob.
    func reading() async throws -> Float {
        let outcome = try await model.forward([[Datum(reading: text(Self.short), weights: [1, 1, 1])]])
        guard let logprobs = outcome.first?.outputs.first?.logprobs.data, logprobs.count == Self.short else {
            throw TinkerError.unreadable(
                url: model.session.address.url, field: "loss_fn_outputs", reason: "the logprobs of \(Self.short) positions are missing")
        }
        guard let value = logprobs[Self.short - 1], value.isFinite else {
            throw TinkerError.notFinite(url: model.session.address.url, field: "loss_fn_outputs.0.logprobs")
        }
        return value
    }

    /// Adds the gradient of requests of entries.
    ///
    /// - Parameter logprob: The measured logprob, sent as that of the behaviour policy.
    func push(_ requests: [[Entry]], at logprob: Float, loss: LossName = .importanceSampling) async throws {
        let chunks = requests.map { entries in entries.map { datum($0, at: logprob, loss: loss) } }
        _ = try await model.forwardBackward(chunks, loss: loss, isDeduplicated: false)
    }

    private func datum(_ entry: Entry, at logprob: Float, loss: LossName) -> Datum {
        var advantages = [Float](repeating: 0, count: entry.positions)
        var logprobs = advantages
        (advantages[Self.short - 1], logprobs[Self.short - 1]) = (entry.advantage, logprob)
        advantages[0] = entry.trace
        if loss == .crossEntropy { return Datum(reading: text(entry.positions), weights: advantages) }
        return Datum(reading: text(entry.positions), logprobs: logprobs, advantages: advantages)
    }

    /// How much a step on these requests moves the measured logprob.
    ///
    /// - Parameter shift: How far above the logprob the behaviour policy's is stated to be, so that the ratio is exp(−shift).
    func move(by requests: [[Entry]], loss: LossName = .importanceSampling, shift: Float = 0) async throws -> Double {
        let before = try await reading()
        return Double(try await reading(after: requests, at: before + shift, loss: loss)) - Double(before)
    }

    /// The measured logprob after a step on these requests.
    private func reading(after requests: [[Entry]], at logprob: Float, loss: LossName, clip: Float = 0) async throws -> Float {
        try await push(requests, at: logprob, loss: loss)
        _ = try await model.step(adam(clip: clip), isDeduplicated: false)
        return try await reading()
    }

    /// How much steps on these requests move it, as half the difference of a step and the same step back.
    func effect(of requests: [[Entry]], loss: LossName = .importanceSampling, clip: Float = 0) async throws -> Double {
        let before = try await reading()
        let between = try await reading(after: requests, at: before, loss: loss, clip: clip)
        let after = try await reading(after: requests.map { $0.map(\.reversed) }, at: between, loss: loss, clip: clip)
        return (2 * Double(between) - Double(before) - Double(after)) / 2
    }

    /// Finds a rate at which a plain step has an effect that is well above rounding and well below saturation; returns the effect.
    mutating func calibrate() async throws -> Double {
        for _ in 0..<8 {
            let effect = try await effect(of: Self.unit)
            if (0.05...0.5).contains(effect) { return effect }
            let factor = effect > 1e-5 ? min(max(0.2 / effect, 0.01), 100) : (effect < -1e-5 ? 0.01 : 100)
            rate *= Float(factor)
        }
        throw TinkerError.unsupported(
            url: model.session.address.url, what: "training: a gradient step does not change the logprob that it trains",
            remedy: "check that forward_backward with importance_sampling and optim_step work there")
    }

    /// All readings of a loss, and a plain step's effect, which was `unit` before.
    ///
    /// Effects change as an adapter moves away from its initial weights, by a third on a small model. If no divisor explains the readings,
    /// they are taken once more, each with a fresh measurement of the unit effect.
    func readings(of loss: LossName = .importanceSampling, after unit: Double) async throws -> (ProbeReadings, unit: Double) {
        let first = try await readings(of: loss, unit: unit)
        if first.divisor != nil { return (first, unit) }
        return (try await readings(of: loss, unit: nil), try await effect(of: Self.unit, loss: loss))
    }

    /// All readings of a loss, as shares of a plain step's effect.
    ///
    /// - Parameter unit: That effect; nil measures it anew before each reading.
    private func readings(of loss: LossName, unit: Double?) async throws -> ProbeReadings {
        let short = Entry(positions: Self.short, advantage: 1)
        let second = Entry(positions: ProbeReadings.second, advantage: 0, trace: Self.trace)
        func share(_ requests: [[Entry]]) async throws -> Double {
            let plain = if let unit { unit } else { try await effect(of: Self.unit, loss: loss) }
            return try await effect(of: requests, loss: loss) / plain
        }
        return ProbeReadings(
            long: try await share([[Entry(positions: ProbeReadings.long, advantage: 1)]]),
            beside: try await share([[short, second]]), apart: try await share([[short], [second]]),
            traced: try await share([[Entry(positions: Self.short, advantage: 1, trace: Self.trace)]]),
            half: try await share([[Entry(positions: Self.short, advantage: 0.5)]]))
    }
}

/// Effects on the bench as shares of that of one short sequence, and the divisor that explains them.
struct ProbeReadings: Sendable, Hashable {
    /// One sequence four times as long.
    var long: Double
    /// A second sequence of many positions in the same request.
    var beside: Double
    /// That second sequence in a request of its own.
    var apart: Double
    /// A second token with a trace of an advantage.
    var traced: Double
    /// Half the advantage.
    var half: Double

    /// Positions of the long sequence, and of the second one.
    static let long = 12
    static let second = 27

    /// The readings that a divisor predicts.
    init(_ divisor: LossDivisor) {
        func share(_ positions: Int, request: [Int], step: [Int]) -> Double {
            let short = ProbeBench.short
            let alone = LossDivisor.Extent.of([short])
            return divisor.value(positions: short, request: alone, step: alone)
                / divisor.value(positions: positions, request: .of(request), step: .of(step))
        }
        let (short, second) = (ProbeBench.short, Self.second)
        self.init(
            long: share(Self.long, request: [Self.long], step: [Self.long]),
            beside: share(short, request: [short, second], step: [short, second]),
            apart: share(short, request: [short], step: [short, second]), traced: 1, half: 0.5)
    }

    init(long: Double, beside: Double, apart: Double, traced: Double, half: Double) {
        (self.long, self.beside, self.apart, self.traced, self.half) = (long, beside, apart, traced, half)
    }

    /// The divisor that explains the readings; nil if none or several do.
    var divisor: LossDivisor? {
        let fitting = LossDivisor.known.filter { isClose(to: ProbeReadings($0)) }
        return fitting.count == 1 ? fitting[0] : nil
    }

    /// Predictions differ by a factor of two or more; measurements in coarse formats err by less than a quarter.
    private func isClose(to other: ProbeReadings) -> Bool {
        [\ProbeReadings.long, \.beside, \.apart, \.traced, \.half].allSatisfy { path in
            let (measured, predicted) = (self[keyPath: path], other[keyPath: path])
            return measured > predicted * 0.75 && measured < predicted * 1.3
        }
    }
}

extension ProbeReadings: CustomStringConvertible {
    /// A description for messages.
    var description: String {
        "\(Self.long) positions instead of \(ProbeBench.short): ×\(long.inWords); beside another sequence: ×\(beside.inWords); "
            + "with another in its own request: ×\(apart.inWords); with a trace of a second advantage: ×\(traced.inWords); "
            + "half the advantage: ×\(half.inWords)"
    }
}

/// Measures whether a service's cross-entropy and PPO match their definitions, so that objectives may be left to them.
struct BuiltInProbe {
    let bench: ProbeBench
    /// The effect of a plain step of importance sampling, and its divisor.
    let unit: Double
    let divisor: LossDivisor

    /// How far an effect may be from its expected value: coarse formats, and a logprob that has moved a little since `unit` was measured.
    private static let tolerance = 0.6...1.6

    func losses() async throws -> BuiltInLosses {
        BuiltInLosses(crossEntropy: try await crossEntropy(), ppo: try await ppo())
    }

    /// Half the weight must have half the effect before a negative one is tried: SkyRL-tx 0.3.0 divides by the sum of the weights, at
    /// least 1e-9, so that negative weights blow a model up.
    private func crossEntropy() async throws -> LossDivisor? {
        do {
            let whole = try await bench.move(by: ProbeBench.unit, loss: .crossEntropy)
            let half = try await bench.move(by: [[ProbeBench.Entry(positions: ProbeBench.short, advantage: 0.5)]], loss: .crossEntropy)
            // Back to the logprob at which effects were measured: they fall as a logprob rises.
            let back = ProbeBench.Entry(positions: ProbeBench.short, advantage: Float(-(whole + half) / unit))
            _ = try await bench.move(by: [[back]])
            guard whole > 0, (0.35...0.65).contains(half / whole) else { return nil }
        } catch let error as TinkerError {
            // A service may lack the loss.
            guard error.isAboutRequest else { throw error }
            return nil
        }
        return try await reading(of: .crossEntropy)?.divisor
    }

    /// The bounds lie between ratios that have an effect and ratios that have none.
    private func ppo() async throws -> LossDivisor? {
        do {
            guard let (divisor, base) = try await reading(of: .ppo) else { return nil }
            for (ratio, sign, hasEffect) in [(1.17, 1.0, true), (1.24, 1, false), (0.83, -1, true), (0.77, -1, false)] {
                let entry = ProbeBench.Entry(positions: ProbeBench.short, advantage: Float(sign))
                let moved = try await bench.move(by: [[entry]], loss: .ppo, shift: -Float(log(ratio))) / (base * sign)
                guard hasEffect ? Self.tolerance.contains(moved / ratio) : abs(moved) < 0.3 else { return nil }
            }
            return divisor
        } catch let error as TinkerError {
            guard error.isAboutRequest else { throw error }
            return nil
        }
    }

    /// How the loss is divided, and the effect of its plain step, if that is as long as one of importance sampling, each for its divisor.
    private func reading(of loss: LossName) async throws -> (divisor: LossDivisor, effect: Double)? {
        let first = try await bench.effect(of: ProbeBench.unit, loss: loss)
        guard first > 0 else { return nil }
        let (readings, own) = try await bench.readings(of: loss, after: first)
        guard let known = readings.divisor else { return nil }
        let alone = LossDivisor.Extent.of([ProbeBench.short])
        func divided(_ divisor: LossDivisor) -> Double { divisor.value(positions: ProbeBench.short, request: alone, step: alone) }
        return Self.tolerance.contains(own * divided(known) / (unit * divided(divisor))) ? (known, own) : nil
    }
}

/// Measures the behaviour of a service's sampler on a scratch adapter.
struct SamplerProbe {
    let model: RemoteModel
    let tokens: [TokenID]

    /// Tokens of a sample, and samples: enough that they are not the same by chance.
    private static let length = 8
    private static let samples = 16
    /// How far two computations of a logprob may differ in coarse formats, mean |Δ| in nats.
    private static let tolerance = 0.1

    /// The traits that concern the sampler.
    func traits() async throws -> (readsPrompts: Bool, repeatsSamples: Bool, reportsOwnDistribution: Bool) {
        let path = try await model.push(as: "probe")
        func request(temperature: Float, promptLogprobs: Bool) -> Sample {
            Sample(
                numSamples: promptLogprobs ? 1 : Self.samples, prompt: ModelInput(tokens),
                params: .init(maxTokens: Self.length, seed: 7, stop: [], temperature: temperature, topK: -1, topP: 1), modelPath: path,
                promptLogprobs: promptLogprobs)
        }
        let first = try await sequences(request(temperature: 1, promptLogprobs: false))
        let again = try await sequences(request(temperature: 1, promptLogprobs: false))
        let cold = try await sequences(request(temperature: 0.25, promptLogprobs: false))
        return (
            try await readsPrompts(request(temperature: 1, promptLogprobs: true)), first.map(\.tokens) == again.map(\.tokens),
            try await areOwn(cold)
        )
    }

    private func sequences(_ request: Sample) async throws -> [Sample.Outcome.Sequence] {
        let sequences = try await model.sample([request]).first?.sequences ?? []
        guard sequences.count == Self.samples, sequences.allSatisfy({ !$0.tokens.isEmpty }) else {
            throw TinkerError.unreadable(url: model.session.address.url, field: "sequences", reason: "samples are missing")
        }
        return sequences
    }

    /// A service without prompt logprobs may reject the request, or omit them.
    private func readsPrompts(_ request: Sample) async throws -> Bool {
        do {
            return try await model.sample([request]).first?.logprobs(ofPrompt: tokens.count) != nil
        } catch let error as TinkerError {
            guard error.isAboutRequest else { throw error }
            return false
        }
    }

    private func areOwn(_ cold: [Sample.Outcome.Sequence]) async throws -> Bool {
        let sampler = cold.map { ($0.logprobs ?? []).compactMap(\.self) }
        guard zip(sampler, cold).allSatisfy({ $0.count == $1.tokens.count }) else { return false }
        let sequences = cold.map { ScoredSequence(context: tokens, targets: $0.tokens) }
        let trainer = try await TinkerPolicy.logprobs(of: sequences, by: model, limits: RequestLimits())
        return MismatchReading(sampler: sampler.flatMap(\.self), trainer: trainer.flatMap(\.self)).meanAbsolute < Self.tolerance
    }
}

extension Sample.Outcome {
    /// The logprobs of a prompt's tokens from the second on; nil if any is missing.
    ///
    /// Services give them from the second token on, or from the first on with null for it.
    func logprobs(ofPrompt count: Int) -> [Float]? {
        guard let given = promptLogprobs, given.count == count || given.count == count - 1 else { return nil }
        let known = given.suffix(count - 1).compactMap(\.self).filter(\.isFinite)
        return known.count == count - 1 ? known : nil
    }
}
