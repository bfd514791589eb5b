import Autodidact
package import RowFiles
package import Texts

/// The rows of a document or a folder that is not a table as it stands, as JSON that `RowFile` reads.
///
/// Nested JSON, YAML, XML, labelled lines, the exports of labelling tools and folders of texts become flat rows here, whatever job they
/// are for. A file that `RowFile` reads rightly is left to it.
package struct DocumentTable: Sendable {
    /// The facts that decide whether a file is left as it is.
    package struct Options: Sendable {
        /// The columns that the user has named, or that a model has learned.
        var named: [String]
        /// Whether no other column is needed.
        var namesAll: Bool
        private let usualNames: Set<String>
        private let isLogged: @Sendable ([String: JSONNode]) -> Bool

        /// - Parameters:
        ///   - usualNames: The names in lower case by which `RowFile` finds a header.
        ///   - isLogged: Returns whether a row is a call in a log, which has a reader of its own.
        package init(
            named: [String], namesAll: Bool, usualNames: Set<String>, isLogged: @escaping @Sendable ([String: JSONNode]) -> Bool
        ) {
            (self.named, self.namesAll, self.usualNames, self.isLogged) = (named, namesAll && !named.isEmpty, usualNames, isLogged)
        }

        var columns: ColumnNames { ColumnNames(whole: usualNames.union(named.map { $0.lowercased() }), infersNames: true) }

        func isLoggedCall(_ object: DocumentValue) -> Bool {
            guard case .object(let members)? = try? JSONNode.read(object.text, keepsNumbers: true) else { return false }
            return isLogged(members)
        }

        /// Whether objects have all the columns that are needed.
        func areComplete(_ objects: [DocumentValue]) -> Bool {
            namesAll && named.allSatisfy { name in objects.contains { Record(fields: $0.members).value(at: name) != nil } }
        }

        /// Whether the named columns are those of the records as they stand: all that are needed, or one that shaping would remove.
        func prefers(_ plain: [Record], to shaped: [Record]) -> Bool {
            let values = named.map { name in [plain, shaped].map { $0.lazy.compactMap { $0.value(at: name) }.first { !$0.isEmpty } } }
            guard values.allSatisfy({ $0[0] != nil }) else { return false }
            // A list of examples may have the name that each of them gets.
            let areAlike = values.allSatisfy { $0[0]?.isList == $0[1]?.isList && $0[0]?.isListOfLists == $0[1]?.isListOfLists }
            return values.contains { $0[1] == nil } || namesAll && areAlike
        }
    }

    /// The rows: each in the line where it begins in the document, or else all in one array, so that `RowFile` numbers them by position.
    package let bytes: [UInt8]
    /// Remarks for the user.
    package let notes: [String]

    private let name: String
    /// The place of each row in the document, if rows are numbered by position.
    private let places: [String]

    /// Converts a file's content; nil if `RowFile` should read it as it is, or report its fault.
    ///
    /// - Parameter name: The file as messages should name it.
    package init?(_ content: [UInt8], named name: String, options: Options) throws(TaskFileError) {
        guard let (text, guess) = try Self.text(of: content, named: name) else { return nil }
        do throws(RowFileFault) {
            guard let reader = try DocumentReader(text, named: name, options: options) else { return nil }
            try self.init(reader.records, named: name, notes: reader.notes, guess: guess)
        } catch {
            throw TaskFileError(file: name, line: error.line, fault: error.fault)
        }
    }

    init(_ records: [Record], named name: String, notes: [String], guess: EncodingGuess?) throws(RowFileFault) {
        let lines = records.compactMap(\.line)
        let keepsLines = records.count > 1 && lines.count == records.count && zip(lines, lines.dropFirst()).allSatisfy { $0 < $1 }
        var writer = JSONDocumentWriter()
        writer.write(keepsLines ? "" : "[")
        for (index, record) in records.enumerated() {
            if keepsLines { writer.advance(to: lines[index]) } else if index > 0 { writer.write(",") }
            writer.write(DocumentValue(object: record.fields))
            // Each example repeats the fields of its group.
            guard writer.text.count <= RowLimits.mostBytesOfRows else { throw RowFileFault(.tooLarge(limit: RowLimits.mostBytesOfRows)) }
        }
        writer.write(keepsLines ? "" : "]")
        self.name = name
        bytes = writer.text
        places = keepsLines ? [] : records.map { $0.path.isEmpty ? $0.line.map { "line \($0)" } ?? "" : $0.path }
        let first = records.first.flatMap { $0.path.isEmpty || $0.path == "[0]" ? nil : ", the first from \($0.path.shown)" } ?? ""
        let summary = "\(name) was read as \(counted(records.count, "row"))\(first), with the columns \(Self.listed(records.sample.names))"
        self.notes = [summary] + (guess.map { ["\(name) was read as \($0)"] } ?? []) + notes.map { "\(name): \($0)" }
    }

    /// The number of bytes that `mayConvert` needs.
    package static let startSize = 4 * DocumentReader.startSize

    /// Whether a file that begins with these bytes may need a conversion; if not, it can be streamed without being loaded.
    package static func mayConvert(start: [UInt8], named name: String, options: Options) -> Bool {
        if start.count < startSize { return true }
        do {
            let unpacked = try RowFile.unpacked(first: DocumentReader.startSize + 4, of: start, named: name)
            // The cut may divide a character, which leaves the encoding unclear; the first lines of UTF-8 end at a line feed.
            let lines = unpacked.prefix(4).contains(0) ? unpacked : DocumentReader.start(of: unpacked)
            guard let (text, _) = try text(of: Array(lines), named: name) else { return false }
            let first = JSONCutter.content(of: text).first
            let isCut = first == nil || first == UInt8(ascii: "<") || "[{".utf8.contains(first ?? 0) && JSONDocument(text) == nil
            return try isCut || DocumentReader(text, named: name, options: options) != nil
        } catch {
            // The whole file may not have the fault.
            return true
        }
    }

    /// The error with the path of its record, if it names a row by its position.
    package func located(_ error: TaskFileError) -> TaskFileError {
        guard error.file == name, error.unit == .row, let number = error.line, let place = place(ofRow: number) else { return error }
        return TaskFileError(file: "\(name), \(place)", unit: .row, fault: error.fault, others: error.others)
    }

    /// A note with the paths of the records that it names by their positions.
    package func located(_ note: String) -> String {
        let parts = note.split(separator: "\(name), row ", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { located, part in
            let digits = part.prefix(while: \.isNumber)
            return located + "\(name), " + (Int(digits).flatMap(place(ofRow:)) ?? "row \(digits)") + part.dropFirst(digits.count)
        }
    }

    /// The text of a file in UTF-8; nil if it has a binary format, or a fault that `RowFile` reports.
    static func text(of content: [UInt8], named name: String) throws(TaskFileError) -> (text: ArraySlice<UInt8>, guess: EncodingGuess?)? {
        let bytes = try RowFile.unpacked(content, named: name)
        guard !bytes.starts(with: "PAR1".utf8), [nil, .yaml].contains(ForeignFile(bytes)) else { return nil }
        return try? TextEncoding.utf8(bytes)
    }

    /// Names for a message, of which the first eight are shown.
    static func listed(_ names: [String]) -> String {
        names.prefix(8).map { "'\($0.shown)'" }.joined(separator: ", ") + (names.count > 8 ? " and \(names.count - 8) more" : "")
    }

    private func place(ofRow number: Int) -> String? {
        places.indices.contains(number - 1) && !places[number - 1].isEmpty ? "row \(number) at \(places[number - 1].shown)" : nil
    }
}
