import Foundation
import RowFiles
import Texts

/// A file within the user's folder.
struct FolderFile {
    /// The path below the folder.
    let name: String
    /// The path as the system and messages name it.
    let path: String
    /// The folders above it and its own name, without those that say nothing about its content.
    var parts: [String]
    /// The split that a folder's name states.
    var split: String?

    /// The most levels of folders that are searched.
    private static let mostDepth = 5

    /// The regular files of a folder in the order of their paths, without hidden files and documentation.
    ///
    /// Links to folders are not followed.
    static func all(in folder: String) throws(TaskFileError) -> [FolderFile] {
        let root = folder.hasSuffix("/") ? folder : folder + "/"
        var files: [FolderFile] = []
        var pending: [[String]] = [[]]
        while let parts = pending.popLast() {
            let inner = root + parts.map { $0 + "/" }.joined()
            do {
                for entry in try FileManager.default.contentsOfDirectory(atPath: inner) where !isIgnored(entry) {
                    let type = try FileManager.default.attributesOfItem(atPath: inner + entry)[.type] as? FileAttributeType
                    if type == .typeDirectory, parts.count < mostDepth { pending.append(parts + [entry]) }
                    guard type == .typeRegular || type == .typeSymbolicLink && isRegular(linked: inner + entry) else { continue }
                    files.append(FolderFile(name: (parts + [entry]).joined(separator: "/"), path: inner + entry, parts: parts + [entry]))
                }
            } catch {
                throw TaskFileError(file: inner, fault: .unreadableFile(reason: error.localizedDescription))
            }
            guard files.count <= RowLimits.mostRows else {
                throw TaskFileError(file: folder, fault: .tooManyRows(limit: RowLimits.mostRows))
            }
        }
        return files.sorted { $0.name < $1.name }
    }

    /// The extension in lower case; empty if the name has none, or ends in a number or a digest.
    var suffix: String {
        let words = (parts.last ?? "").split(separator: ".")
        guard words.count > 1, let last = words.last, last.count < 8, last.first?.isLetter == true else { return "" }
        return last.lowercased()
    }

    /// The content in UTF-8, and the code page if one was guessed.
    func content() throws(TaskFileError) -> (text: ArraySlice<UInt8>, guess: EncodingGuess?) {
        let bytes: [UInt8]
        do {
            bytes = [UInt8](
                try FileHandle(forReadingFrom: URL(fileURLWithPath: path)).read(upToCount: RowLimits.mostBytesOfRows + 1) ?? Data())
        } catch {
            throw TaskFileError(file: path, fault: .unreadableFile(reason: error.localizedDescription))
        }
        guard bytes.count <= RowLimits.mostBytesOfRows else {
            throw TaskFileError(file: path, fault: .tooLarge(limit: RowLimits.mostBytesOfRows))
        }
        do { return try TextEncoding.utf8(bytes) } catch { throw TaskFileError(file: path, fault: error) }
    }

    /// Calls a reader of the content, and names this file in its fault.
    func reading<Result>(_ read: () throws(RowFileFault) -> Result) throws(TaskFileError) -> Result {
        do { return try read() } catch { throw TaskFileError(file: path, line: error.line, fault: error.fault) }
    }

    private static func isIgnored(_ name: String) -> Bool {
        [".", "~", "__macosx", "__pycache__", "readme", "license", "licence", "copying"].contains(where: name.lowercased().hasPrefix)
    }

    private static func isRegular(linked path: String) -> Bool {
        let target = URL(fileURLWithPath: path).resolvingSymlinksInPath().path
        return (try? FileManager.default.attributesOfItem(atPath: target))?[.type] as? FileAttributeType == .typeRegular
    }
}
