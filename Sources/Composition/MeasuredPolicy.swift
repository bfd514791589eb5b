package import Autodidact
package import Backends
package import Foundation
package import LanguageModel
import Randomness
package import Remote
import Reports
import RunStore
package import Tensors
import Texts

/// A policy to measure, wherever it computes.
package struct MeasuredPolicy: Sendable {
    package private(set) var policy: any Policy
    /// Names the weights in results; empty where they are not known.
    package let weightsHash: String
    /// What may end the measuring before its end; nil where nothing is to.
    package let budget: EvaluationBudget?

    private init(policy: any Policy, weightsHash: String, budget: EvaluationBudget? = nil) {
        (self.policy, self.weightsHash, self.budget) = (policy, weightsHash, budget)
    }

    /// A model of this machine.
    package init(_ embedded: EmbeddedPolicy) async {
        self.init(policy: embedded, weightsHash: await embedded.weightsHash)
    }

    /// The model of a name.
    ///
    /// - Parameter adapter: A directory of PEFT's, for a model of this machine.
    package init(
        _ model: ModelName, on shelf: ModelShelf, cores: Cores, conversation: String, adapter: String? = nil,
        weights: WeightUse = .frozen, key: Secret?,
        settings: BackendSettings, host: ProgramHost
    ) async throws {
        if adapter != nil, let url = model.url {
            throw BadInput("--adapter is for models of this machine, and '\(model.name)' computes at \(url)")
        }
        switch model {
        case .here(let place):
            await self.init(try OpenedModel(place, weights: weights).policy(cores, conversation: conversation, adapterFolder: adapter))
        case .service(let address):
            let service = try await host.service(
                address, key: key, conversation: conversation, settings: settings, seed: SeedTree(root: 0))
            self.init(policy: service.policy, weightsHash: "")
        case .endpoint(let address):
            let endpoint = try await host.endpoint(address, key: key, conversation: conversation, settings: settings)
            for loss in endpoint.losses { host.environment.notify("note: \(address.url) \(loss)") }
            let budget = EvaluationBudget(tokens: settings.tokenBudget) { endpoint.tokensUsed }
            self.init(policy: endpoint, weightsHash: "", budget: budget.tokens > 0 ? budget : nil)
        }
    }
    /// The model at an endpoint that is measured; nil for others.
    package var endpoint: OpenAIPolicy? { policy as? OpenAIPolicy }

    /// Keeps what an endpoint answers; others have nothing to keep.
    package mutating func keep(_ answers: KeptAnswers) {
        guard var endpoint else { return }
        endpoint.answers = answers
        policy = endpoint
    }
}

/// How a model counts the tokens of a prompt, wherever it computes: nothing of it but its files of this machine is needed.
package struct PromptReader: Sendable {
    package let name: String
    package let contextLength: Int
    /// The tasks that its card says it was taught; none where nothing is known.
    package let taughtTasks: [String]
    /// The tokens of a question.
    package let tokens: @Sendable (Question) throws -> Int
    /// Makes a check of the conversations of a file.
    package let check: @Sendable () -> ConversationCheck
    /// The tokens of a text by itself.
    package let encoded: @Sendable (String) throws -> Int
    /// The model, where it computes here.
    package let policy: EmbeddedPolicy?

    /// - Throws: `BadInput` for a model at an endpoint, which does not tell.
    package init(_ model: ModelName, conversation: String, settings: BackendSettings, cores: Cores) throws {
        name = model.name
        switch model {
        case .here(let place):
            let opened = try OpenedModel(place, weights: .frozen)
            let policy = try opened.policy(cores, conversation: conversation)
            self.policy = policy
            (contextLength, taughtTasks) = (policy.contextLength, opened.taughtTasks)
            tokens = { try policy.prompt(asking: $0).count }
            check = { ConversationCheck(policy) }
            encoded = { policy.encode($0).count }
        case .service(let address):
            let text = try LocalText.read(for: address, conversation: conversation, settings: settings)
            (contextLength, taughtTasks) = (text.contextLength, [])
            policy = nil
            tokens = { try ($0.conversation.map(text.prompt(of:)) ?? text.prompt(for: $0.prompt)).count }
            check = { ConversationCheck(prompt: text.prompt(of:), encode: text.encode, decode: text.decode) }
            encoded = { text.encode($0).count }
        case .endpoint:
            throw BadInput(
                "model '\(model.name)': an endpoint does not tell the tokens of a prompt; measure it with --problems N, or name "
                    + "a directory with its tokenizer")
        }
    }
}

