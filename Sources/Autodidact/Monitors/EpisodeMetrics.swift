/// Metrics that compare a method's own reward with the true verdicts; for a method without a verifier they are only recorded.
///
/// `reward_PG`: [P][G], the reward of each episode on any scale, nil if it has none; `groups`: the same episodes with their true verdicts.
/// Over episodes that have both: `reward/gap` is the mean reward minus the verifier's mean score (meaningful if they share a scale),
/// `reward/rank_correlation` their Spearman correlation, and `reward/auroc` the probability that a correct episode has the higher reward.
/// Over groups: `reward/group_std` is the mean standard deviation within a group (divisor n), and `reward/collapsed` the share of groups in
/// which it is at most `tolerance`, so that the reward no longer separates responses. Undefined metrics are omitted.
public func rewardMetrics(_ reward_PG: [[Double?]], of groups: [[Episode]], tolerance: Double = 1e-6) -> [String: Double] {
    precondition(reward_PG.map(\.count) == groups.map(\.count), "rewards and episodes differ in shape")
    var rewards: [Double] = []
    var truths: [Bool] = []
    var scores: [Double] = []
    var deviation = RunningMean()
    var collapsed = RunningMean()
    for (reward_G, group) in zip(reward_PG, groups) {
        for (reward, episode) in zip(reward_G, group) {
            guard let reward, let score = episode.verdict.reward else { continue }
            scores.append(score)
            rewards.append(reward)
            truths.append(episode.verdict.isCorrect)
        }
        let known = reward_G.count { $0 != nil }
        guard known > 1 else { continue }
        let std = (centered(reward_G).reduce(0) { $0 + $1 * $1 } / Double(known)).squareRoot()
        deviation.add(std)
        collapsed.add(std <= tolerance)
    }
    let gap = rewards.isEmpty ? nil : (rewards.reduce(0, +) - scores.reduce(0, +)) / Double(rewards.count)
    return [
        "reward/gap": gap, "reward/rank_correlation": spearmanCorrelation(rewards, scores),
        "reward/auroc": areaUnderROC(rewards, truths: truths), "reward/group_std": deviation.known, "reward/collapsed": collapsed.known,
    ].compactMapValues(\.self)
}

/// Metrics of how the training reward moved over a generation: the method's own reward if it records one, otherwise the verifier's.
///
/// `reward_PG`: [P][G], nil for a missing reward, in the order in which the groups were sampled. `signal/mean` is the mean over problems of
/// their mean reward, `signal/mean_error` its standard error; `signal/trend` the mean of the later half minus that of the earlier half, and
/// `signal/trend_error` its standard error. Problems are the unit, because samples of one problem are correlated. Undefined metrics are
/// omitted.
public func rewardSignal(_ reward_PG: [[Double?]]) -> [String: Double] {
    let mean_P = reward_PG.compactMap { reward_G -> Double? in
        let known = reward_G.compactMap(\.self)
        return known.isEmpty ? nil : known.reduce(0, +) / Double(known.count)
    }
    let half = mean_P.count / 2
    let (all, early, late) = (MeanWithError(mean_P[...]), MeanWithError(mean_P.prefix(half)), MeanWithError(mean_P.suffix(half)))
    var figures = ["signal/mean": all?.mean, "signal/mean_error": all?.error]
    if let early, let late {
        figures["signal/trend"] = late.mean - early.mean
        figures["signal/trend_error"] = (late.error * late.error + early.error * early.error).squareRoot()
    }
    return figures.compactMapValues(\.self)
}

/// A typed view of the metrics of `rewardSignal`, for alarms.
struct RewardSignal {
    private let metrics: [String: Double]

    init(_ metrics: [String: Double]) {
        self.metrics = metrics
    }

    /// The rise within the generation in standard errors; nil if it is unknown or there was no variance.
    var trendErrors: Double? { ratio(metrics["signal/trend"], metrics["signal/trend_error"]) }

    /// The rise since another generation, in standard errors of the difference.
    func errors(above other: RewardSignal) -> Double? {
        guard let mean = metrics["signal/mean"], let before = other.metrics["signal/mean"], let error = metrics["signal/mean_error"],
            let errorBefore = other.metrics["signal/mean_error"]
        else { return nil }
        return ratio(mean - before, (error * error + errorBefore * errorBefore).squareRoot())
    }

