public import Autodidact

/// A study's description in the catalogue: its paper, claim and measured quantity.
public struct StudyCard: Sendable, Hashable, Codable {
    /// The name on the command line: the slug of the recipe that is studied.
    public let slug: String
    /// The system's usual name.
    public let title: String
    /// The paper's arXiv id.
    public let arxiv: String
    /// The paper's claim, in one sentence.
    public let claim: String
    /// The figure by which the arms are shown.
    public let quantity: StudyQuantity
    /// The series that are plotted; those that no arm measured are left out.
    public let curves: [StudyQuantity]
    /// Notes on trials, findings and differences from the paper's experiment, a sentence each.
    public let notes: [String]
    /// The default number of seeds: about as many as fit into eight minutes on two fast, idle cores.
    public let seeds: Int
    /// Raised when a study is run again after its results were seen; this changes each seed's draws and the held-out and sealed problems.
    public let draw: Int
    /// The previous draw, if it gives an estimate of the smallest detectable effect.
    public let pilot: StudyPilot?

    /// A card; by default, the series of the quantity itself is plotted.
    public init(
        slug: String, title: String, arxiv: String, claim: String, quantity: StudyQuantity, curves: [StudyQuantity]? = nil,
        notes: [String] = [], seeds: Int = StudyScale.full.fewestSeeds, draw: Int = 0, pilot: StudyPilot? = nil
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
}

extension StudyCard {
    /// The card of a recipe's study.
    public init<R: Recipe>(
        of recipe: R.Type, claim: String, quantity: StudyQuantity, curves: [StudyQuantity]? = nil, notes: [String] = [],
        seeds: Int = StudyScale.full.fewestSeeds, draw: Int = 0, pilot: StudyPilot? = nil
    ) {
        let card = recipe.card
        self.init(
            slug: card.slug, title: card.name, arxiv: card.arxiv, claim: claim, quantity: quantity, curves: curves, notes: notes,
            seeds: seeds, draw: draw, pilot: pilot)
    }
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
