import Foundation
import Reports
import RunStore

extension VersionedFile {
    func save(in folder: URL) throws {
        try SystemDisk().writeAtomically(Data((try jsonText(self) + "\n").utf8), to: folder.appendingPathComponent(Self.fileName))
    }
}
