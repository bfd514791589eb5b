import Autodidact
import Texts

/// The calls of one job in the log of a model's use, as the rows of a chat file.
struct CallLog {
    /// The choice of calls.
    struct Choice: Sendable {
        /// The job's place in the order of size, from 1; nil for the largest.
        var job: Int?
        /// The template of the job that is wanted; nil to tell the log's jobs apart.
        var template: RequestTemplate?
        /// Whether the template's text is left out of the rows.
        var removesTemplate = false
    }

    private struct Entry {
        let line: Int
        let time: Double?
        var call: LoggedCall
        /// Whether a library may have masked a part of its dialogue.
        let hasMask: Bool
    }

    /// The rows, numbered by their lines unless a line has several calls.
    let file: RowFile
    /// The constant text of their requests.
    let template: RequestTemplate
    /// The numbers of the rows, the oldest first.
    let chronology: [Int]
    /// Remarks for the user.
    let notes: [String]

    /// The rows that are searched for a call, before a file counts as something else.
    private static let searchedRows = 200
    /// The most jobs that a note lists.
    private static let listedJobs = 6

    /// Whether rows are those of a log.
    static func isLog(_ rows: [ParsedFile.Row]) -> Bool {
        rows.prefix(searchedRows).contains { !LogRecord.all(in: $0.fields.members).isEmpty }
    }

    /// - Throws: `JobError` if no call can be learned.
    init(_ rows: [ParsedFile.Row], of written: RowFile, choice: Choice) throws(JobError) {
        let name = written.name
        var notes: [String] = []
        let found = rows.map { (line: $0.source.number, records: LogRecord.all(in: $0.fields.members)) }
        var records = LogRecord.joiningEvents(found.flatMap { row in row.records.map { (line: row.line, record: $0) } })
        let isNumbered = found.contains { $0.records.count > 1 }
        for index in records.indices where isNumbered { records[index].line = index + 1 }
        let unit = isNumbered ? .row : written.unit

        var entries: [Entry] = []
        var flaws: [LoggedCall.Flaw: [Int]] = [:]
        for (line, record) in try Self.joiningBatches(records, in: name) {
            do throws(LoggedCall.Flaw) {
                let call = try LoggedCall(record)
                let hasMask = !record.isVerbatim && call.conversation.dialogueTurns.contains { LogMarks.hasMask($0.text) }
                entries.append(Entry(line: line, time: record.time, call: call, hasMask: hasMask))
            } catch {
                flaws[error, default: []].append(line)
            }
        }
        let unfinished = LoggedLimit.unfinished(among: entries.map(\.call), known: choice.template?.limit)
        for index in unfinished { flaws[.cut, default: []].append(entries[index].line) }
        entries = entries.indices.filter { !unfinished.contains($0) }.map { entries[$0] }
        // A mask that nearly all requests have may be a part of their instruction.
        if case let masked = entries.filter(\.hasMask), masked.count >= max(1, RequestTemplate.usualCount(among: entries.count)) {
            notes.append("nearly all requests have a mask such as [REDACTED]; if the logged model did not read it, log unmasked texts")
        } else {
            for entry in entries where entry.hasMask { flaws[.redacted, default: []].append(entry.line) }
            entries.removeAll(where: \.hasMask)
        }
        let omissions: [String] = LoggedCall.Flaw.allCases.compactMap { flaw in
            flaws[flaw].map { "\($0.count) \(flaw.rawValue) (first \(unit.place($0.min() ?? 0, in: name)))" }
        }
        let commonest = LoggedCall.Flaw.allCases.max { flaws[$0, default: []].count < flaws[$1, default: []].count }
        guard !entries.isEmpty else {
            let remedy = commonest?.remedy ?? "name a log of calls that were answered with text or tool calls"
            throw JobError("\(name): no logged call can be learned: \(omissions.joined(separator: ", ")); \(remedy)")
        }
        notes.append("\(name) is a log of \(counted(entries.count, "answered call"))")
        if !omissions.isEmpty {
            notes.append(
                "calls that are left out, and that no figure or promise covers: \(omissions.joined(separator: ", "))"
                    + (commonest?.remedy.map { "; " + $0 } ?? ""))
        }

        if case let others = found.filter(\.records.isEmpty), let first = others.first {
            notes.append(
                "\(counted(others.count, "row")) left out that hold no chat call (first \(written.unit.place(first.line, in: name)))")
        }

        if choice.template == nil { entries = try Self.job(choice.job, among: entries, in: name, notes: &notes) }
        template = choice.template ?? Self.template(of: entries.map(\.call), isRemoved: choice.removesTemplate, notes: &notes)
        entries = try Self.fillings(of: template, in: entries, of: name, notes: &notes)
        if let known = template.objectLabels {
            let all = known + ModelAnswers(entries.map(\.call.reply)).spellings
            let spellings = Dictionary(all.map { (ModelAnswers.value(of: $0), $0) }) { first, _ in first }
            for (index, entry) in entries.enumerated() {
                entries[index].call.reply = spellings[ModelAnswers.value(of: entry.call.reply)] ?? entry.call.reply
            }
        }
        file = RowFile(written, converted: entries.map { ($0.line, $0.call.row) }, unit: unit)
        let hasTimes = entries.allSatisfy { $0.time != nil }
        chronology = entries.sorted { hasTimes ? ($0.time ?? 0, $0.line) < ($1.time ?? 0, $1.line) : $0.line < $1.line }.map(\.line)
        self.notes = notes
    }

