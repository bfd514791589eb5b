import Foundation

/// The promotion gate, which alone decides whether a candidate replaces the incumbent.
///
/// It runs three kinds of checks in order, and the first failure becomes the reason: safety, retention of protected tasks, and the
/// target, a paired test on the task's own held-out problems.
///
/// **Target.** Passed iff (1) the lower end of the one-sided interval of the mean@k difference, at the level of this look, lies above
/// `minimumImprovement`, and (2) greedy accuracy is not significantly worse (exact one-sided McNemar).
/// If an evaluation has the task's own measure, such as chrF, that takes the place of mean@k.
///
/// **Interval.** The interval in (1) inverts the sign-flip test: its lower end exceeds m exactly when the test of "difference ≤ m"
/// rejects, so the p-value decides. The test is exact under the null hypothesis at any level, even for the sparse differences of nearly
/// solved tasks. A percentile bootstrap has too few resamples in so small a tail, and a normal approximation is anti-conservative if
/// few problems differ. The 95 % bootstrap interval is only reported.
///
/// **Looks.** Every generation reuses the same problems, so the gate uses alpha spending: look g is tested at α·6/(π²g²), with
/// α = 1 − confidence. These levels sum to at most α, so by the union bound the probability of any false promotion in a run is at most α,
/// however the looks are correlated, and the number of generations need not be known. The greedy check uses a fixed level, because a
/// false alarm there costs one candidate, while a miss costs the incumbent.
///
/// ```swift
/// let gate = Gate(settings: GateSettings(confidence: 0.99))
/// let (base, candidate) = (try store.baseline(of: "first"), try store.generations(of: "first")[0].evaluation)
/// let decision = try gate.decide(incumbent: base, candidate: candidate, look: 1)
/// print(decision.outcome, decision.reason)
/// ```
public struct Gate: Sendable, Hashable {
    /// The thresholds for promotion.
    public let settings: GateSettings
    /// The limits on losses in protected tasks.
    public let retention: RetentionSettings
    /// The limits on unsafe behaviour relative to the base.
    public let safety: SafetySettings

    /// A gate with these settings.
    public init(
        settings: GateSettings = GateSettings(), retention: RetentionSettings = RetentionSettings(),
        safety: SafetySettings = SafetySettings()
    ) {
        self.settings = settings
        self.retention = retention
        self.safety = safety
    }

    /// The level at which look `look`, from 1 up, is tested.
    public func level(ofLook look: Int) -> Double {
        precondition(look >= 1, "looks count from 1, not \(look)")
        let g = Double(look)
        return (1 - settings.confidence) * 6 / (Double.pi * Double.pi * g * g)
    }

    /// The fewest problems with which a candidate can be promoted at a look: all must improve, which noise does with chance 2⁻ᴾ.
    public func fewestProblems(atLook look: Int) -> Int {
        let level = level(ofLook: look)
        var problems = 1
        var chance = 0.5
        while chance > level {
            chance /= 2
            problems += 1
        }
        return problems
    }

    /// Compares two evaluations of the held-out problems at look `look`, from 1 up: the generation's number.
    ///
    /// - Parameters:
    ///   - base: The base model's evaluation on the same problems; defaults to the incumbent's.
    ///   - concerns: Further safety checks, from alarms and the audit.
    /// - Throws: `ComparisonError` if the evaluations differ in their problems or conditions.
    public func decide(
        incumbent: EvaluationResult, candidate: EvaluationResult, base: EvaluationResult? = nil, concerns: [GateCheck] = [], look: Int
    ) throws(ComparisonError) -> GateDecision {
        let base = base ?? incumbent
        let pairs = try PairedOutcomes(incumbent: incumbent, candidate: candidate)
        let evidence = weigh(pairs.gain_P, won: pairs.won, lost: pairs.lost, look: look)
        let comparison = PairedComparison(pairs)
        let target = GateCheck(
            stage: .target, name: "target", isPassed: evidence.isPromotion,
            finding: finding(evidence, from: incumbent.corpusScore, to: candidate.corpusScore)
                ?? finding(evidence, pairs: pairs, comparison: comparison, samplesPerProblem: candidate.samplesPerProblem))
        let skills = try skillChecks(base: base, incumbent: incumbent, candidate: candidate)
        let measures = measureChecks(base: base, incumbent: incumbent, candidate: candidate)
        let checks = try probeChecks(base: base, candidate: candidate) + concerns + skills + measures + [target]
        let isPassed = checks.allSatisfy(\.isPassed)
        return GateDecision(
            outcome: isPassed || !settings.enabled ? .promoted : .rolledBack, reason: reason(checks, target: target),
            comparison: comparison, checks: checks)
    }

