package import Autodidact
package import Backends
package import LanguageModel
import Randomness
package import Remote
package import Tensors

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
