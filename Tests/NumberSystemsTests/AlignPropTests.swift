import Autodidact
import Foundation
import Networks
import Randomness
import Tensors
import Testing

@testable import NumberSystems

@Suite struct AlignPropTests {
    private let key = SeedTree(root: 1)
    private let small = AlignProp.Settings().with { ($0.updates, $0.rewardUpdates, $0.batch, $0.learningRate) = (30, 150, 16, 3e-3) }

    private func denoiser(inputs: [String] = []) -> Denoiser {
        Denoiser(inputs: ColumnScales(unscaled: inputs), outputs: ColumnScales(unscaled: ["x"]), steps: 3, width: 8, key: key)
    }

    private func input(_ rows: [[Float]]) -> FitInput {
        var input = FitInput(table: NumberTable(name: "scored", columns: ["x", "score"], numbers: rows), seed: key)
        input.model = denoiser()
        return input
    }

    @Test(arguments: [1, 2, 3]) func theGradientMatchesCentralDifferencesOfTheLastSteps(depth: Int) {
        let (base, given) = (denoiser(inputs: ["c"]), [[Float(0.5)], [-1]])
        let learner = Learner(base.network), moved = base.copy()
        learner.accumulate { tape in
            var generator = key.generator
            return tape.sum(base.samples(given: given, depth: depth, using: &generator, on: tape))
        }
        func sum(moving index: Int, by step: Float) -> Float {
            moved.network.values = base.network.values
            moved.network.values[index] += step
            var generator = key.generator
            var states = generator.normals(2)
            for level in [3, 2, 1] {
                let means = (level <= depth ? moved : base).mean(
                    after: Tensor(column: states), at: level, given: given, on: Tape(recording: false))
                states = zip(means.values, generator.normals(2)).map { $0 + base.transition(from: level).deviation * $1 }
            }
            return states.reduce(0, +)
        }
        let gradient = learner.takeGradient(),
            differences = gradient.indices.map { (sum(moving: $0, by: 2e-4) - sum(moving: $0, by: -2e-4)) / 4e-4 }
        #expect(distance(gradient, differences) < 0.02 * distance(gradient, gradient.map { _ in 0 }))
    }

    @Test(arguments: AlignProp.Goal.allCases) func tuningMovesACopyTowardsTheGoal(goal: AlignProp.Goal) async throws {
        let input = input((0..<100).map { [Float($0) / 25 - 2, Float($0)] })
        let fit = try await AlignProp(settings: small.with { $0.goal = goal }).fit(input)
        let means = fit.contestants.map { $0.values.reduce(0, +) / Double($0.values.count) }
        #expect((goal == .higher ? 1 : -1) * (means[0] - means[1]) > 5)
        #expect((input.model as? Denoiser)?.network.values == denoiser().network.values)
    }

    @Test func samplesOutsideTheScoredRangeGetAWarning() async throws {
        let fit = try await AlignProp(settings: small).fit(input((0..<60).map { [Float($0) / 600, Float($0)] }))
        #expect(fit.notes.contains { $0.contains("outside the range") })
    }

    @Test func badInputIsRefused() async {
        var withoutModel = input([[0, 0]])
        withoutModel.model = nil
        let cases = [
            (withoutModel, "tunes a denoiser"), (input((0..<60).map { [Float($0) / 60, 1] }), "the same 'score'"),
            (input((0..<60).map { [Float($0 % 3), Float($0)] }), "3 of the 50"),
        ]
        for (input, message) in cases {
            let error = await #expect(throws: NumberError.self) { try await AlignProp(settings: small).fit(input) }
            #expect(error?.description.contains(message) == true)
        }
    }
}
