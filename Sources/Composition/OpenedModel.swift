package import Autodidact
package import Backends
package import Foundation
package import LanguageModel
import Randomness
package import Remote
import Reports
import RunStore
import TaskLibrary
package import Tensors
import Texts

/// What the name of a model stands for: one of this machine, or one that computes elsewhere.
package enum ModelName: Sendable {
    case here(ModelShelf.Place)
    case service(ServiceAddress)
    case endpoint(OpenAIAddress)

    /// What may be named.
    package static let help =
        "The model: a name from 'autodidact models', a directory, OWNER/NAME[@REVISION] of the Hugging Face hub, or "
        + "tinker+http://HOST:PORT/BASE_MODEL (tinker+https://HOST/PATH#BASE_MODEL)"

    /// The model of that name.
    ///
    /// - Throws: `BadInput` where nothing has the name, or an address is none.
    package init(_ name: String, on shelf: ModelShelf) throws(BadInput) {
        do {
            switch name.prefix(while: { $0 != ":" }) {
            case _ where name.hasPrefix("openai+#"):
                self = .endpoint(try OpenAIAddress(name, environment: ProcessInfo.processInfo.environment))
            case "tinker+http", "tinker+https": self = .service(try ServiceAddress(name))
            case "openai+http", "openai+https": self = .endpoint(try OpenAIAddress(name))
            case _ where Self.isRemote(name):
                throw BadInput(
                    "model '\(name.shown)' has no address that is known; write tinker+http://HOST:PORT/BASE_MODEL, "
                        + "openai+http://HOST:PORT/v1#MODEL, or the same with https")
            default: self = .here(try shelf.place(name))
            }
        } catch let error as BadInput {
            throw error
        } catch {
            throw BadInput("model \(error)")
        }
    }

    /// Whether a name has the form of an address.
    package static func isRemote(_ name: String) -> Bool {
        let scheme = name.prefix { $0 != "+" && $0 != ":" }
        return name.contains("://") || ["tinker", "openai"].contains(scheme) && name.contains("+")
    }

    /// What names it from anywhere.
    package var name: String {
        switch self {
        case .here(let place): place.name
        case .service(let address): address.description
        case .endpoint(let address): address.description
        }
    }

    /// What names the very same model, also where its name means a newer one by then.
    package var exactName: String { if case .here(let place) = self { place.exactName } else { name } }

    /// The name that a run has recorded, for the same base model at another address of a training service; else its own.
    package func recorded(as name: String) -> String {
        guard case .service(let address) = self, let before = try? ServiceAddress(name) else { return self.name }
        return address.baseModel == before.baseModel ? name : self.name
    }

    /// Where it computes.
    package var place: BackendSettings.Place {
        switch self {
        case .here: .here
        case .service: .service
        case .endpoint: .endpoint
        }
    }

    /// The address that a key would be sent to; nil for a model of this machine.
    package var url: String? {
        switch self {
        case .here: nil
        case .service(let address): address.url
        case .endpoint(let address): address.url
        }
    }
}

