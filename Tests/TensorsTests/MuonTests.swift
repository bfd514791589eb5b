import Testing

@testable import Tensors

@Suite("Muon")
struct MuonTests {
    /// The weights after one step from zero, at learning rate 1.
    private func stepped(along gradient: [Float], shape: [Int]) -> (weights: [Float], applied: Bool) {
        let parameters = Parameters([ParameterSpecification("factor", shape: shape, decays: true)])
        let outcome = Muon(sharingMomentsWith: AdamW(parameters)).step(
            gradients: Tensor(gradient, shape: shape).storage, from: 0, settings: AdamW.Settings(learningRate: 1), cores: Cores(1))
        return (parameters.storage.floats, outcome.applied)
    }

    @Test("each singular value follows the scalar Newton–Schulz iteration, and the singular vectors stay")
    func orthogonalization() {
        func matrix(_ first: Float, _ second: Float) -> [Float] {
            let top: [Float] = [0.6 * first, 0, -0.8 * second]
            return top + [0.8 * first, 0, 0.6 * second]
        }
        func iterated(_ value: Float) -> Float {
            (0..<5).reduce(value) { (x: Float, _) in
                let square: Float = x * x
                let higher: Float = 2.0315 * square - 4.775
                return x * (3.4445 + square * higher)
            }
        }
        let found = Muon.orthogonalized(Tensor(matrix(0.99, 0.05), shape: [2, 3]), on: Tape(recording: false)).values
        for (value, expected) in zip(found, matrix(iterated(0.99), iterated(0.05))) { #expect(abs(value - expected) < 2e-3) }
    }

    @Test("a step has a fixed size, evens out large features, and treats a tall matrix as its transpose")
    func step() {
        let wide = stepped(along: [1, -4, 2, 1, -4, 2], shape: [2, 3]).weights
        let tall = stepped(along: [1, 1, -4, -4, 2, 2], shape: [3, 2]).weights
        let signs: [Float] = [-1, 1, -1, -1, 1, -1]
        for (weight, sign) in zip(wide, signs) { #expect(abs(weight - sign * Muon.updateSize) < 0.01) }
        for (weight, index) in zip(tall, [0, 3, 1, 4, 2, 5]) { #expect(abs(weight - wide[index]) < 1e-6) }
    }

    @Test("a gradient that is zero or not finite changes nothing", arguments: [Float.zero, .nan, .infinity])
    func noStep(value: Float) {
        let result = stepped(along: [value, 0], shape: [1, 2])
        #expect(result.weights == [0, 0])
        #expect(result.applied == value.isFinite)
    }
}
