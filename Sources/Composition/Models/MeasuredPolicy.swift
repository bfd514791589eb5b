package import Autodidact
package import Backends
import Foundation
import LanguageModel
import Randomness
package import Remote
import Reports
import RunStore
import Tensors

/// A local or remote policy to evaluate.
package struct MeasuredPolicy: Sendable {
    /// The model as it answers, with its notes if it has some.
    package private(set) var policy: any Policy
    /// The hash of the weights or of a run's notes; empty for a remote model, and for one on a device that is no run's.
    package let weightsHash: String
    /// The token budget of an endpoint; nil if there is no limit.
    package private(set) var budget: EvaluationBudget?
    /// The model without notes if a worker computes it; nil otherwise.
    package private(set) var onDevice: OpenedOnDevice?
    /// The id of its run; nil for other models.
    private(set) var runID: String?

    var name: String { runID ?? policy.name }

    private init(policy: any Policy, weightsHash: String) {
        self.policy = policy
        self.weightsHash = weightsHash
    }

    /// A local model.
    package init(_ embedded: EmbeddedPolicy) async {
        self.init(policy: embedded, weightsHash: await embedded.weightsHash)
    }

    /// Opens any model for inference.
    ///
    /// - Parameter role: The source of a remote model's key.
    package init(
        _ model: ResolvedModel, _ options: ResolvedModel.Options = .init(), as role: KeyPlace = .model, settings: BackendSettings,
        host: ProgramHost
    ) async throws {
        let environment = host.environment
        if options.adapter != nil, let url = model.base.url {
            throw BadInput("--adapter is for local models, and '\(model.base.name)' is at \(url)")
        }
        let key = try model.base.url.flatMap { try role.key(in: environment.keyFile(of: role), for: $0) }
        let conversation = try model.conversation(options)
        var notebook = options.notebook
        var settings = settings
        var snapshot: PolicySnapshot?
        if case .stored(let run, let store)? = model.result {
            if run.manifest.hasNotes { notebook = try notebook ?? store.notebook(of: run.id) }
            if try run.manifest.isTrainedElsewhere || run.manifest.modelPlugin() != nil {
                snapshot = try options.critic.map(store.snapshot) ?? store.incumbent(of: run.id)
            }
            if run.manifest.isTrainedElsewhere {
                let recorded = try ResolvedSettings(of: run.manifest).backend
                settings.rank = recorded.rank
                settings.keepsAdapters = recorded.keepsAdapters
                if settings.tokenizer.isEmpty { settings.tokenizer = recorded.tokenizer }
            }
        }
        var hash = options.critic?.weightsHash ?? model.run?.weightsHash
        let opened: any Policy
        var budget: EvaluationBudget?
        var onDevice: OpenedOnDevice?
        // `--device` does not move a judge or a teacher.
        let asked: Device? = options.device ?? (role == .model ? environment.device : nil)
        if let device = asked?.ofWorker, model.base.url != nil {
            environment.notify("note: --device \(device.rawValue) has no effect on '\(model.base.name)', which is remote")
        }
        switch model.base {
        case .here(let place):
            if let device = model.workerDevice(asked: asked) {
                let computed = try await model.opened(on: device, options, environment: environment)
                opened = computed.policy
                onDevice = computed
            } else if options.adapter == nil, let own = try PluginModel.open(at: place.folder.path) {
                if hash == nil { hash = try await own.policy.snapshot().weightsHash }
                opened = own.policy
            } else {
                let embedded = try await model.testedPolicy(options, environment: environment)
                if hash == nil { hash = await embedded.weightsHash }
                opened = embedded
            }
        case .service(let address):
            let instruction = try snapshot == nil ? options.jobInstruction : model.run?.manifest.recordedInstruction
            let format = ConversationFormat.name(conversation, endsLines: snapshot == nil && options.jobInstruction != nil)
            opened = try await host.service(
                address, key: key, conversation: format, instruction: instruction ?? "", settings: settings, seed: SeedTree(root: 0)
            ).policy
        case .endpoint(let address):
            let endpoint = try await host.endpoint(address, key: key, from: role, conversation: conversation, settings: settings)
            for loss in endpoint.losses where role == .model { environment.notify("note: \(address.url) \(loss)") }
            if settings.tokenBudget > 0 { budget = EvaluationBudget(tokens: settings.tokenBudget) { endpoint.tokensUsed } }
            notebook = notebook ?? options.jobInstruction.map { Notebook($0.isEmpty ? [] : [Note(.system, $0)]) }
            opened = endpoint
        }
        if let snapshot, let trained = opened as? any TrainablePolicy { try await trained.restore(snapshot) }
        let noted = notebook.map { NotedPolicy(opened, notebook: $0, isAtEndpoint: model.base.place == .endpoint) }
        self.init(policy: noted ?? opened, weightsHash: hash ?? "")
        self.budget = budget
        self.onDevice = onDevice
        runID = model.run?.id
    }

    /// The mix of a local model's adapter with its base; its hash covers the weight.
    ///
    /// - Throws: `BadInput` if the model has no adapter, or the weight is out of range.
    package func guided(weight: Float) throws(BadInput) -> MeasuredPolicy {
        if onDevice != nil { throw BadInput("--guidance needs the engine; leave it or --device out") }
        do throws(GuidanceError) {
            guard let tuned = policy as? EmbeddedPolicy else { throw .noAdapter(model: policy.name) }
            let hash = weight == 1 ? weightsHash : ContentHash.hexadecimal(of: "\(weightsHash) at guidance \(weight)")
            return MeasuredPolicy(policy: try GuidedPolicy(tuned, weight: weight), weightsHash: hash)
        } catch {
            throw BadInput(error.description)
        }
    }

    /// The model without notes.
    var bare: any Policy { (policy as? NotedPolicy)?.model ?? policy }

    /// The model at an endpoint that is measured; nil for others.
    package var endpoint: OpenAIPolicy? { bare as? OpenAIPolicy }

    /// Caches the answers of an endpoint; does nothing for other models.
    package mutating func keep(_ answers: KeptAnswers) {
        guard var endpoint else { return }
        endpoint.answers = answers
        if let noted = policy as? NotedPolicy {
            policy = NotedPolicy(endpoint, notebook: noted.notebook, isAtEndpoint: true)
        } else {
            policy = endpoint
        }
    }
}

/// The token budget of an evaluation or a vote at an endpoint.
package struct EvaluationBudget: Sendable {
    package let tokens: Int
    /// The tokens used so far.
    package let used: @Sendable () -> Int

    /// Whether an error means that the budget ran out, in which case the partial result counts.
    package static func isSpent(_ error: any Error) -> Bool {
        if case OpenAIError.budgetSpent = error { true } else { false }
    }

    /// The tokens that so many problems would take, extrapolated from the finished ones and rounded up to two digits.
    package func needed(for problems: Int, after done: Int) -> Int {
        var (needed, scale) = (Double(used()) * Double(problems) / Double(max(1, done)), 1.0)
        while needed >= 100 { (needed, scale) = (needed / 10, scale * 10) }
        return Int(exactly: needed.rounded(.up) * scale) ?? .max
    }

    /// A note on how many problems the result covers, and the budget that all would need.
    package func note(measured: Int, of problems: Int, unit: String) -> String {
        let enough = needed(for: problems, after: measured)
        return "the budget of \(tokens) tokens was spent, and the result is that of the first \(measured) of "
            + "\(counted(problems, unit)); all would take about \(enough): --set backend.tokenBudget=\(enough)"
    }
}
