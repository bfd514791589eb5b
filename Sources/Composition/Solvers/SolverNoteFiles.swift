import Autodidact
import Foundation
import Synchronization
import Systems

/// The files from which a solver reads its notes, and to which it saves them.
final class SolverNoteFiles: NoteFiles {
    private let family: (any TaskFamily)?
    private let levels: [Int]
    private let disk: any Disk
    /// The hash of the notes in each file that was read.
    private let hashes = Mutex<[URL: String]>([:])

    /// Files whose notes must be free of the evaluation problems of a task, if there is one.
    init(for family: (any TaskFamily)?, levels: [Int], on disk: any Disk) { (self.family, self.levels, self.disk) = (family, levels, disk) }

    /// Texts that differ if the notes that were read do.
    var identity: [String] { hashes.withLock { $0.values.sorted() } }

    func read(_ path: String) throws -> Notebook {
        let notebook = try Notebook(file: path)
        var settings = RunSettings()
        // A file need not have sealed rows, and those that it has are checked anyway.
        (settings.levels, settings.evaluation.sealedProblems) = (levels, 0)
        if let family { try notebook.checkIsFree(ofEvaluationsOf: family, settings: settings, file: path) }
        hashes.withLock { $0[Self.place(of: path)] = ContentHash.hexadecimal(of: notebook.text) }
        return notebook
    }

    func writer(to path: String) throws -> @Sendable (Notebook) throws -> Void {
        let place = Self.place(of: path), isRead = hashes.withLock { $0[place] != nil }
        let url = isRead ? place : try OutputPath.newFile(path, for: "solver.saveNotes")
        return { [disk] in try disk.writeAtomically(Data($0.text.utf8), to: url) }
    }

    private static func place(of path: String) -> URL { URL(fileURLWithPath: path).resolvingSymlinksInPath() }
}
