package import Foundation
import LanguageModel

/// The small files of a repository that one kind of model needs beside its weights.
package struct HubSelection: Sendable {
    /// Whether a file of the repository is downloaded; it must accept only names that cannot lead out of a folder.
    let includes: @Sendable (String) -> Bool
    /// The files whose absence from a commit is noted in the cache, so that the hub is not asked for them again.
    let usual: [String]
    /// Throws if the folder with the small files describes a model that cannot be used; its weights are then not downloaded.
    let check: @Sendable (URL) throws -> Void
    /// The files without which a repository is refused.
    var needed = HubSnapshot.needed

    /// The configuration, the tokenizer files and the chat templates; `isRead` says whether the configuration is checked.
    static func languageModel(isRead: Bool) -> HubSelection {
        let check: @Sendable (URL) throws -> Void = { folder in
            if isRead { _ = try ModelConfiguration.load(from: folder.appendingPathComponent("config.json")) }
        }
        return HubSelection(includes: HubFile.isMetadata, usual: HubSnapshot.usual, check: check)
    }
}

extension HubSelection {
    /// `config.json`, `tokenizer.json` and the files at these paths, as far as the repository has them.
    package init(adding files: [String], check: @escaping @Sendable (URL) throws -> Void) {
        self.init(includes: { (HubSnapshot.needed + files).contains($0) }, usual: files, check: check)
    }

    /// Only the files at these paths, all of which the repository must have.
    package init(needing files: [String], check: @escaping @Sendable (URL) throws -> Void) {
        self.init(includes: { files.contains($0) }, usual: [], check: check, needed: files)
    }
}
