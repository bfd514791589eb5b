public import Autodidact

/// A published system against its baselines in miniature.
///
/// What is said before the run stands in `card` and `criteria`; what is done, in the arms. The runner adds seeds, cells that survive
/// a crash, the comparison of token budgets, and the record.
public protocol Study: Sendable {
    /// What is studied and measured.
    var card: StudyCard { get }

    /// The arms, in the order in which they are shown.
    ///
    /// - Throws: `SettingsError` where an arm's settings do not fit.
    func arms(_ scale: StudyScale) throws -> [StudyArm]

    /// What has to come out, as code and words in one: the verdict follows from nothing else.
    var criteria: [StudyCriterion] { get }

    /// Whether the claim is ours, because the source states no result.
    var isThesis: Bool { get }

    /// What is studied where it is no language model, such as a market in a table; nil where it is the model that every arm begins with.
    var subject: String? { get }

    /// The smallest difference that so many seeds can show, where it is known before any run; see also `StudyRecord.smallestEffect`.
    func smallestEffect(seeds: Int) -> Double?
}

extension Study {
    /// The claim is the paper's.
    public var isThesis: Bool { false }

    /// A language model.
    public var subject: String? { nil }

    /// What its pilot tells.
    public func smallestEffect(seeds: Int) -> Double? { card.smallestEffect(seeds: seeds) }
}

/// One of the things that a study compares.
public struct StudyArm: Sendable {
    /// What an arm may sample for its training.
    public enum Budget: Sendable, Hashable {
        /// As many tokens as the other arms with this budget, within 10 %.
        case equal
        /// As many as it needs, for the stated reason: the base model, an upper bound.
        case own(because: String)
    }

    /// Takes figures at the end of an arm, where the policy is as it has become.
    public typealias Measure = @Sendable (StudyBench, inout Measurements) async throws -> Void

    /// Its name, unique in the study.
    public let name: String
    /// What it does, in one sentence.
    public let summary: String
    /// What it may sample.
    public let budget: Budget
    /// All that decides its result, resolved, as text: part of the record and of the cells' fingerprints.
    public let settings: [String: String]
    /// Whether its settings say all, so that another study with the same arm need not run it again.
    var isShared = false

    let run: @Sendable (StudyBench) async throws -> Measurements

    /// An arm.
    ///
    /// - Parameter run: Gets a bench whose policy is at the base state, and says what it measured there.
    public init(
        _ name: String, _ summary: String, budget: Budget = .equal, settings: [String: String],
        run: @escaping @Sendable (StudyBench) async throws -> Measurements
    ) {
        self.name = name
        self.summary = summary
        self.budget = budget
        self.settings = settings
        self.run = run
    }
}

/// How large a study is run.
public enum StudyScale: String, Sendable, Hashable, Codable {
    /// The form whose verdict counts.
    case full
    /// Seconds instead of minutes: shows that every part works, not what the method does.
    case quick

    /// The value for this scale.
    public func pick<Value>(_ full: Value, quick: Value) -> Value { self == .full ? full : quick }

    /// The fewest seeds that a verdict, or in the quick form an interval, can rest on.
    public var fewestSeeds: Int { pick(3, quick: 2) }
}

/// Something that has to come out of a study, in words and as code.
public struct StudyCriterion: Sendable {
    /// How much a criterion counts.
    public enum Weight: String, Sendable, Hashable, Codable {
        /// The claim itself: the study reproduces partly where only some of these hold. Counts as required, too.
        case core
        /// Has to hold for the study to reproduce.
        case required
        /// What the claim presupposes of the model, such as judging better than chance: where it fails, the claim is out of reach.
        case presupposed
        /// Said in the record, without a vote.
        case reported
    }

    /// Its name, unique in the study.
    public let name: String
    /// What has to hold: a clause that can follow "if".
    public let text: String
    /// How much it counts.
    public let weight: Weight
    private let judge: @Sendable (StudyResults) throws(StudyError) -> (holds: Bool, figures: [StudyFigure])
    /// The least upper end of the first figure's interval that leaves an effect worth having possible; nil where that is not asked.
    var openAbove: Double?

    /// The smallest effect that a comparison of arms looks for, as a share; what is smaller may be missed.
    public static let smallestEffect = 0.02

