import Autodidact
import TaskLibrary

/// Lyra as a solver: the user's program repairs a failed response, and only then is the model asked again with the error.
///
/// The paper's tool correction tries a fixed list of tactics on each failing step of a proof. Here a program proposes whole responses,
/// once for each response of the model.
enum Lyra: NamedSolver {
    struct Settings: SettingsGroup {
        @Setting("most repairs that are checked for a response (paper: 12 for a step)", 1...CountLimits.samples) var repairs = 16
        @Setting(
            "attempts in a row that see the last error, before one starts afresh; 0 = always afresh (paper: 5)", 0...CountLimits.samples)
        var corrections = 5
    }

    static let card = SolverCard(
        "repair", aliases: ["lyra"], summary: "your program repairs a response that fails a check, before the model is asked again",
        attempts: 4
    ).allowingOneAttempt

    static func needs(_ settings: Settings, offered: Set<SolverNeed>) -> Set<SolverNeed> { [.tests, .repairs] }

    static func solver(_ settings: Settings, in context: SolverContext) -> any Solver {
        guard let repairs = context.repairs else { preconditionFailure("repairing needs a program") }
        return RepairSearch(
            check: CheckChoice.tests.check(in: context), repairs: repairs, mostRepairs: settings.repairs, corrections: settings.corrections,
            warn: context.notify)
    }
}

/// A study of whether a fixed list of repairs, and then the error message, solve more than new samples.
struct LyraStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "Search"
    static let summary = "repair a failed answer by a fixed list of tools, then ask again with the error"

    private static let prelude = Prelude(on: CountdownFamily(), levels: [1, 2]) { scale in
        Teacher.Settings().with { ($0.roles, $0.problems) = ([.repair], scale.pick(700, quick: 16)) }
    }
    private static let (inTokens, inAttempts) = ("solved in 200 tokens", "solved in 4 attempts")

    private static let tuning = BaselineTuning.temperature("new samples")

    var card: StudyCard {
        StudyCard(
            slug: "lyra", title: "Lyra", arxiv: "2309.15806",
            claim: [
                .clause("Trying a fixed list of tools on a failed answer solves more than new samples.", by: "tools beat new samples"),
                .clause("Asking again with the error message solves more still.", by: "the error message adds to the tools"),
            ],
            planned: [
                "Tool correction helps at every number of attempts, most at one; conjecture correction helps from four attempts on.",
                "The tools do not solve the problems alone; starting afresh after five corrections beats correcting without end.",
            ],
            departures: ["Tools are compared with new samples at equal tokens. Four attempts are too few to test starting afresh."],
            units: [Self.inTokens: .share, Self.inAttempts: .share, "solved in 1 attempt": .share, "tools alone": .share],
            quantity: StudyQuantity(Self.inTokens, title: "solved within 200 tokens"), curves: [],
            notes: [
                "It shows nothing about proofs, or about equal time: a response gets up to ten repairs, and their checks are not counted.",
                "Countdown, levels 1 and 2. The tool of a step is its operator: the repairs compute the steps anew, with at most one other "
                    + "operator. The check is the rules of the game, which know no solution.",
                "'Tools alone' applies the same repairs to the sum of the numbers in their order, without a model.",
                "All arms use one model that was taught to answer after an error message. "
                    + "In the study of Self-Debug, such a model did not gain from the message.",
            ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.019)
        ).comparing("lyra", with: "new samples").tuned(by: Self.tuning).addingSeeds(upTo: 16).tunedAfterResults()
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("tools beat new samples", "tools", over: "new samples", on: Self.inTokens, weight: .core),
            .exceeds("the error message adds to the tools", "lyra", over: "tools", on: Self.inAttempts, weight: .core),
            .exceedsWithin("the model's plan matters", "tools", "solved in 1 attempt", over: "tools alone", weight: .required),
            .exceeds("tools help at once", "tools", over: "new samples", on: "solved in 1 attempt", weight: .reported),
            .exceeds("both beat new samples", "lyra", over: "new samples", on: Self.inTokens, weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        try Self.tuning.arms(of: card, scale, from: arms(_:temperature:))
    }

    private func arms(_ scale: StudyScale, temperature: Float) -> [StudyArm] {
        let arms: [(name: String, summary: String, corrections: Int?)] = [
            ("new samples", "begins afresh after each failure", nil), ("tools", "tries the repairs, then begins afresh", 0),
            ("lyra", "tries the repairs, then answers again after the error message", 5),
        ]
        let (count, budget) = (scale.pick(200, quick: 6), 9)
        return arms.map { name, summary, corrections in
            let settings = [
                "problems": "\(count)", "budget": "\(budget)", "corrections": corrections.map(String.init) ?? "no repairs",
                "temperature": "\(temperature)",
            ]
            return StudyArm(name, summary, settings: settings) { bench in
                let family = CountdownFamily(), problems = try bench.problems(count, of: family, levels: [1, 2])
                guard let rules = family.questionCheck else { preconditionFailure("countdown shows its rules") }
                let tools = ResponseRepairs("other operators") { response, question, _ in CountdownRepairs(of: question).of(response) }
                let solver: any Solver =
                    if let corrections { RepairSearch(check: rules, repairs: tools, corrections: corrections) } else {
                        CriticSearch(by: rules)
                    }
                let found = try await bench.measure(solver, samples: budget, on: problems, of: family, at: temperature)
                var measurements = Measurements()
                measurements[Self.inTokens] = found.share { $0.tokens <= 200 }
                measurements[Self.inAttempts] = found.share { $0.attempts <= 4 }
                measurements["solved in 1 attempt"] = found.share { $0.attempts == 1 }
                measurements["tools alone"] = await Self.solvedWithoutModel(problems, by: rules)
                measurements.rest(onProblems: count)
                return measurements
            }.after(Self.prelude, scale)
        }
    }

    private static func solvedWithoutModel(_ problems: [Problem], by rules: ResponseCheck<FromQuestion>) async -> Double {
        var solved: Set<Problem.ID> = []
        for problem in problems {
            let repairs = CountdownRepairs(of: problem.question)
            for repair in repairs.of(repairs.sum) where await rules.verdict(on: repair, to: problem.question)?.isCorrect == true {
                solved.insert(problem.id)
            }
        }
        return Double(solved.count) / Double(problems.count)
    }
}
