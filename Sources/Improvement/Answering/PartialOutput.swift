import Autodidact
import Composition
import Foundation
import Platform
import RunStore
import TableWriting
import Texts

/// An output file that grows beside its final path, with a state file from which an interrupted call continues.
struct PartialOutput {
    /// The part of the output that is known to be on disk.
    struct State: Codable {
        /// Identifies input, weights and precision: a partial output of others is not continued.
        let key: String
        var rows = 0
        var unanswered = 0
        var bytes: UInt64 = 0
        /// Nil in the state of a release that skipped empty rows, and added only response and confidence.
        var flaws: Flaws? = Flaws()
        /// Nil in the state of a release that had no column `malformed`.
        var mayMarkMalformed: Bool? = true
        /// Nil in the state of a release that had no columns of `ResponseDetails`.
        var mayHaveDetails: Bool? = true
    }

    /// The numbers of answers that the user should check.
    struct Flaws: Codable {
        var truncatedResponses = 0
        var truncatedInputs = 0
        var malformedResponses = 0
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
                    "--output: '\(partial.path)' is left from other rows or another run or precision, or is damaged; "
                        + "remove it, or choose another path")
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

    /// Appends the lines of some rows, and counts the flaws of their answers.
    mutating func append(_ lines: [String], unanswered: Int, answers: [ModelAnswer] = []) throws {
        state.rows += lines.count
        state.unanswered += unanswered
        state.flaws?.truncatedResponses += answers.count(where: \.isTruncated)
        state.flaws?.truncatedInputs += answers.count(where: \.isInputTruncated)
        state.flaws?.malformedResponses += answers.count { $0.isMalformed && !$0.isTruncated }
        try write(lines.joined())
    }

    /// Moves the output to its final path.
    func complete() throws {
        try handle.close()
        try FileManager.default.moveItem(at: partial, to: destination)
        try SystemDisk().remove(stateFile)
    }

    /// Converts the output, which has aligned JSON lines, to a table at its final path.
    func complete(as format: TableFormat, columns: [TableColumn]) throws {
        try handle.close()
        let staged = try StagedOutput(destination)
        do { try format.write(try TableRows(jsonLines: partial, columns: columns), to: staged.url) } catch let error as TableError {
            throw BadInput("--output: \(error); the answered rows are in '\(partial.path)', as JSON lines")
        }
        try StagedOutput.commit([staged])
        try SystemDisk().remove(stateFile)
        try SystemDisk().remove(partial)
    }

    private mutating func write(_ text: String) throws {
        try handle.write(contentsOf: Data(text.utf8))
        try handle.synchronizeFully()
        state.bytes += UInt64(text.utf8.count)
        try SystemDisk().writeAtomically(try JSONEncoder().encode(state), to: stateFile)
    }
}
