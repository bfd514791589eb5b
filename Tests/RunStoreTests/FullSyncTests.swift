import Foundation
import Platform
import SQLiteAccess
import Testing

@testable import RunStore

@Suite("Commits reach the medium")
struct FullSyncTests {
    @Test("SQLite is asked for F_FULLFSYNC, and each system's way of committing works", arguments: OperatingSystem.allCases)
    func commit(system: OperatingSystem) async throws {
        try await withFolder { folder in
            try SystemDisk().createDirectory(folder)
            let database = try StoreDatabase(file: folder.appendingPathComponent("runs.sqlite"), isExpected: false, system: system)
            let setting = try database.write("test") { db in
                try db.execute(sql: "CREATE TABLE kept (number); INSERT INTO kept VALUES (7)")
                return try Int.fetchOne(db, sql: "PRAGMA fullfsync")
            }
            let kept = try database.read("test") { try Int.fetchOne($0, sql: "SELECT number FROM kept") }
            #expect(setting == 1 && kept == 7)
        }
    }
}
