public import Autodidact
public import Foundation
import Texts

/// A folder of finished cells, so that a study which is killed loses only the cells that were running.
///
/// Each cell is one file, named by its fingerprint and written atomically. An unreadable file is an error, so that damage is noticed.
///
/// Arms that studies share, preludes and trials of settings are in the folder above, and stay there for the next study.
public struct CellFolder: Sendable {
    private let folder: URL
    private let disk: any Disk

    /// The cells of one study below a folder, which need not be there yet.
    public init(_ folder: URL, disk: any Disk) {
        self.folder = folder
        self.disk = disk
    }

    /// The cell of a fingerprint; nil if it is not finished.
    ///
    /// - Throws: `DiskError`, also if the file holds no cell of that fingerprint.
    func cell(_ fingerprint: String, isShared: Bool = false) throws(DiskError) -> StudyCell? {
        let file = file(fingerprint, isShared)
        guard disk.exists(file) else { return nil }
        let data = try disk.read(file)
        let cell: StudyCell
        do {
            cell = try JSONDecoder().decode(StudyCell.self, from: data)
        } catch {
            throw DiskError(
                action: "read", path: file.path, reason: "it is not a valid result of a study's arm; delete it (\("\(error)".shown))")
        }
        guard cell.fingerprint == fingerprint else {
            throw DiskError(action: "read", path: file.path, reason: "its fingerprint does not match its name; delete it")
        }
        return cell
    }

    /// Keeps a cell.
    ///
    /// - Throws: `DiskError`.
    func keep(_ cell: StudyCell, isShared: Bool = false) throws {
        let file = file(cell.fingerprint, isShared)
        try disk.createDirectory(file.deletingLastPathComponent())
        try disk.writeAtomically(try JSONEncoder().encode(cell), to: file)
    }

    /// Keeps the weights of a prelude; call it before its cell is kept.
    func keep(weights snapshot: PolicySnapshot) throws(DiskError) {
        let file = weightsFile(snapshot.weightsHash)
        try disk.createDirectory(file.deletingLastPathComponent())
        try disk.writeAtomically(Data(snapshot.weights), to: file)
    }

    /// The weights of a prelude, checked against their hash.
    func weights(of cell: StudyCell) throws(DiskError) -> [UInt8] {
        let stored = weightsFile(cell.weightsHash ?? ""), bytes = disk.exists(stored) ? Array(try disk.read(stored)) : []
        guard ContentHash.hexadecimal(of: bytes) == cell.weightsHash else {
            let reason = "the weights of this prelude are missing or damaged; delete it"
            throw DiskError(action: "read", path: file(cell.fingerprint, true).path, reason: reason)
        }
        return bytes
    }

    private func weightsFile(_ hash: String) -> URL { file(hash, true).deletingPathExtension().appendingPathExtension("weights") }

    /// Removes the study's own cells: it has its record.
    ///
    /// - Throws: `DiskError`.
    public func clear() throws(DiskError) {
        if disk.exists(folder) { try disk.remove(folder) }
    }

    private func file(_ fingerprint: String, _ isShared: Bool) -> URL {
        (isShared ? folder.deletingLastPathComponent().appendingPathComponent("shared") : folder)
            .appendingPathComponent("\(fingerprint.prefix(24)).json")
    }
}