    /// The records with each request of a batch joined to its result; a request without one has failed.
    private static func joiningBatches(_ records: [(line: Int, record: LogRecord)], in name: String) throws(JobError)
        -> [(line: Int, record: LogRecord)]
    {
        let halves = records.map(\.record).filter { $0.batchID != nil }
        if halves.isEmpty { return records }
        let requests = Dictionary(grouping: halves.filter { $0.request != nil }, by: \.batchID)
        let results = Dictionary(grouping: halves.filter { $0.request == nil }, by: \.batchID)
        guard !requests.isEmpty, !results.isEmpty else {
            throw JobError(
                "\(name) has only the \(results.isEmpty ? "requests" : "results") of a batch; put its input and output files into a "
                    + "folder of their own, and name that")
        }
        if let repeated = [requests, results].joined().filter({ $0.value.count > 1 }).compactMap(\.key).min() {
            throw JobError("\(name): several calls have the custom_id '\(repeated.shown)'; give each its own, or take one batch at a time")
        }
        return records.filter { $0.record.request != nil }.map { line, record in
            guard let id = record.batchID else { return (line, record) }
            var whole = results[id]?.first ?? LogRecord(isFailure: true)
            whole.request = record.request
            whole.time = whole.response?[["body", "created"]].flatMap { Double($0.anything) }
            return (line, whole)
        }
    }

    /// The calls of one job, with a note on the others.
    private static func job(_ place: Int?, among entries: [Entry], in name: String, notes: inout [String]) throws(JobError) -> [Entry] {
        let groups = LoggedJobs.groups(of: entries.map(\.call.conversation), formats: entries.map(\.call.format))
        // Jobs that differ only in their schema have the same opening.
        let showsAnswers = Set(groups.map { entries[$0[0]].call.format }).count > 1
        let listed: [String] = groups.prefix(listedJobs).enumerated().map { index, group in
            let opening = entries[group[0]].call.conversation.transcript.collapsingSpace.prefix(60)
            let answer = String(entries[group[0]].call.reply.collapsingSpace.prefix(40))
            return "\(index + 1): \(counted(group.count, "call")) such as '\(String(opening).shown)…'"
                + (showsAnswers ? " with the answer '\(answer.shown)'" : "")
        }
        let chosen = place ?? 1
        guard 1...groups.count ~= chosen else {
            throw JobError(
                "--job \(chosen): \(name) has \(counted(groups.count, "job")) (\(listed.joined(separator: "; "))); name one of them")
        }
        if groups.count > 1 {
            notes.append(
                "the log has \(groups.count) jobs (\(listed.joined(separator: "; "))); job \(chosen) is read, and 'improve --job N' "
                    + "learns another")
        }
        return groups[chosen - 1].map { entries[$0] }
    }

    /// The template of a job's calls, with notes on the changes to a request that the log cannot show.
    private static func template(of calls: [LoggedCall], isRemoved: Bool, notes: inout [String]) -> RequestTemplate {
        let answers = ModelAnswers(calls.map(\.reply))
        let areObjects = answers.areObjects
        var template = RequestTemplate(
            of: calls.map(\.conversation), formats: calls.map(\.format), answersInJSON: areObjects, isRemoved: isRemoved)
        if answers.areObjectLabels { template.objectLabels = answers.spellings }
        template.limit = LoggedLimit(of: calls)
        if let label = template.limit?.cutLabels.first {
            notes.append(
                "answers such as '\(label.shown)' end at the token limit, and count as whole labels; a predictor serves them with the "
                    + "finish reason 'length'")
        }
        if areObjects && calls[0].format == .unknown {
            notes.append("the log does not record response formats, so a server cannot notice a changed schema; improve again after one")
        }
        if template.hasOpenSystem {
            notes.append(
                "many system messages have text of their own, so a server cannot notice an instruction within that text; improve again "
                    + "after you add one")
        }
        if calls[0].conversation.tools == nil, calls.contains(where: { !ToolCall.split($0.reply).calls.isEmpty }) {
            notes.append(
                "the answers call tools whose definitions the log lacks, so requests that offer those tools count as another job; use a "
                    + "log that has the definitions")
        }
        return template
    }

    /// The calls that have a template, as the model reads them.
    private static func fillings(of template: RequestTemplate, in entries: [Entry], of name: String, notes: inout [String])
        throws(JobError) -> [Entry]
    {
        var filled: [Entry] = []
        for var entry in entries {
            guard let filling = template.filling(of: entry.call.conversation, format: entry.call.format) else { continue }
            entry.call.conversation = filling
            filled.append(entry)
        }
        guard !filled.isEmpty else { throw JobError("\(name): no call has the template of the job; name a log of the same application") }
        if template.isRemoved, let summary = template.summary {
            notes.append(
                "neither the model nor its base reads the constant template (\(summary)); 'apply' and 'serve' remove it from requests, and "
                    + "other programs must too")
        }
        if filled.count < entries.count {
            notes.append("\(counted(entries.count - filled.count, "call")) left out that lack the job's template")
        }
        return filled
    }
}