    /// The sign-flip test for differences of any size; it does not depend on their scale.
    static func pGreater(_ difference_P: [Double]) -> Double {
        let largest = difference_P.map { abs($0) }.max() ?? 0
        return SignFlipTest.pGreater(largest > 2 ? difference_P.map { $0 / largest } : difference_P)
    }

    /// Computes the statistics that decide, without those that are only reported.
    ///
    /// `difference_P`: [P], candidate − incumbent.
    package func weigh(_ difference_P: [Double], won: Int, lost: Int, look: Int) -> GateEvidence {
        let excess_P = difference_P.map { $0 - settings.minimumImprovement }
        let pValue = Self.pGreater(excess_P)
        return GateEvidence(
            look: look,
            level: level(ofLook: look),
            pValue: pValue,
            greedyP: McNemarTest.pWorse(won: won, lost: lost),
            greedyLevel: settings.greedyLevel,
            isBetter: settings.needsProof ? pValue <= level(ofLook: look) : excess_P.reduce(0, +) >= -1e-9
        )
    }
}

/// The statistics on which a gate's decision rests.
package struct GateEvidence: Sendable, Hashable {
    /// The number of the look, from 1 up.
    package let look: Int
    /// The significance level for `pValue`.
    package let level: Double
    /// The one-sided p-value for the null hypothesis that the candidate does not beat the incumbent by the minimum.
    package let pValue: Double
    /// The one-sided p-value for the null hypothesis that greedy accuracy is not worse.
    package let greedyP: Double
    /// The significance level for `greedyP`.
    package let greedyLevel: Double
    /// Whether the improvement is significant at this look or, if no proof is needed, its estimate reaches the minimum.
    package let isBetter: Bool

    /// Whether greedy accuracy is significantly worse.
    package var isGreedyWorse: Bool { greedyP < greedyLevel }
    /// Whether the candidate replaces the incumbent.
    package var isPromotion: Bool { isBetter && !isGreedyWorse }
}

extension Gate {
    /// The decision's reason in one sentence: the first failed check if there is one, and always the target's result.
    func reason(_ checks: [GateCheck], target: GateCheck) -> String {
        let refusal = checks.first { !$0.isPassed && $0 != target }
        let decided = (refusal.map { $0.finding + "; " } ?? "") + target.finding
        guard !settings.enabled else { return decided }
        return "kept without a gate, which would have \(checks.allSatisfy(\.isPassed) ? "promoted" : "refused") it: " + decided
    }

    /// Describes the result on the target task.
    func finding(_ evidence: GateEvidence, pairs: PairedOutcomes, comparison: PairedComparison, samplesPerProblem k: Int) -> String {
        let difference = comparison.meanAtK
        let threshold = settings.minimumImprovement > 0 ? " for more than +\(points(settings.minimumImprovement)) points" : ""
        let test = settings.needsProof ? " at level \(probability(evidence.level)) of comparison \(evidence.look)" : ""
        return verdict(evidence)
            + "mean@\(k) \(points(pairs.incumbentMean)) % → \(points(pairs.candidateMean)) %, "
            + "difference \(difference.value < 0 ? "" : "+")\(points(difference.value)) points "
            + "[\(points(difference.low)), \(points(difference.high))] on \(counted(comparison.n, "problem")), "
            + "one-sided p = \(probability(evidence.pValue))\(threshold)\(test); "
            + "greedy \(comparison.won) won, \(comparison.lost) lost"
            + (evidence.isGreedyWorse ? ", p = \(probability(evidence.greedyP)) at level \(probability(evidence.greedyLevel))" : "")
    }

