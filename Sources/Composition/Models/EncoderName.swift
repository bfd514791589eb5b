package import Autodidact
import Embeddings
import Foundation
package import Predictors
import Remote
import RunStore
package import TaskLibrary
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

extension RunEnvironment {
    /// Fetches the encoder that `--embeddings` names, or else those that suit a job; one of these that cannot be had is reported.
    ///
    /// In a job with images, the named one and the first of the others read images.
    ///
    /// - Parameter seconds: The time limit, which decides whether a large encoder of images is worth its download.
    /// - Throws: `BadInput` if the named one or the first for images cannot be used; `CancellationError`.
    package func encoders(for job: Job, codec: AnswerCodec, named: String?, seconds: Double, onlyFirst: Bool = false) async throws
        -> [EncoderSource]
    {
        let texts = job.answered(.train).map { codec.texts(in: $0.prompt).joined(separator: " ").withoutImages }
        var sources: [EncoderSource] = []
        var names: [(name: String, readsImages: Bool)] = []
        if job.header.hasImages && codec.kind != .entities && codec.kind != .passage {
            let count = Set(job.rows.flatMap(\.prompt.images)).count
            let usual = EncoderChoice.names(forImages: count, coreSeconds: seconds * Double(cores.count))
            sources = [try await imageEncoder(named: named ?? usual[0])]
            if named != nil { return sources }
            names = usual.dropFirst().map { ($0, true) }
        }
        if named == HashedWordEncoder.name { return [] }
        if sources.isEmpty || Set(texts).count > 1 {
            names += (named.map { [$0] } ?? EncoderChoice.names(for: texts, kind: codec.kind)).map { ($0, false) }
        }
        var failures: [String] = []
        for (name, readsImages) in names where !onlyFirst || sources.isEmpty {
            do {
                guard let folder = try await EncoderName(name, on: try shelf()).checkpoint(readingImages: readsImages, in: self) else {
                    failures.append(Self.endpointRefusal)
                    continue
                }
                var source = source(named: name, in: folder)
                // The search reads an encoder late, or never if the model on words is perfect.
                if named != nil { try source.read(for: codec.kind) }
                sources.append(source)
            } catch let error where !(error is CancellationError) {
                if named != nil { throw BadInput("--embeddings: \(errorMessage(for: error))") }
                failures.append(errorMessage(for: error))
            }
        }
        if let first = failures.first {
            notify("note: continuing without \(sources.isEmpty ? "an encoder" : "\(failures.count) of the encoders"): \(first)")
        }
        return sources
    }

    /// Fetches and reads an encoder of images.
    ///
    /// - Throws: `BadInput` if it cannot be used; `CancellationError`.
    func imageEncoder(named name: String) async throws -> EncoderSource {
        do {
            guard name != HashedWordEncoder.name else { throw BadInput("a model on words cannot see them; leave --embeddings out") }
            guard let folder = try await EncoderName(name, on: try shelf()).checkpoint(readingImages: true, in: self) else {
                throw BadInput(Self.endpointRefusal)
            }
            var source = source(named: name, in: folder)
            try source.read(for: nil)
            return source
        } catch let error where !(error is CancellationError) {
            throw BadInput("the rows need an encoder of images (--embeddings): \(errorMessage(for: error))")
        }
    }

    /// Reads the encoder that `--embeddings` names if it is a folder, and throws `BadInput` if that is missing or damaged.
    package mutating func checkEncoderFolder(named name: String?) throws {
        guard let name, name != HashedWordEncoder.name else { return }
        do {
            guard case .folder(let folder) = try EncoderName(name, on: try shelf()) else { return }
            var source = EncoderSource(name: name, folder: folder)
            try source.read(for: nil)
            checkedEncoder = source
        } catch {
            throw BadInput("--embeddings: \(errorMessage(for: error))")
        }
    }

    private static let endpointRefusal = "an encoder at an endpoint cannot be trained or exported; name a folder or a model of the hub"

    /// The encoder in a folder, with its weights if they have been checked.
    private func source(named name: String, in folder: URL) -> EncoderSource {
        checkedEncoder.flatMap { $0.folder == folder ? $0 : nil } ?? EncoderSource(name: name, folder: folder)
    }
}

/// A resolved name of an encoder.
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

    /// The folder of a local encoder, which may be a plain checkpoint of transformers; nil for an endpoint.
    func checkpoint(readingImages: Bool, in environment: RunEnvironment) async throws -> URL? {
        let folder: URL
        switch self {
        case .folder(let own): folder = own
        case .hub(let model, let shelf) where readingImages: folder = try await Self.fetchVision(model, shelf, environment).folder
        case .hub(let model, let shelf): folder = try await Self.fetch(model, shelf, environment, mayBePlain: true).folder
        case .endpoint: return nil
        }
        if readingImages { _ = try VisionConfiguration(encoder: folder) } else { _ = try EncoderConfiguration(checkpoint: folder) }
        return folder
    }

    /// The files of an encoder of images in the cache; the hub is asked only if one of them is missing.
    private static func fetchVision(_ model: HubModelName, _ shelf: ModelShelf, _ environment: RunEnvironment) async throws -> HubSnapshot {
        if let cached = shelf.cache.snapshot(of: model, needing: VisionConfiguration.files) { return cached }
        let selection = HubSelection(needing: VisionConfiguration.files) { _ = try VisionConfiguration(encoder: $0) }
        return try await download(model, selection, shelf, environment)
    }

    /// The files of an encoder in the cache; the hub is asked only if one of them may be missing.
    private static func fetch(_ model: HubModelName, _ shelf: ModelShelf, _ environment: RunEnvironment, mayBePlain: Bool = false)
        async throws -> HubSnapshot
    {
        if let cached = shelf.cache.snapshot(of: model), cached.unknownFiles(among: EncoderConfiguration.files).isEmpty { return cached }
        let selection = HubSelection(adding: EncoderConfiguration.files + EncoderConfiguration.optionalFiles) {
            _ = try mayBePlain ? EncoderConfiguration(checkpoint: $0) : EncoderConfiguration(folder: $0)
        }
        return try await download(model, selection, shelf, environment)
    }

    private static func download(_ model: HubModelName, _ selection: HubSelection, _ shelf: ModelShelf, _ environment: RunEnvironment)
        async throws -> HubSnapshot
    {
        try await shelf.downloading(try HubSettings(environment: ProcessInfo.processInfo.environment), environment) {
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
