import Autodidact
import Randomness
import Simulations
import Systems
import Texts

/// Groupwise regret (arXiv:2310.04652) on a table: each row is predicted in the file's order, and then learned.
struct GroupwiseRegretFitter: Fitter {
    /// None: the experts have no parameter, and the regressions use the study's penalty.
    struct Settings: SettingsGroup {}

    static let slug = "groupwise-regret"
    static let sources: Set<FitSource> = [.rows]
    static let groups = ColumnRole("groups", "categories, each value of which is a group", usual: ["group", "groups"])
    static let roles: [ColumnRole] = [.target, .features, groups]
    static var ownUse: OwnUse {
        OwnUse(
            [
                .init(
                    "fit groupwise-regret --rows people.csv --target outcome --columns groups=sex,region --output DIR",
                    "predict for each group")
            ],
            files: "people.csv has a number to predict, columns of numbers, and columns whose values name groups.")
    }

    /// The most features, and the most groups: each group stores a matrix of features by features.
    private static let limit = 100

    init(settings: Settings) {}

    func fit(_ input: FitInput) async throws -> Fit {
        let (target, groupColumns) = (try input.column(.target), try input.columns(Self.groups))
        if groupColumns.contains(target) { throw NumberError("column '\(target.shown)' has two roles; leave it out of --columns groups=…") }
        let features = try input.features(besides: [target] + groupColumns, atMost: Self.limit)
        try input.requireRows(40)
        let groups = try Self.groups(in: groupColumns, of: input.table), count = input.table.count, warmUp = count / 5
        let outcomes = try input.varyingNumbers(target).map(Double.init), low = outcomes.min() ?? 0, high = outcomes.max() ?? 0
        let (scales, rows) = try input.standardizedColumns(features, by: Array(0..<count))
        let names = ["all rows"] + groups.flatMap { group in group.values.map { "\(group.column.shown) = \($0.shown)" } }
        var model = GroupwiseModel(
            target: target, center: (low + high) / 2, radius: (high - low) / 2, inputs: scales, groups: groups,
            regression: GroupwiseRegression(groups: names.count, features: features.count))
        let memberships = try model.memberships(in: input.table)
        // With one group the method is the plain online regression.
        var plain = GroupwiseRegression(groups: 1, features: features.count)
        var informed = GroupwiseRegression(groups: 1, features: features.count + names.count - 1)
        var error_CR: [[Double]] = [[], [], []]
        input.notify("predicting \(count) rows in \(names.count - 1) groups, each before it is learned")
        for row in 0..<count {
            try Task.checkCancellation()
            let (feature_D, outcome) = ([1] + rows[row], (outcomes[row] - model.center) / model.radius)
            let indicators = names.indices.dropFirst().map { memberships[row].contains($0) ? 1.0 : 0 }
            let forecasts = [
                model.regression.meet(.init(feature_D: feature_D, groups: memberships[row], outcome: outcome)),
                plain.meet(.init(feature_D: feature_D, groups: [0], outcome: outcome)),
                informed.meet(.init(feature_D: feature_D + indicators, groups: [0], outcome: outcome)),
            ]
            guard row >= warmUp else { continue }
            for (place, forecast) in forecasts.enumerated() {
                let error = model.radius * (forecast - outcome)
                error_CR[place].append(error * error)
            }
        }
        let contestants = ["groupwise regression", "one regression", "one regression with group indicators"]
        let scored = Array(memberships[warmUp...]),
            members_G = names.indices.map { group in scored.indices.filter { scored[$0].contains(group) } }
        let worst = zip(contestants, error_CR).map { name, error_R in
            let mean_G = members_G.map { $0.count < 10 ? -1 : $0.map { error_R[$0] }.mean }
            let group = mean_G.indices.max { mean_G[$0] < mean_G[$1] } ?? 0
            return "\(name) \(mean_G[group].fourDigits) (\(names[group]), \(members_G[group].count) rows)"
        }
        return Fit(
            model: model, measure: .init("mean squared error", isHigherBetter: false), cases: "blocks of consecutive rows",
            contestants: zip(contestants, error_CR).map(RowBlocks.contestant),
            notes: [
                "Each row is predicted before it is learned, in the file's order. The first \(warmUp) rows are not scored. "
                    + "The features' scales are those of all rows.",
                "Mean squared error on the worst group of at least 10 scored rows: \(worst.joined(separator: "; ")).",
                "The method needs bounds on the target: all contestants use those of the whole column, \(low.fourDigits) to "
                    + "\(high.fourDigits), and predict nothing outside them.",
                "Each group learns its own \(features.count + 1) weights, so groups with few rows gain nothing.",
            ])
    }

    private static func groups(in columns: [String], of table: NumberTable) throws(NumberError) -> [ColumnValues] {
        var groups: [ColumnValues] = []
        for column in columns { groups.append(ColumnValues(column, labels: try table.labels(column))) }
        let count = groups.reduce(0) { $0 + $1.values.count }
        guard count > limit, let largest = groups.max(by: { $0.values.count < $1.values.count }) else { return groups }
        throw NumberError(
            "\(table.name) has \(count) groups, \(largest.values.count) of them in column '\(largest.column.shown)', and at most "
                + "\(limit) are possible; merge values into classes, such as age bands")
    }
}

/// A regression for each group of a table, with the weights of the sleeping experts.
struct GroupwiseModel: NumberModel {
    static let kind = "groupwise-regression"

    /// The name of the predicted column.
    let target: String
    /// The middle of the target's range.
    let center: Double
    /// Half the width of the target's range.
    let radius: Double
    let inputs: ColumnScales
    /// The groups after group 0, which holds all rows.
    let groups: [ColumnValues]
    var regression: GroupwiseRegression

    var isValid: Bool {
        inputs.isValid && regression.isValid(groups: groups.reduce(1) { $0 + $1.values.count }, features: inputs.count)
    }

    func predictions(for table: NumberTable, seed: SeedTree) throws(NumberError) -> [PredictedColumn] {
        let values = zip(try inputs.standardized(table), try memberships(in: table)).map { row, groups in
            Float(center + radius * regression.forecast([1] + row.map(Double.init), groups: groups).mixed)
        }
        return [PredictedColumn("predicted_\(target)", numbers: values)]
    }

    /// The groups of each row, rising.
    func memberships(in table: NumberTable) throws(NumberError) -> [[Int]] {
        var (memberships, first) = ([[Int]](repeating: [0], count: table.count), 1)
        for group in groups {
            for (row, number) in try group.numbers(in: table).enumerated() {
                guard number < group.values.count else {
                    let known = group.values.joined(separator: ", ").shown
                    throw table.fault(row: row, column: group.column, "the model does not know this group; write one of \(known)")
                }
                memberships[row].append(first + number)
            }
            first += group.values.count
        }
        return memberships
    }
}
