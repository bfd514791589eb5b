package import Autodidact
package import Foundation
import LanguageModel
package import Remote
import RunStore
import Texts

/// The backend settings of requests that have no other settings.
package struct RemoteSettings: Codable, Sendable {
    package var backend = BackendSettings()

    /// The defaults, changed by assignments such as `backend.connections=4`.
    ///
    /// - Parameter judge: The backend of the judge model, if there is one.
    /// - Throws: `SettingsError`, also for a setting that would have no effect on these models; `BadInput` for an `evaluation.` key.
    package static func resolved(
        _ assignments: [String], for models: [ModelName], judge: BackendSettings.Place? = nil
    ) throws -> BackendSettings {
        if let own = assignments.first(where: { $0.hasPrefix("evaluation.") }) {
            throw BadInput("'\(own.shown)' is a setting of runs; here --set takes backend settings only, so use options such as --problems")
        }
        let tree = try SettingsChanges(assignments: assignments).applied(to: SettingsTree(defaults: Self()))
        let settings = try tree.resolved().backend
        do { try settings.validate() } catch { throw error.inGroup("backend.") }
        try settings.validate(for: Set(models.map(\.place) + [judge].compactMap(\.self)))
        return settings
    }
}

extension BackendSettings {
    /// The timeouts and retries of a backend; `tell` gets a note about each long wait.
    package func pacing(at place: Place, tell: @escaping @Sendable (String) -> Void) -> Pacing {
        var pacing = pacing(at: place, clock: SystemClock())
        pacing.tell = tell
        return pacing
    }
}

extension OpenAIPolicy {
    /// Connects to a model at an endpoint; an error about the API key names the key's sources.
    ///
    /// - Parameter tell: Gets a note whenever the endpoint causes a wait.
    /// - Throws: `OpenAIError`, `BadInput` for a key that is refused, or `CancellationError`.
    package static func open(
        _ address: OpenAIAddress, key: Secret?, from place: KeyPlace, form: OpenAIOptions.Form, settings: BackendSettings,
        spending: SpendingMeter? = nil, tell: @escaping @Sendable (String) -> Void
    ) async throws -> OpenAIPolicy {
        do {
            return try await open(
                address, key: key, options: settings.openAIOptions(form: form), pacing: settings.pacing(at: .endpoint, tell: tell),
                spending: spending)
        } catch let error as OpenAIError {
            throw error.naming(place)
        }
    }
}

extension OpenAIError {
    /// This error; if it is about the API key, a `BadInput` that also names the key's sources.
    func naming(_ place: KeyPlace) -> any Error {
        guard case .unauthorized = self else { return self }
        return BadInput("\(self) in the file of \(place.option), or in \(place.variable)")
    }
}

extension LocalText {
    /// The tokenizer and chat format of a base model at a service.
    package static func read(for address: ServiceAddress, conversation: String, settings: BackendSettings) throws -> LocalText {
        let folder = try tokenizerFolder(of: address, named: settings.tokenizer)
        do {
            return try LocalText(for: address, directory: folder, conversation: conversation)
        } catch let error as ConversationError {
            throw error
        } catch {
            throw BadInput("the tokenizer of \(address.baseModel.shown): \(error)")
        }
    }

    /// The directory with the tokenizer of a base model at a service: the one that is named, or the base model's own.
    ///
    /// - Throws: `BadInput` if there is neither.
    package static func tokenizerFolder(of address: ServiceAddress, named path: String) throws(BadInput) -> URL {
        if !path.isEmpty { return URL(fileURLWithPath: path) }
        if let folder = LocalText.folder(of: address) { return folder }
        throw BadInput(
            "the tokenizer of \(address.baseModel.shown) is read on this machine, since services provide none, and no directory is known "
                + "that has it; name one with config.json and tokenizer.json: --set backend.tokenizer=DIR")
    }
}
