import Autodidact

extension Question {
    /// Its conversation, or its prompt as the user's only message.
    var asked: AskedConversation { conversation ?? AskedConversation([ConversationTurn(.user, prompt)]) }

    /// A problem with the same id, split and level that asks another conversation.
    func problem(asking other: AskedConversation, reference: String = "") -> Problem {
        Problem(
            id: id, task: task, prompt: other.transcript, conversation: other.unlessPlain, reference: reference, level: level, split: split)
    }
}
