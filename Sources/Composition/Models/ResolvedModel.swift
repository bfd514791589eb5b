package import Autodidact
package import Backends
import Foundation
package import LanguageModel
import Remote
import Reports
package import RunStore
import TaskLibrary
package import Tensors
import Texts

/// The meaning of a model's name in any command: a named model, a folder, an address, a run, an improvement or `last`.
package struct ResolvedModel: Sendable {
    /// The model whose files or address are opened; for a run, the one that it trained.
    package let base: ModelName
    /// The run or the export; nil for other models.
    package let result: TrainedResult?

    /// The choices that a command makes when it opens a model for inference.
    package struct Options: Sendable {
        /// The conversation format; `auto` follows a run's or an export's own, else the chat template.
        package var conversation: String
        /// False if `auto` means the chat template for a run too.
        package var keepsRunFormat = true
        /// The folder of a PEFT adapter, for a local model.
        package var adapter: String?
        package var weights = WeightUse.frozen
        /// The precision of a local model; nil for the one at which a run or an adapter was tested, else exact.
        package var precision: Precision?
        /// The system message of a recognised job, for a model that is no run and has learned none.
        package var jobInstruction: String?
        /// Notes in place of a run's own.
        package var notebook: Notebook?
        /// A critic of the run, whose weights are read in place of the incumbent's.
        var critic: Companion?
        /// The device that is asked for in place of the environment's.
        var device: Device?
        /// Whether the command does something else that a predictor cannot, such as running a solver or learning.
        package var hasOtherNeeds = false

        /// Whether only a language model can follow these options, so that it answers even if a predictor has won.
        package var needsLanguageModel: Bool {
            let setsPrompt = conversation != ConversationFormat.automatic || !keepsRunFormat || notebook != nil
            let setsWeights = adapter != nil || weights != .frozen || precision != nil
            return setsPrompt || setsWeights || hasOtherNeeds
        }

        package init(conversation: String = ConversationFormat.automatic) { self.conversation = conversation }
    }

    package var run: RunOverview? { result?.run }

    /// A name that never resolves to another model.
    package var exactName: String { run?.id ?? base.exactName }

    /// The files of the base model.
    ///
    /// - Throws: `BadInput` if it is remote.
    package func localPlace() throws(BadInput) -> ModelShelf.Place {
        if case .here(let place) = base { return place }
        throw BadInput("model '\(base.name)' is remote, and this command needs local weights; name 'seedling' or a directory")
    }

    /// Counts the held-out and sealed rows of a task that the model was trained on.
    package func trainedRows(heldOutIn task: OpenedTask) throws -> Int {
        guard let table = task.rowTask?.table, let known = try result?.knownRows() else { return 0 }
        return known.count(table.problems.map(\.problem).filter { $0.split != .train }, in: .train)
    }

    /// The card of a trained judge; nil for other models.
    package func judgeCard() throws -> JudgeCard? {
        if case .stored(let run, let store)? = result { return try JudgeCard(of: run, in: store) }
        if case .exported(let source)? = result { return try JudgeCard.read(in: source) }
        guard case .here(let place) = base else { return nil }
        return try JudgeCard.read(in: place.folder)
    }

    /// The conversation format under these options.
    package func conversation(_ options: Options) throws -> String { try prompting(options).format }

    /// The format, and the instruction of an export whose card holds both, since its chat template cannot write them.
    func prompting(_ options: Options) throws -> Prompting {
        let stated = Prompting(format: options.conversation)
        guard ConversationFormat.isAutomatic(options.conversation) else { return stated }
        if let run { return try options.keepsRunFormat ? Prompting(format: RecordedAsking(of: run.manifest).format) : stated }
        return try card(under: options).flatMap { Prompting($0) } ?? stated
    }

    /// The card of the exported adapter that the options name, or else of the result.
    func card(under options: Options) throws -> JobCard? {
        let adapted = try options.adapter.flatMap { try TrainedResult(exportedTo: URL(fileURLWithPath: $0)) }
        return try (adapted ?? result)?.card()
    }

    /// A local model that writes greedy responses as it did in its test.
    func testedPolicy(_ options: Options, environment: RunEnvironment) async throws -> EmbeddedPolicy {
        let policy = try localPolicy(options, environment: environment)
        await policy.setGreedyPenalty(try card(under: options)?.frequencyPenalty)
        return policy
    }

    /// Reads the weights of a local model; those of a run are prompted as in the run, and its notes are left out.
    package func localPolicy(_ options: Options = Options(), environment: RunEnvironment) throws -> EmbeddedPolicy {
        let place = try localPlace()
        let asked = try prompting(options)
        let format = asked.format
        if case .stored(let run, let store)? = result, !run.manifest.hasNotes {
            if options.adapter != nil { throw BadInput("--adapter needs the model that it belongs to, and '\(run.id)' is a run") }
            try run.manifest.noteGuessedSystemMessages(to: environment.notify)
            if let device = run.manifest.device {
                environment.notify("note: run \(run.id) was tested on \(device.rawValue); the engine's answers may differ slightly")
            }
            let weights = try StoredWeights(
                of: run, companion: options.critic, in: store, on: try environment.shelf(), weights: options.weights,
                precision: options.precision ?? Precision(testedIn: run.manifest), acceptsRouter: true)
            let encoder = try weights.conversation(asIn: run.manifest, format: format)
            if let router = weights.router {
                return EmbeddedPolicy(
                    weights.opened.directory, name: run.id, conversation: encoder, routing: router, cores: environment.cores)
            }
            return EmbeddedPolicy(
                weights.opened.directory, name: run.id, conversation: encoder, checked: weights.adapter, cores: environment.cores)
        }
        let precision = try options.precision ?? (options.weights == .changing ? .exact : Precision(testedWithAdapter: options.adapter))
        let opened = try OpenedModel(place, weights: options.weights, precision: precision)
        let name = ConversationFormat.name(format, endsLines: options.jobInstruction != nil)
        return try opened.policy(
            environment.cores, conversation: name, instruction: asked.instruction ?? options.jobInstruction, adapterFolder: options.adapter)
    }
}

