public import Autodidact
import Texts

/// A published system in the catalogue: what it is, and what of it there is here.
public struct SystemEntry: Sendable {
    /// What a system is to its user.
    public enum Form: String, Sendable, Hashable, Codable, CaseIterable {
        /// Trains a policy: `autodidact run SLUG`.
        case recipe
        /// Changes how a model answers, not its weights.
        case answering
        /// Watches models, judges or data.
        case monitor
        /// Asks a question about models or methods: `autodidact study SLUG`.
        case analysis
        /// Orders the work of others and states no experiment: a page of the manual says what became of it.
        case survey
    }

    /// The name on the command line.
    public let slug: String
    /// The system's usual name.
    public let name: String
    /// The family that it belongs to.
    public let family: String
    /// The paper's arXiv id.
    public let arxiv: String
    /// What it does, in one sentence.
    public let summary: String
    /// What it is to its user.
    public let form: Form
    /// How to run it, where it is a recipe.
    public let recipe: (any Recipe.Type)?
    /// What was asked of it in miniature; nil for baselines, whose part is in the studies of others.
    public let study: (any Study)?

    /// The file of the repository with its source; of a survey the page.
    public var file: String {
        recipe?.file() ?? study.map { "Sources/Systems/\("\(type(of: $0))".replacing("Study", with: "")).swift" } ?? "docs/MAP.md"
    }

    /// A recipe, with its study where it has one.
    public init(_ recipe: any Recipe.Type) {
        let card = recipe.card
        (slug, name, family, arxiv, summary) = (card.slug, card.name, card.family, card.arxiv, card.summary)
        (form, self.recipe, study) = (.recipe, recipe, (recipe as? any Studied.Type)?.study)
    }

    /// A system that is no recipe; name and paper are those of its study.
    public init(_ form: Form, family: String, summary: String, study: any Study) {
        let card = study.card
        (slug, name, arxiv) = (card.slug, card.title, card.arxiv)
        (self.form, self.family, self.summary, self.study, recipe) = (form, family, summary, study, nil)
    }

    /// A survey.
    init(survey slug: String, name: String, arxiv: String, summary: String) {
        (self.slug, self.name, self.arxiv, self.summary) = (slug, name, arxiv, summary)
        (form, family, study, recipe) = (.survey, "Monitoring", nil, nil)
    }
}

/// A recipe with a study of its own, in the same file.
public protocol Studied: Recipe {
    /// The system against its baselines.
    static var study: any Study { get }
}

/// All published systems, in one list: a new one is a file of this folder and a line here.
public enum SystemCatalogue {
    /// Every system, by family, the plainest first.
    public static let all: [SystemEntry] =
        baselines + selfTraining + preferences + reinforcement + critics + search + agents + monitoring + beyondLanguage

    private static let baselines = [
        SystemEntry(ExpertIteration.self), SystemEntry(GRPO.self), SystemEntry(CorrectionSFT.self), SystemEntry(FromUse.self),
        SystemEntry(SFT.self), SystemEntry(OnlineRFT.self), SystemEntry(PseudoLabels.self),
    ]

    private static let selfTraining = [
        SystemEntry(RAFT.self), SystemEntry(NFT.self), SystemEntry(MSTaR.self), SystemEntry(BSTaR.self), SystemEntry(Sharpening.self),
        SystemEntry(SelfReinforce.self), SystemEntry(SelfSampledSolutions.self), SystemEntry(LiST.self),
    ]

    private static let preferences = [
        SystemEntry(DPO.self), SystemEntry(KTO.self), SystemEntry(SCL.self), SystemEntry(CREAM.self), SystemEntry(TSR.self),
        SystemEntry(OnlineRLHF.self),
        SystemEntry(SPPO.self), SystemEntry(UPO.self), SystemEntry(PerStepDPO.self),
    ]

    private static let reinforcement = [
        SystemEntry(SEC.self), SystemEntry(SCoRe.self), SystemEntry(SSRZero.self), SystemEntry(CoPG.self),
    ]

    private static let critics = [
        SystemEntry(InternalConsistency.self), SystemEntry(ConfidenceCritique.self), SystemEntry(RewardRanker.self),
        SystemEntry(
            .analysis, family: "Critics", summary: "ask a model how likely its answers are right, and whether it can answer at all",
            study: PTrueStudy()),
        SystemEntry(
            .analysis, family: "Critics", summary: "measure critics on answers that look right, and let a vote check itself",
            study: CriticBenchStudy()),
        SystemEntry(
            .analysis, family: "Critics", summary: "measure ways of correcting oneself, each against a vote at equal tokens",
            study: CorrectBenchStudy()),
        SystemEntry(
            .monitor, family: "Critics",
            summary: "measure how well a judge ranks responses, as 'check' does, before anybody trains on its verdicts",
            study: EditScoreStudy()),
    ]

