import Autodidact
import Foundation
import Randomness

/// A mixture of round Gaussians in the plane, about which a denoiser's answers are known in closed form.
struct GaussianMixture: Sendable {
    /// One Gaussian, with the same variance in every direction.
    struct Part: Sendable {
        let weight: Double
        let mean: SIMD2<Double>
        let variance: Double
    }

    /// The output of a perfect denoiser for a noisy point.
    struct Denoising: Sendable {
        /// The log density of the noisy point, nats.
        let logDensity: Double
        /// The clean point to expect: E[x₀ | x].
        let clean: SIMD2<Double>
        /// How the clean point spreads as the noisy one moves: its divergence.
        let divergence: Double
    }

    /// Their weights sum to 1.
    let parts: [Part]

    /// The mixture times exp(slope · x), the limit of reinforcement learning with a linear reward; `slope` is the reward's slope divided by
    /// the coefficient of the KL penalty.
    func tilted(by slope: SIMD2<Double>) -> GaussianMixture {
        let weights = parts.map { $0.weight * exp((slope * $0.mean).sum() + $0.variance * (slope * slope).sum() / 2) }
        let sum = weights.reduce(0, +)
        return GaussianMixture(
            parts: zip(parts, weights).map { Part(weight: $1 / sum, mean: $0.mean + $0.variance * slope, variance: $0.variance) })
    }

    /// Denoises x = (1 − t) x₀ + t ε, with ε standard normal and t in 0…1.
    func denoised(_ x: SIMD2<Double>, at t: Double) -> Denoising {
        var (density, clean, score) = (0.0, SIMD2<Double>.zero, SIMD2<Double>.zero)
        var (spread, product) = (0.0, 0.0)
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
        (clean, score) = (clean / density, score / density)
        // ∇·E = E[∇·x₀] + E[x₀ · s] − E[x₀] · E[s], over the parts that x may come from
        return Denoising(
            logDensity: log(density), clean: clean, divergence: (spread + product) / density - (clean * score).sum())
    }

    /// A point.
    func sample(using generator: inout KeyedGenerator) -> SIMD2<Double> {
        var (draw, place) = (generator.uniform(), 0)
        while place < parts.count - 1, draw >= parts[place].weight { (draw, place) = (draw - parts[place].weight, place + 1) }
        return parts[place].mean + parts[place].variance.squareRoot() * SIMD2(generator.normal(), generator.normal())
    }
}

/// Samples from two denoisers at once: the base, and that which reinforcement learning made of it.
struct GuidedSampler: Sendable {
    let base: GaussianMixture
    let tuned: GaussianMixture
    /// w: 0 is the base, 1 the tuned model, above 1 goes beyond it.
    let scale: Double

    /// The final noise level of the sampler; it is above 0 because the density cannot be computed without noise.
    static let end = 0.005

    // swift-format-ignore
    /// A sample, and its log density under the sampler (the flow's change of volume, integrated along the way).
    func sample(steps: Int, using generator: inout KeyedGenerator) -> (x: SIMD2<Double>, logDensity: Double) {
        func velocity(_ x: SIMD2<Double>, _ t: Double) -> (v: SIMD2<Double>, divergence: Double) {
            let (reference, aligned) = (base.denoised(x, at: t), tuned.denoised(x, at: t))
            let clean = reference.clean + scale * (aligned.clean - reference.clean)           // v_ref + w (v_rl − v_ref)
            let divergence = reference.divergence + scale * (aligned.divergence - reference.divergence)
            return ((x - clean) / t, (2 - divergence) / t)
        }
        var x = SIMD2(generator.normal(), generator.normal())                                 // x₁ ~ N(0, I)
        var logDensity = -(x * x).sum() / 2 - log(2 * .pi)
        for step in 0..<steps {
            // Shorter steps towards the end; each by the classical method of Runge and Kutta.
            func time(_ step: Int) -> Double { Self.end + (1 - Self.end) * pow(1 - Double(step) / Double(steps), 2) }
            let (t, h) = (time(step), time(step + 1) - time(step))
            let a = velocity(x, t), b = velocity(x + h / 2 * a.v, t + h / 2)
            let c = velocity(x + h / 2 * b.v, t + h / 2), d = velocity(x + h * c.v, t + h)
            x += h / 6 * (a.v + 2 * b.v + 2 * c.v + d.v)
            logDensity -= h / 6 * (a.divergence + 2 * b.divergence + 2 * c.divergence + d.divergence)
        }
        return (x, logDensity)
    }
}

/// A study of whether guidance beyond the tuned model equals training with a weaker penalty, in a setting with exact solutions.
struct RLGStudy: StandaloneStudy {
    static let form = SystemEntry.Form.analysis
    static let family = "BeyondLanguage"
    static let summary = "mix base and tuned model while sampling, to make the tuning weaker or stronger"

    /// Distances in nats and rewards, in each setting.
    private static let figures = ["distance", "reward"].flatMap { [$0, $0 + ", one Gaussian", $0 + ", half the scale"] }

    var subject: String? { "Gaussian mixtures in the plane, with perfect denoisers" }