extension RunEnvironment {
    /// The run or the export that a model's name denotes, without any download; nil for other models.
    ///
    /// - Parameter prefersRuns: Whether a run takes precedence over a model or a folder of the same name.
    /// - Throws: `BadInput` for an improvement that is not finished, and for a predictor without a language model; `StoreError`.
    package func result(named name: String, prefersRuns: Bool = false) throws -> TrainedResult? {
        switch try location(of: name, prefersRuns: prefersRuns) {
        case nil: return nil
        case .store(let store)?: return .stored(try store.finishedResult(named: name), store)
        case .path(let url)?:
            if let winner = try Winner(exportedTo: url), winner.runID == nil { throw Winner.refusal(of: "'\(name.shown)'") }
            return try TrainedResult(exportedTo: url)
        }
    }

    /// The predictor that answers for an improvement, finished or not, or for its export; nil otherwise, also for a stage's own id.
    package func winner(named name: String, prefersRuns: Bool = false) throws -> Winner? {
        switch try location(of: name, prefersRuns: prefersRuns) {
        case nil: return nil
        case .store(let store)?: return try store.winner(named: name)
        case .path(let url)?: return try Winner(exportedTo: url)
        }
    }

    /// Reports that a name's language model is used, if a predictor did better.
    package func noteWinner(of name: String, prefersRuns: Bool = false) throws {
        guard let found = try winner(named: name, prefersRuns: prefersRuns) else { return }
        notify("note: this uses the language model of improvement \(found.improvement.shown), which did not win; a predictor did")
    }

    private enum Location {
        case store(RunStore)
        case path(URL)
    }

    /// The store that has a name, or else the path that it would denote; nil for an address.
    private func location(of name: String, prefersRuns: Bool) throws -> Location? {
        if name.isEmpty || ModelName.isRemote(name) { return nil }
        let folder = try shelf().models.first { $0.name == name }?.folder ?? URL(fileURLWithPath: name).standardizedFileURL
        let isModel = SystemDisk().exists(folder)
        let mayBeRun = !name.contains("/") && (prefersRuns || !isModel)
        // The id of a run that a command has made begins with its time; a missing store does not explain any other name.
        let needsStore = !isModel && (name == "last" || RunStore.resemblesID(name))
        var store: RunStore?
        do { if mayBeRun { store = try openStore() } } catch StoreError.noStore where !needsStore {}
        // A folder such as `2027` does not yield to the improvements of that year.
        if isModel, try store?.isTimeOfNoRun(name) == true { return .path(folder) }
        guard let store, try store.has(name) else { return .path(folder) }
        return .store(store)
    }

    /// Resolves a name to a language model, and downloads that if it is on the hub and not in the cache.
    ///
    /// - Parameter option: The option that errors name; nil for `--model`.
    package func resolve(_ name: String, for option: String? = nil, prefersRuns: Bool = false) async throws -> ResolvedModel {
        try await resolve(name, as: try result(named: name, prefersRuns: prefersRuns), for: option, prefersRuns: prefersRuns)
    }

    /// The same for a name whose run or export has been looked up.
    func resolve(_ name: String, as result: TrainedResult?, for option: String? = nil, prefersRuns: Bool) async throws -> ResolvedModel {
        if result != nil { try noteWinner(of: name, prefersRuns: prefersRuns) }
        try await shelf().fetch([result?.run?.manifest.exactModel ?? name], environment: self)
        do { return try resolved(name, as: result) } catch {
            // For a name that looks like an id, the store's error suggests the nearest.
            if RunStore.resemblesID(name) { _ = try openStore()?.run(named: name) }
            throw option.map { BadInput("\($0): \(error)") } ?? error
        }
    }

    /// The same without a download.
    package func resolveFetched(_ name: String) throws -> ResolvedModel { try resolved(name, as: try result(named: name)) }

    private func resolved(_ name: String, as result: TrainedResult?) throws(BadInput) -> ResolvedModel {
        ResolvedModel(base: try ModelName(result?.run?.manifest.exactModel ?? name, on: try shelf()), result: result)
    }
}
