import Autodidact

extension Question {
    /// A problem with the same id, split and level that asks another conversation.
    func problem(asking other: AskedConversation, reference: String = "") -> Problem {
        Problem(
            id: id, task: task, prompt: other.transcript, conversation: other.unlessPlain, reference: reference, level: level, split: split)
    }
}
