import Autodidact
import Backends
import LanguageModel
import Remote
import Reports
import RunStore
import Systems
import Texts

/// The other models that learn in a run, each with its own tokenizer and conversation format.
struct RunPeers: Sendable {
    private let resolved: [ResolvedModel]
    /// The models in their initial state, once they are open; generations train copies of them.
    private(set) var policies: [any TrainablePolicy] = []
    /// Their weights, formats and templates, as a manifest records them among its versions.
    private(set) var versions: [String: String] = [:]

    /// Resolves the names and downloads models of the hub; nothing is loaded or connected to.
    ///
    /// - Throws: `BadInput` if a model is unknown or at an endpoint.
    init(_ names: [String], environment: RunEnvironment) async throws {
        var peers: [ResolvedModel] = []
        for name in names {
            let peer = try await environment.resolve(name, for: "--peer")
            try peer.run?.manifest.checkHasWeights()
            let model = peer.base
            guard model.place != .endpoint else {
                throw BadInput(
                    "--peer: model '\(model.name)' is at an endpoint, where it cannot learn; name a local model or one at a service"
                )
            }
            peers.append(peer)
        }
        resolved = peers
    }

    /// The peers of a resumed run; `named` may repeat them, or give the new address of a training service.
    init(of manifest: RunManifest, named: [String]?, environment: RunEnvironment) async throws {
        let (recorded, shelf) = (manifest.peers ?? [], try environment.shelf())
        var names = named ?? recorded
        for (index, model) in recorded.enumerated().prefix(names.count) {
            guard let origin = manifest.versions[PeerVersion.run.key(index)] else { continue }
            // By now `last` is the resumed run itself.
            let name = names[index]
            if try name == "last" || environment.result(named: name)?.run?.id == origin { names[index] = model }
        }
        guard names.count == recorded.count, try zip(names, recorded).allSatisfy({ try shelf.isModel($0, recordedAs: $1) }) else {
            let peers = recorded.isEmpty ? "without peers" : "with the peers '\(recorded.joined(separator: ", "))'"
            throw BadInput("run \(manifest.runID) was created \(peers); --resume cannot change that: leave --peer out")
        }
        try await self.init(zip(names, recorded).map { ModelName.isRemote($0) ? $0 : $1 }, environment: environment)
    }

    /// The models; for a peer that begins with the weights of a run, the model of that run.
    var models: [ModelName] { resolved.map(\.base) }

    var places: [BackendSettings.Place] { models.map(\.place) }

    /// The environment in which a player is opened: a local one ignores the API key of a peer at a service.
    func environment(for model: String, in environment: RunEnvironment) -> RunEnvironment {
        var environment = environment
        if !ModelName.isRemote(model) && places.contains(.service) { environment.keyFile = nil }
        return environment
    }

