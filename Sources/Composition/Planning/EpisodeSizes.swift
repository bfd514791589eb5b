package import Autodidact
package import Remote
import Texts

/// The lengths of a run's episodes: measured if its model can be probed, else upper bounds.
package struct EpisodeSizes: Sendable {
    /// Tokens that the policy writes in an episode, all turns together.
    package let tokensPerEpisode: Double
    /// Tokens of a whole episode, including prompt and observations, as a trainer or a reference reads it.
    package let tokensThroughModel: Double
    /// Tokens of a judge's probe: an episode, the question about it, and a label.
    package let tokensPerProbe: Double
    /// Turns of an episode.
    package let turnsPerEpisode: Double
    /// The most steps of an episode.
    package let stepsPerEpisode: Int
    /// Tokens of a given response with its prompt; nil if the run learns from its own episodes.
    package var tokensGiven: Double?

    /// Tokens of a sequence that is learned from.
    package var tokensLearned: Double { tokensGiven ?? tokensThroughModel }
}

extension EpisodeSizes {
    /// Problems whose prompts are measured.
    private static let problems = 256
    /// The tokens that a chat template is assumed to add to a prompt if there is no tokenizer.
    private static let marks = 64

    /// Upper bounds: every response reaches its limit, and every turn begins with the longest prompt.
    ///
    /// - Parameter text: Counts the tokens of prompts; without it each byte counts as a token, which overestimates.
    package init(boundsOf run: ComposedRun, text: LocalText?) {
        func tokens(_ prompt: String) -> Int { text?.prompt(for: prompt).count ?? prompt.utf8.count + Self.marks }
        let prompts = SpeedProbe.problems(of: run, Self.problems).map { (text: $0.prompt, tokens: tokens($0.prompt)) }
        let longest = prompts.max { $0.tokens < $1.tokens } ?? (text: "", tokens: tokens(""))
        let (card, turns) = (run.family.card, run.recipe.usage(of: run.family).maximumTurns)
        let whole = turns * (longest.tokens + card.maximumCompletionTokens)
        let question = tokens(FeedbackPrompts.yesNo(prompt: longest.text, response: "")) - longest.tokens
        let context = text?.contextLength ?? .max
        self.init(
            tokensPerEpisode: Double(turns * card.maximumCompletionTokens), tokensThroughModel: Double(min(whole, context)),
            tokensPerProbe: Double(min(whole + max(0, question) + tokens(FeedbackPrompts.yesNoAnswers.yes), context)),
            turnsPerEpisode: Double(turns),
            // A step is a turn, a line or a sentence: at least one token and its delimiter.
            stepsPerEpisode: max(turns, (card.maximumCompletionTokens + 1) / 2))
    }

    /// Responses of the maximum length after prompts of the mean length, for a model that is not sampled.
    package init(longestOf run: ComposedRun, for policy: some Policy) {
        func tokens(_ text: String) -> Int { (try? policy.prompt(for: text).count) ?? text.utf8.count }
        let prompts = SpeedProbe.problems(of: run).map(\.prompt)
        let prompt = prompts.reduce(0) { $0 + tokens($1) } / max(1, prompts.count)
        let turns = run.recipe.usage(of: run.family).maximumTurns, context = policy.contextLength
        let response = min(run.family.card.maximumCompletionTokens, max(1, context - prompt))
        let whole = min(turns * (prompt + response), context)
        let question = prompts.first.map { tokens(FeedbackPrompts.yesNo(prompt: $0, response: "")) - tokens($0) } ?? 0
        self.init(
            tokensPerEpisode: Double(min(turns * response, whole)), tokensThroughModel: Double(whole),
            tokensPerProbe: Double(min(whole + max(0, question) + 1, context)), turnsPerEpisode: Double(turns),
            stepsPerEpisode: max(turns, (response + 1) / 2))
    }
}
