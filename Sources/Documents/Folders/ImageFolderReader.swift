import Autodidact
import ImageFiles
import RowFiles
import Texts

/// The records of a folder of images: a folder for each label, or files with the answers beside images of the same name.
struct ImageFolderReader {
    private(set) var records: [Record] = []
    /// Remarks for the user.
    private(set) var notes: [String] = []

    /// Nil if fewer than a third of the files are images.
    init?(_ folder: String) throws(TaskFileError) {
        let all = try FolderFile.all(in: folder)
        let files = FolderReader.withSplits(all)
        let images = files.filter { ImageFile.hasExtension($0.name) }
        guard !images.isEmpty, 3 * images.count >= files.count else { return nil }
        let labels: [String?] = images.map { image in
            let label = image.parts.dropLast().joined(separator: "/")
            return label.isEmpty || FolderReader.unlabelled.contains(label) ? nil : label
        }
        let hasLabels = Set(labels.compactMap(\.self)).count > 1
        let answers = hasLabels ? [:] : Self.answerFiles(of: images, among: files)
        for (image, label) in zip(images, labels) {
            var record = Record(fields: [("image", DocumentValue(image.name))], path: image.name)
            if hasLabels { record["label"] = label.map(DocumentValue.init) ?? .null }
            if let file = answers[Self.stem(of: image)] { record["answer"] = try Self.answer(in: file) }
            if let split = image.split { record[FieldName.split] = DocumentValue(split) }
            records.append(record)
        }
        if hasLabels { notes.append("each file is taken for an image, and its folder for the label") }
        if let first = answers.values.map(\.name).min() {
            notes.append("a file with the name of an image is taken for its answer, such as '\(first.shown)'")
        }
        let used = Set((images + answers.values).map(\.name))
        let unused = all.map(\.name).filter { !used.contains($0) }
        if !unused.isEmpty { notes.append("\(counted(unused.count, "file")) left out: \(DocumentTable.listed(unused))") }
    }

    /// The JSON files, or else the text files, that have the name of exactly one image, by their stems.
    private static func answerFiles(of images: [FolderFile], among files: [FolderFile]) -> [[String]: FolderFile] {
        let counts = images.map(stem).tally
        for suffix in ["json", "txt"] {
            let found = Dictionary(grouping: files.filter { $0.suffix == suffix && counts[stem(of: $0)] == 1 }, by: stem)
            // Several files of one name, such as boxes and fields, leave the answer unclear.
            if !found.isEmpty { return found.values.allSatisfy { $0.count == 1 } ? found.mapValues { $0[0] } : [:] }
        }
        return [:]
    }

    /// A file's split, and its name without folders and extension.
    private static func stem(of file: FolderFile) -> [String] {
        [file.split ?? "", String(file.parts[file.parts.count - 1].dropLast(file.suffix.count))]
    }

    private static func answer(in file: FolderFile) throws(TaskFileError) -> DocumentValue {
        let text = try file.content().text
        guard file.suffix == "json" else { return DocumentValue(String(decoding: text, as: UTF8.self).withoutOuterSpace) }
        return try file.reading { () throws(RowFileFault) in
            let document = try JSONDocument(whole: text)
            try document.check()
            guard document.roots.count == 1 else { throw .unconvertible("the file must hold one JSON value; write the answer into it") }
            // Rows are numbered by position only if they stand on one line.
            return DocumentValue(json: document.roots[0].json.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }[...])
        }
    }
}
