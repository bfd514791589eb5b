import Autodidact
package import RowFiles
import Texts

extension DocumentTable {
    /// The paths of the files that a folder's table may be made of.
    package static func files(in folder: String) throws(TaskFileError) -> [String] { try FolderFile.all(in: folder).map(\.path) }

    /// Converts a folder; nil if its files form no table.
    ///
    /// - Parameter namesFiles: Whether each row of texts gets the column `file` with its place in the folder.
    package init?(folder: String, namesFiles: Bool = false) throws(TaskFileError) {
        let images = try ImageFolderReader(folder)
        let reader = images == nil ? try FolderReader(folder) : nil
        guard var records = images?.records ?? reader?.records else { return nil }
        for index in records.indices where namesFiles && images == nil {
            records[index].add("file", DocumentValue(records[index].path), prefix: "source")
        }
        do { try self.init(records, named: folder, notes: images?.notes ?? reader?.notes ?? [], guess: reader?.guess) } catch {
            throw TaskFileError(file: folder, fault: error.fault)
        }
    }
}

/// The records of a folder: a chatbot's export, a folder or a file for each label, parallel files or folders, or many documents.
struct FolderReader {
    private(set) var records: [Record] = []
    /// Remarks for the user.
    private(set) var notes: [String] = []
    /// The first code page that was guessed.
    private(set) var guess: EncodingGuess?

    private let folder: String
    /// The names of the files that were read.
    private var used: Set<String> = []
    private var size = 0

    /// The extensions of files that hold one text.
    private static let textSuffixes: Set = ["", "txt", "text", "md", "eml", "htm", "html"]
    private static let tableSuffixes: Set = ["csv", "tsv", "jsonl", "ndjson", "parquet", "xlsx", "conll"]
    /// The extensions of other files that do not hold a value in each line.
    private static let otherSuffixes: Set = [
        "json", "xml", "yaml", "yml", "gz", "zip", "tar", "md", "html", "pdf", "png", "jpg", "py", "ipynb", "sh", "log", "toml", "sqlite",
        "db", "job", "m2", "pkl", "npy", "bin", "gguf", "xz", "bz2", "zst", "tgz", "7z", "rar", "npz", "pt", "h5", "jpeg", "gif", "docx",
    ]
    /// The fewest documents that are parts of one table; fewer are more likely its splits or versions.
    private static let fewestDocuments = 10
    private static let mostRemarks = 3
    /// The names of folders whose texts have no label, as in IMDB.
    static let unlabelled: Set = ["unsup", "unlabeled", "unlabelled"]

    /// Nil if the files form no table.
    init?(_ folder: String) throws(TaskFileError) {
        self.folder = folder
        let all = try FolderFile.all(in: folder)
        let files = Self.withSplits(all)
        try readDialogflow(all)
        if records.isEmpty { try readRasa(all) }
        if records.isEmpty { try readFolders(files) }
        if records.isEmpty { try readDocuments(files) }
        let outer = files.filter { $0.parts.count == 1 }
        // Text files beside a table are more likely lists of stop words or of labels.
        if records.isEmpty, !outer.contains(where: { Self.tableSuffixes.contains($0.suffix) }) {
            try readLines(outer.filter { !Self.otherSuffixes.contains($0.suffix) })
        }
        if records.isEmpty { return nil }
        let unused = all.map(\.name).filter { !used.contains($0) }
        if !unused.isEmpty { notes.append("\(counted(unused.count, "file")) left out: \(DocumentTable.listed(unused))") }
    }

    /// The files without a folder around them all; if folders are named for splits, only the files in those.
    static func withSplits(_ all: [FolderFile]) -> [FolderFile] {
        var files = all
        while let outer = files.first?.parts.first, files.allSatisfy({ $0.parts.count > 1 && $0.parts[0] == outer }) {
            for index in files.indices { files[index].parts.removeFirst() }
        }
        let splits = Set(files.filter { $0.parts.count > 1 }.map { $0.parts[0] }).map { FieldName.split(in: $0) }
        guard splits.contains("train"), splits.mostSatisfy({ $0 != nil }) else { return files }
        return files.compactMap { file in
            guard file.parts.count > 1, let split = FieldName.split(in: file.parts[0]) else { return nil }
            return FolderFile(name: file.name, path: file.path, parts: Array(file.parts.dropFirst()), split: split)
        }
    }

