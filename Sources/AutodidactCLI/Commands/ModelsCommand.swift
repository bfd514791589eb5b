import ArgumentParser
import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Remote
import Reports
import RunStore
import Tensors
import Texts

struct ModelsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "models", abstract: "The models that can be named.", subcommands: [List.self, Show.self, Fetch.self],
        defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List all named models, and those of the Hugging Face cache, one line each.")

        @OptionGroup(title: "Where things are") var models: ModelsOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let (entries, console) = (try models.shelf().named, output.console)
            try console.show(
                entries,
                text: entries.isEmpty
                    ? "no named models (give --models DIR); a model can also be a directory"
                    : table(
                        columns: [TextColumn("model"), TextColumn("folder")], rows: entries.map { [$0.name, $0.folder] },
                        width: console.width, color: console.color))
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show one model: its sizes, its tokenizer, the digest of its weights; of one that computes elsewhere, what it offers."
        )

        @Argument(help: "A name from 'autodidact models', a directory, OWNER/NAME, or an address as 'openai+http://HOST:PORT/v1#MODEL'.")
        var name: String

        @Option(
            help: ArgumentHelp(
                "How a model at an endpoint is asked: auto for a chat, plain for text that is continued.", valueName: "format"))
        var conversation = ConversationFormat.automatic

        @OptionGroup var elsewhere: ElsewhereOptions

        @OptionGroup(title: "Where things are") var models: ModelsOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() async throws {
            let console = output.console
            let model = try ModelName(name, on: try await models.shelf(with: name, console: console))
            let settings = try elsewhere.settings(for: [model])
            let key = try elsewhere.remote.key(for: [model])
            if conversation != ConversationFormat.automatic, model.place != .endpoint {
                throw BadInput("--conversation would have no effect: the model is not at an endpoint")
            }
            switch model {
            case .here(let place):
                let description = await ModelDescription(try OpenedModel(place, weights: .frozen))
                try console.show(description, text: description.text(color: console.color))
            case .service(let address):
                var pacing = settings.pacing(at: .service, clock: SystemClock())
                pacing.tell = console.note
                let offer = try await ServiceOffer(of: address, key: key, pacing: pacing)
                let description = RemoteDescription(offer, at: address)
                try console.show(description, text: description.text(color: console.color))
            case .endpoint(let address):
                let conversation = conversation
                let description = try await ProgramHost.with(in: RunEnvironment(output.console)) { host in
                    let policy = try await host.endpoint(address, key: key, conversation: conversation, settings: settings)
                    return RemoteDescription(policy, at: address)
                }
                try console.show(description, text: description.text(color: console.color))
            }
        }
    }

    struct Fetch: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Bring a model of the Hugging Face hub into its cache, in its newest state.",
            discussion: """
                Other commands do so by themselves, and keep to what the cache has. Only the configuration, tokenizer files, chat \
                templates and safetensors are downloaded. An interrupted download resumes at the next call.
                """)

        @Argument(help: ArgumentHelp("OWNER/NAME, or OWNER/NAME@REVISION for a branch, tag or commit.", valueName: "model"))
        var name: String

        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() async throws {
            guard let model = HubModelName(name) else { throw BadInput("'\(name.shown)' is no model of the hub; write OWNER/NAME") }
            let (shelf, console) = (try ModelShelf(folder: nil), output.console)
            let settings = try HubSettings(environment: ProcessInfo.processInfo.environment)
            if settings.isOffline {
                throw BadInput(
                    "HF_HUB_OFFLINE forbids to ask for the newest state of '\(model)'; unset it, or take what 'autodidact models' lists")
            }
            let snapshot = try await shelf.download(model, settings: settings, isRead: false, environment: RunEnvironment(console))
            let fetched = FetchedModel(name: "\(model)", commit: snapshot.commit, folder: snapshot.folder.path)
            try console.show(fetched, text: fetched.folder)
        }
    }
}

