public import Autodidact

/// A study's description in the catalogue: its paper, claim and measured quantity.
public struct StudyCard: Sendable, Hashable, Codable {
    /// The name on the command line: the slug of the recipe that is studied.
    public let slug: String
    /// The system's usual name.
    public let title: String
    /// The paper's arXiv id.
    public let arxiv: String
    /// The paper's claim.
    public let claim: String
    /// The parts of the claim with their votes; empty for a plain claim, on which all core criteria vote together.
    public private(set) var clauses: [StudyClause] = []
    /// The conditions for a reproduction that were planned before the study was written, a sentence each.
    public private(set) var planned: [String] = []
    /// The ways in which the criteria depart from the planned conditions, a sentence each.
    public private(set) var departures: [String] = []
    /// The state of the baselines if they were not tuned.
    public private(set) var baselines = StudyBaselines.untuned
    /// How the baselines were tuned; nil if they were not.
    public internal(set) var baselineTuning: String?
    /// The only baselines that were tuned; nil if all were, or none.
    var tunedBaselines: [TunedBaseline]?
    /// The units of figures whose names do not give them.
    public private(set) var units: [String: StudyUnit] = [:]
    /// The figure by which the arms are shown.
    public let quantity: StudyQuantity
    /// The series that are plotted; those that no arm measured are left out.
    public let curves: [StudyQuantity]
    /// Notes on trials, findings and differences from the paper's experiment, a sentence each.
    public internal(set) var notes: [String]
    /// The default number of seeds; of a study that adds seeds in blocks, those of the first block.
    public let seeds: Int
    /// The most seeds of a study that adds them in blocks; nil if their number is fixed.
    var maximumSeeds: Int?
    /// Raised when a study is run again after its results were seen; this changes each seed's draws and the held-out and sealed problems.
    public let draw: Int
    /// The previous draw, if it gives an estimate of the smallest detectable effect.
    public let pilot: StudyPilot?
    /// The comparison with the plain baselines; nil for an analysis, which proposes no method.
    var comparison: BaselineComparison?

    /// A card with a plain claim; by default, the series of the quantity itself is plotted.
    public init(
        slug: String, title: String, arxiv: String, claim: String, quantity: StudyQuantity, curves: [StudyQuantity]? = nil,
        notes: [String] = [], seeds: Int = StudyScale.full.fewestSeeds, draw: Int = 0, pilot: StudyPilot? = nil,
        baselineTuning: String? = nil
    ) {
        self.slug = slug
        self.title = title
        self.arxiv = arxiv
        self.claim = claim
        self.quantity = quantity
        self.curves = curves ?? [quantity]
        self.notes = notes
        self.seeds = seeds
        self.draw = draw
        self.pilot = pilot
        self.baselineTuning = baselineTuning
    }

    /// A card whose claim is made of clauses, each of which votes.
    public init(
        slug: String, title: String, arxiv: String, claim: [StudyClause], planned: [String] = [], departures: [String] = [],
        baselines: StudyBaselines = .untuned, units: [String: StudyUnit] = [:], quantity: StudyQuantity, curves: [StudyQuantity]? = nil,
        notes: [String] = [], seeds: Int = StudyScale.full.fewestSeeds, draw: Int = 0, pilot: StudyPilot? = nil,
        baselineTuning: String? = nil
    ) {
        self.init(
            slug: slug, title: title, arxiv: arxiv, claim: claim.map(\.text).joined(separator: " "), quantity: quantity, curves: curves,
            notes: notes, seeds: seeds, draw: draw, pilot: pilot, baselineTuning: baselineTuning)
        (clauses, self.planned, self.departures, self.baselines, self.units) = (claim, planned, departures, baselines, units)
    }

    /// The unit of a figure, from `units`, its name, or its place on the card as a share; nil if none of these gives one.
    func unit(of measurement: String) -> StudyUnit? {
        let isShare = ([quantity] + curves).contains { $0.measurement == measurement && $0.unit == .share }
        return units[measurement] ?? StudyUnit(ofFigure: measurement) ?? (isShare ? .share : nil)
    }

    /// The smallest effect that this many seeds can detect, estimated from the pilot; nil without one.
    func smallestEffect(seeds other: Int) -> Double? {
        pilot.map { StudentT.halfWidth($0.smallestEffect, fromSeeds: seeds, to: other) }
    }

    /// The notes for its record, including the pilot's estimate and verdict.
    var recordedNotes: [String] {
        guard let pilot else { return notes }
        let effects = [(key: quantity.measurement, value: pilot.smallestEffect)] + pilot.others.sorted { $0.key < $1.key }
        let shown = effects.map { "\($0.value) in \($0.key)" }.joined(separator: " and ")
        return notes + [
            "Stated before the run: \(seeds) seeds can show differences of about \(shown), by the spread of the previous draw "
                + "(\(pilot.isOtherDesign ? "of another design; " : "")its verdict: \(pilot.verdict.rawValue))."
        ]
    }