    var card: StudyCard {
        StudyCard(
            slug: "rlg", title: "RLG", arxiv: "2508.21016",
            claim: [
                .clause(
                    "Mixing the base model with the one that reinforcement learning made of it, while sampling, has the effect of "
                        + "another coefficient of the KL penalty.",
                    by: "acts like a weaker penalty", "is the same as a weaker penalty", "is the same as a stronger penalty",
                    "is exactly the same for one Gaussian"),
                .clause("A scale above 1 goes beyond the tuned model without training.", by: "has more reward"),
            ],
            planned: [
                "On Gaussian mixtures, guidance agrees well with the tilted distribution at small scales, and visibly less at 3.",
                "On images and text, reward rises with the scale, and true quality peaks between 1.3 and 2.",
            ],
            departures: ["Only the mixtures are studied, at scales of 0.5 and 2, with exact denoisers instead of trained ones."],
            baselines: .nothingToTune,
            units: Dictionary(uniqueKeysWithValues: Self.figures.map { ($0, .number(smallestEffect: 0.02)) }),
            quantity: StudyQuantity("distance", title: "KL from training with half the penalty, nats", unit: .number), curves: [],
            notes: [
                "Nothing is trained: base and tuned model are mixtures of four Gaussians under a linear reward, whose denoisers, optimal "
                    + "policies and densities are known in closed form, so that the distance is that of the method and not of a network.",
                "A guided step asks two models, so two samples of the tuned model cost as much as one guided sample; the better of two "
                    + "needs the reward, though, and guidance does not.",
                "Two distributions count as the same below 0.02 nats: fifty samples then tell them apart by one nat.",
                "Says nothing about images, nor about tuned models that are not at the optimum of their objective.",
            ], seeds: 50, draw: 1, pilot: StudyPilot(.partly, shows: 0.024))
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("acts like a weaker penalty", "tuned", over: "guided", on: "distance", weight: .core),
            .isBelow(0.02, "is the same as a weaker penalty", "guided", on: "distance", weight: .core),
            .isBelow(0.001, "is exactly the same for one Gaussian", "guided", on: "distance, one Gaussian", weight: .required),
            .exceeds("has more reward", "guided", over: "tuned", on: "reward", weight: .required),
            .isBelow(0.02, "is the same as a stronger penalty", "guided", on: "distance, half the scale", weight: .required),
            .exceeds("comes nearer than the better of two", "best of two", over: "guided", on: "distance", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let samples = scale.pick(1000, quick: 10)
        func arm(_ name: String, _ summary: String, _ draw: @escaping @Sendable (Setting, inout KeyedGenerator) -> Sample) -> StudyArm {
            .simulated(name, summary, settings: ["samples": "\(samples)"]) { seed in
                var measurements = Measurements()
                for (suffix, parts, scale) in [("", 4, 2.0), (", one Gaussian", 1, 2), (", half the scale", 4, 0.5)] {
                    let setting = Setting(parts: parts, scale: scale, key: seed)
                    let target = setting.base.tilted(by: scale * setting.slope)
                    var (generator, distance, reward) = (seed("samples").generator, 0.0, 0.0)
                    for _ in 0..<samples {
                        let sample = draw(setting, &generator)
                        distance += sample.logDensity - target.denoised(sample.x, at: sample.noise).logDensity
                        reward += (setting.slope * sample.x).sum()
                    }
                    measurements["distance" + suffix] = distance / Double(samples)
                    measurements["reward" + suffix] = reward / Double(samples)
                }
                measurements.rest(onProblems: samples)
                return measurements
            }
        }
        return [
            arm("tuned", "the tuned model alone") { $0.tunedSample(using: &$1) },
            arm("best of two", "the better of two samples of the tuned model") { $0.betterOfTwo(using: &$1) },
            arm("guided", "base and tuned model, mixed in each step") { setting, generator in
                let sampler = GuidedSampler(base: setting.base, tuned: setting.tuned, scale: setting.scale)
                let (x, logDensity) = sampler.sample(steps: 50, using: &generator)
                return Sample(x: x, logDensity: logDensity, noise: GuidedSampler.end)
            },
        ]
    }

    /// A point with its log density under its sampler, and the noise that is left in it.
    private struct Sample {
        var x: SIMD2<Double>
        var logDensity: Double
        var noise = 0.0
    }

    /// A base model, a reward, and the model that reinforcement learning converges to.
    private struct Setting {
        let base: GaussianMixture
        let tuned: GaussianMixture
        /// The slope of the reward over the coefficient of the penalty.
        let slope: SIMD2<Double>
        let scale: Double

        init(parts: Int, scale: Double, key: SeedTree) {
            var generator = key("mixture", parts).generator
            base = GaussianMixture(
                parts: (0..<parts).map { _ in
                    let mean = 1.5 * SIMD2(generator.normal(), generator.normal())
                    return GaussianMixture.Part(weight: 1 / Double(parts), mean: mean, variance: 0.1 + 0.4 * generator.uniform())
                })
            let angle = 2 * .pi * generator.uniform()
            slope = 0.7 * SIMD2(cos(angle), sin(angle))
            tuned = base.tilted(by: slope)
            self.scale = scale
        }

        func tunedSample(using generator: inout KeyedGenerator) -> Sample {
            let x = tuned.sample(using: &generator)
            return Sample(x: x, logDensity: tuned.denoised(x, at: 0).logDensity)
        }

        func betterOfTwo(using generator: inout KeyedGenerator) -> Sample {
            let two = [tunedSample(using: &generator), tunedSample(using: &generator)]
            var better = (slope * two[0].x).sum() > (slope * two[1].x).sum() ? two[0] : two[1]
            // Its density is 2 p(x) F(r(x)), where F is the distribution function of the reward under the tuned model.
            let reward = (slope * better.x).sum()
            let below = tuned.parts.reduce(0) { sum, part in
                let deviation = (part.variance * (slope * slope).sum()).squareRoot()
                return sum + part.weight * erfc(((slope * part.mean).sum() - reward) / (deviation * 2.0.squareRoot())) / 2
            }
            better.logDensity += log(2 * below)
            return better
        }
    }
}
