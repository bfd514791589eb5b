import Autodidact
package import TaskLibrary

/// The findings of `autodidact check` and `autodidact plan` on a file of preferences.
public struct PreferenceFindings: Sendable, Encodable {
    /// The path of the file.
    public let path: String
    /// The SHA-256 of the file.
    public let contentHash: String
    /// The number of preferences in each split.
    public let preferences: [String: Int]
    /// The number of preferences with both a chosen and a rejected response.
    public let pairs: Int
    /// The number of duplicate or unusable rows that are skipped.
    public let leftOut: Int
    /// Faulty rows that would make a run refuse the file; `line` is a row number if the file's format has no lines.
    public let faults: [TaskExamination.Fault]
    /// The reason why a run would refuse the file; nil if a run would accept it.
    public let refusal: String?
    package let unit: RowUnit

    private enum CodingKeys: CodingKey { case path, contentHash, preferences, pairs, leftOut, faults, refusal }

    init(_ content: PreferenceFile, path: String, faults found: [TaskFileError] = []) {
        (self.path, contentHash, unit) = (path, content.contentHash, content.unit)
        faults = found.map { TaskExamination.Fault(line: $0.line ?? 0, message: "\($0.fault)") }
        // If no row is usable, only the faulty rows are reported.
        let own = found.isEmpty || !content.preferences.isEmpty ? content.refusal : nil
        refusal = TaskExamination.refusal(of: path, for: [TaskExamination.faultCount(found.count, of: path, unit), own])
        preferences = Dictionary(uniqueKeysWithValues: Split.allCases.map { ($0.rawValue, content.count($0)) })
        pairs = content.preferences.count { $0.isPair }
        leftOut = content.repetitions.count + content.omissions.count
    }
}