/// The form in which a run asked its model, found again from the model's own files: tokenizer and chat template, without the weights.
package struct RunConversation: TurnReader {
    package let encoder: ConversationEncoder
    /// Whether the model's directory has a chat template.
    package let hasTemplate: Bool
    /// The form by its name, where it is a conversation that the model's own chat template does not write; nil elsewhere.
    package let departure: String?

    /// - Parameter tokenizer: Where the tokenizer of a model that was trained at a service lies now; empty for where it lay then.
    /// - Throws: `BadInput` where the model is not found, `ModelDirectoryError`, `ConversationError`.
    package init(of manifest: RunManifest, on shelf: ModelShelf, tokenizer: String = "") throws {
        let asked = try RecordedAsking(of: manifest)
        let model = try ModelName(manifest.exactModel, on: shelf)
        let folder: URL
        switch model {
        case .here(let place): folder = place.folder
        case .service(let address):
            folder = try LocalText.tokenizerFolder(of: address, named: tokenizer.isEmpty ? asked.tokenizer : tokenizer)
        case .endpoint: throw BadInput("run \(manifest.runID): a model at an endpoint does not tell its tokens")
        }
        let file = folder.appendingPathComponent("tokenizer.json")
        let packed = try ModelDirectory.ggufFile(at: folder).map { try ModelMetadata($0) }
        guard packed != nil || FileManager.default.fileExists(atPath: file.path) else {
            let remedy =
                model.place == .here
                ? "put the model back, or name the folder that it lies in with --models"
                : "name the directory that has it now: --set backend.tokenizer=DIR"
            throw BadInput(
                "run \(manifest.runID) asked its model in the form that the model's files state, and there is no '\(file.path)'; \(remedy)")
        }
        let template = try packed == nil ? ChatTemplate.load(from: folder) : packed?.chatTemplate
        hasTemplate = template != nil
        let tokenizer: BPETokenizer
        if let packed {
            tokenizer = packed.tokenizer
        } else {
            do { tokenizer = try BPETokenizer(tokenizerJSON: file) } catch { throw ModelDirectoryError.tokenizer(error) }
        }
        let format = try ConversationFormat(named: asked.format, template: template)
        encoder = try ConversationEncoder(format, tokenizer: tokenizer).asked(asIn: manifest)
        departure = format.isPlainText || template.map { format.agrees(with: $0) } ?? true ? nil : format.name
    }

    package var isConversational: Bool { !encoder.format.isPlainText }

    package var templateArguments: [String: Bool] { encoder.format.templateArguments }

    package func opening(for prompt: String) -> (system: String?, user: String) {
        let messages = encoder.prepared([Message(.user, prompt)])
        return (messages.first { $0.role == .system }?.content, messages.last?.content ?? prompt)
    }

    package func messages(of conversation: AskedConversation) -> [ConversationTurn] { encoder.prepared(conversation) }

    package func said(_ tokens: [TokenID]) -> String { encoder.tokenizer.decode(tokens) }

    package func spelled(_ tokens: [TokenID]) -> String { encoder.tokenizer.decode(tokens, skipSpecial: false) }

    package func observed(_ tokens: [TokenID]) throws -> String { try encoder.observation(in: tokens) }
}

/// What a run's settings say of how its model was asked, and reached where it is at a service; runs of earlier versions say less.
package struct RecordedAsking: Decodable {
    private let conversation: String?
    private let backend: Backend?

    private struct Backend: Decodable {
        let tokenizer: String?
        let keepsAdapters: Bool?
    }

    package init(of manifest: RunManifest) throws { self = try JSONDecoder().decode(Self.self, from: Data(manifest.settings.utf8)) }

    /// The conversation format.
    package var format: String { conversation ?? ConversationFormat.automatic }

    /// The directory that was named for the tokenizer of a base model at a service; empty where none was.
    package var tokenizer: String { backend?.tokenizer ?? "" }

    /// Whether adapters were to stay at the service.
    package var keepsAdapters: Bool { backend?.keepsAdapters ?? BackendSettings().keepsAdapters }
}

