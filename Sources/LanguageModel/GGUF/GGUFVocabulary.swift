import Texts

/// A model's tokenizer, stop tokens and chat template as the `tokenizer.*` fields of a GGUF file.
struct GGUFVocabulary: Sendable {
    private(set) var metadata: [(key: String, value: GGUFValue)] = []
    /// The token that llama.cpp puts before every prompt; nil if it puts none.
    let addedBeginning: String?

    /// Some of the tokens at which llama.cpp stops because of their spelling, regardless of the file's fields.
    private static let knownEnds: Set = [
        "<|endoftext|>", "<|im_end|>", "<|eot_id|>", "<|eom_id|>", "<|end_of_text|>", "<end_of_turn>", "<|end|>",
    ]
    private static let spaceMark = "▁"

    init(_ model: ModelMetadata) throws(GGUFWritingError) {
        let tokenizer = model.tokenizer, size = model.configuration.vocabularySize
        let prompt = try Self.probe(model)
        // llama.cpp drops a template's own first token if it adds the same, but it adds one even if the template writes none.
        let beginning = tokenizer.framing.before.first.flatMap { $0 == prompt.first ? $0 : nil }
        addedBeginning = beginning.flatMap(tokenizer.spelling)

        // The vocabulary must have as many tokens as the embedding table has rows.
        let padding = (tokenizer.vocabularySize..<size).map { "[PAD\($0)]" }
        let tokens = tokenizer.spellings + padding
        if let twice = padding.first(where: { tokenizer.id(ofToken: $0) != nil }) {
            throw .unsupported("its token \(twice) has the name of an unused row of the embedding table")
        }
        if tokenizer.preTokenizer.isByteLevel {
            add("model", .string("gpt2"))
            add("pre", .string(try Self.preTokenizerName(of: tokenizer)))
            add("merges", .strings(tokenizer.merges.map { tokens[Int($0.left)] + " " + tokens[Int($0.right)] }))
        } else {
            let beginsWithMark = tokenizer.addedTokens.contains { $0.id == prompt.first }
            add("model", .string("llama"))
            add("pre", .string("default"))
            add("add_space_prefix", .flag(try Self.addsSpace(tokenizer, promptBeginsWithMark: beginsWithMark)))
            add("scores", .numbers(Self.scores(of: tokenizer, count: size)))
        }
        add("tokens", .strings(tokens))
        add("token_type", .integers(Self.kinds(of: tokenizer, count: size).map(\.rawValue)))
        add("add_bos_token", .flag(beginning != nil))
        add("add_eos_token", .flag(false))

        let stops = try Self.stops(of: model, among: tokens)
        add("eos_token_ids", .integers(stops.map { Int($0) }))
        func named(_ mark: String) -> Int32? { model.chatTemplate?.marks[mark].flatMap { tokenizer.id(ofToken: $0) } }
        // Without an id for the beginning, llama.cpp would take an ordinary token for it.
        let bos = tokenizer.framing.before.first ?? named("bos_token") ?? model.configuration.bosTokenID ?? stops[0]
        let unknown = tokenizer.parts.unknownToken.flatMap { tokenizer.id(ofToken: $0) }
        let ids = [("bos", bos), ("unknown", unknown), ("padding", model.configuration.padTokenID)]
        for case (let name, let id?) in ids { add("\(name)_token_id", .integer(Int(id))) }
        for (name, id) in zip(["eos", "eot", "eom"], stops) { add("\(name)_token_id", .integer(Int(id))) }
        if let template = model.chatTemplate {
            // llama.cpp passes only these two tokens to a template.
            let marks = ["bos_token": tokens[Int(bos)], "eos_token": tokens[Int(stops[0])]]
            // It also always sets enable_thinking, which a run leaves undefined unless the template sets it.
            let prelude = template.text.contains("enable_thinking") ? "{%- set enable_thinking = autodidact_undefined %}\n" : ""
            metadata.append(("tokenizer.chat_template", .string(prelude + template.replacingMarks(by: marks).text)))
        }
    }

    private mutating func add(_ field: String, _ value: GGUFValue) { metadata.append(("tokenizer.ggml.\(field)", value)) }

    /// The tokens of a question to the model.
    private static func probe(_ model: ModelMetadata) throws(GGUFWritingError) -> [Int32] {
        do {
            let format = try ConversationFormat(named: ConversationFormat.automatic, template: model.chatTemplate)
            return try ConversationEncoder(format, tokenizer: model.tokenizer).prompt(of: [Message(.user, "What is said?")])
        } catch {
            throw .unsupported("its chat template cannot be run (\(error))")
        }
    }

