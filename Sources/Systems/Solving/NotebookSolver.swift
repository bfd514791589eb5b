package import Autodidact
import Randomness
import Synchronization
import Texts

/// The files of notes that the settings of a solver name.
package protocol NoteFiles: Sendable {
    /// The notes in a file, which hold no evaluation problem of the task.
    func read(_ path: String) throws -> Notebook

    /// A function that writes notes to a path, which must be new or a file that was read.
    func writer(to path: String) throws -> @Sendable (Notebook) throws -> Void
}

extension SharedSetting where Value == Int {
    /// The most examples in a solver's prompt.
    static var shownCases: Self { Self("most entries shown before a question", 1...CountLimits.samples) }
    /// The size of a block of questions.
    static var answeredTogether: Self {
        Self("most questions that are answered before their answers join the notes", 1...CountLimits.items)
    }
}

/// The settings that solvers with a notebook share.
protocol NotebookSettings: SettingsGroup {
    var problems: Int { get }
    var cases: Int { get }
    var likeness: Double { get }
    var notes: String { get }
    var saveNotes: String { get }
    var prequential: Bool { get }
    var together: Int { get }
}

/// The help of those settings.
enum NotebookHelp {
    static let likeness = "least share of words that a shown entry has in common with the question"
    static let notes = "a file of notes to start from, in place of training problems"
    static let saveNotes = "a new file for the notes, or that of 'notes'; it gets no held-out or sealed row"
    static let prequential = "whether the notes grow with each judged answer, on held-out rows too"
}

/// A named solver that answers from a notebook, which it reads from a file or makes from training problems, and may extend in use.
protocol NotebookSolver: NamedSolver where Settings: NotebookSettings {
    /// An empty notebook after the work on some training problems.
    static func filled(
        _ notebook: Notebook, from problems: [Problem], of family: any TaskFamily, _ settings: Settings, in context: SolverContext
    ) async throws -> Notebook

    /// The notes that a judged response leaves in use.
    static func learning(on family: any TaskFamily, _ settings: Settings) -> GrowingRecall.Learning
}

extension NotebookSettings {
    /// Whether the solver cannot do without a task.
    var needsTask: Bool { notes.isEmpty || prequential }
}

extension NotebookSolver {
    static func solver(_ settings: Settings, in context: SolverContext) async throws -> any Solver {
        let known = settings.prequential ? try rows(in: context) : []
        let start = settings.notes.isEmpty ? nil : try files(for: "notes", in: context).read(settings.notes)
        let save = try saving(to: settings.saveNotes, in: context)
        var notebook = start ?? CaseMemory().notebook
        // A file keeps its own limits, unless the settings name others.
        if start == nil || settings.cases != Settings().cases { notebook.retrieved = settings.cases }
        if start == nil || settings.likeness != Settings().likeness { notebook.leastLikeness = settings.likeness }
        if start == nil {
            var stream = task(in: context).problems(.train, levels: context.levels, key: libraryKey)
            let problems = stream.next(settings.problems).distinct
            notebook = try await filled(notebook, from: problems, of: task(in: context), settings, in: context)
            let count = notebook.notes.count
            context.notify("note: the library has \(count) solved tasks, from \(counted(problems.count, "training problem"))")
        }
        try save(notebook)
        guard settings.prequential else { return Recall(from: notebook) }
        context.notify("note: the result of \(card.slug) is prequential: it learns from each row after it has answered it")
        return GrowingRecall(
            from: notebook, on: task(in: context), knowing: known, together: settings.together,
            learning: learning(on: task(in: context), settings), save: save)
    }

    private static var libraryKey: SeedTree { SeedTree(root: 0)("library") }

    private static func task(in context: SolverContext) -> any TaskFamily {
        guard let family = context.family else { preconditionFailure("solver \(card.slug) needs a task with these settings") }
        return family
    }

    private static func files(for key: String, in context: SolverContext) throws(SettingsError) -> any NoteFiles {
        guard let files = context.noteFiles else { throw .noEffect(key: "solver." + key, because: "only a SolverRequest opens files") }
        return files
    }

    /// All rows of a file; none for a generated task, which must find its problems by their prompts.
    private static func rows(in context: SolverContext) throws(SettingsError) -> [Problem] {
        let family = task(in: context), training = family.searchedProblems(levels: context.levels)
        guard family.isGenerated else {
            return Array(training)
                + [Split.heldOut, .sealed].flatMap { split in
                    var stream = family.problems(split, levels: context.levels, key: libraryKey)
                    return stream.next(CountLimits.items)
                }
        }
        guard training.prefix(1).allSatisfy({ family.problem(asking: $0.prompt) != nil }) else {
            throw .noEffect(key: "solver.prequential", because: "task '\(family.card.slug)' cannot judge an answer by its question alone")
        }
        return []
    }

    /// A function that saves the notes that hold no evaluation problem, which even a training row may quote.
    private static func saving(to path: String, in context: SolverContext) throws -> @Sendable (Notebook) throws -> Void {
        if path.isEmpty { return { _ in } }
        let write = try files(for: "saveNotes", in: context).writer(to: path)
        guard let family = context.family else { return write }
        let evaluated = NoteGuard([], of: family, levels: context.levels)
        let notify = context.notify
        let hasWarned = Mutex(false)
        return { whole in
            var notebook = whole
            notebook.removeAll { note in
                let generated = family.isGenerated ? family.problem(asking: note.topic) : nil
                return evaluated.problem(in: note) != nil || generated?.split ?? .train != .train
            }
            if notebook.notes(of: .system).count < whole.notes(of: .system).count {
                hasWarned.withLock { warned in
                    if !warned { notify("warning: the system message quotes a held-out or sealed row, and is left out of \(path)") }
                    warned = true
                }
            }
            try write(notebook)
        }
    }
}
