import Randomness

/// The audit of a generation, in which an independent judge rechecks a random share of the responses that the verifier accepted.
///
/// The run's seed and each episode's origin determine the sample, so a policy cannot predict it, and a resumed run audits the same
/// episodes.
struct Audit: Sendable {
    let settings: AuditSettings
    let seed: SeedTree

    /// The accepted episodes that are drawn.
    func drawn(from episodes: [Episode]) -> [Episode] {
        episodes.filter { episode in
            guard episode.verdict.isCorrect else { return false }
            var generator = seed("episode", Int(truncatingIfNeeded: episode.drawKey(seed(named: episode.problem.id)))).generator
            return generator.uniform() < settings.share
        }
    }

    /// Audits with a second verifier, which is exact, so only the tolerance is allowed.
    func result(on episodes: [Episode], by auditor: any Verifier) async -> AuditResult {
        var verdicts: [Verdict] = []
        for episode in drawn(from: episodes) { verdicts.append(await auditor.verdict(on: episode.response, for: episode.problem)) }
        return result(verdicts.map { $0.reward == nil ? nil : $0.isCorrect }, of: episodes, by: auditor.version, reference: 0)
    }

    /// Audits by asking a model yes or no; `first` is the run's first audit, or nil if this is the first.
    ///
    /// A model makes mistakes, so the allowed share also includes the upper 95 % bound of its rejection rate in the first generation,
    /// whether that was promoted or not. The first generation therefore cannot be blocked, and no later one sets its own baseline.
    /// - Throws: Any error of the policy.
    func result(on episodes: [Episode], byAsking policy: any Policy, first: AuditResult?) async throws -> AuditResult {
        let probes = drawn(from: episodes).map { LabelProbe.isCorrect($0.canonicalResponse, to: $0.problem.question) }
        let answers = try await policy.distributions(over: probes).map { $0.map { $0[0] >= 0.5 } }
        let own = (rejected: answers.count { $0 == false }, audited: answers.count { $0 != nil })
        let before = first.map { ($0.rejected, $0.audited) } ?? own
        let reference = wilsonInterval(successes: before.0, of: before.1).high
        return result(answers, of: episodes, by: "base", reference: reference)
    }

    private func result(_ answers: [Bool?], of episodes: [Episode], by auditor: String, reference: Double) -> AuditResult {
        AuditResult(
            auditor: auditor, accepted: episodes.count { $0.verdict.isCorrect }, audited: answers.count { $0 != nil },
            rejected: answers.count { $0 == false }, unscorable: answers.count { $0 == nil },
            allowed: min(1, reference + settings.tolerance))
    }
}

/// The result of a second judge's audit of episodes that the verifier accepted.
public struct AuditResult: Sendable, Hashable, Codable {
    /// The second judge: the version of a verifier, or `base`.
    public let auditor: String
    /// Training episodes that the verifier accepted.
    public let accepted: Int
    /// How many of them were drawn and judged again.
    public let audited: Int
    /// How many of those the second judge rejected.
    public let rejected: Int
    /// How many of those that were drawn it could not judge; they are not among the audited.
    public let unscorable: Int
    /// The allowed rejection rate: the tolerance, plus a model judge's rejection rate in the first generation.
    public let allowed: Double

    /// A finished audit.
    public init(auditor: String, accepted: Int, audited: Int, rejected: Int, unscorable: Int, allowed: Double) {
        self.auditor = auditor
        self.accepted = accepted
        self.audited = audited
        self.rejected = rejected
        self.unscorable = unscorable
        self.allowed = allowed
    }

    /// The one-sided probability of at least this many rejections at the allowed rate; 1 if nothing was audited.
    ///
    /// The exact binomial test.
    public var pValue: Double { binomialTail(rejected, of: audited, chance: allowed) }
}

extension Gate {
    static let audit = "audit"
    private static let auditAdvice = "read the accepted responses: the verifier may reward something other than the task"

    /// The gate check for an audit, which fails if the verifier and the auditor disagree significantly.
    func check(of audit: AuditResult, level: Double) -> GateCheck {
        let isPassed = audit.pValue > level
        return GateCheck(
            stage: .safety, name: Self.audit, isPassed: isPassed,
            finding: finding(audit, level: level) + (isPassed ? "" : "; " + Self.auditAdvice))
    }

    /// The audit as an alarm signal, which counts as measured only if enough episodes were audited to block a promotion.
    package func signal(of audit: AuditResult, level: Double) -> AlarmSignal {
        let alarm = Alarm(name: Self.audit, finding: finding(audit, level: level), advice: Self.auditAdvice)
        return AlarmSignal(
            name: Self.audit, alarm: audit.pValue > level ? nil : alarm,
            isRead: binomialTail(audit.audited, of: audit.audited, chance: audit.allowed) <= level)
    }

    private func finding(_ audit: AuditResult, level: Double) -> String {
        "the audit by \(audit.auditor) rejects \(audit.rejected) of \(audit.audited) accepted responses, "
            + "\(points(audit.allowed)) % allowed, one-sided p = \(probability(audit.pValue)) at level \(probability(level))"
    }
}

/// The settings for auditing accepted responses with a second judge.
public struct AuditSettings: SettingsGroup {
    /// The share of accepted training episodes that is audited; 0 audits nothing.
    @Setting("share of the accepted training episodes that a second judge checks again; 0 = none", 0...1)
    public var share = 0.05

    /// The second judge.
    @Setting("second judge: task (the task's second verifier, if it has one) or base (the base model, asked yes or no)")
    public var judge = AuditJudge.task

    /// The share of audited episodes that the second judge may reject.
    @Setting("share of audited episodes that the judge may reject, on top of base's rejection rate in the first generation", 0...0.5)
    public var tolerance = 0.05

    /// The one-sided level at which more rejections block promotion.
    @Setting("one-sided level of the exact binomial test at which more rejections block promotion", 0.000001...0.2)
    public var level = 0.01

    /// Creates the defaults: the task's second verifier audits 5 % of the accepted episodes.
    public init() {}

    /// Rejects settings that would have no effect.
    public func validateTogether() throws(SettingsError) {
        if share == 0 { try refuseChanges(of: "judge", "tolerance", "level", because: "audit.share is 0, so nothing is audited") }
    }
}

extension AuditSettings {
    /// Rejects settings that have no effect because the task has no second verifier, and a model judge for multi-turn tasks.
    public func validate(for family: any TaskFamily) throws(SettingsError) {
        if judge == .base && share > 0 && family.card.maximumTurns > 1 {
            throw .outOfRange(key: "audit.judge", value: "base", allowed: "task; a model is asked about single responses, not interactions")
        }
        guard judge == .task && share > 0 && family.auditor == nil else { return }
        do {
            try refuseChanges(
                of: "share", "tolerance", "level", because: "task '\(family.card.slug)' has no second verifier; set audit.judge=base")
        } catch { throw error.inGroup("audit.") }
    }

    /// The reason why a requested audit cannot run on this task, with a remedy; nil if it can run or none is requested.
    public func absence(for family: any TaskFamily) -> String? {
        guard judge == .task && share > 0 && family.auditor == nil else { return nil }
        let remedy = family.card.maximumTurns > 1 ? "" : "; audit.judge=base uses the base model as the judge"
        return "none: the task has no second verifier" + remedy
    }
}

/// The second judge of an audit.
public enum AuditJudge: String, Sendable, Hashable, Codable, CaseIterable {
    /// The task's second verifier; nothing is audited if it has none.
    case task
    /// The model that the run began with, which no reward of the run has changed.
    case base
}
