import Autodidact
public import Foundation
import LanguageModel
import Texts

/// The Hugging Face cache: the folder in which Hugging Face's tools keep downloaded models.
///
/// Each model has a folder `models--OWNER--NAME`: `blobs` holds its files, named by their hashes; `snapshots/COMMIT` holds a link for each
/// file of a commit; `refs` says which commit a branch or tag was; `.no_exist/COMMIT` names files that a commit is known not to have;
/// `trees/COMMIT.json`, which huggingface_hub writes, lists all files of a commit.
public struct HubCache: Sendable {
    /// The cache's folder, which may not exist.
    public let folder: URL

    /// The cache in a folder.
    public init(folder: URL) { self.folder = folder }

    /// The cache that the environment names: `HF_HUB_CACHE`, else `hub` in the folder of `HF_HOME`, which is
    /// `~/.cache/huggingface` unless it is set.
    public init(environment: [String: String]) {
        let named = ["HF_HUB_CACHE", "HUGGINGFACE_HUB_CACHE"].lazy.compactMap { Self.path(of: $0, in: environment) }.first
        self.init(folder: named ?? Self.home(in: environment).appendingPathComponent("hub"))
    }

    /// The user's Hugging Face folder (`HF_HOME`).
    static func home(in environment: [String: String]) -> URL {
        if let home = path(of: "HF_HOME", in: environment) { return home }
        let caches = path(of: "XDG_CACHE_HOME", in: environment) ?? userFolder(in: environment).appendingPathComponent(".cache")
        return caches.appendingPathComponent("huggingface")
    }

    /// The path that a variable holds; nil if it is not set, or empty.
    static func path(of variable: String, in environment: [String: String]) -> URL? {
        guard let path = environment[variable], !path.isEmpty else { return nil }
        guard path == "~" || path.hasPrefix("~/") else { return URL(fileURLWithPath: path).standardizedFileURL }
        return userFolder(in: environment).appendingPathComponent(String(path.dropFirst(2))).standardizedFileURL
    }

    private static func userFolder(in environment: [String: String]) -> URL {
        environment["HOME"].map { URL(fileURLWithPath: $0) } ?? FileManager.default.homeDirectoryForCurrentUser
    }

    /// The cached files of a model; nil if they do not make a complete model.
    ///
    /// Sends no request.
    public func snapshot(of name: HubModelName) -> HubSnapshot? {
        guard let commit = commit(of: name) else { return nil }
        let snapshot = HubSnapshot(repository: name.repository, commit: commit, in: self)
        return snapshot.isWhole ? snapshot : nil
    }

    /// The required files that an incomplete snapshot lacks; empty if the snapshot is complete or has no files at all.
    func missingFiles(of name: HubModelName) -> [String] {
        guard let snapshot = commit(of: name).map({ HubSnapshot(repository: name.repository, commit: $0, in: self) }) else { return [] }
        return names(in: snapshot.folder).isEmpty ? [] : snapshot.missingFiles
    }

    /// All models that can be opened without a download, by the names that open them.
    public var models: [(name: HubModelName, snapshot: HubSnapshot)] {
        let mark = "models--"
        let repositories = names(in: folder).filter { $0.hasPrefix(mark) }.map { folder in
            folder.dropFirst(mark.count).replacing("--", with: "/", maxReplacements: 1)
        }
        return repositories.flatMap { repository in
            guard let model = HubModelName(String(repository)) else { return [(name: HubModelName, snapshot: HubSnapshot)]() }
            // Of the names of branches and tags only those without a slash are looked for.
            let named = names(in: place(of: model.repository).appendingPathComponent("refs")).filter { $0 != "main" }.compactMap {
                HubModelName(model.at($0))
            }
            return ([model] + named).compactMap { name in snapshot(of: name).map { (name, $0) } }
        }
    }

