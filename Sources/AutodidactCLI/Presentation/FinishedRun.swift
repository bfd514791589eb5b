import Autodidact
import Composition
import LanguageModel
import Reports
import RunStore
import Systems
import Texts

/// A finished run that was to be gone on with.
struct FinishedRun: Error, CustomStringConvertible {
    let description: String

    /// - Parameters:
    ///   - lineage: Tells whether its incumbent is what it began with, so that there is nothing to take along.
    ///   - conversation: The format that its model is asked in where none is named; nil where that is not known.
    init(_ manifest: RunManifest, lineage: RunHistory, store: StoreOptions, conversation: String? = nil) {
        let run = "run \(manifest.runID) is already finished"
        let places = CommandPlaces(store: store, model: manifest.model)
        var (settings, gap) = ("", "")
        do {
            settings = try ChangedSettings(of: manifest, conversation: conversation).options
        } catch {
            gap = "; its settings cannot be repeated, so name those that you want (\(error))"
        }
        let task = manifest.taskFile.map { $0.path.shellWord + $0.options } ?? manifest.task
        let preferences = CommandPlaces.option(OpenedPreferences.option, manifest.preferences?.path)
        let confinement = manifest.isUnconfined ? " --unsafe-exec" : ""
        let anew = "autodidact run \(manifest.recipe) --task \(task)\(preferences)\(confinement)\(settings)\(places.store)"
        guard lineage.incumbent == 0 else {
            description =
                "\(run); to go on from what it learned, export its model"
                + (manifest.isTrainedElsewhere ? ", have a service serve it," : "") + " and start a new run with it: "
                + "'autodidact export \(manifest.runID)\(places.store)\(places.models) --model DIR', then '\(anew) --model "
                + (manifest.isTrainedElsewhere ? "tinker+http://HOST:PORT/DIR'" : "DIR'") + gap
            return
        }
        let model = CommandPlaces.option("--model", manifest.exactModel == RunRequest.defaultModel ? nil : manifest.exactModel)
        let base = "\(anew)\(model)\(CommandPlaces.option("--from", manifest.parentRun))\(places.models)"
        description =
            (lineage.rollbacks.last.map {
                "\(run), and was rolled back to its base; take that back with "
                    + "'autodidact rollback \(manifest.runID)\(places.store) --to \($0.after)', or start a new run: '\(base)'"
            } ?? "\(run), and its incumbent is its base; start a new run with other settings than these: '\(base)'") + gap
    }
}

/// The settings of a run that are not as by default, as the command line takes them.
struct ChangedSettings {
    /// Options with a space before each: those that a setting has of its own, then one `--set` for all others; empty where none changed.
    let options: String

    /// The options that stand for settings.
    private static let named = [
        "generations": "--generations", "seed": "--seed", "levels": "--level", "retention.tasks": "--retain",
        "maximumTokens": "--maximum-tokens", "conversation": "--conversation",
    ]
    private static let gate = "gate.enabled"

    /// - Parameter conversation: The format that the run's model is asked in where none is named; nil where that is not known.
    /// - Throws: `UnknownRecipe`, or `SettingsError` where this program does not have the settings that the run records.
    init(of manifest: RunManifest, conversation: String? = nil) throws {
        var (options, others) = ("", "")
        for (key, value) in try Self.changes(of: RecipeCatalogue.recipe(named: manifest.recipe), in: manifest) {
            // A run records the format that was meant, whether somebody chose it or not.
            if key == "conversation" && value == conversation { continue }
            if key == Self.gate {
                options += " --no-gate"
            } else if let option = Self.named[key], !value.isEmpty {
                options += CommandPlaces.option(option, value)
            } else {
                others += " " + "\(key)=\(value)".shellWord
            }
        }
        self.options = options + (others.isEmpty ? "" : " --set" + others)
    }

    private static func changes<R: Recipe>(
        of recipe: R.Type, in manifest: RunManifest
    ) throws(SettingsError) -> [(key: String, value: String)] {
        try SettingsTree(json: manifest.settings, defaults: SettingsOfRun<R.Settings>()).keys
            .filter { !$0.isDefault }.map { ($0.key, $0.value) }
    }
}

extension ModelShelf {
    /// The conversation format that a model of this machine is asked in where none is named; nil where its files do not tell.
    func usualConversation(of model: String) -> String? {
        do {
            let folder = try place(model).folder
            // A GGUF file holds its template itself.
            guard ModelDirectory.ggufFile(at: folder) == nil else { return nil }
            return try ConversationFormat(named: ConversationFormat.automatic, template: ChatTemplate.load(from: folder)).name
        } catch {
            // Then the format is named, which is never wrong.
            return nil
        }
    }
}
