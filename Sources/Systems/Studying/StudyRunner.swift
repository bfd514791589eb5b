public import Autodidact
import Randomness
import Texts

/// A runner of studies: it runs each arm with each seed on one policy, always from the base state.
///
/// A language model uses all cores by itself. Cells of a study without one need no policy and run beside each other, one for each core.
public struct StudyRunner: Sendable {
    private let policy: any TrainablePolicy
    private let versions: [String: String]
    private let clock: any WorldClock
    private let cores: Int
    private let events: @Sendable (StudyEvent) -> Void
    private let cache = StudyEvaluations()

    /// A runner on a policy whose present state is the base of every arm.
    ///
    /// - Parameters:
    ///   - versions: Versions that decide results besides settings and weights; part of the cells' fingerprints. Cells of another
    ///     `program` are kept if this one gives the same results in the quick form of their arm.
    ///   - cores: How many cells run at once if no language model is studied; never changes a result.
    public init(
        policy: any TrainablePolicy, versions: [String: String], clock: any WorldClock, cores: Int = 1,
        events: @escaping @Sendable (StudyEvent) -> Void = { _ in }
    ) {
        self.policy = policy
        self.versions = versions
        self.clock = clock
        self.cores = max(1, cores)
        self.events = events
    }

    /// Runs a study with the seeds 1…`seeds`, or its remaining cells; the policy is left at its base state.
    ///
    /// - Parameters:
    ///   - cells: The folder that keeps finished cells for resuming.
    ///   - command: The command that repeats the study, for the record.
    /// - Throws: `StudyError` or `SettingsError` before any work; `DiskError`; `CancellationError`; or any error from an arm.
    public func run(_ study: any Study, seeds: Int, scale: StudyScale, cells: CellFolder?, command: String) async throws -> StudyRecord {
        try await run(study, by: StoppingRule(seeds: seeds), scale: scale, cells: cells, command: command)
    }

    /// The same with as many blocks of seeds as a stopping rule asks for.
    package func run(
        _ study: any Study, by rule: StoppingRule, scale: StudyScale, cells: CellFolder?, command: String
    ) async throws -> StudyRecord {
        guard rule.seedCounts[0] >= scale.fewestSeeds else { throw StudyError.tooFewSeeds(rule.seedCounts[0], fewest: scale.fewestSeeds) }
        let arms = try study.arms(scale)
        let criteria = try study.allCriteria(arms)
        let base = try await policy.snapshot()
        let shared = SharedWork(versions: versions, clock: clock, folder: cells, evaluations: cache)
        var done: [StudyCell] = []
        for seeds in rule.seedCounts {
            done = try await extend(done, toSeeds: seeds, of: study, arms: arms, scale: scale, base: base, shared: shared, cells: cells)
            var results = StudyResults(done)
            results.card = study.card
            if seeds < rule.maximumSeeds, try StoppingRule.stops(criteria, on: results, seeds: seeds) { break }
        }
        var record = try StudyRecord(
            study.card, isThesis: study.isThesis, criteria: criteria, arms: arms, results: StudyResults(done),
            seeds: done.count / arms.count, scale: scale, model: model(of: study, base: base), versions: versions, command: command)
        record.maximumSeeds = rule.seedCounts.count > 1 ? rule.maximumSeeds : nil
        return record
    }

    private func model(of study: any Study, base: PolicySnapshot) -> StudyModel {
        study.subject.map { StudyModel(name: $0, weightsHash: "") } ?? StudyModel(name: policy.name, weightsHash: base.weightsHash)
    }