    private func names(in folder: URL) -> [String] {
        // A folder that cannot be listed holds no model that could be opened.
        ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []).sorted()
    }

    /// The commit that a name resolves to in the cache; nil if that is unknown.
    func commit(of name: HubModelName) -> String? {
        if HubModelName.isCommit(name.reference) { return name.reference }
        let file = reference(name)
        guard let text = try? String(contentsOf: file, encoding: .utf8) else { return nil }
        let commit = text.trimmingCharacters(in: .whitespacesAndNewlines)
        return HubModelName.isCommit(commit) ? commit : nil
    }

    /// The folder of a repository.
    func place(of repository: String) -> URL {
        folder.appendingPathComponent("models--" + repository.replacing("/", with: "--"))
    }

    /// The file that says which commit a branch or tag was.
    func reference(_ name: HubModelName) -> URL {
        place(of: name.repository).appendingPathComponent("refs").appendingPathComponent(name.reference)
    }
}

/// The files of a model at one commit, in the cache.
public struct HubSnapshot: Sendable {
    static let template = "chat_template.jinja"
    private static let needed = ["config.json", "tokenizer.json"]
    /// Optional files that many models have: if one is not cached, the commit must be known to lack it.
    static let usual = ["generation_config.json", "tokenizer_config.json", template]

    /// `OWNER/NAME`.
    public let repository: String
    /// The commit, as 40 digits.
    public let commit: String
    /// The folder with the files.
    public let folder: URL
    /// The folder of markers for files that the commit does not have.
    private let absences: URL
    /// huggingface_hub's list of the commit's files; it may not exist.
    private let tree: URL

    init(repository: String, commit: String, in cache: HubCache) {
        (self.repository, self.commit) = (repository, commit)
        let place = cache.place(of: repository)
        folder = place.appendingPathComponent("snapshots/\(commit)", isDirectory: true)
        absences = place.appendingPathComponent(".no_exist").appendingPathComponent(commit)
        tree = place.appendingPathComponent("trees/\(commit).json")
    }

    /// The name that opens these very files, now and later.
    public var name: String { "\(repository)@\(commit)" }

    /// Whether a model can be made of the files.
    var isWhole: Bool { missingFiles.isEmpty }

    /// The required files that are not in the cache.
    var missingFiles: [String] {
        // An index that cannot be read counts as missing.
        guard let weights = try? Self.weights(listedIn: folder, among: has) else { return [SafetensorsCollection.indexName] }
        return (Self.needed + weights).filter { !has($0) }
    }

    /// Whether nothing that the model is read from can be missing.
    public var isSettled: Bool { uncachedFiles.names.isEmpty }

    /// The optional files that are not in the cache although the commit has them (`areListed`), or may have them.
    var uncachedFiles: (names: [String], areListed: Bool) {
        struct Tree: Decodable {
            struct File: Decodable {}
            let format_version: Int
            let files: [String: File]
        }
        // Like huggingface_hub, this ignores a list that is absent, damaged or in another format.
        if let listed = try? JSONDecoder().decode(Tree.self, from: Data(contentsOf: tree)), listed.format_version == 1 {
            return (listed.files.keys.filter { HubFile.isMetadata($0) && !has($0) }.sorted(), true)
        }
        return (Self.usual.filter { !has($0) && !isMarkedAbsent($0) }, false)
    }

    /// Notes that the commit does not have a file, as other tools do.
    func noteAbsence(of name: String) throws {
        guard !isMarkedAbsent(name) else { return }
        try FileManager.default.createDirectory(at: absences, withIntermediateDirectories: true)
        try Data().write(to: absences.appendingPathComponent(name))
    }

    /// Whether a file is in the cache; a link whose blob was deleted is not.
    func has(_ name: String) -> Bool { FileManager.default.fileExists(atPath: folder.appendingPathComponent(name).path) }

    private func isMarkedAbsent(_ name: String) -> Bool {
        FileManager.default.fileExists(atPath: absences.appendingPathComponent(name).path)
    }

    /// The weight files: those that the folder's index names if there is one, otherwise the single file.
    ///
    /// - Throws: `HubError.unreadable` for an index that names none.
    static func weights(listedIn folder: URL, among has: (String) -> Bool) throws -> [String] {
        guard has(SafetensorsCollection.indexName) else { return [SafetensorsCollection.fileName] }
        struct Index: Decodable { let weight_map: [String: String] }
        let file = folder.appendingPathComponent(SafetensorsCollection.indexName)
        let names = Set((try? JSONDecoder().decode(Index.self, from: Data(contentsOf: file)))?.weight_map.values.map(\.self) ?? [])
        guard !names.isEmpty, names.allSatisfy({ HubFile.isName($0) && $0.hasSuffix(".safetensors") }) else {
            throw HubError.unreadable(place: file.path, reason: "it lists no safetensors files")
        }
        return names.sorted()
    }

