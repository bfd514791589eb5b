import Foundation
public import Networks
public import Randomness
public import Tensors

/// A small conditional diffusion model of rows of numbers (DDPM, arXiv:2006.11239), whose network predicts the velocity v.
///
/// Level t of `steps` holds x_t = √ᾱ_t x_0 + √(1 − ᾱ_t) ε on a cosine schedule; all arrays here are in standard units.
public struct Denoiser: NumberModel {
    /// The name of this kind of model in its file.
    public static let kind = "denoiser"

    /// The given columns; there may be none.
    public let inputs: ColumnScales
    /// The generated columns.
    public let outputs: ColumnScales
    /// The number of denoising steps.
    public let steps: Int
    /// The perceptron `velocity`, of x_t, features of t and the inputs.
    public var network: Network
    /// A frozen general model with the same columns, whose prediction is mixed with this one's in sampling; nil for none.
    public var prior: Prior?

    /// A general model that takes part in sampling (probabilistic adaptation, arXiv:2306.01872).
    public struct Prior: Sendable, Codable {
        /// Its network.
        public let network: Network
        /// Its share of the prediction, 0…1.
        public let weight: Float

        /// A prior.
        public init(network: Network, weight: Float) { (self.network, self.weight) = (network, weight) }
    }

    private static let perceptron = "velocity"
    private static let timeFeatures = 8
    /// The deviation of the last step: far above the step of the tokens, and far below that of the data.
    private static let leastDeviation: Float = 0.02

    /// An untrained denoiser with three hidden layers of that width.
    public init(inputs: ColumnScales, outputs: ColumnScales, steps: Int = 12, width: Int = 64, key: SeedTree) {
        (self.inputs, self.outputs, self.steps) = (inputs, outputs, steps)
        let widths = [outputs.count + Self.timeFeatures + inputs.count, width, width, width, outputs.count]
        network = Network([Perceptron(Self.perceptron, widths)], key: key)
    }

    /// Whether the widths of its parts fit together.
    public var isValid: Bool {
        inputs.isValid && outputs.isValid && 2...1000 ~= steps && 0...1 ~= prior?.weight ?? 0
            && [network, prior?.network ?? network].allSatisfy { network in
                let widths = network.perceptrons.first { $0.name == Self.perceptron }?.widths
                return widths?.first == outputs.count + Self.timeFeatures + inputs.count && widths?.last == outputs.count
            }
    }

    /// The same model with a network of its own, to be trained.
    public func copy() -> Denoiser {
        var copy = self
        copy.network = network.copy()
        return copy
    }

    /// √ᾱ_t and √(1 − ᾱ_t) of a level from 0 to `steps`.
    public func mixture(at level: Int) -> (signal: Float, noise: Float) {
        let angle = Float.pi / 2 * Float(level) / Float(steps)
        return (max(0, cos(angle)), sin(angle))
    }

    /// The step from a level t of 1 or more: x_(t−1) is normal with the mean `state` · x_t + `velocity` · v.
    public func transition(from level: Int) -> (state: Float, velocity: Float, deviation: Float) {
        let (now, next) = (mixture(at: level), mixture(at: level - 1)), ratio = now.signal / next.signal
        let beta = 1 - ratio * ratio, variance = now.noise * now.noise
        let (clean, state) = (next.signal * beta / variance, ratio * next.noise * next.noise / variance)
        let deviation = (beta * next.noise * next.noise / variance).squareRoot()
        return (state + clean * now.signal, -clean * now.noise, max(deviation, Self.leastDeviation))
    }

    /// The predicted velocity [rows, outputs] of states at their levels; without the prior if `isAlone`.
    public func velocity(of states: Tensor, levels: [Int], given: [[Float]], isAlone: Bool = false, on tape: Tape) -> Tensor {
        let times = (0...steps).map { level in
            let angle = Float.pi * Float(level) / Float(steps)
            return (1...Self.timeFeatures / 2).flatMap { [cos(Float($0) * angle), sin(Float($0) * angle)] }
        }
        let input = tape.concatColumns([states, Tensor(rows: zip(levels, given).map { times[$0] + $1 })])
        let own = network(Self.perceptron, input, on: tape)
        guard let prior, !isAlone else { return own }
        return tape.add(
            tape.scale(own, by: 1 - prior.weight), tape.scale(prior.network(Self.perceptron, input, on: tape), by: prior.weight))
    }

