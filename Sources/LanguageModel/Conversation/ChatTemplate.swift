public import Foundation
import Texts

/// A model's chat template: Jinja source that renders messages as a prompt.
public struct ChatTemplate: Hashable, Sendable {
    /// The template.
    public let text: String
    /// The file that contains it, for messages.
    public let file: String
    /// The tokens that the template can name, such as `eos_token`, as the model's files say.
    public let marks: [String: String]

    static let ownFile = "chat_template.jinja"
    static let configurationFile = "tokenizer_config.json"
    private static let marksFile = "special_tokens_map.json"
    /// The names that transformers gives to a template.
    private static let specialTokenNames = ["bos_token", "eos_token", "unk_token", "sep_token", "pad_token", "cls_token", "mask_token"]

    /// The template's `bos_token`; nil if the model's files do not state it.
    public var beginningOfText: String? { marks["bos_token"] }

    /// A template with its file and the special tokens that it can name.
    ///
    /// Line endings are normalised to `\n`, as Python and Jinja do, since Git or an editor may have changed them.
    public init(text: String, file: String, marks: [String: String]) {
        self.text = text.replacing("\r\n", with: "\n").replacing("\r", with: "\n")
        (self.file, self.marks) = (file, marks)
    }

    /// A template with its file.
    public init(text: String, file: String, beginningOfText: String? = nil) {
        self.init(text: text, file: file, marks: beginningOfText.map { ["bos_token": $0] } ?? [:])
    }

    /// The template of a model's directory: `chat_template.jinja`, or `chat_template` in `tokenizer_config.json`, of several the one
    /// called `default`; nil if there is none.
    /// - Throws: `ConversationError.unreadable`, `.noDefaultTemplate`.
    public static func load(from directory: URL) throws(ConversationError) -> ChatTemplate? {
        let url = directory.appendingPathComponent(configurationFile)
        let document = try json(at: url)
        let own = directory.appendingPathComponent(ownFile)
        let found: (text: String, file: String)
        if let data = try contents(of: own) {
            guard let text = String(validating: data, as: UTF8.self) else { throw .unreadable(file: own.path, reason: "it is not UTF-8") }
            found = (text, own.path)
        } else if let text = try text(in: document, file: url.path) {
            found = (text, url.path)
        } else {
            return nil
        }
        return ChatTemplate(text: found.text, file: found.file, marks: try marks(in: document, directory: directory))
    }

    /// The named tokens, which older models state in a file of their own.
    private static func marks(in configuration: JSONValue, directory: URL) throws(ConversationError) -> [String: String] {
        var documents = [configuration]
        if configuration["added_tokens_decoder"] == nil { documents.append(try json(at: directory.appendingPathComponent(marksFile))) }
        var marks: [String: String] = [:]
        for document in documents {
            for name in specialTokenNames {
                if let mark = document[name].flatMap({ $0.string ?? $0["content"]?.string }) { marks[name] = mark }
            }
        }
        return marks
    }

    private static func text(in document: JSONValue, file: String) throws(ConversationError) -> String? {
        switch document["chat_template"] ?? .null {
        case .null: return nil
        case .string(let text): return text
        case .array(let entries):
            let named = entries.compactMap { entry in
                entry["name"]?.string.flatMap { name in entry["template"]?.string.map { (name: name, text: $0) } }
            }
            guard let chosen = named.first(where: { $0.name == "default" }) else {
                throw .noDefaultTemplate(file: file, names: named.map(\.name))
            }
            return chosen.text
        case let value:
            throw .unreadable(file: file, reason: "chat_template is \(value.kind), not a string or a list of templates")
        }
    }

    /// Writes the template as `chat_template.jinja`, where transformers looks first.
    /// - Throws: `ConversationError.unwritable`.
    public func save(to directory: URL) throws(ConversationError) {
        let url = directory.appendingPathComponent(Self.ownFile)
        do {
            try Data(text.utf8).write(to: url, options: .atomic)
        } catch {
            throw .unwritable(file: url.path, reason: error.localizedDescription)
        }
    }

    /// The document in a file; null if there is no such file.
    private static func json(at url: URL) throws(ConversationError) -> JSONValue {
        guard let data = try contents(of: url) else { return .null }
        do { return try JSONValue.read([UInt8](data)) } catch { throw .unreadable(file: url.path, reason: error.description) }
    }

    private static func contents(of url: URL) throws(ConversationError) -> Data? {
        guard FileManager.default.fileExists(atPath: url.path) else { return nil }
        do { return try ModelFile.text(at: url) } catch { throw .unreadable(file: url.path, reason: error.reason) }
    }
}