    /// The SHA-256 of each file of weights, computed anew.
    ///
    /// - Throws: `HubError.damaged` for a file whose hash differs from its name in the cache, or the error of reading it.
    public func weightsHashes() throws -> [String: String] {
        let files = try Self.weights(listedIn: folder, among: has).map { folder.appendingPathComponent($0) }
        let bytes = try files.reduce(0) { try $0 + ($1.resolvingSymlinksInPath().resourceValues(forKeys: [.fileSizeKey]).fileSize ?? 0) }
        let work = LongWork("checking the weights of \(repository)", of: bytes)
        defer { work.end() }
        var hashes: [String: String] = [:]
        for file in files {
            let hash = try FileHash.sha256(of: file) { work.advance(by: $0) }
            // The name of a blob is the hash of its content if it has the length of a hash; a shared cache may have a link behind it.
            let blob = (try? FileManager.default.destinationOfSymbolicLink(atPath: file.path)).map { URL(fileURLWithPath: $0) }
            if let stated = blob?.lastPathComponent, stated.utf8.count == 64, HubFile.isHexadecimal(stated), stated != hash {
                throw HubError.damaged(file: file.resolvingSymlinksInPath().path, stated: stated, found: hash)
            }
            hashes[file.lastPathComponent] = hash
        }
        return hashes
    }
}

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

/// The settings for requests to the hub, from the environment variables that all Hugging Face tools read.
public struct HubSettings: Sendable {
    /// Its address, or a mirror's, without a slash at its end.
    let endpoint: String
    /// Whether requests are forbidden.
    public let isOffline: Bool
    /// The access token; nil if the user has not logged in.
    let token: Secret?
    /// The idle timeout.
    var patience: Duration

    private static let usual = "https://huggingface.co"
    private static let usualPatience = 30

    init(endpoint: String, isOffline: Bool = false, token: Secret? = nil, patience: Duration = .seconds(usualPatience)) {
        (self.endpoint, self.isOffline, self.token, self.patience) = (endpoint, isOffline, token, patience)
    }

    /// Reads `HF_ENDPOINT`, `HF_HUB_OFFLINE`, `HF_HUB_DOWNLOAD_TIMEOUT`, and the token of `HF_TOKEN`, else that of the file in which `hf
    /// auth login` keeps it.
    ///
    /// `HF_HUB_DISABLE_IMPLICIT_TOKEN` turns the token off.
    ///
    /// - Throws: `HubError.setting` or `.token`.
    public init(environment: [String: String]) throws(HubError) {
        func value(_ variable: String) -> String? { environment[variable].flatMap { $0.isEmpty ? nil : $0 } }
        let address = value("HF_ENDPOINT") ?? Self.usual
        guard let scheme = WebAddress.schemes.first(where: address.hasPrefix),
            let endpoint = WebAddress.url(scheme: scheme, place: address.dropFirst(scheme.count))
        else {
            throw .setting(variable: "HF_ENDPOINT", reason: "is '\(address.shown)', which is not a URL; write it as \(Self.usual)")
        }
        func isOn(_ variables: String...) -> Bool {
            ["1", "ON", "YES", "TRUE"].contains(variables.compactMap(value).first?.uppercased())
        }
        let token = isOn("HF_HUB_DISABLE_IMPLICIT_TOKEN") ? nil : try Self.token(in: environment)
        let seconds = value("HF_HUB_DOWNLOAD_TIMEOUT").flatMap { Int($0) } ?? Self.usualPatience
        self.init(
            endpoint: endpoint, isOffline: isOn("HF_HUB_OFFLINE", "TRANSFORMERS_OFFLINE"), token: token,
            patience: .seconds(min(max(seconds, 1), 86_400)))
    }

