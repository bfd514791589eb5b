import Autodidact
import TaskLibrary

/// Self-Debug as a solver: the model repairs its program from the message of the first test that fails.
///
/// The tests are those that the question shows, so hidden ones still judge the result.
enum SelfDebug: NamedSolver {
    static let card = SolverCard("self-debug", summary: "the model repairs its program from the message of a failing test", attempts: 4)

    static func needs(_ settings: NoSolverSettings, offered: Set<SolverNeed>) -> Set<SolverNeed> { [.tests] }

    static func solver(_ settings: NoSolverSettings, in context: SolverContext) -> any Solver {
        RefineAgainstErrors(by: CheckChoice.tests.check(in: context))
    }
}

/// A study of whether a model that gets an error message for its solution needs fewer attempts than one that starts afresh.
///
/// Self-Debug runs a program, shows the model the result, and lets it repair the program until the task's visible tests pass.
/// Here a derivation of countdown is the program, and the rules of the game are its interpreter and its tests: `RefineAgainstErrors`.
struct SelfDebugStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "Search"
    static let summary = "show a model the errors of its program, and let it repair them"

    private static let tuning = BaselineTuning.temperature("new samples", among: [0.4, 0.7, 1, 1.3])

    var card: StudyCard {
        StudyCard(
            slug: "self-debug", title: "Self-Debug", arxiv: "2304.05128",
            claim: [
                .clause(
                    "A model that repairs its program from execution feedback needs fewer attempts than one that samples anew.",
                    by: "needs half the attempts", "the message matters")
            ],
            planned: [
                "Test results help more than traces, these at least as much as explanations, and these more than a bare 'wrong'.",
                "On hard programs, three repairs do as well as ten new samples; without tests, explanations beat a vote.",
            ],
            departures: [
                "Five attempts with repairs are set against ten new samples, on all problems.",
                "There are no traces and no explanations.",
            ],
            units: ["solved in 500 tokens": .share],
            quantity: StudyQuantity("solved in 5 attempts", title: "solved within 5 attempts"), curves: [],
            notes: [
                "Countdown, levels 1 and 2. Each line is run, and the message names the first fault, such as a number that is not there "
                    + "or an end beside the target. All tests are shown; the paper hides some to score by.",
                "The paper shows examples of feedback in the prompt. A model of this size is taught on its own verified attempts "
                    + "instead; every arm learns equally many right answers.",
                "Left out, because the model cannot write them: explanations, simulated traces, and its own verdict without tests.",
                "An attempt sees the one before it and no earlier ones, whereas the paper keeps all.",
                "Reading earlier attempts costs tokens too: the figure at equal tokens includes this cost of feedback.",
            ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.048)
        ).comparing("told what is wrong", with: "new samples").tuned(by: Self.tuning).addingSeeds(upTo: 8)
    }

    /// An arm: the role in which the model answers after a failed attempt, in training and in use.
    private static let arms: [(name: String, summary: String, role: TaughtRole)] = [
        ("new samples", "begins afresh after each failure", .answer),
        ("told that it is wrong", "asked to correct a failure", .retry),
        ("told what is wrong", "asked to correct a failure, with the message of the check", .repair),
    ]

    var criteria: [StudyCriterion] {
        let (figure, told) = ("solved in 5 attempts", "told what is wrong")
        return [
            .exceeds("can use a failed attempt", told, over: "new samples", on: figure, weight: .presupposed),
            .derived(
                "needs half the attempts", "solved in 5 attempts with repairs − in 10 new samples", of: [told, "new samples"],
                is: .atLeast(-0.02), weight: .core
            ) { (results) throws(StudyError) in
                zip(try results.values(figure, of: told), try results.values("solved in 10 attempts", of: "new samples")).map { $0 - $1 }
            },
            .exceeds("the message matters", told, over: "told that it is wrong", on: figure, weight: .required),
            .exceeds("it pays for what it reads", told, over: "new samples", on: "solved in 500 tokens", weight: .reported),
            .exceeds("the same in 10 attempts", told, over: "new samples", on: "solved in 10 attempts", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        try Self.tuning.arms(of: card, scale, from: arms(_:temperature:))
    }

    private func arms(_ scale: StudyScale, temperature: Float) throws -> [StudyArm] {
        let (count, samples) = (scale.pick(300, quick: 10), scale.pick(24, quick: 6))
        return try Self.arms.map { name, summary, role in
            var teaching = Teacher.Settings()
            (teaching.roles, teaching.problems) = ([role], scale.pick(900, quick: 16))
            return try .retrying(name, summary, taught: teaching, samples: samples, problems: count, temperature: temperature) { rules in
                role == .answer ? CriticSearch(by: rules) as any Solver : RefineAgainstErrors(by: rules, tellsFault: role == .repair)
            } figures: { found in
                var measurements = Measurements()
                measurements["first attempt"] = found.share { $0.attempts == 1 }
                for most in [5, 10] { measurements["solved in \(most) attempts"] = found.share { $0.attempts <= most } }
                return measurements
            }
        }
    }
}
