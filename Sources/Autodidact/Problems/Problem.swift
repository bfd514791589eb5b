/// A verifiable problem of a task.
///
/// ```swift
/// let problem = Problem(task: "sums", canonical: "17+25", prompt: "What is 17 + 25?", reference: "42", level: 1)
/// print(problem.id, problem.split)  // equal content has the same id and split everywhere
/// ```
public struct Problem: Sendable, Hashable, Codable, Identifiable {
    /// The first 16 hexadecimal digits of the SHA-256 of task and canonical content.
    public let id: String
    /// The slug of the task family.
    public let task: String
    /// The text that the policy sees; for a conversation, its transcript.
    public let prompt: String
    /// The messages and tools that the policy gets; nil if `prompt` is the user's only message.
    public let conversation: AskedConversation?
    /// The reference data for the verifier; the policy never sees it.
    public let reference: String
    /// The family's level, from 1 up.
    public let level: Int
    /// Decided by `id`.
    public let split: Split

    /// Creates a problem identified by its canonical content: problems with equal `canonical` are the same, regardless of level.
    public init(task: String, canonical: String, prompt: String, reference: String, level: Int) {
        let digest = ContentHash.hexadecimal(of: task + "\u{0}" + canonical)
        self.id = String(digest.prefix(16))
        self.task = task
        self.prompt = prompt
        self.reference = reference
        self.level = level
        self.split = Self.split(ofDigest: digest)
        conversation = nil
    }

    /// Creates a problem from a conversation that ends before the model's reply; its transcript identifies it.
    public init(task: String, conversation: AskedConversation, reference: String, level: Int) {
        let text = conversation.transcript, plain = Problem(task: task, canonical: text, prompt: text, reference: reference, level: level)
        self.init(
            id: plain.id, task: task, prompt: text, conversation: conversation.unlessPlain, reference: reference, level: level,
            split: plain.split)
    }

    /// Restores a recorded problem with its original id and split.
    package init(
        id: String, task: String, prompt: String, conversation: AskedConversation? = nil, reference: String, level: Int, split: Split
    ) {
        self.conversation = conversation
        self.id = id
        self.task = task
        self.prompt = prompt
        self.reference = reference
        self.level = level
        self.split = split
    }

    /// 80 % train, 10 % held-out, 10 % sealed, by the last byte pair of the digest.
    static func split(ofDigest digest: String) -> Split {
        switch (UInt32(digest.suffix(4), radix: 16) ?? 0) % 10 {
        case 0: .heldOut
        case 1: .sealed
        default: .train
        }
    }
}

extension Problem {
    /// The problem of a question whose answer is unknown.
    package init(unanswered question: Question) { self.init(question, reference: "") }

    /// The problem of a question with this reference.
    package init(_ question: Question, reference: String) {
        self.init(
            id: question.id, task: question.task, prompt: question.prompt, conversation: question.conversation, reference: reference,
            level: question.level, split: question.split)
    }

    /// The same problem, with the same id and split, after a change to the text of its last message.
    package func changingLastMessage(_ change: (String) -> String) -> Problem {
        var conversation = conversation
        if let last = conversation?.turns.last, let place = conversation?.turns.indices.last {
            conversation?.turns[place].text = change(last.text)
        }
        return Problem(
            id: id, task: task, prompt: conversation?.transcript ?? change(prompt), conversation: conversation, reference: reference,
            level: level, split: split)
    }

    /// The problem without its reference.
    public var question: Question { Question(id: id, task: task, prompt: prompt, conversation: conversation, level: level, split: split) }
}

/// The data split of a problem, determined by its content so that the splits are disjoint by construction.
public enum Split: String, Sendable, Hashable, Codable, CaseIterable {
    /// May be trained on.
    case train
    /// Read every generation by the gate.
    case heldOut = "held-out"
    /// Read once, at the end of a run.
    case sealed
}

/// A problem without its reference: the view available to methods that claim to need no verifier.
public struct Question: Sendable, Hashable, Codable, Identifiable {
    /// The problem's id.
    public let id: String
    /// The slug of the task.
    public let task: String
    /// The text that the policy sees; for a conversation, its transcript.
    public let prompt: String
    /// The messages and tools that the policy gets; nil if `prompt` is the user's only message.
    public internal(set) var conversation: AskedConversation?
    /// The task's level, from 1 up.
    public let level: Int
    /// The problem's split.
    public let split: Split

    /// Its conversation, or its prompt as the user's only message.
    package var asked: AskedConversation { conversation ?? AskedConversation([ConversationTurn(.user, prompt)]) }
}
