import Autodidact
import Randomness
import Texts

/// Missions of two obstacles, each of which yields to two keys in a row that nothing in the prompt reveals.
///
/// The observation is the obstacle, such as `gate`, and after its first key `gate ajar`; a wrong key closes it again.
struct ObstacleTask: TaskFamily {
    private static let obstacles = "gate well wall lake rock hill cave pond dock mill barn fort reef dune moat maze".lowercasedWords
    private static let keys = ["a", "b", "c"]
    private static let turns = 10

    /// The seed of the keys.
    let controls: SeedTree
    let verifier: any Verifier = EqualText()
    let card = TaskCard(
        slug: "obstacles", summary: "Pass two obstacles by their hidden keys.", levels: [TaskLevel(1, "two obstacles")], defaultLevels: [1],
        maximumResponseTokens: 2, maximumTurns: turns)

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        let missions = Self.obstacles.flatMap { first in
            Self.obstacles.filter { $0 != first }.map { second in
                let (name, keys) = ("\(first), then \(second)", keys(of: first) + keys(of: second))
                return Problem(task: card.slug, canonical: name, prompt: name, reference: keys.joined(separator: "\n"), level: 1)
            }
        }
        return ProblemStream(of: missions.filter { $0.split == split }, recycles: split == .train, key: key)
    }

    func environment(for problem: Problem) -> any Environment {
        let words = problem.prompt.lowercasedWords
        return Mission(situations: Self.situations(at: words[0]) + Self.situations(at: words[2]), keys: problem.reference.lowercasedWords)
    }

    /// The right skill for every situation.
    var skills: [Note] {
        Self.obstacles.flatMap { obstacle in
            Self.situations(at: obstacle).enumerated().map { Cradle.skill(Array(keys(of: obstacle)[$0...]), in: $1) }
        }
    }

    /// The training that teaches a model to press the first key of a skill, and any key without one; its skills and keys are random.
    static let prelude = DemonstrationTask.prelude("obstacle-skills", count: 4000, epochs: 1) { _, key in
        var generator = key.generator
        func any(of words: [String]) -> String { words[generator.index(below: words.count)] }
        func situation() -> String { any(of: situations(at: any(of: obstacles))) }
        let (earlier, length, isShown) = (generator.index(below: turns), 1 + generator.index(below: 4), generator.index(below: 3) > 0)
        let history = (0..<earlier).flatMap { _ in [ConversationTurn(.user, situation()), ConversationTurn(.assistant, any(of: keys))] }
        let (present, actions) = (situation(), (0..<length).map { _ in any(of: keys) })
        let notebook = Notebook(isShown ? [Cradle.skill(actions, in: present)] : [])
        return (notebook.conversation(AskedConversation(history + [ConversationTurn(.user, present)])), actions[0])
    }

    private static func situations(at obstacle: String) -> [String] { ["\(obstacle)\n", "\(obstacle) ajar\n"] }

    private func keys(of obstacle: String) -> [String] {
        var generator = controls(named: obstacle).generator
        return (0..<2).map { _ in Self.keys[generator.index(below: Self.keys.count)] }
    }

    private struct Mission: Environment {
        let situations: [String]
        let keys: [String]
        var place = 0
        var turns = 0

        func observe() -> String { situations[place] }

        mutating func act(_ response: String) -> EnvironmentStep {
            (place, turns) = (response.withoutOuterSpace == keys[place] ? place + 1 : place - place % 2, turns + 1)
            if place == keys.count { return .outcome(.correct) }
            return turns == ObstacleTask.turns ? .outcome(.wrong("out of turns")) : .observation(situations[place])
        }
    }
}
