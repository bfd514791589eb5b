package import Autodidact

/// Finds the prompts that fill a model's context, and so leave no room for a response.
package struct PromptRoom {
    private let policy: any Policy
    /// The tokens of an empty prompt.
    private let frame: Int

    package init(of policy: any Policy) throws {
        self.policy = policy
        frame = try policy.prompt(for: "").count
    }

    /// The tokens of a question's prompt if they leave no room; nil if it fits.
    package func tokens(ifExceededBy question: Question) throws -> Int? {
        // A token stands for at least one byte, so most prompts need not be encoded; twice, since a tokenizer may add some of its own.
        if frame + 2 * question.prompt.utf8.count + (question.conversation?.mostFramingTokens ?? 0) < policy.contextLength { return nil }
        let tokens = try policy.prompt(asking: question).count
        return tokens < policy.contextLength ? nil : tokens
    }
}