    /// A criterion with a judgement of its own; the plain comparisons of arms have constructors ready-made.
    public init(
        _ name: String, _ text: String, weight: Weight,
        judge: @escaping @Sendable (StudyResults) throws(StudyError) -> (holds: Bool, figures: [StudyFigure])
    ) {
        self.name = name
        self.text = text
        self.weight = weight
        self.judge = judge
    }

    /// What came out.
    ///
    /// - Throws: `StudyError` where it reads what was not measured.
    public func check(_ results: StudyResults) throws(StudyError) -> StudyCheck {
        let (holds, figures) = try judge(results)
        let isOpen = openAbove.map { limit in !holds && (figures.first?.high ?? limit) > limit }
        return StudyCheck(name: name, text: text, weight: weight, holds: holds, figures: figures, isOpen: isOpen)
    }
}

extension [StudyCriterion] {
    /// The whole criterion in words: what each verdict takes.
    public var text: String {
        let counted = filter { $0.weight != .reported }
        let core = counted.filter { $0.weight == .core }.map { "'\($0.name)'" }
        let list = counted.enumerated().map { "(\($0 + 1)) \($1.name): \($1.text)" }.joined(separator: "; ")
        let said = filter { $0.weight == .reported }.map { "\($0.name): \($0.text)" }.joined(separator: "; ")
        let presupposed = filter { $0.weight == .presupposed }.map { "'\($0.name)'" }.joined(separator: ", ")
        return "Reproduced if all of these hold: \(list). Partly if not all of them, but at least one of \(core.joined(separator: ", "))."
            + " Otherwise not reproduced; undecided where an effect of \(Self.Element.smallestEffect) is not excluded."
            + (presupposed.isEmpty ? "" : " Out of reach where the model fails \(presupposed).")
            + (said.isEmpty ? "" : " Reported without a vote: \(said).")
    }
}

extension StudyCriterion {
    /// An arm has more of a figure than another by over `margin`, beyond chance: the whole 95 % interval of the difference, paired by
    /// seed, lies above it.
    public static func exceeds(
        _ name: String, _ arm: String, over other: String, on measurement: String, by margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        let text =
            "'\(arm)' exceeds '\(other)' in \(measurement)" + (margin == 0 ? "" : " by more than \(margin)")
            + " (95 % interval of the difference paired by seed lies above \(margin == 0 ? "0" : "\(margin)"))"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            let difference = try results.difference(measurement, of: arm, minus: other).estimate
            return (difference.low > margin, try figures(measurement, arm, other, difference, results))
        }.open(above: margin + smallestEffect)
    }

    /// The same criterion, which is open where it fails and its first figure's interval reaches above a limit.
    private func open(above limit: Double) -> StudyCriterion {
        var criterion = self
        criterion.openAbove = limit
        return criterion
    }

    /// An arm is not shown to have less of a figure than another, and on average lacks at most `margin`.
    ///
    /// With few seeds the interval is wide, so this says "within noise", not "equal"; where that matters, ask for `matches`.
    public static func holdsUp(
        _ name: String, _ arm: String, against other: String, on measurement: String, within margin: Double, weight: Weight
    ) -> StudyCriterion {
        let text =
            "'\(arm)' is not shown to be below '\(other)' in \(measurement), and on average lacks at most \(margin)"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            let difference = try results.difference(measurement, of: arm, minus: other).estimate
            return (difference.high >= 0 && difference.value >= -margin, try figures(measurement, arm, other, difference, results))
        }.open(above: 0)
    }

    /// Two arms have the same of a figure, shown: the whole 95 % interval of the difference lies within ±`margin`.
    public static func matches(
        _ name: String, _ arm: String, _ other: String, on measurement: String, within margin: Double, weight: Weight
    ) -> StudyCriterion {
        let text =
            "'\(arm)' and '\(other)' match in \(measurement) (95 % interval of the difference paired by seed lies within ±\(margin))"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            let difference = try results.difference(measurement, of: arm, minus: other).estimate
            return (difference.low >= -margin && difference.high <= margin, try figures(measurement, arm, other, difference, results))
        }
    }

    /// Every arm with an equal budget sampled, on average, within 10 % of as many training tokens as each other one.
    static func equalTokens(_ arms: [StudyArm]) -> StudyCriterion {
        let names = arms.filter { $0.budget == .equal }.map(\.name)
        return StudyCriterion(
            "equal tokens", "the arms with an equal budget sampled equally many tokens for their training, within 10 %", weight: .required
        ) { (results) throws(StudyError) in
            var figures: [StudyFigure] = []
            for name in names {
                let tokens = try results.sampledTokens(of: name)
                figures.append(StudyFigure(name, Double(tokens.reduce(0, +)) / Double(tokens.count)))
            }
            let (fewest, most) = (figures.map(\.estimate).min() ?? 0, figures.map(\.estimate).max() ?? 0)
            return (most <= fewest * 1.1, figures)
        }
    }

    private static func figures(
        _ measurement: String, _ arm: String, _ other: String, _ difference: Estimate, _ results: StudyResults
    ) throws(StudyError) -> [StudyFigure] {
        [
            StudyFigure("\(arm) − \(other)", difference), StudyFigure(arm, try results.estimate(measurement, of: arm)),
            StudyFigure(other, try results.estimate(measurement, of: other)),
        ]
    }
}

