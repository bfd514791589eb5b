public import Autodidact
import TaskLibrary

/// The record of a finished study, with everything needed to run it again; stored as `Atlas/SLUG.json`.
public struct StudyRecord: Sendable, Hashable, Codable {
    /// The slug of the recipe that is studied.
    public let slug: String
    /// The system's usual name.
    public let title: String
    /// The paper's arXiv id.
    public let arxiv: String
    /// The paper's claim.
    public let claim: String
    /// The conditions of each verdict.
    public let criterion: String
    /// The verdict that the checks give.
    public let verdict: StudyVerdict
    /// A result that the verdict alone would hide; nil if there is none, and in the quick form.
    public private(set) var finding: StudyFinding?
    /// The lead over the best plain baseline; nil for an analysis, and in the quick form.
    public private(set) var lead: StudyLead?
    /// Every criterion with the figures that it read.
    public let checks: [StudyCheck]
    /// The quantity that the arms' `estimate`, `low` and `high` refer to.
    public let quantity: StudyQuantity
    /// The series that are plotted.
    public let curves: [StudyQuantity]
    /// How many seeds: 1, 2, … up to this.
    public let seeds: Int
    /// The most seeds that its stopping rule allowed; nil if their number was fixed.
    public internal(set) var maximumSeeds: Int?
    /// Which draw of problems and seeds: `StudyCard.draw`; nil for the first.
    public let draw: Int?
    /// Whether it is the form whose verdict counts.
    public let scale: StudyScale
    /// The arms, in the study's order.
    public let arms: [StudyArmRecord]
    /// Notes on trials and findings.
    public let notes: [String]
    /// The model that every arm began with.
    public let model: StudyModel
    /// Versions that decide results: engine, instruction set, toolchain.
    public let versions: [String: String]
    /// The command that repeats the study.
    public let command: String
    /// The parts of the claim with their votes; nil in a record of earlier rules.
    public private(set) var clauses: [StudyClause]?
    /// The conditions for a reproduction that were planned before the study was written.
    public private(set) var planned: [String]?
    /// The ways in which the criteria depart from the planned conditions.
    public private(set) var departures: [String]?
    /// How the baselines were tuned; nil if they were not.
    public private(set) var baselineTuning: String?
    /// A known disadvantage of baselines that were not tuned.
    public private(set) var baselineHandicap: String?
    /// Whether the study has a baseline with a setting to tune; nil in a record of earlier rules.
    public private(set) var hasBaselines: Bool?
    /// The verdict of the criteria that were written before the run; nil if the criteria are still those.
    public internal(set) var firstVerdict: StudyVerdict?
    /// True if today's study cannot judge the record, so that it keeps the verdict of earlier rules; otherwise nil.
    public internal(set) var isJudgedByEarlierRules: Bool?
}

/// The name and weights hash of a study's base model.
public struct StudyModel: Sendable, Hashable, Codable {
    /// As it was named.
    public let name: String
    /// SHA-256 of its weights.
    public let weightsHash: String

    /// A model.
    public init(name: String, weightsHash: String) {
        self.name = name
        self.weightsHash = weightsHash
    }
}

/// The results of one arm over all seeds.
public struct StudyArmRecord: Sendable, Hashable, Codable {
    /// Its name.
    public let name: String
    /// A description in one sentence.
    public let summary: String
    /// The mean over seeds of the study's quantity.
    public let estimate: Double
    /// The lower end of its 95 % interval: `StudyResults.estimate`.
    public let low: Double
    /// The upper end.
    public let high: Double
    /// Problems that the quantity rests on, the same for every seed; 0 if the arm did not state it.
    public let problems: Int
    /// `equal`, or why it has a budget of its own.
    public let budget: String
    /// Tokens, seed by seed.
    public let tokens: [StudyTokens]
    /// Wall seconds, seed by seed: measured on whatever machine it was.
    public let measuredSeconds: [Double]
    /// Every figure.
    public let measurements: [String: StudyMeasurement]
    /// Every series, seed by seed.
    public let series: [String: [StudySeries]]
    /// All that decides its result.
    public let settings: [String: String]
}

/// An arm's measurement over all seeds: the mean, its interval and the single values.
public struct StudyMeasurement: Sendable, Hashable, Codable {
    /// The mean over seeds.
    public let estimate: Double
    /// The lower end of its 95 % interval: `StudyResults.estimate`.
    public let low: Double
    /// The upper end.
    public let high: Double
    /// The values, seed by seed.
    public let values: [Double]
    /// The score of each problem, averaged over the seeds; nil if it was not kept.
    var byProblem: ProblemScores?
}

extension StudyRecord {
    /// The smallest difference in the study's quantity that its core comparisons could show: half of their widest 95 % interval.
    ///
    /// nil if they compare other figures, which have other units.
    public var smallestEffect: Double? {
        let name = quantity.measurement
        func readsQuantity(_ text: String) -> Bool {
            text.hasPrefix("\(name) of '") || text.contains(" in \(name) (") || text.contains(" in \(name) by ")
        }
        return checks.filter { $0.weight == .core && readsQuantity($0.text) }.compactMap { check in
            guard let figure = check.figures.first, let low = figure.low, let high = figure.high else { return nil }
            return (high - low) / 2
        }.max()
    }

    /// The same for another number of seeds, assuming the same spread.
    public func smallestEffect(seeds other: Int) -> Double? {
        smallestEffect.map { StudentT.halfWidth($0, fromSeeds: seeds, to: other) }
    }

