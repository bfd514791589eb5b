import Autodidact
import RunStore

/// Tests whether memory entries help a model with questions other than their own.
///
/// The rule is `Policy.isHelped(in:)`, applied to similar questions whose answers are in the memory.
actor MemoryTrial {
    private let store: UseStore
    private let engine: any GenerationEngine
    /// The newest entry and the weights at the end of the last complete pass.
    private var seen: (id: MemoryEntry.ID, time: Double, weights: String?)?
    /// The position of the current pass, which goes from the newest entry to the oldest.
    private var last: MemoryEntry.ID?

    init(_ store: UseStore, engine: any GenerationEngine) { (self.store, self.engine) = (store, engine) }

    /// Tests one untested entry that has enough similar questions.
    ///
    /// - Returns: Whether an entry was tested.
    func judgeNext() async throws -> Bool {
        let (questions, weights) = (ReminderTrial.questions, engine.answering.weights)
        guard let newest = try store.entries(last: 1).first else { return false }
        let now = (newest.id, newest.time, weights)
        if let seen, seen == now { return false }
        let entries = try store.entries(last: 50, before: last, isOnTrial: true)
        guard !entries.isEmpty else {
            (seen, last) = (now, nil)
            return false
        }
        for entry in entries {
            last = entry.id
            let alike = try store.entries(like: entry.question, atMost: questions.most + 1).filter { other in
                other.id != entry.id && entry.isLike(other.question)
            }
            guard alike.count >= questions.fewest else { continue }
            try store.judge(entry.id, try await helps(entry, with: alike) ? .admitted : .unhelpful)
            return true
        }
        return false
    }

    private func helps(_ entry: MemoryEntry, with others: [MemoryEntry]) async throws -> Bool {
        let engine = engine.answering
        let plain = EnginePolicy(engine, name: "served")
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