    private static let monitoring = [
        SystemEntry(
            .monitor, family: "Monitoring",
            summary: "check that training on another task does not wear off refusals, as 'run' does by default",
            study: MisevolutionStudy()),
        SystemEntry(
            .analysis, family: "Monitoring",
            summary: "a learning rate schedule without an end, to forget less while learning one task after another",
            study: InfiniteLRStudy()),
        SystemEntry(
            survey: "survey-self-evolving-agents", name: "Survey of self-evolving agents", arxiv: "2507.21046",
            summary: "what evolves, when and how: where each is in this program"),
        SystemEntry(
            survey: "survey-agent-evolution", name: "Survey of agent evolution", arxiv: "2508.07407",
            summary: "one loop for all systems, and three laws: what they are in this program"),
    ]

    private static let search = [
        SystemEntry(AlphaLLM.self), SystemEntry(ReSTMCTS.self), SystemEntry(MCTSDPO.self),
        SystemEntry(
            .answering, family: "Search", summary: "tell a model what is wrong with its program, and let it repair that",
            study: SelfDebugStudy()),
        SystemEntry(
            .answering, family: "Search", summary: "ask a model to reconsider at budgets that grow geometrically",
            study: IterativeDeepeningStudy()),
        SystemEntry(
            .answering, family: "Search", summary: "a frozen model grades what it writes, and goes back where that is bad",
            study: RAINStudy()),
        SystemEntry(
            .answering, family: "Search", summary: "several solution attempts, each revised after seeing others", study: SEAgentStudy()),
    ]

    private static let agents = [
        SystemEntry(AgentR.self), SystemEntry(AgentGym.self),
        SystemEntry(
            .answering, family: "AgentsMemory", summary: "remember right answers in use, and show them for like questions",
            study: LTMOMNEStudy()),
        SystemEntry(
            .answering, family: "AgentsMemory", summary: "keep a library of solved sub-tasks, and show them for like problems",
            study: ChemAgentStudy()),
    ]

    private static let beyondLanguage = [
        SystemEntry(
            .analysis, family: "BeyondLanguage", summary: "online predictions with little regret for each of many overlapping groups",
            study: GroupwiseRegretStudy()),
        SystemEntry(
            .analysis, family: "BeyondLanguage",
            summary: "learn fair decisions from outcomes of accepted people and objections of auditors",
            study: FairOneSidedStudy()),
        SystemEntry(
            .analysis, family: "BeyondLanguage", summary: "recommend fresh items by a bandit on a graph of user clusters and items",
            study: OnlineMatchingStudy()),
        SystemEntry(
            .analysis, family: "BeyondLanguage", summary: "correct a click model at once from a hashed memory of its errors",
            study: ReLoop2Study()),
        SystemEntry(
            .analysis, family: "BeyondLanguage",
            summary: "genetic programming in which formulas choose partners by an inherited preference",
            study: MateChoiceGPStudy()),
        SystemEntry(
            .analysis, family: "BeyondLanguage", summary: "mix base and tuned model while sampling, to make the tuning weaker or stronger",
            study: RLGStudy()),
    ]

    /// The system of a slug; nil where there is none.
    public static func system(named slug: String) -> SystemEntry? { all.first { $0.slug == slug } }

    /// What a figure says that generations record; nil for one that no recipe explains.
    public static func metric(named name: String) -> MetricCard? { metrics[name] }

    private static let metrics = Dictionary(
        (MetricCard.shared + RecipeCatalogue.all.flatMap { $0.metrics }).map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
}

/// The systems that a run can follow.
public enum RecipeCatalogue {
    /// Every recipe, by family, the plainest first.
    public static let all: [any Recipe.Type] = SystemCatalogue.all.compactMap(\.recipe)

    /// The recipe of a slug.
    ///
    /// - Throws: `UnknownRecipe` with the slug that was probably meant.
    public static func recipe(named slug: String) throws(UnknownRecipe) -> any Recipe.Type {
        for recipe in all where recipe.card.slug == slug { return recipe }
        throw UnknownRecipe(slug: slug, nearest: nearestName(to: slug, among: all.map { $0.card.slug }))
    }
}

/// The systems that have a study.
public enum StudyCatalogue {
    /// Every study, in the order of the systems.
    public static let all: [any Study] = SystemCatalogue.all.compactMap(\.study)

