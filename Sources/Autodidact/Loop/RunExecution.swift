import Randomness
import Texts

/// The steps of a run, each from one committed state to the next.
struct RunExecution: Sendable {
    private let loop: ImprovementLoop
    private let meter: PhaseMeter
    private let evaluator: Evaluator
    private let heldOut: [Problem]
    private let sealed: [Problem]
    private let skills: [SkillEvaluator]

    /// Draws the problems of all evaluations; only their prompts are used before the end (to keep them out of training).
    init(loop: ImprovementLoop, meter: PhaseMeter) throws(LoopError) {
        self.loop = loop
        self.meter = meter
        evaluator = Evaluator(
            family: loop.family, levels: loop.settings.levels, usage: loop.recipe.usage(of: loop.family),
            settings: loop.settings.evaluation,
            meter: meter, events: loop.events
        )
        heldOut = try evaluator.problems(.heldOut)
        sealed = loop.settings.evaluation.sealedProblems > 0 ? try evaluator.problems(.sealed) : []
        skills = try loop.protected.map { (skill) throws(LoopError) in
            try SkillEvaluator(skill, settings: loop.settings, meter: meter, events: loop.events)
        }
    }

    /// Evaluates the base and opens the run.
    ///
    /// - Throws: Also `LoopError.tooFewProblems`, before any work.
    func begin(_ manifest: RunManifest) async throws -> CommittedState {
        try checkHeldOut()
        enter(round: 1)
        let base = try await snapshot()
        return try await open(manifest, base: base, baseline: try await evaluateHeldOut(base))
    }

    /// Re-evaluates base and incumbent with the current verifier, so that the gate compares like with like.
    func reevaluate(_ standing: CommittedState, judgedBy old: String) async throws -> CommittedState {
        try checkHeldOut()
        let count = standing.baseline.outcomes.count
        try await restore(standing.base)
        let baseline = try await evaluateHeldOut(standing.base, first: count)
        try await restore(standing.incumbent)
        let isBase = standing.incumbent.weightsHash == standing.base.weightsHash
        var next = standing
        next.add(
            Reevaluation(
                oldVerifier: old, newVerifier: loop.family.verifier.version, generations: standing.generations, baseline: baseline,
                incumbent: isBase ? baseline : try await evaluateHeldOut(standing.incumbent, first: count)))
        return next
    }

    /// One of `total` generations: improve, evaluate, decide, commit.
    func generation(after standing: CommittedState, of total: Int) async throws -> CommittedState {
        let spentBefore = meter.spent.seconds
        let (workshop, candidate) = try await train(after: standing, of: total)
        let isUnchanged = candidate.weightsHash == standing.incumbent.weightsHash
        // If the gate stopped early, the baseline covers only the problems that it needed.
        let count = standing.baseline.outcomes.count
        var standing = standing
        // The weights behind an API may have changed since the incumbent was measured, and the candidate must not get the credit.
        if !isUnchanged, loop.policy.mayDrift {
            try await restore(standing.incumbent)
            standing.evaluation = try await evaluateHeldOut(standing.incumbent, first: count)
            try await restore(candidate)
        }
        let evaluation = isUnchanged ? standing.evaluation : try await evaluateHeldOut(candidate, first: count)
        return try await commit(candidate, of: workshop, evaluation: evaluation, after: standing, spentBefore: spentBefore)
    }

    /// Keeps the paid answers of a generation, or at 0 of the sealed test, apart from those of others.
    private func enter(round: Int) { loop.policy.asNoted?.enter(round: SeedTree(root: loop.settings.seed)("round", round)) }

    /// The one generation of a run whose gate stops early.
    ///
    /// Base and candidate are evaluated together after training, and only then is the run opened. By that time the number of problems and
    /// the counts chosen by a time budget are known.
    func onlyGeneration(_ manifest: RunManifest) async throws -> CommittedState {
        try checkHeldOut()
        let base = try await snapshot(), spentBefore = meter.spent.seconds
        let unmeasured = evaluator.evaluation(of: [], samples: [], greedy: [], split: .heldOut, weightsHash: base.weightsHash).result
        let (workshop, candidate) = try await train(after: CommittedState(base: base, baseline: unmeasured), of: 1)
        let (before, after) = try await evaluateUntilDecided(base, candidate)
        try await restore(base)
        let baseline = try await withSkills(before)
        let decided = try loop.timeBudget.map { try manifest.recording($0.counts) } ?? manifest
        let standing = try await open(decided, base: base, baseline: baseline)
        try await restore(candidate)
        return try await commit(candidate, of: workshop, evaluation: try await withSkills(after), after: standing, spentBefore: spentBefore)
    }