/// Where models are looked for: the folder that was named, else `Models` in the working directory or above it, else beside the
/// program or above that, else in the program itself, which holds `seedling`; and, for names such as `OWNER/NAME`, the cache of the Hugging
/// Face hub.
package struct ModelShelf: Sendable {
    /// The folders, in the order in which they are searched.
    package let folders: [URL]
    /// Where models of the hub are.
    package let cache = HubCache(environment: ProcessInfo.processInfo.environment)
    /// The last of the folders where that is the program's own, which is nobody's to look into; nil elsewhere.
    private let hidden: URL?
    /// Why the model that the program holds cannot be had; nil where it can, or is not needed.
    private let fault: String?
    /// The folder that holds the program's own model: a command asks for shelves more than once, and unpacks it once.
    private static let own = Result { try Seedling.folder().deletingLastPathComponent() }

    /// The folders to search; `folder` is that of `--models`.
    package init(folder: String?) throws(BadInput) {
        if let folder {
            let url = URL(fileURLWithPath: folder).standardizedFileURL
            guard Self.isFolder(url) else { throw BadInput("there is no folder '\(folder)' to look for models in") }
            (folders, hidden, fault) = ([url], nil, nil)
        } else {
            let working = URL(fileURLWithPath: FileManager.default.currentDirectoryPath)
            let program = Bundle.main.executableURL?.resolvingSymlinksInPath().deletingLastPathComponent()
            var found: [URL] = []
            for start in [working, program].compactMap(\.self) {
                let nearest = start.andAncestors.map { $0.appendingPathComponent("Models") }.first(where: Self.isFolder)
                if let nearest, !found.contains(nearest) { found.append(nearest) }
            }
            var (own, fault): (URL?, String?)
            if !found.contains(where: { Self.isModel($0.appendingPathComponent(RunRequest.defaultModel)) }) {
                do { own = try Self.own.get() } catch { fault = error.localizedDescription }
            }
            (folders, hidden, self.fault) = (found + [own].compactMap(\.self), own, fault)
        }
    }

    /// A model that was found, not yet read.
    package struct Place: Sendable {
        /// What names it from any working directory.
        package let name: String
        package let folder: URL
        /// The files by the name of their hub; nil for a folder of the user's own.
        package var snapshot: HubSnapshot?

        /// What names these very files, also where the name means newer ones by then.
        package var exactName: String { snapshot?.name ?? name }
    }

    /// All named models, each from the first folder that has it.
    package var models: [Place] {
        var known: Set<String> = []
        return folders.flatMap { folder in
            // A folder that cannot be listed holds no model that could be opened.
            let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
            return names.sorted().map { Place(name: $0, folder: folder.appendingPathComponent($0)) }
        }.filter { Self.isModel($0.folder) && known.insert($0.name).inserted }
    }

    /// All models that have a name: those of the folders, then those of the hub that are in the cache.
    package var named: [ModelEntry] {
        models.map { ModelEntry(name: $0.name, folder: $0.folder.path) }
            + cache.models.filter { entry in
                // The cache holds models of other kinds too.
                (try? ModelConfiguration.load(from: entry.snapshot.folder.appendingPathComponent("config.json"))) != nil
            }.map { ModelEntry(name: "\($0.name)", folder: $0.snapshot.folder.path) }
    }

    /// The model of that name, or the directory or GGUF file at that path; one of the hub where `fetch` has brought it into the cache.
    package func place(_ name: String) throws(BadInput) -> Place {
        if ModelName.isRemote(name) {
            throw BadInput("model '\(name.shown)' computes elsewhere, and its weights are needed here; name 'seedling' or a directory")
        }
        if let model = models.first(where: { $0.name == name }) { return model }
        if let model = hubName(name) {
            guard let snapshot = cache.snapshot(of: model) else {
                throw BadInput(
                    "there is no folder '\(model)' here, and no whole model of that name in the cache '\(cache.folder.path.shown)'")
            }
            return Place(name: name, folder: snapshot.folder, snapshot: snapshot)
        }
        let folder = URL(fileURLWithPath: name).standardizedFileURL
        if !name.isEmpty && (name.contains("/") || name == "." || Self.isFolder(folder) || Self.isModel(folder)) {
            return Place(name: folder.path, folder: folder)
        }
        if let fault, name == RunRequest.defaultModel {
            throw BadInput(
                "model '\(name)' cannot be unpacked to the user's cache (\(fault.shown)); "
                    + "set XDG_CACHE_HOME to a folder that can be written")
        }
        throw unknown(name)
    }

    /// What is said of a name that no model has: the one that was probably meant, else those that there are.
    private func unknown(_ name: String) -> BadInput {
        if name == "last" {
            return BadInput(
                "there is no model '\(name)': write the last run's to a folder with 'autodidact export \(name) --model DIR', and name that")
        }
        let known = named.map(\.name), word = name.lowercased()
        // Of a model of the hub people know the middle of its name.
        let nearest = nearestName(to: name, among: known) ?? (word.count > 2 ? known.first { $0.lowercased().contains(word) } : nil)
        if let nearest { return BadInput("there is no model '\(name.shown)'; did you mean '\(nearest.shown)'?") }
        let searched = folders.filter { $0 != hidden }.map(\.path)
        let choice = known.isEmpty ? "" : "take one of \(known.prefix(12).joined(separator: ", ").shown), or "
        return BadInput(
            "there is no model '\(name.shown)'; \(choice)name a directory"
                + (searched.isEmpty ? "" : " (looked in \(searched.joined(separator: " and ")))")
                + ", or a model of the Hugging Face hub as OWNER/NAME; --models looks in another folder")
    }

    /// The model of the hub that a name means; nil where it means a folder that is there, or cannot be such a name.
    package func hubName(_ name: String) -> HubModelName? {
        guard let model = HubModelName(name), !Self.isFolder(URL(fileURLWithPath: name)) else { return nil }
        return model
    }

    private static func isFolder(_ url: URL) -> Bool {
        // `ObjCBool` is how Foundation answers; a directory's path with a trailing slash exists only for directories.
        FileManager.default.fileExists(atPath: url.path + "/")
    }

    private static func isModel(_ url: URL) -> Bool {
        if FileManager.default.fileExists(atPath: url.appendingPathComponent("config.json").path) { return true }
        return ModelDirectory.ggufFile(at: url).map { FileManager.default.fileExists(atPath: $0.path) } ?? false
    }
}

