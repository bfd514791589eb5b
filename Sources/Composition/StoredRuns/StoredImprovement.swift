import Autodidact
package import Reports
package import RunStore

/// An improvement as the commands that use its result see it: its stages, its state and its result.
package struct StoredImprovement: Sendable {
    package let folder: ImprovementFolder
    /// Seconds since 1970.
    package let createdAt: Double
    /// The model, as the user named it.
    package let model: String
    /// The names of the language model and of the predictor that it continues, if any.
    let continued: [String]
    /// The seconds that it has spent.
    package let seconds: Double
    package let state: RunState
    /// The runs of its stages that the store has, the newest first; interrupted attempts are among them.
    package let stages: [RunOverview]
    /// The result of the final test; nil until it is finished.
    package let result: ImprovementResult?

    /// The id of the improvement.
    package var id: String { folder.id }

    /// An improvement in the JSON list of a store's improvements.
    package struct Entry: Encodable, Sendable {
        /// The id by which commands name it.
        let id: String
        /// Whether it is running, was interrupted, or has finished its final test.
        let state: RunState
        /// The model, as the user named it.
        let model: String
        /// The seconds that it has spent.
        let seconds: Double
        /// The ids of its stages, the newest first; empty if it trained no language model.
        let runs: [String]
        /// The result of the final test; absent until it is finished.
        let result: ImprovementResult?
    }

    package var entry: Entry { Entry(id: id, state: state, model: model, seconds: seconds, runs: stages.map(\.id), result: result) }

    /// Reads an improvement; `runs` are all runs of the store.
    init(_ folder: ImprovementFolder, among runs: [RunOverview], in store: RunStore) throws {
        let record = try folder.record(as: Record.self)
        let recorded = Set(record.stages.map(\.summary.runID))
        self.folder = folder
        createdAt = record.createdAt
        model = record.request.model ?? record.exactModel
        continued = [record.request.from, record.request.fromWinner].compactMap(\.self)
        seconds = record.seconds
        state = try record.result != nil ? .finished : store.isLocked(folder.id) ? .running : .interrupted
        // The commands that repeat the stages are printed at the end, so a run after the last stage is the user's own.
        let using = folder.runs(among: runs)
        let hasEnded = record.result != nil
        stages = using.drop { hasEnded && !recorded.contains($0.id) }.filter { recorded.contains($0.id) || $0.state != .finished }
        result = record.result.map(folder.located)
    }

    /// The result.
    ///
    /// - Throws: `BadInput` if the improvement is not finished.
    package func finishedResult() throws(BadInput) -> ImprovementResult {
        guard let result else { throw BadInput("improvement \(id) is not finished; finish it with 'autodidact improve --resume \(id)'") }
        return result
    }

    /// The id of the run that holds its language model.
    ///
    /// - Throws: `BadInput` if the improvement is not finished, or trained none.
    func resultRunID() throws(BadInput) -> String {
        let runID = try finishedResult().runID
        if runID.isEmpty { throw Winner.refusal(of: "improvement \(id)") }
        return runID
    }

    /// Whether the run is one of its stages.
    package func hasStage(_ runID: String) -> Bool { stages.contains { $0.id == runID } }

    /// The fields of `record.json` that are read here.
    private struct Record: Decodable {
        struct Stage: Decodable {
            let summary: ImprovementResult.Stage
        }

        struct Request: Decodable {
            let model: String?
            let from: String?
            let fromWinner: String?
        }

        let createdAt: Double
        let request: Request
        let exactModel: String
        let stages: [Stage]
        let seconds: Double
        let result: ImprovementResult?
    }
}

extension RunStore {
    /// All improvements, the newest first; `notify` gets the error of each one that cannot be read, which is left out.
    package func improvements(notify: (String) -> Void) throws -> [StoredImprovement] {
        try improvements(in: Array(try ImprovementFolder.all(in: self).reversed()), among: try runs(), notify: notify)
    }

    /// The same for some folders, whose stages are looked up in `runs`.
    func improvements(in folders: [ImprovementFolder], among runs: [RunOverview], notify: (String) -> Void) throws -> [StoredImprovement] {
        try folders.compactMap { folder in
            do {
                return try StoredImprovement(folder, among: runs, in: self)
            } catch let error as BadInput {
                notify("warning: improvement \(folder.id) is skipped: \(error)")
                return nil
            }
        }
    }

    /// The improvement that a run is a stage of; nil for other runs.
    package func improvement(withStage run: RunOverview) throws -> StoredImprovement? {
        guard let folder = ImprovementFolder(withJobOf: run.manifest, in: self) else { return nil }
        let improvement = try StoredImprovement(folder, among: try runs(), in: self)
        return improvement.hasStage(run.id) ? improvement : nil
    }
}