    /// Refuses players at services that would share a key or a tokenizer that is not theirs, and runs with another adapter.
    func check(beside model: ModelName, in run: ComposedRun, environment: RunEnvironment) throws {
        for origin in resolved.compactMap(\.run) {
            let fixed = try origin.manifest.modelSettings().filter { origin.manifest.fixes($0.key) }
            if run.lines.allSatisfy({ fixed[$0.key, default: $0.value] == $0.value }) { continue }
            let settings = fixed.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: " ")
            throw BadInput("--peer: run \(origin.id) has other adapter settings; add --set \(settings), or name an export of its model")
        }
        let addresses = ([model] + models).compactMap { if case .service(let address) = $0 { address } else { nil } }
        let (servers, bases) = (Set(addresses.map(\.url)).sorted(), Set(addresses.map(\.baseModel)).sorted())
        if servers.count > 1, try KeyPlace.model.givenKey(in: environment.keyFile) != nil {
            throw BadInput("--peer: one API key would be sent to \(servers.joined(separator: " and ")); train the players at one service")
        }
        if bases.count > 1, !run.backend.tokenizer.isEmpty {
            throw BadInput(
                "--peer: backend.tokenizer names one tokenizer for \(bases.joined(separator: " and ").shown); leave it out, and name "
                    + "each base model by a directory that this machine has too")
        }
        if let recipe = run.recipe as? any CountsPeers, !models.isEmpty, recipe.peerCount != models.count {
            throw BadInput(
                "--peer names \(counted(models.count, "model")), and the settings ask for \(recipe.peerCount); leave that setting out"
            )
        }
    }

    /// The settings with which a peer is opened, and whether a run or an export's card has decided its prompt.
    ///
    /// A peer that `earlier` had in the same place is prompted as it was there.
    func prompting(ofPeer index: Int, in run: ComposedRun, after earlier: RunManifest?) throws -> (settings: RunSettings, isOwn: Bool) {
        var settings = run.peerSettings
        if let origin = resolved[index].run?.manifest {
            settings.conversation = try RecordedAsking(of: origin).format
            settings.instruction = try origin.recordedInstruction
        } else if let earlier, earlier.peers?.dropFirst(index).first == models[index].exactName {
            let format = earlier.versions[PeerVersion.conversation.key(index)]
            guard let instruction = earlier.versions[PeerVersion.instruction.key(index)] else {
                return (settings.opening(endsLines: format == ConversationFormat.lines.name), false)
            }
            settings.conversation = format ?? settings.conversation
            settings.instruction = instruction
        } else {
            guard let card = try resolved[index].result?.card(), let format = card.conversation else {
                return (settings.opening(endsLines: run.endsLines), false)
            }
            settings.conversation = format
            if !card.instruction.isEmpty { settings.instruction = card.instruction }
        }
        return (settings, true)
    }

    /// Opens the models with the run's adapter and precision.
    ///
    /// - Parameter earlier: The run that is resumed, or the parent.
    /// - Throws: Also `BadInput` if a model cannot be trained so, or has no room for the task's prompts.
    mutating func open(for run: ComposedRun, after earlier: RunManifest?, host: ProgramHost) async throws {
        for (index, model) in models.enumerated() {
            var environment = host.environment
            if model.url == nil { environment.keyFile = nil }
            let prompted = try prompting(ofPeer: index, in: run, after: earlier)
            let settings = prompted.settings
            if prompted.isOwn { versions[PeerVersion.instruction.key(index)] = settings.instruction }
            let peer = try await Self.naming(model) {
                let peer = try await TrainedPolicy(
                    model.exactName, settings: settings, backend: run.backend, environment: environment, host: host)
                try run.check(peer.policy)
                return peer
            }
            if resolved[index].run == nil, let advice = Advice.untaught(task: run.family, model: model.name, taught: peer.taughtTasks) {
                environment.notify("note: the peer " + advice)
            }
            policies.append(peer.policy)
            versions[PeerVersion.weights.key(index)] =
                if let embedded = peer.policy as? EmbeddedPolicy { await embedded.weightsHash } else {
                    try await peer.policy.snapshot().weightsHash
                }
            (versions[PeerVersion.conversation.key(index)], versions[PeerVersion.template.key(index)]) = (peer.conversation, peer.template)
            guard case .stored(let origin, let store)? = resolved[index].result else { continue }
            try await peer.restoreIncumbent(of: origin.id, in: store)
            versions[PeerVersion.run.key(index)] = origin.id
            versions[PeerVersion.runWeights.key(index)] = origin.weightsHash
        }
    }

    /// Gives each peer the state that the parent run has kept of the same model in the same place.
    mutating func inherit(from parent: ParentRun, environment: RunEnvironment) async throws {
        let (kept, recorded) = (try parent.store.companions(of: parent.manifest.runID), parent.manifest.peers ?? [])
        for (index, model) in models.enumerated() where resolved[index].run == nil {
            let role = Companion.peerRole(index)
            guard index < recorded.count, model.exactName == recorded[index] || model.recorded(as: recorded[index]) == recorded[index],
                let companion = kept.first(where: { $0.role == role })
            else {
                environment.notify("note: run \(parent.manifest.runID) has not trained '\(model.name)' as \(role); it begins untrained")
                continue
            }
            try await restore(index, to: companion, of: parent.manifest.runID, in: parent.store)
            versions[PeerVersion.inherited.key(index)] = companion.weightsHash
        }
    }

    /// Refuses peers that differ from those that a run began with, and gives inherited ones their initial state if they have no later one.
    mutating func resume(_ manifest: RunManifest, in store: RunStore) async throws {
        let own = try store.companions(of: manifest.runID).map(\.role)
        for (index, model) in models.enumerated() {
            for fact in [PeerVersion.weights, .conversation, .template]
            where versions[fact.key(index)] != manifest.versions[fact.key(index)] {
                throw BadInput(
                    "the peer '\(model.name)' does not have the \(fact.inWords) that run \(manifest.runID) began with; put the old model "
                        + "back and resume, or start a new run")
            }
            for fact in [PeerVersion.run, .runWeights] { versions[fact.key(index)] = manifest.versions[fact.key(index)] }
            if let origin = versions[PeerVersion.run.key(index)], !own.contains(Companion.peerRole(index)) {
                guard try store.run(ifNamed: origin)?.weightsHash == versions[PeerVersion.runWeights.key(index)] else {
                    throw BadInput("run \(manifest.runID) began with run \(origin) as a peer, which has changed or is gone; start anew")
                }
                try await policies[index].restore(try store.incumbent(of: origin))
            }
            let key = PeerVersion.inherited.key(index)
            guard let hash = manifest.versions[key], let parent = manifest.parentRun else { continue }
            versions[key] = hash
            if own.contains(Companion.peerRole(index)) { continue }
            guard try store.run(ifNamed: parent)?.id == parent,
                let companion = try store.companions(of: parent).first(where: { $0.weightsHash == hash })
            else {
                throw BadInput(
                    "run \(manifest.runID) began with the peer '\(model.name)' of run \(parent), which no longer has it; start a new run")
            }
            try await restore(index, to: companion, of: parent, in: store)
        }
    }

    private func restore(_ index: Int, to companion: Companion, of runID: String, in store: RunStore) async throws {
        do { try await policies[index].restore(try store.snapshot(of: companion)) } catch let error as EmbeddedPolicyError {
            throw BadInput("the peer '\(models[index].name)' does not have the weights that run \(runID) began with: \(error)")
        }
    }

    /// Performs work on a peer, whose errors of input then name it.
    static func naming<Result>(_ model: ModelName, _ work: () async throws -> Result) async throws -> Result {
        do { return try await work() } catch let error where error is BadInput || error is ModelDirectoryError {
            throw BadInput("--peer \(model.name.shellWord): \(error)")
        } catch let error as ConversationError {
            throw BadInput("--peer \(model.name.shellWord): a peer is prompted by its own chat template, so correct that: \(error)")
        }
    }
}

