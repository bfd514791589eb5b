import Foundation
import Texts

/// The tokenizer in the metadata, as the `tokenizer.json` that is equivalent to it.
extension GGUFFile {
    /// The kinds of tokens in `tokenizer.ggml.token_type`.
    enum TokenType: Int {
        case normal = 1
        case unknown, control, userDefined, unused, byte
    }

    /// The tokenizer.
    /// - Throws: `ModelDirectoryError.gguf` or `.tokenizer`.
    func tokenizer() throws(ModelDirectoryError) -> BPETokenizer {
        let document: JSONValue
        do { document = try tokenizerDocument() } catch { throw .gguf(error) }
        do {
            return try BPETokenizer(json: Data(document.text(pretty: false)), name: "\(name) (tokenizer.ggml)")
        } catch {
            throw .tokenizer(error)
        }
    }

    /// The tokens that a chat template can name, by the names that it has for them.
    func marks() throws(GGUFError) -> [String: String] {
        let tokens = try strings("tokenizer.ggml.tokens") ?? []
        var marks: [String: String] = [:]
        for (mark, field) in [("bos", "bos"), ("eos", "eos"), ("unk", "unknown"), ("pad", "padding")] {
            if let id = try token("\(field)_token_id"), tokens.indices ~= Int(id) { marks["\(mark)_token"] = tokens[Int(id)] }
        }
        return marks
    }

    private func tokenizerDocument() throws(GGUFError) -> JSONValue {
        func field(_ name: String) -> String { "tokenizer.ggml.\(name)" }
        guard let tokens = try strings(field("tokens")) else {
            throw .malformed(file: name, field: field("tokens"), reason: "it is missing")
        }
        let kinds = try kinds(of: tokens.count), model = try string(field("model")) ?? ""
        let added = zip(tokens, kinds).enumerated().filter { [.control, .userDefined, .unknown].contains($1.1) }.map { id, token in
            JSONValue.object([
                .init("id", .integer(id)), .init("content", .string(token.0)), .init("single_word", .bool(false)),
                .init("lstrip", .bool(false)), .init("rstrip", .bool(false)), .init("normalized", .bool(false)),
                .init("special", .bool(token.1 != .userDefined)),
            ])
        }
        let vocabulary = JSONValue.object(tokens.enumerated().map { .init($1, .integer($0)) })
        var members: [JSONValue.Member] = [.init("added_tokens", .array(added))]
        let addsBeginning: Bool
        switch model {
        case "gpt2":
            let words = try words(named: try string(field("pre")) ?? "gpt-2")
            addsBeginning = words.ignoresMerges
            guard let merges = try strings(field("merges")) else {
                throw .malformed(file: name, field: field("merges"), reason: "it is missing")
            }
            members += [
                .init("normalizer", words.composes ? Self.part("NFC") : .null), .init("pre_tokenizer", words.preTokenizer.json),
                .init("decoder", PreTokenizer.byteLevel(useRegex: true)),
                .init(
                    "model",
                    .object([
                        .init("type", .string("BPE")), .init("ignore_merges", .bool(words.ignoresMerges)), .init("vocab", vocabulary),
                        .init("merges", .array(merges.map { .string($0) })),
                    ])),
            ]
        case "llama":
            addsBeginning = true
            members += try characterParts(tokens, vocabulary: vocabulary)
        default: throw .unsupported(file: name, field: field("model"), found: "“\(model)”", supported: "gpt2, llama")
        }
        if let beginning = try token("bos_token_id"), try flag(field("add_bos_token")) ?? addsBeginning, tokens.indices ~= Int(beginning) {
            members.append(.init("post_processor", Self.framing(tokens[Int(beginning)], id: beginning)))
        }
        return .object(members)
    }

    private func kinds(of count: Int) throws(GGUFError) -> [TokenType] {
        let field = "tokenizer.ggml.token_type"
        guard let value = metadata[field] else { return Array(repeating: .normal, count: count) }
        guard case .integers(let numbers) = value, numbers.count == count else {
            throw .malformed(file: name, field: field, reason: "it must be a list of \(count) whole numbers")
        }
        return numbers.map { TokenType(rawValue: $0) ?? .normal }
    }

    /// How text is cut into words by the name of a pre-tokenizer.
    private func words(
        named name: String
    ) throws(GGUFError) -> (preTokenizer: PreTokenizer, composes: Bool, ignoresMerges: Bool) {
        switch name {
        case "gpt-2", "olmo": return (.gpt2, false, false)
        case "smollm": return (.individualDigits, false, false)
        case "qwen2", "deepseek-r1-qwen": return (.qwen2, true, false)
        case "qwen35": return (.qwen35, true, false)
        case "llama-bpe", "llama3", "llama-v3": return (.llama3, false, true)
        case "dbrx", "smaug-bpe": return (.llama3, false, false)
        default:
            throw .unsupported(
                file: self.name, field: "tokenizer.ggml.pre", found: "“\(name)”",
                supported: "gpt-2, olmo, smollm, qwen2, deepseek-r1-qwen, qwen35, llama-bpe, dbrx, smaug-bpe")
        }
    }

