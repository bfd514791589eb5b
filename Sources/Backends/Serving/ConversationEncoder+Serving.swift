// The texts of a served model, whichever engine computes it.

import Autodidact
import LanguageModel
import Texts

extension ConversationEncoder {
    /// The messages as the model's chat template writes them, with tools and template arguments.
    func servedPrompt(of asked: AskedConversation) throws(ConversationRefusal) -> [TokenID] {
        if let arguments = asked.arguments {
            let names = JSONNode.parts(of: arguments)?.map { $0.name ?? "" } ?? [""]
            if let stranger = names.first(where: { !format.reads($0) }) {
                throw .arguments("its chat template does not read '\(stranger.shown)'")
            }
        }
        return try prompt(of: asked)
    }

    /// The reason why the model's chat template rejects the messages; nil if it accepts them.
    func servedRefusal(of turns: [ConversationTurn]) -> String? {
        do {
            _ = try servedPrompt(of: AskedConversation(turns))
            return nil
        } catch {
            switch error {
            case .messages(let reason), .tools(let reason), .arguments(let reason), .images(let reason): return reason
            }
        }
    }
}

extension BPETokenizer {
    /// The tokens of a text, after those that the tokenizer's files put before it.
    func servedPrompt(of text: String) throws(GenerationRefusal) -> [TokenID] {
        if let mark = specialTokens.first(where: { text.utf8.firstRange(of: $0.content.utf8) != nil }) { throw .mark(mark.content) }
        // It contains no special token by now; other added tokens are recognised, as everywhere.
        return framing.before + encode(text, allowSpecial: true)
    }

    /// The bytes of a token, or the name of a special one.
    func servedSpelling(of token: TokenID) -> TokenSpelling {
        let isMark = isSpecial(token)
        let name = spelling(of: token) ?? ""
        return TokenSpelling(bytes: isMark ? Array(name.utf8) : Array(bytes(of: token)), isMark: isMark)
    }
}
