import Autodidact

/// An interaction as text, which judges and world models read.
struct EpisodeText: Sendable {
    /// The environment's first turn.
    let opening: String
    /// The actions, each with the observation that answered it; that is empty after the last action of an episode.
    var steps: [(action: String, observation: String)]

    /// The probe for whether the step at an index was good, which shows no later step.
    func probe(ofStep index: Int) -> LabelProbe {
        let turns = steps[...index].map { (action: $0.action, observation: Self.lines($0.observation)) }
        return .isGoodStep(transcript: FeedbackPrompts.transcript(prompt: Self.lines(opening), turns: turns))
    }

    /// A text as whole lines, so that the next turn begins on a line of its own.
    static func lines(_ text: String) -> String { text.isEmpty || text.utf8.last == UInt8(ascii: "\n") ? text : text + "\n" }
}

extension EpisodeText {
    /// The text of a finished episode.
    init(_ episode: Episode) {
        guard let texts = episode.transcript?.map(\.text) else {
            self.init(opening: episode.problem.prompt, steps: [(episode.response, "")])
            return
        }
        let steps = stride(from: 1, to: texts.count, by: 2).map { (texts[$0], $0 + 1 < texts.count ? texts[$0 + 1] : "") }
        self.init(opening: texts[0], steps: steps)
    }

    /// The text of an episode so far.
    init(_ state: InteractionState) {
        self.init(opening: state.opening.text ?? state.problem.prompt, steps: state.steps.map { ($0.action, $0.observation) })
    }
}
