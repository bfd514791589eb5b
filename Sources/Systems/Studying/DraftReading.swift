import Autodidact
import Randomness
import TaskLibrary

/// Demonstrations that teach a model to read its draft of a translation, but not to improve it.
enum DraftReading {
    /// The probability that an attempt repeats its draft.
    static let repetition = 0.7

    private static let family = TranslationFamily()

    /// The training on first, second and third attempts.
    ///
    /// The sentence alone predicts most of a natural draft, so such drafts do not teach a model to look at them. In half of the later
    /// attempts, the last draft is therefore the translation of another sentence, and is always repeated.
    static let prelude = DemonstrationTask.prelude(
        "draft-reading", count: 36_000, epochs: 1, schedule: .cosine(warmUp: 0, floor: 0.05)
    ) { index, key in
        var generator = key.generator
        let level = StudyTrack.translation.levels.drawn(1, key: key("level"))
        var stream = family.problems(.train, levels: level, key: key("problems"))
        let problems = stream.next(2)
        let drafts = [0, 1, 1, 1, 2][index % 5]
        var texts = attempts(drafts + 1, at: problems[0], using: &generator)
        if drafts > 0 && index.isMultiple(of: 2) {
            texts[drafts - 1] = family.demonstration(for: problems[1], using: &generator)
            texts[drafts] = texts[drafts - 1]
        }
        let history = texts.dropLast().flatMap { [ConversationTurn(.assistant, $0), ConversationTurn(.user, FeedbackPrompts.revision)] }
        return (AskedConversation([ConversationTurn(.user, problems[0].prompt)] + history), texts[drafts])
    }

    /// Attempts of which each later one repeats its draft, right or wrong, or is a new demonstration; so all are equally good.
    static func attempts(_ count: Int, at problem: Problem, using generator: inout KeyedGenerator) -> [String] {
        (0..<count).reduce(into: []) { texts, _ in
            let repeated = generator.uniform() < repetition ? texts.last : nil
            texts.append(repeated ?? family.demonstration(for: problem, using: &generator))
        }
    }
}
