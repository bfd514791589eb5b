public import Foundation
import LanguageModel
import Texts

/// The files of a model at one commit, in the cache.
public struct HubSnapshot: Sendable {
    static let template = "chat_template.jinja"
    static let needed = ["config.json", "tokenizer.json"]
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
    var isWhole: Bool { missingFiles(needing: Self.needed).isEmpty }

    /// The weights and the needed files that are not in the cache.
    func missingFiles(needing needed: [String]) -> [String] {
        // An index that cannot be read counts as missing.
        guard let weights = try? Self.weights(listedIn: folder, among: has) else { return [SafetensorsCollection.indexName] }
        return (needed + weights).filter { !has($0) }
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
        return (unknownFiles(among: Self.usual), false)
    }

    /// Returns the named files that are neither in the cache nor known to be absent from the commit.
    package func unknownFiles(among names: [String]) -> [String] { names.filter { !has($0) && !isMarkedAbsent($0) } }

    /// Notes that the commit does not have a file, as other tools do.
    func noteAbsence(of name: String) throws {
        guard !isMarkedAbsent(name) else { return }
        let marker = absences.appendingPathComponent(name)
        try FileManager.default.createDirectory(at: marker.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data().write(to: marker)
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
