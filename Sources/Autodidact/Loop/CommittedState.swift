/// The state of a run between two generations, which fully determines how it continues.
struct CommittedState: Sendable {
    let base: PolicySnapshot
    /// The base on the held-out problems.
    private(set) var baseline: EvaluationResult
    var incumbent: PolicySnapshot
    /// The incumbent on the held-out problems.
    var evaluation: EvaluationResult
    /// The number of committed generations, including those undone by a rollback.
    private(set) var generations = 0
    /// The generations from which this state descends.
    private(set) var line = ActiveGenerations()
    /// The pauses of promotion that the last one on the line left.
    private(set) var pauses: [AlarmPause] = []
    /// The metrics of the last and of the first generation on the line that is a valid baseline (`GenerationRecord.isMeasure`); empty
    /// before.
    private(set) var metrics: [String: Double] = [:]
    private(set) var firstMetrics: [String: Double] = [:]
    /// The first audit on the line, quarantined or not; nil before.
    private(set) var firstAudit: AuditResult?
    /// The changes of the verifier on the line.
    private(set) var reevaluations: [Reevaluation] = []
    /// The last of them, if no generation has recorded it yet.
    private(set) var uncommittedReevaluation: Reevaluation?
    /// The further policies and values of the run; the ledger has their content.
    private(set) var companions: [Companion] = []

    /// The state before the first generation.
    init(base: PolicySnapshot, baseline: EvaluationResult) {
        (self.base, self.baseline, incumbent, evaluation) = (base, baseline, base, baseline)
    }

    /// The state described by a ledger's resume point.
    init(_ point: ResumePoint) {
        self.init(base: point.base, baseline: point.baseline)
        let present = ActiveGenerations(point.generations, rollbacks: point.rollbacks)
        for number in present.generations { add(point.generations[number - 1]) }
        generations = point.generations.count
        incumbent = point.incumbent
        companions = present.companions(in: point.generations)
    }

    /// Applies the evaluations under a new version of the verifier; the next generation records them.
    mutating func add(_ reevaluation: Reevaluation) {
        (baseline, evaluation, uncommittedReevaluation) = (reevaluation.baseline, reevaluation.incumbent, reevaluation)
        reevaluations.append(reevaluation)
        // Comparing with rewards under the old rules would raise a false alarm.
        (metrics, firstMetrics, firstAudit) = ([:], [:], nil)
    }

    /// Applies a committed generation, except for the weights of a new incumbent.
    mutating func add(_ record: GenerationRecord) {
        if let reevaluation = record.reevaluation, uncommittedReevaluation == nil { add(reevaluation) }
        uncommittedReevaluation = nil
        let isPromoted = record.decision.outcome == .promoted
        if isPromoted { evaluation = record.evaluation }
        generations = record.number
        line.append(record)
        companions = record.companions ?? []
        let isMeasure = record.isMeasure(after: pauses)
        pauses = record.pauses
        // A possibly hacked or broken generation must not be the baseline for later ones.
        if isMeasure {
            if firstMetrics.isEmpty { firstMetrics = record.metrics }
            metrics = record.metrics
        }
        // The first audit calibrates the judge's error rate; a later one in its place would be its own baseline and could never fail.
        firstAudit = firstAudit ?? record.audit
    }
}