    /// A vocabulary of sentencepiece: over characters, pairs joined in the order of their scores.
    private func characterParts(_ tokens: [String], vocabulary: JSONValue) throws(GGUFError) -> [JSONValue.Member] {
        let field = "tokenizer.ggml.scores", mark = "▁"
        guard case .numbers(let scores)? = metadata[field], scores.count == tokens.count else {
            throw .malformed(file: name, field: field, reason: "it must be a list of \(tokens.count) numbers")
        }
        let unknown = try token("unknown_token_id").map { Int($0) } ?? 0
        guard tokens.indices ~= unknown else {
            throw .malformed(file: name, field: "tokenizer.ggml.unknown_token_id", reason: "\(unknown) is not a token id")
        }
        let marksFront = try flag("tokenizer.ggml.add_space_prefix") ?? true
        func replace(_ old: String, by new: String) -> JSONValue {
            Self.part("Replace", [.init("pattern", .object([.init("String", .string(old))])), .init("content", .string(new))])
        }
        let normalizers = (marksFront ? [Self.part("Prepend", [.init("prepend", .string(mark))])] : []) + [replace(" ", by: mark)]
        let front = Self.part("Strip", [.init("content", .string(" ")), .init("start", .integer(1)), .init("stop", .integer(0))])
        let decoders = [replace(mark, by: " "), Self.part("ByteFallback"), Self.part("Fuse")] + (marksFront ? [front] : [])
        return [
            .init("normalizer", Self.part("Sequence", [.init("normalizers", .array(normalizers))])), .init("pre_tokenizer", .null),
            .init("decoder", Self.part("Sequence", [.init("decoders", .array(decoders))])),
            .init(
                "model",
                .object([
                    .init("type", .string("BPE")), .init("unk_token", .string(tokens[unknown])), .init("fuse_unk", .bool(true)),
                    .init("byte_fallback", .bool(true)), .init("vocab", vocabulary),
                    .init("merges", .array(Self.merges(tokens, scores: scores).map { .array([.string($0.left), .string($0.right)]) })),
                ])),
        ]
    }

    /// Every way to join a token of two others: by score, then the longer parts first, then in the order of the parts' ids.
    private static func merges(_ tokens: [String], scores: [Double]) -> [(left: String, right: String)] {
        let ids = Dictionary(tokens.enumerated().map { (Spelling($1), $0) }) { first, _ in first }
        var merges: [(left: String, right: String, leftLength: Int, rightLength: Int, score: Double, order: Int)] = []
        for (token, score) in zip(tokens, scores) where !score.isNaN {
            let scalars = Array(token.unicodeScalars)
            // Longer ones would take time by the square of their length; no published token comes near.
            guard 2...256 ~= scalars.count else { continue }
            var parts: [(left: Int, right: Int, length: Int)] = []
            for cut in 1..<scalars.count {
                let (left, right) = (Self.text(scalars[..<cut]), Self.text(scalars[cut...]))
                if let left = ids[Spelling(left)], let right = ids[Spelling(right)] { parts.append((left, right, cut)) }
            }
            for part in parts.sorted(by: { ($0.left, $0.right) < ($1.left, $1.right) }) {
                merges.append((tokens[part.left], tokens[part.right], part.length, scalars.count - part.length, score, merges.count))
            }
        }
        merges.sort { ($1.score, $1.leftLength, $1.rightLength, $0.order) < ($0.score, $0.leftLength, $0.rightLength, $1.order) }
        return merges.map { ($0.left, $0.right) }
    }

    private static func text(_ scalars: ArraySlice<Unicode.Scalar>) -> String {
        var text = String.UnicodeScalarView()
        text.append(contentsOf: scalars)
        return String(text)
    }

    private static func framing(_ beginning: String, id: Int32) -> JSONValue {
        let token = JSONValue.object([.init("SpecialToken", .object([.init("id", .string(beginning)), .init("type_id", .integer(0))]))])
        let text = JSONValue.object([.init("Sequence", .object([.init("id", .string("A")), .init("type_id", .integer(0))]))])
        let special = JSONValue.object([
            .init("id", .string(beginning)), .init("ids", .array([.integer(Int(id))])), .init("tokens", .array([.string(beginning)])),
        ])
        return part(
            "TemplateProcessing",
            [
                .init("single", .array([token, text])), .init("pair", .array([token, text])),
                .init("special_tokens", .object([.init(beginning, special)])),
            ])
    }

    private static func part(_ type: String, _ fields: [JSONValue.Member] = []) -> JSONValue {
        .object([.init("type", .string(type))] + fields)
    }
}
