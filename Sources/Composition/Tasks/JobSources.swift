import Autodidact
import Documents
import Foundation
package import TaskLibrary
import Texts

/// The contents of a job's files; a document or a folder is converted to rows, and a journal or a folder of batches to a log.
struct JobSources {
    let rows: JobReader.File
    let test: JobReader.File?
    let foundTests: [JobReader.File]
    /// The metadata of the main file, if that is Parquet with images, whose rows are JSON here.
    let parquetFooter: [UInt8]?
    private let tables: [DocumentTable]

    /// Reads the files.
    ///
    /// - Parameters:
    ///   - request: The request that names the columns; nil if no file is converted.
    ///   - learned: The columns of the job that a model has learned.
    init(_ files: JobFiles, converting request: TaskRequest?, learned: JobColumns?) throws {
        var tables: [DocumentTable] = []
        var footers: [String: [UInt8]] = [:]
        func content(of path: String) throws -> [UInt8] {
            _ = try InputFile(path, kind: "task file")
            guard request != nil, let embedded = try EmbeddedImages(path: path) else { return try OpenedTask.bytes(of: path) }
            footers[path] = embedded.parquetFooter
            return embedded.rows
        }
        let options = request.map { DocumentTable.Options(for: $0, learned: learned) }
        func read(_ path: String) throws -> JobReader.File {
            if path == files.rows, !files.batchFiles.isEmpty {
                let contents = try files.batchFiles.map { try RowFile.unpacked(content(of: $0), named: $0) }
                return (path, Array(contents.joined(separator: [UInt8(ascii: "\n")])))
            }
            if FileManager.default.fileExists(atPath: path + "/") {
                let refusal = (path == files.rows ? files.folderRefusal : nil) ?? "'\(path)' is a folder without rows; name the test file"
                guard let table = try DocumentTable(folder: path) else { throw BadInput(refusal) }
                tables.append(table)
                return (path, table.bytes)
            }
            let bytes = try JournalRows.bytes(at: path) ?? content(of: path)
            guard let options, footers[path] == nil, !Job.isFile(bytes), let table = try DocumentTable(bytes, named: path, options: options)
            else { return (path, bytes) }
            tables.append(table)
            return (path, table.bytes)
        }
        rows = try read(files.rows)
        test = try files.test.map(read)
        foundTests = try files.foundTests.map(read)
        self.tables = tables
        parquetFooter = footers[files.rows]
    }

    /// The remarks on the conversions, and then those of a reader with the places of their rows in the documents.
    func notes(adding others: [String]) -> [String] {
        tables.flatMap(\.notes) + others.map { note in tables.reduce(note) { $1.located($0) } }
    }

    /// Calls a reader of the files, and adds the place in its document to the error of a row.
    func locatingErrors(in read: () async throws -> JobReader) async throws -> JobReader {
        do { return try await read() } catch let error as TaskFileError { throw tables.reduce(error) { $1.located($0) } }
    }
}

/// The rows of a document, a folder or a file with embedded images, to which a model is applied.
package struct DocumentRows {
    /// Remarks for the user.
    package private(set) var notes: [String] = []
    private let path: String
    private let bytes: [UInt8]

    /// Converts the file at a path; nil if it is a table as it stands, or has the prompt's columns without a conversion.
    package init?(at path: String, promptOf columns: JobColumns) throws {
        self.path = path
        let prompt = columns.prompt.isEmpty ? columns.impliedPrompt ?? [] : columns.prompt
        let options = DocumentTable.Options(named: prompt, namesAll: true)
        let table: DocumentTable?
        if FileManager.default.fileExists(atPath: path + "/") {
            table = try DocumentTable(folder: path, namesFiles: true)
            if table == nil {
                throw BadInput("the folder '\(path)' has no images, no folders of texts, and fewer than ten documents; name a file of rows")
            }
        } else if columns.images != nil, ImageTables.showsImages(at: path, fields: RowFields()),
            let embedded = try EmbeddedImages(path: path)
        {
            bytes = embedded.rows
            notes = ["the output has the SHA-256 of each image of \(path) in place of its bytes"]
            return
        } else {
            table = try DocumentTable(at: path, options: options)
        }
        guard let table else { return nil }
        (bytes, notes) = (table.bytes, table.notes)
    }

    /// The digest of the rows.
    package var contentHash: String { ContentHash.hexadecimal(of: bytes) }

    /// The rows from the beginning.
    package func stream() throws -> RowStream { try RowStream(converted: bytes, path: path) }
}

extension TaskRequest {
    /// Whether the file needs a conversion to rows, which only the reader of jobs makes.
    var isDocument: Bool {
        guard harness == nil, isFile, let name else { return false }
        // The reader of jobs reports the fault of a document.
        do { return try DocumentTable(at: name, options: DocumentTable.Options(for: self, learned: nil)) != nil } catch {
            if case .unconvertible? = (error as? TaskFileError)?.fault { return true }
            return false
        }
    }
}

extension DocumentTable {
    /// Converts the file at a path, which is loaded only if its start shows that it may be a document.
    fileprivate init?(at path: String, options: Options) throws {
        _ = try InputFile(path, kind: "file of rows")
        // The reader of rows says why a file cannot be opened.
        guard let file = FileHandle(forReadingAtPath: path) else { return nil }
        let start = [UInt8](try file.read(upToCount: Self.startSize) ?? Data())
        guard Self.mayConvert(start: start, named: path, options: options) else { return nil }
        try self.init(start.count < Self.startSize ? start : try OpenedTask.bytes(of: path), named: path, options: options)
    }
}

extension DocumentTable.Options {
    fileprivate init(named: [String], namesAll: Bool) {
        self.init(named: named, namesAll: namesAll, usualNames: JobColumns.usualNames, isLogged: JobReader.isLoggedCall)
    }

    /// The options for the columns that a request names, and else for those that a model has learned.
    fileprivate init(for request: TaskRequest, learned: JobColumns?) {
        func columns(_ option: String?) -> [String]? { option?.split(separator: ",").map(\.withoutOuterSpace) }
        let prompt = columns(request.fields.prompt) ?? learned.map { $0.prompt.isEmpty ? $0.impliedPrompt ?? [] : $0.prompt } ?? []
        let answer = columns(request.fields.answer ?? learned?.answer ?? learned?.impliedAnswer) ?? []
        self.init(named: prompt + answer, namesAll: !prompt.isEmpty && (!answer.isEmpty || request.verifier != nil))
    }
}
