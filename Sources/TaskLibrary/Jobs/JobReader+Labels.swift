import Autodidact
import Texts

// The set of labels that a job has.
extension JobReader {
    /// Gives each label one spelling, the learned one or else its most frequent, and records the set.
    mutating func fixLabels(of rows: inout [Job.Row], test: inout [Job.Row]?, in file: String) throws(JobError) {
        let groups = Dictionary(grouping: rows.compactMap(\.response), by: LabelVerifier.key)
        var spellings = groups.mapValues { written in
            written.tally.max { ($0.value, $1.key) < ($1.value, $0.key) }?.key ?? ""
        }
        for label in options.learned?.labels ?? [] { spellings[LabelVerifier.key(label)] = label }
        // The verifier accepts a label with a full stop or in quotes, so these make no other label.
        let learned = Set((options.learned?.labels ?? []).map(LabelVerifier.key))
        for key in spellings.keys.sorted() where options.verifier == nil {
            guard let bare = LabelVerifier.readings(of: key).last(where: { $0 != key && spellings[$0] != nil }) else { continue }
            let weights: [Int] = [key, bare].map { learned.contains($0) ? Int.max : groups[$0, default: []].count }
            if weights[0] > weights[1] {
                spellings[bare] = spellings[key]
            } else if !learned.contains(key) {
                spellings[key] = spellings[bare]
            }
        }
        job.header.labels = Set(spellings.values).sorted()
        if job.header.labels.count == 1 && !options.isTestOnly {
            let hasBlanks = rows.contains { $0.reference == nil }
            let remedy = hasBlanks ? "an empty cell is an unknown answer, so fill in the other labels" : "add rows with other labels"
            throw JobError("\(file): every answer is '\(job.header.labels[0].shown)'; \(remedy), or name another --answer-field")
        }
        func respelled(_ row: Job.Row) -> Job.Row {
            guard let label = row.response.flatMap({ spellings[LabelVerifier.key($0)] }) else { return row }
            return Job.Row(line: row.line, prompt: row.prompt, conversation: row.conversation, reference: label, response: label)
        }
        // The user's own verifier may tell spellings apart.
        if options.verifier == nil {
            let written = rows.map(\.response)
            rows = rows.map(respelled)
            let changed = zip(written, rows.map(\.response)).filter { $0.0 != $0.1 }
            if let old = changed.first?.0, let new = changed.first?.1 {
                notes.append("a label gets its usual spelling in \(counted(changed.count, "row")): '\(old.shown)' is '\(new.shown)'")
            }
            test = test?.map(respelled)
        }
        let unknown = (test ?? []).compactMap(\.response).filter { spellings[LabelVerifier.key($0)] == nil }
        if let first = unknown.first {
            notes.append(
                "\(counted(unknown.count, "test row")) have a label that \(file) lacks, such as '\(first.shown)'; they count as wrong")
        }
    }

    /// Refuses a file without tools whose answers are all words, if the model's labels are tool calls.
    func refuseWordsForCalls(_ rows: [Job.Row], in file: RowFile) throws(JobError) {
        guard options.verifier == nil, let codec = options.learned?.codec, codec.callsTools, let call = codec.names.first,
            let first = rows.first(where: { $0.response != nil }), let answer = first.response,
            rows.allSatisfy({ $0.conversation?.tools == nil && $0.response?.contains(ToolCall.opening) != true })
        else { return }
        throw JobError(
            "\(file.unit.place(first.line, in: file.name)): the answer '\(answer.shown)' is no tool call, but the model's labels are; "
                + "name a log of calls, or write each answer as a whole call, such as \(call.collapsingSpace)")
    }

    /// Reports the labels that the model has not learned, and those that only test rows have.
    mutating func noteNewLabels(inSets rows: [Job.Row], test: [Job.Row], of file: String) {
        let names: [String] = options.learned?.codec?.names ?? []
        let learned = Set(names.map(LabelVerifier.key)).union(names.flatMap { LabelSetVerifier.keys(in: $0) ?? [] })
        let own = Set(rows.flatMap { LabelSetVerifier.keys(of: $0) })
        let added = own.subtracting(learned)
        if !learned.isEmpty, let first = added.min() {
            notes.append("\(file) has \(counted(added.count, "label")) that the model has not learned, such as '\(first.shown)'")
        }
        let unknown = Set(test.flatMap { LabelSetVerifier.keys(of: $0) }).subtracting(own).subtracting(learned)
        if let first = unknown.min() {
            notes.append("the test rows have \(counted(unknown.count, "label")) that \(file) lacks, such as '\(first.shown)'")
        }
    }

    /// Removes the labels whose earlier rows have all been corrected.
    mutating func dropCorrectedLabels() {
        guard job.header.kind == .labels, !options.rehearsed.isEmpty, options.verifier == nil else { return }
        let gone = Set(options.rehearsed.compactMap(\.response)).subtracting(job.rows.compactMap(\.response)).intersection(
            job.header.labels)
        guard let first = gone.min(), job.header.labels.count - gone.count > 1 else { return }
        job.header.labels.removeAll(where: gone.contains)
        notes.append("\(counted(gone.count, "label")) dropped that no row has any more, such as '\(first.shown)'")
    }
}
