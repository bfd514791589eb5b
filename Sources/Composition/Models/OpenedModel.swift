package import Autodidact
package import Backends
import Foundation
package import LanguageModel
import Randomness
package import Tensors

/// A loaded local model, with the name that a run records.
package struct OpenedModel: Sendable {
    package let place: ModelShelf.Place
    package let directory: ModelDirectory
    /// The tasks that its card lists as pretrained; empty if they are unknown.
    package let taughtTasks: [String]

    /// Loads a model by its name or path, with its weights in the form that `use` needs.
    package init(_ name: String, on shelf: ModelShelf, weights use: WeightUse = .changing, precision: Precision = .exact) throws {
        try self.init(try shelf.place(name), weights: use, precision: precision)
    }

    /// Reads a model that was found.
    ///
    /// - Throws: Also `BadInput` if the fastest precision is asked for weights that may change.
    package init(_ place: ModelShelf.Place, weights use: WeightUse = .changing, precision: Precision = .exact) throws {
        if PluginModel.exists(at: place.folder.path) { throw PluginModel.refusal(of: "'\(place.name)'") }
        if use == .changing && precision != .exact {
            throw BadInput("precision \(precision.rawValue) is for frozen weights; open model '\(place.name)' with weights: .frozen")
        }
        try self.init(place, ModelDirectory(place.folder, weights: use, precision: precision))
    }

    /// Loads the model of a run for a speed probe: a small model stands in for the weights of a large one.
    package init(toTry place: ModelShelf.Place, for settings: RunSettings) throws {
        if PluginModel.exists(at: place.folder.path) { throw PluginModel.refusal(of: "'\(place.name)'") }
        let directory = try ModelDirectory(
            place.folder, weights: settings.weightUse, precision: Precision(settings.precision), orStandInBeyond: SpeedProbe.largestModel,
            ofAbout: SpeedProbe.sizeOfStandIn)
        try self.init(place, directory)
    }

    /// The model with the frozen weights of a snapshot in place of its own.
    init(_ place: ModelShelf.Place, holding weights: SafetensorsFile, as use: WeightUse, precision: Precision) throws {
        let base = try ModelDirectory(place.folder, weights: use)
        let transformer = try Transformer(
            base.transformer.architecture, loading: SafetensorsCollection(weights), name: weights.name, use: use, precision: precision)
        let directory = ModelDirectory(
            configuration: base.configuration, generation: base.generation, tokenizer: base.tokenizer, transformer: transformer,
            chatTemplate: base.chatTemplate)
        try self.init(place, directory)
    }

    /// A model whose files have been read.
    package init(_ place: ModelShelf.Place, _ directory: ModelDirectory) throws {
        (self.place, self.directory) = (place, directory)
        taughtTasks = try ModelCardFile.tasks(in: place.folder)
    }

    package var name: String { place.name }

    /// Whether a small model stands in for the weights of a large one.
    package var isStandIn: Bool { directory.transformer.architecture != Architecture(directory.configuration) }

    package var parameters: Int { directory.transformer.parameters.count }

    /// The conversation format called `name`, with an instruction; under `auto` the one that the model's chat template writes.
    ///
    /// - Parameter adapterFolder: The folder of an adapter; a template in it is the one that it was trained with, and takes precedence.
    package func conversation(_ name: String, instruction: String? = nil, adapterFolder: String? = nil) throws(ConversationError)
        -> ConversationEncoder
    {
        let template = try adapterFolder.flatMap { path throws(ConversationError) in try ChatTemplate.load(from: URL(fileURLWithPath: path))
        }
        return try Prompting(format: name, instruction: instruction).encoder(for: directory, template: template)
    }

    /// The conversation format and instruction of a run with these settings.
    package func conversation(of settings: RunSettings) throws(ConversationError) -> ConversationEncoder {
        try conversation(settings.conversation, instruction: settings.instruction)
    }

    /// The model as a policy with the named conversation format, and with the adapter in a folder if one is named.
    ///
    /// - Throws: `ConversationError` or `AdapterError`.
    package func policy(_ cores: Cores, conversation name: String, instruction: String? = nil, adapterFolder path: String? = nil) throws
        -> EmbeddedPolicy
    {
        let conversation = try conversation(name, instruction: instruction, adapterFolder: path)
        guard let path else { return EmbeddedPolicy(directory, name: self.name, conversation: conversation, cores: cores) }
        let folder = URL(fileURLWithPath: path).standardizedFileURL
        let adapter = try LowRankAdapter(directory: folder, of: directory.transformer, named: place.folder.path)
        return EmbeddedPolicy(
            directory, name: "\(self.name) + \(folder.path)", conversation: conversation, adapter: adapter, cores: cores)
    }

    /// The policy that a run with these settings trains: the model, or a new adapter of it.
    ///
    /// - Throws: `ConversationError`, or `SettingsError` if an adapter's target is not a layer of its own in this model.
    package func policy(_ cores: Cores, of settings: RunSettings) throws -> EmbeddedPolicy {
        let conversation = try conversation(of: settings)
        guard let configuration = AdapterConfiguration(settings.adapter) else {
            return EmbeddedPolicy(directory, name: name, conversation: conversation, cores: cores)
        }
        guard !configuration.targets.contains(.head) || !directory.configuration.tiesWordEmbeddings else {
            throw SettingsError.outOfRange(
                key: "adapter.targets", value: settings.adapter.targets.joined(separator: ","),
                allowed: "layers other than lm_head, which is the embedding table of model '\(name)'")
        }
        let architecture = directory.transformer.architecture, layers = architecture.adapterTargets
        guard configuration.fitted(to: architecture).targets.isSubset(of: layers) else {
            throw SettingsError.outOfRange(
                key: "adapter.targets", value: settings.adapter.targets.joined(separator: ","),
                allowed: "\(AdapterSettings.allLinear), or the layers of model '\(name)': "
                    + AdapterTarget.allCases.filter(layers.contains).map(\.rawValue).joined(separator: ","))
        }
        let adapter = LowRankAdapter(architecture, configuration)
        adapter.initialize(SeedTree(root: settings.seed)("adapter"))
        return EmbeddedPolicy(directory, name: name, conversation: conversation, adapter: adapter, cores: cores)
    }
}

extension RunSettings {
    /// The use of the model's weights: they are trained, or frozen under an adapter.
    package var weightUse: WeightUse { adapter.isUsed ? .frozen : .changing }
}

extension AdapterConfiguration {
    /// The adapter that a run's settings describe; nil if they train all weights.
    package init?(_ settings: AdapterSettings) {
        guard settings.isUsed else { return nil }
        let targets =
            settings.targets == [AdapterSettings.allLinear]
            ? AdapterTarget.allOfBlocks : Set(settings.targets.compactMap(AdapterTarget.init))
        self.init(rank: settings.rank, alpha: settings.alpha, targets: targets, stabilizesRank: settings.rsLoRA)
    }
}
