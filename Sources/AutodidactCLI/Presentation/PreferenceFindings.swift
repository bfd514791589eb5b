import Autodidact
import Composition
import Reports
import TaskLibrary
import Texts

/// What was read of a file of preferences, as `plan` and `check` say it.
struct PreferenceFindings: Encodable {
    let path: String
    let contentHash: String
    /// How many there are of each split.
    let preferences: [String: Int]
    /// How many of all have two responses.
    let pairs: Int
    /// Rows that repeat others, or cannot be used.
    let leftOut: Int
    /// Rows for which a run would refuse the file; `line` counts rows where lines tell nothing.
    let faults: [TaskExamination.Fault]
    /// Why a run would refuse the file; nil where it would not.
    let refusal: String?
    private let unit: RowUnit

    private enum CodingKeys: CodingKey { case path, contentHash, preferences, pairs, leftOut, faults, refusal }

    init(_ content: PreferenceFile, path: String, faults found: [TaskFileError] = []) {
        (self.path, contentHash, unit) = (path, content.contentHash, content.unit)
        faults = found.map { TaskExamination.Fault(line: $0.line ?? 0, message: "\($0.fault)") }
        // Where no row can be used, those with faults are all that there is to tell.
        let own = found.isEmpty || !content.preferences.isEmpty ? content.refusal : nil
        refusal = TaskExamination.refusal(of: path, for: [TaskExamination.faultCount(found.count, of: path, unit), own])
        preferences = Dictionary(uniqueKeysWithValues: Split.allCases.map { ($0.rawValue, content.count($0)) })
        pairs = content.preferences.count { $0.isPair }
        leftOut = content.repetitions.count + content.omissions.count
    }

    /// All of it for people.
    func text(color: TerminalColor) -> String {
        let facts = rows + [["SHA-256", contentHash], ["faults", faults.isEmpty ? "none" : "\(faults.count)"]]
        let causes = FaultCause.all(of: faults.map { ($0.line, $0.message) }).map { $0.text(file: path, unit: unit) }
        return ([table(columns: [TextColumn(""), TextColumn("")], rows: facts, color: color)] + causes).joined(separator: "\n")
    }

    /// What a plan says of the file.
    var rows: [[String]] {
        let splits = Split.allCases.map { "\(preferences[$0.rawValue] ?? 0) \($0.rawValue)" }
        let singles = preferences.values.reduce(0, +) - pairs
        return [
            ["preferences", path],
            ["", "\(splits.joined(separator: ", ")); \(counted(pairs, "pair")), \(counted(singles, "single response"))"],
        ]
    }
}

extension CheckCommand {
    /// Says what a run would read of a file of preferences.
    ///
    /// - Throws: `BadInput` where it would refuse the file, after all faults were shown.
    func examine(preferences path: String) throws {
        let (content, faults) = try PreferenceFile.examine(try OpenedPreferences.bytes(of: path), named: path)
        let findings = PreferenceFindings(content, path: path, faults: faults)
        if let note = content.note { output.console.note(note) }
        try output.console.show(findings, text: findings.text(color: output.console.color))
        if let refusal = findings.refusal { throw BadInput(refusal) }
    }
}