/// A fact about a peer among the versions of a manifest.
enum PeerVersion: String {
    case weights, conversation, template
    /// The weights that it took over from the parent run.
    case inherited
    /// The run that `--peer` named.
    case run
    /// The weights of that run's incumbent at the start.
    case runWeights = "run weights"
    /// The instruction of that run.
    case instruction

    /// The key for the peer at an index from 0.
    func key(_ index: Int) -> String { Companion.peerRole(index) + " " + rawValue }

    fileprivate var inWords: String { self == .conversation ? "conversation format" : self == .template ? "chat template" : "weights" }
}

extension ModelShelf {
    /// Whether a name denotes the recorded model: with or without its commit, or at another address of its service.
    fileprivate func isModel(_ name: String, recordedAs recorded: String) throws(BadInput) -> Bool {
        if hubName(name) != nil { return name == recorded || recorded.hasPrefix(name + "@") }
        return try ModelName(name, on: self).recorded(as: recorded) == recorded
    }
}

extension ComposedRun {
    /// The settings with which a peer is opened: the run's, but for the conversation format, which is that of its own template.
    var peerSettings: RunSettings {
        var own = settings
        own.conversation = ConversationFormat.automatic
        return own
    }
}

extension RunRequest {
    /// The request with the peers of its parent run unless it names its own, and with the settings that follow from them.
    func withPeers(after parent: RunManifest?) throws -> RunRequest {
        // Composing the run reports an unknown recipe, with better advice.
        guard let type = RecipeCatalogue.all.first(where: { $0.card.slug == recipe ?? Self.defaultRecipe }), type is any PlaysWithPeers.Type
        else { return self }
        var (request, implied) = (self, [String]())
        request.peers = peers ?? parent?.peers
        guard let peers = request.peers, !peers.isEmpty else { return request }
        if let type = type as? any CountsPeers.Type { implied.append("recipe." + type.assignment(forPeers: peers.count)) }
        if let parent, !parent.isTrainedElsewhere, [peers, parent.peers ?? []].allSatisfy({ $0.contains(where: ModelName.isRemote) }) {
            let backend = try ResolvedSettings(of: parent).backend
            implied += ["rank=\(backend.rank)", "tokenizer=\(backend.tokenizer)", "keepsAdapters=\(backend.keepsAdapters)"].map {
                "backend." + $0
            }
        }
        let given = Set(settings.map(SettingsChanges.key))
        request.settings += implied.filter { !given.contains(SettingsChanges.key(of: $0)) }
        return request
    }

    /// Refuses peers and material for a recipe that would ignore them.
    func checkPeersAndMaterial(for recipe: any Recipe.Type) throws(BadInput) {
        func refuse(_ option: String, _ lack: String, unless uses: (any Recipe.Type) -> Bool) throws(BadInput) {
            if uses(recipe) { return }
            let others = RecipeCatalogue.all.filter(uses).map { $0.card.slug }.joined(separator: ", ")
            throw BadInput("\(option) would have no effect: recipe '\(recipe.card.slug)' \(lack); recipes that do: \(others)")
        }
        if peers?.isEmpty == false { try refuse("--peer", "has no other players") { $0 is any PlaysWithPeers.Type } }
        if material != nil { try refuse("--material", "writes no problems about documents") { $0 is any ReadsMaterial.Type } }
    }
}