    /// The recipe that is studied.
    ///
    /// - Throws: `UnknownRecipe` if the catalogue has none of this slug.
    public func recipe() throws(UnknownRecipe) -> any Recipe.Type { try RecipeCatalogue.recipe(named: slug) }

    /// The system that is studied.
    ///
    /// - Throws: `UnknownStudy` if the catalogue has none of this slug.
    public func system() throws(UnknownStudy) -> SystemEntry {
        if let system = SystemCatalogue.system(named: slug) { return system }
        throw UnknownStudy(slug: slug, nearest: nil)
    }

    /// The arm that is the recipe as the study has it: the one of its name, else the first that follows it.
    public var recipeArm: StudyArmRecord? {
        arms.first { $0.name == slug } ?? arms.first { $0.settings["recipe"] == slug }
    }

    /// The task of the recipe's arm; nil if only the study has it, so that no command can name it.
    package var builtInTask: String? {
        let task = recipeArm?.settings["task"] ?? recipeArm?.settings["prelude.task"] ?? "countdown"
        return TaskCatalogue.families.contains { task.hasPrefix($0.card.slug) } ? task : nil
    }
}

extension StudyRecord {
    /// The record of a study whose cells are all there.
    ///
    /// - Throws: `StudyError` if the study breaks a rule, or if the quantity or a criterion reads a value that was not measured.
    init(
        _ card: StudyCard, isThesis: Bool, criteria: [StudyCriterion], arms: [StudyArm], results: StudyResults, seeds: Int,
        scale: StudyScale,
        model: StudyModel, versions: [String: String], command: String
    ) throws(StudyError) {
        slug = card.slug
        title = card.title
        arxiv = card.arxiv
        claim = card.claim
        quantity = card.quantity
        curves = card.curves
        let caveat = "All seeds begin with one prelude, so the intervals leave out its variation."
        let rules = StudyRules(card: card, criteria: criteria, arms: arms)
        try rules.validate()
        var (results, criteria, checks) = (results, rules.weighted, [StudyCheck]())
        results.card = card
        for place in criteria.indices {
            checks.append(try criteria[place].check(results))
            criteria[place].weight = checks[place].weight
        }
        let clauses = rules.clauses(after: checks)
        (self.checks, self.clauses, criterion) = (checks, clauses, criteria.text)
        let earned = StudyVerdict(checks, clauses: clauses, isThesis: isThesis)
        let stricter = "A core check holds, but every tested clause fails, so the verdict is stricter than the criterion."
        notes =
            card.recordedNotes + (arms.contains(where: \.hasPrelude) ? [caveat] : [])
            + (earned == .notReproduced && StudyVerdict(checks) == .partly ? [stricter] : [])
        let isHandicapped = if case .handicapped = card.baselines { true } else { false }
        verdict = isHandicapped && [.reproduced, .ours].contains(earned) ? .partly : earned
        (planned, departures, baselineTuning) = (card.planned, card.departures, card.baselineTuning)
        hasBaselines = card.baselines != .nothingToTune
        if case .handicapped(let handicap) = card.baselines { baselineHandicap = handicap }
        var records: [StudyArmRecord] = []
        for arm in arms { records.append(try StudyArmRecord(arm, quantity: card.quantity, results: results)) }
        self.arms = records
        self.seeds = seeds
        draw = card.draw == 0 ? nil : card.draw
        self.scale = scale
        self.model = model
        self.versions = versions
        self.command = command
        // The quick form shows that the comparison works, but its figures mean nothing.
        let measuredLead = try card.comparison?.lead(in: results, card: card)
        guard scale == .full else { return }
        lead = measuredLead
        finding = StudyFinding(of: self)
    }
}

extension StudyArmRecord {
    fileprivate init(_ arm: StudyArm, quantity: StudyQuantity, results: StudyResults) throws(StudyError) {
        guard let cells = results.cells[arm.name] else { throw .noArm(arm.name) }
        let estimate = try results.estimate(quantity.measurement, of: arm.name)
        name = arm.name
        summary = arm.summary
        self.estimate = estimate.value
        low = estimate.low
        high = estimate.high
        problems = cells.map(\.measurements.problems).max() ?? 0
        budget =
            switch arm.budget {
            case .equal: "equal"
            case .own(let reason): "own: \(reason)"
            }
        tokens = cells.map(\.tokens)
        measuredSeconds = cells.map(\.seconds)
        // Only measurements that every seed has can be averaged.
        let all = cells.map(\.measurements)
        let names = all.dropFirst().reduce(Set(all.first?.values.keys ?? [:].keys)) { $0.intersection($1.values.keys) }
        var measurements: [String: StudyMeasurement] = [:]
        for name in names {
            let (estimate, values) = (try results.estimate(name, of: arm.name), try results.values(name, of: arm.name))
            measurements[name] = StudyMeasurement(
                estimate: estimate.value, low: estimate.low, high: estimate.high, values: values,
                byProblem: results.scores(name, of: arm.name))
        }
        self.measurements = measurements
        let courses = all.dropFirst().reduce(Set(all.first?.series.keys ?? [:].keys)) { $0.intersection($1.series.keys) }
        series = Dictionary(uniqueKeysWithValues: courses.map { name in (name, all.compactMap { $0.series[name] }) })
        settings = arm.settings
    }
}
