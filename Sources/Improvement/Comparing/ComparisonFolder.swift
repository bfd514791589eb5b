import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary

/// The state of an unfinished comparison.
struct ComparisonRecord: Sendable, Codable {
    /// The tokens of each contestant.
    let tokens: Int
    /// The base on all test rows.
    let base: ContestantOutcome
    /// The contestants that have finished.
    var outcomes: [ContestantOutcome] = []
    /// The seconds spent up to this record.
    var seconds = 0.0
    /// Whether responses have room for steps before their result; nil in older records, whose contestants had none.
    var leavesRoom: Bool? = true
}

/// The folder of a comparison in a store: the rows of its job, its plot, and its record until it is finished.
///
/// Its name is a digest of everything that decides the result, so an equal request finds the record.
struct ComparisonFolder {
    let store: RunStore
    private let url: URL
    /// The name of an empty file that marks an unfinished comparison by its arguments alone.
    private let marker: String
    private var disk: SystemDisk { SystemDisk() }

    var id: String { url.lastPathComponent }
    var jobFile: URL { url.appendingPathComponent("task.job") }
    var preferencesFile: URL { url.appendingPathComponent("preferences.jsonl") }
    var plotFile: URL { url.appendingPathComponent("plot.svg") }
    private var recordFile: URL { url.appendingPathComponent("unfinished.json") }

    init(of arena: Arena, in store: RunStore) throws {
        // Verdicts are recorded by position, so a comparison that leaves other rows out is another one.
        var taskHash = (arena.task.file?.contentHash ?? "") + arena.task.omitted.sorted().joined()
        // An earlier release may have begun it, whose jobs kept no columns for a user's program.
        if let job = arena.task.prepared?.job, job.withoutColumns != job {
            let earlier = ContentHash.hexadecimal(of: try job.withoutColumns.file())
            if FileManager.default.fileExists(atPath: Self(of: arena, taskHash: earlier, in: store).recordFile.path) { taskHash = earlier }
        }
        self.init(of: arena, taskHash: taskHash, in: store)
    }

    private init(of arena: Arena, taskHash: String, in store: RunStore) {
        var request = arena.request
        request.output = nil
        let parts = [Versions.engine, arena.exactModel, arena.family.verifier.version, taskHash, arena.preferences?.file.contentHash ?? ""]
        let digest = ContentHash.hexadecimal(of: (parts + request.arguments).joined(separator: "\n"))
        self.store = store
        url = store.folder.appendingPathComponent("comparisons/compare-\(digest.prefix(12))")
        let command = ContentHash.hexadecimal(of: request.arguments.joined(separator: "\n"))
        marker = "command-\(command.prefix(12))"
    }

    /// Creates the folder, with the files of a job.
    func create(for arena: Arena) throws {
        try disk.createDirectory(url)
        try disk.writeAtomically(Data(), to: url.appendingPathComponent(marker))
        guard let prepared = arena.task.prepared else { return }
        try StoredImages(in: jobFile.deletingLastPathComponent()).keep(prepared.job.images)
        try disk.writeAtomically(Data(try prepared.job.file()), to: jobFile)
        if let preferences = prepared.preferences { try disk.writeAtomically(Data(preferences), to: preferencesFile) }
    }

    /// The folder that the same command left unfinished with another program version, model, verifier or rows; nil if there is none.
    func outdated() throws -> URL? {
        let parent = url.deletingLastPathComponent()
        guard disk.exists(parent) else { return nil }
        let others = try disk.contents(of: parent).filter { $0 != id }.map { parent.appendingPathComponent($0) }
        return others.first { disk.exists($0.appendingPathComponent(marker)) }
    }

    /// The record of an interrupted comparison; nil if there is none.
    func record() throws -> ComparisonRecord? {
        guard disk.exists(recordFile) else { return nil }
        do { return try JSONDecoder().decode(ComparisonRecord.self, from: try disk.read(recordFile)) } catch is DecodingError {
            throw BadInput("\(recordFile.path) is damaged; remove it to start the comparison anew")
        }
    }

    func save(_ record: ComparisonRecord) throws { try disk.writeAtomically(try JSONEncoder().encode(record), to: recordFile) }

    func removeRecord() throws {
        try disk.remove(url.appendingPathComponent(marker))
        try disk.remove(recordFile)
    }
}