extension URL {
    /// This folder and all above it, nearest first.
    package var andAncestors: [URL] {
        var all = [standardizedFileURL]
        while let last = all.last, last.path != "/" { all.append(last.deletingLastPathComponent().standardizedFileURL) }
        return all
    }
}

extension ModelShelf {
    /// Brings models of the hub into the cache, where they are not yet; nobody is asked for what is there, nor for other names.
    ///
    /// - Throws: `HubError`, or `CancellationError` where somebody interrupts: what has come stays.
    package func fetch(_ names: [String?], environment: RunEnvironment) async throws {
        for name in names.compactMap(\.self).compactMap(hubName) {
            let present = cache.snapshot(of: name)
            if let present, present.isSettled { continue }
            let settings = try HubSettings(environment: ProcessInfo.processInfo.environment)
            guard let present, let exactly = HubModelName(present.name) else {
                _ = try await download(name, settings: settings, environment: environment)
                continue
            }
            // Another tool has left it, perhaps without small files that matter: the hub says whether there are any.
            if settings.isOffline { continue }
            do { _ = try await download(exactly, settings: settings, environment: environment) } catch HubError.unreachable(_, let reason) {
                environment.notify("note: model '\(name)' is taken as it is in the cache, since the hub cannot be reached: \(reason)")
            }
        }
    }

    /// Brings the newest files that a name means into the cache.
    ///
    /// - Parameter isRead: As of `HubDownload.fetch`.
    package func download(_ name: HubModelName, settings: HubSettings, isRead: Bool = true, environment: RunEnvironment) async throws
        -> HubSnapshot
    {
        let clock = SystemClock()
        var pacing = Pacing(clock: clock)
        pacing.tell = environment.notify
        let download = HubDownload(into: cache, settings: settings, pacing: pacing)
        return try await environment.interruptible(notice: "stopping; what has come stays, and the same command goes on from there") {
            try await download.fetch(name, isRead: isRead)
        }
    }
}

extension ModelShelf.Place {
    /// What a run records of the files of a model of the hub; nil for a folder of the user's own.
    ///
    /// Reads all weights.
    ///
    /// - Throws: `HubError.damaged` where they are not what the hub has sent.
    package func source() throws -> ModelSource? {
        try snapshot.map { ModelSource(repository: $0.repository, commit: $0.commit, weights: try $0.weightsHashes()) }
    }
}

