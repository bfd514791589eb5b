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
        // An export guards cells that a spreadsheet would take as formulas.
        let isGuarded = if case .delimited = file.layout { present.isSuperset(of: ["origin", "uses"]) } else { false }
        var known: [String: (line: Int, answer: String)] = [:]
        leftOut.repeated = file.repetitions.count
        for (row, line) in zip(rows, file.rows.map(\.number)) {
            let place = file.unit.place(line, in: file.name)
            guard let draft = try Self.draft(row, question: question, answer: answer, isGuarded: isGuarded, at: place) else {
                leftOut.unanswered += 1
                continue
            }
            guard let earlier = known.updateValue((line, draft.answer), forKey: draft.topic.digest) else {
                drafts.append(draft)
                continue
            }
            guard earlier.answer.collapsingSpace == draft.answer.collapsingSpace else {
                throw MemoryRefusal.invalid(
                    "\(place): '\(answer)' differs from that of the same question in \(file.unit.rawValue) \(earlier.line); keep one of them"
                )
            }
            leftOut.repeated += 1
        }
        if drafts.isEmpty { throw MemoryRefusal.invalid("\(file.name): no row has a text in '\(answer)'; fill it, or name another column") }
        notes = file.encodingGuess.map { ["\(file.name) was read as \($0)"] } ?? []
    }

    /// Returns the entry of a row; nil if the row has no answer.
    private static func draft(_ row: [String: JSONNode], question: String, answer: String, isGuarded: Bool, at place: String) throws
        -> EntryDraft?
    {
        func cell(_ name: String) throws -> String? {
            let text: String
            switch row[name] ?? .null {
            case .null: return nil
            case .string(let written): text = isGuarded ? RowOutput.unguarded(written) : written
            case .array where name == question, .object where name == question:
                throw MemoryRefusal.invalid("\(place): '\(name)' is \(row[name]?.name ?? ""); write the question as a text")
            case let other: text = other.text
            }
            return text.allSatisfy(\.isWhitespace) ? nil : text
        }
        guard let right = try cell(answer) else { return nil }
        guard let asked = try cell(question) else {
            throw MemoryRefusal.invalid("\(place): '\(question)' is empty; fill it, or remove the row")
        }
        let dialogue = try cell("dialogue").map { text in
            do { return try JSONDecoder().decode([ConversationTurn].self, from: Data(text.utf8)) } catch {
                throw MemoryRefusal.invalid("\(place): 'dialogue' is not a conversation as an export writes it; empty it, or export again")
            }
        }
        do {
            return try EntryDraft(
                question: asked, answer: right, system: try cell("system"), application: try cell("application"), user: try cell("user"),
                dialogue: dialogue, format: try cell("format"))
        } catch MemoryRefusal.invalid(let reason) {
            throw MemoryRefusal.invalid("\(place): \(reason)")
        }
    }

    private static func plain(_ name: String) -> String { name.withoutOuterSpace.lowercased() }
}
