import Autodidact
import LanguageModel
import Remote
import Synchronization

extension ProgramHost {
    /// The critic of `--feedback critic:MODEL`, which `prepare` opens.
    func critic(named name: String, by option: String = "--feedback critic:") throws -> AttemptCritic {
        let slot = CriticSlot()
        willPrepare { [self] backend in
            let critic = AttemptCritic(try await policy(ofCritic: name, option: option + name, backend: backend))
            slot.critic.withLock { $0 = critic }
        }
        return AttemptCritic(name) { response, question in
            await slot.critic.withLock { $0 }?.review(of: response, to: question) ?? AttemptReview(.failed("the critic was not opened"))
        }
    }

    private func policy(ofCritic name: String, option: String, backend: BackendSettings) async throws -> any Policy {
        // The run records the name as it is written, and would be its own critic when it is resumed.
        if name == "last", try environment.result(named: name)?.run != nil { throw BadInput("\(option): name the run by its id") }
        let model = try await environment.resolve(name, for: option)
        guard model.base.url == nil, let card = try model.judgeCard() else {
            return try await MeasuredPolicy(model, as: .judge, settings: backend, host: self).policy
        }
        if card.question.comparesTwo { throw BadInput("\(option): \(JudgeComparesTwo(judge: name))") }
        environment.notify(card.note(on: name))
        return try card.judge(model, environment: environment).judge
    }
}

/// The place of a critic that is opened after its task.
private final class CriticSlot: Sendable {
    let critic = Mutex<AttemptCritic?>(nil)
}
