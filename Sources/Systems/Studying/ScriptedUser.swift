import Randomness

/// A simulated user with a hidden need, of whom a learner sees only reactions.
///
/// A study reads `need` to score a system and never passes it on. The user follows fixed chances and has no simulated feelings.
struct ScriptedUser<Need: Equatable & Sendable>: Sendable {
    /// The chances of a user's reactions, each 0…1.
    struct Habits: Sendable, Hashable {
        /// The chance of a thumb on a response.
        var rates = 0.5
        /// The chance that a thumb or a correction is mistaken.
        var errs = 0.05
        /// The chance of asking again in other words after an unmet need.
        var rephrases = 0.7
        /// The chance of turning to another need instead.
        var drifts = 0.1
    }

    /// The user's next step after a response.
    enum Step: Sendable, Hashable { case leaves, rephrases, drifts }

    /// The need that a response has to meet.
    var need: Need
    private let habits: Habits
    private var generator: KeyedGenerator

    init(needing need: Need, habits: Habits = Habits(), key: SeedTree) {
        (self.need, self.habits, generator) = (need, habits, key.generator)
    }

    /// Reacts to a response that serves the given need, or none; the thumb is nil if the user gives none.
    mutating func react(to served: Need?) -> (thumb: Bool?, step: Step) {
        let (rates, errs, draw) = (generator.uniform() < habits.rates, generator.uniform() < habits.errs, generator.uniform())
        let isMet = served == need
        let step: Step = isMet || draw >= habits.drifts + habits.rephrases ? .leaves : draw < habits.drifts ? .drifts : .rephrases
        return (rates ? isMet != errs : nil, step)
    }

    /// Returns the need that a correction shows: the user's own, or by mistake another one of `possible`.
    mutating func correction(among possible: [Need]) -> Need {
        let others = possible.filter { $0 != need }
        return generator.uniform() < habits.errs && !others.isEmpty ? others[generator.index(below: others.count)] : need
    }
}
