import Autodidact
import Texts

extension JobReader {
    /// The fewest prompts of which a tenth is likely to be enough for the gate.
    private static let fewestPreferences = 160

    /// Whether a row has a better and a worse response; names other than `chosen` count only if no usual column holds an answer.
    static func holdsPairs(_ file: ParsedFile) -> Bool {
        let table = ColumnTable(rows: file.rows.map(\.fields))
        let hasAnswers = JobColumns.answerNames.contains { table.has($0) && !["category", "topic"].contains($0) }
        return PreferenceRow.pairNames.contains { names in
            guard names.chosen == "chosen" || !hasAnswers, table.has(names.chosen) else { return false }
            return table.rows.contains { $0[names.chosen] != nil && $0[names.rejected] != nil }
        }
    }

    /// Reads pairs; they keep the splits that `run --preferences` gives them.
    mutating func readPreferences(_ file: File, test: File?) throws {
        let own = try pairs(in: file), tested = try test.map { try pairs(in: $0) }
        let testPrompts = Set((tested ?? []).map { JSONLTask.folded($0.prompt) })
        var rows = withRehearsed(own).filter { !testPrompts.contains(JSONLTask.folded($0.prompt)) }
        for index in rows.indices { rows[index].split = options.known.split(ofTwin: rows[index].twin) ?? rows[index].split }
        if let tested {
            for index in rows.indices where rows[index].split == .sealed { rows[index].split = .heldOut }
            rows += tested.filter { options.known.split(ofTwin: $0.twin) != .train }.map {
                Job.Row(
                    line: $0.line, prompt: $0.prompt, conversation: $0.conversation, reference: $0.reference, response: $0.response,
                    rejected: $0.rejected, split: .sealed)
            }
        }
        preferences = PromptFile.text(
            rows.filter { $0.split == .train }.map { row in
                let responses: [String: JSONNode] = ["chosen": .string(row.response ?? ""), "rejected": .string(row.rejected ?? "")]
                return JSONNode.object(responses.merging(row.conversation?.members ?? ["prompt": .string(row.prompt)]) { $1 }).text
            })
        var seen: Set<String> = []
        job.rows = rows.filter { seen.insert($0.prompt).inserted }
        let isEnough = job.answered(.heldOut).count >= JobSplits.fewestMeasured && job.answered(.sealed).count >= JobSplits.fewestMeasured
        try checkSize(file: file.name, test: test?.name, fewest: isEnough ? JobSplits.fewestRows : Self.fewestPreferences)
    }

    private mutating func pairs(in file: File) throws -> [Job.Row] {
        let content = try PreferenceFile(file.bytes, named: file.name), pairs = zip(content.lines, content.preferences).filter(\.1.isPair)
        let leftOut = content.omissions.count + content.preferences.count - pairs.count
        if leftOut > 0 { notes.append("\(counted(leftOut, "row")) of \(file.name) left out: not a pair of responses") }
        notes += content.remarks.map { "\(file.name): \($0)" }
        return pairs.map { line, pair in
            Job.Row(
                line: line, prompt: pair.question.prompt, conversation: pair.question.conversation, reference: pair.chosen,
                response: pair.chosen, rejected: pair.rejected,
                split: pair.question.split)
        }
    }

    /// Refuses single responses marked good or bad: without pairs a test cannot show that a model got better.
    static func refuseUnpairedPreferences(_ rows: [JobFields], in file: String) throws(JobError) {
        let marks = Set(rows.map { $0["completion"] == nil ? "" : $0["label"]?.anything.lowercased() ?? "" })
        guard marks == ["true", "false"] else { return }
        throw JobError(
            "\(file): the rows mark single responses as good or bad, which gives a test nothing to compare; write pairs with 'chosen' and "
                + "'rejected', or use 'autodidact run kto --preferences \(file.shellWord) --task TASK'")
    }
}