/// A model that lies in the cache.
private struct FetchedModel: Encodable {
    let name: String
    let commit: String
    let folder: String
}

/// All that is known of a model.
struct ModelDescription: Encodable {
    let name: String
    let folder: String
    /// The commit of the hub that the files are of; nil for a folder of the user's own.
    let commit: String?
    let architecture: String
    let parameters: Int
    let layers: Int
    let width: Int
    let feedForward: Int
    let heads: Int
    let keyHeads: Int
    let headWidth: Int
    let vocabulary: Int
    let contextLength: Int
    let tiesHead: Bool
    /// The format that it is prompted in by default; nil where its chat template cannot be run.
    let conversation: String?
    /// SHA-256 of the weights as a run names them.
    let weightsHash: String

    init(_ model: OpenedModel) async {
        let configuration = model.directory.configuration
        (name, folder, parameters) = (model.name, model.place.folder.path, model.parameters)
        commit = model.place.snapshot?.commit
        architecture = configuration.modelType
        (layers, width, feedForward) = (configuration.layers, configuration.hiddenSize, configuration.intermediateSize)
        (heads, keyHeads, headWidth) = (configuration.attentionHeads, configuration.keyValueHeads, configuration.headDimension)
        (vocabulary, contextLength) = (configuration.vocabularySize, configuration.maxPositions)
        tiesHead = configuration.tiesWordEmbeddings
        // What a run would refuse is still shown.
        conversation = (try? model.conversation(ConversationFormat.automatic))?.format.name
        weightsHash = await EmbeddedPolicy(model.directory, name: model.name, cores: Cores(1)).weightsHash
    }

    /// The description for people.
    func text(color: TerminalColor) -> String {
        let heads = "\(heads) query and \(keyHeads) key heads of \(headWidth)"
        let rows = [
            ["model", name], ["folder", folder], ["architecture", architecture], ["parameters", "\(parameters)"],
            ["blocks", "\(layers), \(width) wide, feed-forward \(feedForward)"], ["attention", heads],
            ["vocabulary", "\(vocabulary) tokens" + (tiesHead ? ", head tied to the embedding" : "")],
            ["context", "\(contextLength) tokens"],
            ["conversation", conversation ?? "its chat template cannot be run; choose a format with --conversation"],
            ["weights", weightsHash],
        ]
        return table(columns: [TextColumn(""), TextColumn("")], rows: rows, color: color)
    }
}

/// What is known of a model that computes elsewhere, once it was asked.
struct RemoteDescription: Encodable {
    let name: String
    let url: String
    let model: String
    /// What a recipe may ask of it.
    let capabilities: [String]
    /// What was measured at an endpoint; empty for a training service, which is measured when a run begins.
    let findings: [String]
    /// Tokens that a service says its model takes; absent where it does not say.
    let contextLength: Int?

    init(_ policy: OpenAIPolicy, at address: OpenAIAddress) {
        (name, url, model) = (address.description, address.url, address.model)
        (capabilities, findings, contextLength) = (policy.capabilities.map(\.rawValue).sorted(), policy.findings, nil)
    }

    init(_ offer: ServiceOffer, at address: ServiceAddress) {
        (name, url, model) = (address.description, address.url, address.baseModel)
        (capabilities, findings) = (Capability.allCases.map(\.rawValue).sorted(), [])
        contextLength = offer.contextLength
    }

    /// The description for people.
    func text(color: TerminalColor) -> String {
        var rows = [
            ["model", model], ["at", url],
            ["offers", capabilities.isEmpty ? "sampling" : "sampling, " + capabilities.joined(separator: ", ")],
        ]
        if !findings.isEmpty { rows.append(["measured", findings.joined(separator: "; ")]) }
        if let contextLength { rows.append(["context", "\(contextLength) tokens"]) }
        return table(columns: [TextColumn(""), TextColumn("")], rows: rows, color: color)
    }
}