    /// The mean of the next states, for states that are all at one level.
    public func mean(after states: Tensor, at level: Int, given: [[Float]], on tape: Tape) -> Tensor {
        let step = transition(from: level), v = velocity(of: states, levels: given.map { _ in level }, given: given, on: tape)
        return tape.add(tape.scale(states, by: step.state), tape.scale(v, by: step.velocity))
    }

    /// A sample for each row of inputs.
    public func sample(given: [[Float]], using generator: inout KeyedGenerator) -> [[Float]] {
        given.isEmpty ? [] : samples(given: given, depth: 0, using: &generator, on: Tape(recording: false)).rowValues
    }

    /// Samples [rows, outputs] for at least one row of inputs, with the last `depth` steps recorded on the tape.
    func samples(given: [[Float]], depth: Int, using generator: inout KeyedGenerator, on recording: Tape) -> Tensor {
        let shape = [given.count, outputs.count]
        let unrecorded = Tape(recording: false)
        var states = Tensor(generator.normals(shape[0] * shape[1]), shape: shape)
        for level in (1...steps).reversed() {
            let tape = level <= depth ? recording : unrecorded
            let deviation = transition(from: level).deviation
            let noise = Tensor(generator.normals(states.count).map { deviation * $0 }, shape: shape)
            states = tape.add(mean(after: level == depth ? states.detached : states, at: level, given: given, on: tape), noise)
        }
        return states
    }

    /// The denoising loss of its own network on clean rows, each at a random level.
    public func loss(on rows: [[Float]], given: [[Float]], using generator: inout KeyedGenerator, on tape: Tape) -> Tensor {
        let draws = rows.map { (generator.index(below: steps) + 1, generator.normals($0.count)) }
        return tape.mean(squaredErrors(on: rows, given: given, draws: draws, on: tape))
    }

    /// The squared errors [rows, outputs] of its own network's velocity, for clean rows with a level and a noise each.
    func squaredErrors(on rows: [[Float]], given: [[Float]], draws: [(level: Int, noise: [Float])], on tape: Tape) -> Tensor {
        var (states, targets) = ([[Float]](), [[Float]]())
        for (row, draw) in zip(rows, draws) {
            let (signal, noise) = mixture(at: draw.level), pairs = zip(row, draw.noise)
            states.append(pairs.map { signal * $0 + noise * $1 })
            targets.append(pairs.map { signal * $1 - noise * $0 })
        }
        let predicted = velocity(of: Tensor(rows: states), levels: draws.map(\.level), given: given, isAlone: true, on: tape)
        return tape.square(tape.subtract(predicted, Tensor(rows: targets)))
    }

    /// Trains its network on clean rows, at a learning rate that falls linearly to 0.
    ///
    /// - Throws: `CancellationError`.
    public func train(on rows: [[Float]], given: [[Float]], updates: Int, batch: Int = 128, rate: Float = 4e-3, key: SeedTree) throws {
        let learner = Learner(network)
        var generator = key.generator
        for update in 0..<updates {
            try Task.checkCancellation()
            let drawn = generator.indices(batch, below: rows.count)
            learner.step(rate: rate * Float(updates - update) / Float(updates)) {
                loss(on: drawn.map { rows[$0] }, given: drawn.map { given[$0] }, using: &generator, on: $0)
            }
        }
    }

    /// A sample for each row, in the user's units.
    public func predictions(for table: NumberTable, seed: SeedTree) throws(NumberError) -> [PredictedColumn] {
        var generator = seed.generator
        let samples = sample(given: try inputs.standardized(table), using: &generator)
        return PredictedColumn.columns(outputs.names, rows: samples.map(outputs.restored))
    }
}
