package import Autodidact
import Foundation
import Remote
import Systems
import TaskLibrary
import Texts

/// Changes to a run's settings: a file first, then single assignments.
package struct SettingsChanges: Sendable {
    /// Assignments that hold unless the file or the others say otherwise.
    package var defaults: [String] = []
    package var file: String?
    /// Of the form key=value.
    package var assignments: [String] = []

    /// The most bytes of a settings file; a complete one has a few thousand.
    private static let mostBytes = 16 << 20

    package init(file: String? = nil, assignments: [String] = []) { (self.file, self.assignments) = (file, assignments) }

    /// The key of an assignment.
    package static func key(of assignment: String) -> String {
        String(assignment.prefix { $0 != "=" }).trimmingCharacters(in: .whitespaces)
    }

    /// The tree with the changes.
    ///
    /// - Throws: `SettingsError` for an unknown key, an unfit value, or an assignment that a later one would undo; `BadInput` if
    ///   the file cannot be read.
    package func applied<Value>(to tree: SettingsTree<Value>) throws -> SettingsTree<Value> {
        var tree = tree
        for assignment in defaults { try tree.apply(assignment) }
        if let file { try tree.apply(contentsOfJSON: Data(try Self.text(of: file).utf8), fileName: file) }
        var assigned: Set<String> = []
        for assignment in assignments {
            let key = Self.key(of: assignment)
            do {
                try tree.apply(assignment)
            } catch {
                throw Self.remedied(error) ?? error
            }
            guard assigned.insert(key).inserted else { throw SettingsError.noEffect(key: key, because: "it is given twice") }
        }
        return tree
    }

    /// The keys that the file and the assignments set, even if only to their defaults.
    func statedKeys() throws -> Set<String> {
        let inFile = try file.map { try JSONNode.read(try Self.text(of: $0)).leaves().map(\.key) } ?? []
        return Set(inFile + assignments.map(Self.key))
    }

    private static func text(of file: String) throws -> String { try InputFile(file, kind: "settings file").text(most: mostBytes) }

    /// The error with a remedy if an argument after `--set` is not an assignment; nil for other errors.
    private static func remedied(_ error: SettingsError) -> BadInput? {
        guard case .malformed(let word) = error else { return nil }
        let isRecipe = RecipeCatalogue.known.contains { $0.card.slug == word }
        return BadInput(
            "\(error); --set takes all arguments up to the next option"
                + (isRecipe ? ", so write the recipe '\(word)' before it" : ", so write other arguments before it"))
    }
}

extension [String: String] {
    /// The settings as `key=value`, sorted.
    package var assignments: [String] { map { "\($0)=\($1)" }.sorted() }
}
