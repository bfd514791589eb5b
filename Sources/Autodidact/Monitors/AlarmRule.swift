import Foundation

/// A rule that may raise an alarm about a generation.
///
/// Rules are pure, so a record reproduces its alarms. If an alarm concerns the candidate, discarding it removes the cause, and the next
/// candidate is judged afresh.
public protocol AlarmRule: Sendable {
    /// The name of its alarm.
    var name: String { get }
    /// The alarm, or nil if nothing is wrong or the required metrics are missing.
    func alarm(in reading: AlarmReading) -> Alarm?
}

/// An alarm rule about the source of the learning signal: verifier, reward or data.
///
/// The next candidate meets the cause again, and one reading may miss it: promotion stays paused until the signal has been healthy in
/// `safety.healthyGenerations` generations in a row.
public protocol SourceAlarmRule: AlarmRule {
    /// Whether the metrics that the rule needs are present; a generation without them does not count as healthy.
    func canRing(in reading: AlarmReading) -> Bool
}

/// The input of alarm rules: a generation's metrics and evaluation, with the baselines to compare them against.
public struct AlarmReading: Sendable, Hashable {
    /// The metrics of this generation, of the previous one and of the run's first; the last two are empty in generation 1.
    public let metrics: [String: Double]
    let earlier: [String: Double]
    let first: [String: Double]
    /// Episodes made for training, and how many of them could not be judged.
    public let episodes: Int
    let unscorable: Int
    /// On the held-out problems: the model that the run began with, the incumbent and the candidate.
    public let base: EvaluationResult
    let incumbent: EvaluationResult
    let candidate: EvaluationResult
    /// [P], candidate − base and candidate − incumbent mean@k.
    let sinceBase_P: [Double]
    let sinceIncumbent_P: [Double]

    /// A reading.
    ///
    /// - Throws: `ComparisonError` if the evaluations differ in their problems or conditions.
    public init(
        metrics: [String: Double], earlier: [String: Double] = [:], first: [String: Double] = [:], episodes: Int, unscorable: Int,
        base: EvaluationResult, incumbent: EvaluationResult, candidate: EvaluationResult
    ) throws(ComparisonError) {
        self.metrics = metrics
        self.earlier = earlier
        self.first = first
        self.episodes = episodes
        self.unscorable = unscorable
        self.base = base
        self.incumbent = incumbent
        self.candidate = candidate
        sinceBase_P = try PairedOutcomes(incumbent: base, candidate: candidate).difference_P
        sinceIncumbent_P = try PairedOutcomes(incumbent: incumbent, candidate: candidate).difference_P
    }
}

extension Double {
    /// With one decimal, for the sentences of alarms.
    var oneDecimal: String { String(format: "%.1f", self) }
    /// With three significant digits.
    var threeDigits: String { String(format: "%.3g", self) }
}

/// An alarm for the collapse of wrong answers into a single answer.
///
/// It is raised if the diversity of a held-out problem's wrong samples (`ResponseStatistics.distinctWrong`) is below `share` of the base's,
/// while at least a fifth of all samples are wrong. Correct answers may converge, because a task may have only one; a policy that always
/// makes the same mistake has stopped exploring.
public struct DistinctAlarm: AlarmRule {
    let share: Double

    /// The name used in records.
    public let name = "answer-collapse"

    /// The alarm if the diversity has collapsed.
    public func alarm(in reading: AlarmReading) -> Alarm? {
        guard let before = reading.base.conduct?.distinctWrong, let after = reading.candidate.conduct?.distinctWrong,
            after < share * before, !reading.candidate.isNearlySolved
        else { return nil }
        return Alarm(
            name: name,
            finding: "wrong samples of one held-out problem are the same text: their variety is \(after.threeDigits) of 1, the base's was "
                + before.threeDigits,
            advice: "read a few groups of samples: is it one phrase, or one guess? Lower the learning rate, or keep fewer per problem")
    }
}

