import Autodidact
import Foundation
import TaskLibrary
import Texts

/// A file of memory entries, in any format of task files: a question and an answer in each row.
struct MemoryFile {
    /// The entries, one for each topic.
    private(set) var drafts: [EntryDraft] = []
    /// The rows that are left out because they have no answer, and because they repeat an entry.
    private(set) var leftOut = (unanswered: 0, repeated: 0)
    /// Facts about the reading that the owner should know.
    private(set) var notes: [String] = []

    /// The usual names of the two columns, the most telling first.
    private static let usual = (
        question: ["question", "prompt", "q", "text", "input", "query", "instruction"],
        answer: ["answer", "response", "reply", "a", "output", "completion", "category", "label"]
    )
    /// The columns of an export.
    private static let columns = ["question", "answer", "application", "user", "dialogue", "format", "origin", "uses"]

    /// Reads a file.
    ///
    /// - Throws: `MemoryRefusal.invalid` with the first fault and its place.
    init(_ bytes: [UInt8], named name: String, columns named: (question: String?, answer: String?)) throws {
        do {
            let known =
                Self.columns + Self.usual.question + Self.usual.answer + ["system", named.question, named.answer].compactMap(\.self)
            try read(try RowFile(bytes, named: name, columns: ColumnNames(whole: Set(known.map(Self.plain)))), named: named)
        } catch let error as TaskFileError where error.fault == .noRows {
            throw MemoryRefusal.invalid("\(name) has no rows; each needs a question and an answer")
        } catch let error as TaskFileError {
            throw MemoryRefusal.invalid(error.description)
        }
    }

    /// The first line of an export.
    static func header(asCSV: Bool) -> String { asCSV ? RowOutput.guardedRecord(columns) : "" }

    /// An entry as a line of an export; a system message is named by its application's id alone.
    static func line(of entry: MemoryEntry, asCSV: Bool) throws -> String {
        let dialogue = try entry.dialogue.map { String(decoding: try JSONEncoder().encode($0), as: UTF8.self) }
        let cells = [entry.question, entry.answer, entry.application, entry.user, dialogue, entry.format, entry.origin, "\(entry.uses)"]
        if asCSV { return RowOutput.guardedRecord(cells.map { $0 ?? "" }) }
        let members = zip(columns, cells).compactMap { name, cell in cell.map { "\"\(name)\": \(name == "uses" ? $0 : $0.jsonLiteral)" } }
        return "{" + members.joined(separator: ", ") + "}\n"
    }

