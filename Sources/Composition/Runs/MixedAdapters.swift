package import Autodidact
package import Backends
import Foundation
import LanguageModel
package import Randomness
import Remote
package import Systems
import Tensors
import Texts

/// The adapters whose mix a run learns.
struct MixedAdapters {
    private let named: [NamedAdapter]
    private let hasRouter: Bool

    /// The adapters in a run's settings; nil if its recipe mixes none.
    init?(of run: ComposedRun) throws(BadInput) {
        guard let words = (run.recipe as? any MixesAdapters)?.mixedAdapters, !words.isEmpty else { return nil }
        named = words.map(NamedAdapter.init(namingPath:))
        hasRouter = (run.recipe as? any MixesAdapters)?.hasRouter ?? false
        try named.check()
        if let parent = run.parent {
            throw BadInput(
                "--from cannot be combined with --adapter; export the adapter of run \(parent.runID), and name it with --adapter")
        }
    }

    /// Refuses a model whose weights are not on this machine.
    func check(_ model: ModelName) throws(BadInput) {
        guard model.place != .here else { return }
        throw BadInput("--adapter is for local models, and '\(model.name.shown)' is not on this machine")
    }

    /// The policy that learns their weights; these start at 0, so that the run's base is the model itself.
    ///
    /// - Throws: `BadInput` if an adapter does not belong to the model, or the settings describe another adapter than their sum.
    func policy(of model: OpenedModel, settings: RunSettings, cores: Cores) throws -> EmbeddedPolicy {
        try settings.training.refuseAdapterSettings(because: "only the weights of the mix are trained")
        let adapters = try model.adapters(named)
        let stacked = try AdapterSettings(stacking: adapters.map(\.configuration))
        // Older runs say all-linear instead of listing the layers.
        let asked = AdapterConfiguration(settings.adapter)?.fitted(to: model.directory.transformer.architecture)
        guard asked == AdapterConfiguration(stacked) else {
            throw BadInput(
                "the sum of the adapters has \(stacked.inWords), but the run has \(settings.adapter.inWords); name unchanged adapters with "
                    + "--adapter, which sets adapter.*")
        }
        if hasRouter {
            let router = RoutedAdapters(Dictionary(uniqueKeysWithValues: zip(named.map(\.name), adapters)))
            return EmbeddedPolicy(
                model.directory, name: model.name, conversation: try model.conversation(of: settings), routing: router, cores: cores)
        }
        let parts = Dictionary(uniqueKeysWithValues: zip(named.map(\.name), adapters.map { AdapterMix.Part($0, weight: 0) }))
        return EmbeddedPolicy(
            model.directory, name: model.name, conversation: try model.conversation(of: settings), mixing: parts, cores: cores)
    }
}

extension RunRequest {
    /// Returns the request that learns a weight for each of these adapters of its model; without a recipe, that is `psec`.
    ///
    /// It gets the settings `recipe.adapters`, and `adapter.*` for the one adapter that is their weighted sum.
    ///
    /// ```swift
    /// let skills = [NamedAdapter("sql", folder: "sql-lora"), NamedAdapter("dates", folder: "dates-lora")]
    /// let (manifest, _) = try await RunRequest(task: TaskRequest("arithmetic")).mixing(skills).run(in: store)
    /// print(manifest.runID)
    /// ```
    ///
    /// - Throws: `BadInput` if the recipe mixes no adapters, a name is invalid or repeated, or a folder holds no readable adapter.
    public func mixing(_ adapters: [NamedAdapter]) throws -> RunRequest {
        if adapters.isEmpty { return self }
        let type = try RecipeCatalogue.recipe(named: recipe ?? PSEC.card.slug)
        guard type is any MixesAdapters.Type else {
            let others = RecipeCatalogue.all.filter { $0 is any MixesAdapters.Type }.map { $0.card.slug }.joined(separator: ", ")
            throw BadInput("--adapter would have no effect: recipe '\(type.card.slug)' mixes no adapters; recipes that do: \(others)")
        }
        if let own = settings.first(where: { $0.hasPrefix("adapter.") || $0.hasPrefix("recipe.adapters=") }) {
            throw BadInput("--set \(own.shown) cannot be combined with --adapter, whose adapters decide it; leave it out")
        }
        try adapters.check()
        let configurations = try adapters.map { given in
            do { return try AdapterConfiguration(directory: given.url) } catch { throw BadInput("\(given.option): \(error)") }
        }
        let stacked = try AdapterSettings(stacking: configurations)
        let words = adapters.sorted { $0.name < $1.name }.map { JSONNode.string("\($0.name)=\($0.url.path)") }
        var request = self
        request.recipe = type.card.slug
        request.settings += [
            "recipe.adapters=\(JSONNode.array(words).text)", "adapter.rank=\(stacked.rank)", "adapter.alpha=\(stacked.rank)",
            "adapter.targets=\(stacked.targets.joined(separator: ","))",
        ]
        return request
    }
}

extension NamedAdapter {
    /// Parses `NAME=DIR`, or a path, whose last part is then the name.
    package init(namingPath word: String) {
        self = NamedAdapter(parsing: word) ?? NamedAdapter(URL(fileURLWithPath: word).standardizedFileURL.lastPathComponent, folder: word)
    }
}

extension AdapterSettings {
    /// The settings of the adapter that is the weighted sum of some.
    fileprivate init(stacking sources: [AdapterConfiguration]) throws(BadInput) {
        let rank = sources.reduce(0) { $0 + $1.rank }
        guard rank <= Self.largestRank else {
            throw BadInput(
                "--adapter: the ranks add up to \(rank), and a run's adapter has at most \(Self.largestRank); mix fewer adapters")
        }
        let stacked = AdapterConfiguration(stacking: sources)
        self.init(rank: stacked.rank, alpha: stacked.alpha, targets: stacked.targets.map(\.rawValue).sorted())
    }
}

extension EmbeddedPolicy: SkillMixingPolicy, RoutingPolicy {
    package func newSkill(_ settings: AdapterSettings, key: SeedTree) -> any TrainablePolicy {
        guard let configuration = AdapterConfiguration(settings) else { preconditionFailure("a skill has a rank") }
        let adapter = LowRankAdapter(model.transformer.architecture, configuration)
        adapter.initialize(key)
        return EmbeddedPolicy(model, name: name, conversation: conversation, adapter: adapter, cores: cores)
    }

    package func mix(of skills: [String: any TrainablePolicy], weight: Float) -> any SkillMixingPolicy {
        let parts = skills.mapValues { skill in
            guard let adapter = (skill as? EmbeddedPolicy)?.adapter else {
                preconditionFailure("'\(skill.name)' is no skill of this model")
            }
            return AdapterMix.Part(adapter, weight: weight)
        }
        return EmbeddedPolicy(model, name: name, conversation: conversation, mixing: parts, cores: cores)
    }
}
