import Autodidact
import Composition
import Embeddings
import RunStore
import Synchronization

/// The memory's index of embeddings, which follows the entries in the store.
actor MeaningSearch {
    /// The entries that have changed in the store and not yet in the index.
    final class Changes: Sendable {
        /// Single changes, which the next search waits for, and bulk changes, which it does not.
        fileprivate let ids = Mutex<(fresh: Set<MemoryEntry.ID>, backlog: Set<MemoryEntry.ID>)>(([], []))

        func note(_ changed: Set<MemoryEntry.ID>) {
            ids.withLock {
                if changed.count + $0.fresh.count <= batch { $0.fresh.formUnion(changed) } else { $0.backlog.formUnion(changed) }
            }
        }

        var backlog: Int { ids.withLock { $0.backlog.count } }
    }

    let changes: Changes
    private let writer: JournalWriter
    private let encoder: any SentenceEncoder
    private let isPrivate: Bool
    private var index: MeaningIndex

    /// The entries that are embedded together.
    private static let batch = 128
    /// The most entries that a start or an import waits for; the rest follows in the background.
    static let awaited = 4096

    /// Loads the stored embeddings of this encoder, and computes the first of the missing ones.
    ///
    /// - Parameter sure: The share of the answers by meaning that is certified to be right; nil for the fixed rule.
    init(_ encoder: any SentenceEncoder, writer: JournalWriter, changes: Changes, isPrivate: Bool, sure: Double? = nil) async throws {
        (self.encoder, self.writer, self.changes, self.isPrivate) = (encoder, writer, changes, isPrivate)
        let references = try await encoder.embeddings(of: SimilarityScale.referenceSentences)
        let scale = try SimilarityScale(referenceVectors: references.map(\.vector))
        index = MeaningIndex(scale: scale, accuracy: sure)
        try writer.store.keepEmbeddings(of: "\(encoder.identity) \(scale.dimension)")
        let embedded = try writer.store.entryIDs(embedded: true)
        for start in stride(from: 0, to: embedded.count, by: Self.awaited) { try load(Array(embedded[start...].prefix(Self.awaited))) }
        changes.note(Set(try writer.store.entryIDs(embedded: false)))
        try await catchUp(atMost: Self.awaited)
    }

    /// Returns the entries near a question among those of an asker's audiences; nil if the encoder cannot read the whole question.
    func search(_ topic: Topic, for asker: Audience, neighbours: Int) async throws -> MeaningIndex.Result? {
        try await catchUp(atMost: 0)
        guard let embedding = try await encoder.embeddings(of: [topic.question]).first, !embedding.isTruncated else { return nil }
        try check(embedding.vector)
        let groups = topic.candidates(for: asker).filter { $0.dialogue == nil }.map(\.group)
        return index.search(topic.question, vector: embedding.vector, in: groups, neighbours: neighbours)
    }

    /// Brings the single changes into the index, and up to `count` entries of bulk changes.
    func catchUp(atMost count: Int) async throws {
        try await update(changes.ids.withLock { Array($0.fresh) })
        for _ in 0..<count / Self.batch {
            let ids = changes.ids.withLock { Array($0.backlog.prefix(Self.batch)) }
            if ids.isEmpty { return }
            try await update(ids)
        }
    }

    /// Whether an entry may be found by meaning.
    nonisolated func isSearched(_ entry: MemoryEntry) -> Bool {
        entry.dialogue == nil && (!isPrivate || entry.isOwners || entry.user != nil)
    }

    private func update(_ ids: [MemoryEntry.ID]) async throws {
        if ids.isEmpty { return }
        let missing = try writer.store.embeddedEntries(ids).filter { $0.vector == nil && isSearched($0.entry) }.map(\.entry)
        if !missing.isEmpty {
            // The embedding of a question that was read only in part stands for no question, and is kept empty.
            let vectors = try await encoder.embeddings(of: missing.map(\.question)).map { embedding in
                try check(embedding.vector)
                return embedding.isTruncated ? [] : embedding.vector
            }
            try await writer.write { try $0.keep(Dictionary(uniqueKeysWithValues: zip(missing.map(\.id), vectors))) }
        }
        // Entries may have changed during the waits, so they are read again; later changes are noted anew.
        changes.ids.withLock {
            $0.fresh.subtract(ids)
            $0.backlog.subtract(ids)
        }
        try load(ids)
    }

    private func load(_ ids: [MemoryEntry.ID]) throws {
        let stored = try writer.store.embeddedEntries(ids).filter { isSearched($0.entry) }
        for id in ids { index.remove(id: id) }
        changes.note(Set(stored.filter { $0.vector == nil }.map(\.entry.id)))
        for case (let entry, let vector?) in stored where vector.count == index.scale.dimension {
            index.insert(id: entry.id, group: entry.topic.group, question: entry.question, answer: entry.answer, vector: vector)
        }
    }

    private func check(_ vector: [Float]) throws {
        guard vector.count == index.scale.dimension else {
            throw WorkFailed("its embeddings have \(vector.count) dimensions, and had \(index.scale.dimension); restart the server")
        }
    }
}