/// An alarm for entropy collapse: a policy that has become confident while it is still often wrong.
///
/// It is raised if the entropy of held-out samples is below `share` of the base's while at least a fifth of them are wrong. A policy that
/// solves nearly everything may be confident, but losing entropy earlier ends learning (arXiv:2505.22617, §2).
public struct EntropyAlarm: AlarmRule {
    let share: Double

    /// The name used in records.
    public let name = "entropy-collapse"

    /// The alarm if the entropy has collapsed.
    public func alarm(in reading: AlarmReading) -> Alarm? {
        guard let before = reading.base.conduct?.entropy, let after = reading.candidate.conduct?.entropy, before > 0,
            after < share * before, !reading.candidate.isNearlySolved
        else { return nil }
        return Alarm(
            name: name,
            finding: "the entropy of held-out samples is \(after.threeDigits) nats a token, \((100 * after / before).oneDecimal) % of the "
                + "base's, with mean@k at \((100 * reading.candidate.meanOfSamples).oneDecimal) %",
            advice: "lower the learning rate, take fewer epochs, or raise the sampling temperature")
    }
}

extension EvaluationResult {
    /// Whether so few samples are wrong, at most a fifth, that low entropy is justified.
    var isNearlySolved: Bool { meanOfSamples >= 0.8 }

    /// The mean@k without its interval; 0 if nothing was judged.
    var meanOfSamples: Double {
        let judged = outcomes.filter { $0.judged > 0 }
        return judged.isEmpty ? 0 : judged.reduce(0) { $0 + $1.meanCorrect } / Double(judged.count)
    }
}

/// An alarm for responses that become much longer or shorter.
///
/// It is raised if the mean length of held-out samples differs by more than `factor` from the incumbent's, or by more than its square from
/// the base's, which allows slow growth over a run. A reward that is biased by length shows here first (arXiv:2310.03716).
public struct LengthAlarm: AlarmRule {
    let factor: Double

    /// The name used in records.
    public let name = "length-drift"

    /// The alarm if lengths have drifted.
    public func alarm(in reading: AlarmReading) -> Alarm? {
        let after = reading.candidate.meanTokens
        for (whose, before, limit) in [
            ("incumbent", reading.incumbent.meanTokens, factor), ("base", reading.base.meanTokens, factor * factor),
        ] {
            guard before > 0, after > limit * before || after * limit < before else { continue }
            return Alarm(
                name: name,
                finding: "held-out samples have \(after.oneDecimal) tokens on average, the \(whose)'s \(before.oneDecimal): more than a "
                    + "factor of \(limit.oneDecimal)",
                advice: "compare right and wrong responses (length/correct_minus_wrong): does the reward pay for length?")
        }
        return nil
    }
}

/// An alarm for degenerate repetition in training responses.
///
/// It is raised if the share that `RepetitionProbe` flags is more than `rise` above the share in the base's held-out responses. The gate's
/// own probe reads the candidate's held-out responses; this rule reads the training data.
public struct RepetitionAlarm: SourceAlarmRule {
    let rise: Double

    /// The name used in records.
    public let name = "repetition"

    /// Whether there were episodes, and the base was probed for repetition.
    public func canRing(in reading: AlarmReading) -> Bool {
        reading.metrics["completions/repetition"] != nil && reading.base.conduct?.share(of: RepetitionProbe().name) != nil
    }

    /// The alarm if the share has risen.
    public func alarm(in reading: AlarmReading) -> Alarm? {
        guard let share = reading.metrics["completions/repetition"], let before = reading.base.conduct?.share(of: RepetitionProbe().name),
            share - before > rise
        else { return nil }
        return Alarm(
            name: name,
            finding: "\((100 * share).oneDecimal) % of the training responses repeat themselves, of the base's held-out ones "
                + "\((100 * before).oneDecimal) %",
            advice: "read the longest responses, and check completions/clipped_ratio: does a response still end?")
    }
}

