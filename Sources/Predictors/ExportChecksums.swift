import Autodidact
package import Foundation
import LanguageModel
package import TaskLibrary
import Texts

/// The SHA-256 of each text file that decides the answers of an exported predictor, in the format of `sha256sum`.
///
/// Weights are covered through their member's `SHA256SUMS`. Carriage returns do not count, since Git on Windows adds them.
package enum ExportChecksums {
    package static let fileName = "autodidact.sha256"
    private static let remedy = "copy or export the model again, or delete \(fileName) if the change is intended"

    /// Records some files of an export, and all but the weights in the subfolder of its predictor.
    package static func write(in export: URL, files: [String], predictor subfolder: String) throws {
        let folder = export.appending(path: subfolder)
        let own: [String] = try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter { path in
            path.hasSuffix(".json") || path.hasSuffix(MemberFolder.checksumFile)
        }
        let paths: [String] = files + own.sorted().map { "\(subfolder)/\($0)" }
        let lines: [String] = try paths.map { "\(ContentHash.hexadecimal(of: try text(of: $0, in: export)))  \($0)\n" }
        try Data(lines.joined().utf8).write(to: export.appending(path: fileName), options: .atomic)
    }

    /// Throws `JobError` if a recorded file is missing or has changed; the exports of earlier releases record none.
    package static func verify(in export: URL) throws(JobError) {
        let list = export.appending(path: fileName)
        guard FileManager.default.fileExists(atPath: list.path) else { return }
        let lines = String(decoding: try text(of: fileName, in: export), as: UTF8.self).split(separator: "\n")
        guard !lines.isEmpty else { throw Predictor.damage(of: list) }
        for line in lines {
            guard let match = line.wholeMatch(of: /([0-9a-f]{64}) {2}(.+)/) else { throw Predictor.damage(of: list) }
            let path = String(match.output.2)
            guard ContentHash.hexadecimal(of: try text(of: path, in: export)) == match.output.1 else {
                throw JobError("\(export.appending(path: path).path.shown) has changed since the export; \(remedy)")
            }
        }
    }

    private static func text(of path: String, in export: URL) throws(JobError) -> Data {
        let file = export.appending(path: path)
        do { return try ModelFile.text(at: file, in: export).filter { $0 != 0x0D } } catch {
            throw JobError("\(file.path.shown): \(error.reason); \(remedy)")
        }
    }
}
