import Foundation

/// A weighted sum of the logits of several models, fitted to validation rows; for one model this is temperature scaling.
struct Blend {
    /// One positive weight for each model.
    let weights: [Float]
    /// The blended logits of each validation row.
    let logits: [[Float]]
    /// Their mean loss.
    let loss: Double

    /// - Parameter members: Each model's logits of each row.
    init(_ members: [[[Float]]], on examples: [Example], space: OutputSpace) throws {
        func weights(at point: [Float]) -> [Float] { point.map { exp($0) / Float(members.count) } }
        // A log-normal prior around the plain mean keeps a few rows from choosing extreme weights.
        let precision: Float = 2
        let point = try LBFGS.minimum(from: members.map { _ in 0 }, iterations: 15) { point in
            let weights = weights(at: point)
            var value = Double(precision / 2 * LBFGS.dot(point, point))
            var gradient = point.map { precision * $0 }
            for (row, logits) in Self.sum(members, weights: weights).enumerated() {
                let loss = space.loss(of: logits, for: examples[row])
                value += loss.value
                for member in members.indices { gradient[member] += weights[member] * LBFGS.dot(loss.slopes, members[member][row]) }
            }
            return (value, gradient)
        }
        self.weights = weights(at: point)
        logits = Self.sum(members, weights: self.weights)
        loss = space.loss(of: logits, for: examples)
    }

    /// The weighted sum for each row.
    static func sum(_ members: [[[Float]]], weights: [Float]) -> [[Float]] {
        members[0].indices.map { row in
            zip(members, weights).reduce(members[0][row].map { _ in 0 }) { LBFGS.sum($0, $1.1, times: $1.0[row]) }
        }
    }
}