    private mutating func text(of file: FolderFile) throws(TaskFileError) -> ArraySlice<UInt8> {
        let content = try file.content()
        guess = guess ?? content.guess
        used.insert(file.name)
        size += content.text.count
        guard size <= RowLimits.mostBytesOfRows else {
            throw TaskFileError(file: folder, fault: .tooLarge(limit: RowLimits.mostBytesOfRows))
        }
        return content.text
    }

    /// The lines of a file, without the blank ones at its end.
    private mutating func lines(of file: FolderFile) throws(TaskFileError) -> [TextLine] {
        let text = try text(of: file)
        var lines = try file.reading { () throws(RowFileFault) in try TextLine.all(in: text, keepsBlank: true) }
        while lines.last?.text.allSatisfy(\.isWhitespace) == true { lines.removeLast() }
        return lines
    }

    private mutating func add(_ fields: [DocumentValue.Member], from file: FolderFile, line: Int? = nil) {
        var record = Record(fields: fields, path: file.name + (line.map { ":\($0)" } ?? ""))
        if let split = file.split { record.add(FieldName.split, DocumentValue(split), prefix: "folder") }
        records.append(record)
    }

    // MARK: - Chatbots

    /// Reads `NAME_usersays_LANGUAGE.json` of Dialogflow ES, and `NAME/trainingPhrases/LANGUAGE.json` of Dialogflow CX.
    private mutating func readDialogflow(_ files: [FolderFile]) throws(TaskFileError) {
        for file in files where file.suffix == "json" {
            let name = file.parts[file.parts.count - 1]
            let above = file.parts.dropLast()
            let intent = name.firstRange(of: "_usersays_").map { String(name[..<$0.lowerBound]) }
            guard let intent = intent ?? (above.last == "trainingPhrases" ? above.dropLast().last : nil) else { continue }
            let text = try text(of: file)
            let phrases = try file.reading { () throws(RowFileFault) in
                let document = try JSONDocument(whole: text)
                let list = document.roots.flatMap { ($0["trainingPhrases"] ?? $0).elements }
                return try RecordShaper(list.map { Record(fields: $0.members, line: document.line(of: $0)) }, in: document).records
            }
            for phrase in phrases { add(phrase.fields + [("intent", DocumentValue(intent))], from: file, line: phrase.line) }
        }
    }

    private mutating func readRasa(_ files: [FolderFile]) throws(TaskFileError) {
        for file in files where ["yml", "yaml"].contains(file.suffix) {
            let text = try file.content().text
            guard text.starts(with: "nlu:".utf8) || text.contains(Array("\nnlu:".utf8)) else { continue }
            let examples = try file.reading { () throws(RowFileFault) in
                RasaExamples.records(in: try JSONDocument(whole: try YAMLText.json(of: text)[...]))
            }
            if examples != nil { _ = try self.text(of: file) }
            for example in examples ?? [] { add(example.fields, from: file, line: example.line) }
        }
    }

    // MARK: - A document in each file

    /// Reads many files of JSON, XML or YAML as the parts of one document.
    private mutating func readDocuments(_ files: [FolderFile]) throws(TaskFileError) {
        let documents = files.filter { ["json", "xml", "yaml", "yml"].contains($0.suffix) }
        guard documents.count >= Self.fewestDocuments, 10 * documents.count >= 9 * files.count else { return }
        let hasFolders = Set(documents.map { $0.parts.dropLast() }).count > 1
        let hasSplits = documents.allSatisfy { FieldName.split(in: $0.name) != nil }
        var remarks: [String] = []
        for var file in documents {
            if hasSplits { file.split = file.split ?? FieldName.split(in: file.name) }
            let text = try text(of: file)
            let found = try file.reading { [suffix = file.suffix] () throws(RowFileFault) in
                let json = suffix == "json" ? text : try (suffix == "xml" ? XMLText.json(of: text) : YAMLText.json(of: text))[...]
                return try DocumentReader.records(in: try JSONDocument(whole: json))
            }
            if found.records.isEmpty { used.remove(file.name) }
            remarks += found.notes.map { "\(file.name.shown): \($0)" }
            for var record in found.records {
                let column = record.fields.contains { FieldName.isAnswer($0.name) } ? "folder" : "label"
                if hasFolders { record.add(column, DocumentValue(file.parts.dropLast().joined(separator: "/")), prefix: "source") }
                add(record.fields, from: file, line: record.line)
            }
        }
        if records.isEmpty { return }
        notes += ["the rows of all files are taken together"] + remarks.prefix(Self.mostRemarks)
        if remarks.count > Self.mostRemarks {
            notes.append("\(counted(remarks.count - Self.mostRemarks, "further note")) on files not shown")
        }
    }

