import Autodidact

/// The rows of a job of tool calls, with each chat cut at its first call if hardly any chat ends in one.
///
/// Any words are right for a turn without a call, so the last turns of such chats would measure nothing.
struct FirstCalls {
    /// A chat that was cut.
    struct Chat {
        let call: Job.Row
        let whole: Job.Row
    }

    private(set) var rows: [Job.Row]
    private(set) var cut: [Chat] = []
    private(set) var notes: [String] = []

    /// Cuts the chats of a file; rows of another kind, and goals of a harness, stay as they are.
    init(_ given: [Job.Row], sources: [JobReader.SourceRow], header: Job.Header, file: String, areGoals: Bool) {
        rows = given
        guard header.kind == .toolCalls else { return }
        let fields = Dictionary(sources.map { ($0.source.number, $0.fields) }) { first, _ in first }
        var calls: [(index: Int, row: Job.Row)] = []
        for (index, row) in given.enumerated() where !row.callsTools {
            let turns = ChatTurns.earlier(in: row, fields: fields[row.line], header: header)
            if let call = turns.first(where: \.callsTools) { calls.append((index: index, row: call)) }
        }
        let ending = given.count { $0.callsTools }
        if !areGoals, header.verifier == nil, 9 * ending < calls.count {
            for call in calls {
                cut.append(Chat(call: call.row, whole: given[call.index]))
                rows[call.index] = call.row
            }
            notes.append("\(file): in \(counted(calls.count, "chat")) the first tool call is measured, since the last turn makes none")
        }
        if let caveat = ToolCallVerifier.caveat(references: rows.compactMap(\.reference)) { notes.append("\(file): \(caveat)") }
    }
}

extension Job.Row {
    /// Whether the response makes a tool call.
    var callsTools: Bool { response?.contains(ToolCall.opening) == true }
}
