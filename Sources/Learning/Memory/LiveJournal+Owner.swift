import Autodidact
import RunStore
import Texts

/// The owner's requests to the memory of a running server.
extension LiveJournal: MemoryAdministration {
    /// The entries that an export reads at a time, and that a preview shows.
    private static let portions = (exported: 2000, previewed: 5)

    func write(_ draft: EntryDraft) async throws -> WrittenEntry {
        try await flush()
        return try await writer.write { [now] in try $0.write(draft, at: now) }
    }

    func entries(containing text: String, before earlier: MemoryEntry.ID?, atMost count: Int) async throws -> [MemoryEntry] {
        try await writer.compute { try $0.entries(last: count, before: earlier, containing: text) }
    }

    func preview(_ question: String, for asker: Audience) async throws -> MemoryPreview {
        var asker = asker
        asker.application = asker.application ?? Audience.withoutSystem
        let found = try await search.finding(
            for: Topic(question, for: isPrivate ? asker : Audience(application: asker.application)), asker: asker)
        return MemoryPreview(
            recalls ? found.matches.first : nil, threshold: found.threshold, nearest: Array(found.nearest.prefix(Self.portions.previewed)))
    }

    func importFile(_ bytes: [UInt8], named name: String, columns: (question: String?, answer: String?)) async throws -> ImportSummary {
        let file = try await writer.compute { _ in try MemoryFile(bytes, named: name, columns: columns) }
        try await flush()
        var summary = try await writer.write { [now] in try $0.write(file.drafts, from: name, at: now) }
        (summary.skipped, summary.unchanged) = (file.leftOut.unanswered, summary.unchanged + file.leftOut.repeated)
        await search.catchUp(atMost: MeaningSearch.awaited)
        summary.notes += file.notes + [search.warning].compactMap(\.self)
        return summary
    }

    func exportFile(asCSV: Bool, to write: (String) async throws -> Void) async throws {
        if asCSV { try await write(MemoryFile.header(asCSV: true)) }
        var last: MemoryEntry.ID = 0
        while case let entries = try store.entries(first: Self.portions.exported, after: last), let newest = entries.last {
            try await write(try entries.map { try MemoryFile.line(of: $0, asCSV: asCSV) }.joined())
            last = newest.id
        }
    }

    func openQuestions(_ kind: OpenQuestion.Kind, atMost count: Int) async throws -> [OpenQuestion] {
        try await flush()
        return try await writer.compute { try $0.openQuestions(kind, atMost: count) }
    }

    func disputes(atMost count: Int) async throws -> [Dispute] { try await writer.compute { try $0.disputes(last: count) } }

    func topic(ofDispute id: String) throws -> Topic {
        guard let topic = try store.topic(ofDispute: id) else { throw Forgettable.dispute(id).absence }
        return topic
    }

    func changes(atMost count: Int) async throws -> [BulkChange] { try await writer.compute { try $0.changes(last: count) } }

    func decide(_ change: Int64, _ decision: BulkChange.Decision) async throws -> BulkChange {
        let decided = try await writer.write { [now] in try $0.decide(change, decision, at: now) }.get()
        await search.catchUp(atMost: MeaningSearch.awaited)
        return decided
    }

    func forget(_ subject: Forgettable) async throws -> Int {
        // Pending answers would otherwise bring the words back.
        try await flush()
        guard let entries = try await writer.write({ try $0.forget(subject) }) else { throw subject.absence }
        try await rewrites?.mine(at: now)
        try await purge()
        return entries
    }
}

extension Forgettable {
    /// The refusal for a subject that the store does not know.
    fileprivate var absence: MemoryRefusal {
        switch self {
        case .entry(let id): .notFound("the memory has no entry '\(id)'")
        case .dispute(let id): .notFound("there is no dispute '\(id.shown)'; see GET /v1/disputes")
        case .question(let id): .notFound("there is no question '\(id.shown)'; see GET /v1/questions")
        case .user(let name): .notFound("nothing is stored of the user '\(name.shown)'")
        }
    }
}