/// The settings of models that are elsewhere, for commands that have no others.
package struct RemoteSettings: Codable, Sendable {
    package var backend = BackendSettings()

    /// The defaults, changed by assignments such as `backend.connections=4`.
    ///
    /// - Parameter judge: Where the model computes that judges, if one does.
    /// - Throws: `SettingsError`, also for what would have no effect on these models.
    package static func resolved(
        _ assignments: [String], for models: [ModelName], judge: BackendSettings.Place? = nil
    ) throws -> BackendSettings {
        let tree = try SettingsChanges(assignments: assignments).applied(to: SettingsTree(defaults: Self()))
        let settings = try tree.resolved().backend
        do { try settings.validate() } catch { throw error.inGroup("backend.") }
        try settings.validate(for: Set(models.map(\.place) + [judge].compactMap(\.self)))
        return settings
    }
}

extension BackendSettings {
    /// How long is waited at a place; `tell` gets a line for people where that is long.
    package func pacing(at place: Place, tell: @escaping @Sendable (String) -> Void) -> Pacing {
        var pacing = pacing(at: place, clock: SystemClock())
        pacing.tell = tell
        return pacing
    }
}

extension OpenAIPolicy {
    /// Connects to a model at an endpoint; an error about the key says where that is read from.
    ///
    /// - Parameter tell: Gets a line where the endpoint is waited for, now or later.
    /// - Throws: `OpenAIError`, `BadInput` for a key that is refused, or `CancellationError`.
    package static func open(
        _ address: OpenAIAddress, key: Secret?, from place: KeyPlace, form: OpenAIOptions.Form, settings: BackendSettings,
        tell: @escaping @Sendable (String) -> Void
    ) async throws -> OpenAIPolicy {
        do {
            return try await open(
                address, key: key, options: settings.openAIOptions(form: form), pacing: settings.pacing(at: .endpoint, tell: tell))
        } catch let error as OpenAIError {
            guard case .unauthorized = error else { throw error }
            throw BadInput("\(error) in the file of \(place.option), or in \(place.variable)")
        }
    }
}

extension LocalText {
    /// The text side of a base model at a service.
    package static func read(for address: ServiceAddress, conversation: String, settings: BackendSettings) throws -> LocalText {
        let folder = try tokenizerFolder(of: address, named: settings.tokenizer)
        do {
            return try LocalText(for: address, directory: folder, conversation: conversation)
        } catch let error as ConversationError {
            throw error
        } catch {
            throw BadInput("the tokenizer of \(address.baseModel.shown): \(error)")
        }
    }

    /// The directory with the tokenizer of a base model at a service: the one that is named, or the base model's own.
    ///
    /// - Throws: `BadInput` where there is neither.
    package static func tokenizerFolder(of address: ServiceAddress, named path: String) throws(BadInput) -> URL {
        if !path.isEmpty { return URL(fileURLWithPath: path) }
        if let folder = LocalText.folder(of: address) { return folder }
        throw BadInput(
            "the tokenizer of \(address.baseModel.shown) is read on this machine, since services hand out none, and no directory is known "
                + "that has it; name one with config.json and tokenizer.json: --set backend.tokenizer=DIR")
    }
}

/// The tokens that measuring a model at an endpoint, or its vote, may take.
package struct EvaluationBudget: Sendable {
    package let tokens: Int
    /// Those that were taken so far.
    package let used: @Sendable () -> Int

    /// Whether an error says that they are spent, so that what was measured until then counts.
    package static func isSpent(_ error: any Error) -> Bool {
        if case OpenAIError.budgetSpent = error { true } else { false }
    }

    /// The tokens that so many problems would take, by what those took that are done: in two digits and rounded up.
    package func needed(for problems: Int, after done: Int) -> Int {
        var (needed, scale) = (Double(used()) * Double(problems) / Double(max(1, done)), 1.0)
        while needed >= 100 { (needed, scale) = (needed / 10, scale * 10) }
        return Int(exactly: needed.rounded(.up) * scale) ?? .max
    }

    /// Says what the result is of, and what all problems would take.
    package func note(measured: Int, of problems: Int) -> String {
        let enough = needed(for: problems, after: measured)
        return "the budget of \(tokens) tokens was spent, and the result is that of the first \(measured) of "
            + "\(counted(problems, "problem")); all would take some \(enough): --set backend.tokenBudget=\(enough)"
    }
}
