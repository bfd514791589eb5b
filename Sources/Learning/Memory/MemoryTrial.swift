import Autodidact
import RunStore

/// Tests whether memory entries help a model with questions other than their own.
///
/// The rule is `Policy.isHelped(in:)`, applied to similar questions of the same audience whose answers are in the memory. The newest
/// entries are tested unasked, and older ones once a request could have used them.
actor MemoryTrial {
    private let search: MemorySearch
    private let engine: any GenerationEngine
    /// The newest entry and the weights at the start of the current pass.
    private var seen: (id: MemoryEntry.ID, time: Double, weights: String?)?
    /// The entries that the current pass has still to look at, the newest last.
    private var pass: [MemoryEntry.ID] = []

    /// The newest entries that a pass looks at, and the most that one step does.
    private static let most = (pass: 100, step: 10)

    init(_ search: MemorySearch, engine: any GenerationEngine) { (self.search, self.engine) = (search, engine) }

    /// Tests one untested entry that has enough similar questions.
    ///
    /// - Returns: Whether an entry was tested.
    func judgeNext() async throws -> Bool {
        let store = search.writer.store
        if let wanted = search.takeWanted(), try await judge(wanted, byMeaning: true) { return true }
        if pass.isEmpty, let newest = try store.entries(last: 1).first {
            let now = (newest.id, newest.time, engine.answering.weights)
            if let seen, seen == now { return false }
            (seen, pass) = (now, try store.entries(last: Self.most.pass).filter { $0.standing == .onTrial }.map(\.id).reversed())
        }
        for _ in 0..<Self.most.step {
            guard let id = pass.popLast() else { break }
            if try await judge(id, byMeaning: false) { return true }
        }
        return false
    }

    private func judge(_ id: MemoryEntry.ID, byMeaning: Bool) async throws -> Bool {
        let store = search.writer.store, questions = ReminderTrial.questions
        guard let entry = try store.entry(id), entry.standing == .onTrial, entry.dialogue == nil, try !store.isJoined(id) else {
            return false
        }
        let similar = await search.similar(to: entry, byMeaning: byMeaning)
        guard similar.count >= questions.fewest else { return false }
        let isHelpful = try await helps(entry, with: Array(similar.prefix(questions.most)))
        try await search.writer.write { try $0.judge(id, isHelpful ? .admitted : .unhelpful) }
        return true
    }

    private func helps(_ entry: MemoryEntry, with others: [MemoryEntry]) async throws -> Bool {
        let engine = engine.answering
        var plain = EnginePolicy(engine, name: "served")
        // No client's request is in this partition of the prefix cache.
        plain.cacheScopes = [CacheScope("memory trial")]
        let shown = [ConversationTurn(.user, entry.question), ConversationTurn(.assistant, entry.answer)]
        let reminded = EnginePolicy(engine, name: "served", after: AskedConversation(shown))
        return try await plain.isHelped(
            in: try others.map { other in
                ReminderTrial(
                    bare: try plain.prompt(for: other.question), reminded: try reminded.prompt(for: other.question),
                    answer: try plain.turn(saying: other.answer))
            })
    }
}