    private func checkHeldOut() throws(LoopError) {
        let gate = loop.settings.gate, needed = gate.enabled ? Gate(settings: gate).fewestProblems(atLook: 1) : 1
        guard heldOut.count >= needed else { throw .tooFewProblems(task: loop.family.card.slug, count: heldOut.count, needed: needed) }
    }

    private func open(_ manifest: RunManifest, base: PolicySnapshot, baseline: EvaluationResult) async throws -> CommittedState {
        var manifest = manifest
        if case let caveats = loop.family.caveats, !caveats.isEmpty { manifest.caveats = caveats }
        try await Self.writing { try await loop.ledger.begin(manifest, base: base, baseline: baseline, spent: meter.spent) }
        meter.charge(.write)
        loop.events(.baseline(baseline))
        return CommittedState(base: base, baseline: baseline)
    }

    /// Evaluates base and candidate on a doubling number of held-out problems, until the decision is certain or problems or time run out.
    private func evaluateUntilDecided(
        _ base: PolicySnapshot, _ candidate: PolicySnapshot
    ) async throws -> (before: EvaluationResult, after: EvaluationResult) {
        let test = SequentialTest(loop.settings.gate), began = loop.timeBudget?.elapsed ?? 0
        let allowance = loop.timeBudget?.allowance, spentBefore = allowance?.meter.spent ?? Spending()
        if let allowance { allowance.meter.ceiling = allowance.gate }
        var (count, most, analysis) = (min(SequentialTest.firstProblems, heldOut.count), heldOut.count, 1)
        // Without a finalist there is nothing to decide, and responses may cost money.
        if loop.policy.learnsNotes && base.weightsHash == candidate.weightsHash { count = min(count, 4) }
        var last: (before: EvaluationResult, after: EvaluationResult)?
        let hashes: Set = [base.weightsHash, candidate.weightsHash]
        let uncached_P = heldOut.map { problem in hashes.count { !evaluator.hasAnswer(of: $0, to: problem, in: loop.evaluations) } }
        while true {
            let problems = Array(heldOut.prefix(count)), before: EvaluationResult, after: EvaluationResult
            do {
                after = try await evaluator.evaluate(candidate, of: loop.policy, on: problems, cache: loop.evaluations)
                before = try await evaluator.evaluate(base, of: loop.policy, on: problems, cache: loop.evaluations)
            } catch let error as BudgetSpent {
                guard let last else { throw error }
                loop.timeBudget?.fix("evaluation.problems", at: last.before.outcomes.count)
                return last
            }
            if try count == most || test.isDecided(PairedOutcomes(incumbent: before, candidate: after), at: analysis) {
                return (before, after)
            }
            if let budget = loop.timeBudget {
                let affordable =
                    allowance.map { Double(count) * (1 + 0.9 * ($0.gate - $0.meter.spent).multiple(of: $0.meter.spent - spentBefore)) }
                    ?? Double(
                        Self.affordableProblems(uncached_P, done: count, timeRatio: budget.evaluation / max(budget.elapsed - began, 1e-9)))
                if affordable < Double(min(2 * count, most)) {
                    most = max(count, Int(affordable))
                    budget.fix("evaluation.problems", at: most)
                    if most == count { return (before, after) }
                }
            }
            (count, analysis, last) = (min(2 * count, most), analysis + 1, (before, after))
        }
    }

    /// The problems that fit into a multiple of the time that the first ones took, at the pace of the answers that were computed.
    ///
    /// - Parameter uncached_P: The answers to each problem that no cache had.
    static func affordableProblems(_ uncached_P: [Int], done: Int, timeRatio: Double) -> Int {
        let computed = uncached_P[..<done].reduce(0, +)
        if computed == 0 { return uncached_P.count }
        var left = Double(computed) * (timeRatio - 1)
        let further = uncached_P[done...].prefix { answers in
            left -= Double(answers)
            return left >= 0
        }
        return done + further.count
    }