/// A model that was read, with the name that a run records.
package struct OpenedModel: Sendable {
    package let place: ModelShelf.Place
    package let directory: ModelDirectory
    /// The tasks that its card says it was taught; none where nothing is known.
    package let taughtTasks: [String]

    /// Reads a model by its name or path, its weights for a use.
    package init(_ name: String, on shelf: ModelShelf, weights use: WeightUse = .changing) throws {
        try self.init(try shelf.place(name), weights: use)
    }

    /// Reads a model that was found.
    package init(_ place: ModelShelf.Place, weights use: WeightUse = .changing) throws {
        try self.init(place, ModelDirectory(place.folder, weights: use))
    }

    /// Reads a model that was found so far as its speed is to be tried: a small one stands in for the weights of a large one.
    package init(toTry place: ModelShelf.Place, weights use: WeightUse) throws {
        try self.init(
            place, ModelDirectory(place.folder, weights: use, orStandInBeyond: SpeedProbe.largestModel, ofAbout: SpeedProbe.sizeOfStandIn))
    }

    private init(_ place: ModelShelf.Place, _ directory: ModelDirectory) throws {
        (self.place, self.directory) = (place, directory)
        taughtTasks = try ModelCardFile.tasks(in: place.folder)
    }

    package var name: String { place.name }

    /// Whether a small model stands in for the weights of a large one.
    package var isStandIn: Bool { directory.transformer.architecture != Architecture(directory.configuration) }

    package var parameters: Int { directory.transformer.parameters.count }

    /// The conversation format called `name`; under `auto` the one that the model's chat template writes.
    package func conversation(_ name: String) throws(ConversationError) -> ConversationEncoder {
        try ConversationEncoder(
            ConversationFormat(named: name, template: directory.chatTemplate), tokenizer: directory.tokenizer)
    }

    /// The model, with the adapter of a folder where one is named, as a policy that is asked in the format called `conversation`.
    ///
    /// - Throws: `ConversationError` or `AdapterError`.
    package func policy(_ cores: Cores, conversation name: String, adapterFolder path: String? = nil) throws -> EmbeddedPolicy {
        guard let path else { return EmbeddedPolicy(directory, name: self.name, conversation: try conversation(name), cores: cores) }
        let folder = URL(fileURLWithPath: path).standardizedFileURL
        // An adapter's folder holds the template that it was trained with.
        let format = try ConversationFormat(named: name, template: try ChatTemplate.load(from: folder) ?? directory.chatTemplate)
        let conversation = try ConversationEncoder(format, tokenizer: directory.tokenizer)
        let adapter = try LowRankAdapter(directory: folder, of: directory.transformer, named: place.folder.path)
        return EmbeddedPolicy(
            directory, name: "\(self.name) + \(folder.path)", conversation: conversation, adapter: adapter, cores: cores)
    }

    /// The policy that a run with these settings trains: the model, or a new adapter of it.
    ///
    /// - Throws: `ConversationError`, or `SettingsError` where an adapter's target is not a layer of its own in this model.
    package func policy(_ cores: Cores, of settings: RunSettings) throws -> EmbeddedPolicy {
        let conversation = try conversation(settings.conversation).instructed(settings.instruction)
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
    /// What a run does to its model's weights: it trains them, or an adapter beside them.
    package var weightUse: WeightUse { adapter.isUsed ? .frozen : .changing }
}

extension AdapterConfiguration {
    /// What a run's settings ask for; nil where they train all weights.
    package init?(_ settings: AdapterSettings) {
        guard settings.isUsed else { return nil }
        let targets =
            settings.targets == [AdapterSettings.allLinear]
            ? AdapterTarget.blockLayers : Set(settings.targets.compactMap(AdapterTarget.init))
        self.init(rank: settings.rank, alpha: settings.alpha, targets: targets, stabilizesRank: settings.rsLoRA)
    }
}

/// A model in the list of models.
package struct ModelEntry: Encodable {
    package let name: String
    package let folder: String
}