extension StudyCriterion {
    /// An arm's figure is above `margin`, beyond chance: its whole 95 % interval over seeds lies above it.
    public static func isPositive(
        _ name: String, _ arm: String, on measurement: String, above margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        let text = "\(measurement) of '\(arm)' is above \(margin) (95 % interval over seeds)"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            let estimate = try results.estimate(measurement, of: arm)
            return (estimate.low > margin, [StudyFigure(arm, estimate)])
        }.open(above: margin + smallestEffect)
    }

    /// One figure of an arm exceeds another of the same arm, by a margin if one is given, in every seed.
    static func exceedsWithin(
        _ name: String, _ arm: String, _ measurement: String, over other: String, by margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        let most = margin == 0 ? "" : " by \(margin)"
        return StudyCriterion(name, "\(measurement) of '\(arm)' exceeds its \(other)\(most) with every seed", weight: weight) {
            (results) throws(StudyError) in
            let (first, second) = (try results.values(measurement, of: arm), try results.values(other, of: arm))
            return (zip(first, second).allSatisfy { $0 > $1 + margin }, try results.figures(measurement, other, of: arm))
        }
    }

    /// From the first generation to the last an arm keeps more of a figure than another does, by the means over seeds.
    static func keepsMore(_ name: String, of course: String, _ arm: String, than other: String, weight: Weight) -> StudyCriterion {
        let text = "from the first generation to the last, '\(arm)' keeps more of its \(course) than '\(other)' (means over seeds)"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            var kept: [StudyFigure] = []
            for arm in [arm, other] {
                let values = try results.series(course, of: arm).values
                kept.append(StudyFigure(arm, (values.last ?? 0) / (values.first ?? 1)))
            }
            return (kept[0].estimate > kept[1].estimate, kept)
        }
    }

    /// An arm's figure is not shown to be above 0: its 95 % interval over seeds reaches down to 0 or lies below.
    public static func isNotPositive(_ name: String, _ arm: String, on measurement: String, weight: Weight) -> StudyCriterion {
        StudyCriterion(name, "\(measurement) of '\(arm)' is not shown to be above 0 (95 % interval over seeds)", weight: weight) {
            (results) throws(StudyError) in
            let estimate = try results.estimate(measurement, of: arm)
            return (estimate.low <= 0, [StudyFigure(arm, estimate)])
        }
    }
}

/// What one arm measured with one seed: named figures, and figures that have a course.
public struct Measurements: Sendable, Hashable, Codable {
    /// The figures by name.
    public private(set) var values: [String: Double]
    /// The courses by name.
    public private(set) var series: [String: StudySeries]
    /// How many problems the figures rest on; 0 where it was not said.
    public private(set) var problems: Int

    /// No figures yet.
    public init() {
        values = [:]
        series = [:]
        problems = 0
    }

    /// A figure; what is not finite is refused by the runner, by name.
    public subscript(_ name: String) -> Double? {
        get { values[name] }
        set { values[name] = newValue }
    }

    /// Adds a point to a course: `step` is a generation, 0 the base.
    ///
    /// A value that is not finite says nothing and is left out.
    public mutating func append(_ value: Double, to name: String, step: Int) {
        guard value.isFinite else { return }
        series[name, default: StudySeries()].append(value, step: step)
    }

    /// Adds the figures of an evaluation: `mean@k`, `pass@k` and `greedy` with the evaluation's own k, under a prefix if wanted.
    public mutating func add(_ result: EvaluationResult, prefix: String = "") {
        for (name, value) in result.figures { values[prefix + name] = value }
        problems = max(problems, result.outcomes.count)
    }

