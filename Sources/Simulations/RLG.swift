import Foundation
package import Randomness

/// A mixture of round Gaussians in the plane, about which a denoiser's answers are known in closed form.
package struct GaussianMixture: Sendable {
    /// One Gaussian, with the same variance in every direction.
    package struct Part: Sendable {
        package let weight: Double
        package let mean: SIMD2<Double>
        package let variance: Double

        package init(weight: Double, mean: SIMD2<Double>, variance: Double) {
            self.weight = weight
            self.mean = mean
            self.variance = variance
        }
    }

    /// The output of a perfect denoiser for a noisy point.
    package struct Denoising: Sendable {
        /// The log density of the noisy point, nats.
        package let logDensity: Double
        /// The clean point to expect: E[x₀ | x].
        let clean: SIMD2<Double>
        /// How the clean point spreads as the noisy one moves: its divergence.
        let divergence: Double
    }

    /// Their weights sum to 1.
    package let parts: [Part]

    package init(parts: [Part]) { self.parts = parts }

    /// The mixture times exp(slope · x), the limit of reinforcement learning with a linear reward; `slope` is the reward's slope divided by
    /// the coefficient of the KL penalty.
    package func tilted(by slope: SIMD2<Double>) -> GaussianMixture {
        let weights = parts.map { $0.weight * exp((slope * $0.mean).sum() + $0.variance * (slope * slope).sum() / 2) }
        let sum = weights.reduce(0, +)
        return GaussianMixture(
            parts: zip(parts, weights).map { Part(weight: $1 / sum, mean: $0.mean + $0.variance * slope, variance: $0.variance) })
    }

    /// Denoises x = (1 − t) x₀ + t ε, with ε standard normal and t in 0…1.
    package func denoised(_ x: SIMD2<Double>, at t: Double) -> Denoising {
        var density = 0.0
        var clean = SIMD2<Double>.zero
        var score = SIMD2<Double>.zero
        var spread = 0.0
        var product = 0.0
        for part in parts {
            let variance = (1 - t) * (1 - t) * part.variance + t * t
            let offset = x - (1 - t) * part.mean
            let weight = part.weight * exp(-(offset * offset).sum() / (2 * variance)) / (2 * .pi * variance)
            let gain = (1 - t) * part.variance / variance
            let ownClean = part.mean + gain * offset
            density += weight
            clean += weight * ownClean
            score -= weight * offset / variance
            spread += 2 * weight * gain
            product -= weight * (ownClean * offset).sum() / variance
        }
        clean = clean / density
        score = score / density
        // ∇·E = E[∇·x₀] + E[x₀ · s] − E[x₀] · E[s], over the parts that x may come from
        return Denoising(
            logDensity: log(density), clean: clean, divergence: (spread + product) / density - (clean * score).sum())
    }

    /// A point.
    package func sample(using generator: inout KeyedGenerator) -> SIMD2<Double> {
        var draw = generator.uniform()
        var place = 0
        while place < parts.count - 1, draw >= parts[place].weight { (draw, place) = (draw - parts[place].weight, place + 1) }
        return parts[place].mean + parts[place].variance.squareRoot() * SIMD2(generator.normal(), generator.normal())
    }
}

/// Samples from two denoisers at once: the base, and that which reinforcement learning made of it.
package struct GuidedSampler: Sendable {
    let base: GaussianMixture
    let tuned: GaussianMixture
    /// w: 0 is the base, 1 the tuned model, above 1 goes beyond it.
    let scale: Double

    /// The final noise level of the sampler; it is above 0 because the density cannot be computed without noise.
    package static let end = 0.005

    package init(base: GaussianMixture, tuned: GaussianMixture, scale: Double) {
        self.base = base
        self.tuned = tuned
        self.scale = scale
    }

    // swift-format-ignore
    /// A sample, and its log density under the sampler (the flow's change of volume, integrated along the way).
    package func sample(steps: Int, using generator: inout KeyedGenerator) -> (x: SIMD2<Double>, logDensity: Double) {
        func velocity(_ x: SIMD2<Double>, _ t: Double) -> (v: SIMD2<Double>, divergence: Double) {
            let reference = base.denoised(x, at: t)
            let aligned = tuned.denoised(x, at: t)
            let clean = reference.clean + scale * (aligned.clean - reference.clean)           // v_ref + w (v_rl − v_ref)
            let divergence = reference.divergence + scale * (aligned.divergence - reference.divergence)
            return ((x - clean) / t, (2 - divergence) / t)
        }
        var x = SIMD2(generator.normal(), generator.normal())                                 // x₁ ~ N(0, I)
        var logDensity = -(x * x).sum() / 2 - log(2 * .pi)
        for step in 0..<steps {
            // Shorter steps towards the end; each by the classical method of Runge and Kutta.
            func time(_ step: Int) -> Double { Self.end + (1 - Self.end) * pow(1 - Double(step) / Double(steps), 2) }
            let t = time(step)
            let h = time(step + 1) - time(step)
            let a = velocity(x, t), b = velocity(x + h / 2 * a.v, t + h / 2)
            let c = velocity(x + h / 2 * b.v, t + h / 2), d = velocity(x + h * c.v, t + h)
            x += h / 6 * (a.v + 2 * b.v + 2 * c.v + d.v)
            logDensity -= h / 6 * (a.divergence + 2 * b.divergence + 2 * c.divergence + d.divergence)
        }
        return (x, logDensity)
    }
}
