import Autodidact
import Foundation
import TaskLibrary

/// The search for files of rows that show images.
enum ImageTables {
    /// The bytes at the start of a text in which a sign of images must come.
    private static let searchedBytes = 1 << 18
    /// The largest workbook, Parquet or compressed file that is loaded to look for paths of images.
    private static let largestPacked = 32 << 20
    private static let signs = [".jp", ".png", ".webp", "image", "/9j/", "ivborw0kggo", "uklgr"]

    /// Whether a file's rows show images; false for a file with a fault, which its reader reports.
    static func showsImages(at path: String, fields: RowFields) -> Bool {
        guard let size = (try? InputFile(path, kind: "task file"))?.size, let file = FileHandle(forReadingAtPath: path),
            let start = try? file.read(upToCount: searchedBytes), !Job.isFile([UInt8](start))
        else { return false }
        let isPacked = [[0x1F, 0x8B], Array("PK".utf8), Array("PAR1".utf8)].contains { start.starts(with: $0) }
        let lowered = Data(String(decoding: start, as: UTF8.self).lowercased().utf8)
        guard isPacked || signs.contains(where: { lowered.range(of: Data($0.utf8)) != nil }) else { return false }
        var bytes = (try? EmbeddedImages(path: path))?.rows
        if bytes == nil && (!isPacked || size <= largestPacked) { bytes = try? OpenedTask.bytes(of: path) }
        let names = ColumnNames(whole: JobColumns.usualNames, infersNames: true)
        return bytes.flatMap { try? RowFile($0, named: path, columns: names) }?.showsImages(fields: fields) ?? false
    }

    /// The table that lists the images of a folder, and those of its test and validation images; nil if there is none.
    ///
    /// That is the folder's only table, or `train/metadata.csv` as in Hugging Face's `ImageFolder`.
    /// - Parameter tables: The names of the folder's own files of rows.
    static func find(in folder: String, among tables: [String]) -> (rows: String, tests: [String])? {
        func metadata(of split: String) -> String? {
            ["csv", "jsonl", "parquet"].map { "\(folder)\(split)/metadata.\($0)" }.first { FileManager.default.fileExists(atPath: $0) }
        }
        if let rows = metadata(of: "train") { return (rows, ["test", "validation", "val"].compactMap(metadata)) }
        let own = tables.filter { !$0.hasSuffix(".txt") && !$0.hasSuffix(".json") }
        guard own.count == 1, showsImages(at: folder + own[0], fields: RowFields()) else { return nil }
        return (folder + own[0], [])
    }
}
