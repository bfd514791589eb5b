import Autodidact
import Texts

/// Files with a value in each line: either the columns of one table, or the texts of one label each.
struct ColumnFiles {
    /// The words that tell the files' names apart.
    let names: [String]
    let lines: [[TextLine]]

    private static let mostFiles = 200
    private static let fewestLines = 5
    /// The usual names of the two sides of a parallel corpus.
    private static let sides = [
        "src": "input", "source": "input", "in": "input", "out": "output", "tgt": "target", "trg": "target", "ref": "reference",
    ]

    /// The distinctive part of each file's name, such as `en` in `train.en.txt`; nil unless there are several, and all differ by words.
    static func names(of files: [String]) -> [String]? {
        guard 2...mostFiles ~= files.count else { return nil }
        let words = files.map { file in
            file.split { ".-_ ".contains($0) }.map(String.init).filter { FieldName.split(in: $0) == nil && $0.lowercased() != "txt" }
        }
        let names = words.map { own in own.filter { word in !words.allSatisfy { $0.contains(word) } }.joined(separator: "_") }
        let stems = Set(names.map { $0.filter(\.isLetter) })
        return Set(names).count == names.count && stems.count > 1 && !stems.contains("") ? names : nil
    }

    /// The files that differ only in their extension, such as `all.en` and `all.de`, if they are most of the files; else all.
    static func withoutStrays(_ files: [FolderFile]) -> [FolderFile] {
        let groups = Dictionary(grouping: files) { $0.parts[0].split(separator: ".").dropLast() }.filter { !$0.key.isEmpty }
        return groups.values.first { $0.count > 1 && 2 * $0.count > files.count } ?? files
    }

    /// Whether a word is the usual name of a column, and so no label.
    static func isColumn(_ word: String) -> Bool { FieldName.isKnown(word) || sides[word.lowercased()] != nil }

    /// The column that a file or a folder of this name becomes.
    static func column(named name: String) -> String { sides[name.lowercased()] ?? name }

    /// Whether the lines are single values, and not the rows of tables or the paragraphs of documents.
    var areValues: Bool {
        lines.allSatisfy { file in
            let sample = file.sample
            return file.count >= Self.fewestLines && !sample.mostSatisfy { $0.text.contains("\t") || $0.text.hasPrefix("{") }
        } && lines.joined().count { $0.text.isEmpty } * 5 < lines.joined().count
    }

    /// Whether lines of the same number belong together.
    ///
    /// Files for labels may have equal lengths too, so the names must be those of columns, one file must hold labels, or long lines
    /// must stand beside long lines.
    var areParallel: Bool {
        let areNamed = names.map { $0.split { !$0.isLetter }.contains { Self.isColumn(String($0)) } }
        let areEqual = Set(lines.map(\.count)).count == 1
        if names.count <= 8, areNamed.allSatisfy({ $0 }) || areEqual && areNamed.mostSatisfy({ $0 }) { return true }
        if areEqual, lines.contains(where: { 4 * Set($0.map(\.text)).count <= $0.count }) { return true }
        // A missing line shifts only the lines below it.
        let count = min(lines.map(\.count).min() ?? 0, areEqual ? 2_000 : 100)
        let lengths = lines.map { $0.prefix(count).map { Double($0.text.utf8.count) } }
        let least = max(areEqual ? 0.2 : 0.4, 3 / Double(count).squareRoot())
        return lengths.dropFirst().allSatisfy { pearsonCorrelation(lengths[0], $0) ?? 0 >= min(least, 0.9) }
    }

    /// The fields of each line, without the empty ones; numbered files such as `ref0` and `ref1` give one list `references`.
    var rows: [[DocumentValue.Member]] {
        let references = names.indices.filter { names[$0].wholeMatch(of: /ref(erence)?_?[0-9]+/) != nil }
        let columns = names.map(Self.column)
        return lines[0].indices.map { row in
            let cells = lines.map { $0[row].text.withoutOuterSpace }
            var record = Record(fields: [])
            for file in names.indices where !references.contains(file) && !cells[file].isEmpty {
                record.add(columns[file], DocumentValue(cells[file]), prefix: "other")
            }
            let listed = references.map { cells[$0] }.filter { !$0.isEmpty }
            if !listed.isEmpty { record.add("references", DocumentValue(list: listed.map { DocumentValue($0) }), prefix: "other") }
            return record.fields
        }
    }
}
