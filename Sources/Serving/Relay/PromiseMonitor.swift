import Foundation

/// Watches audited answers for a change of their error rate, by Page's CUSUM test (Biometrika 41:100, 1954).
///
/// While the promise holds, it sums the evidence for two, four and eight times the promised error rate. Once one sum is large enough the
/// promise has failed, and it sums the evidence for half the promised rate, which restores it.
struct PromiseMonitor: Sendable, Hashable, Codable {
    private(set) var holds = true
    /// The share of errors that is promised at most.
    private let promised: Double
    /// The log-likelihood ratio of each alternative since its lowest point.
    private var sums: [Double] = []

    /// A change that has not happened is reported at most once in so many audits, on average.
    private static let auditsPerFalseAlarm = 1_000.0

    init(accuracy: Double) { promised = 1 - accuracy }

    /// Takes the result of an audit, and returns whether `holds` has changed.
    mutating func add(agrees: Bool) -> Bool {
        let rates = holds ? [2, 4, 8].map { min($0 * promised, (1 + promised) / 2) } : [promised / 2]
        sums = rates.enumerated().map { index, rate in
            let ratio = agrees ? (1 - rate) / (1 - promised) : rate / promised
            return max(0, (sums.isEmpty ? 0 : sums[index]) + log(ratio))
        }
        guard sums.contains(where: { $0 >= log(Double(rates.count) * Self.auditsPerFalseAlarm) }) else { return false }
        holds.toggle()
        sums = []
        return true
    }
}