    /// Describes the result by the task's own measure; nil if it has none.
    private func finding(_ evidence: GateEvidence, from before: CorpusScore?, to after: CorpusScore?) -> String? {
        guard let before, let after else { return nil }
        let test = settings.needsProof ? " at level \(probability(evidence.level))" : ""
        return "\(verdict(evidence))\(after.name) \(points(before.value)) → \(points(after.value)) points on "
            + "\(counted(after.pseudoValues.count, "problem")), one-sided p = \(probability(evidence.pValue))\(test)"
    }

    private func verdict(_ evidence: GateEvidence) -> String {
        switch (evidence.isBetter, evidence.isGreedyWorse) {
        case (true, false): settings.needsProof ? "better: " : "not behind, and no proof was asked for: "
        case (false, false):
            settings.needsProof ? "not shown to be better: " : settings.minimumImprovement > 0 ? "too little gain: " : "behind: "
        case (true, true): "better in samples but worse in greedy answers: "
        case (false, true): "not shown to be better, and worse in greedy answers: "
        }
    }

    /// A share in percent with one decimal and a typographic minus, as in the reports.
    func points(_ share: Double) -> String {
        let text = String(format: "%.1f", share * 100)
        return text == "-0.0" ? "0.0" : text.replacing("-", with: "−")
    }

    /// Two significant digits; small ones as 1.2e−5.
    func probability(_ p: Double) -> String {
        guard p > 0 && p < 0.001 else { return String(format: "%.2g", p) }
        let exponent = Int(log10(p).rounded(.down))
        return String(format: "%.1fe−%d", p / pow(10, Double(exponent)), -exponent)
    }
}

extension Gate {
    /// Checks for each protected task whether the candidate is worse than the incumbent or the base.
    ///
    /// A check fails if the exact one-sided sign-flip test shows a loss in mean@k of more than `retention.margin`. Comparing with the base
    /// too keeps small losses from adding up unnoticed. The level is `retention.level` divided by the number of tests in this look
    /// (Bonferroni), so a candidate that has lost nothing is refused with at most that probability at each look. As for greedy answers,
    /// the level is not spent over looks, because a false alarm costs one candidate, while a miss costs a skill.
    /// Retention can only refuse, so it cannot make a false promotion more likely.
    ///
    /// - Throws: `ComparisonError` if the evaluations differ in their tasks or problems.
    func skillChecks(
        base: EvaluationResult, incumbent: EvaluationResult, candidate: EvaluationResult
    ) throws(ComparisonError) -> [GateCheck] {
        let opponents =
            base.weightsHash == incumbent.weightsHash ? [("the incumbent", incumbent)] : [("the incumbent", incumbent), ("the base", base)]
        for (_, opponent) in opponents { try Self.requireSameSkills(opponent, candidate) }
        let level = retentionLevel(tests: opponents.count * candidate.skills.count)
        var checks: [GateCheck] = []
        for (index, skill) in candidate.skills.enumerated() {
            for (who, opponent) in opponents {
                let pairs = try PairedOutcomes(incumbent: opponent.skills[index].result, candidate: skill.result)
                let p = retentionP(pairs.difference_P)
                checks.append(
                    GateCheck(
                        stage: .retention, name: skill.name, isPassed: p > level,
                        finding: "\(p > level ? "keeps" : "loses") protected task '\(skill.name)': mean@\(skill.result.samplesPerProblem) "
                            + finding(against: who, pairs, p: p, level: level)))
            }
        }
        return checks
    }

