import Autodidact
import Composition
import Foundation
import RunStore
import SQLiteAccess
import Synchronization
import TaskLibrary

@testable import Improvement

/// A folder of a test's own, with the files that it writes and a store.
final class Scratch: Sendable {
    let folder = FileManager.default.temporaryDirectory.resolvingSymlinksInPath().appendingPathComponent("autodidact-\(UUID().uuidString)")

    static let models = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../Models").standardized.path

    init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(at: folder) }

    func path(_ name: String) -> String { folder.appendingPathComponent(name).path }

    @discardableResult
    func write(_ name: String, _ lines: [String]) throws -> String {
        try Data(lines.map { $0 + "\n" }.joined().utf8).write(to: folder.appendingPathComponent(name))
        return path(name)
    }

    /// A file of 200 rows whose sign tells the label.
    func signs(_ name: String = "signs.csv") throws -> String {
        try write(name, ["text,label"] + (0..<200).map { "\($0) \($0 % 2 == 0 ? "+ 1,sum" : "* 1,times")" })
    }

    func text(_ name: String) throws -> String { try String(contentsOfFile: path(name), encoding: .utf8) }

    func store(_ name: String = "store") throws -> RunStore {
        try FileManager.default.createDirectory(atPath: path(name), withIntermediateDirectories: true)
        return try RunStore(folder: folder.appendingPathComponent(name))
    }

    /// A database with the table `city` of a hundred rows.
    func database() throws -> String {
        let rows = (0..<100).map { "('c\($0)', \(10 * $0))" }.joined(separator: ", ")
        try Database(path: path("cities.sqlite"), access: .writing, patience: .seconds(1))
            .execute(sql: "CREATE TABLE city(name TEXT, people INTEGER); INSERT INTO city VALUES \(rows)")
        return path("cities.sqlite")
    }

    /// The job that `improve` makes of a file with these lines.
    func job(_ name: String, _ lines: [String], change: (inout ImprovementRequest) throws -> Void = { _ in }) async throws -> PreparedJob {
        var request = ImprovementRequest(file: try write(name, lines))
        try change(&request)
        return try await ProgramHost.with(.sandbox, in: RunEnvironment()) { try await PreparedJob(request, host: $0) }
    }
}

/// A clock that advances by the same time at each reading, so that a plan does not depend on the machine.
final class TickingClock: WorldClock {
    private let readings = Mutex(0)
    private let tick: Duration

    init(tick: Duration = .milliseconds(20)) { self.tick = tick }

    func monotonic() -> Duration {
        readings.withLock { count in
            count += 1
            return tick * count
        }
    }

    func secondsSince1970() -> Double { 1_800_000_000 + monotonic() / .seconds(1) }
}

/// The message of the error that the work ends in; empty if it succeeds.
func refusal(of work: () async throws -> Void) async -> String {
    do { try await work() } catch { return "\(error)" }
    return ""
}
