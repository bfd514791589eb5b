package import Autodidact
import Foundation
import TaskLibrary
import Texts

/// Names of tasks: those of the catalogue, and paths of files.
package enum TaskName {
    /// Whether a name denotes a file: a path, or a file in the working directory whose name is not that of a built-in task.
    package static func isFile(_ name: String) -> Bool {
        if name.hasSuffix(".jsonl") || name.contains("/") { return true }
        return !TaskCatalogue.cards.contains { $0.slug == name } && FileManager.default.fileExists(atPath: name)
    }

    /// The error for a name that is not a file, with a suggestion; nil for a built-in task.
    package static func refusal(of name: String) -> BadInput? {
        let known = TaskCatalogue.cards.map(\.slug)
        if TaskCatalogue.slugs(in: name).allSatisfy(known.contains) { return nil }
        let files = "a task of your own is a file of JSON Lines, JSON, CSV or Parquet"
        let isFile = !URL(fileURLWithPath: name).pathExtension.isEmpty
        let remedy =
            if let meant = namesake(of: name) ?? (isFile ? nil : UnknownTask(slug: name, known: known).nearest) {
                "did you mean '\(meant.shown)'?"
            } else if isFile {
                "check its path from the working directory (\(files))"
            } else {
                "there are \(known.joined(separator: ", ")); \(files), named by its path, such as my-problems.jsonl"
            }
        return BadInput("there is no file and no task named '\(name.shown)'; \(remedy)")
    }

    /// A file in the working directory with the same name but another extension.
    private static func namesake(of name: String) -> String? {
        func stem(_ name: String) -> String { URL(fileURLWithPath: name).deletingPathExtension().lastPathComponent }
        // A folder that cannot be listed has none.
        let names = (try? FileManager.default.contentsOfDirectory(atPath: ".")) ?? []
        return names.sorted().first { stem($0) == stem(name) && !URL(fileURLWithPath: $0).pathExtension.isEmpty }
    }
}

extension ProtectedSkill {
    private static let key = "retention.tasks"

    /// The task of the catalogue that `name` means, with its level after a colon; `general`; or another level of the run's own task.
    ///
    /// - Throws: `UnknownTask`, or `SettingsError` for a level that the task does not have.
    package init(named name: String, besides own: any TaskFamily, programs: ProgramHost) throws {
        let parts = name.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let family: any TaskFamily =
            switch parts[0] {
            case own.card.slug: own
            case GeneralFamily.slug: GeneralFamily()
            default: try programs.family(named: parts[0])
            }
        guard parts.count > 1 else {
            self.init(name: name, family: family)
            return
        }
        let known = family.card.levels.map(\.number)
        guard let level = Int(parts[1]), known.contains(level) else {
            let list = known.map(String.init).joined(separator: ", ")
            throw SettingsError.outOfRange(
                key: Self.key, value: name, allowed: "'\(parts[0])', or it with a colon and one of its levels: \(list)")
        }
        self.init(name: name, family: family, levels: [level])
    }

    /// Refuses to protect the problems that a run trains on, since the gate already tests every candidate on those.
    package static func check(_ skills: [ProtectedSkill], besides own: any TaskFamily, levels: [Int]) throws(SettingsError) {
        func chosen(_ levels: [Int]) -> Set<Int> { Set(levels.isEmpty ? own.card.defaultLevels : levels) }
        for skill in skills where skill.family.card.slug == own.card.slug && chosen(skill.levels) == chosen(levels) {
            let others = own.card.levels.map(\.number).filter { !chosen(levels).contains($0) }
            let example = others.first.map { ", or another of its levels, such as \(own.card.slug):\($0)" } ?? ""
            throw .noEffect(
                key: Self.key,
                because: "'\(skill.name)' is the run's own task, on which the gate already requires a gain; name another task"
                    + example)
        }
    }
}

extension TaskCard {
    /// Refuses a level that the task does not have.
    func check(levels asked: [Int]) throws(BadInput) {
        let known = levels.map(\.number)
        guard let unknown = asked.first(where: { !known.contains($0) }) else { return }
        let list = known.map(String.init).joined(separator: ", ")
        throw BadInput("--level is \(unknown); allowed: the levels of \(slug): \(list)")
    }
}
