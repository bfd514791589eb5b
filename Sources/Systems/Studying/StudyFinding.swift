/// A result of a study that its verdict alone would hide.
public enum StudyFinding: String, Sendable, Hashable, Codable, CaseIterable {
    /// The system is clearly worse than the best plain baseline, whatever became of its claim.
    case loses
    /// A core check fails, although the verdict is "partly" or "undecided".
    case failsInPart = "fails in part"
    /// Every check that counts holds, and only clauses on scale or images are untested.
    case holdsInMiniature = "holds in miniature"

    /// The first case that applies to a record; nil if none does.
    init?(of record: StudyRecord) {
        let checks = record.checks
        let untested = (record.clauses ?? []).filter { $0.untestedBecause != nil }
        let hasFailedCore = checks.contains { $0.weight == .core && !$0.holds && $0.isOpen != true }
        let passes = StudyVerdict(checks) == .reproduced && record.baselineHandicap == nil
        if record.lead?.loses == true {
            self = .loses
        } else if hasFailedCore && [.partly, .undecided].contains(record.verdict) {
            self = .failsInPart
        } else if passes && record.verdict == .partly && untested.allSatisfy({ $0.isBeyondMiniature == true }) {
            self = .holdsInMiniature
        } else {
            return nil
        }
    }

    /// The text that follows a verdict, such as `, loses`; empty without a finding.
    package static func suffix(_ finding: StudyFinding?) -> String { finding.map { ", " + $0.rawValue } ?? "" }

    /// The finding in plain words.
    package var meaning: String {
        switch self {
        case .loses: "the system was clearly worse than the best plain baseline"
        case .failsInPart: "a core part of the claim clearly failed"
        case .holdsInMiniature: "every check held, and only scale or images are untested"
        }
    }
}