    /// The cells of the earlier blocks, and those of the next one.
    private func extend(
        _ earlier: [StudyCell], toSeeds seeds: Int, of study: any Study, arms: [StudyArm], scale: StudyScale, base: PolicySnapshot,
        shared: SharedWork, cells: CellFolder?
    ) async throws -> [StudyCell] {
        let total = arms.count * seeds
        let start = study.subject == nil ? base : nil
        let weightsHash = model(of: study, base: base).weightsHash
        let work = LongWork("study \(study.card.slug)", of: total, "runs", isCountedBelow: false)
        defer { work.end() }
        // Seed by seed, so that a study that is stopped has whole comparisons.
        let order = (1...UInt64(seeds)).flatMap { seed in arms.map { (arm: $0, seed: seed) } }
        let width = study.subject == nil ? 1 : min(cores, total - earlier.count)
        return try await withThrowingTaskGroup(of: StudyCell.self) { group in
            var done = earlier
            var running = 0
            for (place, (arm, seed)) in order.enumerated().dropFirst(earlier.count) {
                if running == width, let cell = try await group.next() {
                    done.append(cell)
                    running -= 1
                }
                work.reach(done.count)
                let identity = CellIdentity(
                    study: arm.isShared ? "" : study.card.slug, arm: arm.isShared ? "" : arm.name, settings: arm.settings, scale: scale,
                    seed: seed, draw: study.card.draw, weightsHash: weightsHash, adoptedTrials: arm.adoptedTrials)
                let fingerprint = try await shared.fingerprint(
                    identity, of: { try study.arms($0).first { $0.name == arm.name } }, on: policy, from: start, idle: base)
                if var kept = try cells?.cell(fingerprint, isShared: arm.isShared) {
                    kept.arm = arm.name
                    done.append(kept)
                    events(.cellFinished(kept, number: place + 1, of: total, isReused: true))
                    continue
                }
                running += 1
                group.addTask {
                    events(.cellStarted(arm: arm.name, seed: seed, number: place + 1, of: total))
                    let cell = try await cell(
                        arm, seed: seed, of: study, scale: scale, base: base, shared: shared, fingerprint: fingerprint, width: width)
                    try cells?.keep(cell, isShared: arm.isShared)
                    events(.cellFinished(cell, number: place + 1, of: total, isReused: false))
                    return cell
                }
            }
            for try await cell in group {
                done.append(cell)
                work.reach(done.count)
            }
            return done
        }
    }

    /// - Parameter width: How many cells run at once.
    private func cell(
        _ arm: StudyArm, seed: UInt64, of study: any Study, scale: StudyScale, base: PolicySnapshot, shared: SharedWork,
        fingerprint: String, width: Int
    ) async throws -> StudyCell {
        let (draw, began) = (study.card.draw, clock.monotonic())
        let bench = StudyBench(
            policy: policy, base: base, seed: draw == 0 ? seed : SeedTree(root: seed)("draw", draw).key, draw: draw, scale: scale,
            shared: shared, events: events)
        let (measurements, _) = try await SharedWork.perform(arm, on: bench, from: study.subject == nil ? base : nil)
        for (name, value) in measurements.values.sorted(by: { $0.key < $1.key }) where !value.isFinite {
            throw StudyError.notFinite(name, arm: arm.name, seed: seed)
        }
        return StudyCell(
            fingerprint: fingerprint, arm: arm.name, seed: seed, measurements: measurements, tokens: bench.tokens,
            seconds: (clock.monotonic() - began) / .seconds(1) / Double(width))
    }
}

extension Study {
    /// The study's own criteria, and that of equal budgets if there is something to compare.
    ///
    /// - Throws: `StudyError.badArms` if the study cannot be judged.
    public func allCriteria(_ arms: [StudyArm]) throws(StudyError) -> [StudyCriterion] {
        let (slug, names) = (card.slug, arms.map(\.name))
        guard arms.count >= 2 else { throw .badArms(study: slug, reason: "needs two arms or more") }
        guard Set(names).count == names.count else { throw .badArms(study: slug, reason: "two arms have the same name") }
        try validate(arms)
        let own = criteria
        guard own.contains(where: { $0.weight == .core }) else { throw .badArms(study: slug, reason: "has no core criterion") }
        return arms.count { $0.budget == .equal } > 1 ? own + [.equalTokens(arms)] : own
    }
}

/// A progress event of a running study; observing it never changes the results.
public enum StudyEvent: Sendable {
    /// A cell begins.
    case cellStarted(arm: String, seed: UInt64, number: Int, of: Int)
    /// A generation of the running cell is over.
    case generation(Int, of: Int)
    /// A cell is finished; `isReused` is true if it was kept from an earlier run.
    case cellFinished(StudyCell, number: Int, of: Int, isReused: Bool)
    /// An event from the parts of the loop.
    case loop(LoopEvent)
}