    /// Lets the recipe improve the incumbent; the policy is left at the candidate.
    private func train(after standing: CommittedState, of total: Int) async throws -> (workshop: Workshop, candidate: PolicySnapshot) {
        let number = standing.generations + 1
        try Task.checkCancellation()
        loop.events(.generationStarted(number: number, of: total))
        try await restore(standing.incumbent)
        enter(round: number)
        if let allowance = loop.timeBudget?.allowance { allowance.meter.ceiling = allowance.search }
        let workshop = try await GenerationContext(of: loop, after: standing).workshop(
            for: loop.recipe, on: loop.family, levels: loop.settings.levels, policy: loop.policy, start: standing.incumbent,
            base: standing.base, seed: loop.settings.seed, evaluationProblems: heldOut + sealed + skills.flatMap(\.problems), meter: meter,
            events: loop.events)
        try await workshop.recordPreferenceOrder(isTrained: false)
        try await workshop.follow(loop.recipe)
        try await workshop.recordPreferenceOrder(isTrained: true)
        // Searches reach the verifier through their environments, so confirm that it is unchanged before committing their verdicts.
        try loop.family.verifier.confirm()
        try await workshop.tally.checkVerdicts()
        meter.charge(.train)

        let candidate = try await snapshot()
        try await recordDistance(of: workshop, from: standing.base, backTo: candidate)
        return (workshop, candidate)
    }

    /// Gates an evaluated candidate, which must be the policy's current state, and commits the generation.
    private func commit(
        _ candidate: PolicySnapshot, of workshop: Workshop, evaluation: EvaluationResult, after standing: CommittedState,
        spentBefore: PhaseSeconds
    ) async throws -> CommittedState {
        let number = standing.generations + 1
        let audit = try await audit(await workshop.episodes, ofGeneration: number, after: standing, backTo: candidate)
        // Readings from the baseline evaluation count towards generation 1, which samples with the same weights.
        for (name, value) in await loop.policy.takeReadings() { await workshop.record(name, value) }
        let tally = await workshop.tally
        let judgement = try Judgement(of: tally, evaluation: evaluation, audit: audit, after: standing, settings: loop.settings)
        meter.charge(.evaluate)

        let isPromoted = judgement.decision.outcome == .promoted
        var record = GenerationRecord(
            number: number, candidateHash: candidate.weightsHash,
            incumbentHash: isPromoted ? candidate.weightsHash : standing.incumbent.weightsHash,
            episodes: tally.episodeCount, correct: tally.correct, unscorable: tally.unscorable,
            tokensSampled: tally.tokensSampled, tokensTrained: tally.tokensTrained, metrics: tally.metrics,
            evaluation: evaluation, decision: judgement.decision, seconds: meter.spent.seconds - spentBefore, alarms: judgement.alarms,
            pauses: judgement.pauses, audit: audit
        )
        record.reevaluation = standing.uncommittedReevaluation
        let kept = record.isQuarantined ? [] : await workshop.keptCompanions
        let companions = standing.companions.replaced(by: kept.map(\.companion), isPromoted: isPromoted)
        record.companions = companions.isEmpty ? nil : companions
        let new = kept.filter { state in companions.contains { $0.role == state.companion.role && $0.generation == number } }
        var next = standing
        next.add(record)
        if isPromoted { next.incumbent = candidate }
        try Task.checkCancellation()
        try await Self.writing {
            try await loop.ledger.commit(
                record, episodes: tally.episodes, promoted: isPromoted ? candidate : nil, companions: new, spent: meter.spent)
        }
        meter.charge(.write)
        loop.events(.generationCommitted(record))
        return next
    }

