import Testing
import Texts

@testable import Embeddings

@Suite("The tokenizer of an encoder")
struct EncoderTokenizerTests {
    /// The pair of the tokens 3 and 4 under a post-processor, which may stand in a `Sequence`.
    private func pair(under processor: String, isNested: Bool) throws -> BERT.Input {
        let sequence = #"{"type": "Sequence", "processors": [{"type": "ByteLevel"}, \#(processor)]}"#
        let json = """
            {"normalizer": {"type": "BertNormalizer"}, "pre_tokenizer": {"type": "BertPreTokenizer"},
            "model": {"type": "WordPiece", "unk_token": "<unk>", "continuing_subword_prefix": "##", "max_input_chars_per_word": 9,
            "vocab": {"<s>": 0, "</s>": 1, "<unk>": 2, "a": 3, "b": 4}}, "post_processor": \(isNested ? sequence : processor)}
            """
        let second: [Int32] = [4]
        return try EncoderTokenizer(json: Array(json.utf8), file: "tokenizer.json").framed(second, after: [3]).input
    }

    @Test("an ASCII text has the same words as before another character", arguments: [false, true], [false, true])
    func ascii(cleans: Bool, lowercases: Bool) throws {
        let splitter = BERTWords(json: try JSONValue.read(Array(#"{"clean_text": \#(cleans), "lowercase": \#(lowercases)}"#.utf8)))
        for code in UInt8(0)..<0x80 {
            let text = "Ab\(Unicode.Scalar(code))Z"
            #expect(splitter.words(of: text) == splitter.words(of: text + " ß").dropLast(), "\(code)")
        }
        let words: [String] = splitter.words(of: "a+b,\tc\r\nd  ").map { String(String.UnicodeScalarView($0)) }
        #expect(words == ["a", "+", "b", ",", "c", "d"])
    }

    @Test("RoBERTa's pairs have two separators, also in a sequence of post-processors", arguments: [false, true])
    func roberta(isNested: Bool) throws {
        let input = try pair(under: #"{"type": "RobertaProcessing", "cls": ["<s>", 0], "sep": ["</s>", 1]}"#, isNested: isNested)
        #expect(input.ids == [0, 3, 1, 1, 4, 1])
        #expect(input.types == [0, 0, 0, 0, 0, 0])
    }

    @Test("a template gives the second text its token type, also in a sequence of post-processors", arguments: [false, true])
    func template(isNested: Bool) throws {
        let first = #"{"SpecialToken": {"id": "<s>"}}, {"Sequence": {"id": "A"}}, {"SpecialToken": {"id": "</s>"}}"#
        let second = #"{"Sequence": {"id": "B", "type_id": 1}}, {"SpecialToken": {"id": "</s>", "type_id": 1}}"#
        let processor = #"{"type": "TemplateProcessing", "single": [\#(first)], "pair": [\#(first), \#(second)]}"#
        let input = try pair(under: processor, isNested: isNested)
        #expect(input.ids == [0, 3, 1, 4, 1])
        #expect(input.types == [0, 0, 0, 1, 1])
    }
}
