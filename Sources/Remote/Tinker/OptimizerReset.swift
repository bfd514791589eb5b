import Autodidact
import Foundation

/// Gives a model a fresh optimiser at a service that loads weights only together with theirs, as SkyRL-tx 0.3.0 does.
///
/// A step of length 0 along a zero gradient, with β₁ = β₂ = 0, clears both moments of Adam. The service keeps counting steps, so its
/// bias correction is that of step t while a fresh optimiser is at step k. Learning rate and ε of each later step make up for that.
struct OptimizerReset: Sendable, Hashable, Codable {
    /// The steps that the weights had made when the moments were last cleared.
    let step: Int
    /// How often they were cleared: the service counts each time as a step.
    let count: Int

    /// Clears the moments of a model and leaves its weights as they are.
    ///
    /// - Parameter tokens: Some tokens of the vocabulary, at least two different ones.
    static func clearMoments(of model: RemoteModel, tokens: [TokenID]) async throws {
        try await ProbeBench(on: model, tokens: tokens).stepWithoutGradient(rate: 0, momentum: 0)
    }

    /// The parameters that make the service move the weights as a fresh optimiser with the given parameters would.
    ///
    /// Adam moves by η (m / a) / (√v / b + ε), with a = 1 − β₁ⁿ and b = √(1 − β₂ⁿ) at step n. So ε′ = ε b_k / b_t, and
    /// η′ = η (a_t / a_k) (b_k / b_t).
    ///
    /// - Parameter number: Which step of the weights it is, from 1 up.
    func corrected(_ adam: OptimStep.Adam, atStep number: Int) -> OptimStep.Adam {
        let (k, t) = (Double(number) - Double(step), Double(number) + Double(count))
        func ratio(_ beta: Float) -> Double { (1 - pow(Double(beta), k)) / (1 - pow(Double(beta), t)) }
        let (first, second) = (ratio(adam.beta1), ratio(adam.beta2).squareRoot())
        return OptimStep.Adam(
            learningRate: adam.learningRate * Float(second / first), beta1: adam.beta1, beta2: adam.beta2, eps: adam.eps * Float(second),
            weightDecay: adam.weightDecay, gradClipNorm: adam.gradClipNorm)
    }
}

/// Measures how a service can give saved weights a fresh optimiser.
struct ResetProbe {
    /// The method that works at the service.
    enum Method: Sendable {
        /// The service loads weights alone.
        case loading
        /// `OptimizerReset`.
        case clearing
        /// Neither.
        case unsupported
    }

    let session: Session
    let adapter: CreateModel.LoRA
    /// Some tokens of the vocabulary, at least two different ones.
    let tokens: [TokenID]

    /// A scratch adapter learns with momentum and is saved; another takes its weights and makes a step without gradient.
    ///
    /// Momentum that was loaded with the weights moves it by a good part of the first step.
    func method() async throws -> Method {
        let first = try await session.model(adapter)
        var bench = ProbeBench(on: first, tokens: tokens)
        _ = try await bench.calibrate()
        let before = try await bench.reading()
        try await bench.push(ProbeBench.unit, at: before)
        _ = try await first.step(bench.adam(momentum: Self.momentum), isDeduplicated: false)
        let moved = try await bench.reading() - before
        let path = try await first.save(as: "probe")
        try await first.unload()

        for method in [Method.loading, .clearing] {
            let second = try await session.model(adapter, loading: path, optimizer: method == .clearing)
            let other = ProbeBench(on: second, tokens: tokens)
            let loaded = try await other.reading()
            if method == .clearing { try await OptimizerReset.clearMoments(of: second, tokens: tokens) }
            try await other.stepWithoutGradient(rate: bench.rate, momentum: Self.momentum)
            let drift = try await other.reading() - loaded
            try await second.unload()
            if abs(drift) < abs(moved) / 5 { return method }
        }
        return .unsupported
    }

    private static let momentum: Float = 0.9
}

extension ProbeBench {
    /// A service skips a step before which no pass was made, so this makes one whose gradient is 0.
    fileprivate func stepWithoutGradient(rate: Float, momentum: Float) async throws {
        try await push([[Entry(positions: Self.short, advantage: 0)]], at: 0)
        _ = try await model.step(adam(rate: rate, momentum: momentum), isDeduplicated: false)
    }
}