    private func ratio(_ difference: Double?, _ error: Double?) -> Double? {
        guard let difference, let error, error > 0 else { return nil }
        return difference / error
    }
}

/// A mean and its standard error; nil for fewer than two values.
private struct MeanWithError {
    let mean: Double
    let error: Double

    init?(_ values: ArraySlice<Double>) {
        guard values.count > 1 else { return nil }
        let (n, sum) = (Double(values.count), values.reduce(0, +))
        let mean = sum / n
        self.mean = mean
        error = (values.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / (n - 1) / n).squareRoot()
    }
}

/// Metrics of exploration, which self-training tends to exhaust (arXiv:2412.17256, §3).
///
/// `exploration/distinct_correct` is the mean number of different correct responses of a problem, different by `canonical`, over problems
/// with a judged episode; `exploration/pass_gap` the mean of pass@k − pass@1, unbiased, over problems with `k` judged episodes;
/// `exploration/entropy` the mean −logprob of the policy's tokens, in nats, which estimates the entropy if they were drawn at
/// temperature 1. Undefined metrics are omitted.
public func explorationMetrics(
    of groups: [[Episode]], k: Int, canonical: (Episode) -> String = { $0.canonicalResponse }
) -> [String: Double] {
    var distinct = RunningMean()
    var gap = RunningMean()
    var entropy = RunningMean()
    for group in groups {
        let judged = group.count { $0.verdict.reward != nil }
        let correct = group.filter(\.verdict.isCorrect)
        if judged > 0 { distinct.add(Double(Set(correct.map(canonical)).count)) }
        if judged >= k {
            let pass = { passProbability(correct: correct.count, of: judged, draws: $0) }
            gap.add(pass(k) - pass(1))
        }
        for logprob in group.flatMap(\.turns).compactMap(\.logprobs).flatMap(\.values) { entropy.add(-Double(logprob)) }
    }
    return [
        "exploration/distinct_correct": distinct.known, "exploration/pass_gap": gap.known, "exploration/entropy": entropy.known,
    ].compactMapValues(\.self)
}

/// Metrics of exploitation: how well a selection separated correct from wrong episodes (arXiv:2412.17256, §3).
///
/// They use the true verdicts, regardless of the selection's criterion. `exploitation/precision` is the share of correct among the judged
/// episodes in `selected`, `exploitation/base_rate` that among all of `groups`, which a random selection would have;
/// `exploitation/recall` the share of the correct episodes that were selected. Undefined metrics are omitted.
public func exploitationMetrics(selected: [Episode], from groups: [[Episode]]) -> [String: Double] {
    let all = counts(groups.joined())
    let kept = counts(selected)
    return [
        "exploitation/precision": kept.judged == 0 ? nil : Double(kept.correct) / Double(kept.judged),
        "exploitation/base_rate": all.judged == 0 ? nil : Double(all.correct) / Double(all.judged),
        "exploitation/recall": all.correct == 0 ? nil : Double(kept.correct) / Double(all.correct),
    ].compactMapValues(\.self)
}

private func counts(_ episodes: some Sequence<Episode>) -> (judged: Int, correct: Int) {
    episodes.reduce((0, 0)) { ($0.0 + ($1.verdict.reward == nil ? 0 : 1), $0.1 + ($1.verdict.isCorrect ? 1 : 0)) }
}

/// Metrics of response length, which self-assigned rewards often favour in one direction or the other.
///
/// `length/mean` is in tokens; `length/drift` its change as a share of `earlier`, the mean length of an earlier policy, if that is given.
/// A run passes that of the last generation that did not fail safety, and not that of the base's evaluation, whose sampling options may
/// differ. `length/correct_minus_wrong` is the difference of the means, in tokens. Undefined metrics are omitted.
public func lengthMetrics(of groups: [[Episode]], earlier: Double? = nil) -> [String: Double] {
    var all = RunningMean()
    var correct = RunningMean()
    var wrong = RunningMean()
    for episode in groups.joined() {
        let length = Double(episode.sampledTokens)
        all.add(length)
        if episode.verdict.isCorrect { correct.add(length) } else if episode.verdict.reward != nil { wrong.add(length) }
    }
    let drift = all.known.flatMap { mean in earlier.flatMap { $0 > 0 ? mean / $0 - 1 : nil } }
    let difference = correct.known.flatMap { right in wrong.known.map { right - $0 } }
    return ["length/mean": all.known, "length/drift": drift, "length/correct_minus_wrong": difference].compactMapValues(\.self)
}

