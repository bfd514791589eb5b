import Autodidact
import Composition
import Embeddings
import RunStore
import Synchronization

/// The way from a question to the entries that may answer it or be examples for it.
///
/// Every path asks only for the asker's own audiences, and nothing else in the server reads entries for a request.
final class MemorySearch: Sendable {
    /// The entries for one question.
    struct Finding {
        var matches: [Recollection.Match] = []
        /// Entries of other questions, the most similar first.
        var nearest: [MemoryPreview.Neighbour] = []
        /// The entries of `nearest` that are similar enough to be examples, whatever their standing.
        var similar: [MemoryEntry] = []
        var threshold: Double?
    }

    let writer: JournalWriter
    let isPrivate: Bool
    /// Nil without a sentence encoder.
    let meanings: MeaningSearch?
    private let notify: @Sendable (String) -> Void
    /// The last failure of the search, and the untried entries that requests could have used as examples.
    private let state = Mutex<(fault: (message: String, time: ContinuousClock.Instant)?, wanted: [MemoryEntry.ID])>((nil, []))
    private let hasToldOfSure = Atomic(false)

    /// The most examples in a prompt, and the entries that are read to find them.
    private static let most = (examples: 4, neighbours: 16)
    /// The time after a failure in which the encoder is not asked, so that requests do not all wait for an endpoint that is down.
    private static let rest = Duration.seconds(10)

    /// - Parameter notify: Receives a message when the search begins to fail.
    init(
        _ writer: JournalWriter, isPrivate: Bool = false, meanings: MeaningSearch? = nil,
        notify: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        (self.writer, self.isPrivate, self.meanings, self.notify) = (writer, isPrivate, meanings, notify)
    }

    /// Returns the entries for a request; none if the search fails, since the model can still answer.
    func recollection(for inquiry: Inquiry) async -> Recollection {
        let found = await noting { try await finding(for: inquiry.topic, asker: inquiry.asker, joined: Self.joined(inquiry)) } ?? Finding()
        let untried = found.similar.filter { $0.standing == .onTrial }.map(\.id)
        state.withLock { $0.wanted = Array(($0.wanted.filter { !untried.contains($0) } + untried.reversed()).suffix(Self.most.neighbours)) }
        return Recollection(
            matches: found.matches, examples: Array(found.similar.filter { $0.standing == .admitted }.prefix(Self.most.examples)))
    }

    /// Returns the entries with the very question of a request.
    func exactEntries(for inquiry: Inquiry) throws -> [MemoryEntry] {
        try writer.store.entries(answering: inquiry.topic, for: inquiry.asker, joined: Self.joined(inquiry), isPrivate: isPrivate)
    }

    /// Returns the entries of the same question, or else those of similar ones.
    func finding(for topic: Topic, asker: Audience, joined: Topic? = nil) async throws -> Finding {
        let exact = try writer.store.entries(answering: topic, for: asker, joined: joined, isPrivate: isPrivate)
        guard exact.isEmpty, topic.standsAlone else { return Finding(matches: exact.map { Recollection.Match($0) }) }
        return try await neighbours(of: topic, asker: asker)
    }

    /// Returns the entries of other questions near a topic's.
    ///
    /// - Parameter byMeaning: Whether the sentence encoder is used, if there is one; otherwise shared words count.
    private func neighbours(of topic: Topic, asker: Audience, byMeaning: Bool = true) async throws -> Finding {
        // Words say nothing about how alike two images are.
        if topic.hasImages { return Finding() }
        let store = writer.store
        guard byMeaning, !isResting, let meanings,
            let result = try await meanings.search(topic, for: asker, neighbours: Self.most.neighbours)
        else {
            let alike = try store.examples(like: topic, for: asker, isPrivate: isPrivate, atMost: Self.most.neighbours)
                .filter { !$0.topic.hasImages }
            return Finding(
                nearest: alike.map { .init($0, similarity: nil) }, similar: alike.filter { $0.isLike(topic.question) && !$0.hasCalls })
        }
        state.withLock { $0.fault = nil }
        if result.isUncertified && !hasToldOfSure.exchange(true, ordering: .relaxed) {
            notify("note: some entries cannot certify --sure, and so answer only their own wording; add wordings, or ask for less")
        }
        var found = Finding(threshold: Double(result.threshold))
        func entry(_ id: MemoryEntry.ID) throws -> MemoryEntry? {
            try store.entry(id).flatMap { meanings.isSearched($0) && !$0.topic.hasImages ? $0 : nil }
        }
        if let match = result.match, let near = try entry(match.id) {
            // Another entry of that question, such as the owner's, may come first.
            let first =
                try store.entries(answering: near.topic, for: asker, isPrivate: isPrivate).first { $0.format == near.format } ?? near
            // The arguments of a call come from the words of its own question.
            if !first.hasCalls, try !store.isRejected(first.answer, for: topic) {
                found.matches = [Recollection.Match(first, similarity: Double(match.similarity))]
            }
        }
        for neighbour in result.neighbours {
            guard let entry = try entry(neighbour.id), !entry.isAsked(by: topic.question) else { continue }
            found.nearest.append(.init(entry, similarity: Double(neighbour.similarity)))
            if neighbour.isExample, entry.format == topic.format, !entry.hasCalls, try !store.isJoined(entry.id) {
                found.similar.append(entry)
            }
        }
        return found
    }

    /// Returns the entries that are similar enough to an entry to have it as an example; none if the search fails.
    func similar(to entry: MemoryEntry, byMeaning: Bool) async -> [MemoryEntry] {
        await noting { try await neighbours(of: entry.topic, asker: entry.topic.audience, byMeaning: byMeaning).similar } ?? []
    }

    /// Brings changed entries into the index of embeddings, up to `count` of them after a bulk change.
    func catchUp(atMost count: Int) async {
        guard let meanings, meanings.changes.backlog > 0, !isResting else { return }
        await noting {
            try await meanings.catchUp(atMost: count)
            state.withLock { $0.fault = nil }
        }
    }

    /// Removes and returns an untried entry that a request could have used as an example.
    func takeWanted() -> MemoryEntry.ID? { state.withLock { $0.wanted.popLast() } }

    /// The search's fault or backlog as a sentence; nil if there is none.
    var warning: String? {
        let backlog = meanings?.changes.backlog ?? 0
        return state.withLock { $0.fault?.message } ?? (backlog == 0 ? nil : "entries that are not yet found by meaning: \(backlog)")
    }

    private var isResting: Bool { state.withLock { $0.fault.map { $0.time + Self.rest > .now } ?? false } }

    /// Runs a step of the search, and reports a failure unless it repeats the last one.
    @discardableResult
    private func noting<Result>(_ step: () async throws -> Result) async -> Result? {
        do {
            return try await step()
        } catch {
            if Task.isCancelled { return nil }
            let message = "a search of the memory failed, so the model answered without it: \(errorMessage(for: error))"
            if state.withLock({ exchange(&$0.fault, with: (message, .now)) })?.message != message { notify(message) }
            return nil
        }
    }

    /// The topic under which an earlier format filed a question of several paragraphs; nil for other questions.
    private static func joined(_ inquiry: Inquiry) -> Topic? {
        inquiry.isSingleTurn && inquiry.question.contains("\n\n") ? Inquiry(joined: inquiry.joined).topic : nil
    }
}

extension MemoryEntry {
    fileprivate var hasCalls: Bool { !ToolCall.split(answer).calls.isEmpty }
}
