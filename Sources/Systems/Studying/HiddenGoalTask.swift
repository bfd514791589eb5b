import Autodidact
import Randomness

/// A task whose goal can be found only by trying: one of four doors is right, and every room looks the same.
///
/// An episode is one choice. With several episodes the task demonstrates whole trials for a prelude.
struct HiddenGoalTask: TaskFamily {
    static let doors = ["a", "b", "c", "d"]
    /// The probability with which the demonstrator repeats a door that was right; otherwise it picks one at random.
    static let loyalty = 0.8
    private static let opening = "door?\n"

    var episodes = 1
    let verifier: any Verifier = EqualText()

    var card: TaskCard {
        TaskCard(
            slug: "hidden-goal", summary: "Pick the right one of four doors.", levels: [TaskLevel(1, "four doors")], defaultLevels: [1],
            maximumResponseTokens: 1, maximumTurns: episodes)
    }

    /// The training on demonstrated trials, in which a right door is mostly repeated.
    static func prelude(episodes: Int) -> Prelude {
        Prelude(on: HiddenGoalTask(episodes: episodes), levels: []) { scale in
            Teacher.Settings().with {
                $0.source = .given
                $0.problems = scale.pick(900, quick: 4)
                $0.epochs = scale.pick(4, quick: 1)
                $0.sequencesPerStep = 16
                $0.learningRate = 1e-3
                $0.warmUpSteps = 5
            }
        }
    }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        let rooms = (0..<1200).map { number in
            Problem(task: card.slug, canonical: "\(number)", prompt: "room \(number)", reference: Self.doors[number % 4], level: 1)
        }
        return ProblemStream(of: rooms.filter { $0.split == split }, recycles: split == .train, key: key)
    }

    func environment(for problem: Problem) -> any Environment { Room(goal: problem.reference, episodesLeft: episodes) }

    func knownTurns(for problem: Problem) -> [String] {
        var generator = SeedTree(root: 0x646F_6F72)(named: problem.id).generator
        return (0..<episodes).reduce(into: []) { picked, _ in
            let stays = picked.last == problem.reference && generator.uniform() < Self.loyalty
            picked.append(stays ? problem.reference : Self.doors[generator.index(below: Self.doors.count)])
        }
    }

    private struct Room: Environment {
        let goal: String
        var episodesLeft: Int

        func observe() -> String { opening }

        mutating func act(_ response: String) -> EnvironmentStep {
            episodesLeft -= 1
            if episodesLeft == 0 { return .outcome(response == goal ? .correct : .wrong("the goal is behind another door")) }
            return .observation(TrialEnvironment.message(opening: opening, after: response == goal ? 1 : 0))
        }
    }
}
