import Autodidact
import Randomness
import Synchronization
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

/// One notebook in memory, which every path names.
private final class MemoryNoteFiles: NoteFiles {
    private let stored: Mutex<Notebook>

    init(_ notebook: Notebook) { stored = Mutex(notebook) }

    func read(_ path: String) -> Notebook { stored.withLock { $0 } }

    func writer(to path: String) -> @Sendable (Notebook) throws -> Void {
        { [self] notebook in stored.withLock { $0 = notebook } }
    }
}

@Suite("Solvers with a notebook")
struct NotebookSolverTests {
    @Test("a system note is saved unless it quotes a held-out or sealed row", arguments: [Split.train, .heldOut, .sealed])
    func savedSystemNote(split: Split) async throws {
        let rows = (0..<200).map { #"{"prompt": "Which number follows \#($0) in counting?", "answer": "\#($0 + 1)"}"# }
        let task = try JSONLTask(Array(rows.joined(separator: "\n").utf8), file: "rows.jsonl", verifier: AnswerVerifier(.exact))
        var stream = task.problems(split, levels: [], key: SeedTree(root: 0))
        let quoted = stream.next(1)[0]
        let system = Note(.system, "Expect questions like this: " + quoted.prompt)
        let rule = Note(.rule, "Answer in digits.")
        let files = MemoryNoteFiles(Notebook([system, rule]))
        var context = SolverContext(AnsweringPolicy(replies: { _ in [.init(text: "")] }), family: task, clock: ManualClock())
        context.noteFiles = files
        let told = Mutex<[String]>([])
        context.notify = { note in told.withLock { $0.append(note) } }
        var settings = LTMOMNE.Settings()
        settings.notes = "notes.md"
        settings.saveNotes = "notes.md"

        _ = try await LTMOMNE.solver(settings, in: context)

        let expected: Set<Note> = split == .train ? [system, rule] : [rule]
        #expect(Set(files.read("notes.md").notes) == expected)
        let warnings = told.withLock { $0.count { $0.contains("left out of notes.md") } }
        #expect(warnings == (split == .train ? 0 : 1))
    }
}
