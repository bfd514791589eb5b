package import LanguageModel

/// The way in which conversations become the prompts of a local language model.
package struct Prompting: Sendable {
    /// The name of the conversation format.
    package var format: String
    /// The system message of conversations that have none; nil if there is none, or if the chat template writes it.
    package var instruction: String?

    package init(format: String, instruction: String? = nil) {
        self.format = format
        self.instruction = instruction
    }

    /// The prompting that an export's card states; nil if the exported chat template writes the format and the instruction itself.
    package init?(_ card: JobCard) {
        guard let format = card.conversation else { return nil }
        self.init(format: format, instruction: card.instruction)
    }

    /// The encoder for a model.
    ///
    /// - Parameter template: A chat template in place of the model's own.
    package func encoder(for model: ModelDirectory, template: ChatTemplate? = nil) throws(ConversationError) -> ConversationEncoder {
        let conversation = try ConversationFormat(named: format, template: template ?? model.chatTemplate)
        return try ConversationEncoder(conversation, tokenizer: model.tokenizer).instructed(instruction ?? "")
    }
}
