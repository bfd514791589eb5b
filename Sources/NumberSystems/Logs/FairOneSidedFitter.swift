import Autodidact
import Foundation
import Randomness
import Simulations
import Systems
import Texts

/// Individual fairness with one-sided feedback (arXiv:2206.04475) on a labelled table, whose outcomes are hidden from the learner unless it
/// accepts the row.
///
/// The rules are decision stumps, and the auditors are simulated from the distance in columns that the user names.
struct FairOneSidedFitter: Fitter {
    struct Settings: SettingsGroup {
        @Setting("rounds of four applicants, drawn from the training rows", 10...CountLimits.items) var rounds = 5000
        @Setting("cost of an objection, in errors (paper: C)", 0.01...1000) var fairness = 4.0
        @Setting("difference in chances of acceptance that one standard deviation of distance excuses", 0...100) var leniency = 0.5
        @Setting("thresholds of each feature, at its quantiles", 1...30) var thresholds = 9
    }

    static let slug = "fair-one-sided"
    static let sources: Set<FitSource> = [.rows]
    static let similarity = ColumnRole("similarity", "the numbers by which auditors judge whether two people are alike")
    static let roles: [ColumnRole] = [.target, .features, similarity]
    static var ownUse: OwnUse {
        OwnUse(
            [
                .init(
                    "fit fair-one-sided --rows loans.csv --target repaid --columns similarity=income,debt --output DIR",
                    "learn whom to accept")
            ],
            files: "loans.csv has columns of numbers, and for every applicant an outcome: 1 if acceptance was right, else 0.")
    }

    /// The applicants of a round.
    private static let size = 4

    let settings: Settings

    func fit(_ input: FitInput) async throws -> Fit {
        let (target, alike) = (try input.column(.target), try input.columns(Self.similarity))
        if alike.contains(target) { throw NumberError("column '\(target.shown)' has two roles; leave it out of --columns similarity=…") }
        let features = try input.features(besides: [target], atMost: 200)
        try input.requireRows(40)
        let (outcomes, split) = (try input.binaryOutcomes(target), try HeldOutQuarter(input, features: features))
        let rows = try input.table.numbers(features)
        // The auditors' distance is then the root mean square over the columns.
        let people = try zip(input.standardizedColumns(alike, by: split.training).rows, outcomes).map { row, isGood in
            Population.Person(feature_D: row.map { $0 / Double(alike.count).squareRoot() }, groups: [], outcome: isGood ? 1 : -1)
        }
        let rules = stumps(of: split.training.map { rows[$0] })
        func policy(_ reading: RuleWeights.Outcomes, fairness: Double) throws -> AcceptancePolicy {
            var learner = RuleWeights(rules: rules.count, rounds: settings.rounds, size: Self.size, fairness: fairness, reading: reading)
            var (arrivals, decisions) = (input.seed("applicants").generator, input.seed("decisions").generator)
            var (weight_H, averaged) = (rules.map { _ in 0.0 }, settings.rounds / 2)
            for round in 0..<settings.rounds {
                try Task.checkCancellation()
                let drawn = (0..<Self.size).map { _ in split.training[arrivals.index(below: split.training.count)] }
                let accepts_HK = rules.map { rule in drawn.map { rule.accepts(rows[$0]) } }
                _ = learner.decide(
                    on: drawn.map { people[$0] }[...], accepts_HK, reading: reading, leniency: settings.leniency, using: &decisions)
                // The guarantees hold for the mean policy, not for the last.
                if round >= settings.rounds - averaged { weight_H = zip(weight_H, learner.weight_H).map { $0 + $1 / Double(averaged) } }
            }
            return AcceptancePolicy(features: features, rules: rules, weights: weight_H)
        }
        input.notify("weighing \(rules.count) rules in \(settings.rounds) rounds, for each of three learners")
        let policies = [
            try policy(.weighted, fairness: settings.fairness), try policy(.accepted, fairness: 0), try policy(.weighted, fairness: 0),
        ]
        let names = ["fair learner", "greedy learner", "learner without auditors"]
        let chance_CR = policies.map { policy in split.heldOut.map { policy.chance(rows[$0]) } }
        let objections = zip(names, chance_CR).map { name, chance_R in
            "\(name) " + String(format: "%.1f %%", 100 * objectionRate(split.heldOut.map { people[$0] }, chance_R, key: input.seed))
        }
        let common = 2 * split.training.count { outcomes[$0] } > split.training.count
        return Fit(
            model: policies[0], measure: .init("expected accuracy", isHigherBetter: true, isShare: true), cases: "held-out rows",
            contestants: zip(names, chance_CR).map { name, chance_R in
                Fit.Contestant(name, zip(split.heldOut, chance_R).map { outcomes[$0] ? $1 : 1 - $1 })
            } + [Fit.Contestant(common ? "accept everybody" : "reject everybody", split.heldOut.map { outcomes[$0] == common ? 1 : 0 })],
            notes: [
                "Panels that object to a round of held-out applicants: \(objections.joined(separator: ", ")). The fair learner trades "
                    + "accuracy for a lower share, so read both figures together.",
                "A random quarter of the rows is held out. The others arrive four at a time, repeatedly, and a learner reads the outcomes "
                    + "of accepted rows only. A table of only those applicants who were accepted in the past biases all figures.",
                "Auditors are simulated: they object if two chances of acceptance differ by more than 0.1 plus about "
                    + "\(settings.leniency.fourDigits) times the distance in \(alike.joined(separator: ", ").shown), in standard "
                    + "deviations. This is no test of fairness between groups, or in law.",
                "A policy is a lottery over rules that each compare one feature with a threshold, so it is no more accurate than the "
                    + "best such rule.",
            ])
    }

