public import Foundation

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
    public func snapshot(of name: HubModelName) -> HubSnapshot? { snapshot(of: name, needing: HubSnapshot.needed) }

    /// The same for a model that needs these files beside its weights.
    package func snapshot(of name: HubModelName, needing files: [String]) -> HubSnapshot? {
        guard let commit = commit(of: name) else { return nil }
        let snapshot = HubSnapshot(repository: name.repository, commit: commit, in: self)
        return snapshot.missingFiles(needing: files).isEmpty ? snapshot : nil
    }

    /// The required files that an incomplete snapshot lacks; empty if the snapshot is complete or has no files at all.
    func missingFiles(of name: HubModelName, needing files: [String]) -> [String] {
        guard let snapshot = commit(of: name).map({ HubSnapshot(repository: name.repository, commit: $0, in: self) }) else { return [] }
        return names(in: snapshot.folder).isEmpty ? [] : snapshot.missingFiles(needing: files)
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
