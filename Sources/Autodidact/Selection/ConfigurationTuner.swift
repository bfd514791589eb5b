/// A tuner that finds the best sampling temperature and reward threshold for a selection, from samples of a few problems.
///
/// It is a grid search on probe problems (B-STaR, arXiv:2412.17256, §4; M-STaR uses another value). Each temperature needs its own samples;
/// thresholds share them. The value is any function of the kept responses, such as the mean `balanceScore`. Ties go to the first
/// temperature, then to the lowest threshold.
public struct ConfigurationTuner: Sendable, Hashable, Codable {
    /// The thresholds to try, rising.
    public let thresholds: [Double]
    /// How many responses of each problem, on average, the smallest cap must keep.
    public let keptPerProblem: Double

    /// Creates a tuner; the default thresholds are B-STaR's, −1 to 1 in steps of 0.01.
    public init(thresholds: [Double] = (-100...100).map { Double($0) / 100 }, keptPerProblem: Double) {
        precondition(!thresholds.isEmpty && keptPerProblem > 0, "\(thresholds.count) thresholds, \(keptPerProblem) kept of a problem")
        self.thresholds = thresholds
        self.keptPerProblem = keptPerProblem
    }

    /// A threshold with its cap, and the value of the resulting selection.
    public struct Choice: Sendable, Hashable, Codable {
        /// Rewards must lie above it.
        public let threshold: Double
        /// The maximum number of responses kept for one problem.
        public let cap: Int
        /// The value of the kept responses.
        public let value: Double
    }

    /// The best threshold for these problems, each with the smallest cap that reaches the target.
    public func choice(for ranked_P: [RankedResponses], value: ([ArraySlice<ScoredResponse>]) -> Double) -> Choice {
        let target = Int((keptPerProblem * Double(ranked_P.count)).rounded())
        let tried = thresholds.map { threshold in
            let cap = smallestCap(reaching: target, in: ranked_P, above: threshold)
            return Choice(threshold: threshold, cap: cap, value: value(ranked_P.map { $0.kept(above: threshold, cap: cap) }))
        }
        return tried.dropFirst().reduce(tried[0]) { best, next in next.value > best.value ? next : best }
    }

    /// The index of the probe whose best threshold has the highest value, with that threshold; nil without probes.
    ///
    /// `probes` holds for each configuration, such as a temperature, the ranked samples of the probe problems.
    public func best(
        of probes: [[RankedResponses]], value: ([ArraySlice<ScoredResponse>]) -> Double
    ) -> (probe: Int, choice: Choice)? {
        probes.enumerated().reduce(nil) { best, next in
            let choice = choice(for: next.element, value: value)
            if let best, best.choice.value >= choice.value { return best }
            return (next.offset, choice)
        }
    }
}

/// B-STaR's balance score of exploration and exploitation for the kept responses of one problem, 0…1.
///
/// min(n′/n*, 1)·n′/n, where n responses are kept, n′ of them correct, and n* = `target` correct ones are wanted: the first factor asks for
/// enough different correct responses, the second for a reward that keeps no wrong ones. `kept` must hold no text twice. 0 if nothing is
/// kept (arXiv:2412.17256, §4).
public func balanceScore(of kept: some Collection<ScoredResponse>, target: Int) -> Double {
    precondition(target > 0, "a target of \(target) correct responses")
    guard !kept.isEmpty else { return 0 }
    let correct = Double(kept.count { $0.isCorrect })
    return min(correct / Double(target), 1) * correct / Double(kept.count)
}

/// The mean over problems of a function of their kept responses; 0 without problems.
///
/// A problem of which nothing is kept counts too. (B-STaR's code leaves it out, so a threshold that gives up problems costs nothing there;
/// with its reference solutions among the candidates that is rare.)
public func meanOverProblems(_ kept_P: [ArraySlice<ScoredResponse>], _ value: (ArraySlice<ScoredResponse>) -> Double) -> Double {
    kept_P.isEmpty ? 0 : kept_P.reduce(0) { $0 + value($1) } / Double(kept_P.count)
}
