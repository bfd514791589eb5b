import Autodidact
import Systems

/// The way in which a served model learns from its lessons: the values of `--learn-by`.
public enum LearningMethod: String, Sendable, Hashable, CaseIterable {
    /// Trains the weights of a local model.
    case weights
    /// Adds verified examples and written instructions to the prompt.
    case notes
    /// Adds rules that are distilled from corrections to the prompt.
    case rules

    /// The slug of the recipe that a round runs.
    package var recipe: String {
        switch self {
        case .weights: FromUse.card.slug
        case .notes: PromptNotes.card.slug
        case .rules: "droc"
        }
    }

    /// Whether its rounds change notes and no weights.
    var writesNotes: Bool {
        switch self {
        case .weights: false
        case .notes, .rules: true
        }
    }
}
