import Autodidact
import Composition
import Foundation
import Observability
import Reports
import RunStore
import Synchronization

/// The figures of a stored run for TensorBoard; for a stage of an improvement, those of the whole improvement.
struct StoredFigures {
    private let run: RunOverview
    private let store: RunStore
    private let improvement: ImprovementRecord?

    init(of run: RunOverview, in store: RunStore, stageOf improvement: ImprovementRecord?) {
        // A stage's command can be repeated by hand, and that run is not part of the improvement.
        let isStage = improvement?.stages.contains { $0.summary.runID == run.id } == true
        (self.run, self.store, self.improvement) = (run, store, isStage ? improvement : nil)
    }

    /// Writes a new event file atomically, and returns its path.
    func write(to folder: TensorBoardFolder) throws -> URL {
        let bytes = Mutex(Data()), start = improvement?.createdAt ?? run.manifest.createdAt
        let log = TensorBoardLog(time: start) { record in bytes.withLock { $0 += record } }
        if let improvement {
            try log.add(improvement, in: store)
        } else {
            let end = try log.add(run: run.id, in: store, from: start)
            if run.state == .finished { log.receive(.finished(try store.summary(of: run.id)), time: end) }
        }
        let file = try folder.newFile(of: improvement?.id ?? run.id)
        try SystemDisk().writeAtomically(bytes.withLock { $0 }, to: file)
        return file
    }
}

extension TensorBoardLog {
    /// Adds the stages that an improvement has finished, one step each, and its result if it has one.
    func add(_ improvement: ImprovementRecord, in store: RunStore) throws {
        // Runs that the user has deleted since are left out.
        let kept = Set(try store.runs().map(\.id))
        var time = improvement.createdAt
        for stage in improvement.stages where kept.contains(stage.summary.runID) {
            time = try add(run: stage.summary.runID, in: store, from: time)
        }
        if let result = improvement.result { add(result, time: max(time, improvement.createdAt + improvement.seconds)) }
    }

    /// Adds the accuracy on the test rows before and after an improvement; a predictor that won has a tag of its own.
    func add(_ result: ImprovementResult, time: Double) {
        add(["test/accuracy": result.before.accuracy.value], step: 0, time: time)
        let tag = result.winner == nil ? "test/accuracy" : "test/predictor_accuracy"
        add([tag: result.after.accuracy.value], step: result.stages.count, time: time)
    }

    /// Adds the generations of a run at the times that their durations give, and returns the last of these.
    fileprivate func add(run id: String, in store: RunStore, from start: Double) throws -> Double {
        var time = start
        add(baseline: try store.baseline(of: id), time: time)
        for record in try store.generations(of: id) {
            time += record.seconds.total
            add(record, time: time)
        }
        return time
    }
}