    /// The first of a card's or a record's notes if it states the limits of the study, which then open its description.
    package static func limits(in notes: [String]) -> String? { notes.first.flatMap { $0.hasPrefix("Not shown: ") ? $0 : nil } }
}

extension StudyCard {
    /// The card of a recipe's study, with a plain claim.
    public init<R: Recipe>(
        of recipe: R.Type, claim: String, quantity: StudyQuantity, curves: [StudyQuantity]? = nil, notes: [String] = [],
        seeds: Int = StudyScale.full.fewestSeeds, draw: Int = 0, pilot: StudyPilot? = nil, baselineTuning: String? = nil
    ) {
        let card = recipe.card
        self.init(
            slug: card.slug, title: card.name, arxiv: card.arxiv, claim: claim, quantity: quantity, curves: curves, notes: notes,
            seeds: seeds, draw: draw, pilot: pilot, baselineTuning: baselineTuning)
    }

    /// The card of a recipe's study, whose claim is made of clauses.
    public init<R: Recipe>(
        of recipe: R.Type, claim: [StudyClause], planned: [String] = [], departures: [String] = [], baselines: StudyBaselines = .untuned,
        units: [String: StudyUnit] = [:], quantity: StudyQuantity, curves: [StudyQuantity]? = nil, notes: [String] = [],
        seeds: Int = StudyScale.full.fewestSeeds, draw: Int = 0, pilot: StudyPilot? = nil, baselineTuning: String? = nil
    ) {
        let card = recipe.card
        self.init(
            slug: card.slug, title: card.name, arxiv: card.arxiv, claim: claim, planned: planned, departures: departures,
            baselines: baselines, units: units, quantity: quantity, curves: curves, notes: notes, seeds: seeds, draw: draw, pilot: pilot,
            baselineTuning: baselineTuning)
    }

    /// Reads a card, also one that was stored without clauses, plan, baselines and units.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        func field<Value: Decodable>(_ key: CodingKeys) throws -> Value { try container.decode(Value.self, forKey: key) }
        func field<Value: Decodable>(_ key: CodingKeys, or absent: Value) throws -> Value {
            try container.decodeIfPresent(Value.self, forKey: key) ?? absent
        }
        (slug, title, arxiv, claim) = try (field(.slug), field(.title), field(.arxiv), field(.claim))
        (quantity, curves, notes, seeds, draw) = try (field(.quantity), field(.curves), field(.notes), field(.seeds), field(.draw))
        pilot = try container.decodeIfPresent(StudyPilot.self, forKey: .pilot)
        maximumSeeds = try container.decodeIfPresent(Int.self, forKey: .maximumSeeds)
        comparison = try container.decodeIfPresent(BaselineComparison.self, forKey: .comparison)
        tunedBaselines = try container.decodeIfPresent([TunedBaseline].self, forKey: .tunedBaselines)
        baselineTuning = try container.decodeIfPresent(String.self, forKey: .baselineTuning)
        (clauses, planned, departures) = try (field(.clauses, or: []), field(.planned, or: []), field(.departures, or: []))
        (baselines, units) = try (field(.baselines, or: .untuned), field(.units, or: [:]))
    }
}

/// The state of a study's baselines if they were not tuned.
public enum StudyBaselines: Sendable, Hashable, Codable {
    /// They run with one choice of settings.
    case untuned
    /// Their settings have a known disadvantage, which the text states.
    case handicapped(String)
    /// The study has no baseline with a setting to tune.
    case nothingToTune
}

/// The quantity by which the arms of a study are compared.
public struct StudyQuantity: Sendable, Hashable, Codable {
    /// The format of a quantity's values.
    public enum Unit: String, Sendable, Hashable, Codable {
        /// 0…1, written in percent; differences in points.
        case share
        /// Any number, as it is.
        case number
    }

    /// The name of the measurement.
    public let measurement: String
    /// A short description, used as the title of its axis.
    public let title: String
    /// How it is written.
    public let unit: Unit

    /// A quantity.
    public init(_ measurement: String, title: String, unit: Unit = .share) {
        self.measurement = measurement
        self.title = title
        self.unit = unit
    }
}

/// An earlier draw of a study, whose spread between seeds predicts the smallest effect that the next one can detect.
///
/// The verdict is that of the next draw, whatever the pilot's was; the record states both.
public struct StudyPilot: Sendable, Hashable, Codable {
    /// The pilot's verdict.
    public let verdict: StudyVerdict
    /// The smallest difference in the study's quantity that the card's seeds can show: half of the widest core interval.
    public let smallestEffect: Double
    /// The same of other figures that core criteria read, by name.
    public let others: [String: Double]
    /// Whether the arms have changed since, so that its spread is a rougher guide.
    public let isOtherDesign: Bool

    /// A pilot, from its record.
    public init(_ verdict: StudyVerdict, shows smallestEffect: Double, others: [String: Double] = [:], isOtherDesign: Bool = false) {
        (self.verdict, self.smallestEffect, self.others, self.isOtherDesign) = (verdict, smallestEffect, others, isOtherDesign)
    }
}
