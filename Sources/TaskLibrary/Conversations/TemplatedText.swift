import Autodidact
import Texts

/// Text to which a chat template was applied already, read back as messages so that the run's own format can write them.
///
/// It knows ChatML, Llama 2 and 3, Mistral, Gemma, DeepSeek, and the role tags of Phi, Zephyr and OLMo.
enum TemplatedText {
    private static let beginnings = ["<s>", "<bos>", "<|begin_of_text|>", "<|startoftext|>", "<|endoftext|>"]
    private static let ends = [
        "<|im_end|>", "<|eot_id|>", "<|eom_id|>", "<end_of_turn>", "<|end|>", "<|endoftext|>", "<|end_of_text|>", "<eos>",
        "<｜end▁of▁sentence｜>",
    ]
    /// Ends a turn in templated text; elsewhere it may be HTML.
    private static let shortEnd = "</s>"
    /// The marks that open a turn, each with the text after the role.
    private static let headers = [("<|im_start|>", "\n"), ("<|start_header_id|>", "<|end_header_id|>\n\n"), ("<start_of_turn>", "\n")]

    /// The turns of a text that begins as a template does; nil for any other.
    ///
    /// An assistant's turn that is only opened is left out.
    static func turns(in text: String) -> [ConversationTurn]? {
        guard let first = text.utf8.first(where: { $0 > 0x20 }), first == UInt8(ascii: "<") || first == UInt8(ascii: "[") else {
            return nil
        }
        var body = text.drop(while: \.isWhitespace)
        while let mark = beginnings.first(where: body.hasPrefix) { body = body.dropFirst(mark.count).drop(while: \.isWhitespace) }
        var turns: [ConversationTurn]?
        if let (start, separator) = headers.first(where: { body.hasPrefix($0.0) }) {
            turns = split(body.replacing("<|im_sep|>", with: "\n"), at: start, separator: separator)
        } else if body.hasPrefix("<|user|>") || body.hasPrefix("<|system|>") {
            turns = split(
                body.replacing(/<\|(system|user|assistant)\|>\n?/) { "\u{0}\($0.1)\n" }, at: "\u{0}", separator: "\n", trims: true)
        } else if body.hasPrefix("[INST]") {
            turns = instructions(in: body)
        } else if let system = body.prefixMatch(of: /(?s)\[SYSTEM_PROMPT\](.*?)\[\/SYSTEM_PROMPT\]\s*(?=\[INST\])/) {
            turns = instructions(in: body[system.range.upperBound...]).map { [ConversationTurn(.system, String(system.1))] + $0 }
        } else if body.hasPrefix("<｜begin▁of▁sentence｜>") || body.hasPrefix("<｜User｜>") {
            let marked = body.replacing("<｜begin▁of▁sentence｜>", with: "").replacing(/<｜(User|Assistant)｜>/) { "\u{0}\($0.1)\n" }
            turns = split("system\n" + marked, at: "\u{0}", separator: "\n")
        }
        if turns?.last?.speaker == .assistant, turns?.last?.text.withoutOuterSpace.isEmpty == true { turns?.removeLast() }
        return turns
    }

    /// An answer without the marks that end a turn; the model writes its own.
    static func withoutEnd(_ answer: String) -> String {
        guard answer.utf8.last(where: { $0 > 0x20 }) == UInt8(ascii: ">") else { return answer }
        var (text, marks) = (answer, ends + (answer.contains("<s>") ? [] : [shortEnd]))
        while case let rest = text.droppingTrailingSpace, let mark = marks.first(where: rest.hasSuffix) {
            text = String(rest.dropLast(mark.count))
        }
        return text
    }

    /// Whether a text holds something that looks like a special token, such as `<|im_start|>`.
    static func spellsMark(_ text: String) -> Bool {
        if text.utf8.contains(UInt8(ascii: "[")) && text.contains("[/INST]") { return true }
        guard text.utf8.contains(UInt8(ascii: "<")) else { return false }
        return text.contains("<|") && text.contains(/<\|\w+\|>/) || text.contains("_of_turn>") || text.contains("<｜")
    }

    private static func split(_ text: Substring, at start: String, separator: String, trims: Bool = false) -> [ConversationTurn]? {
        var turns: [ConversationTurn] = []
        for piece in text.replacing("\r\n", with: "\n").split(separator: start) {
            // The last line break may have been trimmed off an open turn.
            let cut =
                piece.firstRange(of: separator) ?? piece.firstRange(of: separator.withoutOuterSpace + "\n") ?? piece
                .endIndex..<piece.endIndex
            let role = piece[..<cut.lowerBound].prefix { $0.isLetter || $0 == "_" }
            guard let speaker = RowConversation.speaker(of: String(role)) else { return nil }
            var content = withoutEnd(String(piece[cut.upperBound...]))
            if trims { content = String(content.droppingTrailingSpace) }
            // The run's own format writes these again if it has them.
            if speaker == .assistant { content.replace(/^<think>\s*<\/think>\s*/, with: "") }
            if speaker == .system { content.replace(/^Cutting Knowledge Date: .*\nToday Date: .*\n*/, with: "") }
            if speaker != .system || !content.isEmpty { turns.append(ConversationTurn(speaker, content)) }
        }
        return turns
    }

    /// The turns of `[INST] question [/INST] answer`, with Llama 2's system message.
    private static func instructions(in text: Substring) -> [ConversationTurn]? {
        var turns: [ConversationTurn] = []
        for piece in text.replacing("<s>", with: "").split(separator: "[INST]") {
            guard let end = piece.firstRange(of: "[/INST]") else { return nil }
            var question = piece[..<end.lowerBound]
            if let opening = question.firstRange(of: "<<SYS>>"), let closing = question[opening.upperBound...].firstRange(of: "<</SYS>>") {
                turns.append(ConversationTurn(.system, String(question[opening.upperBound..<closing.lowerBound]).withoutOuterSpace))
                question = question[closing.upperBound...]
            }
            turns.append(ConversationTurn(.user, String(question).withoutOuterSpace))
            turns.append(ConversationTurn(.assistant, withoutEnd(String(piece[end.upperBound...])).withoutOuterSpace))
        }
        return turns
    }
}

extension String {
    fileprivate var droppingTrailingSpace: Substring { self[..<(lastIndex { !$0.isWhitespace }.map(index(after:)) ?? startIndex)] }
}
