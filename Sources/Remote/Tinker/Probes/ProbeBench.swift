import Autodidact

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
