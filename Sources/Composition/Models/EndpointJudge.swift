package import Autodidact
import Backends
import LanguageModel
package import Remote
import RunStore
import Synchronization
package import TaskLibrary
import Tensors

extension ProgramHost {
    /// The model of that name as a judge: loaded now if it is local, else connected to by `prepare`.
    package func judge(_ model: String, by rubric: TaskRubric?) throws(BadInput) -> JudgeRowVerifier {
        do {
            let resolved = try environment.resolveFetched(model)
            try resolved.run?.manifest.checkHasWeights()
            switch resolved.base {
            case .service:
                throw BadInput("a training service is for the model that learns; name a local judge, or openai+http://…#MODEL")
            case .endpoint(let address):
                let judge = EndpointJudge(
                    at: address, key: try KeyPlace.judge.key(in: environment.judgeKeyFile, for: address.url), by: rubric)
                willConnect(to: judge)
                return JudgeRowVerifier(model: address.description, rubric: rubric, judge)
            case .here:
                let name = resolved.exactName
                if let card = try resolved.judgeCard() {
                    let (judge, hash) = try card.judge(
                        resolved, asking: try question(of: card, named: model, by: rubric), environment: environment)
                    return JudgeRowVerifier(model: name, rubric: rubric, TrainedJudgeVerifier(judge, as: "\(name) \(hash.prefix(16))"))
                }
                let policy = try resolved.localPolicy(environment: environment)
                let hash = resolved.run?.weightsHash ?? SnapshotForm.hash(of: policy.model.transformer)
                let recorded = "\(name) \(hash.prefix(16))"
                return JudgeRowVerifier(model: name, rubric: rubric, JudgeVerifier(policy, as: recorded, rubric: rubric?.text))
            }
        } catch {
            let remedy =
                error is ConversationError ? "; serve it with 'autodidact serve --conversation …', and name that address as the judge" : ""
            throw BadInput("--verifier \(JudgeRowVerifier.mark)\(model): \(error)" + remedy)
        }
    }

    /// The question of an exported judge, in which a given rubric replaces the one that it was trained with.
    private func question(of card: JudgeCard, named name: String, by rubric: TaskRubric?) throws(BadInput) -> JudgeQuestion {
        if rubric != nil && card.question.rubric == nil { throw BadInput("the judge was trained without a rubric; leave --rubric out") }
        var question = card.question
        question.rubric = rubric?.text ?? question.rubric
        environment.notify(card.note(on: name) + (question == card.question ? "" : ", with another rubric than this one"))
        return question
    }
}

/// A judge model at an endpoint; it is created when a task is opened, and connected before the work.
package final class EndpointJudge: Verifier {
    package let version: String
    /// No: a response is right or wrong.
    package let isGraded: Bool? = false
    private let address: OpenAIAddress
    private let key: Secret?
    private let rubric: TaskRubric?
    /// Nil until `connect` succeeds.
    private let verifier = Mutex<JudgeVerifier?>(nil)

    /// A judge that is not connected yet; its weights are unknown, so records identify it by its address.
    package init(at address: OpenAIAddress, key: Secret?, by rubric: TaskRubric?) {
        (self.address, self.key, self.rubric) = (address, key, rubric)
        version = JudgeVerifier.version(of: address.description, rubric: rubric?.text)
    }

    /// Connects to the endpoint, which costs some tokens; `tell` gets a note whenever the endpoint causes a wait.
    ///
    /// - Returns: The policy, which the caller must close.
    /// - Throws: `BadInput` or `WorkFailed`, with the option that named it; `CancellationError`.
    package func connect(_ settings: BackendSettings, tell: @escaping @Sendable (String) -> Void) async throws -> OpenAIPolicy {
        let policy: OpenAIPolicy
        let option = "--verifier \(JudgeRowVerifier.mark)\(address.description)"
        do {
            policy = try await OpenAIPolicy.open(address, key: key, from: .judge, form: .chat, settings: settings, tell: tell)
        } catch let error as BadInput {
            throw BadInput("\(option): \(error)")
        } catch let error as OpenAIError {
            let sentence = "\(option): \(error)"
            throw error.isOfInput ? BadInput(sentence) : WorkFailed(sentence) as any Error
        }
        for loss in policy.losses { tell("note: the judge at \(address.url) \(loss)") }
        let judge = JudgeVerifier(policy, as: address.description, rubric: rubric?.text, repliesAtOnce: settings.connections)
        verifier.withLock { $0 = judge }
        return policy
    }

    /// The judge's verdict; unscorable before `connect`.
    package func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let verifier = verifier.withLock({ $0 }) else { return .unscorable(reason: "the judge was not connected to") }
        return await verifier.verdict(on: response, for: problem)
    }
}
