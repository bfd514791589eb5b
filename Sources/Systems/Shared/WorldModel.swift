import Autodidact
import Randomness

/// A language model in the role of an environment, which answers each action with an observation or with the outcome.
///
/// Its conversation is an episode with swapped roles: the first message holds the opening and the first action, each later message one
/// action, and each reply an observation, `[success]` or `[failure]`.
struct WorldModel: Sendable {
    /// A function that samples from the model, such as `Workshop.continuations`.
    typealias Sample = @Sendable ([SamplingRequest], SamplingOptions) async throws -> [[Completion]]

    static let (success, failure) = ("[success]", "[failure]")

    let model: any Policy
    /// The most tokens of a reply, its end included.
    let longestReply: Int

    /// A world model whose replies may be as long as any in these episodes.
    init(_ model: any Policy, forRepliesIn texts: [EpisodeText]) throws {
        let replies = Set(texts.flatMap { $0.steps.map(\.observation) } + [Self.success, Self.failure])
        (self.model, longestReply) = (model, try replies.reduce(1) { max($0, try model.encode($1).count + 1) })
    }

    /// The text of an episode, with its outcome as the last reply.
    static func text(of episode: Episode) -> EpisodeText {
        var text = EpisodeText(episode)
        text.steps[text.steps.count - 1].observation = episode.verdict.isCorrect ? success : failure
        return text
    }

    /// The example in which only the replies carry loss.
    func example(of text: EpisodeText, about question: Question) throws -> TrainingExample {
        TrainingExample(SpanSample(question: question, spans: try spans(of: text)))
    }

    /// The predicted reply to the last action of each text; nil if it does not end within the context or the token limit.
    ///
    /// Each text has its own key, so that a reply does not depend on the rest of the batch.
    func replies(to texts: [EpisodeText], temperature: Float, keys: [SeedTree], by sample: Sample) async throws -> [String?] {
        let prompts = try texts.map { try spans(of: $0).dropLast().flatMap(\.tokens) }
        let asked = prompts.indices.filter { prompts[$0].count < model.contextLength }
        let groups = try await sample(
            asked.map { SamplingRequest(prompt: prompts[$0], count: 1, key: keys[$0]) },
            SamplingOptions(temperature: temperature, maximumTokens: longestReply))
        var replies = [String?](repeating: nil, count: texts.count)
        for (place, group) in zip(asked, groups) {
            if let reply = group.first, reply.missing == nil, reply.stopReason == .endOfText { replies[place] = model.decode(reply.tokens) }
        }
        return replies
    }

    /// The share of exact greedy replies at each depth from 1 up, given the real actions and the model's own earlier replies.
    ///
    /// A share is NaN if no episode has that many steps.
    func fidelity(on real: [EpisodeText], depth: Int, by sample: Sample) async throws -> [Double] {
        var (imagined, shares) = (real.map { EpisodeText(opening: $0.opening, steps: []) }, [Double]())
        for step in 0..<depth {
            let open = real.indices.filter { real[$0].steps.count > step }
            for place in open { imagined[place].steps.append((real[place].steps[step].action, "")) }
            let keys: [SeedTree] = open.indices.map { SeedTree(root: 0)("reply", $0) }
            let said = try await replies(to: open.map { imagined[$0] }, temperature: 0, keys: keys, by: sample)
            for (place, reply) in zip(open, said) { imagined[place].steps[step].observation = reply ?? "" }
            shares.append(zip(open, said).map { $1 == real[$0].steps[step].observation ? 1 : 0 }.mean)
        }
        return shares
    }

    private func spans(of text: EpisodeText) throws -> [Span] {
        try text.steps.enumerated().flatMap { index, step in
            let action = EpisodeText.lines(step.action)
            let message =
                try index == 0 ? model.prompt(for: EpisodeText.lines(text.opening) + action) : model.followUp(to: action, isClosed: true)
            return [Span(.context, message), Span(.own, try model.turn(saying: step.observation))]
        }
    }
}