    /// Adds the figures of an evaluation to their courses.
    public mutating func append(_ result: EvaluationResult, step: Int, prefix: String = "") {
        for (name, value) in result.figures { append(value, to: prefix + name, step: step) }
    }

    /// Adds the named figures of a generation's training to their courses.
    public mutating func append(_ metrics: [String: Double], step: Int) {
        for (name, value) in metrics { append(value, to: name, step: step) }
    }

    /// Adds the mean of a course over the generations as a figure of its name; nothing where there is no such course.
    public mutating func addMean(of course: String) {
        guard let points = series[course]?.values, !points.isEmpty else { return }
        values[course] = points.mean
    }

    /// States how many problems the figures rest on.
    public mutating func rest(onProblems count: Int) { problems = count }
}

/// A figure over the generations.
public struct StudySeries: Sendable, Hashable, Codable {
    /// The generations, rising; 0 is the base.
    public private(set) var steps: [Int]
    /// The value in each.
    public private(set) var values: [Double]

    /// A course; both lists must be equally long.
    public init(steps: [Int] = [], values: [Double] = []) {
        precondition(steps.count == values.count, "\(steps.count) steps with \(values.count) values")
        self.steps = steps
        self.values = values
    }

    mutating func append(_ value: Double, step: Int) {
        precondition(steps.last.map { $0 < step } ?? true, "step \(step) does not follow \(steps)")
        steps.append(step)
        values.append(value)
    }
}

extension StudySeries {
    /// The last generation that a record can speak of.
    private static let lastStep = 1_000_000

    /// Refuses lists that do not belong together.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        steps = try container.decode([Int].self, forKey: .steps)
        values = try container.decode([Double].self, forKey: .values)
        let isRising = zip(steps, steps.dropFirst()).allSatisfy { $0 < $1 }
        guard steps.count == values.count, isRising, steps.allSatisfy({ 0...Self.lastStep ~= $0 }) else {
            throw DecodingError.dataCorruptedError(
                forKey: .steps, in: container, debugDescription: "the steps must rise from 0 on, one for each of \(values.count) values")
        }
    }
}

extension EvaluationResult {
    /// The point estimates under the names that studies use.
    fileprivate var figures: [(name: String, value: Double)] {
        let judged = outcomes.filter { $0.judged > 0 }
        let mean = judged.reduce(0) { $0 + $1.meanCorrect } / Double(judged.count)
        let full = outcomes.filter { $0.judged >= samplesPerProblem }
        let pass =
            full.reduce(0) { $0 + passProbability(correct: $1.correct, of: $1.judged, draws: samplesPerProblem) } / Double(full.count)
        let answers = outcomes.compactMap(\.greedy)
        return [
            ("mean@\(samplesPerProblem)", mean), ("pass@\(samplesPerProblem)", pass),
            ("greedy", Double(answers.count { $0 }) / Double(answers.count)), ("length", meanTokens),
        ]
    }
}

/// A study that cannot be run or judged.
public enum StudyError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A criterion or the quantity reads a figure that an arm did not measure.
    case noMeasurement(String, arm: String)
    /// A criterion names an arm that the study does not have.
    case noArm(String)
    /// An arm measured something that is no number.
    case notFinite(String, arm: String, seed: UInt64)
    /// Too few seeds for an interval or a verdict.
    case tooFewSeeds(Int, fewest: Int)
    /// The policy lacks what the study measures with.
    case lacks(String, policy: String)
    /// Arms or criteria that leave nothing to compare or to judge.
    case badArms(study: String, reason: String)

    /// One sentence for people.
    public var description: String {
        switch self {
        case .noMeasurement(let name, let arm): "arm '\(arm)' did not measure '\(name)' in every seed; measure it there, or do not read it"
        case .lacks(let what, let policy): "the study needs \(what), which policy '\(policy)' does not offer; choose another --model"
        case .noArm(let name): "the study has no arm '\(name)'"
        case .notFinite(let name, let arm, let seed): "arm '\(arm)' measured no finite number for '\(name)' with seed \(seed)"
        case .tooFewSeeds(let seeds, let fewest): "\(seeds) seeds; allowed: from \(fewest) up"
        case .badArms(let study, let reason): "study '\(study)': \(reason)"
        }
    }
}
