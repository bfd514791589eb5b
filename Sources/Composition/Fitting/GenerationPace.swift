import Autodidact

/// The number of generations that fit a time limit, judged by those that have run.
///
/// The size of a generation is fixed before the run. If generations turn out faster or slower than planned, the run has more or fewer.
struct GenerationPace: Sendable {
    let watch: Stopwatch
    /// The seconds by which the last generation should end, so that the final test fits.
    let deadline: Double
    let planned: Int
    /// The most generations whose episodes the store keeps.
    let most: Int

    /// A run with time left tries at least so many candidates, and exceeds its plan while one of so many last ones was ahead and kept.
    private static let patience = 3
    /// The share of a generation that may end after the deadline.
    private static let overrun = 0.2

    /// The number of all generations, of which `records` are committed.
    func generations(after records: [GenerationRecord]) -> Int {
        generations(
            after: records.count, lastSeconds: records.last?.seconds.total ?? 0,
            isGaining: records.suffix(Self.patience).contains {
                $0.decision.outcome == .promoted && $0.decision.comparison.meanAtK.value > 0
            })
    }

    func generations(after done: Int, lastSeconds: Double, isGaining: Bool) -> Int {
        let room = (deadline - watch.seconds) / max(lastSeconds, 1e-9) + Self.overrun
        let allowed = max(0, (isGaining ? most : min(most, max(planned, Self.patience))) - done)
        return done + Int(min(Double(allowed), max(0, room)))
    }
}
