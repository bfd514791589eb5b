/// The generations that a run's present state descends from, in order.
///
/// Each generation extends the line of descent that was current before it; a rollback to generation t restores the line that ended with t.
/// Generations undone by a rollback stay in the record, but supply neither the incumbent nor episodes for later training. Generations
/// that failed a safety check supply no episodes either.
public struct ActiveGenerations: Sendable, Hashable {
    /// The numbers of the generations on the line, ascending.
    public private(set) var generations: [Int] = []
    /// The generations on the line whose episodes later ones may train on: all that are not quarantined.
    public private(set) var reusableGenerations: [Int] = []
    /// The generation that made the incumbent; 0 is the base.
    public private(set) var incumbent = 0

    /// The line of a run without generations.
    public init() {}

    /// The line of a committed run.
    ///
    /// Records must be numbered from 1 up without gaps, and each rollback must go back to one of those that it follows.
    public init(_ records: [GenerationRecord], rollbacks: [RunRollback]) {
        self = Self.lines(records, rollbacks: rollbacks).present
    }

    /// The line after each generation as it was committed, index 0 being the base's, and the present one.
    public static func lines(_ records: [GenerationRecord], rollbacks: [RunRollback]) -> (
        ends: [ActiveGenerations], present: ActiveGenerations
    ) {
        var ends = [ActiveGenerations()]
        var line = ActiveGenerations()
        func goBack(after number: Int) {
            for rollback in rollbacks where rollback.after == number {
                precondition((0...number).contains(rollback.to), "a rollback to generation \(rollback.to) after \(number)")
                line = ends[rollback.to]
            }
        }
        goBack(after: 0)
        for record in records {
            line.append(record)
            ends.append(line)
            goBack(after: record.number)
        }
        return (ends, line)
    }

    /// Appends the next committed generation.
    mutating func append(_ record: GenerationRecord) {
        generations.append(record.number)
        if !record.isQuarantined { reusableGenerations.append(record.number) }
        if record.decision.outcome == .promoted { incumbent = record.number }
    }

    /// The generation on the line before the one that made the incumbent; nil if the base is the incumbent.
    public var beforeIncumbent: Int? {
        incumbent == 0 ? nil : generations.last { $0 < incumbent } ?? 0
    }
}

/// A manual rollback, which returns a run to its state after an earlier generation.
///
/// Nothing is removed from the record. Later generations continue the numbering: after a rollback from
/// generation 3 to 1, the next is number 4. It starts from the incumbent after 1, with random keys and a gate level of its own. A second
/// generation 2 would make the same candidate again, bit for bit, and test it at a level that is already spent.
public struct RunRollback: Sendable, Hashable, Codable {
    /// How many generations were committed when it was made.
    public let after: Int
    /// The generation to which the run returns; 0 is the base.
    public let to: Int
    /// SHA-256 of the incumbent's weights before the rollback.
    public let fromHash: String
    /// SHA-256 of the incumbent's weights after the rollback.
    public let toHash: String
    /// The reason that the user gave.
    public let reason: String
    /// Seconds since 1970; a label, never read by the loop.
    public let at: Double

    /// A rollback.
    public init(after: Int, to: Int, fromHash: String, toHash: String, reason: String, at: Double) {
        self.after = after
        self.to = to
        self.fromHash = fromHash
        self.toHash = toHash
        self.reason = reason
        self.at = at
    }
}