    /// Reads the sealed problems, once for the base and once for the final incumbent, and closes the run.
    ///
    /// A run without sealed problems is summarised by its held-out evaluations.
    func seal(_ standing: CommittedState) async throws -> RunSummary {
        var (before, after, examples) = (standing.baseline, standing.evaluation, [ExamplePair]())
        if sealed.isEmpty {
            try await restore(standing.incumbent)
        } else {
            enter(round: 0)
            try await restore(standing.base)
            let first = try await evaluate(standing.base, on: sealed, of: .sealed)
            try await restore(standing.incumbent)
            let isUnchanged = standing.incumbent.weightsHash == standing.base.weightsHash
            let last = isUnchanged ? first : try await evaluate(standing.incumbent, on: sealed, of: .sealed)
            (before, after, examples) = (first.result, last.result, ExamplePair.selection(before: first.greedy, after: last.greedy))
        }
        let comparison = try PairedComparison.between(incumbent: before, candidate: after)
        meter.charge(.evaluate)
        let spent = meter.spent
        var summary = RunSummary(
            before: before, after: after, comparison: comparison, examples: examples,
            weightsHash: standing.incumbent.weightsHash, seconds: spent.seconds, wallSeconds: spent.wall
        )
        let caveats = loop.family.caveats + standing.reevaluations.map(\.caveat) + loop.family.caveats(on: after)
        if !caveats.isEmpty { summary.caveats = caveats }
        try Task.checkCancellation()
        try await loop.ledger.finish(summary)
        meter.charge(.write)
        loop.events(.finished(summary))
        return summary
    }

    /// Records the KL from the policy that sampled this generation to the base, on a sample of its own tokens.
    private func recordDistance(of workshop: Workshop, from base: PolicySnapshot, backTo candidate: PolicySnapshot) async throws {
        let sample = await workshop.sampledTurns(atMost: loop.settings.evaluation.stopsEarly ? 8 : 64)
        guard !sample.isEmpty, loop.policy.capabilities.contains(.logprobs) else { return }
        try await restore(base)
        let reference = try await loop.policy.logprobs(of: sample.map(\.sequence))
        meter.charge(.evaluate)
        await workshop.recordDistance(zip(sample, reference).map { ($0.behavior, $1) })
        try await restore(candidate)
    }

    /// The audit of a generation's episodes; nil if there is no auditor.
    private func audit(
        _ episodes: [Episode], ofGeneration number: Int, after standing: CommittedState, backTo candidate: PolicySnapshot
    ) async throws -> AuditResult? {
        let settings = loop.settings.audit
        guard settings.share > 0 else { return nil }
        let audit = Audit(settings: settings, seed: SeedTree(root: loop.settings.seed)("audit", number))
        defer { meter.charge(.evaluate) }
        switch settings.judge {
        case .task:
            guard let auditor = loop.family.auditor else { return nil }
            return await audit.result(on: episodes, by: auditor)
        case .base:
            try await restore(standing.base)
            let result = try await audit.result(on: episodes, byAsking: loop.policy, first: standing.firstAudit)
            try await restore(candidate)
            return result
        }
    }

    /// Runs a commit with a progress indicator, because it is slow for large models.
    private static func writing(_ commit: () async throws -> Void) async throws {
        let work = LongWork("writing to the store", of: 0)
        defer { work.end() }
        try await commit()
    }

    private func snapshot() async throws -> PolicySnapshot {
        defer { meter.charge(.write) }
        return try await loop.policy.snapshot()
    }

    private func restore(_ snapshot: PolicySnapshot) async throws {
        defer { meter.charge(.write) }
        try await loop.policy.restore(snapshot)
    }

    /// Evaluates the policy, which must be at the state `weights`, on the held-out problems of the task and of all protected tasks.
    private func evaluateHeldOut(_ weights: PolicySnapshot, first count: Int = .max) async throws -> EvaluationResult {
        let problems = loop.settings.evaluation.stopsEarly ? Array(heldOut.prefix(count)) : heldOut
        return try await withSkills(try await evaluate(weights, on: problems, of: .heldOut).result)
    }

    /// Adds the results on the protected tasks to an evaluation; the policy must be at the evaluated state.
    private func withSkills(_ result: EvaluationResult) async throws -> EvaluationResult {
        var results: [SkillResult] = []
        for skill in skills { results.append(try await skill.evaluate(loop.policy, weightsHash: result.weightsHash)) }
        return result.with(skills: results)
    }

    /// Evaluates the policy, which must be at the state `weights`, on one split.
    private func evaluate(_ weights: PolicySnapshot, on problems: [Problem], of split: Split) async throws -> Evaluation {
        let evaluation = try await evaluator.evaluate(loop.policy, on: problems, split: split, weightsHash: weights.weightsHash)
        return split == .sealed ? try await evaluator.addingNewSamples(to: evaluation, by: loop.policy) : evaluation
    }
}

