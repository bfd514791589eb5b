import Autodidact
import RunStore
import TaskLibrary
import Texts

/// The task of an evaluation as each of its models answers it.
///
/// On recognised rows a trained model keeps its own instruction, labels and token limit, as in `apply`. Another model gets those of the
/// trained one, as the base of an improvement does, or else those of the rows.
struct EvaluatedTask {
    private let opened: OpenedTask
    /// The card of each model; nil if it has learned no file.
    private let cards: [JobCard?]
    private let results: [TrainedResult?]
    /// The token limit that the user or a model of numbers has set.
    private let limit: Int?
    private let isTest: Bool

    /// - Parameter adapter: The exported adapter of the first model.
    init(_ request: TaskRequest, for models: [TrainedResult?], adapter: TrainedResult?, host: ProgramHost) async throws {
        results = [adapter ?? models[0]] + models.dropFirst()
        cards = try results.map { try $0?.card() }
        limit = request.maximumTokens ?? host.pluginModel?.responseTokens
        isTest = request.test != nil
        var reading = try TaskReading(for: [adapter] + models)
        reading.learned = cards.compactMap(\.self).first
        if let path = request.test {
            opened = try await host.testRows(of: request, in: path, for: reading)
        } else {
            opened = try await host.task(try Self.request(request, of: models[0]), for: reading)
        }
        for case let card? in cards where !card.job.labels.isEmpty {
            let labels = Set(card.job.labels)
            let unknown = (opened.rows as? JobTask)?.job.answered(.heldOut).compactMap(\.response).filter { !labels.contains($0) } ?? []
            guard let first = unknown.first else { continue }
            host.environment.notify(
                "note: run \(card.runID.shown) has not learned the label of \(counted(unknown.count, "row")), such as '\(first.shown)'")
        }
    }

    /// The task of the model at a place.
    func task(of place: Int) throws -> OpenedTask {
        guard let card = card(of: place), isTest || opened.prepared != nil else {
            return try opened.with(maximumTokens: limit ?? 0)
        }
        var task = opened
        if let job = opened.rows as? JobTask, job.job.header.kind == card.job.kind {
            task = opened.with(rows: job.with(labels: card.job.labels))
        }
        // Another tokenizer may need more tokens for a label, and the labels end the responses anyway.
        let learned = cards[place] == nil && !card.job.labels.isEmpty ? 0 : card.maximumTokens
        return try task.with(maximumTokens: limit ?? learned)
    }

    /// The system message of the model at a place; nil if it keeps its own.
    func instruction(of place: Int) -> String? {
        guard results[place] == nil, let prepared = opened.prepared else { return nil }
        return card(of: place)?.instruction ?? prepared.instruction
    }

    private func card(of place: Int) -> JobCard? { cards[place] ?? cards.compactMap(\.self).first }

    /// The request, with a run's own built-in task if it names none.
    private static func request(_ given: TaskRequest, of model: TrainedResult?) throws(BadInput) -> TaskRequest {
        guard given.name == nil, let run = model?.run else { return given }
        guard run.manifest.taskFile == nil else {
            throw BadInput("run \(run.id) learned from a file; name new rows with --test FILE, or its own file with --task FILE")
        }
        var request = given
        request.name = run.manifest.task
        return request
    }
}
