import Autodidact
import LanguageModel
import RunStore
import Systems
import TaskLibrary

/// A model of an evaluation, before anything is downloaded or opened.
struct EvaluatedModel {
    /// The name that the user gave.
    let name: String
    /// The predictor that answers; nil if a language model does.
    let winner: Winner?
    /// The run or the export of the language model; nil for other models.
    let result: TrainedResult?
    /// Nil if it has learned no file.
    let card: JobCard?

    init(named name: String, winner: Winner?, in environment: RunEnvironment) throws {
        let result = try winner == nil ? environment.result(named: name) : nil
        self.name = name
        self.winner = winner
        self.result = result
        card = try winner?.card ?? result?.card()
    }

    /// The name of the improvement that it was named as; nil for other models, also for a stage that is named by its own id.
    var improvement: String? {
        guard let run = result?.run else { return winner?.name }
        return run.id.hasPrefix(name) ? nil : card?.improvement
    }

    /// Its run, or that of the language model beside its predictor; nil if the store has none.
    var storedRunID: String? { result?.run?.id ?? winner?.storedRunID }

    /// The rows that it was trained, validated or tested on.
    func knownRows() throws -> KnownRows { try winner?.knownRows() ?? result?.knownRows() ?? KnownRows() }
}

extension EvalRequest {
    /// The one or two named models; an improvement stands for its winner, unless the task or an option needs its language model.
    func evaluatedModels(takingWinners: Bool, in environment: RunEnvironment) throws -> [EvaluatedModel] {
        let names = [model, compare].compactMap(\.self)
        // Without a task, a winner as the first model asks for rows, and any other model takes a built-in task.
        let hasRows = try task.isFile || task.test != nil || (task.name == nil && environment.winner(named: model) != nil)
        let isPlain = takingWinners && hasRows && task.harness == nil && !settings.contains { TaskForm.owns($0) }
        let isAltered = adapter != nil || notes != nil
        let winners = try names.map { name -> Winner? in
            guard isPlain, !isAltered || name != model else { return nil }
            return try environment.winner(named: name)
        }
        // If one side is a language model, these options are meant for that.
        let setsEngine = precision != nil || uses8BitWeights || conversation != ConversationFormat.automatic
        let needsLanguageModels = setsEngine && winners.allSatisfy { $0 != nil }
        if uses8BitEncoders, needsLanguageModels || winners.allSatisfy({ $0 == nil }) { throw Winner.refusalOf8BitEncoders }
        return try zip(names, winners).map { try EvaluatedModel(named: $0, winner: needsLanguageModels ? nil : $1, in: environment) }
    }
}
