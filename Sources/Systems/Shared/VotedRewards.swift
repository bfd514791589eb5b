import Autodidact

// The parts of recipes whose rewards come from a vote.

extension BlindWorkshop {
    /// The answer with which an attempt votes; nil if it states none or was cut off.
    func ballot(of attempt: Attempt) -> String? { attempt.isComplete ? answer(in: attempt) : nil }

    /// Compares the labels that votes have found with the truth, each by one of the attempts that gave it.
    func audit(labels labels_P: [String?], among groups_P: [[Attempt]]) async throws {
        let winners = zip(labels_P, groups_P).compactMap { label, group in group.first { label != nil && ballot(of: $0) == label } }
        try await audit(.labels, winners.map { ($0.response, $0.question) })
    }

    /// Records the rewards of the policy's attempts, for comparison with the true verdicts.
    func record(_ reward_PG: [[Double?]], of groups_P: [[Attempt]]) async {
        await recordRewards(zip(groups_P.joined(), reward_PG.joined()).compactMap { attempt, reward in reward.map { (attempt, $0) } })
    }
}

extension TrainingExample {
    /// Responses with advantages within their group, without the groups whose rewards are all equal.
    static func varied(_ groups_P: [[Attempt]], by reward_PG: [[Double?]]) -> [TrainingExample] {
        let varied = zip(groups_P, reward_PG).filter { Set($1.compactMap(\.self)).count > 1 }
        return compared(varied.map(\.0), by: varied.map(\.1))
    }

    /// The same for episodes, by the rewards of their verdicts.
    static func varied(_ groups_P: [[Episode]]) -> [TrainingExample] {
        varied(groups_P.map { $0.map(\.attempt) }, by: groups_P.map { $0.map(\.verdict.reward) })
    }
}
