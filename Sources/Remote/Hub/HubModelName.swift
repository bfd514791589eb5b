/// The name of a model on the Hugging Face hub: `OWNER/NAME`, or `OWNER/NAME@REVISION` for a branch, tag or commit.
public struct HubModelName: Hashable, Sendable, CustomStringConvertible {
    /// `OWNER/NAME`.
    public let repository: String
    /// The branch, tag or commit that was named; nil for the branch `main`.
    public let revision: String?

    /// Parses a name; nil if the text is not a valid repository name, as most paths are not.
    public init?(_ name: String) {
        let parts = name.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let owned = parts[0].split(separator: "/", omittingEmptySubsequences: false)
        guard owned.count == 2, owned.allSatisfy(Self.isPart), !parts[0].hasSuffix(".git") else { return nil }
        repository = parts[0]
        revision = parts.count > 1 ? parts[1] : nil
        if let revision, !Self.isRevision(revision) { return nil }
    }

    /// As it is written on the command line.
    public var description: String { repository + (revision.map { "@" + $0 } ?? "") }

    /// The revision's name at the hub and among the cache's references.
    var reference: String { revision ?? "main" }

    /// The same model at a commit.
    func at(_ commit: String) -> String { "\(repository)@\(commit)" }

    /// Whether a text is a commit hash: 40 hexadecimal digits, whose meaning never changes.
    static func isCommit(_ text: String) -> Bool { text.utf8.count == 40 && HubFile.isHexadecimal(text) }

    private static func isPart(_ part: Substring) -> Bool {
        guard 1...96 ~= part.utf8.count, let first = part.utf8.first, let last = part.utf8.last else { return false }
        let isJoined = !part.contains("--") && !part.contains("..")
        return isJoined && part.utf8.allSatisfy(HubFile.isPlain) && isWord(first) && isWord(last)
    }

    private static func isWord(_ byte: UInt8) -> Bool { HubFile.isPlain(byte) && byte != UInt8(ascii: ".") && byte != UInt8(ascii: "-") }

    /// A revision is a path below `refs` in the cache, which it must not leave.
    private static func isRevision(_ text: String) -> Bool {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        return text.utf8.count <= 200 && parts.allSatisfy { !$0.isEmpty && !$0.hasPrefix(".") && $0.utf8.allSatisfy(HubFile.isPlain) }
    }
}

/// Checks of file names that come from a hub, since they become names of local files.
enum HubFile {
    /// Whether it is the name of a file in the repository's own folder that can lead nowhere else.
    static func isName(_ text: String) -> Bool {
        1...200 ~= text.utf8.count && !text.hasPrefix(".") && text.utf8.allSatisfy(isPlain)
    }

    /// Whether a file is downloaded along with the weights: the configuration, every tokenizer file and the chat templates.
    ///
    /// Autodidact reads only some of the tokenizer files. Exports carry all of them, for programs that read the others.
    static func isMetadata(_ name: String) -> Bool {
        let templates = "additional_chat_templates/"
        if name.hasPrefix(templates) { return name.hasSuffix(".jinja") && isName(String(name.dropFirst(templates.count))) }
        // Mistral's models number their tokenizers: tokenizer.model.v3.
        return metadata.contains(name) || name.hasPrefix("tokenizer.model.v") && isName(name)
    }

    private static let metadata: Set = [
        "config.json", "generation_config.json", HubSnapshot.template, "chat_template.json", "tokenizer.json", "tokenizer_config.json",
        "special_tokens_map.json", "added_tokens.json", "vocab.json", "vocab.txt", "merges.txt", "tokenizer.model", "spiece.model",
        "sentencepiece.bpe.model", "tekken.json",
    ]

    /// Letters, digits, and the marks `.`, `_` and `-`.
    static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
        case UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"): true
        default: false
        }
    }

    static func isHexadecimal(_ text: String) -> Bool {
        text.utf8.allSatisfy { UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 || UInt8(ascii: "a")...UInt8(ascii: "f") ~= $0 }
    }
}