    /// The stop tokens in an order in which llama.cpp honours all: the file has fields for the first three.
    private static func stops(of model: ModelMetadata, among tokens: [String]) throws(GGUFWritingError) -> [Int32] {
        let all = model.stopTokens.filter { Int($0) < tokens.count }
        guard let first = all.first else { throw .unsupported("it has no eos_token_id, and llama.cpp would stop at an ordinary token") }
        let known = all.dropFirst().filter { knownEnds.contains(tokens[Int($0)]) }, others = all.dropFirst().filter { !known.contains($0) }
        guard others.count <= 2 else { throw .unsupported("it has \(all.count) stop tokens, and llama.cpp reads three") }
        return [first] + others + known
    }

    private static func preTokenizerName(of tokenizer: BPETokenizer) throws(GGUFWritingError) -> String {
        guard tokenizer.parts.normalizer.steps.allSatisfy({ $0 == .nfc }) else {
            throw .unsupported("llama.cpp does not support the normalizer of its tokenizer.json")
        }
        switch (tokenizer.preTokenizer, tokenizer.parts.ignoresMerges) {
        case (.gpt2, false): return "gpt-2"
        case (.individualDigits, false): return "smollm"
        case (.qwen2, false): return "qwen2"
        case (.qwen35, false): return "qwen35"
        case (.llama3, true): return "llama-bpe"
        case (.llama3, false): return "dbrx"
        // Without merges every byte is a token, however the text is cut into words.
        case (_, false) where tokenizer.merges.isEmpty: return "gpt-2"
        default: throw .unsupported("llama.cpp does not support the pre_tokenizer of its tokenizer.json")
        }
    }

    /// Whether a SentencePiece-style tokenizer puts a space before text, which llama.cpp then also does after each special token.
    private static func addsSpace(_ tokenizer: BPETokenizer, promptBeginsWithMark: Bool) throws(GGUFWritingError) -> Bool {
        guard tokenizer.parts.byteFallback, !tokenizer.parts.ignoresMerges else {
            throw .unsupported("llama.cpp needs byte_fallback, and no ignore_merges, in a tokenizer over characters")
        }
        let (steps, replace) = (tokenizer.parts.normalizer.steps, Normalizer.Step.replace(" ", by: spaceMark))
        if let marking = tokenizer.preTokenizer.marking, marking.mark == spaceMark, steps.isEmpty {
            return marking.front == .always || marking.front == .first && !promptBeginsWithMark
        }
        guard tokenizer.preTokenizer.marking == nil, steps == [replace] || steps == [.prepend(spaceMark), replace] else {
            throw .unsupported("llama.cpp does not support the normalizer of its tokenizer.json")
        }
        return steps.count == 2
    }

    /// Scores under which llama.cpp, which joins the pair with the best score first, joins pairs in the order of the merges.
    private static func scores(of tokenizer: BPETokenizer, count: Int) -> [Double] {
        var scores = [Double](repeating: -Double(tokenizer.merges.count + 1), count: count)
        for (rank, merge) in tokenizer.merges.enumerated().reversed() {
            let joined = tokenizer.spellings[Int(merge.left)] + tokenizer.spellings[Int(merge.right)]
            if let id = tokenizer.id(ofToken: joined) { scores[Int(id)] = -Double(rank) }
        }
        return scores
    }

    private static func kinds(of tokenizer: BPETokenizer, count: Int) -> [GGUFFile.TokenType] {
        let isByteLevel = tokenizer.preTokenizer.isByteLevel
        var kinds: [GGUFFile.TokenType] = tokenizer.spellings.map {
            !isByteLevel && TokenDecoder.byte(Array($0.utf8)) != nil ? .byte : .normal
        }
        for token in tokenizer.addedTokens {
            // llama.cpp prints user-defined tokens as they are spelled, so those with the mark for spaces stay ordinary.
            if !token.isSpecial, !isByteLevel, token.content.contains(spaceMark) { continue }
            let isUnknown = !isByteLevel && token.content == tokenizer.parts.unknownToken
            kinds[Int(token.id)] = isUnknown ? .unknown : token.isSpecial ? .control : .userDefined
        }
        return kinds + Array(repeating: .unused, count: count - kinds.count)
    }
}
