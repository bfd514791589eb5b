public import Autodidact
public import Foundation
import Reports
public import RunStore
public import Systems
import Texts

/// A folder of study records, from which the Atlas page and its cards are written.
public struct AtlasFolder: Sendable {
    package static let defaultName = "Atlas"
    package static let defaultPage = "docs/ATLAS.md"
    /// The page in the manual, which takes the place of `defaultPage` if it exists.
    package static let manualPage = "docs/reference/atlas.md"

    /// The folder of the records and cards.
    public let folder: URL
    /// The Markdown page.
    public let page: URL
    private let disk: any Disk

    /// The Atlas in the folder `output`, by default `Atlas`.
    ///
    /// - Parameter page: The path of the page; nil for `ATLAS.md` in `output`. If both are nil, it is `docs/reference/atlas.md` if that
    ///   exists, else `docs/ATLAS.md`.
    public init(output: String? = nil, page: String? = nil, disk: any Disk = World.system.disk) {
        self.disk = disk
        folder = URL(fileURLWithPath: output ?? Self.defaultName).standardizedFileURL
        let inManual = URL(fileURLWithPath: Self.manualPage).standardizedFileURL
        let usual = disk.exists(inManual) ? inManual : URL(fileURLWithPath: Self.defaultPage)
        let standard = output == nil ? usual : folder.appendingPathComponent("ATLAS.md")
        self.page = (page.map { URL(fileURLWithPath: $0) } ?? standard).standardizedFileURL
    }

    /// The folder for the finished cells of an unfinished study.
    func cells(of study: any Study) -> CellFolder {
        CellFolder(folder.appendingPathComponent(".cells").appendingPathComponent(study.card.slug), disk: disk)
    }

    /// The record of a study's earlier run; nil if there is none.
    ///
    /// An unreadable record also gives nil, so that it does not keep the study from being run again.
    public func earlier(_ study: any Study) -> StudyRecord? { try? found(StudyRecord.self, in: "\(study.card.slug).json") }

    /// Writes a record, and deletes the cells that it was made from.
    func keep(_ record: StudyRecord, of study: any Study) throws {
        try disk.createDirectory(folder)
        try write(record)
        try cells(of: study).clear()
    }

    /// Judges the records anew, and writes those that change, the page, its plots and a card beside each record.
    ///
    /// Nothing is trained, and no measurement changes (`StudyRecord.judgedAnew`).
    ///
    /// - Returns: The page's path.
    public func writePage() throws -> String {
        let stored = try records(), records = try stored.map { try $0.judgedAnew() }
        let users = try found(UsersRecord.self, in: AtlasPage.usersFile)
        let runs = try found([DefaultRun].self, in: AtlasPage.runsFile) ?? []
        let trials: [any CardResult] = try found([RealModelFigure].self, in: RealModelFigure.file) ?? []
        let commands: [any CardResult] = try found([CommandResult].self, in: CommandResult.file) ?? []
        for (record, before) in zip(records, stored) where record != before { try write(record) }
        for file in try AtlasFile.all(for: records, users: users, runs: runs, figures: trials + commands, folder: folder, page: page) {
            try disk.createDirectory(file.url.deletingLastPathComponent())
            try disk.writeAtomically(Data(file.text.utf8), to: file.url)
        }
        return page.path
    }

    private func write(_ record: StudyRecord) throws {
        try disk.writeAtomically(Data((try jsonText(record) + "\n").utf8), to: folder.appendingPathComponent("\(record.slug).json"))
    }

    private func records() throws -> [StudyRecord] {
        guard disk.exists(folder) else { throw BadInput("there is no folder '\(folder.path)' with records of studies") }
        let names = try disk.contents(of: folder).filter { $0.hasSuffix(".json") }
        guard !names.isEmpty else { throw BadInput("there is no study record in '\(folder.path)'") }
        return try names.map { name in
            let file = folder.appendingPathComponent(name)
            let record = try decoded(StudyRecord.self, from: file)
            // The slug names the files of plots, so a record must not claim another slug.
            guard name == record.slug + ".json" else {
                throw BadInput("\(file.path) is not a record of a study: slug: '\(record.slug.shown)' is not the name of the file")
            }
            do {
                _ = try record.system()
            } catch {
                throw BadInput("\(file.path) is not a record of a study: slug: \(error)")
            }
            return record
        }
    }

    /// The record in a file of the folder; nil if there is no such file.
    private func found<Record: Decodable>(_ type: Record.Type, in name: String) throws -> Record? {
        let file = folder.appendingPathComponent(name)
        return disk.exists(file) ? try decoded(type, from: file) : nil
    }

    private func decoded<Record: Decodable>(_ type: Record.Type, from file: URL) throws -> Record {
        do {
            return try JSONDecoder().decode(type, from: try disk.read(file))
        } catch let error as DecodingError {
            throw BadInput("\(file.path) is not a record of a study: \(error.field.shown)")
        }
    }
}

extension DecodingError {
    /// The field that is at fault, in one line.
    fileprivate var field: String {
        func text(_ context: Context, _ more: [any CodingKey] = []) -> String {
            let path = (context.codingPath + more).map(\.stringValue).joined(separator: ".")
            return path.isEmpty ? context.debugDescription : "\(path): \(context.debugDescription)"
        }
        return switch self {
        case .keyNotFound(let key, let context): text(context, [key])
        case .typeMismatch(_, let context), .valueNotFound(_, let context), .dataCorrupted(let context): text(context)
        @unknown default: "\(self)"
        }
    }
}
