import Autodidact
import Foundation
import SQLiteAccess

// The images of users' requests, which the database names by their marks.
extension UseStore {
    package static let imagesName = "use-images"

    var images: StoredImages {
        StoredImages(folder: URL(fileURLWithPath: path).deletingLastPathComponent().appendingPathComponent(Self.imagesName))
    }

    /// Removes the images that no row names any more; it must run within a transaction that writes.
    func removeUnusedImages(in db: Database) throws {
        guard images.exists else { return }
        var used: Set<ImageID> = []
        let tables = "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'memory_words%'"
        for table in try String.fetchAll(db, sql: tables) {
            let rows = try Row.fetchCursor(db, sql: "SELECT * FROM \"\(table)\"")
            while let row = try rows.next() {
                for value in row.databaseValues {
                    if case .text(let text) = value { used.formUnion(text.images) }
                    if case .blob(let data) = value { used.formUnion(String(decoding: data, as: UTF8.self).images) }
                }
            }
        }
        try images.remove(allBut: used)
    }
}