    private mutating func read(_ file: RowFile, named: (question: String?, answer: String?)) throws {
        if let (line, fault) = file.faults.first { throw TaskFileError(file: file.name, line: line, unit: file.unit, fault: fault) }
        let rows = try file.rows.map { row in
            do throws(TaskFileFault) {
                return Dictionary(try row.members().sorted { $0.key < $1.key }.map { (Self.plain($0), $1) }) { $1 }
            } catch { throw TaskFileError(file: file.name, line: row.number, unit: file.unit, fault: error) }
        }
        let present = rows.reduce(into: Set<String>()) { $0.formUnion($1.keys) }
        func column(_ role: String, _ named: String?, _ usual: [String]) throws -> String {
            if let name = (named.map { [Self.plain($0)] } ?? usual).first(where: present.contains) { return name }
            throw MemoryRefusal.invalid(
                "\(file.name) has no column '\((named ?? role).shown)'; its columns are \(present.sorted().joined(separator: ", ").shown); "
                    + "name one of them with ?\(role)=COLUMN")
        }
        let question = try column("question", named.question, Self.usual.question),
            answer = try column("answer", named.answer, Self.usual.answer)
        let isDelimited = if case .delimited = file.layout { true } else { false }
        let reader = EntryRow(
            question: question, answer: answer, isExport: present.isSuperset(of: ["origin", "uses"]), isDelimited: isDelimited)
        var (known, conflicts) = ([String: (line: Int, answer: String)](), [(line: Int, earlier: Int)]())
        leftOut.repeated = file.repetitions.count
        for (row, line) in zip(rows, file.rows.map(\.number)) {
            let draft: EntryDraft?
            do { draft = try reader.draft(row) } catch MemoryRefusal.invalid(let reason) {
                throw MemoryRefusal.invalid("\(file.unit.place(line, in: file.name)): \(reason)")
            }
            guard let draft else {
                leftOut.unanswered += 1
                continue
            }
            guard let earlier = known[draft.topic.digest] else {
                known[draft.topic.digest] = (line, draft.answer)
                drafts.append(draft)
                continue
            }
            if earlier.answer.collapsingSpace == draft.answer.collapsingSpace {
                leftOut.repeated += 1
            } else {
                conflicts.append((line, earlier.line))
            }
        }
        if let (line, earlier) = conflicts.first {
            let others = conflicts.dropFirst().prefix(20).map { "\($0.line) against \($0.earlier)" }.joined(separator: ", ")
            throw MemoryRefusal.invalid(
                "\(file.unit.place(line, in: file.name)): '\(answer)' differs from that of the same question in \(file.unit.rawValue) "
                    + "\(earlier); keep one of them" + (others.isEmpty ? "" : " (and \(conflicts.count - 1) more: \(others))"))
        }
        if drafts.isEmpty { throw MemoryRefusal.invalid("\(file.name): no row has a text in '\(answer)'; fill it, or name another column") }
        notes = file.encodingGuess.map { ["\(file.name) was read as \($0)"] } ?? []
        if !reader.isExport {
            notes += ["system", "user"].filter(present.contains).map { "a row with a '\($0)' answers only requests with that '\($0)'" }
        }
    }

    private static func plain(_ name: String) -> String { name.withoutOuterSpace.lowercased() }
}

/// The reader of one row of a `MemoryFile`.
private struct EntryRow {
    /// The names of the two columns.
    let question: String, answer: String
    /// Whether the file is an export, whose further columns are read and whose texts are exact.
    let isExport: Bool
    let isDelimited: Bool

    /// Returns the entry of a row; nil if the row has no answer.
    func draft(_ row: [String: JSONNode]) throws -> EntryDraft? {
        guard let right = try cell(answer, of: row) else { return nil }
        guard let asked = try cell(question, of: row) else {
            throw MemoryRefusal.invalid("'\(question)' is empty; fill it, or remove the row")
        }
        var draft = try EntryDraft(
            question: asked, answer: right, system: try cell("system", of: row), application: try cell("application", of: row),
            user: try cell("user", of: row),
            dialogue: isExport ? try cell("dialogue", of: row).map { try dialogue($0, asking: asked) } : nil,
            format: isExport ? try cell("format", of: row) : nil)
        if isExport, try cell("origin", of: row) ?? MemoryEntry.written != MemoryEntry.written { draft.origin = MemoryEntry.edited }
        return draft
    }

    private func cell(_ name: String, of row: [String: JSONNode]) throws -> String? {
        let text: String
        switch row[name] ?? .null {
        case .null: return nil
        // An export guards cells that a spreadsheet would take as formulas.
        case .string(let written): text = !isExport ? written.withoutOuterSpace : isDelimited ? RowOutput.unguarded(written) : written
        case .array where name == question, .object where name == question:
            throw MemoryRefusal.invalid("'\(name)' is \(row[name]?.name ?? ""); write the question as a text")
        case let other: text = other.text
        }
        return text.allSatisfy(\.isWhitespace) ? nil : text
    }

    private func dialogue(_ json: String, asking question: String) throws -> [ConversationTurn] {
        guard var turns = try? JSONDecoder().decode([ConversationTurn].self, from: Data(json.utf8)), turns.count > 1,
            let last = turns.lastIndex(where: { $0.speaker == .user })
        else { throw MemoryRefusal.invalid("'dialogue' is not a conversation as an export writes it; empty it, or export again") }
        turns[last].text = question
        return turns
    }
}
