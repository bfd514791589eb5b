public import Autodidact
public import Foundation
import Randomness
import Texts

/// Runs studies: arm by arm and seed by seed on one policy, each cell from the base state.
///
/// A language model uses all cores by itself. Cells of a study without one need no policy and run beside each other, one for each core.
public struct StudyRunner: Sendable {
    private let policy: any TrainablePolicy
    private let versions: [String: String]
    private let clock: any WorldClock
    private let cores: Int
    private let events: @Sendable (StudyEvent) -> Void
    private let cache = EvaluationCache()

    /// A runner on a policy whose present state is the base of every arm.
    ///
    /// - Parameters:
    ///   - versions: What decides results besides settings and weights; part of the cells' fingerprints.
    ///   - cores: How many cells run at once where no language model is studied; never changes a result.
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

    /// Runs a study with the seeds 1…`seeds`, or what is left of it; the policy is left at its base state.
    ///
    /// - Parameters:
    ///   - cells: Where finished cells are kept, and found again.
    ///   - command: What a person types for the same study; for the record.
    /// - Throws: `StudyError` or `SettingsError` before any work; `DiskError`; `CancellationError`; or what an arm throws.
    public func run(_ study: any Study, seeds: Int, scale: StudyScale, cells: CellFolder?, command: String) async throws -> StudyRecord {
        guard seeds >= scale.fewestSeeds else { throw StudyError.tooFewSeeds(seeds, fewest: scale.fewestSeeds) }
        let arms = try study.arms(scale)
        let criteria = try study.allCriteria(arms)
        let base = try await policy.snapshot()
        let model =
            study.subject.map { StudyModel(name: $0, weightsHash: "") } ?? StudyModel(name: policy.name, weightsHash: base.weightsHash)
        let total = arms.count * seeds
        let work = LongWork("study \(study.card.slug)", of: total, "cells", isCountedBelow: false)
        defer { work.end() }
        // Seed by seed, so that a study that is stopped has whole comparisons.
        let order = (1...UInt64(seeds)).flatMap { seed in arms.map { (arm: $0, seed: seed) } }
        let width = study.subject == nil ? 1 : min(cores, total)
        let done = try await withThrowingTaskGroup(of: StudyCell.self) { group in
            var (done, running) = ([StudyCell](), 0)
            for (place, (arm, seed)) in order.enumerated() {
                if running == width, let cell = try await group.next() {
                    done.append(cell)
                    running -= 1
                }
                work.reach(done.count)
                let identity = CellIdentity(
                    study: arm.isShared ? "" : study.card.slug, arm: arm.isShared ? "" : arm.name, settings: arm.settings, scale: scale,
                    seed: seed, draw: study.card.draw, weightsHash: model.weightsHash, versions: versions)
                let fingerprint = try identity.fingerprint()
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
                        arm, seed: seed, of: study, scale: scale, base: base, fingerprint: fingerprint, width: width)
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
        return try StudyRecord(
            study.card, isThesis: study.isThesis, criteria: criteria, arms: arms, results: StudyResults(done), seeds: seeds, scale: scale,
            model: model, versions: versions, command: command)
    }

    /// - Parameter width: How many cells run at once.
    private func cell(
        _ arm: StudyArm, seed: UInt64, of study: any Study, scale: StudyScale, base: PolicySnapshot, fingerprint: String, width: Int
    ) async throws -> StudyCell {
        try Task.checkCancellation()
        let (draw, usesPolicy) = (study.card.draw, study.subject == nil)
        if usesPolicy { try await policy.restore(base) }
        let began = clock.monotonic()
        let bench = StudyBench(
            policy: policy, base: base, seed: draw == 0 ? seed : SeedTree(root: seed)("draw", draw).key, draw: draw, scale: scale,
            clock: clock, cache: cache, events: events)
        let measurements = try await arm.run(bench)
        try Task.checkCancellation()
        if usesPolicy { try await policy.restore(base) }
        for (name, value) in measurements.values.sorted(by: { $0.key < $1.key }) where !value.isFinite {
            throw StudyError.notFinite(name, arm: arm.name, seed: seed)
        }
        return StudyCell(
            fingerprint: fingerprint, arm: arm.name, seed: seed, measurements: measurements, tokens: bench.tokens,
            seconds: (clock.monotonic() - began) / .seconds(1) / Double(width))
    }
}

extension Study {
    /// The study's own criteria, and that of equal budgets where there is something to compare.
    ///
    /// - Throws: `StudyError.badArms` where the study cannot be judged.
    public func allCriteria(_ arms: [StudyArm]) throws(StudyError) -> [StudyCriterion] {
        let (slug, names) = (card.slug, arms.map(\.name))
        guard arms.count >= 2 else { throw .badArms(study: slug, reason: "needs two arms or more") }
        guard Set(names).count == names.count else { throw .badArms(study: slug, reason: "two arms have one name") }
        let own = criteria
        guard own.contains(where: { $0.weight == .core }) else { throw .badArms(study: slug, reason: "has no core criterion") }
        return arms.count { $0.budget == .equal } > 1 ? own + [.equalTokens(arms)] : own
    }
}

/// One arm with one seed, finished.
public struct StudyCell: Sendable, Hashable, Codable {
    /// What decided its result: two cells with equal fingerprints are the same work.
    public let fingerprint: String
    /// The arm's name.
    public internal(set) var arm: String
    /// The seed.
    public let seed: UInt64
    /// What it measured.
    public let measurements: Measurements
    /// The tokens it took.
    public let tokens: StudyTokens
    /// Wall seconds, divided by how many cells ran at once, so that all add up to the study's: measured, so never part of what must be
    /// reproducible.
    public let seconds: Double

