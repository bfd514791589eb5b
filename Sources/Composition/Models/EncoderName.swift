package import Autodidact
import Embeddings
import Foundation
import Remote
import RunStore
import Texts

/// Opens the sentence encoder that `--embeddings` names: a folder, `OWNER/NAME[@REVISION]` of the hub, or `openai+URL#MODEL`.
///
/// A model of the hub is downloaded if it is not in the cache, and an endpoint is probed once.
///
/// - Throws: `BadInput`, with the option; `CancellationError`.
package func sentenceEncoder(named name: String, environment: RunEnvironment) async throws -> any SentenceEncoder {
    do {
        return try await EncoderName(name, on: try environment.shelf()).open(in: environment)
    } catch let error where !(error is CancellationError) {
        throw BadInput("--embeddings: \(errorMessage(for: error))")
    }
}

/// A resolved name of a sentence encoder.
private enum EncoderName {
    case folder(URL)
    case hub(HubModelName, ModelShelf)
    case endpoint(OpenAIAddress)

    /// A chat request waits for its embedding, so an endpoint gets little time to answer, and less to recover.
    private static let attempt = Duration.seconds(5), patience = Duration.seconds(2)

    init(_ name: String, on shelf: ModelShelf) throws(BadInput) {
        let forms = "name a model of the Hugging Face hub such as \(EncoderError.example), a folder, or openai+http://HOST:PORT/v1#MODEL"
        if ModelName.isRemote(name) {
            guard name.hasPrefix(OpenAIAddress.prefix), case .endpoint(let address) = try ModelName(name, on: shelf) else {
                throw BadInput("'\(name.shown)' is not the address of an OpenAI-compatible endpoint; \(forms)")
            }
            self = .endpoint(address)
        } else if let model = shelf.hubName(name) {
            self = .hub(model, shelf)
        } else {
            let folder = shelf.models.first { $0.name == name }?.folder ?? URL(fileURLWithPath: name).standardizedFileURL
            guard !name.isEmpty, ModelShelf.isFolder(folder) else { throw BadInput("there is no folder '\(name.shown)'; \(forms)") }
            self = .folder(folder)
        }
    }

    func open(in environment: RunEnvironment) async throws -> any SentenceEncoder {
        switch self {
        case .folder(let folder): try BERTEncoder(folder: folder, cores: environment.cores)
        case .hub(let model, let shelf):
            try BERTEncoder(folder: try await Self.fetch(model, shelf, environment).folder, name: "\(model)", cores: environment.cores)
        case .endpoint(let address): try await Self.connect(to: address, environment)
        }
    }

    /// The files of an encoder in the cache; the hub is asked only if one of them may be missing.
    private static func fetch(_ model: HubModelName, _ shelf: ModelShelf, _ environment: RunEnvironment) async throws -> HubSnapshot {
        if let cached = shelf.cache.snapshot(of: model), cached.unknownFiles(among: EncoderConfiguration.files).isEmpty { return cached }
        let selection = HubSelection(adding: EncoderConfiguration.files + EncoderConfiguration.optionalFiles) {
            _ = try EncoderConfiguration(folder: $0)
        }
        return try await shelf.downloading(try HubSettings(environment: ProcessInfo.processInfo.environment), environment) {
            try await $0.fetch(model, selecting: selection)
        }
    }

    private static func connect(to address: OpenAIAddress, _ environment: RunEnvironment) async throws -> OpenAIEncoder {
        var pacing = Pacing(clock: SystemClock())
        (pacing.attempt, pacing.patience, pacing.tell) = (attempt, patience, environment.notify)
        let key = try KeyPlace.model.key(in: environment.keyFile, for: address.url)
        do { return try await OpenAIEncoder.open(address, key: key, pacing: pacing) } catch let error as OpenAIError {
            throw error.naming(KeyPlace.model)
        }
    }
}
