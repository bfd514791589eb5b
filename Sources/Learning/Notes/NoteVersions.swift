import Autodidact
import Composition
import Foundation
import RunStore
import Serving
import Texts

/// The files of all notes that a server has learned, one for each promotion, and the switch that serves one of them.
///
/// An audience is the id of an application, or `everybody`. An application without notes of its own gets those of everybody, and these
/// are the owner's notebook until some are learned.
struct NoteVersions: Sendable {
    /// The learned notebook of one audience.
    struct Section: Codable {
        var text: String
        /// All lessons that its rounds, and those of the notes from which it began, have read.
        var sources: Set<TopicLesson.Source>

        var notebook: Notebook { get throws { try Notebook(text: text, file: "the stored notes") } }
    }

    private struct Version: Codable {
        /// The digest of the owner's notebook, from which the sections began.
        let base: String
        var sections: [String: Section] = [:]
    }

    static let everybody = ""
    let served: ServedNotes
    private let folder: URL
    /// The owner's notebook.
    private let base: Notebook
    /// The identifier of the state in which nothing is learned.
    private let first: String

    private var empty: Version { Version(base: Topic.digest([base.text])) }

    private static let prefix = "notes-"

    init(in store: URL, base: Notebook, first: String) {
        folder = store.appendingPathComponent(ServedFolders.folderName).appendingPathComponent("notes")
        (self.base, self.first, served) = (base, first, ServedNotes(base))
    }

    /// Whether an identifier of the served state is that of notes.
    static func names(_ identifier: String) -> Bool { identifier.hasPrefix(prefix) }

    /// Serves the notes that the store's last server did, unless the owner has brought another notebook, which then replaces them.
    ///
    /// - Returns: Whether learned notes were replaced.
    func restore(from store: UseStore, at time: Double) throws -> Bool {
        let last = try store.serving(first: first, at: time), version = try version(last.weights)
        let isReplaced = version.base != empty.base
        if isReplaced {
            let identifier = try add(empty, after: last)
            try store.replace(last, by: identifier, reason: "the server was started with other notes", at: time)
        }
        try serve(try store.serving(first: first, at: time).weights)
        return isReplaced && !version.sections.isEmpty
    }

    /// Routes new requests to the notes of an identifier.
    func serve(_ identifier: String) throws {
        var editions: [String: ServedNotes.Edition] = [:]
        for (audience, section) in try version(identifier).sections {
            let entries = Dictionary(
                section.sources.compactMap { source in source.entry.map { (source.wording, $0) } }, uniquingKeysWith: max)
            editions[audience] = ServedNotes.Edition(
                try section.notebook, for: audience == Self.everybody ? nil : audience, entries: entries)
        }
        let shared = editions.removeValue(forKey: Self.everybody) ?? ServedNotes.Edition(base)
        served.replace(shared: shared, own: editions)
    }

    /// The notes that an audience is served now.
    func section(of audience: String, in store: UseStore) throws -> Section {
        let sections = try version(try current(in: store).weights).sections
        return sections[audience] ?? sections[Self.everybody] ?? Section(text: base.text, sources: [])
    }

    /// Stores the served notes with a new section for an audience, and returns their identifier.
    func add(_ section: Section, for audience: String, in store: UseStore) throws -> String {
        let current = try current(in: store)
        var version = try version(current.weights)
        version.sections[audience] = section
        return try add(version, after: current)
    }

    /// Removes from all versions the notes that may hold a lesson which the store no longer has.
    ///
    /// An example goes with its lesson. A written note may repeat any lesson in other words, so all of its notebook's go.
    /// - Returns: The audiences whose served notebook has lost written notes.
    func dropForgotten(in store: UseStore) throws -> [String] {
        let (disk, current) = (SystemDisk(), try current(in: store).weights)
        var weakened: [String] = []
        for name in disk.exists(folder) ? try disk.contents(of: folder) : [] {
            guard let identifier = name.wholeMatch(of: /(notes-[0-9a-f]+)\.json/).map({ String($0.1) }) else {
                // A crash may have left a temporary file.
                try disk.remove(folder.appendingPathComponent(name))
                continue
            }
            var (version, isChanged) = (try version(identifier), false)
            for (audience, section) in version.sections {
                guard let (rest, lostWritten) = try remainder(of: section, in: store) else { continue }
                (version.sections[audience], isChanged) = (rest, true)
                if lostWritten && identifier == current { weakened.append(audience) }
            }
            if isChanged { try write(version, as: identifier) }
        }
        try serve(current)
        return weakened
    }

    /// Removes the served examples whose lessons users have withdrawn or changed, and returns their number.
    func dropWithdrawn(in store: UseStore) throws -> Int {
        let current = try current(in: store).weights
        var (version, count) = (try version(current), 0)
        for (audience, section) in version.sections {
            guard let rest = try remainder(of: section, in: store)?.0.notebook else { continue }
            var notebook = try section.notebook
            let (kept, before) = (Set(rest.notes), notebook.notes.count)
            notebook.removeAll { $0.kind == .example && !kept.contains($0) }
            version.sections[audience]?.text = notebook.text
            count += before - notebook.notes.count
        }
        guard count > 0 else { return 0 }
        try write(version, as: current)
        try serve(current)
        return count
    }

    /// The owner's notes with the examples of a section that are still lessons; nil if all of its lessons are.
    private func remainder(of section: Section, in store: UseStore) throws -> (Section, lostWritten: Bool)? {
        let lessons = try store.topicLessons(of: Set(section.sources.map(\.topic))), contents = Set(lessons.map(\.source.content))
        let sources = section.sources.filter { contents.contains($0.content) }
        if sources.count == section.sources.count { return nil }
        let known = Set(lessons.map { [$0.source.wording, $0.lesson.answer.collapsingSpace] }), learned = try section.notebook
        var rest = base
        (rest.retrieved, rest.tokenLimit) = (learned.retrieved, max(learned.tokenLimit, base.tokenLimit))
        rest.leastLikeness = learned.leastLikeness
        let examples = learned.notes(of: .example).filter {
            known.contains([Topic($0.topic, for: Audience()).wording, $0.text.collapsingSpace])
        }
        for example in examples { rest.keep(example) }
        // An example may also be the present answer of a lesson that has changed, which a later request to forget must find.
        let kept = sources.union(lessons.map(\.source))
        return (Section(text: rest.text, sources: kept), learned.notes.contains { $0.kind != .example && !base.notes.contains($0) })
    }

    private func current(in store: UseStore) throws -> ServedWeights { try store.serving(first: first, at: 0) }

    private func version(_ identifier: String) throws -> Version {
        identifier == first ? empty : try NoteFile<Version>(file(of: identifier)).read()
    }

    /// Writes a version under an identifier that only depends on its place in the history, so that a repetition overwrites it.
    private func add(_ version: Version, after last: ServedWeights) throws -> String {
        let identifier = Self.prefix + Topic.digest([last.weights, "\(last.number)"]).prefix(10)
        try write(version, as: identifier)
        return identifier
    }

    private func write(_ version: Version, as identifier: String) throws { try NoteFile(file(of: identifier)).write(version) }

    private func file(of identifier: String) -> URL { folder.appendingPathComponent(identifier + ".json") }
}
