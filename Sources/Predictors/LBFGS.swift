/// Minimisation of a smooth function by limited-memory BFGS with a backtracking line search (Nocedal and Wright, algorithm 7.5).
enum LBFGS {
    private static let memory = 10

    /// Returns the best point after so many iterations, or after the first that gains less than a share of 1e-4.
    ///
    /// - Parameter isLate: Whether the time is over; the first three iterations are made anyway.
    /// - Throws: `CancellationError`.
    static func minimum(
        from start: [Float], iterations: Int, isLate: () -> Bool = { false }, of function: ([Float]) -> (value: Double, gradient: [Float])
    ) throws
        -> [Float]
    {
        var point = start
        var current = function(point)
        var history: [(step: [Float], change: [Float], curvature: Float)] = []
        for iteration in 0..<iterations where iteration < 3 || !isLate() {
            try Task.checkCancellation()
            var direction = current.gradient
            var factors: [Float] = []
            for pair in history.reversed() {
                factors.append(dot(pair.step, direction) / pair.curvature)
                direction = sum(direction, -factors[factors.count - 1], times: pair.change)
            }
            let scale = history.last.map { $0.curvature / dot($0.change, $0.change) } ?? 1 / dot(direction, direction).squareRoot()
            direction = direction.map { $0 * scale }
            for (pair, factor) in zip(history, factors.reversed()) {
                direction = sum(direction, factor - dot(pair.change, direction) / pair.curvature, times: pair.step)
            }
            let descent = dot(direction, current.gradient)
            guard descent > 0, descent.isFinite else { break }
            var length: Float = 1
            var next = function(sum(point, -length, times: direction))
            while !(next.value <= current.value - Double(1e-4 * length * descent)) {
                length /= 4
                if length < 1e-4 { return point }
                next = function(sum(point, -length, times: direction))
            }
            let step = direction.map { -length * $0 }
            let change = sum(next.gradient, -1, times: current.gradient)
            let curvature = dot(step, change)
            if curvature > 0 { history = history.suffix(memory - 1) + [(step, change, curvature)] }
            point = sum(point, 1, times: step)
            if iteration > 2 && current.value - next.value < 1e-4 * abs(current.value) { break }
            current = next
        }
        return point
    }

    static func dot(_ x: [Float], _ y: [Float]) -> Float { x.indices.reduce(0) { $0 + x[$1] * y[$1] } }

    /// x + factor · y.
    static func sum(_ x: [Float], _ factor: Float, times y: [Float]) -> [Float] {
        var sum = x
        for index in sum.indices { sum[index] += factor * y[index] }
        return sum
    }
}