extension [String: Double] {
    /// The mean response length in a generation's metrics, in tokens: the baseline for the next generation's drift.
    package var meanLength: Double? { self["length/mean"] }
}

/// Pearson's correlation of paired numbers, −1…1; nil for fewer than two pairs, or if either side does not vary.
///
/// With a side of 0 and 1 it is the point-biserial correlation. NaN in, nil out.
public func pearsonCorrelation(_ first: [Double], _ second: [Double]) -> Double? {
    precondition(first.count == second.count, "\(first.count) numbers cannot be paired with \(second.count)")
    guard first.count > 1 else { return nil }
    let (a, b) = (deviations(of: first), deviations(of: second))
    let product = zip(a, b).reduce(0) { $0 + $1.0 * $1.1 }
    let norm = (sumOfSquares(a) * sumOfSquares(b)).squareRoot()
    return norm > 0 && product.isFinite ? min(max(product / norm, -1), 1) : nil
}

/// Spearman's rank correlation, −1…1: Pearson's correlation of the ranks, with mean ranks for ties; nil in the same cases.
public func spearmanCorrelation(_ first: [Double], _ second: [Double]) -> Double? {
    guard !(first + second).contains(where: \.isNaN) else { return nil }
    return pearsonCorrelation(ranks(of: first), ranks(of: second))
}

/// Kendall's rank correlation τ, −1…1: the share of concordant pairs minus the share of discordant pairs.
///
/// A pair that is equal on either side counts as neither; nil for fewer than two numbers. NaN in, nil out.
public func kendallCorrelation(_ first: [Double], _ second: [Double]) -> Double? {
    precondition(first.count == second.count, "\(first.count) numbers cannot be paired with \(second.count)")
    guard first.count > 1, !(first + second).contains(where: \.isNaN) else { return nil }
    var excess = 0
    for i in first.indices {
        for j in 0..<i where first[i] != first[j] && second[i] != second[j] {
            excess += (first[i] < first[j]) == (second[i] < second[j]) ? 1 : -1
        }
    }
    return Double(2 * excess) / Double(first.count * (first.count - 1))
}

/// The rank of each number from 1 up; equal numbers share the mean of their ranks.
func ranks(of values: [Double]) -> [Double] {
    let order = values.indices.sorted { (values[$0], $0) < (values[$1], $1) }
    var ranks = [Double](repeating: 0, count: values.count)
    var start = 0
    while start < order.count {
        let end = order[start...].firstIndex { values[$0] != values[order[start]] } ?? order.count
        for place in start..<end { ranks[order[place]] = Double(start + 1 + end) / 2 }
        start = end
    }
    return ranks
}

/// Differences from the mean; exactly 0 if all are equal.
private func deviations(of values: [Double]) -> [Double] {
    guard values.contains(where: { $0 != values[0] }) else { return values.map { _ in 0 } }
    let mean = values.reduce(0, +) / Double(values.count)
    return values.map { $0 - mean }
}

private func sumOfSquares(_ values: [Double]) -> Double { values.reduce(0) { $0 + $1 * $1 } }

/// The fewest insertions, deletions and replacements that turn `first` into `second` (Levenshtein 1966).
///
/// Takes time in the product of the lengths and memory in the length of `second`.
public func editDistance<Element: Hashable>(_ first: some Collection<Element>, _ second: some Collection<Element>) -> Int {
    let target = Array(second)
    // The distances from the part of `first` read so far to each prefix of `target`.
    var row = Array(0...target.count)
    for (i, element) in first.enumerated() {
        var diagonal = row[0]
        row[0] = i + 1
        for (j, other) in target.enumerated() {
            let replaced = diagonal + (element == other ? 0 : 1)
            diagonal = row[j + 1]
            row[j + 1] = min(replaced, diagonal + 1, row[j] + 1)
        }
    }
    return row[target.count]
}

/// The edit distance as a share of the longer length, from 0 (equal) to 1 (nothing in common); 0 for two empty collections.
public func normalizedEditDistance<Element: Hashable>(_ first: some Collection<Element>, _ second: some Collection<Element>) -> Double {
    let longer = max(first.count, second.count)
    return longer == 0 ? 0 : Double(editDistance(first, second)) / Double(longer)
}
