import Autodidact
import TaskLibrary
import Texts

/// Arithmetic whose solutions must be written with certain habits, each of which an adapter can learn alone.
struct HabitArithmetic: WrappingTask {
    /// A change to the written form of a solution.
    enum Habit: String, CaseIterable {
        /// The steps stand on one line.
        case joined
        /// A space follows each equals sign.
        case spaced
        /// A last line says `yes`, a word that the base has written before; an adapter does not change the output layer.
        case closed

        fileprivate func applied(to solution: String) -> String {
            switch self {
            case .joined: solution.replacing("\n", with: " ")
            case .spaced: solution.replacing("=", with: "= ")
            case .closed: solution + "\nyes"
            }
        }
    }

    let habits: Set<Habit>

    var base: any TaskFamily { ArithmeticFamily() }
    var verifier: any Verifier { HabitVerifier(task: self) }
    var auditor: (any Verifier)? { nil }

    var card: TaskCard {
        let card = base.card
        return TaskCard(
            slug: (ordered.map(\.rawValue) + ["arithmetic"]).joined(separator: "-"), summary: card.summary, levels: card.levels,
            defaultLevels: card.defaultLevels, maximumResponseTokens: card.maximumResponseTokens)
    }

    func knownTurns(for problem: Problem) -> [String] {
        [ordered.reduce(String(ArithmeticFamily().oracleResponse(for: problem).withoutOuterSpace)) { $1.applied(to: $0) }]
    }

    private var ordered: [Habit] { Habit.allCases.filter(habits.contains) }
}

/// The exact comparison with the solution in the task's form.
private struct HabitVerifier: Verifier {
    let task: HabitArithmetic

    var version: String { "habits/1" }
    var isGraded: Bool? { false }

    func verdict(on response: String, for problem: Problem) -> Verdict {
        task.knownTurns(for: problem) == [String(response.withoutOuterSpace)] ? .correct : .wrong("a step or its form is wrong")
    }
}
