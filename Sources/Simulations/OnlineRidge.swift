/// Ridge regression that learns one example at a time.
package struct OnlineRidge: Sendable, Codable {
    /// The inverse of A = λI + Σ x xᵀ, row by row.
    private(set) var inverse_DD: [Double]
    /// b = Σ y x.
    private var target_D: [Double]
    /// Σ y².
    private var squares = 0.0

    /// Knows nothing yet.
    package init(dimension: Int, penalty: Double = 1) {
        inverse_DD = (0..<dimension * dimension).map { $0.isMultiple(of: dimension + 1) ? 1 / penalty : 0 }
        target_D = [Double](repeating: 0, count: dimension)
    }

    /// Whether its arrays have this dimension, as they do unless its file was damaged.
    func isValid(dimension: Int) -> Bool { target_D.count == dimension && inverse_DD.count == dimension * dimension }

    /// The weights that fit the observations so far: θ = A⁻¹b.
    package var weight_D: [Double] { solution(target_D) }

    /// The squared error that the best weights in hindsight leave, penalty included: Σ y² − bᵀA⁻¹b.
    var leastLoss: Double { squares - innerProduct(target_D, weight_D) }

    /// The forecast for x, shrunk by the uncertainty in its direction: bᵀ(A + x xᵀ)⁻¹x (Vovk 2001, Azoury and Warmuth 2001).
    func forecast(_ x_D: [Double]) -> Double {
        let v_D = solution(x_D)
        return innerProduct(target_D, v_D) / (1 + innerProduct(x_D, v_D))
    }

    /// Learns that x had the outcome y.
    package mutating func learn(_ x_D: [Double], _ y: Double) {
        let v_D = solution(x_D)
        let scale = 1 / (1 + innerProduct(x_D, v_D))
        // Sherman and Morrison: (A + x xᵀ)⁻¹ = A⁻¹ − v vᵀ / (1 + xᵀv)
        for row in x_D.indices where v_D[row] != 0 {
            let factor = scale * v_D[row]
            for column in x_D.indices { inverse_DD[row * x_D.count + column] -= factor * v_D[column] }
        }
        for place in x_D.indices { target_D[place] += y * x_D[place] }
        squares += y * y
    }

    /// A⁻¹x.
    private func solution(_ x_D: [Double]) -> [Double] {
        var solution_D = [Double](repeating: 0, count: x_D.count)
        for column in x_D.indices where x_D[column] != 0 {
            for row in x_D.indices { solution_D[row] += inverse_DD[column * x_D.count + row] * x_D[column] }
        }
        return solution_D
    }
}

/// The inner product of two equally long lists.
package func innerProduct(_ a: [Double], _ b: [Double]) -> Double {
    precondition(a.count == b.count, "\(a.count) numbers with \(b.count)")
    var sum = 0.0
    for place in a.indices { sum += a[place] * b[place] }
    return sum
}
