package import Autodidact
package import Backends
import Foundation
package import LanguageModel
import Reports
package import RunStore
package import Tensors

/// The meaning of a model's name in any command: a named model, a folder, an address, a run, an improvement or `last`.
package struct ResolvedModel: Sendable {
    /// The model whose files or address are opened; for a run, the one that it trained.
    package let base: ModelName
    /// The run or the export; nil for other models.
    package let result: TrainedResult?

    /// The choices that a command makes when it opens a model for inference.
    package struct Options: Sendable {
        /// The conversation format; `auto` follows a run's own, else the chat template.
        package var conversation: String
        /// The folder of a PEFT adapter, for a local model.
        package var adapter: String?
        package var weights = WeightUse.frozen
        /// The precision of a local model; nil for the one at which a run or an adapter was tested, else exact.
        package var precision: Precision?
        /// The system message of a recognised job, for a model that is no run and has learned none.
        package var jobInstruction: String?
        /// Notes in place of a run's own.
        package var notebook: Notebook?

        package init(conversation: String = ConversationFormat.automatic) { self.conversation = conversation }
    }

    package var run: RunOverview? { result?.run }

    /// A name that never resolves to another model.
    package var exactName: String { run?.id ?? base.exactName }

    /// The card of a trained judge; nil for other models.
    package func judgeCard() throws -> JudgeCard? {
        if case .stored(let run, let store)? = result { return try JudgeCard(of: run, in: store) }
        guard case .here(let place) = base else { return nil }
        return try JudgeCard.read(in: place.folder)
    }

    /// The conversation format under these options.
    func conversation(_ options: Options) throws -> String {
        guard let run, options.conversation == ConversationFormat.automatic else { return options.conversation }
        return try RecordedAsking(of: run.manifest).format
    }

    /// Reads the weights of a local model; those of a run are prompted as in the run, and its notes are left out.
    package func localPolicy(_ options: Options = Options(), environment: RunEnvironment) throws -> EmbeddedPolicy {
        guard case .here(let place) = base else { preconditionFailure("only a local model has weights to read") }
        let format = try conversation(options)
        if case .stored(let run, let store)? = result, !run.manifest.hasNotes {
            if options.adapter != nil { throw BadInput("--adapter needs the model that it belongs to, and '\(run.id)' is a run") }
            let weights = try StoredWeights(
                of: run, in: store, on: try environment.shelf(), weights: options.weights,
                precision: options.precision ?? Precision(testedIn: run.manifest))
            return EmbeddedPolicy(
                weights.opened.directory, name: run.id, conversation: try weights.conversation(asIn: run.manifest, format: format),
                checked: weights.adapter, cores: environment.cores)
        }
        let precision = try options.precision ?? (options.weights == .changing ? .exact : Precision(testedWithAdapter: options.adapter))
        let opened = try OpenedModel(place, weights: options.weights, precision: precision)
        let policy = try opened.policy(environment.cores, conversation: format, adapterFolder: options.adapter)
        guard let instruction = options.jobInstruction else { return policy }
        // As in `improve`: without a line break a question would run into its answer.
        let endsLines = format == ConversationFormat.automatic && policy.conversation.format == .plain
        let encoder = endsLines ? try opened.conversation(ConversationFormat.lines.name) : policy.conversation
        return EmbeddedPolicy(
            policy.model, name: policy.name, conversation: encoder.instructed(instruction), adapter: policy.adapter, cores: policy.cores)
    }
}

extension RunEnvironment {
    /// The run or the export that a model's name denotes, without any download; nil for other models.
    ///
    /// - Parameter prefersRuns: Whether a run takes precedence over a model or a folder of the same name.
    /// - Throws: `BadInput` for an improvement that is not finished; `StoreError`.
    package func result(named name: String, prefersRuns: Bool = false) throws -> TrainedResult? {
        if name.isEmpty || ModelName.isRemote(name) { return nil }
        let folder = try shelf().models.first { $0.name == name }?.folder ?? URL(fileURLWithPath: name).standardizedFileURL
        let mayBeRun = !name.contains("/") && (prefersRuns || !SystemDisk().exists(folder))
        var store: RunStore?
        // The id of a run that a command has made begins with its time; a missing store does not explain any other name.
        do { if mayBeRun { store = try openStore() } } catch StoreError.noStore where name != "last" && name.first?.isNumber != true {}
        guard let store, try store.has(name) else { return TrainedResult(exportedTo: folder) }
        return .stored(try store.finishedResult(named: name), store)
    }

    /// Resolves a name, and downloads the model if it is on the hub and not in the cache.
    ///
    /// - Parameter option: The option that errors name; nil for `--model`.
    package func resolve(_ name: String, for option: String? = nil, prefersRuns: Bool = false) async throws -> ResolvedModel {
        let result = try result(named: name, prefersRuns: prefersRuns)
        let base = result?.run?.manifest.exactModel ?? name
        let shelf = try await shelf(with: [base])
        do {
            return ResolvedModel(base: try ModelName(base, on: shelf), result: result)
        } catch {
            throw option.map { BadInput("\($0): \(error)") } ?? error
        }
    }

    /// Resolves the name of a model that has been downloaded.
    func resolveFetched(_ name: String) throws -> ResolvedModel {
        let result = try result(named: name)
        return ResolvedModel(base: try ModelName(result?.run?.manifest.exactModel ?? name, on: try shelf()), result: result)
    }
}
