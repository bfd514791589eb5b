import Autodidact
import Foundation
import Reports
import RunStore
import Testing

@testable import Composition
@testable import Improvement

@Suite("An improvement in a store")
struct StoredImprovementTests {
    private let scratch: Scratch
    private let store: RunStore
    private let environment = RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()))
    private let folder: ImprovementFolder

    /// A store with an improvement that was killed in its first stage.
    init() throws {
        scratch = try Scratch()
        store = try scratch.store()
        let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-2")
        let record = try Data(contentsOf: fixtures.appendingPathComponent("killed.json"))
        folder = try ImprovementFolder(creating: try JSONDecoder().decode(ImprovementRecord.self, from: record).id, in: store)
        try record.write(to: folder.recordFile)
        try FileManager.default.copyItem(at: fixtures.appendingPathComponent("task.job"), to: folder.jobFile)
    }

    @Test("an unfinished one is listed and is the last entry, gives no model, and is deleted only if no process holds it")
    func unfinished() throws {
        #expect(try store.improvements { Issue.record("\($0)") }.map(\.state) == [.interrupted])
        guard case .improvement(let last, nil) = try store.entry(named: "last") else { throw BadInput("last is not the improvement") }
        #expect(last.id == folder.id)
        let refusal = #expect(throws: BadInput.self) { try store.run(named: folder.id) }
        #expect(refusal?.description.contains("improve --resume") == true)
        try store.holdingLock(of: folder.id) {
            let held = try store.improvements { _ in }
            #expect(held.map(\.state) == [.running])
            #expect(throws: StoreError.self) { try store.delete(named: folder.id, storeOption: "") }
        }
        #expect(try store.delete(named: folder.id, storeOption: "").improvement == folder.id)
        #expect(!FileManager.default.fileExists(atPath: folder.url.path))
    }

    @Test("the time alone names an improvement unless it begins the id of a run, and must be unique")
    func prefixes() async throws {
        let time = String(folder.id.prefix(15))
        for name in [time, time + "-imp"] {
            guard case .improvement(let found, nil) = try store.entry(named: name) else { throw BadInput("\(name) is no improvement") }
            #expect(try found.id == folder.id && store.has(name))
        }
        #expect(try !store.has("") && !store.has("19990101"))

        let run = try await ImprovementRequest.resume("last", in: store, environment: environment).runID
        let other = try ImprovementFolder(creating: run.prefix(15) + "-improve-other", in: store)
        try FileManager.default.copyItem(at: folder.recordFile, to: other.recordFile)
        #expect(try ImprovementFolder(ifNamed: String(run.prefix(15)), in: store) == nil)

        for name in ["19990101-000000-improve-a", "19990101-000001-improve-b"] {
            try FileManager.default.copyItem(at: folder.recordFile, to: try ImprovementFolder(creating: name, in: store).recordFile)
        }
        let refusal = #expect(throws: BadInput.self) { try store.entry(named: "19990101") }
        #expect(refusal?.description.contains("more than one improvement") == true)
    }

    @Test("deleting removes the rows of a run that was killed before its first commit, but not those of a run that is starting")
    func orphans() throws {
        for id in ["killed", "starting"] { try SystemDisk().createDirectory(store.taskFolder(of: id)) }
        try store.holdingLock(of: "killed") {}
        try store.holdingLock(of: "starting") { _ = try store.delete(named: folder.id, storeOption: "") }
        #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path("store/tasks")) == ["starting"])
    }

    @Test("deleting leaves a user's own entries in the folder of tasks")
    func foreignEntries() throws {
        for name in ["mine", "my rows"] { try SystemDisk().createDirectory(store.taskFolder(of: name)) }
        _ = try store.delete(named: folder.id, storeOption: "")
        #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path("store/tasks")).sorted() == ["mine", "my rows"])
    }

    @Test("a deletion that was killed after its transaction is completed by the same call")
    func interruptedDeletion() throws {
        try SystemDisk().createDirectory(store.taskFolder(of: "killed"))
        try store.holdingLock(of: "killed") {}
        #expect(try store.delete(named: "killed", storeOption: "").deleted == "killed")
        #expect(!SystemDisk().exists(store.taskFolder(of: "killed")))
    }

    @Test("an unreadable record of another improvement stops a deletion, and a damaged one is reported")
    func otherRecords() throws {
        let other = try ImprovementFolder(creating: "20200101-000000-improve-other", in: store)
        try SystemDisk().createDirectory(other.recordFile)
        #expect(throws: DiskError.self) { try store.delete(named: folder.id, storeOption: "") }
        try FileManager.default.removeItem(at: other.recordFile)
        try Data("{".utf8).write(to: other.recordFile)
        var notes: [String] = []
        _ = try store.delete(named: folder.id, storeOption: "") { notes.append($0) }
        #expect(notes.count == 1 && notes[0].contains("is damaged"))
    }

    @Test("last stands for all stages of the newest improvement")
    func stagesOfLast() async throws {
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)
        let stage = try #require(try folder.record().stages.first)
        let second = try await stage.request.run(in: store, environment: environment).manifest.runID
        #expect(try store.runIDs(named: "last") == [second])
        // Makes the second run the recorded stage.
        let record = try String(contentsOf: folder.recordFile, encoding: .utf8)
        try Data(record.replacing(result.runID, with: second).utf8).write(to: folder.recordFile)
        #expect(try store.runIDs(named: "last") == [second, result.runID])
    }

    @Test("a damaged one is reported in the list, and can be deleted")
    func damaged() throws {
        try Data("{".utf8).write(to: folder.recordFile)
        var notes: [String] = []
        #expect(try store.improvements { notes.append($0) }.isEmpty)
        #expect(notes.count == 1 && notes[0].contains("is damaged"))
        _ = try store.delete(named: folder.id, storeOption: "")
        #expect(try ImprovementFolder.all(in: store).isEmpty)
    }

    @Test("a finished one stands for its tested run; a repeated stage is not deleted with it, and takes it along as its last run")
    func finished() async throws {
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)
        #expect(try store.run(ifNamed: String(folder.id.dropLast()))?.id == result.runID)
        #expect(try ParentRun(folder.id, in: store).manifest.runID == result.runID)

        let stage = try #require(try folder.record().stages.first)
        let repeated = try await stage.request.run(in: store, environment: environment).manifest
        guard case .run(let last) = try store.entry(named: "last") else { throw BadInput("last is not the repeated stage") }
        #expect(last.id == repeated.runID)
        let refusal = #expect(throws: BadInput.self) { try store.delete(named: folder.id, storeOption: "") }
        #expect(refusal?.description.contains("runs delete \(repeated.runID)") == true)
        #expect(try store.runs().count == 2)

        #expect(try store.delete(named: result.runID, storeOption: "").improvement == nil)
        #expect(try store.delete(named: repeated.runID, storeOption: "").improvement == folder.id)
        #expect(try ImprovementFolder.all(in: store).isEmpty)
    }
}
