// The input and the output of `apply`, both in bounded memory.

import Autodidact
import Composition
import Foundation
import RunStore
import TaskLibrary
import Texts

/// A first pass over a file of rows: it finds faults before any row is answered, and counts rows and columns.
struct RowSurvey {
    private(set) var rows = 0
    private(set) var columns: [String] = []
    private(set) var isDelimited = false
    let contentHash: String
    private let path: String
    private let kind: JobKind
    private var layout: JobColumns
    private var unit = RowUnit.line

    init(of path: String, header: (columns: JobColumns, kind: JobKind), promptField: String?, notify: (String) -> Void) throws {
        (self.path, kind, layout) = (path, header.kind, header.columns)
        contentHash = try InputFile(path, kind: "file of rows").contentHash()
        if let promptField { layout.prompt = promptField.split(separator: ",").map { String($0).withoutOuterSpace } }
        var (stream, prompts) = (try stream(), 0)
        let work = LongWork("reading \(path)", of: 0)
        defer { work.end() }
        while case let block = try stream.next(4_096), !block.isEmpty {
            try Task.checkCancellation()
            unit = stream.unit
            if rows == 0, promptField == nil, try block.allSatisfy({ try prompt(of: $0) == nil }) {
                try layout.findPrompt(in: block.map(\.members), file: path)
                notify("note: the prompts are taken from \(layout.promptInWords)")
            }
            prompts += try block.count { try prompt(of: $0) != nil }
            rows += block.count
        }
        (columns, isDelimited) = (stream.columns, stream.isDelimited)
        if let guess = stream.encodingGuess { notify("note: \(path) was read as \(guess)") }
        guard prompts > 0 else {
            let known = columns.prefix(12).joined(separator: ", ").shown
            throw BadInput(
                "\(path): no row has a prompt in \(layout.promptInWords); the columns are \(known); name one with --prompt-field")
        }
    }

    /// The rows from the beginning.
    func stream() throws -> RowStream {
        try RowStream(path: path, promptColumns: JobColumns.usualNames.union(layout.prompt.map { $0.lowercased() }))
    }

    /// The conversation of a row; nil if it has no prompt.
    func prompt(of row: StreamedRow) throws(TaskFileError) -> AskedConversation? {
        do { return try layout.conversation(in: row.members, kind: kind) } catch {
            throw TaskFileError(file: path, line: row.number, unit: unit, fault: error)
        }
    }

    /// A name for a new column that no column of the file has.
    func freeName(_ name: String) -> String { columns.contains { $0.lowercased() == name } ? freeName("model_" + name) : name }
}

/// An output file that grows beside its final path, with a state file from which an interrupted call continues.
struct PartialOutput {
    /// The part of the output that is known to be on disk.
    struct State: Codable {
        /// Identifies input and weights: a partial output of others is not continued.
        let key: String
        var rows = 0
        var unanswered = 0
        var bytes: UInt64 = 0
    }

    private(set) var state: State
    private let destination: URL
    private let handle: FileHandle
    private var partial: URL { destination.appendingPathExtension("partial") }
    private var stateFile: URL { destination.appendingPathExtension("partial.json") }

    init(_ destination: URL, key: String, header: String) throws {
        let (partial, stateFile) = (destination.appendingPathExtension("partial"), destination.appendingPathExtension("partial.json"))
        let disk = SystemDisk()
        (self.destination, state) = (destination, State(key: key))
        let isResumed = disk.exists(partial) && disk.exists(stateFile)
        if isResumed {
            let size = try InputFile(partial.path, kind: "partial output").size ?? 0
            let saved = try disk.read(stateFile), earlier: State
            do { earlier = try JSONDecoder().decode(State.self, from: saved) } catch {
                throw BadInput("--output: '\(stateFile.path)' is damaged (\("\(error)".shown)); remove it to start again")
            }
            guard earlier.key == key, earlier.bytes <= size else {
                throw BadInput(
                    "--output: '\(partial.path)' is left from other rows or another run, or is damaged; remove it, or choose another path")
            }
            state = earlier
        } else {
            try disk.writeAtomically(Data(), to: partial)
        }
        handle = try FileHandle(forWritingTo: partial)
        // Lines that were written after the last state are written again.
        try handle.truncate(atOffset: state.bytes)
        if !isResumed { try write(header) }
    }

    /// Appends the lines of some rows.
    mutating func append(_ lines: [String], unanswered: Int) throws {
        (state.rows, state.unanswered) = (state.rows + lines.count, state.unanswered + unanswered)
        try write(lines.joined())
    }

    /// Moves the output to its final path.
    func complete() throws {
        try handle.close()
        try FileManager.default.moveItem(at: partial, to: destination)
        try SystemDisk().remove(stateFile)
    }

    private mutating func write(_ text: String) throws {
        try handle.write(contentsOf: Data(text.utf8))
        try handle.synchronize()
        state.bytes += UInt64(text.utf8.count)
        try SystemDisk().writeAtomically(try JSONEncoder().encode(state), to: stateFile)
    }
}
