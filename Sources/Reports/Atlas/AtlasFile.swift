public import Foundation
public import Systems

/// A generated file of the Atlas: the page of verdicts, a card, a page of other measurements, or a plot.
public struct AtlasFile: Sendable, Hashable {
    /// The file's location.
    public let url: URL
    /// Its Markdown or SVG.
    public let text: String

    /// All files of an Atlas, linked to each other by relative paths; the page of verdicts comes last.
    ///
    /// - Parameters:
    ///   - folder: The folder of the records, as an absolute, standardized URL. The cards go there.
    ///   - page: The page of verdicts, in the same form. The plots go into a folder beside it.
    /// - Throws: `UnknownStudy` if a record's system is not in the catalogue.
    public static func all(
        for records: [StudyRecord], users: UsersRecord?, runs: [DefaultRun], folder: URL, page: URL
    ) throws(UnknownStudy) -> [AtlasFile] {
        try all(for: records, users: users, runs: runs, figures: [], folder: folder, page: page)
    }

    /// The same, with results on real models on the cards.
    package static func all(
        for records: [StudyRecord], users: UsersRecord?, runs: [DefaultRun], figures: [any CardResult], folder: URL, page: URL
    ) throws(UnknownStudy) -> [AtlasFile] {
        let pageFolder = page.deletingLastPathComponent()
        let plots = records.flatMap(AtlasPage.plots) + [users.flatMap(AtlasPage.plot)].compactMap(\.self)
        var files = plots.map { AtlasFile(url: pageFolder.appendingPathComponent("\(AtlasPage.plotFolder)/\($0.name)"), text: $0.svg) }
        func add(_ name: String, _ text: (_ page: String) throws(UnknownStudy) -> String) throws(UnknownStudy) {
            let url = folder.appendingPathComponent(name)
            files.append(AtlasFile(url: url, text: try text(link(from: url.deletingLastPathComponent(), to: page))))
        }
        for record in records {
            try add(AtlasCard.name(record)) { page throws(UnknownStudy) in
                try AtlasCard.markdown(record, page: page, runs: runs, figures: figures)
            }
        }
        if let users { try add(AtlasPage.usersPage) { AtlasPage.markdown(users, page: $0) } }
        if !runs.isEmpty { try add(AtlasPage.runsPage) { AtlasPage.markdown(runs, page: $0) } }
        let cards = link(from: pageFolder, to: folder)
        let verdicts = AtlasPage.markdown(records, users: users, runs: runs, folder: cards.isEmpty ? "" : cards + "/")
        return files + [AtlasFile(url: page, text: verdicts)]
    }

    /// The relative path from a folder to a target, percent-encoded for a Markdown link; empty if they are the same.
    private static func link(from folder: URL, to target: URL) -> String {
        let (from, to) = (folder.pathComponents, target.pathComponents)
        let shared = zip(from, to).prefix { $0 == $1 }.count
        let path = (from[shared...].map { _ in ".." } + to[shared...]).joined(separator: "/")
        return path.utf8.map { unescaped.contains($0) ? String(UnicodeScalar($0)) : String(format: "%%%02X", $0) }.joined()
    }

    /// The unreserved characters of RFC 3986, and the slash.
    private static let unescaped = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~/".utf8)
}