    private static func token(in environment: [String: String]) throws(HubError) -> Secret? {
        do throws(SecretError) {
            for variable in ["HF_TOKEN", "HUGGING_FACE_HUB_TOKEN"] where environment[variable]?.isEmpty == false {
                return try Secret(variable: variable, in: environment)
            }
            let file = HubCache.path(of: "HF_TOKEN_PATH", in: environment) ?? HubCache.home(in: environment).appendingPathComponent("token")
            // Users who have not logged in have no such file, and on a shared HF_HOME it may belong to another user.
            guard let bytes = try? Data(contentsOf: file) else { return nil }
            return try Secret(bytes: bytes, from: .file(file.path))
        } catch {
            if case .empty(.file) = error { return nil }
            throw .token(error)
        }
    }
}

/// The hashes by which a hub names the content of files.
enum FileHash {
    private static let piece = 4 << 20

    /// Whether a file's content has the hash that a hub states: SHA-256 for large files, the name that git gives it for others.
    ///
    /// - Returns: The hash that was found, in lower-case hexadecimal.
    /// - Throws: `CancellationError`, or Foundation's error if the file cannot be read.
    static func hash(of file: URL, like stated: String) throws -> String {
        stated.utf8.count == 64 ? try sha256(of: file) : gitBlob([UInt8](try Data(contentsOf: file)))
    }

    /// SHA-256.
    ///
    /// - Parameter tell: Called with the size of each chunk that was read.
    static func sha256(of file: URL, tell: (Int) -> Void = { _ in }) throws -> String {
        let handle = try FileHandle(forReadingFrom: file)
        defer { try? handle.close() }  // Nothing was written, so nothing is lost.
        return try ContentHash.hexadecimal { () throws -> [UInt8]? in
            try Task.checkCancellation()
            let bytes = try handle.read(upToCount: piece).map { [UInt8]($0) }
            tell(bytes?.count ?? 0)
            return bytes
        }
    }

    /// The git blob id of this content: the SHA-1 (FIPS 180-4) of its length and its bytes.
    static func gitBlob(_ content: [UInt8]) -> String {
        var message = Array("blob \(content.count)\0".utf8) + content
        let bits = UInt64(message.count) * 8
        message.append(0x80)
        message += [UInt8](repeating: 0, count: (120 - message.count % 64) % 64)
        for shift in stride(from: 56, through: 0, by: -8) { message.append(UInt8(truncatingIfNeeded: bits >> UInt64(shift))) }
        var state: [UInt32] = [0x6745_2301, 0xEFCD_AB89, 0x98BA_DCFE, 0x1032_5476, 0xC3D2_E1F0]
        var words = [UInt32](repeating: 0, count: 80)
        for block in stride(from: 0, to: message.count, by: 64) {
            for i in 0..<16 {
                let at = block + 4 * i
                words[i] =
                    UInt32(message[at]) << 24 | UInt32(message[at + 1]) << 16 | UInt32(message[at + 2]) << 8 | UInt32(message[at + 3])
            }
            for i in 16..<80 { words[i] = rotated(words[i - 3] ^ words[i - 8] ^ words[i - 14] ^ words[i - 16], by: 1) }
            var (a, b, c, d, e) = (state[0], state[1], state[2], state[3], state[4])
            for i in 0..<80 {
                let (mixed, constant): (UInt32, UInt32) =
                    switch i {
                    case ..<20: (b & c | ~b & d, 0x5A82_7999)
                    case ..<40: (b ^ c ^ d, 0x6ED9_EBA1)
                    case ..<60: (b & c | b & d | c & d, 0x8F1B_BCDC)
                    default: (b ^ c ^ d, 0xCA62_C1D6)
                    }
                (a, b, c, d, e) = (rotated(a, by: 5) &+ mixed &+ e &+ constant &+ words[i], a, rotated(b, by: 30), c, d)
            }
            for (i, value) in [a, b, c, d, e].enumerated() { state[i] &+= value }
        }
        return state.map { value in
            let digits = String(value, radix: 16)
            return String(repeating: "0", count: 8 - digits.count) + digits
        }.joined()
    }

    private static func rotated(_ value: UInt32, by count: UInt32) -> UInt32 { value << count | value >> (32 - count) }
}
