import Autodidact
import Composition
import Reports
import Systems
import TaskLibrary

/// A stage before it runs.
///
/// Its counts are upper limits, which the time budget lowers while it runs.
struct StagePlan: Sendable, Hashable, Codable {
    let recipe: String
    /// The source of its training data, for people.
    let source: String
    var settings: [String: String]
    /// Seconds for sampling and training, and for the gate's evaluations.
    var training = 0.0
    var evaluation = 0.0
    /// For a stage of notes, the parts of the budget, counted from its start, that its search and its gate may reach.
    var ceilings: Ceilings?

    struct Ceilings: Sendable, Hashable, Codable {
        var search: Spending
        var gate: Spending
    }
}

/// Decides which stage comes next and how much time it gets: given answers first, then self-training.
struct StagePlanner: Sendable {
    typealias Stages = [ImprovementResult.Stage]

    let kind: JobKind
    /// Training rows with a response, with only a result or tests, and without any answer.
    let given: Int, unsolved: Int, unlabelled: Int
    let heldOut: Int, testRows: Int
    /// Whether responses have steps before their answer, so that there is more than one right response.
    let isOpenEnded: Bool
    let defaults: TrainingDefaults
    var costs: RowCosts
    /// The time limit, without the time of predictors.
    var limit: Double

    /// Whether rows are played as episodes in a harness.
    var isPlayed = false
    /// Whether a program can search for the responses that have a row's result.
    var isSearchable = false
    /// Whether the given answers are free text that restates much of its prompt.
    var restatesPrompts = false
    /// The training rows with a response that the continued result already had.
    var rehearsed = 0
    /// The responses of training rows beyond their first, such as further references of a text.
    var alternatives = 0
    /// Whether the stages continue a result.
    var continues = false
    /// Whether predictors compete, so that the first stage may begin with a brief trial.
    var isContested = false
    /// Whether the gate keeps whatever is ahead in greedy answers, and leaves the proof to the final test.
    ///
    /// It is false for improvements of earlier releases, which resume without the rules that depend on it.
    var choosesByValidation = false
    /// Whether the gates decode with a frequency penalty; loops would otherwise hide the gain of a stage on free text.
    var endsLoops = false
    /// Whether the model practises by what its screen showed: the rows have no solutions, or only results that it reasons its way to.
    var isScreened = false
    /// Whether a local adapter is trained at the fastest precision, so that practice may trade exactness for speed.
    var mayApproximate = false
    /// The user's own settings.
    var overrides: [String: String] = [:]
    /// The stages of notes that came before.
    var earlier: Stages = []
    /// The sentence encoder whose classifier labels the rows without an answer; nil if the user asked for none.
    var encoder: String?

    /// The next stage, or the reason why there is none.
    ///
    /// - Parameters:
    ///   - left: The seconds until the time limit.
    ///   - gateSpent: The seconds that the gates of earlier stages took.
    func next(after stages: Stages, left: Double, gateSpent: Double) -> Result<StagePlan, Ending> {
        func end(_ reason: String) -> Result<StagePlan, Ending> { .failure(Ending(reason: reason)) }
        if isSolved(after: stages) { return end("it stopped because every held-out row is answered right") }
        let time = remainingTime(after: stages, left: left, gateSpent: gateSpent)
        if let round = furtherFineTuning(after: stages, within: time) { return .success(round) }
        guard let (candidate, wantedShare) = candidate(after: stages, seconds: time.training) else {
            let hasUsedMostTime = left < 0.25 * limit
            return end(hasUsedMostTime ? "all stages have run" : "it stopped because no further stage promised a gain")
        }
        // The first stage runs however little time is left.
        guard stages.isEmpty || time.training >= leastStageSeconds else { return end("too little time was left for another stage") }
        guard stages.isEmpty || time.evaluation >= laterGateSeconds() else {
            return end("it stopped because one more gate would take evaluation beyond its share of the time")
        }
        let share = isLastStage(taking: wantedShare, of: time, after: stages) ? 1 : wantedShare
        var plan = candidate
        plan.training = share * time.training
        plan.evaluation = gateShare(ofStageWith: share, after: stages) * time.evaluation
        setGate(of: &plan, after: stages)
        if plan.recipe == SFT.card.slug { adjustFineTuning(&plan, isFirstStage: stages.isEmpty) }
        if plan.recipe == SFT.card.slug && stages.isEmpty { shortenToFirstRound(&plan, within: time) }
        return .success(plan)
    }

    /// Whether the last kept stage answers every held-out row right.
    func isSolved(after stages: Stages) -> Bool { stages.last(where: \.isPromoted).map { $0.after == 1 && $0.n == heldOut } ?? false }

    /// The reason why no further stage runs.
    struct Ending: Error { let reason: String }
}

extension StagePlanner {
    /// The planner for a job; `screen` is nil unless the model practises by it.
    init(_ job: Job, defaults: TrainingDefaults, costs: RowCosts, screen: PracticeScreen?, limit: Double) {
        let train = job.answered(.train), given = train.count { $0.response != nil }
        let unlabelled = job.rows.count { $0.reference == nil }
        let (traits, isPlayed) = (job.header.kind.traits, job.header.harness != nil)
        let hasSearch = traits.search == .byEnumeration || traits.search == .byVariation && given > 0
        self.init(
            kind: job.header.kind, given: given, unsolved: train.count - given, unlabelled: unlabelled,
            heldOut: job.answered(.heldOut).count, testRows: job.answered(.sealed).count,
            isOpenEnded: traits.isExecuted || job.hasWorkedSolutions || isPlayed, defaults: defaults, costs: costs, limit: limit,
            isPlayed: isPlayed, isSearchable: hasSearch && !isPlayed && job.header.verifier == nil,
            restatesPrompts: unlabelled > 0 && job.restatesPrompts, rehearsed: train.count { $0.response != nil && $0.isOld == true },
            alternatives: train.reduce(0) { $0 + max(0, $1.responses.count - 1) }, isScreened: screen != nil)
    }
}

extension Job {
    /// Whether the answers are free text that restates its prompts.
    fileprivate var restatesPrompts: Bool {
        guard header.kind == .text, header.harness == nil, !hasTools else { return false }
        let given = answered(.train).prefix(1_000).compactMap { row in row.response.map { (prompt: row.prompt, response: $0) } }
        return PromptCoverage(of: given).suitsAnswers
    }
}

extension [ImprovementResult.Stage] {
    var hasKeptAny: Bool { contains(where: \.isPromoted) }
    var hasSelfTaught: Bool { contains(where: \.isSelfTeaching) }

    /// The stages that ran a recipe.
    func runs(of recipe: any Recipe.Type) -> Self { filter { $0.recipe == recipe.card.slug } }

    /// Whether the gate has refused a stage of a recipe.
    func hasRefused(_ recipe: any Recipe.Type) -> Bool { !runs(of: recipe).allSatisfy(\.isPromoted) }

    /// The last kept stage before the first kept one of self-teaching; nil if either is missing.
    var lastBeforeSelfTeaching: Element? {
        let kept = filter(\.isPromoted)
        return kept.firstIndex(where: \.isSelfTeaching).flatMap { kept[..<$0].last }
    }
}
