/// A constant that attention adds to each score, by the head and by the distance from the query to the key.
package struct DistanceBias: Sendable {
    /// The distance beyond which the bias stays the same.
    private let reach: Int
    /// [2·reach + 1, heads], from the distance −reach on.
    private let values: [Float]

    /// A bias with a row of `values` for each distance from `-reach` to `reach`, and a column for each head or one for all.
    package init(reach: Int, values: [Float]) {
        precondition(!values.isEmpty && values.count.isMultiple(of: 2 * reach + 1), "\(values.count) biases for a reach of \(reach)")
        self.reach = reach
        self.values = values
    }

    /// A sliding window, which hides the keys that are more than `radius` positions from the query.
    package static func window(radius: Int) -> DistanceBias {
        let hidden: [Float] = [-1e30]
        return DistanceBias(reach: radius + 1, values: hidden + [Float](repeating: 0, count: 2 * radius + 1) + hidden)
    }

    /// Adds the bias to the scores [queries, keys] of one head, which are yet to be multiplied by `scale`.
    func add(to scores: UnsafeMutablePointer<Float>, queries: Range<Int>, keys: Int, head: Int, scale: Float) {
        let heads = values.count / (2 * reach + 1)
        let column = head % heads
        let factor = 1 / scale
        for query in queries {
            let row = unsafe scores + (query - queries.lowerBound) * keys
            for key in 0..<keys {
                let distance = max(-reach, min(reach, key - query))
                unsafe row[key] += factor * values[(distance + reach) * heads + column]
            }
        }
    }
}