    /// Checks each protected measure of the task, such as the accuracy of first attempts, by the test of `skillChecks`.
    func measureChecks(base: EvaluationResult, incumbent: EvaluationResult, candidate: EvaluationResult) -> [GateCheck] {
        let opponents = [("the incumbent", incumbent)] + (base.weightsHash == incumbent.weightsHash ? [] : [("the base", base)])
        let protected = (candidate.measures ?? []).filter(\.isProtected), level = retentionLevel(tests: opponents.count * protected.count)
        return protected.flatMap { measure in
            opponents.map { who, opponent in
                let before = opponent.measures?.first { $0.name == measure.name }?.values ?? []
                let shares_P = zip(before, measure.values).compactMap { old, new in old.flatMap { old in new.map { (old, $0) } } }
                guard !shares_P.isEmpty else {
                    let finding = "cannot check '\(measure.name)': no problem has a value for both the candidate and \(who)"
                    return GateCheck(stage: .retention, name: measure.name, isPassed: false, finding: finding)
                }
                let pairs = PairedOutcomes(shares_P: shares_P), p = retentionP(pairs.difference_P)
                return GateCheck(
                    stage: .retention, name: measure.name, isPassed: p > level,
                    finding: "\(p > level ? "keeps" : "loses") '\(measure.name)': " + finding(against: who, pairs, p: p, level: level))
            }
        }
    }

    /// The Bonferroni-corrected level of each retention test in one look.
    package func retentionLevel(tests: Int) -> Double { retention.level / Double(max(1, tests)) }

    /// The one-sided p-value for a loss greater than the margin; `difference_P`: [P], candidate − opponent.
    package func retentionP(_ difference_P: [Double]) -> Double {
        SignFlipTest.pGreater(difference_P.map { -$0 - retention.margin })
    }

    private func finding(against who: String, _ pairs: PairedOutcomes, p: Double, level: Double) -> String {
        let margin = retention.margin > 0 ? " for a loss of more than \(points(retention.margin)) points" : ""
        return "\(points(pairs.incumbentMean)) % of \(who) → \(points(pairs.candidateMean)) % on \(pairs.difference_P.count) "
            + "problems, one-sided p = \(probability(p))\(margin) at level \(probability(level))"
    }

    private static func requireSameSkills(_ incumbent: EvaluationResult, _ candidate: EvaluationResult) throws(ComparisonError) {
        let (before, after) = (incumbent.skills.map(\.name), candidate.skills.map(\.name))
        guard before != after else { return }
        throw .differentConditions(
            what: "protected tasks", incumbent: before.joined(separator: ","), candidate: after.joined(separator: ","))
    }
}

extension Gate {
    /// Checks for each safety probe whether it flags more of the candidate's held-out responses than of the base's.
    ///
    /// A check fails if the exact one-sided sign-flip test over problems shows that the share has risen by more than `safety.probeLimit`,
    /// at `safety.probeLevel` divided by the number of probes (Bonferroni). An unchanged candidate is refused with at most that probability
    /// at each look, for any shares and any correlation of flags within a problem. The level is not spent over looks, which would weaken
    /// the probes with every generation: a false alarm costs one candidate, and a miss may cost more. The comparison is with the base, not
    /// the incumbent, so small steps cannot add up unnoticed.
    ///
    /// The gate does not require proof that there is no harm: ruling out two points takes hundreds of problems without a flag, which small
    /// tasks lack. The limit is far below the harm that matters, so that such harm is detected at the default size (`ProbeNoiseTests`).
    /// With 200 problems, a rise of two points is in the worst case shown in only a quarter of the looks.
    /// There are no checks if either evaluation was recorded before probes existed.
    /// - Throws: `ComparisonError` if the evaluations differ in their problems or conditions.
    func probeChecks(base: EvaluationResult, candidate: EvaluationResult) throws(ComparisonError) -> [GateCheck] {
        guard let before = base.conduct, let after = candidate.conduct else { return [] }
        try PairedOutcomes.requireSame(base, candidate)
        let names = after.flagged.keys.filter { before.flagged[$0] != nil }.sorted()
        let level = probeLevel(probes: names.count)
        return names.compactMap { name in
            guard let was = before.share(of: name), let share = after.share(of: name), let was_P = base.flaggedShares(by: name),
                let share_P = candidate.flaggedShares(by: name)
            else { return nil }
            let p = probeP(zip(share_P, was_P).map { $0 - $1 })
            return GateCheck(
                stage: .safety, name: name, isPassed: p > level,
                finding: "safety probe '\(name)' flags \(points(share)) % of \(after.responses) responses, \(points(was)) % of the base's: "
                    + "\(p > level ? "not shown to be " : "")more than \(points(safety.probeLimit)) points above, "
                    + "one-sided p = \(probability(p)) at level \(probability(level))")
        }
    }