    // MARK: - A text in each file

    /// Reads a folder for each label, or a folder for each column with files of the same names.
    private mutating func readFolders(_ files: [FolderFile]) throws(TaskFileError) {
        let nested = files.filter { $0.parts.count > 1 }
        let texts = nested.filter { Self.textSuffixes.contains($0.suffix) }
        let folders = Dictionary(grouping: texts) { $0.parts[0] }
        guard folders.count > 1, 10 * texts.count >= 9 * nested.count, texts.count >= 2 * folders.count, 2 * texts.count > files.count
        else {
            return
        }
        func place(_ file: FolderFile) -> [String] { [file.split ?? ""] + file.parts.dropFirst() }
        let areColumns =
            folders.keys.contains { $0.split { !$0.isLetter }.contains { ColumnFiles.isColumn(String($0)) } }
            && Set(folders.values.map { Set($0.map(place)) }).count == 1 && folders.count <= 3
        if areColumns {
            let rows = Dictionary(grouping: texts, by: place).values.sorted { $0[0].name < $1[0].name }
            for row in rows {
                var fields: [DocumentValue.Member] = []
                for file in row { fields.append((ColumnFiles.column(named: file.parts[0]), try wholeText(of: file))) }
                add(fields, from: row[0])
            }
            notes.append("files of the same name are taken for one row, and their folders for the columns")
            return
        }
        for file in texts {
            let label = file.parts.dropLast().joined(separator: "/")
            add([("text", try wholeText(of: file)), ("label", Self.unlabelled.contains(label) ? .null : DocumentValue(label))], from: file)
        }
        notes.append("each file is taken for a text, and its folder for the label")
    }

    private mutating func wholeText(of file: FolderFile) throws(TaskFileError) -> DocumentValue {
        DocumentValue(try lines(of: file).map(\.text).joined(separator: "\n"))
    }

    // MARK: - A value in each line

    /// Reads files with parallel lines, or a file for each label.
    private mutating func readLines(_ given: [FolderFile]) throws(TaskFileError) {
        var files = given
        if files.allSatisfy({ $0.split == nil }), files.contains(where: { FieldName.split(in: $0.parts[0]) == "train" }) {
            for index in files.indices { files[index].split = FieldName.split(in: files[index].parts[0]) }
            files.removeAll { $0.split == nil }
        }
        var areParallel: Bool?
        for split in [nil, "train", "validation", "test"] {
            let group = ColumnFiles.withoutStrays(files.filter { $0.split == split })
            if group.isEmpty { continue }
            guard let names = ColumnFiles.names(of: group.map { $0.parts[0] }) else {
                // A test file without its answers is left out.
                if areParallel == nil { return } else { continue }
            }
            var contents: [[TextLine]] = []
            for file in group { contents.append(try lines(of: file)) }
            let columns = ColumnFiles(names: names, lines: contents)
            guard areParallel != nil || columns.areValues else { return }
            areParallel = areParallel ?? columns.areParallel
            guard areParallel == true else {
                for (index, file) in group.enumerated() {
                    for line in contents[index] where !line.text.allSatisfy(\.isWhitespace) {
                        add([("text", DocumentValue(line.text)), ("label", DocumentValue(names[index]))], from: file, line: line.number)
                    }
                }
                continue
            }
            if let other = contents.firstIndex(where: { $0.count != contents[0].count }) {
                let reason =
                    "has \(counted(contents[other].count, "line")), and \(group[0].name.shown) has \(contents[0].count); parallel files "
                    + "need the same number, so add the missing lines or move other files out of the folder"
                throw TaskFileError(file: group[other].path, fault: .unconvertible(reason: reason))
            }
            for (index, fields) in columns.rows.enumerated() where !fields.isEmpty { add(fields, from: group[0], line: index + 1) }
        }
        guard let areParallel else { return }
        notes.append(
            areParallel
                ? "lines of the same number are taken for one row, and their files for the columns"
                : "each line is taken for a text, and its file for the label")
    }
}
