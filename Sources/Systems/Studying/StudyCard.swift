public import Autodidact

/// What a catalogue says of a study.
public struct StudyCard: Sendable, Hashable, Codable {
    /// The name on the command line: the slug of the recipe that is studied.
    public let slug: String
    /// The system's usual name.
    public let title: String
    /// The paper's arXiv id.
    public let arxiv: String
    /// What the paper claims, in one sentence.
    public let claim: String
    /// The figure by which the arms are shown.
    public let quantity: StudyQuantity
    /// The courses over the generations that are drawn; those that no arm measured are left out.
    public let curves: [StudyQuantity]
    /// What was tried, what was learned, what differs from the paper's experiment: a sentence each.
    public let notes: [String]
    /// How many seeds its verdict rests on unless told otherwise: about as many as fit into eight minutes of two fast, idle cores.
    public let seeds: Int
    /// Raised when a study is run anew after results were seen: what each seed draws, held-out and sealed problems are others then.
    public let draw: Int
    /// The draw before this one, where it tells what the study can show.
    public let pilot: StudyPilot?

    /// A card; the course of the quantity itself is drawn unless told otherwise.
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

    /// What so many seeds can show, by the pilot; nil without one.
    func smallestEffect(seeds other: Int) -> Double? {
        pilot.map { StudentT.halfWidth($0.smallestEffect, fromSeeds: seeds, to: other) }
    }

    /// The notes of its record, with what the pilot said.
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

/// The figure that the arms of a study are compared by.
public struct StudyQuantity: Sendable, Hashable, Codable {
    /// How its numbers are written.
    public enum Unit: String, Sendable, Hashable, Codable {
        /// 0…1, written in percent; differences in points.
        case share
        /// Any number, as it is.
        case number
    }

    /// The name of the measurement.
    public let measurement: String
    /// What it is, in a few words: the title of its axis.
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

/// An earlier draw of a study, whose spread between seeds says beforehand what the next one can show.
///
/// The verdict is that of the next draw, whatever the pilot's was; the record states both.
public struct StudyPilot: Sendable, Hashable, Codable {
    /// What came of it.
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
