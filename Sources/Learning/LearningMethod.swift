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
    /// Rewrites requests that tend to fail to the rephrasings with which users succeeded; it starts no rounds.
    case rewrites

    /// The slug of the recipe that a round runs; nil if the method has no rounds.
    package var recipe: String? {
        switch self {
        case .weights: FromUse.card.slug
        case .notes: PromptNotes.card.slug
        case .rules: DROC.card.slug
        case .rewrites: nil
        }
    }

    /// Whether its rounds change notes and no weights.
    var writesNotes: Bool {
        switch self {
        case .weights, .rewrites: false
        case .notes, .rules: true
        }
    }
}