    /// The study of a slug.
    ///
    /// - Throws: `UnknownStudy` with the slug that was probably meant.
    public static func study(named slug: String) throws(UnknownStudy) -> any Study {
        for study in all where study.card.slug == slug { return study }
        throw UnknownStudy(slug: slug, nearest: nearestName(to: slug, among: all.map(\.card.slug)))
    }
}

/// A name that is no recipe's.
public struct UnknownRecipe: Error, Hashable, Sendable, CustomStringConvertible {
    /// What was asked for.
    public let slug: String
    /// What was probably meant.
    public let nearest: String?

    /// One sentence for people.
    public var description: String {
        if let system = SystemCatalogue.system(named: slug) {
            return "'\(slug)' is no recipe that a run can follow; "
                + (system.study == nil ? "\(system.file) says what became of it" : "its study is 'autodidact study \(slug)'")
        }
        return "there is no recipe '\(slug.shown)'" + (nearest.map { "; did you mean '\($0)'?" } ?? "; see 'autodidact recipes'")
    }
}

extension RecipeCatalogue {
    /// The recipes that can learn from preferences that a user gives, in the order of the catalogue.
    public static var learningFromGivenPreferences: [RecipeCard] {
        all.filter { $0.preferences?.mayBeGiven == true }.map { $0.card }
    }

    /// The recipes that can practise a task with a policy of these capabilities, in the order of the catalogue.
    public static func fitting(_ task: TaskCard, capabilities: Set<Capability> = Set(Capability.allCases)) -> [RecipeCard] {
        all.map { $0.card }.filter { $0.misfits(with: task, capabilities: capabilities).isEmpty }
    }

    /// Passes a recipe that can practise a task with a policy of these capabilities.
    ///
    /// - Parameter tasks: Those that could be practised instead.
    /// - Throws: `RecipeMismatch` with what is missing, the recipes that would fit, and the tasks that would.
    public static func check(
        _ card: RecipeCard, on task: TaskCard, among tasks: [TaskCard] = [], capabilities: Set<Capability> = Set(Capability.allCases)
    ) throws(RecipeMismatch) {
        let misfits = card.misfits(with: task, capabilities: capabilities)
        guard !misfits.isEmpty else { return }
        throw RecipeMismatch(
            recipe: card.slug, task: task.slug, misfits: misfits,
            fitting: fitting(task, capabilities: capabilities).map(\.slug),
            fittingTasks: tasks.filter { card.misfits(with: $0, capabilities: capabilities).isEmpty }.map(\.slug))
    }
}

/// A recipe that cannot practise a task; reported before any work.
public struct RecipeMismatch: Error, Hashable, Sendable, CustomStringConvertible {
    /// The recipe's slug.
    public let recipe: String
    /// The task's slug.
    public let task: String
    /// What the recipe needs and is not there.
    public let misfits: [RecipeMisfit]
    /// The slugs of recipes that would fit the task.
    public let fitting: [String]
    /// The slugs of tasks that would fit the recipe, among those that were looked at.
    public let fittingTasks: [String]

    /// One sentence for people.
    public var description: String {
        "recipe '\(recipe)' on task '\(task)' needs " + misfits.map(\.description).joined(separator: "; and ")
            + (fitting.isEmpty ? noFit : "; recipes that fit this task: \(fitting.joined(separator: ", "))")
            + (fittingTasks.isEmpty ? "" : "; tasks that fit this recipe: \(fittingTasks.joined(separator: ", "))")
    }

    private var noFit: String {
        let isOfPolicy = misfits.contains { if case .lacks = $0 { true } else { false } }
        return isOfPolicy ? "; no recipe fits such a policy, which 'autodidact eval' can measure" : "; no recipe fits this task"
    }
}

/// A name that is no study's.
public struct UnknownStudy: Error, Hashable, Sendable, CustomStringConvertible {
    /// What was asked for.
    public let slug: String
    /// What was probably meant.
    public let nearest: String?

    /// One sentence for people.
    public var description: String {
        if let system = SystemCatalogue.system(named: slug), system.form == .survey {
            return "'\(slug)' is a survey and states no experiment; \(system.file) says what became of it"
        }
        return "there is no study '\(slug)'; " + (nearest.map { "did you mean '\($0)'?" } ?? "see 'autodidact recipes'")
    }
}
