import Texts

/// A response prepared for judging: its text without the model's reasoning, and the part that it tags as its answer.
///
/// Every verifier starts here, so reasoning never counts as an answer, and a response that ends inside its reasoning is wrong:
///
/// ```swift
/// func verdict(on response: String) -> Verdict {
///     guard let said = JudgedResponse(response) else { return JudgedResponse.unfinished }
///     return said.answer == "42" ? .correct : .wrong("the answer is 42")
/// }
/// ```
///
/// Reasoning is delimited by marks: `<think>`, `<thinking>`, `<thought>`, `<reasoning>`, `<scratchpad>`, `<reflection>` and variants with a
/// vendor prefix or bars (`<seed:think>`, `<|begin_of_thought|>`, `<｜end▁of▁thinking｜>`), `[THINK]`, `◁think▷`, and the channels of
/// gpt-oss, Gemma and Kimi. Chat templates often open the block in the prompt, so all text before an unmatched closing mark is
/// reasoning. A mark inside quotes or a code block is ordinary content. Parsing takes linear time.
public struct JudgedResponse: Sendable, Hashable {
    /// The text after the last reasoning block, or before it if nothing follows; the whole response if it has no reasoning.
    public let text: String
    /// The content of the last `<answer>…</answer>`, or of a tag such as `<response>` around all of the text; nil if there is none.
    public let tagged: String?

    /// The part that states the answer.
    public var answer: String { tagged ?? text }

    /// Parses a response; nil if it ends inside its reasoning.
    public init?(_ response: String) {
        var bytes = Array(response.utf8)
        if let end = Self.endOfSpokenThoughts(in: bytes) {
            guard end < bytes.count else { return nil }
            bytes.removeFirst(end)
            let close = Array("[END FINAL RESPONSE]".utf8)
            if let last = bytes.lastIndex(of: close[0]), bytes[last...].starts(with: close) { bytes.removeSubrange(last...) }
        } else if !bytes.contains(where: { $0 == UInt8(ascii: "<") || $0 == UInt8(ascii: "[") || $0 == ResponseMark.triangle[0] }) {
            (text, tagged) = (response, nil)
            return
        }
        var reader = MarkReader(bytes)
        reader.read()
        guard let part = reader.lastPart else { return nil }
        tagged = part.tagged.map { String(decoding: bytes[$0], as: UTF8.self) }
        text = part.text == 0..<response.utf8.count ? response : String(decoding: bytes[part.text], as: UTF8.self)
    }

    /// The mark with which a prompt ends if it opens a reasoning block, such as a template's `<think>`; otherwise nil.
    package static func openThoughts(atEndOf prompt: String) -> String? {
        let prompt = prompt.withoutOuterSpace
        guard let last = prompt.last, ">]▷".contains(last), let start = prompt.lastIndex(where: { "<[◁".contains($0) }) else { return nil }
        let mark = String(prompt[start...])
        return JudgedResponse(mark + "that") == nil ? mark : nil
    }

    /// The response without its reasoning and outer white space; nil if nothing is left.
    public static func said(in response: String) -> String? {
        let text = (JudgedResponse(response)?.text ?? "").withoutOuterSpace
        return text.isEmpty ? nil : text
    }

    /// The end of reasoning that is delimited by plain words: Granite's, Apriel's, and gpt-oss's channels decoded without special tokens.
    ///
    /// Returns the end of the response if the reasoning is unfinished, and nil if there is none.
    private static func endOfSpokenThoughts(in response: [UInt8]) -> Int? {
        let start = response.firstIndex { !$0.isSpace } ?? 0
        func begins(_ words: String) -> Bool { response[start...].starts(with: words.utf8) }
        func end(_ words: String) -> Int {
            let words = Array(words.utf8)
            let places = stride(from: response.count - words.count, through: start, by: -1)
            return places.first { response[$0...].starts(with: words) }.map { $0 + words.count } ?? response.count
        }
        if begins("Here is my thought process:") { return end("Here is my response:") }
        if begins("Here's my thought process:") { return end("Here's my response:") }
        if begins("Here are my reasoning steps:") { return end("[BEGIN FINAL RESPONSE]") }
        // 'analysisThe user asks…assistantfinalOslo'; in ordinary prose no capital follows the word directly.
        let next = start + "analysis".utf8.count
        guard begins("analysis"), next < response.count, 0x41...0x5A ~= response[next] else { return nil }
        return end("assistantfinal")
    }
}
