package import Autodidact
package import Backends
import LanguageModel
package import Remote
package import Tensors

/// A model's tokenizer and chat format, for counting the tokens of prompts; it needs only local files.
package struct PromptReader: Sendable {
    package let name: String
    package let contextLength: Int
    /// The tasks that its card lists as pretrained; empty if they are unknown.
    package let taughtTasks: [String]
    /// The tokens of a question.
    package let tokens: @Sendable (Question) throws -> Int
    /// Makes a check of the conversations of a file.
    package let check: @Sendable () -> ConversationCheck
    /// The tokens of a text by itself.
    package let encoded: @Sendable (String) throws -> Int
    /// The model, if it is local.
    package let policy: EmbeddedPolicy?

    /// - Throws: `BadInput` for a model at an endpoint, which exposes no tokenizer.
    package init(_ model: ModelName, conversation: String, settings: BackendSettings, cores: Cores) throws {
        name = model.name
        switch model {
        case .here(let place):
            let opened = try OpenedModel(place, weights: .frozen)
            let policy = try opened.policy(cores, conversation: conversation)
            self.policy = policy
            (contextLength, taughtTasks) = (policy.contextLength, opened.taughtTasks)
            tokens = { try policy.prompt(asking: $0).count }
            check = { ConversationCheck(policy) }
            encoded = { policy.encode($0).count }
        case .service(let address):
            let text = try LocalText.read(for: address, conversation: conversation, settings: settings)
            (contextLength, taughtTasks) = (text.contextLength, [])
            policy = nil
            tokens = { try ($0.conversation.map(text.prompt(of:)) ?? text.prompt(for: $0.prompt)).count }
            check = { ConversationCheck(prompt: text.prompt(of:), encode: text.encode, decode: text.decode) }
            encoded = { text.encode($0).count }
        case .endpoint:
            throw BadInput(
                "model '\(model.name)': an endpoint exposes no tokenizer to count a prompt's tokens; measure it with --problems N, or name "
                    + "a directory with its tokenizer")
        }
    }
}
