package import Autodidact
import Foundation
import Reports
import Systems
package import TaskLibrary
import Texts

/// A file of preferences that was read for a run.
package struct OpenedPreferences: Sendable {
    package let content: PreferenceFile
    /// The file as a manifest records it.
    package let file: GivenFile

    package static let option = "--preferences"

    /// The preferences in the file at a path, for a recipe that can learn from them.
    ///
    /// - Throws: `BadInput` for a recipe that cannot, before the file is read, or for a file that cannot be read; `TaskFileError`.
    package init(_ path: String, for recipe: any Recipe.Type) throws {
        guard recipe.preferences?.mayBeGiven == true else {
            let others = RecipeCatalogue.learningFromGivenPreferences.map(\.slug).joined(separator: ", ")
            let own = recipe.preferences == nil ? "learns from no preferences" : "makes its own pairs"
            throw BadInput("\(Self.option) would have no effect: recipe '\(recipe.card.slug)' \(own); recipes that read them: \(others)")
        }
        self.init(try PreferenceFile(try Self.bytes(of: path), named: path), path: path)
    }

    /// The preferences of a resumed run, or nil if it has none; `path` is the new place of their file if it has moved.
    ///
    /// - Throws: Also `BadInput` if the file has changed.
    package init?(of manifest: RunManifest, movedTo path: String?) throws {
        let run = "run \(manifest.runID)"
        guard let file = manifest.preferences else {
            guard let path else { return nil }
            throw BadInput("\(run) was created without preferences; --resume cannot add '\(path)': leave \(Self.option) out")
        }
        let (moved, path) = (path != nil, path ?? file.path)
        let bytes = try Self.bytes(of: path)
        try manifest.check(
            bytes, of: path, isMoved: moved, hash: file.contentHash, use: "\(run) learns from the preferences '\(file.path.shown)'",
            option: Self.option)
        self.init(try PreferenceFile(bytes, named: path, isFlat: manifest.rows == nil), path: path)
    }

    /// Preferences that were read already.
    package init(_ content: PreferenceFile, path: String) {
        self.content = content
        file = GivenFile(path: URL(fileURLWithPath: path).standardizedFileURL.path, contentHash: content.contentHash)
    }

    /// The content of a file of preferences.
    package static func bytes(of path: String) throws -> [UInt8] {
        let file = try InputFile(path, kind: "file of preferences")
        if let size = file.size, size <= RowFile.mostBytes, FileManager.default.isReadableFile(atPath: path) {
            try LimitCheck.run(path: path, asTask: nil)
        }
        return Array(try file.read(most: RowFile.mostBytes))
    }

    /// Refuses a file without training rows of the form that the recipe needs.
    package func check(_ form: PreferenceForm, for recipe: RecipeCard) throws(BadInput) {
        if let refusal = content.refusal { throw BadInput(refusal) }
        if content.count(.train, as: form) > 0 { return }
        throw BadInput(
            "\(content.file): recipe '\(recipe.slug)' learns from rows with 'chosen' and 'rejected', and there is none for training; "
                + "recipe kto learns from single responses")
    }

    /// The mean length of a prompt with a response, by the lengths of some of them; a row has one or two.
    package func meanTokens(_ tokens: (String) -> Int) -> Double {
        let texts = content.preferences.prefix(64).flatMap { preference in
            [preference.chosen, preference.rejected].compactMap { $0.map { preference.question.prompt + $0 } }
        }
        return Double(texts.reduce(0) { $0 + tokens($1) }) / Double(max(1, texts.count))
    }

    /// The notes on how the file was read; nil if there are none.
    package var note: String? { content.note }
}

extension PreferenceFile {
    /// The notes on its encoding and its skipped rows; nil if there are none.
    package var note: String? {
        var notes = remarks
        if let encodingGuess { notes.append("was read as \(encodingGuess)") }
        if let first = repetitions.first {
            let count = counted(repetitions.count, "row")
            notes.append("\(count) left out, each repeating an earlier one (\(unit) \(first.line) that of \(unit) \(first.earlier))")
        }
        if let first = omissions.first {
            notes.append("\(counted(omissions.count, "row")) left out that cannot be used (\(unit) \(first.line): \(first.fault))")
        }
        return notes.isEmpty ? nil : notes.map { "note: \(file): \($0)" }.joined(separator: "\n")
    }

    /// Why no recipe can learn from the file; nil if one can.
    package var refusal: String? {
        if count(.train) > 0 { return nil }
        return "\(file): its \(counted(preferences.count, "preference")) left none for training (a prompt's text decides where it goes: "
            + "80 % train, 10 % held-out, 10 % sealed); add rows"
    }
}
