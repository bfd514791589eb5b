import Autodidact

/// Episodes of earlier rollout batches with the logprobs under which they were sampled, up to an age limit.
///
/// It is a companion of the incumbent: a resumed run finds it unchanged, and a rejected candidate takes its episodes and steps with it.
struct ReplayBuffer: Sendable, Hashable, Codable {
    /// The role of the companion.
    static let role = "replay"

    /// The number of the present rollout batch, from 0, counted over all generations that led to the policy.
    private(set) var step = 0
    /// The episodes, oldest first.
    private(set) var episodes: [ReplayEpisode] = []

    /// The number of batches since an episode was sampled.
    func age(of episode: ReplayEpisode) -> Int { step - episode.step }

    /// Ends the present batch: adds its episodes, and drops those that the next batch would find older than `ageLimit`.
    mutating func advance(adding new: [ReplayEpisode], ageLimit: Int) {
        step += 1
        episodes = (episodes + new).filter { age(of: $0) <= ageLimit }
    }

    /// Removes and returns all episodes.
    mutating func drain() -> [ReplayEpisode] {
        defer { episodes = [] }
        return episodes
    }
}

/// A judged episode as a training sequence, without texts, since erasing a run's texts does not reach its companions.
struct ReplayEpisode: Sendable, Hashable, Codable {
    /// The rollout batch that sampled it.
    let step: Int
    /// The place of its problem in that batch.
    let group: Int
    /// The verdict's reward.
    let reward: Double
    /// [T], nats: the logprobs of its targets under the policy that sampled it; nil if the backend recorded none.
    let behavior: Logprobs<FullVocabulary>?

    /// The problem without its texts.
    private let problem: Problem
    /// The problem's prompt, by which the guard against leaks recognises a training prompt that extends a held-out one.
    private let prompt: [TokenID]
    private let context: [TokenID]
    private let targets: [TokenID]
    private let mask: [Bool]?
    private let restarts: [Range<Int>]

    /// The episode of a batch; nil if it is unscorable.
    ///
    /// - Throws: The policy's error in encoding the prompt.
    init?(_ episode: Episode, step: Int, group: Int, by policy: any Policy) throws {
        guard let reward = episode.verdict.reward else { return nil }
        let (sequence, asked) = (TrainingExample(episode).sequence, episode.problem)
        (self.step, self.group, self.reward, behavior) = (step, group, reward, sequence.behavior)
        problem = Problem(id: asked.id, task: asked.task, prompt: "", reference: "", level: asked.level, split: asked.split)
        prompt = try policy.encode(asked.prompt)
        (context, targets, mask, restarts) = (sequence.context, sequence.targets, sequence.mask, sequence.restarts)
    }

    /// The indices of the targets that the policy wrote.
    var sampled: [Int] { targets.indices.filter { mask?[$0] ?? true } }

    /// The episode as an example whose targets have an advantage, except for those at the indices `skipped`.
    func example(advantage: Double, skipping skipped: Set<Int> = [], for policy: any Policy) -> TrainingExample {
        var sequence = TrainingSequence(
            context: context, targets: targets, mask: mask, advantages: targets.indices.map { skipped.contains($0) ? 0 : Float(advantage) },
            behavior: behavior, group: group)
        sequence.restarts = restarts
        let asked = Problem(
            id: problem.id, task: problem.task, prompt: policy.decode(prompt), reference: "", level: problem.level, split: problem.split)
        return TrainingExample(question: asked.question, sequence: sequence)
    }
}

extension Workshop {
    /// The value that the incumbent's generation kept in a role; nil while the incumbent is the base.
    ///
    /// A provisional companion is ignored, because it describes a candidate that was rolled back.
    /// - Throws: `DecodingError`, or any error of the ledger.
    func inherited<Value: Decodable & Sendable>(_ role: String, as type: Value.Type) async throws -> Value? {
        startsFromBase ? nil : try await companion(role, as: type)
    }

    /// The incumbent's replay buffer; empty while the incumbent is the base.
    ///
    /// - Throws: `DecodingError`, or any error of the ledger.
    func replayBuffer() async throws -> ReplayBuffer { try await inherited(ReplayBuffer.role, as: ReplayBuffer.self) ?? ReplayBuffer() }

    /// Records the share of replayed episodes in a batch, and their age.
    func record(replayed: [ReplayEpisode], from buffer: ReplayBuffer, besides fresh: Int) {
        record("replay/share", Double(replayed.count) / Double(max(1, replayed.count + fresh)))
        for episode in replayed { record("replay/age", Double(buffer.age(of: episode))) }
    }
}