extension Workshop {
    /// Final turns of evenly spaced episodes of the generation, each with its context, tokens and sampling logprobs.
    fileprivate func sampledTurns(atMost count: Int) -> [(sequence: ScoredSequence, behavior: Logprobs<FullVocabulary>)] {
        let episodes = tally.episodes
        let stride = max(1, episodes.count / count)
        return episodes.indices.filter { $0.isMultiple(of: stride) }.prefix(count).compactMap { index in
            let turns = episodes[index].turns
            guard let last = turns.last, let behavior = last.logprobs, behavior.count == last.tokens.count, !last.tokens.isEmpty else {
                return nil
            }
            return (ScoredSequence(context: Array(turns.dropLast()).lastSequence, targets: last.tokens), behavior)
        }
    }

    /// Records `kl/base`: the k3 estimate of the KL from the policies that sampled the turns to the base, nats a token.
    fileprivate func recordDistance(_ pairs: [(behavior: Logprobs<FullVocabulary>, reference: Logprobs<FullVocabulary>)]) {
        for (behavior, reference) in pairs {
            for (p, q) in zip(behavior.values, reference.values) {
                tally.record("kl/base", klK3(policy: Double(p), reference: Double(q)).loss)
            }
        }
    }
}

/// The judgement of a candidate: the alarms raised, the pauses that continue, and the gate's decision.
struct Judgement: Sendable {
    let alarms: [Alarm]
    let pauses: [AlarmPause]
    let decision: GateDecision

    /// The judgement of the generation after `standing`.
    ///
    /// - Throws: `ComparisonError` if the evaluations cannot be compared.
    init(
        of tally: GenerationTally, evaluation: EvaluationResult, audit: AuditResult?, after standing: CommittedState, settings: RunSettings
    ) throws(ComparisonError) {
        let reading = try AlarmReading(
            metrics: tally.metrics, earlier: standing.metrics, first: standing.firstMetrics, episodes: tally.episodeCount,
            unscorable: tally.unscorable, base: standing.baseline, incumbent: standing.evaluation, candidate: evaluation)
        let target = settings.evaluation.stopsEarly ? SequentialTest(settings.gate).finalSettings : settings.gate
        let gate = Gate(settings: target, retention: settings.retention, safety: settings.safety)
        alarms = Alarm.ringing(in: reading, by: settings.safety)
        let signals =
            Alarm.signals(in: reading, ringing: alarms, by: settings.safety)
            + (audit.map { [gate.signal(of: $0, level: settings.audit.level)] } ?? [])
        let number = standing.generations + 1
        // Without a gate nothing is refused, so nothing is paused.
        pauses =
            settings.gate.enabled
            ? AlarmPause.after(number, before: standing.pauses, signals: signals, needed: settings.safety.healthyGenerations) : []
        let concerns =
            gate.checks(of: alarms) + (audit.map { [gate.check(of: $0, level: settings.audit.level)] } ?? [])
            + gate.checks(of: pauses, inGeneration: number)
        decision = try gate.decide(
            incumbent: standing.evaluation, candidate: evaluation, base: standing.baseline, concerns: concerns,
            look: number)
    }
}

/// An evaluator for the held-out problems of a protected task, which uses the task's own environments regardless of the recipe.
struct SkillEvaluator: Sendable {
    /// The evaluation problems, which are never trained on.
    let problems: [Problem]
    private let name: String
    private let evaluator: Evaluator

    /// An evaluator of a task, with the samples and temperature of the run's own evaluation.
    ///
    /// - Throws: `LoopError.noProblems` if the task has none on these levels.
    init(
        _ skill: ProtectedSkill, settings: RunSettings, meter: PhaseMeter, events: @escaping @Sendable (LoopEvent) -> Void
    ) throws(LoopError) {
        var own = settings.evaluation
        own.problems = settings.retention.problems
        name = skill.name
        evaluator = Evaluator(family: skill.family, levels: skill.levels, settings: own, meter: meter, events: events)
        problems = try evaluator.problems(.heldOut)
    }

    /// Evaluates the policy on the task.
    ///
    /// - Throws: As `Evaluator.evaluate`.
    func evaluate(_ policy: any Policy, weightsHash: String) async throws -> SkillResult {
        let evaluation = try await evaluator.evaluate(policy, on: problems, split: .heldOut, weightsHash: weightsHash)
        return SkillResult(name: name, result: evaluation.result)
    }
}