    /// The rules that accept everybody and nobody, then both sides of each feature's quantiles.
    private func stumps(of rows: [[Float]]) -> [AcceptancePolicy.Stump] {
        [true, false].map { .init(feature: 0, threshold: -.greatestFiniteMagnitude, acceptsAbove: $0) }
            + rows[0].indices.flatMap { feature in
                let sorted = rows.map { $0[feature] }.sorted()
                let quantiles = Set((1...settings.thresholds).map { sorted[$0 * sorted.count / (settings.thresholds + 1)] })
                return quantiles.sorted().flatMap { threshold in
                    [true, false].map { AcceptancePolicy.Stump(feature: feature, threshold: threshold, acceptsAbove: $0) }
                }
            }
    }

    /// The share of random rounds of these people to which a panel objects.
    private func objectionRate(_ people: [Population.Person], _ chance_R: [Double], key: SeedTree) -> Double {
        var generator = key("audits").generator
        return (0..<2000).map { _ in
            let drawn = (0..<Self.size).map { _ in generator.index(below: people.count) }
            let panel = AuditorPanel.drawn(leniency: settings.leniency, using: &generator)
            return panel.objection(to: drawn.map { people[$0] }[...], drawn.map { chance_R[$0] }) == nil ? 0.0 : 1
        }.mean
    }
}

/// A lottery over rules of acceptance.
struct AcceptancePolicy: NumberModel {
    /// A rule that compares one feature with a threshold, in the user's units.
    struct Stump: Sendable, Codable {
        let feature: Int
        let threshold: Float
        let acceptsAbove: Bool

        /// Whether it accepts a row.
        func accepts(_ row: [Float]) -> Bool { (row[feature] > threshold) == acceptsAbove }
    }

    static let kind = "acceptance-policy"

    let features: [String]
    let rules: [Stump]
    /// The probability of each rule.
    let weights: [Double]

    var isValid: Bool {
        rules.count == weights.count && rules.allSatisfy { features.indices.contains($0.feature) } && weights.allSatisfy { $0 >= 0 }
            && abs(weights.reduce(0, +) - 1) < 1e-6
    }

    /// The chance that a row is accepted.
    func chance(_ row: [Float]) -> Double { min(1, zip(rules, weights).reduce(0) { $0 + ($1.0.accepts(row) ? $1.1 : 0) }) }

    /// Each row's chance of acceptance, and a decision that is drawn with it.
    func predictions(for table: NumberTable, seed: SeedTree) throws(NumberError) -> [PredictedColumn] {
        let rows = try table.numbers(features)
        guard rows.allSatisfy({ $0.count == features.count }) else {
            throw NumberError("\(table.name) has lists in the columns \(features.joined(separator: ", ").shown); give one number for each")
        }
        var generator = seed.generator
        let chances = rows.map(chance)
        return [
            PredictedColumn("acceptance_probability", numbers: chances.map(Float.init)),
            PredictedColumn("decision", labels: chances.map { generator.uniform() < $0 ? "accept" : "reject" }),
        ]
    }
}
