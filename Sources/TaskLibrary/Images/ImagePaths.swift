import Foundation

/// The folders from which the paths of images in a file of rows may count.
struct ImagePaths: Sendable {
    /// Each ends in a slash, or is empty for the working directory.
    private let folders: [String]

    /// - Parameter file: The path of the rows, which may be a folder; nil for rows in memory.
    init(of file: String?) {
        guard let file else {
            folders = [""]
            return
        }
        let url = URL(fileURLWithPath: file)
        if FileManager.default.fileExists(atPath: file + "/") {
            folders = [url.path + "/"]
        } else {
            let folder = url.deletingLastPathComponent().path + "/"
            // Competitions list bare names in `train.csv`, and keep the files in `train` or `images`.
            folders = [folder, folder + url.deletingPathExtension().lastPathComponent + "/", folder + "images/", ""]
        }
    }

    /// The path of the file that a row names; nil if there is none.
    func file(named name: String) -> String? {
        let path = name.hasPrefix("file://") ? URL(string: name)?.path ?? name : name
        let spellings = path.contains("\\") ? [path, path.replacing("\\", with: "/")] : [path]
        let candidates = path.hasPrefix("/") ? [path] : folders.flatMap { folder in spellings.map { folder + $0 } }
        return candidates.first { FileManager.default.fileExists(atPath: $0) }
    }
}
