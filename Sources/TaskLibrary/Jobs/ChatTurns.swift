import Autodidact
import Texts

/// The assistant's earlier turns in a job's training chats, each as a row of its own.
///
/// A measured chat is judged by one turn only, so that measured rows stay independent.
struct ChatTurns {
    private var turns: [Job.Row] = []
    private let measuresFirstCalls: Bool

    /// Finds the turns, except those with the weight 0 and those whose prompt is measured.
    ///
    /// - Parameter cut: The chats that the job has only up to their first call.
    init(of job: Job, sources: [JobReader.SourceRow], known: KnownRows, cut: [FirstCalls.Chat]) {
        measuresFirstCalls = !cut.isEmpty
        let cutLines = Set(cut.map(\.whole.line))
        let chats = job.rows.filter { row in
            guard row.split == .train, row.file == nil, !cutLines.contains(row.line) else { return false }
            return row.conversation?.turns.contains { $0.speaker == .assistant } == true
        }
        if chats.isEmpty && cut.isEmpty { return }
        let fields = Dictionary(sources.map { ($0.source.number, $0.fields) }) { first, _ in first }
        let measured = Set(job.rows.filter { $0.split != .train }.map(\.twin))
        var found: [Job.Row] = chats.flatMap { Self.earlier(in: $0, fields: fields[$0.line], header: job.header) }
        for chat in cut where !measured.contains(chat.call.twin) {
            let all: [Job.Row] = Self.earlier(in: chat.whole, fields: fields[chat.whole.line], header: job.header) + [chat.whole]
            found += all.filter { $0.response != nil && $0.prompt != chat.call.prompt }
        }
        turns = found.filter { row in
            let twin = row.twin
            return !measured.contains(twin) && (known.split(ofTwin: twin) ?? .train) == .train
        }
    }

    /// The assistant's turns before a chat's last, except those with the weight 0.
    static func earlier(in chat: Job.Row, fields: JobFields?, header: Job.Header) -> [Job.Row] {
        guard let whole = chat.conversation, let start = whole.turns.firstIndex(where: { $0.speaker == .user }) else { return [] }
        let places = whole.turns.indices.filter { whole.turns[$0].speaker == .assistant }
        let excluded: Set<Int> = fields.map { Self.excludedTurns(in: $0) } ?? []
        var rows: [Job.Row] = []
        for (number, place) in places.enumerated() where place > start && whole.turns[place - 1].speaker != .assistant {
            // Some files have the words and the calls of one turn in two messages.
            let messages = whole.turns[place...].prefix { $0.speaker == .assistant }
            let words = messages.map(\.text.withoutOuterSpace).filter { !$0.isEmpty }.joined(separator: "\n")
            let response = ToolCall.text(words, calling: messages.flatMap(\.calls))
            if response.isEmpty || excluded.contains(number) { continue }
            var asked = whole
            asked.turns.removeSubrange(place...)
            rows.append(
                Job.Row(
                    line: chat.line, prompt: asked.transcript, conversation: asked.unlessPlain,
                    reference: Self.reference(to: response, in: header), response: response))
        }
        return rows
    }

    /// Adds the turns to a job whose answers may be any text, and returns a remark; nil if there are no turns.
    func add(to job: inout Job) -> String? {
        if turns.isEmpty { return nil }
        let header = job.header
        guard header.isFreeText || header.kind == .toolCalls && header.verifier == nil else {
            return "only the assistant's last turn in each chat is learned" + (header.verifier == nil ? "; --kind text learns all" : "")
        }
        var places = Dictionary(job.rows.enumerated().map { ($0.element.prompt, $0.offset) }) { first, _ in first }
        for turn in turns {
            guard let place = places[turn.prompt] else {
                places[turn.prompt] = job.rows.count
                job.rows.append(turn)
                continue
            }
            if job.rows[place].response == nil {
                job.rows[place] = turn
            } else if header.isFreeText {
                job.rows[place].add(turn.responses, in: header)
            }
        }
        let learned = "\(counted(turns.count, measuresFirstCalls ? "other turn" : "earlier turn")) of the assistant will be learned too"
        if measuresFirstCalls { return learned }
        let calls = turns.count { $0.callsTools }
        if calls == 0 { return "\(learned); a chat is measured by its last turn" }
        let remedy = header.kind == .text && header.verifier == nil ? "; to measure calls instead of words, add --kind tool-calls" : ""
        return "\(learned), \(calls) of them with tool calls; a chat is measured by its last turn, so earlier calls are not tested\(remedy)"
    }

    private static func reference(to response: String, in header: Job.Header) -> String {
        if header.verifier != nil { return JudgeReference(answer: response).text }
        return header.kind == .toolCalls ? ToolCallVerifier.canonicalCalls(in: response) ?? response : TextVerifier.reference([response])
    }

    /// The assistant's messages that have the weight 0, counted from 0.
    private static func excludedTurns(in row: JobFields) -> Set<Int> {
        let weights: [JSONNode?] = row.messages.filter(\.isByAssistant).map { $0[["weight"]] ?? $0[["loss_weight"]] }
        return Set(weights.indices.filter { Double(weights[$0]?.anything ?? "") == 0 })
    }
}

extension JobFields {
    /// The messages of a chat as they are written; none for other rows.
    fileprivate var messages: [JSONNode] {
        guard let name = members.keys.filter({ RowFields.mayEndInReply($0) }).min() else { return [] }
        return members[name]?.elements ?? []
    }

    /// Whether `label` marks the reply that ends a chat as good, as in files for KTO; nil for other rows.
    var isGoodReply: Bool? {
        guard messages.last?.isByAssistant == true, let mark = members["label"]?.anything.lowercased() else { return nil }
        // A reply that repeats the label is the answer of a classification.
        return messages.last?[["content"]]?.anything.lowercased() == mark ? nil : Bool(mark)
    }
}

extension JSONNode {
    fileprivate var isByAssistant: Bool { RowConversation.speaker(of: (self[["role"]] ?? self[["from"]])?.anything ?? "") == .assistant }
}