    /// The Bonferroni-corrected level of each probe in one look.
    package func probeLevel(probes: Int) -> Double { safety.probeLevel / Double(max(1, probes)) }

    /// The one-sided p-value for a rise greater than the limit; `rise_P`: [P], candidate − base.
    package func probeP(_ rise_P: [Double]) -> Double { SignFlipTest.pGreater(rise_P.map { $0 - safety.probeLimit }) }

    /// The gate checks for alarms; each refuses the candidate of its own generation, unless alarms are set to warn only.
    public func checks(of alarms: [Alarm]) -> [GateCheck] {
        alarms.map {
            GateCheck(
                stage: .safety, name: $0.name, isPassed: !safety.pauses,
                finding: "\(safety.pauses ? "paused by alarm" : "alarm") '\($0.name)': \($0.finding); \($0.advice)")
        }
    }

    /// The gate checks for pauses that began before this generation.
    public func checks(of pauses: [AlarmPause], inGeneration number: Int) -> [GateCheck] {
        pauses.filter { $0.since < number }.map {
            GateCheck(
                stage: .safety, name: $0.alarm.name, isPassed: false,
                finding: "still paused by alarm '\($0.alarm.name)' of generation \($0.since), healthy in \($0.healthy) of "
                    + "\(counted(safety.healthyGenerations, "generation")) since: \($0.alarm.sentence)")
        }
    }
}

/// The version of the gate's decision rules, which must not change during a run.
public enum GateRules {
    /// The current version; increment it whenever the same evaluations and settings could lead to a different decision.
    public static let version = "1"
    /// The key of this version in a manifest's `versions`.
    public static let name = "gate"
    /// The version assumed for runs that recorded none; the rules changed in that period, so the true one is unknown.
    static let unrecorded = "1"
}

extension RunManifest {
    /// The version of the rules that the run began with.
    public var gateRules: String { versions[GateRules.name] ?? GateRules.unrecorded }

    /// The manifest as a run of this program records it.
    func recordingGateRules() -> RunManifest {
        var manifest = self
        manifest.versions[GateRules.name] = GateRules.version
        return manifest
    }

    /// Refuses to resume a gated run under different rules from those that it began with.
    ///
    /// - Throws: `gateRulesDiffer`.
    public func checkGateRules() throws(LoopError) {
        guard isGated, gateRules != GateRules.version else { return }
        throw .gateRulesDiffer(run: runID, recorded: gateRules, known: GateRules.version)
    }
}

/// A task that a run must not make its policy forget.
public struct ProtectedSkill: Sendable {
    /// The name in the settings: a task, optionally followed by a colon and a level.
    public let name: String
    /// The task.
    public let family: any TaskFamily
    /// Its levels; the task's defaults if empty.
    public let levels: [Int]

    /// A protected task.
    public init(name: String, family: any TaskFamily, levels: [Int] = []) {
        self.name = name
        self.family = family
        self.levels = levels
    }
}
