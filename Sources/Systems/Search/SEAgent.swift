import Autodidact
import TaskLibrary

/// SE-Agent: a solver that evolves several trajectories of one problem from each other, until one passes a check.
///
/// After a few independent ones, each new trajectory is written after earlier ones and the faults that the check found. Which are
/// shown is the operator: revision shows the last, recombination the two best, refinement all that there are, up to a limit.
struct SEAgent: Solver {
    /// The check that decides whether a trajectory solves the problem, and reports its fault.
    let check: ResponseCheck<FromQuestion>
    /// Trajectories that are written before any is shown (paper: about 10, not confirmed; 1 or 2 in its code).
    var pool = 2
    /// The most that are shown at once.
    var shown = 3

    let name = "evolving trajectories"

    func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var drafts = try means.begin(questions)
        var orders = drafts.indices.map { DraftOrder(place: $0) }
        while !orders.isEmpty {
            try await means.write(orders, to: &drafts)
            try await means.check(orders, by: check, in: &drafts)
            orders = try orders.compactMap { try next(at: $0.place, in: drafts, with: means) }
        }
        return drafts.map(\.bestSolution)
    }

    /// The next trajectory; one that begins afresh if there is no room for others before it, nil if there is none at all.
    private func next(at place: Int, in drafts: [Drafts], with means: SolvingMeans) throws -> DraftOrder? {
        let (asked, afresh) = (drafts[place], DraftOrder(place: place))
        if asked.isSettled { return nil }
        if asked.all.count >= pool {
            let evolved = try means.again(at: place, showing: parents(of: asked), in: drafts) {
                FeedbackPrompts.correction(of: $0.finding?.fault ?? "")
            }
            if let evolved { return evolved }
        }
        return means.allows(afresh, in: drafts) ? afresh : nil
    }

    /// The trajectories that the next operator shows, by their places, the last written last: the operators take turns.
    func parents(of drafts: Drafts) -> [Int] {
        let count = drafts.all.count
        switch (count - pool) % 3 {
        case 0: return [count - 1]
        case 1: return drafts.ranked.prefix(min(2, shown)).sorted()
        default: return Array((0..<count).suffix(shown))
        }
    }
}

extension SEAgent: NamedSolver {
    struct Settings: SettingsGroup {
        @Setting(CheckChoice.help) var check = CheckChoice.auto
        @Setting("independent attempts before any is shown (paper: about 10, not confirmed; 1 or 2 in its code)", 1...CountLimits.samples)
        var pool = 2
        @Setting("most earlier attempts that are shown at once", 1...CountLimits.samples) var shown = 3
    }

    static let card = SolverCard("se-agent", summary: SEAgentStudy.summary, attempts: 6, resamples: true)

    static func needs(_ settings: Settings, offered: Set<SolverNeed>) -> Set<SolverNeed> {
        [settings.check.resolved(offered: offered).need]
    }

    static func solver(_ settings: Settings, in context: SolverContext) -> any Solver {
        SEAgent(check: settings.check.check(in: context), pool: settings.pool, shown: settings.shown)
    }
}

/// Whether trajectories that learn from each other solve more than independent ones.
struct SEAgentStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "Search"
    static let summary = "several solution attempts, each revised after seeing others"

    private static let tuning = BaselineTuning.temperature("independent")

    var card: StudyCard {
        StudyCard(
            slug: "se-agent", title: "SE-Agent", arxiv: "2508.02085",
            claim: [
                .clause(
                    "Trajectories that are revised, recombined and refined by what others show solve more than as many independent ones.",
                    by: "evolving beats resampling", "several show more than one")
            ],
            planned: [
                "SE-Agent beats resampling by 5 points, and removing any operator costs accuracy.",
                "Recombination helps only if a task needs two partial fixes.",
            ],
            departures: ["Showing one trajectory instead of three stands for removing operators, and no task needs two fixes."],
            units: ["solved in 500 tokens": .share],
            quantity: StudyQuantity("solved in 6", title: "sealed problems solved in 6 trajectories"), curves: [],
            notes: [
                "Countdown, levels 1 and 2. The rules of the game, which are in every question, say what is wrong with a trajectory; "
                    + "they take the place of the tests that an agent can run.",
                "The paper's agents write strategies in words. A model of this size writes none: an operator decides which earlier "
                    + "trajectories are shown, each with what is wrong with it.",
                "The model is taught on its own verified attempts to answer after up to three failed ones; every arm learns equally many "
                    + "right answers.",
                "The paper compares equally many trajectories. Those that are shown have to be read again: the figure at equal tokens is "
                    + "the price of that.",
                "Two independent trajectories come first; example configurations in the authors' code (JARVIS-Xs/SE-Agent) have one or "
                    + "two, of three or four in all.",
                "Left out: rewards for the quality of reasoning, and summaries of trajectories.",
            ], seeds: 4
        ).comparing("se-agent", with: "independent").tuned(by: Self.tuning).tunedAfterResults()
    }

    /// An arm: how many failed trajectories may be shown before an answer, in training and in use.
    private static let arms: [(name: String, summary: String, shown: Int)] = [
        ("independent", "begins afresh after each failure", 0),
        ("last one shown", "corrects the last failure", 1),
        ("se-agent", "evolves its trajectories by what others show", 3),
    ]

    private static func solver(showing shown: Int, by check: ResponseCheck<FromQuestion>) -> any Solver {
        switch shown {
        case 0: CriticSearch(by: check)
        case 1: RefineAgainstErrors(by: check)
        default: SEAgent(check: check, shown: shown)
        }
    }

    var criteria: [StudyCriterion] {
        let (figure, last) = ("solved in 6", "last one shown")
        return [
            .exceeds("can use a failed trajectory", last, over: "independent", on: figure, weight: .presupposed),
            .exceeds("evolving beats resampling", "se-agent", over: "independent", on: figure, weight: .core).needing(0.05),
            .exceeds("several show more than one", "se-agent", over: last, on: figure, weight: .required),
            .exceeds("it pays for what it reads", "se-agent", over: "independent", on: "solved in 500 tokens", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        try Self.tuning.arms(of: card, scale, from: arms(_:temperature:))
    }

    private func arms(_ scale: StudyScale, temperature: Float) throws -> [StudyArm] {
        let (count, samples) = (scale.pick(250, quick: 10), scale.pick(20, quick: 6))
        return try Self.arms.map { name, summary, shown in
            var teaching = Teacher.Settings()
            (teaching.roles, teaching.attempts) = ([shown == 0 ? .answer : .repair], max(1, shown))
            teaching.problems = scale.pick(600, quick: 16)
            return try .retrying(name, summary, taught: teaching, samples: samples, problems: count, temperature: temperature) {
                Self.solver(showing: shown, by: $0)
            } figures: { found in
                var measurements = Measurements()
                measurements["solved in 6"] = found.share { $0.attempts <= 6 }
                return measurements
            }
        }
    }
}
