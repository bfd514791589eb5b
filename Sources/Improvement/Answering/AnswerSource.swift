import Autodidact
import Composition
import Reports
import RunStore
import TaskLibrary
import Texts

/// A model that is to answer rows, with the job that it has learned, before its weights are read.
struct AnswerSource {
    /// The two kinds of model, which are opened in different ways.
    enum Model {
        case predictor(Winner)
        case languageModel(ResolvedModel)
    }

    /// The name that the user gave.
    let name: String
    let model: Model
    /// Nil if it has learned no file.
    let card: JobCard?
    let options: ResolvedModel.Options
    let uses8BitEncoders: Bool
    /// Whether a run that no test has calibrated is calibrated when it is opened, which answers up to 200 held-out rows.
    var calibrates = true
    /// The run of a language model; nil for other models.
    let run: RunOverview?

    /// Resolves a name, downloads its model if necessary, and refuses one that gives no single responses.
    init(
        named name: String, for options: ResolvedModel.Options = ResolvedModel.Options(), uses8BitEncoders: Bool = false,
        environment: RunEnvironment
    ) async throws {
        let named = try NamedModel(name, for: options, prefersRuns: true, in: environment)
        self.name = name
        self.options = options
        self.uses8BitEncoders = uses8BitEncoders
        card = named.card
        run = named.result?.run
        if let winner = named.winner {
            model = .predictor(winner)
            return
        }
        if uses8BitEncoders { throw Winner.refusalOf8BitEncoders }
        let resolved = try await named.languageModel(in: environment)
        model = .languageModel(resolved)
        guard let run else {
            if card?.isPlayed == true {
                throw BadInput("'\(name.shown)' learned episodes, and apply gives single responses; serve it, and let your agent call it")
            }
            if try resolved.judgeCard() != nil {
                throw BadInput("'\(name.shown)' is a judge, which writes no answers; name it with --critic")
            }
            return
        }
        try run.manifest.checkAnswers(for: "apply")
        if try run.manifest.modelPlugin() != nil {
            throw BadInput("run \(run.id) trained a model of numbers; export it with --model DIR, and give apply that folder")
        }
        if let harness = run.manifest.taskFile?.harness {
            throw BadInput(
                "run \(run.id) learned episodes with \(harness.option), and apply gives single responses; start "
                    + "'autodidact serve \(run.id)' and let your agent call it")
        }
    }

    /// The path of the user's file that a run learned from, if it has moved or changed and the store has no copy; else nil.
    func lostTaskFile(in store: RunStore) throws -> String? {
        guard let run, let file = run.manifest.taskFile, store.jobFile(of: run.manifest) == nil else { return nil }
        return try file.isLost() ? file.path : nil
    }

    /// Nil if a predictor answers.
    var languageModel: ResolvedModel? { if case .languageModel(let model) = model { model } else { nil } }

    /// A name that keeps its meaning: an id in the store, or the absolute path of an export.
    var exactName: String {
        switch model {
        case .predictor(let winner): winner.name
        case .languageModel(let model): model.result?.name ?? model.exactName
        }
    }

    /// The confinement of the programs that its task runs.
    var confinement: Confinement { run?.manifest.isUnconfined == true ? .none : .sandbox }

    /// Whether the model got each row as one user's message, as in releases before conversations.
    var isFlat: Bool { card?.job.columns.isFlat ?? run.map { $0.manifest.rows == nil } ?? false }

    /// The columns and the kind of the rows that the model learned from.
    var header: (columns: JobColumns, kind: JobKind) {
        if let card { return (card.job.columnsOfNewRows, card.job.kind) }
        // The user's notes may describe the rows in place of a card.
        let notebook = options.notebook
        var columns = JobColumns(prompt: notebook?.promptColumns ?? [])
        columns.isFlat = isFlat
        columns.isTaskFile = true
        // A model that has learned nothing here gets the images of the rows, and refuses them if it cannot see.
        if run == nil { columns.images = [] }
        if notebook?.answerForm == .offsets { columns.keepsText = true }
        if notebook?.answerForm == .calculations { return (columns, .calculations) }
        // A model that has learned nothing here is shown the choices of rows that have some.
        return (columns, run == nil ? .choices : .shortAnswers)
    }
}

extension Notebook {
    /// Records the facts about a job without which `apply` would give wrong answers with these notes.
    mutating func describe(_ job: Job.Header) {
        let hasOffsets = job.columnsOfNewRows.keepsText == true
        answerForm = hasOffsets ? .offsets : job.kind == .calculations ? .calculations : nil
        promptColumns = hasOffsets ? job.columns.prompt : []
    }
}
