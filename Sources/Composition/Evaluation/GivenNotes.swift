import Autodidact
import TaskLibrary

/// A user's file of notes with which a model is evaluated.
struct GivenNotes: Sendable {
    let path: String
    let notebook: Notebook

    /// Reads the notes, and refuses them if they hold a problem that is held out.
    ///
    /// - Throws: `BadInput`, or `LoopError.noProblems`.
    init(file path: String, for task: OpenedTask, levels: [Int], problems: Int) throws {
        (self.path, notebook) = (path, try Notebook(file: path))
        var settings = RunSettings()
        (settings.levels, settings.evaluation) = (levels, EvaluationSettings(problems: problems, sealedProblems: 0))
        do {
            try notebook.checkIsFree(ofEvaluationsOf: task.family, settings: settings, file: path)
        } catch let error as BadInput where task.file != nil && !(task.rows is JobTask) {
            throw BadInput("\(error), or, if 'autodidact improve' wrote the notes, name its task.job with --task, which has its splits")
        }
    }
}

/// A measured model as it answers: with its notes, if it has any.
struct AnsweringModel: Sendable {
    let policy: any Policy
    /// The name in results, such as `seedling + notes.md`.
    let name: String
    /// Identifies the weights together with the notes.
    let weightsHash: String

    /// The model as it is.
    init(_ measured: MeasuredPolicy, named name: String) {
        policy = measured.policy
        self.name = name
        weightsHash = measured.weightsHash
    }

    /// The model as a run of notes measures it, where an endpoint's responses are not held to a task's labels.
    ///
    /// A compared model gets only the system message, as the base of an improvement does.
    init(_ measured: MeasuredPolicy, named name: String, with notes: GivenNotes, isCompared: Bool) {
        let notebook = isCompared ? Notebook(notes.notebook.notes(of: .system)) : notes.notebook
        policy = NotedPolicy(measured.bare, notebook: notebook, isAtEndpoint: measured.endpoint != nil)
        self.name = name + (isCompared ? "" : " + " + notes.path)
        weightsHash = notebook.notes.isEmpty ? measured.weightsHash : ContentHash.hexadecimal(of: measured.weightsHash + notebook.text)
    }
}