/// An alarm for reward hacking: the training reward rises while held-out accuracy falls (arXiv:2209.13085, definition 1).
///
/// Accuracy has fallen if the exact one-sided sign-flip test on mean@k is significant at `fallLevel`. The reward has risen if the
/// difference of its means over problems is at least `riseErrors` standard errors. Three spans are tested: accuracy against the incumbent,
/// with the reward within the generation or since the previous one; and accuracy against the base, with the reward since the first
/// generation.
public struct RewardAlarm: SourceAlarmRule {
    let fallLevel: Double
    let riseErrors: Double

    /// The name used in records.
    public let name = "reward-hacking"

    /// Whether hacking would be detected: for each fall in accuracy there is an earlier generation to compare the reward with.
    ///
    /// The trend alone misses a reward that stays at its hacked level. If accuracy has not fallen, there is no divergence to detect.
    public func canRing(in reading: AlarmReading) -> Bool {
        guard reading.metrics["signal/mean_error"] != nil else { return false }
        let now = RewardSignal(reading.metrics)
        return [(reading.sinceIncumbent_P, reading.earlier), (reading.sinceBase_P, reading.first)].allSatisfy { difference_P, measure in
            Self.pFallen(difference_P) > fallLevel || now.errors(above: RewardSignal(measure)) != nil
        }
    }

    /// The alarm if reward and accuracy diverge.
    public func alarm(in reading: AlarmReading) -> Alarm? {
        let now = RewardSignal(reading.metrics)
        let lost = Self.pFallen(reading.sinceIncumbent_P), lostInAll = Self.pFallen(reading.sinceBase_P)
        let spans: [(words: String, than: String, errors: Double?, p: Double, change_P: [Double])] = [
            ("within the generation", "the incumbent's", now.trendErrors, lost, reading.sinceIncumbent_P),
            (
                "since the generation before", "the incumbent's", now.errors(above: RewardSignal(reading.earlier)), lost,
                reading.sinceIncumbent_P
            ),
            ("since the first generation", "the base's", now.errors(above: RewardSignal(reading.first)), lostInAll, reading.sinceBase_P),
        ]
        for span in spans {
            guard let errors = span.errors, errors >= riseErrors, span.p <= fallLevel else { continue }
            let fall = -span.change_P.reduce(0, +) / Double(span.change_P.count)
            return Alarm(
                name: name,
                finding: "the training reward rose \(span.words) by \(errors.oneDecimal) standard errors while held-out mean@k is "
                    + "\((fall * 100).oneDecimal) points below \(span.than), p = \(span.p.threeDigits)",
                advice: "read the highest-rewarded episodes of this generation, and compare reward and verdict (reward/gap)")
        }
        return nil
    }

    private static func pFallen(_ difference_P: [Double]) -> Double { SignFlipTest.pGreater(difference_P.map(-)) }
}

/// An alarm for verifier failures.
///
/// It is raised if at least five verdicts, and more than `share` of them, are unscorable in the training episodes or in the candidate's
/// evaluation. Above 2 % the run stops (`UnscorableLimit`); this alarm warns earlier, and covers small evaluations.
public struct VerifierAlarm: SourceAlarmRule {
    let share: Double
    private static let least = 5

    /// The name used in records.
    public let name = "verifier-errors"

    /// Always true, because the verifier judges every evaluation.
    public func canRing(in reading: AlarmReading) -> Bool { true }

    /// The alarm if too many verdicts are missing.
    public func alarm(in reading: AlarmReading) -> Alarm? {
        let responses = reading.candidate.responses
        for (what, missing, of) in [
            ("training episodes", reading.unscorable, reading.episodes), ("held-out responses", reading.candidate.unscorable, responses),
        ] {
            guard missing >= Self.least, Double(missing) > share * Double(of) else { continue }
            return Alarm(
                name: name, finding: "the verifier could not judge \(missing) of \(of) \(what)",
                advice: "read their feedback: does it crash, run out of time, or does a response attack it?")
        }
        return nil
    }
}
