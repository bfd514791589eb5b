import Autodidact
import Foundation
import SQLiteAccess
import Testing

@testable import RunStore

@Suite("Erasing the texts of runs")
struct ErasingTests {
    private static let runID = ScriptedRun.runID
    /// A prompt, a response, a verdict's feedback, the tokens of a turn and an example of the summary.
    private static let texts =
        ["Make 1", "🦦", "time-out", #""prompt":"1+1""#].map { Data($0.utf8) } + [NumberBlob.data([1, -2, 3] as [Int32])]

    /// A finished run with a report, and a part of one that a crash left.
    private func finished(in folder: URL) async throws -> RunStore {
        let run = try ScriptedRun(folder: folder), report = run.store.report(of: Self.runID)
        // Some builds of SQLite overwrite deleted rows by default, and others do not.
        try run.store.database.write("set up") { try $0.execute(sql: "PRAGMA secure_delete = OFF") }
        try await run.run()
        let reports = report.deletingLastPathComponent()
        try SystemDisk().createDirectory(reports)
        try Self.texts[0].write(to: report)
        try Self.texts[1].write(to: reports.appendingPathComponent(".\(report.lastPathComponent).\(UUID().uuidString)"))
        return run.store
    }

    /// The number of `texts` that are in any file of a folder.
    private func textsLeft(in folder: URL) throws -> Int {
        let files = try FileManager.default.subpathsOfDirectory(atPath: folder.path).map { folder.appendingPathComponent($0) }
        let contents = try files.filter { try $0.resourceValues(forKeys: [.isRegularFileKey]).isRegularFile == true }.map(SystemDisk().read)
        return Self.texts.count { text in contents.contains { $0.range(of: text) != nil } }
    }

    private func logSize(of store: RunStore) throws -> Int {
        try Data(contentsOf: URL(fileURLWithPath: store.database.path + "-wal")).count
    }

    @Test("leaves no text or token in any file, and keeps weights, decisions and figures")
    func erases() async throws {
        try await withFolder { folder in
            let store = try await finished(in: folder), id = Self.runID
            let before = (try store.runs(), try store.generations(of: id), try store.lineage(of: id), try store.incumbent(of: id))
            #expect(try textsLeft(in: folder) == Self.texts.count)
            try store.eraseTexts(ofRuns: [id])
            #expect(try textsLeft(in: folder) == 0)
            #expect(try (store.runs(), store.generations(of: id), store.lineage(of: id), store.incumbent(of: id)) == before)
            let old = Records.summary(3)
            let expected = RunSummary(
                before: old.before, after: old.after, comparison: old.comparison, examples: [], weightsHash: old.weightsHash,
                seconds: old.seconds, wallSeconds: old.wallSeconds)
            #expect(try store.summary(of: id) == expected && store.verify().findings.isEmpty && store.histograms(of: id).isEmpty)
            #expect(throws: StoreError.episodesNotKept(run: id, generation: 1)) { try store.episodes(of: id, generation: 1) }
        }
    }

    @Test("takes a quoted answer out of a caveat, and keeps the rest")
    func caveats() async throws {
        try await withFolder { folder in
            let run = try ScriptedRun(folder: folder), store = run.store, plain = "The model's answers miss the task's form"
            try await run.run(upTo: ScriptedRun.steps - 1)
            let caveats = #"{"caveats":["Always saying '\u0301it's 'a' 🦦' would be right for 40 %","\#(plain)"],"#
            let text = caveats + (try store.coding.text(of: Records.summary(3), record: "the summary")).dropFirst()
            try await run.ledger.finish(try store.coding.value(RunSummary.self, from: text, record: "the summary"))
            try store.eraseTexts(ofRuns: [Self.runID])
            #expect(try store.run(Self.runID).caveats == ["Always saying '…' would be right for 40 %", plain])
            #expect(try textsLeft(in: folder) == 0 && store.verify().findings.isEmpty)
        }
    }

    @Test("leaves other runs alone, and changes none if one is not finished")
    func others() async throws {
        try await withFolder { folder in
            let store = try await finished(in: folder), ledger = try store.ledger("otter-2"), episodes = Records.episodes(20)
            try await ledger.begin(
                Records.manifest("otter-2"), base: Records.snapshot(0), baseline: Records.evaluation(0), spent: Records.expense(0))
            try await ledger.commit(
                Records.generation(1, promoted: false, incumbent: 0, episodes: 20), episodes: episodes, promoted: nil,
                spent: Records.expense(1))
            try Data().write(to: store.report(of: "otter-2"))
            #expect(throws: StoreError.notFinished(run: "otter-2")) { try store.eraseTexts(ofRuns: [Self.runID, "otter-2"]) }
            #expect(throws: StoreError.invalidRunID("../x")) { try store.eraseTexts(ofRuns: [Self.runID, "../x"]) }
            #expect(try store.episodes(of: Self.runID, generation: 1) == episodes)
            try store.eraseTexts(ofRuns: [Self.runID])
            #expect(try store.episodes(of: "otter-2", generation: 1) == episodes && SystemDisk().exists(store.report(of: "otter-2")))
            #expect(try store.verify().findings.isEmpty)
        }
    }

    @Test("writes nothing if nothing is left to erase")
    func repeated() async throws {
        try await withFolder { folder in
            let store = try await finished(in: folder)
            try store.eraseTexts(ofRuns: [Self.runID, "deleted"])
            #expect(try logSize(of: store) == 0)
            // Opening commits, and a purge would empty the log again.
            let reopened = try RunStore(folder: folder), size = try logSize(of: store)
            try Data().write(to: store.report(of: Self.runID))
            try reopened.eraseTexts(ofRuns: [Self.runID, "deleted"])
            #expect(try size > 0 && logSize(of: store) == size && SystemDisk().exists(store.report(of: Self.runID)))
        }
    }

    @Test("removes the bytes of a deleted run, also under a name that was erased before", arguments: [false, true])
    func deleted(isDeleted: Bool) async throws {
        try await withFolder { folder in
            try RunStore(folder: folder).eraseTexts(ofRuns: [Self.runID])
            let store = try await finished(in: folder)
            if isDeleted { try store.deleteRun(Self.runID) }
            #expect(try textsLeft(in: folder) == Self.texts.count)
            try store.eraseTexts(ofRuns: [Self.runID])
            #expect(try textsLeft(in: folder) == 0)
        }
    }

    @Test("fails while a reader holds the old pages, and the next call finishes the work")
    func reader() async throws {
        try await withFolder { folder in
            let store = try await finished(in: folder)
            try store.database.write("set up") { try $0.execute(sql: "PRAGMA busy_timeout = 0") }
            let error = try store.database.read("hold a snapshot") { _ in
                #expect(throws: StoreError.self) { try store.eraseTexts(ofRuns: [Self.runID]) }
            }
            #expect(try error?.description.contains("write-ahead log, which is in use") == true && textsLeft(in: folder) > 0)
            try store.eraseTexts(ofRuns: [Self.runID])
            #expect(try textsLeft(in: folder) == 0)
        }
    }

    @Test("a call after any failure of the disk finishes the work", arguments: FaultyDisk.Fault.allCases)
    func failures(fault: FaultyDisk.Fault) async throws {
        var (call, failures, hasFailed) = (0, 0, true)
        while hasFailed {
            call += 1
            let disk = FaultyDisk(fault, at: call)
            try await withFolder { folder in
                let store = try await finished(in: folder)
                do { try RunStore(folder: folder, disk: disk).eraseTexts(ofRuns: [Self.runID]) } catch { failures += 1 }
                try store.eraseTexts(ofRuns: [Self.runID])
                #expect(try textsLeft(in: folder) == 0 && store.verify().findings.isEmpty)
            }
            hasFailed = disk.hasFailed
        }
        #expect(failures == call - 1 && failures > 5)
    }
}
