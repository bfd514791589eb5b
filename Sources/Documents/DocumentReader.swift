import RowFiles
import Texts

/// The records of one file that is not a table as it stands, whatever its format.
struct DocumentReader {
    private(set) var records: [Record] = []
    /// Remarks for the user.
    private(set) var notes: [String] = []

    private let text: ArraySlice<UInt8>
    private let name: String
    private let options: DocumentTable.Options

    /// The number of bytes at the start of a text by which its format is recognised.
    static let startSize = 1 << 18
    /// The fewest lines of a plain list of texts; fewer are more likely a table with a faulty header.
    private static let fewestTexts = 5

    /// Reads a text in UTF-8; nil if `RowFile` should read it, or report its fault.
    init?(_ text: ArraySlice<UInt8>, named name: String, options: DocumentTable.Options) throws(RowFileFault) {
        (self.text, self.name, self.options) = (RowFile.withoutFrame(text), name.lowercased(), options)
        let first = JSONCutter.content(of: self.text).first
        if let literal = PythonText(self.text) {
            try read(try JSONDocument(whole: try literal.json()))
            if records.isEmpty { return nil }
        } else if first == UInt8(ascii: "{") || first == UInt8(ascii: "[") {
            guard try readJSON() else { return nil }
        } else if first == UInt8(ascii: "<") {
            guard try readXML() else { return nil }
        } else {
            guard try readLines() else { return nil }
        }
    }

    /// The whole lines among the first bytes of a text.
    static func start(of text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        guard text.count > startSize else { return text }
        return text[..<(text.prefix(startSize).lastIndex(of: UInt8(ascii: "\n")) ?? text.startIndex)]
    }

    // MARK: - Trees

    private mutating func readJSON() throws(RowFileFault) -> Bool {
        guard let document = JSONDocument(text) else { return false }
        let root = document.roots[0]
        let isOneObject = document.roots.count == 1 && root.isObject
        // A fault of these rows is a reason to look for others.
        let rows = (try? JSONRows(text, names: options.columns).rows) ?? []
        let plain = rows.map { DocumentValue(json: $0.json) }.sample
        let areRows = plain.first?.isObject == true && (!isOneObject || rows.count > 1)
        let areColumns = areRows && rows[0].start == nil
        if areRows && !(areColumns && RecordFinder.hasKeyColumn(root)) {
            if areColumns { return false }
            guard try needsShaping(plain, in: document) else { return false }
        } else if isOneObject && !rows.isEmpty && (options.areComplete(plain) || plain.contains(where: options.isLoggedCall)) {
            return false
        }
        try document.check()
        try read(document)
        return records.count > 1 || areRows && !records.isEmpty
    }

    private mutating func readXML() throws(RowFileFault) -> Bool {
        if let rows = XMLRows.rows(of: text), XMLRows.isDeclared(in: text), rows.count > 1,
            let flat = JSONDocument(DocumentValue(list: rows.sample.map { DocumentValue(json: $0.json) }).json),
            try !needsShaping(flat.roots[0].elements, in: flat)
        {
            return false
        }
        let json: [UInt8]
        do { json = try XMLText.json(of: text) } catch {
            // Lines of text may begin with a tag too.
            guard XMLRows.isDeclared(in: text) || hasExtension("xml") else { return false }
            throw error
        }
        try read(try JSONDocument(whole: json[...]))
        return records.count > 1 || !records.isEmpty && XMLRows.rows(of: text) == nil
    }

    /// Whether objects that `RowFile` takes for rows are something else, unless the user's columns are only in them.
    private func needsShaping(_ objects: [DocumentValue], in document: JSONDocument) throws(RowFileFault) -> Bool {
        if objects.contains(where: options.isLoggedCall) { return false }
        let plain = objects.map { Record(fields: $0.members) }
        let shaper = try RecordShaper(plain, in: document)
        return shaper.hasChanged && !options.prefers(plain, to: shaper.records)
    }

    private mutating func read(_ document: JSONDocument) throws(RowFileFault) { (records, notes) = try Self.records(in: document) }

    /// The records of a document, with remarks on the parts that are left out.
    static func records(in document: JSONDocument) throws(RowFileFault) -> (records: [Record], notes: [String]) {
        if let examples = RasaExamples.records(in: document) { return (examples, []) }
        var finder = RecordFinder(document)
        let shaper = try RecordShaper(try finder.all(), in: document)
        let leftOut = finder.leftOut.isEmpty ? [] : ["left out beside the rows: \(DocumentTable.listed(finder.leftOut))"]
        return (shaper.records, shaper.notes + leftOut)
    }

    // MARK: - Lines

    private mutating func readLines() throws(RowFileFault) -> Bool {
        // A line with invalid bytes is reported when all lines are read.
        let start = String(decoding: Self.start(of: text), as: UTF8.self)
        let lines = Array(try TextLine.all(in: ArraySlice(start.utf8)).prefix(2_000))
        let isNamedYAML = hasExtension("yaml") || hasExtension("yml")
        if lines.contains(where: { $0.text.hasPrefix("## intent:") }), !isNamedYAML,
            let examples = RasaExamples.records(inMarkdown: try TextLine.all(in: text))
        {
            records = examples
        } else if YAMLText.isLikely(lines.prefix(50)) || isNamedYAML && !isTable(text) {
            try read(try JSONDocument(whole: try YAMLText.json(of: text)[...]))
            guard !records.isEmpty else { throw .unconvertible("the YAML has no records; write a list of items with 'text' and 'label'") }
        } else if let layout = TaggedLines(lines) {
            records = try layout.records(of: try TextLine.all(in: text))
        } else if let layout = LabelledLines(lines), layout == .fastText ? !isTable(text, between: "\t") : !isTable(text) {
            records = try layout.records(of: try TextLine.all(in: text))
            notes = ["each line is taken for a label and a text; if that is wrong, name the columns in a first line"]
        } else if lines.count >= Self.fewestTexts, DocumentValue.hasWords(3, in: lines[0].text), isListOfTexts(lines) {
            records = try TextLine.all(in: text).map { Record(fields: [("text", DocumentValue($0.text))], line: $0.number) }
            notes = ["no line names a column, so each line is taken for a text"]
        }
        return !records.isEmpty
    }

    /// Whether `RowFile` reads a text without a fault, and with this separator if one is given.
    private func isTable(_ text: ArraySlice<UInt8>, between separator: Unicode.Scalar? = nil) -> Bool {
        guard let file = try? RowFile(Array(text), named: name, columns: options.columns), file.faults.isEmpty else { return false }
        return separator.map { file.layout == .delimited(UInt8(ascii: $0)) } ?? true
    }

    /// Whether lines have no header, and no separator that most of them share.
    private func isListOfTexts(_ lines: [TextLine]) -> Bool {
        guard ["\t", ";", "|"].allSatisfy({ mark in !lines.mostSatisfy { $0.text.utf8.contains(UInt8(ascii: mark)) } }),
            !lines.mostSatisfy({ $0.text.contains(/,\S/) })
        else { return false }
        do { _ = try RowFile(Array(Self.start(of: text)), named: name, columns: options.columns) } catch {
            switch error.fault {
            case .noTable, .noHeader: return true
            default: return false
            }
        }
        return false
    }

    private func hasExtension(_ suffix: String) -> Bool { name.hasSuffix("." + suffix) || name.hasSuffix(".\(suffix).gz") }
}
