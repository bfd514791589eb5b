/// An incrementally computed mean.
struct RunningMean {
    private var sum = 0.0
    private var count = 0

    /// The mean, or 0 if no value was added.
    var value: Double { count == 0 ? 0 : sum / Double(count) }

    /// The mean, or nil if no value was added.
    var known: Double? { isEmpty ? nil : value }

    /// Whether nothing was added.
    var isEmpty: Bool { count == 0 }

    /// Adds a value.
    mutating func add(_ value: Double) {
        sum += value
        count += 1
    }

    /// Adds 1 if the condition holds and 0 otherwise, so that the mean is a share.
    mutating func add(_ condition: Bool) {
        add(condition ? 1 : 0)
    }
}
