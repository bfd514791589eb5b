package import Foundation
import LanguageModel

/// The facts beside its `tokenizer.json` from which another program can make an encoder's sequences of tokens.
package struct TokenLayout: Sendable, Hashable, Encodable {
    /// The special tokens before, between and after the texts of a pair; a single text has none between.
    let before: [Int32]
    let between: [Int32]
    let after: [Int32]
    /// The token type of a pair's second text.
    let secondType: Int32
    /// The most tokens of a sequence, with the special ones.
    let context: Int
    /// Whether a text is put in lower case before the tokenizer reads it.
    let lowercases: Bool
    /// The characters of a text that are read for each token that may be kept.
    let charactersPerToken: Int
}

extension EncoderCheckpoint {
    /// The layout of the sequences for a head with this input.
    package func layout(for input: TaskHead.Input) -> TokenLayout {
        let frame = tokenizer.frame
        return TokenLayout(
            before: frame.before, between: frame.between, after: frame.after, secondType: frame.secondType,
            context: input == .words || input == .passage ? wordContext : configuration.contextLength,
            lowercases: configuration.lowercases, charactersPerToken: EncoderTokenizer.charactersPerToken)
    }

    /// Reads the contents of its `tokenizer.json`.
    package func tokenizerJSON() throws -> Data { try ModelFile.text(at: folder.appending(path: "tokenizer.json")) }
}
