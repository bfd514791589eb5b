import Autodidact
import Synchronization
import TaskLibrary

/// The way in which `improve` would read a file.
package struct JobPreview: Sendable, Encodable {
    /// The number of answered rows in each split of `improve`; for a plain task file, `run` and `eval` have other splits.
    package let splits: [String: Int]
    /// The lines in which `improve` shows one training row as the model will see it; empty if there is no such row.
    package let example: [String]
    /// The notes of `improve` on the columns and rows.
    package internal(set) var notes: [String]

    init(_ prepared: PreparedJob) {
        let lines = prepared.introduction.dropFirst()
        splits = Dictionary(uniqueKeysWithValues: Split.allCases.map { ($0.rawValue, prepared.job.answered($0).count) })
        example = lines.filter { HeldNotes.note(in: $0) == nil }
        notes = lines.compactMap(HeldNotes.note) + prepared.notes
    }
}

/// The notes that reading a file gives, held back so that they can follow the description of the job.
final class HeldNotes: Sendable {
    private let held = Mutex<[String]?>([])

    /// The text of a note without its mark; nil for any other line.
    static func note(in line: String) -> String? { line.hasPrefix("note: ") ? String(line.trimmingPrefix("note: ")) : nil }

    /// The environment with its notes held until `release`; other lines are reported at once.
    func holding(_ environment: RunEnvironment) -> RunEnvironment {
        var holding = environment
        holding.notify = { [self] line in
            if let note = Self.note(in: line), held.withLock({ $0?.append(note) != nil }) { return }
            environment.notify(line)
        }
        return holding
    }

    /// Returns the held notes, and lets later ones through.
    func release() -> [String] {
        held.withLock { held in
            defer { held = nil }
            return held ?? []
        }
    }
}
