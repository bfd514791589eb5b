import Autodidact
import Foundation
import Testing

@testable import RunStore

@Suite("opening a store")
struct OpeningTests {
    @Test("many at once make one store")
    func together() async throws {
        try await withFolder { folder in
            let place = folder.appendingPathComponent("deep/store")
            let counts = try await withThrowingTaskGroup(of: Int.self) { group in
                for _ in 0..<8 { group.addTask { try RunStore(folder: place).runs().count } }
                return try await group.reduce(into: []) { $0.append($1) }
            }
            #expect(counts == Array(repeating: 0, count: 8))
        }
    }

    @Test("a temporary store is empty and its own")
    func temporary() async throws {
        let first = try RunStore.temporary(), second = try RunStore.temporary()
        #expect(first.folder != second.folder)
        #expect(try first.runs().isEmpty)
        for store in [first, second] { try FileManager.default.removeItem(at: store.folder) }
    }

    @Test(
        "a file system of other machines is told by the mount that a folder lies on",
        arguments: [
            ("/home/me/work/.autodidact", "nfs4"), ("/home/me", "nfs4"), ("/homely", nil), ("/scratch/a b/c", "lustre"),
            ("/scratch/a", nil),
            ("/home/me/local/x", nil), ("/", nil), ("/mnt/s", "fuse.sshfs"),
        ] as [(String, String?)])
    func places(path: String, kind: String?) {
        let mounts = """
            21 1 8:1 / / rw,relatime shared:1 - ext4 /dev/root rw
            22 21 0:41 / /home/me rw,nosuid master:3 - nfs4 host:/export rw,vers=4.2
            23 22 8:2 / /home/me/local rw - xfs /dev/sdb rw
            24 21 0:42 / /scratch/a\\040b rw - lustre 10.0.0.1@tcp:/l rw
            25 21 0:43 / /mnt rw - tmpfs none rw
            26 25 0:44 / /mnt/s rw - fuse.sshfs me@host: rw
            a line of another kind
            """
        #expect(StoreLocation.networkFileSystem(of: path, mounts: mounts) == kind)
    }

    @Test(
        "an SQLite without strict tables is refused with the version that is needed",
        arguments: [("3.34.1", false), ("3.37.0", true), ("4.0", true)])
    func versions(version: String, isEnough: Bool) {
        guard !isEnough else {
            #expect(throws: Never.self) { try StoreDatabase.checkVersion(version) }
            return
        }
        let refusal = StoreError.oldSQLite(found: version)
        #expect(throws: refusal) { try StoreDatabase.checkVersion(version) }
        #expect(refusal.description.contains("needs 3.37 or newer"))
    }

    @Test("a folder without a store names the one that was probably meant")
    func missing() async throws {
        try await withFolder { folder in
            let store = folder.appendingPathComponent("my-runs"), nested = folder.appendingPathComponent("project/.autodidact")
            func nearest(_ name: String) -> String? {
                guard case .noStore(_, let nearest) = RunStore.missing(in: folder.appendingPathComponent(name)) else { return nil }
                return nearest
            }
            #expect(!RunStore.isThere(store) && nearest("my-rnus") == nil)
            for place in [store, nested] { _ = try RunStore(folder: place) }
            #expect(RunStore.isThere(store) && nearest("my-rnus") == store.path)
            #expect(nearest("project") == nested.path && nearest("something else") == nil)
        }
    }

    @Test("a reader sees committed runs while another store writes")
    func readerBesideWriter() async throws {
        try await withFolder { folder in
            let reader = try RunStore(folder: folder)
            let run = try ScriptedRun(folder: folder)
            try await run.run(upTo: 2)
            #expect(try reader.run("last").generations == 1)
            #expect(try reader.run("last").state == .running)
        }
    }
}
