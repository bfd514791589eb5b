import Autodidact
import Documents
import Foundation
package import TaskLibrary
import Texts

/// The files of a request, once a folder has been looked into.
package struct JobFiles: Sendable, Codable {
    package private(set) var rows: String
    package internal(set) var test: String?
    private(set) var database: String?
    /// The test and validation files of a folder, in this order.
    private(set) var foundTests: [String] = []
    /// The input and output files of OpenAI's batches, which are read as one if a folder has no other rows.
    private(set) var batchFiles: [String] = []
    /// The reason to refuse a folder that has no single file to learn from, unless its files form one table.
    private(set) var folderRefusal: String?

    private enum CodingKeys: CodingKey { case rows, test, database }

    /// The end of the name of a file of answers that the user has not named.
    package static let answersSuffix = ".answers.jsonl"
    private static let rowExtensions = [".jsonl", ".json", ".ndjson", ".csv", ".tsv", ".txt", ".parquet", ".xlsx", ".gz"]
    /// The extensions that count if no file with one of the others is named for training.
    private static let rarerExtensions = [".yaml", ".yml", ".xml", ".conll", ".train", ".valid", ".dev", ".test"]

    init(of request: TaskRequest) throws {
        let path = request.name ?? ""
        rows = path
        test = request.test
        database = request.database
        guard FileManager.default.fileExists(atPath: rows + "/") else { return }
        let folder = rows.hasSuffix("/") ? rows : rows + "/"
        // Data sets of the hub keep their files in `data`.
        let inner = FileManager.default.fileExists(atPath: folder + "data/") ? ["", "data/"] : [""]
        let names = try inner.flatMap { part in try FileManager.default.contentsOfDirectory(atPath: folder + part).map { part + $0 } }
            .filter { !($0.split(separator: "/").last ?? "").starts(with: /[.~]/) && !$0.hasSuffix(Self.answersSuffix) }
            .sorted()
        let tables = names.filter { name in Self.rowExtensions.contains { name.lowercased().hasSuffix($0) } }
        func files(named words: [String], among names: [String]) -> [String] {
            names.filter { $0.lowercased().split { !$0.isLetter }.contains { words.contains(String($0)) } }
        }
        func refusal(ofSeveral found: [String], for split: String) -> String {
            "the folder '\(path)' has several \(split) files (\(found.prefix(6).joined(separator: ", ").shown)); name the file to learn "
                + "from in place of the folder, and the test file with --test"
        }
        let batch = Result { try Self.batch(among: tables.map { folder + $0 }) }
        if case .success(let paths) = batch, !paths.isEmpty {
            batchFiles = paths
            return
        }
        let trainWords = ["train", "training"]
        let rarer = names.filter { name in Self.rarerExtensions.contains { name.lowercased().hasSuffix($0) } }
        let candidates = files(named: trainWords, among: tables).isEmpty ? rarer : tables
        let train = files(named: trainWords, among: candidates)
        if train.isEmpty, let images = ImageTables.find(in: folder, among: tables) {
            rows = images.rows
            if test == nil { foundTests = images.tests }
            return
        }
        guard train.count == 1 else {
            // A damaged file matters only if the folder has no other rows.
            if train.isEmpty, case .failure(let error) = batch { throw error }
            folderRefusal = train.isEmpty ? Self.refusal(ofFolder: path) : refusal(ofSeveral: train, for: "train")
            return
        }
        rows = folder + train[0]
        for words in [["test", "testing"], ["validation", "valid", "val", "dev", "eval"]] where test == nil {
            let found = files(named: words, among: candidates)
            guard found.count <= 1 else { throw BadInput(refusal(ofSeveral: found, for: words[0])) }
            foundTests += found.map { folder + $0 }
        }
    }

    /// The reason to refuse a folder that has no layout of rows.
    static func refusal(ofFolder path: String) -> String {
        "the folder '\(path)' has no file with 'train' in its name, no folder of texts or images for each label, and no files with "
            + "parallel lines; name the file to learn from"
    }

    /// The files that are not empty, if each begins with a request, a result or an error of a batch, plain or gzipped; else none.
    private static func batch(among paths: [String]) throws -> [String] {
        var found: [String] = []
        for path in paths {
            guard [".jsonl", ".gz"].contains(where: path.lowercased().hasSuffix), let handle = FileHandle(forReadingAtPath: path) else {
                return []
            }
            let bytes = [UInt8](try handle.read(upToCount: 1 << 22) ?? Data())
            let start = String(decoding: try RowFile.unpacked(first: 1 << 16, of: bytes, named: path), as: UTF8.self)
            if start.allSatisfy(\.isWhitespace) { continue }
            guard start.contains("\"custom_id\""), start.contains(/"method"|"status_code"|"batch_req_|"error"\s*:\s*\{/) else { return [] }
            found.append(path)
        }
        return found
    }

    /// The digest of the file of rows, or of the digests of a folder's files.
    func contentHash() throws -> String {
        func hash(_ path: String) throws -> String { try InputFile(path, kind: "task file").contentHash() }
        if folderRefusal != nil {
            // The names of a folder's files may hold the labels.
            let entries = try DocumentTable.files(in: rows).map { try $0.dropFirst(rows.count).trimmingPrefix("/") + hash($0) }
            return ContentHash.hexadecimal(of: entries.joined())
        }
        return batchFiles.isEmpty ? try hash(rows) : ContentHash.hexadecimal(of: try batchFiles.map(hash).joined())
    }

    /// The file that a row of a split is in.
    package func place(of row: Job.Row) -> String { "\(row.fileName(main: rows, test: test)):\(row.line)" }
}