    /// A finished cell.
    public init(
        fingerprint: String, arm: String, seed: UInt64, measurements: Measurements, tokens: StudyTokens, seconds: Double
    ) {
        self.fingerprint = fingerprint
        self.arm = arm
        self.seed = seed
        self.measurements = measurements
        self.tokens = tokens
        self.seconds = seconds
    }
}

/// Tokens that went through a policy.
public struct StudyTokens: Sendable, Hashable, Codable {
    /// Sampled for training: what arms have in equal measure.
    public var sampled: Int
    /// Scored for training: references, judges, critics.
    public var scored: Int
    /// Passed through the trainer, contexts included.
    public var trained: Int
    /// Sampled to measure, which no arm learns from.
    public var evaluated: Int

    /// None unless given.
    public init(sampled: Int = 0, scored: Int = 0, trained: Int = 0, evaluated: Int = 0) {
        self.sampled = sampled
        self.scored = scored
        self.trained = trained
        self.evaluated = evaluated
    }
}

extension StudyTokens {
    /// Refuses what is no count.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        sampled = try container.decodeCount(forKey: .sampled)
        scored = try container.decodeCount(forKey: .scored)
        trained = try container.decodeCount(forKey: .trained)
        evaluated = try container.decodeCount(forKey: .evaluated)
    }
}

/// What decides the result of a cell, and so its fingerprint; of an arm that studies share, neither study nor name is part of it.
struct CellIdentity: Codable {
    let study: String
    let arm: String
    let settings: [String: String]
    let scale: StudyScale
    let seed: UInt64
    let draw: Int
    let weightsHash: String
    let versions: [String: String]

    /// SHA-256 of the whole.
    func fingerprint() throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys]
        return ContentHash.hexadecimal(of: try encoder.encode(self))
    }
}

/// What a running study tells whoever watches; watching changes nothing.
public enum StudyEvent: Sendable {
    /// A cell begins.
    case cellStarted(arm: String, seed: UInt64, number: Int, of: Int)
    /// A generation of the running cell is over.
    case generation(Int, of: Int)
    /// A cell is finished; `isReused` where it was kept from an earlier run.
    case cellFinished(StudyCell, number: Int, of: Int, isReused: Bool)
    /// What the loop's parts tell.
    case loop(LoopEvent)
}

/// Finished cells on disk, so that a study which is killed loses the running one at most.
///
/// One file for each cell, named by its fingerprint and written atomically. A file that cannot be read is an error, not a cell less:
/// whoever damaged it should know.
///
/// Arms that studies share lie in the folder above, and stay there for the next study.
public struct CellFolder: Sendable {
    private let folder: URL
    private let disk: any Disk

    /// The cells of one study below a folder, which need not be there yet.
    public init(_ folder: URL, disk: any Disk) {
        self.folder = folder
        self.disk = disk
    }

    /// The cell of a fingerprint; nil where it is not finished.
    ///
    /// - Throws: `DiskError`, also where the file holds no cell of that fingerprint.
    func cell(_ fingerprint: String, isShared: Bool = false) throws(DiskError) -> StudyCell? {
        let file = file(fingerprint, isShared)
        guard disk.exists(file) else { return nil }
        let data = try disk.read(file)
        let cell: StudyCell
        do {
            cell = try JSONDecoder().decode(StudyCell.self, from: data)
        } catch {
            throw DiskError(action: "read", path: file.path, reason: "it is no finished part of a study; delete it (\("\(error)".shown))")
        }
        guard cell.fingerprint == fingerprint else {
            throw DiskError(action: "read", path: file.path, reason: "it is not the part of a study that its name says; delete it")
        }
        return cell
    }

    /// Keeps a cell.
    ///
    /// - Throws: `DiskError`.
    func keep(_ cell: StudyCell, isShared: Bool = false) throws {
        let file = file(cell.fingerprint, isShared)
        try disk.createDirectory(file.deletingLastPathComponent())
        try disk.writeAtomically(try JSONEncoder().encode(cell), to: file)
    }

    /// Removes the study's own cells: it has its record.
    ///
    /// - Throws: `DiskError`.
    public func clear() throws(DiskError) {
        if disk.exists(folder) { try disk.remove(folder) }
    }

    private func file(_ fingerprint: String, _ isShared: Bool) -> URL {
        (isShared ? folder.deletingLastPathComponent().appendingPathComponent("shared") : folder)
            .appendingPathComponent("\(fingerprint.prefix(24)).json")
    }
}
