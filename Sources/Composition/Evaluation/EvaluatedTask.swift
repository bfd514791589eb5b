import Autodidact
import RunStore
import Systems
import TaskLibrary
import Texts

/// The task of an evaluation as each of its models answers it.
///
/// On recognised rows a trained model keeps its own instruction, labels and token limit, as in `apply`. Another model gets those of the
/// trained one, as the base of an improvement does, or else those of the rows.
struct EvaluatedTask {
    private var opened: OpenedTask
    /// The card of each model; nil if it has learned no file.
    private let cards: [JobCard?]
    private let results: [TrainedResult?]
    /// The token limit that the user or a model of numbers has set.
    private let limit: Int?
    private let isTest: Bool
    /// The end of each prompt, by the place of a model that learned each row as one user's message, as in job files of format 1.
    private var flatEndings: [Int: String] = [:]

    /// - Parameters:
    ///   - adapter: The exported adapter of the first model.
    ///   - settings: The assignments of the evaluation, which may name rewards.
    init(
        _ request: TaskRequest, for models: [NamedModel], adapter: TrainedResult?, settings: [String], overlong: OverlongRule,
        host: ProgramHost
    ) async throws {
        let firstCard = try adapter == nil ? models[0].card : adapter?.card()
        results = [adapter ?? models[0].result] + models.dropFirst().map(\.result)
        cards = [firstCard] + models.dropFirst().map(\.card)
        limit = request.maximumTokens ?? host.pluginModel?.responseTokens
        isTest = request.test != nil
        let hasWinner = models.contains { $0.winner != nil }
        var reading = try TaskReading(for: hasWinner ? [adapter] : [adapter] + models.map(\.result))
        for model in models where hasWinner { reading.known = try model.knownRows().merging(reading.known) }
        reading.hasProgramReward = try StatedReward.hasProgram(among: settings)
        reading.learned = cards.compactMap(\.self).first
        if let path = request.test {
            opened = try await host.testRows(of: request, in: path, for: reading)
        } else if hasWinner {
            opened = try await host.task(recognising: try Self.request(request, of: models[0]), levels: [], for: reading)
        } else {
            opened = try await host.task(try Self.request(request, of: models[0]), for: reading)
        }
        opened.overlongRule = overlong
        let tested = isTest ? opened.rowTask?.table.problems.map(\.problem).filter { $0.split == .heldOut } ?? [] : []
        if case let chosen = reading.known.count(tested, in: .heldOut), chosen > 0 {
            host.environment.notify(
                "note: \(counted(chosen, "row")) of the test helped to choose the model, so the figures can look better than they are")
        }
        for case (let card?, let improvement) in zip(cards, models.map(\.improvement)) where !card.job.labels.isEmpty {
            let labels = Set(card.job.labels)
            let unknown = (opened.rows as? JobTask)?.job.answered(.heldOut).compactMap(\.response).filter { !labels.contains($0) } ?? []
            guard let first = unknown.first else { continue }
            let name = improvement.map { "improvement \($0)" } ?? "run \(card.runID.shown)"
            host.environment.notify("note: \(name) has not learned the label of \(counted(unknown.count, "row")), such as '\(first.shown)'")
        }
    }

    /// Prompts each model as `apply` does, and finds the test rows and recognised rows that exceed the context of one.
    ///
    /// - Parameter policies: Nil at the place of a predictor, which cuts long inputs itself.
    /// - Returns: Whether a task has changed.
    mutating func fit(to policies: [(any Policy)?], notify: (String) -> Void) throws -> Bool {
        guard isTest || opened.prepared != nil else { return false }
        let heldOut = opened.count(.heldOut, levels: [])
        for case (let place, let policy?) in policies.enumerated() {
            if let card = cards[place], card.isRecognised, card.job.columns.isFlat == true {
                let isPlain = try card.job.kind != .preferences && policy.hasPlainPrompts()
                flatEndings[place] = isPlain ? "\n" : ""
            }
            try opened.settleOverlong(in: .heldOut, for: policy, asked: try task(of: place), notify: notify)
        }
        return opened.count(.heldOut, levels: []) != heldOut || !flatEndings.isEmpty
    }

    /// The splits whose prompts must fit into the context of each model.
    func checkedSplits(of task: OpenedTask) -> [Split] { opened.unsettled(isTest || task.rows is JobTask ? [.heldOut] : Split.allCases) }

    /// The task of the model at a place.
    func task(of place: Int) throws -> OpenedTask {
        guard let card = card(of: place), isTest || opened.prepared != nil else {
            return try opened.with(maximumTokens: limit ?? 0)
        }
        var task = opened
        if let job = opened.rows as? JobTask, job.job.header.kind == card.job.kind {
            let prompted = flatEndings[place].map { Self.flattened(job, ending: $0) } ?? job
            task = opened.with(rows: prompted.with(labels: card.job.labels))
        }
        // Another tokenizer may need more tokens for a label, and the labels end the responses anyway.
        let hasOthersLabels = cards[place] == nil && !card.job.labels.isEmpty
        let learned = hasOthersLabels || !card.hasLanguageModel ? 0 : card.maximumTokens
        return try task.with(maximumTokens: limit ?? learned)
    }

    /// The system message of the model at a place; nil if it keeps its own.
    func instruction(of place: Int) -> String? {
        guard results[place] == nil, let prepared = opened.prepared else { return nil }
        return card(of: place)?.instruction ?? prepared.instruction
    }

    private func card(of place: Int) -> JobCard? { cards[place] ?? cards.compactMap(\.self).first }

    /// The rows as one user's message each; their transcripts stay, and so the ids by which two models are paired.
    private static func flattened(_ task: JobTask, ending: String) -> JobTask {
        var job = task.job
        for (index, row) in job.rows.enumerated() {
            let isComplete = ending.isEmpty || row.prompt.hasSuffix(ending)
            job.rows[index].conversation = isComplete ? nil : AskedConversation([ConversationTurn(.user, row.prompt + ending)])
        }
        return JobTask(job, verifier: task.rowVerifier)
    }

    /// The request, with a run's own built-in task if it names none.
    private static func request(_ given: TaskRequest, of model: NamedModel) throws(BadInput) -> TaskRequest {
        let stored = model.result?.run
        guard given.name == nil, stored != nil || model.winner != nil else { return given }
        guard let run = stored, run.manifest.taskFile == nil else {
            let name = model.improvement.map { "improvement \($0)" } ?? "run \(stored?.id ?? model.name)"
            throw BadInput("\(name) learned from a file; name new rows with --test FILE, or its own file with --task FILE")
        }
        var request = given
        request.name = run.manifest.task
        return request
    }
}
